/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Looks names up in the background, and remembers the last answer for each. Must not judge which
 * Redis a name stands for, nor let a handover use an address that was looked up before the handover
 * began.
 */
#include "host_names.h"

#include <string.h>

#include "context.h"
#include "net/resolver.h"
#include "os/clock.h"
#include "os/log.h"

enum {
	NAMES_MAX = 64,
	RETRY_MS = 5000,
	REFRESH_MS = 30000,
	UNUSED_MS = 60000, /* a name that is unused for this long may be evicted */
};

static struct name {
	char name[SVIP_HOST_MAX];
	struct resolver *resolver; /* the running lookup, or NULL */
	int n_addrs;               /* number of addresses from the last successful lookup */
	struct svip_addr addr[RESOLVER_ADDRESSES_MAX];
	bool current; /* the addresses were looked up since host_names_forget() */
	bool failed;  /* the last lookup failed: callers do not wait for retries */
	svip_ms next; /* when the next lookup is due */
	svip_ms used;
} names[NAMES_MAX];
static int n_names;

static void
on_done(void *ctx, const struct svip_addr *addr, int n, const char *why)
{
	struct name *one = ctx;

	one->resolver = NULL;
	one->next = clock_ms() + (n > 0 ? REFRESH_MS : RETRY_MS);
	if (n == 0 && !one->failed)
		log_warning("the name %s does not resolve: %s", one->name, why);
	one->failed = n == 0;
	if (n == 0)
		return;
	one->current = true;
	one->n_addrs = n;
	memcpy(one->addr, addr, (size_t)n * sizeof(addr[0]));
}

/* Finds the name's entry, or makes one. Returns NULL if there is no room. */
static struct name *
find(const char *name)
{
	struct name *oldest = names;
	svip_ms now = clock_ms();

	for (struct name *one = names; one < names + n_names; one++) {
		if (strcmp(one->name, name) == 0) {
			one->used = now;
			return one;
		}
		if (one->used < oldest->used)
			oldest = one;
	}
	if (n_names < NAMES_MAX)
		oldest = &names[n_names++];
	else if (now - oldest->used < UNUSED_MS)
		return NULL;
	resolver_cancel(oldest->resolver);
	*oldest = (struct name){ .next = SVIP_LONG_AGO, .used = now };
	strcpy(oldest->name, name);
	return oldest;
}

static void
look_up_if_due(struct name *one)
{
	if (one->resolver != NULL || clock_ms() < one->next)
		return;
	one->next = clock_ms() + RETRY_MS;
	one->resolver = resolver_start(context_get()->loop, one->name, on_done, one);
}

static const struct svip_addr *
preferred(const struct name *one)
{
	const struct settings *set = context_get()->set;

	return svip_addr_choose(one->addr, one->n_addrs, set->node, set->n_nodes);
}

bool
host_names_resolve(struct svip_host *h)
{
	struct name *one = svip_host_addr(h, &(struct svip_addr){ 0 }) ? NULL : find(h->name);

	if (one == NULL)
		return true;
	if (!one->current) {
		look_up_if_due(one);
		return one->resolver == NULL || one->failed;
	}
	svip_host_parse(svip_addr_shown(preferred(one)), h->port, h);
	return true;
}

void
host_names_recall(struct svip_host *h)
{
	const struct svip_addr *addr;

	if (!svip_host_addr(h, &(struct svip_addr){ 0 }) && host_names_last(h->name, &addr) > 0)
		svip_host_parse(svip_addr_shown(preferred(find(h->name))), h->port, h);
}

void
host_names_peek(struct svip_host *h)
{
	for (const struct name *one = names; one < names + n_names; one++) {
		if (one->n_addrs > 0 && strcmp(one->name, h->name) == 0) {
			svip_host_parse(svip_addr_shown(preferred(one)), h->port, h);
			return;
		}
	}
}

int
host_names_last(const char *name, const struct svip_addr **addr)
{
	struct name *one = find(name);

	if (one == NULL)
		return 0;
	look_up_if_due(one);
	*addr = one->addr;
	return one->n_addrs;
}

void
host_names_forget(void)
{
	for (struct name *one = names; one < names + n_names; one++) {
		resolver_cancel(one->resolver);
		one->resolver = NULL;
		one->current = one->failed = false;
		one->next = SVIP_LONG_AGO;
	}
}
