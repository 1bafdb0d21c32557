/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Determines at startup which configurations are active, from FILE.inforce, FILE.before and
 * FILE.next. Only the safety-relevant settings come from these; all others come from FILE. A
 * damaged state file must not prevent the start.
 */
#include "resume.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "conf/change.h"
#include "conf/conf.h"
#include "file.h"
#include "os/log.h"
#include "pending.h"
#include "runtime/context.h"
#include "util/text.h"
#include "vip/holds.h"
#include "vip/vip.h"

static bool
exists(const char *end)
{
	char path[PATH_MAX + 16];

	return file_beside(end, path, sizeof(path));
}

static bool
has_remark(const char *end, const char *line)
{
	char path[PATH_MAX + 16], head[4096] = "";
	FILE *from = file_beside(end, path, sizeof(path)) ? fopen(path, "re") : NULL;

	if (from == NULL)
		return false;
	head[fread(head, 1, sizeof(head) - 1, from)] = '\0';
	fclose(from);
	return strstr(head, line) != NULL;
}

/* Reads the state file with this suffix. Returns NULL if it is missing, or unusable (logged). */
static struct settings *
read_stored(const char *end, const struct settings *file)
{
	struct settings *set = file_read_beside(end);

	if (set == NULL || (!set->edited && strcmp(set->cluster, file->cluster) == 0))
		return set;
	log_warning("%s: ignored: %s", file_beside_name(end),
	    set->edited ? "it is truncated or was edited" : "it belongs to another cluster");
	settings_free(set);
	return NULL;
}

/* Whether `s` has this host among its nodes, by the address that this host has in `file`. */
static bool
lists_this_host(const struct settings *s, const struct settings *file)
{
	return svip_addr_find(&file->node[file->self], s->node, s->n_nodes) != -1;
}

/*
 * Marks the instances whose addresses are the same as in `kept`. They can keep their VIPs across
 * this restart although FILE has changed other virtual addresses (vip/holds.h).
 */
static void
note_kept(struct settings *set, const struct settings *kept)
{
	memcpy(set->digest_kept, kept->digest_safety, SVIP_DIGEST_LEN);
	for (int i = 0; i < set->n_instances; i++) {
		struct set_instance *in = &set->instance[i];
		const struct set_instance *was = change_find(kept, in->id);

		in->kept = was != NULL && change_same_addresses(in, was);
	}
}

/*
 * Returns the settings to run with when no change is under way. The safety settings (pending.h) are
 * those of `kept`, or those of `file` if `kept` is NULL or does not list this host.
 */
static struct settings *
resume_one(struct settings *file, const struct settings *kept)
{
	struct settings *set;

	if (kept == NULL || !lists_this_host(kept, file))
		return file;
	set = pending_split(file, kept, pending_applied(file, kept));
	if (set != NULL)
		note_kept(set, kept);
	return set;
}

/*
 * Resumes a change, and returns the settings of both configurations combined, or NULL. FILE may
 * have been replaced since, but this node has told its peers of the change and must continue it.
 */
static struct settings *
resume_both(struct settings *file, const struct settings *before, const struct settings *next,
    struct resumed *r, const char **why)
{
	struct context *d = context_get();
	int n_absent = pending_applied(file, before) ? file->n_absent : 0;
	uint64_t serial = before->serial;
	struct settings *both;

	r->before = change_keep(file, before, true);
	d->next = r->before != NULL ? pending_split(file, next, false) : NULL;
	if (d->next == NULL)
		return NULL;
	/*
	 * Keep the --absent-ok nodes from FILE's first line if FILE is the target of this change.
	 */
	if (d->next == file)
		file->n_absent = n_absent;
	if (d->next->serial <= serial)
		d->next->serial = serial + 1;
	both = change_both(r->before, d->next, why);
	for (int p = before->n_nodes; both != NULL && p < both->n_nodes; p++) {
		if (has_remark(".next", text_of(RESUME_HEARD, text_addr(&both->node[p]))))
			r->heard |= 1u << p;
	}
	return both;
}

/* Returns true if the two stored files form a valid change, as svipd would have written it. */
static bool
is_change(const struct settings *before, const struct settings *next)
{
	return before != NULL && next != NULL && next->serial > before->serial &&
	       change_what(before, next) != NULL &&
	       (next->self < 0 || change_same_addresses_all(before, next));
}

/* Returns the settings to run with when FILE.before exists. Any stored file may be NULL. */
static struct settings *
resume_change(struct settings *file, struct settings *before, struct settings *next,
    struct settings *inforce, struct resumed *r, const char **why)
{
	struct settings *copy = NULL, *set;

	r->withdrawn = has_remark(".before", RESUME_WITHDRAWN);
	if (!r->withdrawn && !exists(".next")) {
		/*
		 * FILE.next is missing after a crash in `config apply`. Use FILE in its place
		 * if that gives a valid change.
		 */
		if (before != NULL && pending_applied(file, before) && is_change(before, file))
			next = copy = change_both(file, file, why);
		else if (inforce != NULL || (before != NULL && change_what(before, file) == NULL))
			return resume_one(file, inforce ?: before); /* FILE.before is a leftover */
	}
	/*
	 * Do not resume the change in two cases. Either this host is not in the old configuration,
	 * because its address has changed or the files are another host's. Or the change removed
	 * this node, and a later one has added it again.
	 */
	if ((before != NULL && before->self < 0) ||
	    (next != NULL && pending_applied(file, next) && !lists_this_host(next, file))) {
		r->withdrawn = false;
		set = resume_one(file, next);
		settings_free(copy);
		return set;
	}
	if (!r->withdrawn && !is_change(before, next)) {
		log_warning(
		    "%s, .next: a configuration change was under way, but these files do not say which; this node holds nothing until all nodes have %s",
		    file_beside_name(".before"), file->file);
		r->withdrawn = true;
	}
	if (next == NULL)
		next = copy = change_both(file, file, why);
	if (next != NULL && before == NULL)
		before = next->self >= 0 ? next : file;
	set = next != NULL ? resume_both(file, before, next, r, why) : NULL;
	settings_free(copy);
	return set;
}

bool
resume_files(struct settings **set, struct resumed *r, const char **why)
{
	struct settings *file = *set, *inforce, *before, *next;

	file_state_directory(file->state_directory);
	inforce = read_stored(".inforce", file);
	*r = (struct resumed){ .before_there = exists(".before") };
	*why = "out of memory";
	before = read_stored(".before", file);
	next = r->before_there ? read_stored(".next", file) : NULL;
	*set = r->before_there ? resume_change(file, before, next, inforce, r, why)
	                       : resume_one(file, inforce);
	settings_free(inforce);
	settings_free(before);
	settings_free(next);
	return *set != NULL ||
	       text_refuse(why,
	           "%s: the configuration change cannot be resumed: %s. Copy this file from another node, remove %s, and start svipd",
	           context_get()->options.file, *why, file_beside_name(".before"));
}

void
resume_sweep(void)
{
	static struct conf_report report;
	static const char *const ends[] = { ".old", ".inforce" };
	char path[PATH_MAX + 16];

	for (int f = 0; f < 2 && holds_unknown(); f++) {
		struct settings *old = file_beside(ends[f], path, sizeof(path))
		                           ? conf_load(path, NULL, &report)
		                           : NULL;

		for (int i = 0; old != NULL && i < old->n_instances; i++) {
			for (int k = 0; k < old->instance[i].n_addresses; k++)
				vip_sweep(&old->instance[i].address[k]);
		}
		settings_free(old);
	}
}
