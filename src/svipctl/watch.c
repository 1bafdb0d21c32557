/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl watch`: redraws `status` and `history` every second. Must restore the terminal, and keep
 * running when svipd does not answer.
 */
#include "commands.h"

#include <err.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "client.h"
#include "field.h"
#include "util/text.h"

enum { LIMIT_S = 2, PAUSE_S = 1, PAST_LINES = 5 };

/*
 * Terminal control sequences, from ECMA-48 and xterm's widely supported private modes. screen_on
 * selects the alternate screen, hides the cursor and turns line wrapping off.
 */
static const char screen_on[] = "\033[?1049h\033[?25l\033[?7l",
                  screen_off[] = "\033[?7h\033[?25h\033[?1049l", home[] = "\033[H",
                  erase_right[] = "\033[K", inverse[] = "\033[7m", plain[] = "\033[0m",
                  rest[] = "\033[0m\033[K\033[J";

static volatile sig_atomic_t ended;

static void
on_signal(int sig)
{
	if (sig != SIGWINCH)
		ended = 1;
}

/* ---- one screen ---- */

/* A formatted reply, and how many of its lines the screen has room for. */
struct part {
	char *text;
	int lines, shown;
};

static int
at_most(int n, int limit)
{
	return n < limit ? n : limit;
}

/* Formats a reply. The caller frees the text. */
static struct part
format_part(const struct out *screen, show_answer *show, const json_t *answer)
{
	struct part p = { .text = NULL };
	struct out o = *screen;
	size_t size;

	o.clips = true;
	o.file = open_memstream(&p.text, &size);
	if (o.file == NULL)
		err(FAILED, NULL);
	if (field_true(answer, "ok"))
		show(&o, answer);
	else if (show == show_overview)
		out_wrap(&o, OUT_BAD, "", client_no(answer));
	if (fclose(o.file) != 0)
		err(FAILED, NULL);
	for (const char *at = p.text; *at != '\0'; at++)
		p.lines += *at == '\n';
	return p;
}

/* Returns the bytes of the line that fit into *room columns, and subtracts what they take. */
static size_t
measure_fitting(const char *line, size_t len, int *room)
{
	size_t i = 0;

	while (i < len && (*room > 0 || line[i] == '\033' || (line[i] & 0xc0) == 0x80)) {
		if (line[i] == '\033')
			i += strcspn(line + i, "m");
		else
			*room -= (line[i] & 0xc0) != 0x80;
		i++;
	}
	return i;
}

/*
 * Writes one line. If it is too wide, the last column has a '>'. The line then ends after a whole
 * word if one fits, because a part of an address looks like another address.
 */
static void
draw_line(const struct out *o, const char *line, size_t len)
{
	int room = o->width;
	size_t n = measure_fitting(line, len, &room);

	if (n == len) {
		/* In a full line the cursor is on the last character, which would be erased. */
		fprintf(o->file, "%.*s%s\r\n", (int)n, line, room > 0 ? erase_right : "");
		return;
	}
	room = o->width - 1;
	n = measure_fitting(line, len, &room);
	for (size_t i = n, indent = strspn(line, " "); i > indent; i--) {
		if (line[i] == ' ') {
			n = i;
			break;
		}
	}
	room = o->width - 1;
	measure_fitting(line, n, &room);
	fprintf(o->file, "%.*s%s%*s>\r\n", (int)n, line, plain, room, "");
}

static void
draw_text(const struct out *o, const char *text)
{
	draw_line(o, text, strlen(text));
}

/* Writes n lines of the text, after `skip` others. */
static void
draw_lines(const struct out *o, const char *text, int skip, int n)
{
	for (int i = 0; i < skip + n && *text != '\0'; i++) {
		size_t len = strcspn(text, "\n");

		if (i >= skip)
			draw_line(o, text, len);
		text += len + (text[len] == '\n');
	}
}

/* Writes a part of the status. If lines are left out, its last line says how many. */
static void
draw_status_part(const struct out *o, const struct part *p)
{
	bool clipped = p->shown < p->lines && p->shown > 0;

	draw_lines(o, p->text, 0, p->shown - clipped);
	if (clipped)
		draw_text(o, text_of("%s %d lines more: svipctl status", o->symbols ? "…" : "...",
		                 p->lines - p->shown + 1));
}

static void
draw_title(const struct out *o, const json_t *status)
{
	time_t when = (time_t)(field_int(status, "time_ms", 0) / 1000);
	char clock[16] = "no answer";
	const char *left;
	struct tm tm;

	if (when != 0 && localtime_r(&when, &tm) != NULL)
		strftime(clock, sizeof(clock), "%H:%M:%S", &tm);
	left = text_of(" %-10s svipctl watch ", clock);
	draw_text(o, text_of("%s%-*sq: quit %s", inverse,
	                 at_most(o->width, OUT_WIDTH) - (int)strlen("q: quit "), left, plain));
}

/* Draws the replies to these three commands. A reply is NULL if svipd has not answered. */
static void
draw_screen(
    const struct out *o, int rows, const json_t *status, const json_t *why, const json_t *history)
{
	struct part problems = format_part(o, show_problems, status),
	            overview = format_part(o, show_overview, status),
	            reasons = format_part(o, show_explanations, why),
	            past = format_part(o, show_history, history);
	/* The title takes one row, and the cursor another, so that the screen does not scroll. */
	int room = rows - 2;
	/* An overview that is longer than the screen leaves a third of the rows to the history. */
	int reserved = overview.lines > room ? at_most(past.lines + 1, room / 3) : 0;

	/* The overview comes first, but leaves a third to the problems. */
	overview.shown =
	    at_most(overview.lines, room - reserved - at_most(problems.lines, (room + 2) / 3));
	problems.shown = at_most(problems.lines, room - reserved - overview.shown);
	room -= overview.shown + problems.shown;
	fputs(home, o->file);
	draw_title(o, status);
	draw_status_part(o, &problems);
	draw_status_part(o, &overview);
	/* Show the explanations only if all of them fit, each part after an empty line. */
	if (reasons.lines > 0 && 1 + reasons.lines + 1 + at_most(past.lines, PAST_LINES) <= room) {
		draw_text(o, "");
		draw_lines(o, reasons.text, 0, reasons.lines);
		room -= 1 + reasons.lines;
	}
	/* Draw the history's title line and its newest entries. */
	past.shown = at_most(past.lines, room - 1);
	if (past.shown >= at_most(past.lines, 2) && past.lines > 0) {
		draw_text(o, "");
		draw_lines(o, past.text, 0, 1);
		draw_lines(o, past.text, 1 + past.lines - past.shown, past.shown - 1);
	}
	fputs(rest, o->file);
	free(problems.text);
	free(overview.text);
	free(reasons.text);
	free(past.text);
}

/* ---- the terminal ---- */

static void
redraw(const char *socket)
{
	json_t *status = client_ask(socket, "status", 0, LIMIT_S), *why = NULL, *history = NULL;
	struct out o = *out_stdout();
	struct winsize w;

	if (field_true(status, "ok")) {
		why = client_ask(socket, "why", 0, LIMIT_S);
		history = client_ask(socket, "history", 0, LIMIT_S);
	}
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) != 0 || w.ws_row < 2 || w.ws_col == 0)
		w = (struct winsize){ .ws_row = 24, .ws_col = OUT_WIDTH };
	o.width = w.ws_col;
	draw_screen(&o, w.ws_row, status, why, history);
	fflush(stdout);
	json_decref(status);
	json_decref(why);
	json_decref(history);
}

int
watch(const struct given *g)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH };
	const struct sigaction action = { .sa_handler = on_signal };
	const struct timespec pause = { .tv_sec = PAUSE_S };
	struct pollfd key = { .fd = STDIN_FILENO, .events = POLLIN };
	struct termios before, raw;
	sigset_t ours, others;

	if (!isatty(STDOUT_FILENO) || tcgetattr(STDIN_FILENO, &before) == -1)
		errx(USAGE, "watch needs a terminal; in scripts, use status or events");
	sigemptyset(&ours);
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		sigaction(signals[i], &action, NULL);
		sigaddset(&ours, signals[i]);
	}
	/* Block the signals, so that they are delivered only during ppoll(). */
	sigprocmask(SIG_BLOCK, &ours, &others);
	raw = before;
	raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	raw.c_cc[VSUSP] = _POSIX_VDISABLE;
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
	fputs(screen_on, stdout);
	while (!ended) {
		char c;

		redraw(g->socket);
		/* Any key but q redraws at once. End of input quits. */
		if (ppoll(&key, 1, &pause, &others) > 0 &&
		    (read(STDIN_FILENO, &c, 1) != 1 || c == 'q'))
			break;
	}
	fputs(screen_off, stdout);
	fflush(stdout);
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
	return DONE;
}
