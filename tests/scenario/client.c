/* SPDX-License-Identifier: BSD-2-Clause */
/* A client that sends one write in each tick, and notes which were acknowledged. It reconnects
 * after a timeout or a READONLY error, and never repeats a write. */
#include <stdio.h>
#include <string.h>

#include "world.h"

enum { CONNECT_MS = 50, ANSWER_MS = 500 };

/* What a reply answers. */
enum { TO_WRITE, TO_WAIT, TO_LOOKUP };

static void on_readable(struct link *);

static void
hang_up(struct client *c)
{
	net_close(c->link, CALLER, FIN);
	c->link = NULL;
	c->pending = false;
}

static void
dial(struct client *c, int host, int port)
{
	if (port == REDIS_PORT)
		c->server = host;
	c->link = net_connect(BY_CLIENT, CLIENTS, host, port, on_readable);
	c->since = world_ms();
}

static void
request(struct client *c, int tag, const char *line)
{
	c->pending = true;
	c->since = world_ms();
	net_send(c->link, CALLER, tag, line, strlen(line));
}

static void
on_written(struct client *c, bool changed)
{
	if (world_ms() - c->acknowledged > c->longest_gap)
		c->longest_gap = world_ms() - c->acknowledged;
	c->acknowledged = world_ms();
	if (!changed)
		return;
	world->acknowledged[c->write] = true;
	if (c->waits)
		request(c, TO_WAIT, "WAIT 1 200");
}

static void
on_readable(struct link *l)
{
	struct client *c = world->client;
	struct message *m;
	char name[32];

	while (c->link != l)
		c++;
	while (c->link == l && (m = queue_take(&l->end[CALLER].inbox)) != NULL) {
		c->pending = false;
		if (m->kind != DATA || strncmp(m->bytes, "-READONLY", 9) == 0) {
			hang_up(c);
		} else if (m->tag == TO_LOOKUP) {
			hang_up(c);
			if (sscanf(m->bytes, "*2 $%*d %31s", name) == 1)
				dial(c, net_host(name), REDIS_PORT);
		} else if (m->tag == TO_WAIT) {
			world->confirmed[c->write] = m->bytes[0] == ':' && m->bytes[1] != '0';
		} else if (m->bytes[0] != '-') {
			on_written(c, m->bytes[1] != '0');
		}
		world_free(m);
	}
}

static void
send_write(struct client *c)
{
	char line[48];

	c->write = c->workload == IDLES ? 0 : ++world->n_writes;
	if (c->write == WRITES_MAX)
		world_fail("the story has too many writes");
	world->writer[c->write] = (uint8_t)(c - world->client);
	if (c->workload == DELETES || c->workload == IDLES)
		snprintf(line, sizeof(line), "DEL %u", c->write);
	else if (c->workload == SESSIONS)
		snprintf(line, sizeof(line), "SET %u new PX %d", c->write, c->ttl_ms);
	else
		snprintf(line, sizeof(line), "SET %u %s", c->write,
		    c->workload == UPDATES   ? "again"
		    : c->workload == APPENDS ? "large"
		                             : "new");
	request(c, TO_WRITE, line);
}

void
fake_client_rush(int h)
{
	for (struct client *c = world->client; c < world->client + world->n_clients; c++) {
		if (!c->on || !c->eager || c->server != h)
			continue;
		if (c->link != NULL)
			hang_up(c);
		dial(c, h, REDIS_PORT);
		send_write(c);
	}
}

void
fake_client_tick(int i)
{
	struct client *c = &world->client[i];

	world_after(TICK_MS * 1000, fake_client_tick, i);
	if (!c->on)
		return;
	if (c->link != NULL && (!c->link->connected || c->pending) &&
	    world_ms() - c->since >= (c->link->connected ? ANSWER_MS : CONNECT_MS))
		hang_up(c);
	if (c->link == NULL && c->asks_sentinels)
		dial(c, c->lookups++ % world->n_hosts, SENTINEL_PORT);
	else if (c->link == NULL)
		dial(c, c->host, REDIS_PORT);
	else if (!c->link->connected || c->pending)
		return;
	else if (c->link->port == SENTINEL_PORT)
		request(c, TO_LOOKUP, "SENTINEL GET-MASTER-ADDR-BY-NAME " MASTER_NAME);
	else
		send_write(c);
}
