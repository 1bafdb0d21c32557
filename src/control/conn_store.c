/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps other nodes' connection lists as they arrived. Must not grow beyond two lists a node. */
#include "conn_store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "ipc/lock.h"

enum { LISTS = 2 * SVIP_NODES_MAX };

static struct store {
	struct lock lock;
	struct list {
		/* The sender's address. Its index is not used, because a reload may change that. */
		struct svip_addr node;
		bool previous;
		uint64_t incarnation;
		svip_ms expires;
		size_t len; /* 0: unused */
	} list[LISTS];
	uint8_t bytes[LISTS][CONN_LIST_BYTES]; /* pages that were never written cost nothing */
} * store;

bool
conn_store_init(void)
{
	store = mmap(NULL, sizeof(*store), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (store == MAP_FAILED)
		return false;
	lock_init(&store->lock);
	return true;
}

static bool
in_use(const struct list *l, svip_ms now)
{
	return l->len > 0 && now < l->expires;
}

static struct list *
find(const struct svip_addr *node, bool previous, svip_ms now)
{
	for (struct list *l = store->list; l < store->list + LISTS; l++) {
		if (in_use(l, now) && l->previous == previous && svip_addr_same(&l->node, node))
			return l;
	}
	return NULL;
}

/* Returns an unused entry or, if former nodes fill the store, the one that expires first. */
static struct list *
vacancy(svip_ms now)
{
	struct list *first = store->list;

	for (struct list *l = store->list; l < store->list + LISTS; l++) {
		if (!in_use(l, now))
			return l;
		if (l->expires < first->expires)
			first = l;
	}
	return first;
}

static void
forget(const struct svip_addr *node, bool previous, svip_ms now)
{
	struct list *l = find(node, previous, now);

	if (l != NULL)
		l->len = 0;
}

static void
replace(const struct list *new, const uint8_t *bytes, svip_ms now)
{
	struct list *l;

	forget(&new->node, new->previous, now);
	if (new->len == CONN_LIST_HEAD_LEN)
		return;
	l = vacancy(now);
	/* Mark the entry as unused during the copy, in case this process is killed meanwhile. */
	l->len = 0;
	memcpy(store->bytes[l - store->list], bytes, new->len);
	*l = *new;
}

void
conn_store_put(
    const struct svip_addr *node, const uint8_t *list, size_t len, svip_ms now, struct answer *a)
{
	struct conn_list_head head;
	const char *why = conn_list_parse(list, len, &head, NULL, NULL);
	struct list *l;

	if (why != NULL) {
		snprintf(a->why, sizeof(a->why), "%s", why);
		return;
	}
	lock_take(&store->lock);
	l = find(node, false, now);
	if (l != NULL && l->incarnation != head.incarnation) {
		forget(node, true, now);
		l->previous = true;
		l->expires = now + CONN_STORE_PREVIOUS_MS;
	}
	replace(&(struct list){ *node, false, head.incarnation, now + CONN_STORE_LATEST_MS, len },
	    list, now);
	l = head.wants_previous ? find(node, true, now) : NULL;
	a->len = l != NULL ? l->len : 0;
	a->body = calloc(1, a->len + 1);
	if (l != NULL && a->body != NULL)
		memcpy(a->body, store->bytes[l - store->list], a->len);
	lock_drop(&store->lock);
}

void
conn_store_put_own(const struct svip_addr *self, const uint8_t *list, size_t len, svip_ms now)
{
	struct conn_list_head head;

	if (len == CONN_LIST_HEAD_LEN || conn_list_parse(list, len, &head, NULL, NULL) != NULL)
		return;
	lock_take(&store->lock);
	replace(&(struct list){ *self, true, head.incarnation, now + CONN_STORE_PREVIOUS_MS, len },
	    list, now);
	lock_drop(&store->lock);
}

struct visit {
	conn_store_visit *each;
	void *ctx;
	struct conn_list_head head;
};

static void
on_conn(void *ctx, const struct conn *c)
{
	const struct visit *v = ctx;

	v->each(v->ctx, v->head.incarnation, c);
}

void
conn_store_each(svip_ms now, conn_store_visit *each, void *ctx)
{
	struct visit v = { .each = each, .ctx = ctx };

	lock_take(&store->lock);
	for (int i = 0; i < LISTS; i++) {
		if (in_use(&store->list[i], now))
			(void)conn_list_parse(
			    store->bytes[i], store->list[i].len, &v.head, on_conn, &v);
	}
	lock_drop(&store->lock);
}
