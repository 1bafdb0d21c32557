/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Notes open ports, and servers without a password. Must not call these a fault, because a firewall
 * that svipd cannot see may cover them.
 */
#include "exposure.h"

#include "util/text.h"

/* Names the first of n things, and counts the others. */
static const char *
name_first(const char *first, int n)
{
	return n > 1 ? text_of("%s (and %d more)", first, n - 1) : first;
}

static void
note_open_ports(const struct report *r, recommended_note *note, void *ctx)
{
	bool left_open = false;

	CORE_EACH(i, r->core)
		left_open |= !r->slot[i].conf->ports.all && !r->slot[i].snapshot.closes_ports;
	if (!left_open || r->set->observe)
		return;
	note(ctx, "ports",
	    text_of("all ports of the VIP are open, also those of Sentinel and sshd: %s",
	        r->snapshot->fenced ? "the kernel refuses the nftables rules that close them"
	                            : "svipd needs nftables to close them"),
	    r->snapshot->fenced
	        ? "let a firewall cover the VIP; svipd's rules need Linux 5.9 with nft_reject_inet"
	        : "let a firewall cover the VIP",
	    NULL);
}

static void
note_guessed_ports(const struct report *r, recommended_note *note, void *ctx)
{
	const char *first = NULL;
	int n = 0;

	CORE_EACH(i, r->core) {
		if (!r->slot[i].snapshot.closes_ports || r->slot[i].ports.source != PORTS_HIDDEN)
			continue;
		first = first ?: r->slot[i].conf->name;
		n++;
	}
	if (n > 0)
		note(ctx, "redis-ports",
		    text_of(
		        "%s: the local Redis refuses CONFIG GET, so svipd guesses from this host's sockets whether it has both a plain port and one for TLS",
		        name_first(first, n)),
		    "if «svipctl status» lacks a port of Redis, add that to `ports` in svipd.conf",
		    NULL);
}

static void
note_exposed_redis(const struct report *r, recommended_note *note, void *ctx)
{
	int n = 0, port = 0;

	CORE_EACH(i, r->core) {
		const struct setup *setup = &r->snapshot->setup[i];

		if (setup->id != r->slot[i].conf->id || !setup->exposed)
			continue;
		port = port ?: r->slot[i].conf->redis.port;
		n++;
	}
	if (n > 0)
		note(ctx, "redis-exposed",
		    text_of(
		        "the local Redis at port %s listens at all addresses without a password: whoever reaches this host or the VIP can read and change the data",
		        name_first(text_of("%d", port), n)),
		    "set a password with «svipctl password», or make sure that a firewall covers the VIP as well as the hosts' own addresses",
		    NULL);
}

static void
note_exposed_sentinel(const struct report *r, recommended_note *note, void *ctx)
{
	for (int k = 0; k < r->set->n_sentinels; k++) {
		if (!r->snapshot->setup_sentinel[k].exposed)
			continue;
		note(ctx, "sentinel-exposed",
		    text_of(
		        "Sentinel %s listens at all addresses without a password: whoever reaches it controls the cluster",
		        text_host(&r->set->sentinel[k])),
		    "follow \"Passwords\" in OPERATE.md, with «svipctl password --sentinel», or make sure that a firewall keeps strangers away from that port",
		    NULL);
	}
}

void
exposure_each(const struct report *r, recommended_note *note, void *ctx)
{
	note_open_ports(r, note, ctx);
	note_guessed_ports(r, note, ctx);
	note_exposed_redis(r, note, ctx);
	note_exposed_sentinel(r, note, ctx);
}
