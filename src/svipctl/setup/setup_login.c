/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the password of each master for `setup`, and asks the user once for each different one.
 * Must not store a password that no master has accepted.
 */
#include "setup_in.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"

/* The password that is being tried. It is wiped at exit, because any step may end the program. */
static char password[SET_SECRET_MAX];

static void
wipe_password(void)
{
	explicit_bzero(password, sizeof(password));
}

static const char *
name_master(const struct generate_found *f, size_t i)
{
	return conn_field(f->masters.master[i], "name");
}

/* Exits if the master gives no answer, because its login would then be a guess. */
static enum generate_login
try_login(const struct generate_found *f, size_t i, const char *user, const char *secret)
{
	struct svip_host host = generate_locate_master(f, i);
	const char *why = "";
	enum generate_login login = generate_login_try(&f->redis_tls, &host, user, secret, &why);

	if (login == LOGIN_UNKNOWN)
		generate_fail(text_host(&host),
		    text_of(
		        "the login to the master of %s can't be tried (%s): make sure that this Redis answers PING from this host, and run the command again",
		        name_master(f, i), why));
	return login;
}

/* Takes a login that works. One warning is enough, because the masters are usually alike. */
static void
warn_of_config_refusal(
    const struct generate_found *f, size_t i, const char *user, const char *secret)
{
	static bool has_warned;
	struct svip_host host = generate_locate_master(f, i);
	const char *refusal =
	    has_warned ? NULL
	               : generate_login_find_config_refusal(&f->redis_tls, &host, user, secret);

	if (refusal == NULL)
		return;
	has_warned = true;
	generate_complain(text_host(&host),
	    text_of(
	        "max-data-loss cannot be enforced for %s, so Sentinel may promote a replica that is empty or far behind, because %s",
	        name_master(f, i), refusal));
}

/* Returns the first master whose password is still unknown, or the number of masters. */
static size_t
find_unknown(const struct generate_found *f)
{
	size_t i = 0;

	while (i < f->masters.n && f->logins.master[i] != LOGIN_UNKNOWN)
		i++;
	return i;
}

static void
prompt_for_master(const struct generate_found *f, size_t i, bool is_first)
{
	struct svip_host host = generate_locate_master(f, i);

	if (generate_prompt(
	        text_of("Password of Redis %s (%s): ", text_host(&host), name_master(f, i)),
	        password))
		return;
	generate_fail(text_host(&host),
	    is_first
	        ? "Redis requires a password: type it at a terminal, or add --redis-password-file FILE"
	        : text_of(
	              "the master of %s requires another password, and --redis-password-file gives only one: type it at a terminal, or leave out that master's --vip",
	              name_master(f, i)));
}

/*
 * Tries the password on the masters that have none yet, and returns how many accept it. `own_file`
 * is NULL for the first password, which is the common one.
 */
static int
try_on_masters(struct generate_found *f, const struct given *g, const char *own_file)
{
	int accepted = 0;

	for (size_t i = find_unknown(f); i < f->masters.n; i++) {
		enum generate_login login;

		if (f->logins.master[i] != LOGIN_UNKNOWN)
			continue;
		login = try_login(f, i, g->redis_user, password);
		if (login == LOGIN_OPEN)
			f->logins.master[i] = LOGIN_OPEN;
		if (login != LOGIN_COMMON)
			continue;
		warn_of_config_refusal(f, i, g->redis_user, password);
		f->logins.master[i] = own_file != NULL ? LOGIN_OWN : LOGIN_COMMON;
		f->logins.own_file[i] = own_file;
		accepted++;
	}
	return accepted;
}

/* Gets one more password, which master i lacks. Returns the path of its file. */
static const char *
add_password(struct generate_found *f, const struct given *g, struct setup_files *files, size_t i,
    bool is_first)
{
	const char *source = is_first ? g->redis_password_file : NULL, *path;
	struct svip_host host = generate_locate_master(f, i);

	generate_tls_confirm(&f->redis_tls, g->server_name, &host);
	if (source == NULL)
		prompt_for_master(f, i, is_first);
	path = setup_files_add_password(files,
	    is_first ? "redis.password" : text_of("redis-%s.password", name_master(f, i)), password,
	    source);
	/* The password in the file may be that of any master, but a prompt names the master. */
	if (try_on_masters(f, g, is_first ? NULL : path) == 0 ||
	    (source == NULL && f->logins.master[i] == LOGIN_UNKNOWN))
		generate_refuse_password("Redis", &host, source, g->redis_user, "--redis-user");
	return path;
}

const char *
setup_login_find(struct generate_found *f, const struct given *g, struct setup_files *files)
{
	const char *common = NULL;

	atexit(wipe_password);
	if (g->redis_password_file != NULL)
		generate_read_password(g->redis_password_file, password);
	/* An ACL user needs its password even where the default user has none. */
	for (size_t i = 0; i < f->masters.n && g->redis_user == NULL; i++) {
		if (try_login(f, i, NULL, "") != LOGIN_OPEN)
			continue;
		f->logins.master[i] = LOGIN_OPEN;
		warn_of_config_refusal(f, i, NULL, "");
	}
	for (size_t i = find_unknown(f); i < f->masters.n; i = find_unknown(f)) {
		const char *path = add_password(f, g, files, i, common == NULL);

		common = common ?: path;
	}
	for (size_t i = 0; i < f->masters.n; i++)
		f->logins.count[f->logins.master[i]]++;
	f->logins.tried = common != NULL;
	if (common == NULL && g->redis_password_file != NULL)
		generate_complain(
		    g->redis_password_file, "is not used, because no master requires a password");
	return common;
}
