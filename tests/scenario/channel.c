/* SPDX-License-Identifier: BSD-2-Clause */
/* The peer channel, as far as the nodes exchange their histories on it. Requests that need a reply
 * are not carried. */
#include <stdlib.h>
#include <string.h>

#include "control/move_share.h"
#include "node.h"
#include "runtime/context.h"
#include "util/text.h"

void
answer_free(struct answer *a)
{
	free(a->body);
	a->body = NULL;
}

void
channel_client_node(const struct settings *set, int node, enum channel_kind kind, const void *body,
    size_t len, struct answer *a)
{
	int to = net_host(text_addr(&set->node[node]));
	struct history_inbox *in = &world->history[to][this_host];

	*a = (struct answer){ .why = "no reply" };
	if (kind != CHANNEL_MOVES || len > sizeof(in->text))
		world_fail(
		    "the fake peer channel cannot carry %zu bytes of kind %d", len, (int)kind);
	if (!net_both_ways(this_host, to) || !world->host[to].running || world->host[to].frozen)
		return;
	memcpy(in->text, body, len);
	in->len = len;
	a->body = calloc(1, 1);
}

void
channel_client_init(const char *path)
{
}

void
channel_client_own(const char *line, struct answer *a)
{
	world_fail("\"%s\" needs a job, which stories lack", line);
}

void
channel_receive(void)
{
	const struct settings *set = context_get()->set;

	for (int node = 0; node < set->n_nodes; node++) {
		struct history_inbox *in =
		    &world->history[this_host][net_host(text_addr(&set->node[node]))];
		struct answer a = { 0 };

		if (in->len == 0)
			continue;
		move_share_put(node, in->text, in->len, &a);
		answer_free(&a);
		in->len = 0;
	}
}
