/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the master that a command is for, and asks its servers. Must never guess which of several
 * masters is meant.
 */
#include "backup_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conf/conf.h"
#include "svipctl/client.h"
#include "svipctl/field.h"
#include "util/text.h"

static const char *
choose_instance(struct target *t, const char *name)
{
	const struct settings *set = t->set;
	const char *names = "";

	if (name != NULL)
		t->instance = command_find_master(set, name);
	else if (set->n_instances == 1)
		t->instance = &set->instance[0];
	if (t->instance != NULL)
		return NULL;
	for (int i = 0; i < set->n_instances; i++)
		names = text_of("%s%s%s", names, i > 0 ? ", " : "", set->instance[i].name);
	return text_of("%s has %s: put one of these names before the file: %s", set->file,
	    name != NULL ? text_of("no vip \"%s\"", name) : "several masters", names);
}

bool
target_open(struct target *t, const struct given *g)
{
	const char *why;

	*t = (struct target){
		.given = g, .set = command_load_settings(g), .file = g->arg[g->n - 1]
	};
	if (t->set == NULL)
		return false;
	why = choose_instance(t, g->n > 1 ? g->arg[0] : NULL);
	if (why != NULL) {
		command_report_failure(g, why);
		settings_free(t->set);
		return false;
	}
	host_guess_server();
	snprintf(t->name, sizeof(t->name), "Redis %s", svip_host_shown(&t->instance->redis));
	return true;
}

void
target_print_result(const struct target *t, json_t *result)
{
	json_t *all = json_pack("{s:i, s:b, s:s, s:s, s:o}", "schema", 1, "ok", true, "name",
	    t->instance->name, "redis", text_host(&t->instance->redis), "file",
	    json_string(t->file) ?: json_string(markup_escape(t->file)));

	json_object_update(all, result);
	client_print(all);
	json_decref(all);
	json_decref(result);
}

struct target_info
target_read_info(const struct target *t, const struct svip_host *host)
{
	struct target_info info = { 0 };
	struct conn c;
	const char *why = server_connect(&c, set_redis_auth(t->set, t->instance), host);

	if (why == NULL) {
		info.reply = conn_command(&c, "INFO");
		why = server_check_reply(&c, info.reply);
	}
	info.failure = c.failure;
	conn_close(&c);
	if (why != NULL) {
		text_fit(info.why, sizeof(info.why), markup_escape(why));
		freeReplyObject(info.reply);
		info.reply = NULL;
	} else if (host == &t->instance->redis) {
		markup_set_server(
		    server_info_is(info.reply, "valkey_version", "") ? MARKUP_REDIS : MARKUP_VALKEY,
		    MARKUP_LOCAL);
	}
	return info;
}

static const char *
connect_own(const struct target *t, struct conn *c)
{
	return server_connect(c, set_redis_auth(t->set, t->instance), &t->instance->redis);
}

const char *
target_get_setting(const struct target *t, const char *name, const char *otherwise)
{
	const char *value = NULL;
	struct conn c;

	if (connect_own(t, &c) == NULL)
		(void)server_get_setting(&c, name, &value);
	conn_close(&c);
	return value ?: otherwise;
}

const char *
target_get_cli(const struct target *t)
{
	const struct set_instance *in = t->instance;

	return markup_cli(t->set, set_redis_auth(t->set, in), in->redis.name, in->redis.port);
}

const char *
target_send_command(const struct target *t, const char *format, ...)
{
	struct conn c;
	const char *why = connect_own(t, &c);
	redisReply *reply;
	va_list args;

	va_start(args, format);
	reply = conn_vcommand(&c, format, args);
	va_end(args);
	why = why ?: server_check_reply(&c, reply);
	freeReplyObject(reply);
	conn_close(&c);
	return why;
}

/* Each database that has keys has a line such as "db0:keys=5,expires=0,avg_ttl=0". */
long long
target_count_keys(const redisReply *info)
{
	static const char label[] = ":keys=";
	const char *at = strstr(info->str ?: "", "# Keyspace") ?: "";
	long long keys = 0;

	while ((at = strstr(at, label)) != NULL) {
		at += strlen(label);
		keys += strtoll(at, NULL, 10);
	}
	return keys;
}

/* ---- where the master is ---- */

json_t *
target_ask_svipd(const struct target *t, const char *line)
{
	return client_ask(t->given->socket, line, 0, CLIENT_LIMIT_S);
}

/* The highest epoch prevails among Sentinels. At the same epoch, doubt counts against this host. */
static const json_t *
find_newest_view(const json_t *status, const char *name)
{
	const json_t *sentinel, *newest = NULL;
	size_t i;

	json_array_foreach(json_object_get(status, "sentinels"), i, sentinel) {
		const json_t *view = field_find_named(json_object_get(sentinel, "views"), name);
		json_int_t lead = field_int(view, "epoch", -1) - field_int(newest, "epoch", -1);

		if (field_text(view, "master", NULL) != NULL &&
		    (lead > 0 || (lead == 0 && !field_true(view, "here"))))
			newest = view;
	}
	return newest;
}

enum target_place
target_judge_master(const struct target *t, const json_t *status, const char **name)
{
	const char *own = t->instance->name;
	const json_t *instance = field_find_named(json_object_get(status, "instances"), own);
	const json_t *view = find_newest_view(status, own);
	bool is_confirmed =
	    field_true(instance, "named_here") &&
	    field_int(instance, "confirmations", 0) >= field_int(instance, "majority", 1);

	*name = text_of("%s", field_text(view, "master", ""));
	if (view == NULL)
		return MASTER_UNKNOWN;
	if (is_confirmed && field_int(instance, "epoch", 0) >= field_int(view, "epoch", 0))
		return MASTER_HERE;
	return field_true(view, "here") ? MASTER_LIKELY_HERE : MASTER_ELSEWHERE;
}

enum target_place
target_find_master(const struct target *t, const char **name)
{
	json_t *status = target_ask_svipd(t, "status");
	enum target_place where = target_judge_master(t, status, name);

	json_decref(status);
	return where;
}
