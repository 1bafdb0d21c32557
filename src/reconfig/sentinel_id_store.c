/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Stores the Sentinel id pinned for each entry of `sentinels` (struct identity in core.h) in
 * FILE.sentinels, so that it survives a restart. An id is advertised to the peers once the write
 * has succeeded or failed. This file decides nothing. The format is:
 *
 * 	# svipd 1: which Sentinel is at each entry of `sentinels`
 * 	10.0.0.11:26379 0123456789abcdef counts
 * 	10.0.0.12:26379 fedcba9876543210 waits
 */
#include "sentinel_id_store.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "conf/conf.h"
#include "file.h"
#include "node/events.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"

#define FIRST_LINE "# svipd 1: which Sentinel is at each entry of `sentinels`\n"

enum { LINE_MAX_BYTES = SVIP_TEXT_MAX + 32, FILE_MAX = 64 + SVIP_SENTINELS_MAX * LINE_MAX_BYTES };

enum { RENEW_MS = 10000 };

static char stored[FILE_MAX], requested[FILE_MAX];
static uint64_t ids[SVIP_SENTINELS_MAX]; /* the ids that are in `requested` */
static svip_ms again = SVIP_NEVER; /* when to retry a failed write; SVIP_NEVER: none has failed */

static void
on_stored(const struct stored *a)
{
	/* The control process has exited. The next tick writes the file again. */
	if (a->error == EPIPE)
		return;
	if (a->error != 0 && again == SVIP_NEVER)
		log_notice(
		    "cannot store the Sentinels' ids, so a restart will accept whichever Sentinels answer: %.500s",
		    a->why);
	again = a->error != 0 ? clock_ms() + IPC_SERVER_AGAIN_MS : SVIP_NEVER;
	memcpy(stored, requested, sizeof(stored));
	for (int s = 0; s < context_get()->core.conf.n_sentinels; s++)
		events_post(.kind = EV_STORED, .sentinel = s, .id = ids[s]);
}

/*
 * Reconnects to each entry of `sentinels` at which a peer reaches a different Sentinel than this
 * node, because the entry's DNS name may resolve to another address by now.
 */
static void
look_again(const struct context *d)
{
	static svip_ms next;
	svip_ms now = clock_ms();

	if (now < next)
		return;
	for (int s = 0; s < d->core.conf.n_sentinels; s++) {
		if (core_identity_counts(&d->core, s) || !core_identity_contradicted(&d->core, s))
			continue;
		next = now + RENEW_MS;
		sentinel_renew(d->sentinels, s);
	}
}

void
sentinel_id_store_tick(void)
{
	const struct context *d = context_get();
	int n;

	look_again(d);
	if (ipc_server_busy())
		return;
	n = snprintf(requested, sizeof(requested), FIRST_LINE);
	for (int s = 0; s < d->core.conf.n_sentinels; s++) {
		const struct identity *who = &d->core.who[s];

		ids[s] = who->id;
		if (who->id != 0)
			n += snprintf(requested + n, (size_t)(FILE_MAX - n),
			    "%s %016" PRIx64 " %s\n", svip_host_shown(&d->set->sentinel[s]),
			    who->id, who->counts ? "counts" : "waits");
	}
	if (strcmp(stored, requested) != 0 || clock_ms() >= again)
		(void)ipc_server_store(STORE_SENTINELS, requested, strlen(requested), on_stored);
}

void
sentinel_id_store_start(int from)
{
	struct context *d = context_get();
	char path[PATH_MAX + 16], text[FILE_MAX], host[SVIP_TEXT_MAX], word[8], *at = text, *line;
	static struct log_limit limit;
	uint64_t id;
	long n;

	if (!file_beside(".sentinels", path, sizeof(path)))
		return;
	n = conf_slurp(path, text, sizeof(text) - 1, NULL);
	text[n > 0 ? n : 0] = '\0';
	if (strncmp(text, FIRST_LINE, strlen(FIRST_LINE)) != 0) {
		log_warning(
		    "%s: unreadable or in an unknown format: ignored; svipd rewrites it when the Sentinels answer",
		    path);
		return;
	}
	for (int number = 1; (line = strsep(&at, "\n")) != NULL; number++) {
		struct svip_host h;
		bool parsed;
		int s;

		if (line[0] == '#' || line[0] == '\0')
			continue;
		parsed = sscanf(line, "%263s %16" SCNx64 " %7s", host, &id, word) == 3 &&
		         svip_host_parse(host, 0, &h);
		if (!parsed || (strcmp(word, "counts") != 0 && strcmp(word, "waits") != 0))
			log_seldom(&limit, RENEW_MS,
			    "%s:%d: damaged line; svipd rewrites it when that Sentinel answers",
			    path, number);
		if (!parsed)
			continue;
		s = svip_host_find(&h, d->set->sentinel, d->core.conf.n_sentinels);
		if (s >= from)
			core_identity(&d->core, s, id, strcmp(word, "counts") == 0);
	}
}
