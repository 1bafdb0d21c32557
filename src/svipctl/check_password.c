/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds a `requirepass` that has no effect. A server applies its `user default` line after all
 * settings, and every rewrite of its file adds that line. Must show no password and no hash.
 */
#include "check_password.h"

#include <string.h>

#include "check_row.h"
#include "password.h"
#include "redis_conf.h"
#include "redis_file.h"
#include "util/text.h"

/* Returns the first word of a setting. It is empty if there is none, or if that is unknown. */
static const char *
read_setting(const char *path, const char *name, char word[PATH_MAX])
{
	struct redis_conf_setting setting;
	const char *value =
	    redis_conf_find(path, name, NULL, &setting) == NULL ? setting.value : "";

	(void)redis_file_read_word(&value, word);
	return word;
}

/* Returns true if a user with these rules can log in, but does not require this password. */
static bool
is_overridden_by(const char *rules, const char *password)
{
	char rule[PATH_MAX], hash[PASSWORD_HASH_SIZE];
	bool is_on = false, has_it = false;

	password_hash(password, hash);
	while (*rules != '\0') {
		(void)redis_file_read_word(&rules, rule);
		if (strcasecmp(rule, "on") == 0)
			is_on = true;
		else if (strcasecmp(rule, "off") == 0)
			is_on = false;
		else if (strcasecmp(rule, "nopass") == 0 || strcasecmp(rule, "resetpass") == 0 ||
		         strcasecmp(rule, "reset") == 0)
			has_it = false;
		else if ((rule[0] == '>' || rule[0] == '<') && strcmp(rule + 1, password) == 0)
			has_it = rule[0] == '>';
		else if ((rule[0] == '#' || rule[0] == '!') && strcmp(rule + 1, hash) == 0)
			has_it = rule[0] == '#';
	}
	return is_on && !has_it;
}

static void
check_file(json_t *answer, const char *path, const char *command)
{
	char password[PATH_MAX], acl_file[PATH_MAX];
	const char *users = read_setting(path, "aclfile", acl_file)[0] == '/' ? acl_file : path;
	struct redis_conf_setting user;

	if (read_setting(path, "requirepass", password)[0] != '\0' &&
	    redis_conf_find(users, "user default", NULL, &user) == NULL &&
	    strlen(user.value) < sizeof(user.value) - 1 && is_overridden_by(user.value, password))
		check_row_add(answer, CHECK_ROW_DEGRADED, "requirepass",
		    text_of(
		        "requirepass in %s has no effect, because the line \"user default\"%s overrides it. A restart would not change the password",
		        markup_escape(path),
		        users != path ? text_of(" in %s", markup_escape(users)) : ""),
		    text_of(
		        "to change the password, run this on every node: «%s». To keep the present one, write it into requirepass",
		        command));
	explicit_bzero(password, sizeof(password));
}

void
check_password_of_redis(json_t *answer, const char *path)
{
	check_file(answer, path, "svipctl password");
}

/*
 * Sentinel cannot change its requirepass while it runs. So after a correct change, that has the old
 * password, and sentinel-pass has the new one.
 */
void
check_password_of_sentinel(json_t *answer, const char *path)
{
	char password[PATH_MAX];

	if (read_setting(path, "sentinel sentinel-pass", password)[0] == '\0')
		check_file(answer, path, "svipctl password --sentinel");
	explicit_bzero(password, sizeof(password));
}
