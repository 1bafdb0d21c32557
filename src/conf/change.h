/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares and merges settings for the joint phase, in which the old and the new configuration are
 * both active (core_change() in core.h; PROOF.md, "Changes"). Acts on nothing.
 *
 * Sentinels and nodes are identified by their index in the active settings, and keep that index
 * while those are active. These lists are therefore not sorted.
 */
#ifndef CONF_CHANGE_H
#define CONF_CHANGE_H

#include <svip/core.h>
#include <svip/settings.h>

#include <string.h>

/*
 * Returns the first key that differs and whose change needs a phase with both configurations
 * active, or NULL.
 */
const char *change_what(const struct settings *, const struct settings *);

/*
 * Like change_what(), but returns "address" if only the virtual addresses differ. NULL thus means
 * that all safety settings are equal.
 */
const char *change_differs(const struct settings *, const struct settings *);

/* Returns the instance with that id, or NULL. */
const struct set_instance *change_find(const struct settings *, uint64_t id);
const struct set_instance *change_find_name(const struct settings *, const char *name);

bool change_same_addresses(const struct set_instance *, const struct set_instance *);

/* Returns true if the safety settings, which must match on all nodes, are equal. */
static inline bool
change_same_safety(const struct settings *a, const struct settings *b)
{
	return memcmp(a->digest_safety, b->digest_safety, SVIP_DIGEST_LEN) == 0;
}

/* Returns true if both have the same instances with the same virtual addresses. */
bool change_same_addresses_all(const struct settings *, const struct settings *);

/*
 * Builds the settings for the time when both configurations are active: `next`, but with the
 * Sentinels and nodes of both (those of `now` first, at their present indexes), the smaller lease,
 * poll and guard, and the digest_safety of `now`. If `next` does not list this node, the instances
 * are those of `now`. Returns allocated settings, or NULL with the error in *why.
 */
struct settings *change_both(
    const struct settings *now, const struct settings *next, const char **why);

/* Returns the id by which the core knows an entry of `sentinels`. It is the same on all nodes. */
uint64_t change_entry(const struct svip_host *);

/* Fills in the lists for core_change(); the other fields are the caller's. */
void change_lists(const struct settings *both, const struct settings *next, struct core_next *);

/*
 * Formats the settings as a file: the serial line, the comment lines `remarks`, then the keys.
 * Returns text that the caller frees, or NULL if out of memory.
 */
char *change_text(const struct settings *, const char *remarks);

/*
 * Gives `set` the Sentinels, nodes, lease, guard, clock drift, fence and serial of `kept`, and the
 * smaller poll of the two. All other keys stay as they are in `set`. Then `set` counts as unedited,
 * and names no absent nodes. Returns false if out of memory.
 */
bool change_take_safety(struct settings *set, const struct settings *kept);

/*
 * Returns an allocated copy of `file` with the safety settings of `kept` (change_take_safety()),
 * and with its virtual addresses too if `addresses` is set. Returns NULL if out of memory.
 */
struct settings *change_keep(
    const struct settings *file, const struct settings *kept, bool addresses);

/* Puts next's Sentinels and nodes into the order of `in_force`, which must contain them all. */
void change_reorder(const struct settings *in_force, struct settings *next);

/*
 * Returns a bit mask, by index in `both`, of the nodes that `next` declares absent with --absent-ok
 * (wire/conf_header.h). This node is left out. Sets *stranger to the index in next->absent of an
 * address that is not in `both`, or to -1.
 */
uint32_t change_absent(const struct settings *both, const struct settings *next, int *stranger);

#endif
