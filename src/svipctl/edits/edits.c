/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl keep-edits`: runs beside one Redis, and keeps the edits of its file through a move. Must
 * need neither svipd nor a login, and finish its work before it obeys a signal.
 */
#include "edits_in.h"

#include <err.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "os/sdnotify.h"
#include "svipctl/commands.h"

/*
 * Redis' log or data may be in the same directory, where each write is an event. After so many
 * wake-ups for nothing, the events are collected for a while.
 */
enum { IDLE_WAKEUPS_MAX = 100, COLLECT_MS = 20 };

/* Returns a descriptor that is readable when the process should stop. */
static int
defer_signals(void)
{
	sigset_t stops;
	int fd;

	sigemptyset(&stops);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGHUP);
	signal(SIGPIPE, SIG_IGN); /* the log may have gone */
	if (sigprocmask(SIG_BLOCK, &stops, NULL) == -1 ||
	    (fd = signalfd(-1, &stops, SFD_CLOEXEC)) == -1)
		err(FAILED, "cannot wait for signals");
	return fd;
}

/* Returns NULL after a signal, or why the file can no longer be watched. */
static const char *
keep_until_stop(struct edits_keeper *k, int signals)
{
	struct pollfd ready[] = { { signals, POLLIN, 0 }, { k->watch.fd, POLLIN, 0 } };

	for (int idle = 0; ready[0].revents == 0;) {
		if (poll(ready, 2, k->watch.changes.any ? 0 : -1) == -1 && errno != EINTR)
			return "poll() fails";
		if (edits_keeper_update(k))
			idle = 0;
		else if (idle < IDLE_WAKEUPS_MAX)
			idle++;
		else
			(void)poll(NULL, 0, COLLECT_MS);
		if (k->watch.has_ended)
			return "its directory has been moved or removed";
	}
	return NULL;
}

int
edits_keep(const struct given *g)
{
	static struct edits_keeper keeper;
	int signals = defer_signals();
	const char *why = edits_keeper_open(&keeper, g->arg[0]);

	if (why == NULL) {
		warnx("%s: watching for edits", g->arg[0]);
		(void)sdnotify_init();
		(void)sdnotify_send("READY=1");
		why = keep_until_stop(&keeper, signals);
	}
	if (why != NULL)
		warnx("%s cannot be watched, so a move can undo its edits: %s", g->arg[0], why);
	edits_keeper_close(&keeper);
	close(signals);
	return why == NULL ? DONE : FAILED;
}
