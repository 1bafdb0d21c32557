/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Waits, counts interrupts, and shows how far the work is. Must leave nothing but whole lines in a
 * log or in cron's mail.
 */
#include "backup_in.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "util/text.h"

enum { WAIT_MS = 100 };

static sigset_t awaited;
static int interrupts;
static bool is_shown;

void
progress_outlive_terminal(void)
{
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
}

void
progress_count_interrupts(void)
{
	static const int signals[] = { SIGINT, SIGTERM };
	struct sigaction action;

	sigemptyset(&awaited);
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		/* A blocked signal would arrive even if the shell has it ignored. */
		if (sigaction(signals[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
			sigaddset(&awaited, signals[i]);
	}
	sigprocmask(SIG_BLOCK, &awaited, NULL);
}

static int
receive_signal(long wait_ms)
{
	int number =
	    sigtimedwait(&awaited, NULL, &(struct timespec){ .tv_nsec = wait_ms * 1000000 });

	if (number != -1)
		interrupts++;
	return interrupts;
}

int
progress_wait(void)
{
	return receive_signal(WAIT_MS);
}

int
progress_get_interrupts(void)
{
	return receive_signal(0);
}

void
progress_show(const char *text)
{
	if (!isatty(STDERR_FILENO))
		return;
	fprintf(stderr, "\r%-*.*s\r", OUT_WIDTH - 1, OUT_WIDTH - 1, text);
	is_shown = text[0] != '\0';
}

void
progress_clear(void)
{
	if (is_shown)
		progress_show("");
}

void
progress_say(const struct given *g, const char *label, const char *text)
{
	progress_clear();
	if (!g->json)
		out_wrap(out_stdout(), OUT_PLAIN, label, text);
	fflush(stdout);
}

const char *
progress_count(long long n, const char *noun)
{
	return text_of("%lld %s%s", n, noun, n == 1 ? "" : "s");
}
