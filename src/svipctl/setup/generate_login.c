/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds out which masters require a password and whether they share it, and prints the
 * configuration keys for those passwords. Must send no password but the one that the user has given
 * for Redis.
 */
#include "generate_in.h"

#include <err.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

#define COMMON_FILE "/etc/svipd/redis.password"
#define OWN_FILE "/etc/svipd/redis-%s.password"

enum { SILENT_MAX = 3 }; /* after this many silent masters, the rest are skipped to save time */

/* ---- asking ---- */

enum generate_login
generate_login_try(const struct generate_tls *tls, const struct svip_host *master, const char *user,
    const char *password, const char **why)
{
	enum generate_login login = LOGIN_UNKNOWN;
	struct generate_conn c;
	redisReply *r = NULL;

	generate_open(&c, tls, master);
	if (password[0] != '\0')
		r = generate_auth(&c, user, password);
	if (r != NULL && r->type == REDIS_REPLY_STATUS) {
		login = LOGIN_COMMON;
	} else {
		freeReplyObject(r);
		r = generate_command(&c, "PING");
		if (generate_is_error(r, "NOAUTH"))
			login = password[0] != '\0' ? LOGIN_OWN : LOGIN_COMMON;
		else if (r != NULL && r->type == REDIS_REPLY_STATUS)
			login = LOGIN_OPEN;
		else if (r != NULL)
			*why = text_of(
			    "it answers \"%.*s\"", (int)strcspn(r->str ?: "", "."), r->str ?: "");
		else
			(void)generate_fault(&c, why);
	}
	freeReplyObject(r);
	generate_close(&c);
	return login;
}

/* Sends the two commands with which svipd tests the same permission. Neither changes anything. */
const char *
generate_login_find_config_refusal(const struct generate_tls *tls, const struct svip_host *master,
    const char *user, const char *password)
{
	const char *refusal = NULL;
	struct generate_conn c;

	generate_open(&c, tls, master);
	if (password[0] != '\0')
		freeReplyObject(generate_auth(&c, user, password));
	for (int i = 0; i < 2 && refusal == NULL; i++) {
		redisReply *r =
		    i == 0 ? generate_command(&c, "CONFIG GET replica-priority")
		           : generate_command(&c, "CONFIG SET replica-priority permission-check");

		if (generate_is_error(r, "NOPERM"))
			refusal = text_of(
			    "the user %s may not run CONFIG: on every Redis, give it '+config|get' '+config|set' '+config|rewrite'",
			    user ?: "default");
		else if (generate_is_error(r, "ERR unknown command"))
			refusal =
			    "CONFIG is renamed or disabled: on every Redis, restrict it with an ACL instead of rename-command";
		freeReplyObject(r);
	}
	generate_close(&c);
	return refusal;
}

static void
ask_all(struct generate_logins *found, const struct given *g, const struct generate_tls *tls,
    const struct svip_host *master, int n, const char *password)
{
	const char *why;

	*found = (struct generate_logins){ .tried = password[0] != '\0' };
	for (int i = 0; i < n; i++) {
		if (found->count[LOGIN_UNKNOWN] < SILENT_MAX)
			found->master[i] =
			    generate_login_try(tls, &master[i], g->redis_user, password, &why);
		found->count[found->master[i]]++;
	}
}

void
generate_login_find(struct generate_logins *found, const struct given *g,
    const struct generate_tls *tls, const struct svip_host *master, int n)
{
	char password[SET_SECRET_MAX] = "";

	if (g->redis_password_file != NULL) {
		generate_tls_confirm(tls, g->server_name, &master[0]);
		generate_read_password(g->redis_password_file, password);
	}
	ask_all(found, g, tls, master, n, password);
	/*
	 * If several masters require a password and none was given, prompt for one: only trying it
	 * can show whether they share it.
	 */
	if (!found->tried && found->count[LOGIN_COMMON] > 1 &&
	    (tls->name == NULL || g->server_name != NULL) &&
	    generate_prompt(
	        "Password of Redis, to see which masters share it (Enter to skip): ", password))
		ask_all(found, g, tls, master, n, password);
	explicit_bzero(password, sizeof(password));
	if (found->count[LOGIN_COMMON] == 0 && found->count[LOGIN_OWN] > 0)
		generate_fail(g->redis_password_file ?: "Redis",
		    g->redis_user != NULL
		        ? text_of("no master accepts this password for the user %s", g->redis_user)
		        : "no master accepts this password: if it belongs to an ACL user, add --redis-user USER");
}

/* ---- printing ---- */

/*
 * Returns true if the password keys can go outside the vip blocks. They cannot if some master has
 * no password, because it would refuse AUTH.
 */
static bool
is_for_all(const struct generate_logins *found)
{
	return found->count[LOGIN_OPEN] == 0;
}

static void
print_keys(FILE *out, const char *indent, const char *user, const char *file)
{
	generate_print_text(out, text_of("%sredis-password-file", indent), file);
	if (user != NULL)
		generate_print_text(out, text_of("%sredis-user", indent), user);
	else
		fprintf(out, "%s#redis-user = \"svipd\" # if that is the password of an ACL user\n",
		    indent);
}

void
generate_login_print(FILE *out, const struct generate_logins *found, const struct given *g)
{
	int common = found->count[LOGIN_COMMON];

	if (is_for_all(found) && (common > 0 || found->tried))
		print_keys(out, "", g->redis_user, g->redis_password_file ?: COMMON_FILE);
	else if (common == 0)
		fprintf(out, "#redis-password-file = \"%s\" # if Redis requires a password\n",
		    COMMON_FILE);
	if (common > 0 && g->redis_password_file == NULL)
		warnx(
		    "Redis requires a password: put it into %s on every node (owner svipd, mode 0600)",
		    COMMON_FILE);
	if (common > 1 && !found->tried)
		warnx(
		    "this file assumes that %d masters share that password: to find out, add --redis-password-file %s",
		    common, COMMON_FILE);
}

void
generate_login_print_own(
    FILE *out, const struct generate_logins *found, const struct given *g, int i, const char *name)
{
	switch (found->master[i]) {
	case LOGIN_UNKNOWN:
		fprintf(out,
		    "\t# This master could not be asked whether it requires a password, or TLS.\n");
		break;
	case LOGIN_OPEN:
		break;
	case LOGIN_COMMON:
		if (!is_for_all(found))
			print_keys(out, "\t", g->redis_user, g->redis_password_file ?: COMMON_FILE);
		else if (!found->tried && found->count[LOGIN_COMMON] > 1)
			fprintf(out,
			    "\t#redis-password-file = \"" OWN_FILE "\" # if its password differs\n",
			    name);
		break;
	case LOGIN_OWN:
		print_keys(out, "\t", g->redis_user, found->own_file[i] ?: text_of(OWN_FILE, name));
		if (found->own_file[i] == NULL)
			warnx("%s has another password: put it into " OWN_FILE
			      " on every node (owner svipd, mode 0600)",
			    name, name);
		break;
	}
}
