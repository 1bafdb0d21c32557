/* SPDX-License-Identifier: BSD-2-Clause */
/* Pushes the whole list whenever it or a peer's process is new. Must stay quiet about failures: a
 * release without this request refuses it, and the history matters less than any other request. */
#include "move_share.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "conn_share.h"
#include "ipc_client.h"
#include "job.h"
#include "move_json.h"
#include "os/clock.h"

enum {
	EVERY_MS = 950, /* every other tick; doubles with each failure in a row */
	DOUBLINGS_MAX = 8,
	JOB_S = 15,
	MOVES_SINCE = 0 << 16 | 3 << 8 | 0, /* older releases have no history to complete */
};

enum { EMPTY, FILLING, FULL };

/* One for each node, shared with the jobs. */
static struct inbox {
	_Atomic int state;
	size_t len;
	char text[CHANNEL_BODY_MAX];
} * inbox;

static struct peer_share {
	uint64_t incarnation; /* of the peer; the rest is about that process */
	uint64_t sending, delivered;
	bool busy;
	int failures;
	svip_ms next;
} peers[SVIP_NODES_MAX];

static const struct move_list *outgoing;

bool
move_share_init(void)
{
	inbox = mmap(NULL, SVIP_NODES_MAX * sizeof(*inbox), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	return inbox != MAP_FAILED;
}

/* ---- sending ---- */

static int
send_list(void *arg, int fd)
{
	char *text = move_json_write(outgoing, CHANNEL_BODY_MAX, true);
	struct answer a;
	bool taken;

	if (text == NULL)
		return 1;
	channel_client_node(ipc_client_settings(), (int)((struct peer_share *)arg - peers),
	    CHANNEL_MOVES, text, strlen(text), &a);
	taken = a.body != NULL;
	answer_free(&a);
	free(text);
	return taken ? 0 : 1;
}

static void
on_sent(void *arg, int status)
{
	struct peer_share *p = arg;

	p->busy = false;
	if (status == 0) {
		p->delivered = p->sending;
		p->failures = 0;
		return;
	}
	p->next = clock_ms() + ((svip_ms)EVERY_MS << p->failures);
	p->failures += p->failures < DOUBLINGS_MAX;
}

void
move_share_send(const struct move_list *list, uint64_t version)
{
	const struct settings *set = ipc_client_settings();
	svip_ms now = clock_ms();

	outgoing = list;
	for (int node = 0; node < set->n_nodes && list->n > 0; node++) {
		const struct snapshot_node heard = ipc_client_node(node);
		struct peer_share *p = &peers[node];

		/* A node serves two requests of another at a time: leave one to the operator. */
		if (node == set->self || p->busy || conn_share_busy(node))
			continue;
		if (p->incarnation != heard.incarnation)
			*p = (struct peer_share){ .incarnation = heard.incarnation };
		if (!heard.heard) { /* the end of a cut is worth a new attempt */
			p->failures = 0;
			p->next = 0;
		}
		if (!heard.heard || heard.version < MOVES_SINCE || p->delivered == version ||
		    now < p->next)
			continue;
		p->busy = true;
		p->sending = version;
		p->next = now + EVERY_MS;
		job_begin(send_list, on_sent, p, -1, JOB_S);
	}
}

/* ---- receiving ---- */

void
move_share_put(int node, const uint8_t *body, size_t len, struct answer *a)
{
	struct inbox *in = &inbox[node];
	int empty = EMPTY;

	if (len > sizeof(in->text) ||
	    !atomic_compare_exchange_strong(&in->state, &empty, FILLING)) {
		snprintf(a->why, sizeof(a->why), "the previous records have not been merged yet");
		return;
	}
	memcpy(in->text, body, len);
	in->len = len;
	in->state = FULL;
	a->body = calloc(1, 1);
}

bool
move_share_receive(struct move_list *list)
{
	bool news = false;

	for (int node = 0; node < SVIP_NODES_MAX; node++) {
		struct inbox *in = &inbox[node];

		if (in->state != FULL)
			continue;
		news |= move_json_read(list, in->text, in->len, true) > 0;
		in->state = EMPTY;
	}
	return news;
}
