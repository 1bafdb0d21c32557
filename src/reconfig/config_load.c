/* SPDX-License-Identifier: BSD-2-Clause */
/* Checks a file against the running daemon, and loads it. Must change nothing if it refuses the
 * file. */
#include "config_load.h"

#include <stdlib.h>

#include "active_config.h"
#include "conf/change.h"
#include "config_change.h"
#include "config_joint.h"
#include "config_peers.h"
#include "config_store.h"
#include "file.h"
#include "node/heartbeat_send.h"
#include "pending.h"
#include "runtime/context.h"
#include "util/text.h"

/*
 * Returns true if every added node is declared absent with --absent-ok, or else sets *why. svipd
 * must not run on a new node before all others know that node.
 */
static bool
joins_unseen(const struct settings *both, const struct settings *next, const char **why)
{
	int stranger;
	uint32_t absent = change_absent(both, next, &stranger);

	if (stranger != -1)
		return text_refuse(why, "--absent-ok %s: there is no such node, before or after",
		    svip_addr_shown(&next->absent[stranger]));
	for (int i = context_get()->set->n_nodes; i < both->n_nodes; i++) {
		const char *text = svip_addr_shown(&both->node[i]);

		if ((absent >> i & 1) == 0)
			return text_refuse(why,
			    "nodes: %s is new: svipd must not run there until the change is over on the others; if it does not, add --absent-ok %s",
			    text, text);
	}
	return true;
}

/* Returns false and sets *why if `next` removes this node while it holds a VIP. */
static bool
may_leave(const struct context *d, const struct settings *next, const char **why)
{
	CORE_EACH(i, &d->core) {
		if ((pending_listed(next) >> d->core.conf.self & 1) == 0 && context_holds(i))
			return text_refuse(why,
			    "nodes: this node is to be removed, and holds \"%s\": hand it over first (%s)",
			    d->slot[i].name, markup_plain(markup_handover(d->slot[i].name, "")));
	}
	return true;
}

bool
config_load_fits(const struct settings *next, bool decided, bool *change, const char **why)
{
	const struct context *d = context_get();
	const char *what = change_what(d->set, next);
	/* If all nodes have agreed or the file is already pending, new nodes may be running. */
	bool known = decided || (d->file != NULL && change_same_safety(d->file, next));
	struct settings *both;
	bool fine;

	*change = false;
	/*
	 * Refuse a different file while a change is under way, unless that change cannot finish.
	 * The same file may always be applied again, with --absent-ok for a lost node.
	 */
	if (d->next != NULL && !change_same_safety(next, d->next) && !known &&
	    core_change_at(&d->core) != SVIP_NEVER)
		return text_refuse(why,
		    "the change to configuration %llu is not over yet: try again when svipctl status no longer shows it",
		    (unsigned long long)d->next->serial);
	if (!may_leave(d, next, why))
		return false;
	if (d->next != NULL || what == NULL)
		return true;
	if (!change_same_addresses_all(d->set, next))
		return known ||
		       text_refuse(why,
		           "%s: cannot be changed together with the virtual addresses: apply one, and then the other",
		           what);
	if (next->serial <= d->core.conf.serial)
		return text_refuse(why, "%s: can only be changed by a later configuration", what);
	both = change_both(d->set, next, why);
	if (both == NULL)
		return text_refuse(why, "%s: %s", what, *why);
	*change = config_peers_agree(d, next);
	fine = known || !*change || joins_unseen(both, next, why);
	settings_free(both);
	return fine;
}

/*
 * Returns true if `config apply` has already started the change to this file, by writing
 * FILE.before.
 */
static bool
is_committed(const struct context *d, const struct settings *file)
{
	struct settings *before;
	bool stored;

	if (!pending_applied(file, d->set) || change_what(d->set, file) == NULL ||
	    !change_same_addresses_all(d->set, file))
		return false;
	before = file_read_beside(".before");
	stored = before != NULL && change_same_safety(before, d->set);
	settings_free(before);
	return stored;
}

/*
 * Loads the configuration file while a change is under way. The file updates the configuration
 * being changed to; if its safety settings differ, it stays pending until the change is over.
 * Returns false if out of memory.
 */
static bool
load_next(struct context *d, struct settings *file)
{
	bool applied = pending_applied(file, d->next);
	struct settings *next = pending_split(file, d->next, false);
	struct settings *both =
	    next != NULL ? change_both(d->set, next, &(const char *){ NULL }) : NULL;

	if (next == NULL)
		return false;
	if (both == NULL)
		/*
		 * This can only be out of memory: the merged lists are active already, so they fit.
		 */
		abort();
	settings_free(d->next);
	d->next = next;
	active_config_put(both);
	if (applied)
		active_config_tell_absent(file);
	config_store_advertise();
	return true;
}

bool
config_load_file(struct settings *file, const char **why)
{
	struct context *d = context_get();

	if (d->next == NULL && is_committed(d, file))
		return config_joint_begin(d, file, why);
	if (!pending_applied(file, d->next ?: d->set) && !may_leave(d, file, why))
		return false;
	if (d->next != NULL ? !load_next(d, file)
	                    : !config_joint_put_one(d, file, pending_applied(file, d->set)))
		return text_refuse(why, "out of memory");
	heartbeat_send(true);
	config_change_addresses();
	return true;
}
