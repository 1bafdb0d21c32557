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

enum { LIMIT_S = 2, PAUSE_S = 1, PAST_LINES = 5 };

/*
 * Terminal control sequences, from ECMA-48 and xterm's widely supported private modes. screen_on
 * selects the alternate screen, hides the cursor and turns line wrapping off.
 */
static const char screen_on[] = "\033[?1049h\033[?25l\033[?7l",
                  screen_off[] = "\033[?7h\033[?25h\033[?1049l", home[] = "\033[H",
                  line_end[] = "\033[K\r\n", rest[] = "\033[0m\033[K\033[J";

static volatile sig_atomic_t ended;

static void
on_signal(int sig)
{
	if (sig != SIGWINCH)
		ended = 1;
}

/*
 * Returns the formatted reply to a command, or the error; the caller frees it. Sets *now to svipd's
 * time, or to 0 if the reply has none.
 */
static char *
ask(const char *socket, const char *question, show_answer *show, time_t *now)
{
	char *text = NULL;
	json_t *j = client_ask(socket, question, 0, LIMIT_S);
	size_t size;
	struct out o = *out_stdout();

	o.clips = true;
	o.file = open_memstream(&text, &size);
	if (o.file == NULL)
		err(FAILED, NULL);
	if (field_true(j, "ok"))
		show(&o, j);
	else
		out_wrap(&o, OUT_BAD, "", client_no(j));
	if (fclose(o.file) != 0)
		err(FAILED, NULL);
	if (now != NULL)
		*now = (time_t)(field_int(j, "time_ms", 0) / 1000);
	json_decref(j);
	return text;
}

/* Counts the lines of a text, which may be NULL. */
static int
lines_of(const char *text)
{
	int n = 0;

	for (; text != NULL && *text != '\0'; text++)
		n += *text == '\n';
	return n;
}

/* Writes n lines of the text, after `skip` others. */
static void
draw(const char *text, int skip, int n)
{
	for (; n > 0 && *text != '\0'; skip--) {
		size_t len = strcspn(text, "\n");

		if (skip <= 0) {
			fwrite(text, 1, len, stdout);
			fputs(line_end, stdout);
			n--;
		}
		text += len + (text[len] == '\n');
	}
}

static void
draw_all(const char *socket, int rows)
{
	time_t t;
	char *now = ask(socket, "status", show_status, &t), *why = NULL, *past = NULL;
	char clock[16] = "no answer";
	int n_now = lines_of(now), n_why, n_past, for_past, room = rows - 2;
	struct tm tm;

	if (t != 0) {
		why = ask(socket, "why", show_why, NULL);
		past = ask(socket, "history", show_history, NULL);
		if (localtime_r(&t, &tm) != NULL)
			strftime(clock, sizeof(clock), "%H:%M:%S", &tm);
	}
	fputs(home, stdout);
	printf("\033[7m %-10s svipctl watch%48s \033[0m", clock, "q: quit");
	fputs(line_end, stdout);
	/* Show the output of `why` only if all of it fits. */
	n_why = lines_of(why);
	if (n_now + 1 + n_why + 1 + PAST_LINES > room)
		n_why = 0;
	room -= n_why > 0 ? n_why + 1 : 0;
	/* The history gets the rows that the status leaves, but at least a third of them. */
	n_past = lines_of(past);
	for_past = room - n_now - 1 > room / 3 ? room - n_now - 1 : room / 3;
	for_past = for_past < n_past ? for_past : n_past;
	room -= for_past + 1;
	draw(now, 0, n_now <= room ? n_now : room - 1);
	if (n_now > room) {
		printf("… %d lines more: svipctl status", n_now - room + 1);
		fputs(line_end, stdout);
	}
	if (n_why > 0)
		fputs(line_end, stdout);
	draw(why, 0, n_why);
	fputs(line_end, stdout);
	/* Draw the history's title line and its newest entries. */
	draw(past, 0, for_past > 1);
	draw(past, 1 + n_past - for_past, for_past - 1);
	fputs(rest, stdout);
	fflush(stdout);
	free(now);
	free(why);
	free(past);
}

static int
rows_of_terminal(void)
{
	struct winsize w;

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_row > 3 ? w.ws_row : 24;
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

		draw_all(g->socket, rows_of_terminal());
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
