/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gives this node's svipd the new password, and finds out whether the others have it. Must replace
 * a file in one step, and never sends the password to svipd or to a peer.
 */
#include "password_in.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/conf.h"
#include "svipctl/client.h"
#include "svipctl/field.h"
#include "util/charset.h"
#include "util/text.h"

enum { RELOAD_LIMIT_S = 30 };

/* ---- this node's files ---- */

const char *
password_node_format_lines(const struct password *p)
{
	const char *kind = p->given->of_sentinel ? "sentinel" : "redis";
	char quote = charset_quote(p->file);
	/* A server that has no password yet accepts a login only if that names the user. */
	const char *user =
	    p->login->user[0] == '\0' ? text_of("%s-user = \"default\"\n", kind) : "";

	return text_of("%s%s-password-file = %c%s%c\n", user, kind, quote, p->file, quote);
}

/* svipd.conf with the lines for a first password. What is written is what has been checked. */
static struct {
	char path[PATH_MAX]; /* without symbolic links */
	struct stat status;
	char text[CONF_SIZE_MAX + TEXT_MAX + 2];
} extended;

static void
extend_conf(struct password *p)
{
	long n = realpath(p->set->file, extended.path) != NULL
	             ? conf_slurp(extended.path, extended.text, CONF_SIZE_MAX, &extended.status)
	             : -errno;

	if (n < 0)
		password_fail(p, text_of("%s: %s", p->set->file, strerror((int)-n)));
	sprintf(extended.text + n, "\n%s", password_node_format_lines(p));
}

static void
check_replaceable(struct password *p, const char *path)
{
	char copy[PATH_MAX];

	if (access(dirname(strcpy(copy, path)), W_OK) == -1)
		password_fail(p,
		    text_of(
		        "%s cannot be replaced: %m. Run this command as root, or " PASSWORD_BY_HAND,
		        path));
}

static void
check_extended_conf(struct password *p)
{
	static struct conf_report report;
	const char *path = extended.path, *text = extended.text;
	int fd = memfd_create("svipd.conf", MFD_CLOEXEC);
	struct settings *draft;

	check_replaceable(p, path);
	if (fd == -1 || pwrite(fd, text, strlen(text), 0) == -1)
		password_fail(p, text_of("cannot test the new %s: %m", path));
	draft = conf_load_draft(p->set->file, fd, &report);
	close(fd);
	if (draft == NULL)
		password_fail(p,
		    text_of(
		        "%s would be invalid with the lines for a password (%s): " PASSWORD_BY_HAND,
		        path, conf_message_text(&report.message[0])));
	settings_free(draft);
}

/* A run that has ended before it changed svipd.conf leaves the new password there. */
static void
check_unused_file(struct password *p)
{
	char found[SET_SECRET_MAX];
	struct stat st;
	bool is_free = lstat(p->file, &st) == -1 ||
	               (S_ISREG(st.st_mode) && password_read_file(p->file, found) == NULL &&
	                   strcmp(found, p->secret) == 0);

	explicit_bzero(found, sizeof(found));
	if (!is_free)
		password_fail(
		    p, text_of("%s would get the first password, but exists already: move it away",
		           p->file));
}

/* svipd's user can edit svipd.conf, so it must not be able to name a secret of root. */
static void
check_readable(struct password *p)
{
	const struct set_ids *ids = &p->set->ids;
	struct stat st;

	if (stat(p->file, &st) == -1 ||
	    (st.st_uid != ids->user && (st.st_gid != ids->group || (st.st_mode & S_IRGRP) == 0)))
		password_fail(p,
		    text_of("svipd's user cannot read %s, so a reload would fail: run chown %s %s",
		        p->file, text_shell(p->set->user), text_shell(p->file)));
}

void
password_node_check_files(struct password *p)
{
	check_replaceable(p, p->file);
	if (password_scope_is_first(p)) {
		check_unused_file(p);
		extend_conf(p);
		check_extended_conf(p);
	} else {
		check_readable(p);
	}
}

static bool
fill_file(int fd, const char *text, const struct stat *like)
{
	errno = ENOSPC; /* a short write sets no errno */
	return write(fd, text, strlen(text)) == (ssize_t)strlen(text) &&
	       fchown(fd, like->st_uid, like->st_gid) == 0 &&
	       fchmod(fd, like->st_mode & 0777) == 0 && fsync(fd) == 0;
}

/* The path had no link when it was checked, but svipd's user may have planted one since. */
static int
open_directory_of(const char *path)
{
	char copy[PATH_MAX], real[PATH_MAX];
	const char *name = dirname(strcpy(copy, path));
	int fd = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd == -1 ||
	    (realpath(text_of("/proc/self/fd/%d", fd), real) != NULL && strcmp(real, name) == 0))
		return fd;
	close(fd);
	errno = ELOOP;
	return -1;
}

/* Returns 0 or an errno. */
static int
replace_file(const char *path, const char *text, const struct stat *like)
{
	const char *name = strrchr(path, '/') + 1, *draft = text_of(".%s.new", name);
	int directory = open_directory_of(path);
	int fd, error = 0;

	if (directory == -1)
		return errno;
	(void)unlinkat(directory, draft, 0);
	fd = openat(directory, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd == -1 || !fill_file(fd, text, like) ||
	    renameat(directory, draft, directory, name) == -1 || fsync(directory) == -1) {
		error = errno;
		(void)unlinkat(directory, draft, 0);
	}
	if (fd != -1)
		close(fd);
	close(directory);
	return error;
}

void
password_node_write_files(struct password *p)
{
	struct stat like = {
		.st_uid = p->set->ids.user, .st_gid = p->set->ids.group, .st_mode = 0600
	};
	char line[SET_SECRET_MAX + 1];
	int error;

	if (!password_scope_is_first(p))
		(void)stat(p->file, &like);
	stpcpy(stpcpy(line, p->secret), "\n");
	error = replace_file(p->file, line, &like);
	explicit_bzero(line, sizeof(line));
	if (error != 0)
		password_fail(p, text_of("cannot write %s: %s", p->file, strerror(error)));
	if (!password_scope_is_first(p))
		return;
	error = replace_file(extended.path, extended.text, &extended.status);
	if (error != 0)
		password_fail(p, text_of("cannot write %s: %s", extended.path, strerror(error)));
}

void
password_node_reload(struct password *p)
{
	json_t *answer = reload_refuse_used_address(p->given)
	                     ?: client_ask(p->given->socket, "reload", 0, RELOAD_LIMIT_S);
	const char *why = field_true(answer, "ok")
	                      ? NULL
	                      : text_of("%s", field_first(answer, "errors", client_no(answer)));

	json_decref(answer);
	if (why != NULL)
		password_fail(p, text_of("svipd has not reloaded its files: %s", why));
}

/* ---- the other nodes ---- */

/* Returns true if this key of `config diff` is the fingerprint of the password that changes. */
static bool
is_own_fingerprint(const struct password *p, const char *key)
{
	if (strcmp(key, "sentinel-password") == 0)
		return password_scope_has_sentinels(p);
	if (strcmp(key, "redis-password") == 0)
		return password_scope_has_login(p, &p->set->redis_auth);
	for (int i = 0; i < p->set->n_instances; i++) {
		const struct set_instance *in = &p->set->instance[i];

		if (strcmp(key, text_of("vip \"%s\": redis-password", in->name)) == 0)
			return password_scope_has_master(p, in);
	}
	return false;
}

static bool
has_same_password(const struct password *p, const json_t *node)
{
	const json_t *difference;
	size_t i;

	json_array_foreach(json_object_get(node, "differences"), i, difference) {
		if (is_own_fingerprint(p, field_text(difference, "key", "")))
			return false;
	}
	return field_true(node, "reachable") && field_int(node, "left_out", 0) == 0;
}

void
password_node_compare(struct password *p)
{
	json_t *answer =
	    wait_for_end(p->given->socket, &(struct wait){ .line = "config-diff all" });
	bool is_complete = field_true(answer, "ok") && !field_true(answer, "running");
	const json_t *node;
	size_t i;

	json_array_clear(p->waiting);
	json_array_foreach(json_object_get(answer, "nodes"), i, node) {
		const char *address = field_text(node, "node", "?");

		if (!field_true(node, "reachable") && password_scope_is_absent(p, address))
			password_note(p->absent, text_of("svipd on %s", address));
		else if (!has_same_password(p, node))
			password_note(p->waiting, address);
	}
	json_decref(answer);
	if (!is_complete)
		password_fail(
		    p, "svipd has not compared its password with those of the other nodes");
}

void
password_node_check_all(struct password *p)
{
	if (strcmp(p->login->password, p->secret) != 0)
		password_fail(p,
		    "this node does not use that password: check for a typo, or first run this command without --finish on every node");
	password_node_compare(p);
	if (json_array_size(p->waiting) > 0)
		password_fail(p,
		    text_of(
		        "svipd on %s uses another password than this node's, or does not answer: run this command without --finish there, and here",
		        password_join(p->waiting)));
}
