/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Helps the operator to choose a replica where nothing ranks the copies. Must not suggest one.
 */
#include <stdio.h>

#include "cause_in.h"

bool
choice_is_needed(const struct cause *c)
{
	return c->slot->max_loss.master_down && c->slot->max_loss.unranked;
}

const char *
choice_get_force_options(const struct cause *c)
{
	return choice_is_needed(c) ? "--force --to HOST" : "--force";
}

const char *
choice_explain(const struct cause *c)
{
	char copies[TEXT_MAX] = "";
	size_t len = 0;

	for (int p = 0; p < c->set->n_nodes && len < sizeof(copies); p++) {
		const struct max_loss_node *n = &c->slot->max_loss.node[p];

		if (n->has_copy)
			len += (size_t)snprintf(copies + len, sizeof(copies) - len, "%s%s %s",
			    len > 0 ? ", " : "", svip_addr_shown(&c->set->node[p]),
			    dataset_describe(n->keys));
	}
	return text_of(
	    "Nothing shows which replica has the most writes: %s. Replace HOST with the one that has run last",
	    copies);
}
