/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plans a key rotation. No node may ever send with a key that another node does not accept, so each
 * phase begins only when the previous one has ended on all nodes.
 */
#include "rotate.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

int
rotate_find(const struct set_keys *s, const struct set_key *k)
{
	for (int i = 0; i < s->n; i++) {
		if (memcmp(s->key[i].bytes, k->bytes, sizeof(k->bytes)) == 0)
			return i;
	}
	return -1;
}

/* Returns true if the set has two keys with consecutive numbers, as `key rotate` makes them. */
static bool
is_pair(const struct set_keys *s)
{
	return s->n == SET_KEYS_MAX && (s->key[0].number + 1 == s->key[1].number ||
	                                   s->key[1].number + 1 == s->key[0].number);
}

/*
 * Collects the distinct keys of all nodes. Returns false if there are more than two. A manually
 * copied key may have lost its number, so the numbers are taken from a node that has both keys.
 */
static bool
collect(const struct set_keys *s, int n_nodes, struct set_keys *all)
{
	for (int i = 0; i < n_nodes; i++) {
		for (int k = 0; k < s[i].n; k++) {
			int at = rotate_find(all, &s[i].key[k]);

			if (at == -1 && all->n == SET_KEYS_MAX)
				return false;
			if (at == -1 || is_pair(&s[i]))
				all->key[at == -1 ? all->n++ : at] = s[i].key[k];
		}
	}
	return true;
}

struct rotate_plan
rotate_next(const struct set_keys *s, int n_nodes)
{
	uint32_t lack_new = 0, lack_old = 0, send_old = 0,
	         every = (uint32_t)((1ULL << n_nodes) - 1);
	struct set_keys all = { .n = 0 };
	struct set_key old, new;

	if (!collect(s, n_nodes, &all))
		return (struct rotate_plan){
			.why =
			    "the nodes have more than two keys: make the key files identical manually"
		};
	if (all.n == 1)
		return (struct rotate_plan){ ROTATE_ONE, .want = all };
	if (!is_pair(&all))
		return (struct rotate_plan){
			.why =
			    "two keys are in use that this command did not generate: remove one of them manually"
		};
	new = all.key[all.key[1].number > all.key[0].number];
	old = all.key[all.key[1].number < all.key[0].number];
	for (int i = 0; i < n_nodes; i++) {
		lack_new |= (uint32_t)(rotate_find(&s[i], &new) == -1) << i;
		lack_old |= (uint32_t)(rotate_find(&s[i], &old) == -1) << i;
		send_old |= (uint32_t)(rotate_find(&s[i], &old) == 0) << i;
	}
	if (lack_new != 0 && lack_old != 0)
		return (struct rotate_plan){
			.why =
			    "two nodes have no key in common: make the key files identical manually"
		};
	if (lack_new != 0)
		return (struct rotate_plan){ ROTATE_ADD, NULL, lack_new, { 2, { old, new } } };
	if (send_old != 0)
		return (struct rotate_plan){ ROTATE_USE, NULL, send_old, { 2, { new, old } } };
	return (struct rotate_plan){ ROTATE_DROP, NULL, every & ~lack_old, { 1, { new } } };
}

/* ---- lines ---- */

size_t
rotate_put(const struct set_keys *s, size_t bytes, char out[ROTATE_TEXT_MAX])
{
	char *end = out;

	for (int i = 0; i < s->n; i++) {
		sodium_bin2hex(end, 2 * bytes + 1, s->key[i].bytes, bytes);
		end += 2 * bytes;
		end += sprintf(end, " # key %u\n", (unsigned)s->key[i].number);
	}
	return (size_t)(end - out);
}

bool
rotate_get(const char *text, size_t bytes, struct set_keys *s)
{
	*s = (struct set_keys){ .n = 0 };
	while (*text != '\0' && s->n < SET_KEYS_MAX) {
		struct set_key *k = &s->key[s->n++];
		int used = 0;

		if (strspn(text, "0123456789abcdef") != 2 * bytes ||
		    sodium_hex2bin(k->bytes, bytes, text, 2 * bytes, NULL, NULL, NULL) != 0 ||
		    sscanf(text + 2 * bytes, " # key %9u%n", &k->number, &used) != 1 ||
		    text[2 * bytes + (size_t)used] != '\n')
			return false;
		text += 2 * bytes + (size_t)used + 1;
	}
	return *text == '\0' && s->n > 0;
}
