/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads users, keys, passwords and certificates. Refuses a secret's file if other users may read
 * it, and never puts a secret into a message.
 */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf_in.h"
#include "net/tls.h"
#include "util/own_file.h"

/* ---- users ---- */

static void
read_user(struct conf_loader *l)
{
	struct settings *s = l->set;
	const struct conf_value *v = conf_one(&l->global, "user");
	const struct passwd *pw;

	if (s->user[0] == '\0')
		strcpy(s->user, l->host == NULL || getpwnam("svipd") != NULL ? "svipd" : "nobody");
	if (l->host == NULL)
		return;
	pw = getpwnam(s->user);
	if (pw == NULL && v != NULL)
		conf_wrong(l, v, "is not a user on this host");
	else if (pw == NULL)
		conf_fault(l, (struct conf_at){ "user", 0, 0 },
		    "this host has neither the user \"svipd\" nor \"nobody\": specify a user");
	else if (pw->pw_uid == 0 && v != NULL)
		conf_wrong(
		    l, v, "is root: svipd drops its privileges and needs an unprivileged user");
	if (pw != NULL)
		s->ids = (struct set_ids){ .user = pw->pw_uid, .group = pw->pw_gid };
}

static void
read_group(struct conf_loader *l)
{
	struct settings *s = l->set;
	const struct conf_value *v = conf_one(&l->global, "group");
	const struct group *gr = l->host == NULL ? NULL : getgrnam("svipd");

	if (gr == NULL && l->host != NULL)
		gr = getgrgid(l->set->ids.group);
	if (s->group_name[0] == '\0')
		snprintf(
		    s->group_name, sizeof(s->group_name), "%s", gr == NULL ? "svipd" : gr->gr_name);
	gr = l->host == NULL ? NULL : getgrnam(s->group_name);
	if (gr != NULL)
		l->set->ids.group = gr->gr_gid;
	else if (l->host != NULL && v != NULL)
		conf_wrong(l, v, "is not a group on this host");
}

/*
 * Resolves user, group and script-user. A lookup may go to a directory service on another host, and
 * a reload must not wait for that. So names that have not changed are not looked up again.
 */
void
conf_users_read(struct conf_loader *l)
{
	struct settings *s = l->set;
	const struct settings *known = l->host != NULL ? l->host->known : NULL;
	const struct conf_value *v = conf_one(&l->global, "script-user");
	char asked[sizeof(s->ids.asked)];
	const struct passwd *pw = NULL;

	snprintf(asked, sizeof(asked), "%s/%s/%s", s->user, s->group_name, s->script_user);
	if (known != NULL && strcmp(asked, known->ids.asked) == 0) {
		strcpy(s->user, known->user);
		strcpy(s->group_name, known->group_name);
		strcpy(s->script_user, known->script_user);
		s->ids = known->ids;
		return;
	}
	read_user(l);
	read_group(l);
	if (s->script_user[0] == '\0')
		strcpy(s->script_user, s->user);
	else if (l->host != NULL && v != NULL && (pw = getpwnam(v->text)) == NULL)
		conf_wrong(l, v, "is not a user on this host");
	s->ids.script = pw != NULL ? pw->pw_uid : s->ids.user;
	if (l->host != NULL)
		strcpy(s->ids.asked, asked);
}

bool
conf_has_service_user(const struct settings *s)
{
	/* ids.asked begins with the value of `user`, and then has a slash. */
	return s->ids.asked[0] != '/' || strcmp(s->user, "svipd") == 0;
}

/* ---- secrets ---- */

/*
 * Returns true if svipd's own user can read a file that this process has just read. Reloads and
 * starts by systemd read it as that user. The file's mode is checked only if this process runs as
 * root.
 */
static bool
user_reads(const struct conf_loader *l, const struct stat *st)
{
	const struct set_ids *ids = &l->set->ids;
	mode_t may = st->st_uid == ids->user    ? S_IRUSR
	             : st->st_gid == ids->group ? S_IRGRP
	                                        : S_IROTH;

	return geteuid() != 0 || (st->st_mode & may) != 0;
}

static const char *
name_service_user(const struct conf_loader *l)
{
	return conf_has_service_user(l->set) ? l->set->user : "svipd";
}

/* Returns the warning about a file for which user_reads() is false. */
static const char *
explain_unreadable(const struct conf_loader *l, const char *file, bool may_change)
{
	const char *user = name_service_user(l), *first = "";

	if (!conf_has_service_user(l->set))
		first = may_change ? "create the user svipd, and then run: "
		                   : "create the user svipd; ";
	return text_of(
	    "can't be read by svipd's own user, so a reload will be refused, and systemd can't start svipd: %s%s",
	    first,
	    may_change ? text_of("chown %s %s", user, text_shell(file))
	               : own_file_advise_copy(file, user));
}

/* Returns why the file's owner or mode is unsafe for a secret, or NULL if they are safe. */
static const char *
leaks(struct conf_loader *l, const struct conf_value *v, const struct stat *st)
{
	bool group = (st->st_mode & S_IRGRP) != 0;
	bool may_change = conf_access_may_change(l, v->text, st);
	const char *copy = may_change ? NULL : own_file_advise_copy(v->text, name_service_user(l));

	if (st->st_uid != 0 && st->st_uid != geteuid() && st->st_uid != l->set->ids.user)
		return text_of("belongs to another user: %s", copy ?: "chown root");
	if ((st->st_mode & (S_IRWXO | S_IWGRP | S_IXGRP)) != 0)
		return text_of("may be read or written by others: %s", copy ?: "chmod 0640");
	if (group && st->st_gid != 0 && st->st_gid != l->set->ids.group)
		return text_of(
		    "is readable by a group other than svipd's: %s", copy ?: "chgrp or chmod 0600");
	if (!user_reads(l, st))
		conf_say(l, CONF_WARNING, v->at, "\"%s\" %s", v->text,
		    explain_unreadable(l, v->text, may_change));
	return NULL;
}

/*
 * Reads a file that contains a secret into buf, which has max + 1 bytes. Returns the length, or -1
 * after reporting an error, such as that other users may read the file.
 */
static long
read_secret(struct conf_loader *l, const struct conf_value *v, char *buf, size_t max)
{
	const char *why = NULL;
	struct stat st;
	long n = conf_slurp(v->text, buf, max, &st);

	if (n == -EINVAL)
		why = "is not a regular file";
	else if (n == -EFBIG)
		why = text_of("is too large: it may have at most %zu bytes", max);
	else if (n == -ENOENT && strcmp(v->key->name, "key-file") == 0)
		why = "does not exist: create it with  svipctl keygen  and copy it to every node";
	else if (n == -EACCES)
		why = conf_access_fault(l, v->text, R_OK)
		          ?: "can't be read by this user: try it as root";
	else if (n < 0)
		why = strerror((int)-n);
	else if ((why = leaks(l, v, &st)) == NULL && n == 0)
		why = "is empty";
	else if (why == NULL)
		why = charset_fault(v->text, buf, (size_t)n);
	if (why == NULL)
		return (long)charset_text(buf, (size_t)n);
	conf_wrong(l, v, why);
	return -1;
}

const char *
conf_parse_keys(const char *file, char *text, struct set_keys *keys)
{
	const char *at;

	for (int line = 1; (at = strsep(&text, "\n")) != NULL; line++) {
		const char *comment = at + strcspn(at, "#");
		size_t len = (size_t)(comment - at);

		while (len > 0 && strchr(" \t\r", at[len - 1]) != NULL)
			len--;
		if (len == 0)
			continue;
		if (keys->n == SET_KEYS_MAX)
			return text_of(
			    "line %d of \"%s\": more than %d keys", line, file, SET_KEYS_MAX);
		if (len != 2 * SVIP_KEY_LEN || sodium_hex2bin(keys->key[keys->n].bytes,
		                                   SVIP_KEY_LEN, at, len, NULL, NULL, NULL) != 0)
			return text_of(
			    "line %d of \"%s\" is not a key of 64 hexadecimal digits (create one with svipctl keygen)",
			    line, file);
		(void)sscanf(comment, "# key %9u", &keys->key[keys->n++].number);
	}
	return keys->n == 0 ? text_of("\"%s\" contains no key", file) : NULL;
}

static void
read_keys(struct conf_loader *l, const struct conf_value *v, char *text)
{
	struct set_keys *keys = &l->set->keys;
	const char *why = conf_parse_keys(v->text, text, keys);

	if (why != NULL)
		conf_fault(l, v->at, "%s", why);
	else if (keys->n == 2 &&
	         sodium_memcmp(keys->key[0].bytes, keys->key[1].bytes, SVIP_KEY_LEN) == 0)
		conf_say(l, CONF_WARNING, v->at, "\"%s\" contains the same key twice", v->text);
}

static bool
is_invisible(char plain)
{
	return plain == ' ' || plain == '\t' || plain == '\0';
}

/* A space at either end is usually left over from pasting, but Redis allows it in a password. */
static void
warn_of_space(struct conf_loader *l, const struct conf_value *v, const char *password)
{
	size_t len;
	char first = charset_char(password, &len), last = first;

	for (const char *at = password; *at != '\0'; at += len)
		last = charset_char(at, &len);
	if (is_invisible(first) || is_invisible(last))
		conf_say(l, CONF_WARNING, v->at,
		    "the password in \"%s\" %s with a space or an invisible character: remove that, unless it is part of the password",
		    v->text, is_invisible(last) ? "ends" : "begins");
}

static void
read_password(struct conf_loader *l, const struct conf_value *v, struct set_auth *auth)
{
	if (v == NULL || l->host == NULL)
		return;
	if (read_secret(l, v, auth->password, sizeof(auth->password) - 1) < 0) {
		/* Wipe the buffer: after an error it may hold part of the file, without a NUL. */
		sodium_memzero(auth->password, sizeof(auth->password));
		return;
	}
	auth->password[strcspn(auth->password, "\r\n")] = '\0';
	if (auth->password[0] == '\0')
		conf_wrong(l, v, "has an empty first line: the password must be on the first line");
	else
		warn_of_space(l, v, auth->password);
}

/* Numbers the logins: Sentinel's, the common one of Redis, and then those of the vip blocks. */
static const char *
get_password_file(const struct settings *set, int login)
{
	if (login == 0)
		return set->sentinel_auth.file;
	return login == 1 ? set->redis_auth.file : set->instance[login - 2].redis_auth.file;
}

int
conf_list_password_files(const struct settings *set, const char *path[CONF_PASSWORD_FILES_MAX])
{
	int n = 0;

	for (int login = 0; login < 2 + set->n_instances; login++) {
		const char *file = get_password_file(set, login);
		int first = 0;

		while (strcmp(get_password_file(set, first), file) != 0)
			first++;
		if (first == login && file[0] != '\0')
			path[n++] = file;
	}
	return n;
}

static void
need_password(
    struct conf_loader *l, const struct conf_block *b, const char *user_key, const char *file_key)
{
	const struct conf_entry *user = conf_get(b, user_key);

	if (user != NULL && conf_missing(b, file_key))
		conf_fault(l, user->at, "needs %s, too", file_key);
}

static bool
all_vips_have_passwords(const struct conf_loader *l)
{
	for (const struct conf_block *b = l->vip; b != NULL; b = b->next) {
		if (conf_missing(b, "redis-password-file"))
			return false;
	}
	return true;
}

void
conf_secrets_read_vip(struct conf_loader *l, const struct conf_block *b, struct set_instance *in)
{
	const struct set_auth *common = &l->set->redis_auth;
	struct set_auth *own = &in->redis_auth;

	if (conf_missing(&l->global, "redis-password-file"))
		need_password(l, b, "redis-user", "redis-password-file");
	read_password(l, conf_one(b, "redis-password-file"), own);
	if (own->user[0] == '\0')
		strcpy(own->user, common->user);
	if (own->file[0] == '\0') {
		strcpy(own->file, common->file);
		strcpy(own->password, common->password);
	}
	own->tls = common->tls;
	/*
	 * Clear a login that merely repeats the global one, so that the block has the same digest
	 * as one without these keys.
	 */
	if (strcmp(own->user, common->user) == 0 && strcmp(own->file, common->file) == 0)
		sodium_memzero(own, sizeof(*own));
}

/*
 * Rejects a TLS file on which OpenSSL would block, such as a pipe, a private key that others may
 * read, and a file that svipd's own user may not read. It also reports a missing file, because
 * OpenSSL would name only the first.
 */
static void
check_file(struct conf_loader *l, const struct conf_value *v, bool secret)
{
	const char *why;
	struct stat st;
	char begin[4];
	long n;

	if (v == NULL || l->host == NULL)
		return;
	why = conf_access_fault(l, v->text, R_OK);
	if (why == NULL && stat(v->text, &st) == -1)
		why = text_of("can't be used: %s", strerror(errno));
	if (why != NULL) {
		conf_wrong(l, v, why);
		return;
	}
	n = conf_slurp(v->text, begin, sizeof(begin) - 1, NULL);
	n = n == -EFBIG ? (long)sizeof(begin) - 1 : n;
	if (!S_ISREG(st.st_mode))
		why = "is not a regular file";
	else if (st.st_size > CONF_SIZE_MAX)
		why = "is too large";
	else if (secret)
		why = leaks(l, v, &st);
	if (why == NULL && n > 0)
		why = charset_fault(v->text, begin, (size_t)n);
	if (why == NULL && n > 0 && charset_mark(begin, (size_t)n) > 0)
		why =
		    "begins with a byte-order mark, which OpenSSL can't read: save the file without it";
	if (why != NULL)
		conf_wrong(l, v, why);
}

static void
read_tls(struct conf_loader *l)
{
	const struct conf_block *b = &l->tls;
	struct set_tls *t = &l->set->tls;
	int faults = l->report->n_faults;
	const char *which, *why;

	if (b->at.line == 0)
		return;
	if (conf_missing(b, "cert-file") != conf_missing(b, "key-file"))
		conf_fault(l, b->at, "cert-file and key-file must be set together");
	check_file(l, conf_one(b, "ca-file"), false);
	check_file(l, conf_one(b, "cert-file"), false);
	check_file(l, conf_one(b, "key-file"), true);
	if (l->host == NULL || l->report->n_faults > faults)
		return;
	t->files = tls_new(t, &which, &why);
	/*
	 * Report the error, unless the key that it is about has been reported as invalid already.
	 */
	if (t->files == NULL && conf_one(b, which) != NULL)
		conf_wrong(l, conf_one(b, which), why);
	l->set->sentinel_auth.tls = t->with != SET_TLS_REDIS ? t->files : NULL;
	l->set->redis_auth.tls = t->with != SET_TLS_SENTINEL ? t->files : NULL;
}

static void
check_readers(struct conf_loader *l)
{
	struct stat st;

	for (int i = 0; i < l->n_files && l->host != NULL; i++) {
		if (stat(l->file[i].name, &st) == 0 && !user_reads(l, &st))
			conf_say(l, CONF_WARNING, (struct conf_at){ NULL, i, 0 }, "%s",
			    explain_unreadable(l, l->file[i].name, true));
	}
}

void
conf_secrets_read(struct conf_loader *l)
{
	const struct conf_value *v = conf_one(&l->global, "key-file");
	char text[CONF_KEY_FILE_MAX + 1];

	check_readers(l);
	if (v != NULL && l->host != NULL && read_secret(l, v, text, CONF_KEY_FILE_MAX) > 0)
		read_keys(l, v, text);
	sodium_memzero(text, sizeof(text));
	need_password(l, &l->global, "sentinel-user", "sentinel-password-file");
	read_password(l, conf_one(&l->global, "sentinel-password-file"), &l->set->sentinel_auth);
	if (!all_vips_have_passwords(l))
		need_password(l, &l->global, "redis-user", "redis-password-file");
	read_password(l, conf_one(&l->global, "redis-password-file"), &l->set->redis_auth);
	read_tls(l);
}
