/* SPDX-License-Identifier: BSD-2-Clause */
/* Looks each name up until it has an address. Must not judge which replica it is, nor keep an
 * address for the next handover. */
#include "host_names.h"

#include <string.h>

#include "context.h"
#include "net/resolver.h"
#include "os/clock.h"
#include "os/log.h"

enum { NAMES_MAX = 64, RETRY_MS = 5000 };

static struct name {
	char name[SVIP_HOST_MAX];
	struct resolver *resolver; /* NULL: it has answered */
	struct svip_addr addr;     /* family 0: there is none */
	bool failed;               /* callers do not wait for further lookups */
	svip_ms retry;
} names[NAMES_MAX];
static int n_names;

/* Of several addresses the one that is a node's. */
static void
on_done(void *ctx, const struct svip_addr *addr, int n, const char *why)
{
	const struct settings *set = context_get()->set;
	struct name *one = ctx;
	int i = 0;

	one->resolver = NULL;
	if (n == 0) {
		if (!one->failed)
			log_warning("the name of replica %s does not resolve: %s", one->name, why);
		one->failed = true;
		one->retry = clock_ms() + RETRY_MS;
		return;
	}
	while (i < n && svip_addr_find(&addr[i], set->node, set->n_nodes) == -1)
		i++;
	one->addr = addr[i < n ? i : 0];
}

bool
host_names_resolve(struct svip_host *h)
{
	struct svip_addr addr;
	struct name *one = names;

	if (svip_host_addr(h, &addr))
		return true;
	while (one < names + n_names && strcmp(one->name, h->name) != 0)
		one++;
	if (one == names + NAMES_MAX)
		return true;
	if (one == names + n_names) {
		n_names++;
		*one = (struct name){ .retry = SVIP_LONG_AGO };
		strcpy(one->name, h->name);
	}
	if (one->addr.family == 0 && one->resolver == NULL && clock_ms() >= one->retry) {
		one->retry = clock_ms() + RETRY_MS;
		one->resolver = resolver_start(context_get()->loop, one->name, on_done, one);
	}
	if (one->resolver != NULL)
		return one->failed;
	if (one->addr.family != 0)
		svip_host_parse(svip_addr_shown(&one->addr), h->port, h);
	return true;
}

void
host_names_forget(void)
{
	for (int i = 0; i < n_names; i++)
		resolver_cancel(names[i].resolver);
	n_names = 0;
}
