/* SPDX-License-Identifier: BSD-2-Clause */
/* A client that sends one write in each tick, and notes which were acknowledged. It reconnects
 * after a timeout or a READONLY error, and never repeats a write. */
#include <stdio.h>
#include <string.h>

#include "world.h"

enum { CONNECT_MS = 50, ANSWER_MS = 500 };

static void
hang_up(struct client *c)
{
	net_close(c->link, CALLER, FIN);
	c->link = NULL;
	c->waiting = 0;
}

static void
on_readable(struct link *l)
{
	struct client *c = &world->client[world->client[1].link == l];
	struct message *m = queue_take(&l->end[CALLER].inbox);

	if (m == NULL)
		return;
	if (m->kind != DATA || strncmp(m->bytes, "-READONLY", 9) == 0) {
		hang_up(c);
	} else if (m->bytes[0] == '+') {
		world->acknowledged[c->waiting] = true;
		if (world_ms() - c->acknowledged > c->longest_gap)
			c->longest_gap = world_ms() - c->acknowledged;
		c->acknowledged = world_ms();
	}
	c->waiting = 0;
	world_free(m);
}

void
fake_client_tick(int i)
{
	struct client *c = &world->client[i];
	char line[32];

	world_after(TICK_MS * 1000, fake_client_tick, i);
	if (!c->on)
		return;
	if (c->link != NULL && (!c->link->connected || c->waiting != 0) &&
	    world_ms() - c->since >= (c->link->connected ? ANSWER_MS : CONNECT_MS))
		hang_up(c);
	if (c->link == NULL) {
		c->link = net_connect(BY_CLIENT, CLIENTS, c->host, REDIS_PORT, on_readable);
		c->since = world_ms();
	} else if (c->link->connected && c->waiting == 0) {
		c->waiting = ++world->n_writes;
		if (c->waiting == WRITES_MAX)
			world_fail("the story has too many writes");
		c->since = world_ms();
		net_send(c->link, CALLER, 0, line, (size_t)sprintf(line, "SET %u", c->waiting));
	}
}
