/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides which password file changes, and which logins and hosts that concerns. Must not repeat
 * the argument NAME in a message, because an operator may have typed the password there.
 */
#include "password_in.h"

#include <libgen.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

#include "svipctl/client.h"
#include "svipctl/shared/command.h"
#include "util/text.h"

/* ---- messages ---- */

void
password_fail(struct password *p, const char *message)
{
	static const char *const states[] = {
		[PASSWORD_UNTOUCHED] = "Nothing was changed",
		[PASSWORD_SAVING] = "No password was changed",
		[PASSWORD_CHANGING] = "This step is unfinished: run the same command again",
	};

	explicit_bzero(p->secret, sizeof(p->secret));
	fflush(stdout);
	command_report_failure(p->given, text_of("%s. %s", message, states[p->progress]));
	settings_free(p->set);
	exit(FAILED);
}

const char *
password_join(const json_t *strings)
{
	char joined[TEXT_MAX] = "";
	const json_t *string;
	size_t i, len = 0;

	json_array_foreach(strings, i, string) {
		const char *text = json_string_value(string);

		if (len + strlen(text) >= sizeof(joined) / 2)
			return text_of("%s and %zu more", joined, json_array_size(strings) - i);
		len += (size_t)sprintf(joined + len, "%s%s", i > 0 ? ", " : "", text);
	}
	return text_of("%s", joined);
}

void
password_note(json_t *strings, const char *text)
{
	const json_t *string;
	size_t i;

	json_array_foreach(strings, i, string) {
		if (strcmp(json_string_value(string), text) == 0)
			return;
	}
	json_array_append_new(strings, json_string(text));
}

/* ---- logins ---- */

bool
password_scope_is_first(const struct password *p)
{
	return p->login->file[0] == '\0';
}

static bool
uses_file(const struct password *p, const struct set_auth *login)
{
	char path[PATH_MAX];

	return realpath(login->file, path) != NULL && strcmp(path, p->file) == 0;
}

bool
password_scope_has_login(const struct password *p, const struct set_auth *login)
{
	return login == p->login || (!password_scope_is_first(p) && uses_file(p, login));
}

bool
password_scope_has_master(const struct password *p, const struct set_instance *in)
{
	return password_scope_has_login(p, set_redis_auth(p->set, in));
}

bool
password_scope_has_master_named(const struct password *p, const char *name)
{
	const struct set_instance *in = command_find_master(p->set, name);

	return in != NULL && password_scope_has_master(p, in);
}

bool
password_scope_has_sentinels(const struct password *p)
{
	return password_scope_has_login(p, &p->set->sentinel_auth);
}

static void __attribute__((noreturn)) ask_for_name(struct password *p, const char *problem)
{
	json_t *names = json_array();
	const char *list;

	for (int i = 0; i < p->set->n_instances; i++)
		json_array_append_new(names, json_string(p->set->instance[i].name));
	list = password_join(names);
	json_decref(names);
	password_fail(p,
	    text_of(
	        "%s %s: name one of its masters (%s), or give --sentinel. The password is never an argument",
	        p->set->file, problem, list));
}

static const struct set_auth *
choose_login(struct password *p)
{
	const struct set_instance *in = p->set->n_instances > 0 ? p->set->instance : NULL;

	if (p->given->of_sentinel)
		return &p->set->sentinel_auth;
	if (p->given->n > 0)
		in = command_find_master(p->set, p->given->arg[0]);
	if (in == NULL)
		ask_for_name(p, "has no such master");
	return set_redis_auth(p->set, in);
}

static void
choose_file(struct password *p)
{
	char conf[SET_PATH_MAX], directory[PATH_MAX];
	const char *name = p->given->of_sentinel ? "sentinel.password" : "redis.password";

	if (!password_scope_is_first(p)) {
		if (realpath(p->login->file, p->file) == NULL)
			password_fail(p, text_of("%s: %m", p->login->file));
		return;
	}
	if (realpath(dirname(strcpy(conf, p->set->file)), directory) == NULL)
		password_fail(p, text_of("%s: %m", p->set->file));
	text_fit(p->file, sizeof(p->file), text_of("%s/%s", directory, name));
}

/* A first password's file may be there already, and belong to the logins of others. */
static void
check_login(struct password *p, const struct set_auth *login, const char *key, bool is_needed)
{
	if (is_needed && login->user[0] != '\0' && strcmp(login->user, "default") != 0)
		password_fail(p,
		    text_of(
		        "svipd logs in as the ACL user %s (%s in %s), and this command changes only the user default: " PASSWORD_BY_HAND,
		        login->user, key, p->set->file));
	if (password_scope_is_first(p) && uses_file(p, login))
		password_fail(p,
		    text_of(
		        "%s would get the first password, but svipd uses that file for other servers: " PASSWORD_BY_HAND,
		        p->file));
}

void
password_scope_choose(struct password *p)
{
	json_t *answer = client_ask(p->given->socket, "version", 0, CLIENT_LIMIT_S);

	if (answer == NULL)
		password_fail(
		    p, text_of("this command needs a running svipd: %s", client_no(NULL)));
	json_decref(answer);
	p->set = command_load_settings(p->given);
	if (p->set == NULL) {
		explicit_bzero(p->secret, sizeof(p->secret));
		exit(FAILED);
	}
	p->login = choose_login(p);
	choose_file(p);
	check_login(p, &p->set->sentinel_auth, "sentinel-user", true);
	for (int i = 0; i < p->set->n_instances; i++) {
		const struct set_instance *in = &p->set->instance[i];
		bool is_covered = password_scope_has_master(p, in);

		if (!is_covered && !p->given->of_sentinel && p->given->n == 0)
			ask_for_name(p, "has masters with different password files");
		check_login(p, set_redis_auth(p->set, in), "redis-user", is_covered);
	}
}

/* ---- hosts ---- */

static bool
has_address(const char *host, const struct svip_addr *list, int n)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *all;
	struct svip_addr address;
	bool found = false;

	if (n == 0 || getaddrinfo(host, NULL, &hints, &all) != 0)
		return false;
	for (const struct addrinfo *one = all; one != NULL; one = one->ai_next)
		found |= svip_addr_from(one->ai_addr, &address) &&
		         svip_addr_find(&address, list, n) != -1;
	freeaddrinfo(all);
	return found;
}

bool
password_scope_is_absent(const struct password *p, const char *host)
{
	struct svip_addr absent[ABSENT_MAX];
	int n = 0;

	for (int i = 0; i < p->given->n_absent; i++) {
		if (strcasecmp(p->given->absent[i], host) == 0)
			return true;
		n += svip_addr_parse(p->given->absent[i], &absent[n]);
	}
	return has_address(host, absent, n);
}

bool
password_scope_may_be_node(const struct password *p, const char *host)
{
	const struct settings *set = p->set;

	if (has_address(host, set->node, set->n_nodes))
		return true;
	for (int k = 0; k < set->n_sentinels; k++) {
		if (has_address(set->sentinel[k].name, set->node, set->n_nodes))
			return false; /* so the nodes have no network of their own */
	}
	for (int n = 0; n < set->n_nodes; n++) {
		if (password_scope_is_absent(p, text_addr(&set->node[n])))
			return true;
	}
	return false;
}
