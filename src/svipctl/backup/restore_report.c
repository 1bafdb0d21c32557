/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tells the operator what a restore will do, and how it has ended. Must change nothing, and after a
 * failure must say how things are left.
 */
#include "restore_in.h"

#include <err.h>
#include <stdio.h>
#include <string.h>

#include "svipctl/field.h"
#include "util/text.h"

/* Clients may write as soon as Redis has loaded the backup. */
#define DISCARDS                                                                                   \
	"«svipctl wait-ready 300» waits for that. Another restore would discard the writes since the load."

static const char *
name_old_directory(const struct restore *r)
{
	return markup_escape(text_of("%s/%s", r->layout.directory, r->old));
}

/* ---- the plan ---- */

/* Returns the risks that are no certain failure, as an array of texts with marks. */
static json_t *
list_warnings(const struct restore *r)
{
	long long memory = server_info_number(r->before, "used_memory_dataset");
	bool is_size_known = r->has_save_points && restore_files_date_snapshot(r).tv_sec != 0;
	json_t *list = json_array();

	if (r->max_memory > 0 && r->snapshot.memory > r->max_memory)
		json_array_append_new(list,
		    json_sprintf(
		        "the backup's server used %lld MB, but maxmemory is %lld MB here, so Redis may evict keys or refuse writes",
		        r->snapshot.memory / MB, r->max_memory / MB));
	if (restore_save_may_be_slow(r))
		json_array_append_new(list,
		    json_sprintf(
		        "it is unknown how long Redis takes to save its %lld MB at the stop. If that is longer than down-after-milliseconds%s, Sentinel replaces the master, and the restore fails. To find out, run «%s BGSAVE», and this command again when Redis has saved",
		        memory / MB,
		        r->timeout_ms > 0 ? text_of(", which is %s", text_age(r->timeout_ms)) : "",
		        target_get_cli(&r->target)));
	if (r->has_data && !is_size_known && memory > r->room)
		json_array_append_new(list,
		    json_sprintf(
		        "the present data takes %lld MB of memory, and the disk has %lld MB for its snapshot. If that is too little, Redis refuses to stop, and the restore fails",
		        memory / MB, r->room / MB));
	return list;
}

void
restore_report_plan(struct restore *r)
{
	static const char *const pauses[] = {
		[PAUSE_UNNEEDED] = "auto-failover is off",
		[PAUSE_OPERATORS] = "auto-failover is paused, and stays so",
		[PAUSE_EARLIER] =
		    "an unfinished restore has paused auto-failover, and this one resumes it",
		[PAUSE_TO_BEGIN] = "auto-failover is paused meanwhile",
	};
	const struct target *t = &r->target;
	const struct snapshot *s = &r->snapshot;
	const json_t *warning;
	size_t i;

	progress_say(t->given, "master:   ",
	    text_of("%s, %s (%s), which %s", t->instance->name, t->name, r->unit,
	        r->has_data ? text_of("has %s", progress_count(r->keys_before, "key"))
	                    : "is down or loading"));
	progress_say(t->given, "backup:   ",
	    text_of("%s, which has %s%s", markup_escape(t->file), progress_count(s->keys, "key"),
	        s->expired_keys > 0
	            ? text_of(", of which %lld will be dropped as expired", s->expired_keys)
	            : ""));
	progress_say(t->given, "old data: ",
	    text_of(r->has_data
	                ? "stays in %s"
	                : "this host's files stay in %s, but what only the replicas have is lost",
	        name_old_directory(r)));
	progress_say(t->given, "effect:   ",
	    text_of(
	        "this Redis restarts, and its clients wait; its replicas lose their data, and copy the backup; %s",
	        pauses[r->pause]));
	progress_say(t->given, "note:     ",
	    "until a few seconds after the end, health can be CRITICAL, and say that a replica has more data. Follow no advice of status meanwhile");
	r->warnings = list_warnings(r);
	json_array_foreach(r->warnings, i, warning)
		progress_say(t->given, "warning:  ", json_string_value(warning));
}

/* ---- the result ---- */

static bool
has_moved(const struct restore *r)
{
	return r->new_master[0] != '\0';
}

/* Another restore on the new master's host would fail in the same way. */
static const char *
describe_move(const struct restore *r)
{
	const char *raise;

	if (!has_moved(r))
		return "";
	if (r->timeout_ms == 0 || r->silent_ms < r->timeout_ms)
		return text_of(" The master is %s now.%s", r->new_master,
		    r->stage < SWAPPED
		        ? ""
		        : " If the Sentinels have master-reboot-down-after-period, set it to 0 before another restore.");
	raise = restore_cluster_advise_timeout(r, r->silent_ms);
	return text_of(
	    " The master is %s now. This Redis has not answered for %s, so before another restore, %s.",
	    r->new_master, text_age(r->silent_ms), raise);
}

static const char *
describe_data(const struct restore *r)
{
	if (has_moved(r) && r->stage >= SWAPPED)
		return "Look at the new master's data, which may be the old data or the backup. Another restore would discard what clients have written since.";
	switch (r->stage) {
	case UNCHANGED:
		break;
	case STOPPING:
		return text_of(
		    "No file was replaced. %s has been told to stop, and will not start again by itself.",
		    r->unit);
	case UNSAVED:
		return text_of(
		    "Nothing was restored. %s is stopped, because a start as the master would erase the latest writes on its replicas. When «svipctl status» shows another master, or if no replica has the data: «systemctl start %s».",
		    r->unit, text_shell(r->unit));
	case STOPPED:
		return text_of(
		    "Nothing was restored. %s is stopped, and has its old files.", r->unit);
	case RESTARTED:
		return text_of(
		    "Nothing was restored. %s is starting again with its old files.", r->unit);
	case MIXED:
		return text_of(
		    "%s is stopped, and must not be started by hand, because it lacks some of its files. Run this command again to finish the restore.",
		    r->unit);
	case SWAPPED:
		return "The backup is in place of Redis' files, but is not known to be loaded. Redis' log shows whether it is. If so, the replicas copy it by themselves, and " DISCARDS;
	case LOADED:
		return "This Redis has loaded the backup, but the other hosts may still have the old data. They copy it by themselves, and " DISCARDS;
	case RESTORED:
		return "The data is restored.";
	}
	return "No data was changed.";
}

static const char *
advise_save(const struct restore *r)
{
	return text_of(
	    "Until Redis has saved the restored data, a power cut could undo the restore: «%s BGSAVE».",
	    target_get_cli(&r->target));
}

static const char *
describe_pause(const struct restore *r)
{
	if (!r->is_paused)
		return "";
	if ((r->stage == SWAPPED || r->stage == LOADED) && !has_moved(r))
		return " auto-failover stays paused, because svipd could otherwise undo the restore. When the replicas have the backup: «svipctl auto-failover resume».";
	return " auto-failover is still paused; this ends the pause: «svipctl auto-failover resume».";
}

/* Returns the names of the dependent units with this fate, as words for a shell. */
static const char *
name_dependents(const struct restore *r, const char *fate)
{
	json_t *names = restore_dependents_list(r, fate);
	const json_t *name;
	char words[TEXT_MAX] = "";
	size_t i;

	json_array_foreach(names, i, name) {
		size_t len = strlen(words);

		snprintf(words + len, sizeof(words) - len, "%s%s", i > 0 ? " " : "",
		    text_shell(json_string_value(name)));
	}
	json_decref(names);
	return text_of("%s", words);
}

static const char *
describe_dependents(const struct restore *r)
{
	const char *names = name_dependents(r, "stopped");

	if (names[0] == '\0')
		return "";
	return text_of(
	    " These units have run before, and do not run now: %s. See «systemctl status %s».",
	    names, names);
}

static json_t *
list_replicas(const struct restore *r)
{
	json_t *list = json_array();
	const json_t *replica;
	const char *address;

	json_object_foreach(r->replicas, address, replica)
		json_array_append_new(list, json_pack("{s:s, s:b}", "address", address, "copied",
		                                field_true(replica, "copied")));
	return list;
}

static json_t *
list_plain_warnings(const struct restore *r)
{
	json_t *list = json_array();
	const json_t *warning;
	size_t i;

	json_array_foreach(r->warnings, i, warning)
		json_array_append_new(list, json_string(markup_plain(json_string_value(warning))));
	return list;
}

static json_t *
describe_result(const struct restore *r)
{
	bool is_planned = r->old[0] != '\0';

	return json_pack("{s:b, s:s?, s:o?, s:o?, s:s?, s:b, s:o, s:o, s:o, s:o?}", "restored",
	    r->stage == RESTORED, "unit", r->unit[0] != '\0' ? r->unit : NULL, "keys",
	    is_planned ? json_integer(r->snapshot.keys) : NULL, "keys_before",
	    r->has_data ? json_integer(r->keys_before) : NULL, "old_files",
	    r->n_old > 0 || (is_planned && r->target.given->dry_run) ? name_old_directory(r) : NULL,
	    "paused", r->is_paused, "replicas", list_replicas(r), "warnings",
	    list_plain_warnings(r), "stopped_units", restore_dependents_list(r, "stopped"),
	    "evicted_keys", r->evicted_keys >= 0 ? json_integer(r->evicted_keys) : NULL);
}

static void
append(char text[TEXT_MAX], const char *more)
{
	text_fit(text, TEXT_MAX, text_of("%s%s", text, more));
}

int
restore_report_failure(const struct restore *r, const char *reason)
{
	static char why[TEXT_MAX], state[TEXT_MAX];
	json_t *result;

	text_fit(why, sizeof(why), reason);
	text_fit(state, sizeof(state), describe_data(r));
	append(state, describe_move(r));
	append(state, describe_dependents(r));
	if (r->stage >= SWAPPED && !has_moved(r) && restore_save_is_due(r))
		append(state, text_of(" %s", advise_save(r)));
	if (r->n_old > 0)
		append(state, text_of(" The old files are in %s.", name_old_directory(r)));
	append(state, describe_pause(r));
	progress_clear();
	if (!r->target.given->json) {
		warnx("%s", markup_plain(why));
		warnx("%s", markup_plain(state));
		return FAILED;
	}
	result = json_pack("{s:b, s:s, s:s, s:s}", "ok", false, "error", "failed", "message",
	    markup_plain(why), "state", markup_plain(state));
	json_object_update_new(result, describe_result(r));
	target_print_result(&r->target, result);
	return FAILED;
}

static void
print_success(const struct restore *r)
{
	const struct given *g = r->target.given;
	const json_t *replica;
	const char *address, *restarted;

	json_object_foreach(r->replicas, address, replica)
		progress_say(g, "replica:  ",
		    text_of("%s %s", address,
		        field_true(replica, "copied")
		            ? "has the backup"
		            : "cannot be reached or is no replica, and keeps its old data until it follows this master"));
	restarted = name_dependents(r, "restarted");
	if (restarted[0] != '\0')
		progress_say(g, "note:     ",
		    text_of("these units have stopped with Redis, and run again: %s", restarted));
	if (r->evicted_keys > 0)
		progress_say(g, "note:     ",
		    text_of("Redis has already evicted %s, because of maxmemory",
		        progress_count(r->evicted_keys, "key")));
	if (r->is_paused)
		progress_say(g, "note:     ",
		    "auto-failover is paused, as it was before; this ends the pause: «svipctl auto-failover resume»");
	progress_say(g, "restored: ",
	    text_of(
	        "%s has the data of %s", r->target.instance->name, markup_escape(r->target.file)));
}

void
restore_report_end(struct restore *r)
{
	if (r->stage == RESTORED && restore_save_is_due(r)) {
		json_array_append_new(r->warnings, json_string(advise_save(r)));
		progress_say(r->target.given, "warning:  ", advise_save(r));
	}
	progress_clear();
	if (r->target.given->json)
		target_print_result(&r->target, describe_result(r));
	else if (r->stage == RESTORED)
		print_success(r);
	else
		printf("Nothing was changed.\n");
}
