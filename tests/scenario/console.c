/* SPDX-License-Identifier: BSD-2-Clause */
/* Lets another program drive the fake servers, without svipd, so that it can compare them with real
 * ones. It reads lines of the form "VERB HOST NUMBER [TEXT]", and answers in RESP. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scenario.h"

static int timeout_ms = 1000;

static void
ignore(struct link *l)
{
}

/* Sends commands, with ";" between them, on a new connection. Prints one reply for each. */
static void
call(int h, int port, char *commands)
{
	struct link *l = net_connect(BY_CLIENT, h, h, port, ignore);
	struct queue *inbox = &l->end[CALLER].inbox;
	const char *command;
	int n = 0;

	for (; (command = strsep(&commands, ";")) != NULL; n++)
		net_send(l, CALLER, 0, command, strlen(command));
	while (n-- > 0) {
		for (int ms = 0; inbox->first == NULL && ms < timeout_ms; ms++)
			run(1);
		if (inbox->first == NULL || inbox->first->kind != DATA) {
			fputs(inbox->first == NULL ? "-TIMEOUT\r\n" : "-CLOSED\r\n", stdout);
			continue;
		}
		fputs(inbox->first->bytes, stdout);
		world_free(queue_take(inbox));
	}
	net_close(l, CALLER, FIN);
}

/* Prints the lines of the record that match. */
static void
print_record(const char *pattern)
{
	int n, found = 0;
	const struct line *all = world_lines(&n);

	for (int i = 0; i < n; i++)
		found += world_matches(pattern, all[i].text);
	printf("*%d\r\n", found);
	for (int i = 0; i < n; i++) {
		if (world_matches(pattern, all[i].text))
			printf("+%s\r\n", all[i].text);
	}
}

static void
act(const struct words *w, int h, int n)
{
	struct redis *r = &world->redis[h];

	if (words_are(w, "run"))
		run(n);
	else if (words_are(w, "timeout"))
		timeout_ms = n;
	else if (words_are(w, "crash"))
		crash_redis(h);
	else if (words_are(w, "wipe"))
		wipe_disk(h);
	else if (words_are(w, "stop"))
		stop_redis(h);
	else if (words_are(w, "start"))
		start_redis(h, disk_of(h), n);
	else if (words_are(w, "freeze"))
		freeze_redis(h, n);
	else if (words_are(w, "use_aof"))
		persist(h, AOF);
	else if (words_are(w, "estimate_offsets"))
		r->estimates_offset = n;
	else if (words_are(w, "forget_offsets"))
		r->forgets_offset = n;
	else if (words_are(w, "persist_nothing"))
		persist(h, EMPTY);
	else if (words_are(w, "edit_password"))
		r->file.new_password = true;
	else if (words_are(w, "reject_writes"))
		r->rejects = true;
	else if (words_are(w, "lock_out"))
		lock_out(h, n);
	else if (words_are(w, "overflow"))
		overflow_backlog(h);
	else if (words_are(w, "sync_ms"))
		r->sync_ms = n;
	else if (words_are(w, "transfer_ms"))
		r->transfer_ms = n;
	else if (words_are(w, "rewrite_ms"))
		r->rewrite_ms = n;
	else if (words_are(w, "fail_rewrites"))
		r->rewrite_fails = n;
	else if (words_are(w, "final_save_ms"))
		r->final_save_ms = n;
	else if (words_are(w, "load_ms"))
		r->load_ms = n;
	else if (words_are(w, "diskless"))
		r->diskless = true;
	else if (words_are(w, "stall_disk"))
		stall_disk(h, n);
	else if (words_are(w, "fill_disk"))
		fill_disk(h, n);
	else if (words_are(w, "power_off"))
		power_off(h);
	else
		world_fail("the console does not know \"%s\"", w->line);
	fputs("+OK\r\n", stdout);
}

void
console_play(int with_sentinels)
{
	char line[512];
	struct words w;

	start(.cold = true, .no_sentinel = with_sentinels ? 0 : ~0u);
	world->client[0].on = false;
	run(2000);
	while (fgets(line, sizeof(line), stdin) != NULL) {
		char *rest;
		int h;

		line[strcspn(line, "\n")] = '\0';
		words_split(&w, line);
		h = w.word[1][0] - 'A';
		rest = line + (w.word[3] - w.text);
		BETWEEN(h, A, C);
		if (words_are(&w, "call"))
			call(h, atoi(w.word[2]), rest);
		else if (words_are(&w, "record"))
			print_record(rest);
		else
			act(&w, h, atoi(w.word[2]));
		fflush(stdout);
	}
}
