/* SPDX-License-Identifier: BSD-2-Clause */
/* Sorts and compares lists of ACL users. Must stay fast with thousands: it delays the leases. */
#include "user_list.h"

#include <stdlib.h>
#include <string.h>

#include "wire/hiredis_codec.h"
#include "wire/readiness_reply.h"

struct user_list {
	size_t n;
	const char *name[]; /* the names themselves follow this array */
};

static int
name_order(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

struct user_list *
user_list_read(const struct redisReply *reply)
{
	int length = readiness_reply_words(reply, NULL, 0);
	struct user_list *list;
	char *names;

	if (length < 0)
		return NULL;
	list = malloc(sizeof(*list) + reply->elements * sizeof(list->name[0]) + (size_t)length + 1);
	if (list == NULL)
		return NULL;
	names = (char *)&list->name[reply->elements];
	(void)readiness_reply_words(reply, names, (size_t)length + 1);
	/* Redis allows no space in a name. */
	for (list->n = 0; list->n < reply->elements && names != NULL; list->n++)
		list->name[list->n] = strsep(&names, " ");
	qsort(list->name, list->n, sizeof(list->name[0]), name_order);
	return list;
}

int
user_list_missing(const struct user_list *all, const struct user_list *some, const char **first)
{
	int n = 0;

	for (size_t i = 0; all != NULL && some != NULL && i < all->n; i++) {
		if (bsearch(&all->name[i], some->name, some->n, sizeof(some->name[0]),
		        name_order) != NULL)
			continue;
		if (n++ == 0)
			*first = all->name[i];
	}
	return n;
}
