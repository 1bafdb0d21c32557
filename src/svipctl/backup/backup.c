/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl backup`: fetches a snapshot, and has the server's checker read it. Must work
 * without svipd, replace no file, and leave none under the given name unless it is sound.
 */
#include "backup_in.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "os/clock.h"
#include "svipctl/password.h"
#include "util/text.h"

#ifndef RENAME_NOREPLACE
#define RENAME_NOREPLACE 1
#endif

enum { CATCH_UP_MS = 10000 }; /* for a replica to reach an offset that its master has had */

struct backup {
	struct target target;
	struct set_auth login; /* for the transfer */
	struct transfer transfer;
	struct snapshot_checker checker;
	bool is_replica;
	char directory[PATH_MAX], part[PATH_MAX]; /* the file's, and its name while it is written */
	int fd;
	struct snapshot snapshot;
};

/* ---- the server ---- */

#define TAKE_ELSEWHERE "take the backup on another host, or see «svipctl status»"

static const char *
await_offset(const struct target *t, long long wanted)
{
	svip_ms deadline = clock_ms() + CATCH_UP_MS;
	long long offset;

	do {
		struct target_info info = target_read_info(t, &t->instance->redis);

		offset = server_info_number(info.reply, "slave_repl_offset");
		freeReplyObject(info.reply);
		if (offset >= wanted)
			return NULL;
		progress_show("waiting for the replica to catch up");
		if (progress_wait() > 0)
			return PROGRESS_INTERRUPTED;
	} while (clock_ms() < deadline);
	return text_of("it is more than %s behind its master", text_age(CATCH_UP_MS));
}

/*
 * A link counts as up until repl-timeout has passed, so this also asks the master. One that only
 * refuses the login gives no reason to doubt the link.
 */
static const char *
check_replica(const struct target *t, const redisReply *own)
{
	struct svip_host host = server_info_master(own);
	struct target_info master;
	const char *why = NULL;

	if (!server_info_is(own, "master_link_status", "up"))
		return text_of("its link to the master %s is down", text_host(&host));
	master = target_read_info(t, &host);
	if (master.failure == CONN_UNREACHABLE || master.failure == CONN_TIMED_OUT)
		return text_of("its master %s does not answer (%s)", text_host(&host), master.why);
	if (master.reply == NULL)
		return NULL;
	if (server_info_is(master.reply, "role", "slave") &&
	    !server_info_is(master.reply, "master_link_status", "up"))
		why = text_of("it copies %s, which has lost its own master", text_host(&host));
	else
		why = await_offset(t, server_info_number(master.reply, "master_repl_offset"));
	freeReplyObject(master.reply);
	return why;
}

static const char *
check_server(struct backup *b)
{
	const struct target *t = &b->target;
	struct target_info info = target_read_info(t, &t->instance->redis);
	const char *why = NULL, *master;

	if (info.reply == NULL)
		return text_of(
		    "%s cannot be asked (%s): make sure that it runs, and that the login in svipd.conf has +info",
		    t->name, info.why);
	text_fit(b->transfer.valkey_version, sizeof(b->transfer.valkey_version),
	    server_info_text(info.reply, "valkey_version"));
	b->is_replica = server_info_is(info.reply, "role", "slave");
	if (server_info_is(info.reply, "loading", "1"))
		why = text_of("%s is loading its data: try again when it has finished", t->name);
	else if (!b->is_replica && target_find_master(t, &master) == MASTER_ELSEWHERE)
		why = text_of(
		    "%s has been replaced as master by %s, so its data is outdated: " TAKE_ELSEWHERE,
		    t->name, markup_escape(master));
	else if (b->is_replica && (why = check_replica(t, info.reply)) != NULL &&
	         progress_get_interrupts() == 0)
		why = text_of("%s is a replica that is not in sync, because %s: " TAKE_ELSEWHERE,
		    t->name, why);
	why = why ?: snapshot_find_checker(server_info_text(info.reply, "executable"), &b->checker);
	freeReplyObject(info.reply);
	return why;
}

static const char *
log_in(struct backup *b)
{
	const struct target *t = &b->target;
	const char *file = t->given->redis_password_file, *why;

	b->login = *set_redis_auth(t->set, t->instance);
	if (file != NULL) {
		text_fit(b->login.user, sizeof(b->login.user), t->given->redis_user ?: "");
		why = password_read_file(file, b->login.password);
		if (why != NULL)
			return text_of("%s: %s", markup_escape(file), why);
	}
	b->transfer.user = b->login.user[0] != '\0' ? b->login.user : "default";
	why = server_connect(&b->transfer.conn, &b->login, &t->instance->redis);
	if (why == NULL)
		return NULL;
	if (file == NULL || b->transfer.conn.failure != CONN_FINE)
		return text_of("%s takes no further connection (%s): see that server's log",
		    t->name, markup_escape(why));
	return text_of(
	    "%s refuses the user %s with the password in %s, and %s: correct that file or --redis-user",
	    t->name, markup_escape(b->transfer.user), markup_escape(file), markup_escape(why));
}

static const char *
fetch_snapshot(struct backup *b)
{
	const char *why;

	b->transfer.target = &b->target;
	b->transfer.file = b->fd;
	b->transfer.conn.fd = -1;
	why = log_in(b) ?: transfer_fetch(&b->transfer);
	conn_close(&b->transfer.conn);
	return why;
}

/* ---- the file ---- */

static const char *
explain_file_error(const struct backup *b, int error)
{
	const char *file = markup_escape(b->target.file);

	if (error == EEXIST)
		return text_of(
		    "%s exists, and a backup replaces nothing: choose another name", file);
	return text_of("%s cannot be written: %s", file, strerror(error));
}

/* The name is hidden, so that a job that collects or rotates the backups does not take it. */
static const char *
create_part(struct backup *b)
{
	const char *file = b->target.file;
	struct stat st;

	if (lstat(file, &st) == 0)
		return explain_file_error(b, EEXIST);
	if (errno != ENOENT || file[0] == '\0' || file[strlen(file) - 1] == '/')
		return explain_file_error(b, errno);
	text_fit(b->part, sizeof(b->part), file);
	text_fit(b->directory, sizeof(b->directory), dirname(b->part));
	text_fit(b->part, sizeof(b->part), text_of("%s/.svipctl-backup-XXXXXX", b->directory));
	b->fd = mkostemp(b->part, O_CLOEXEC);
	if (b->fd == -1 || fstat(b->fd, &st) == -1)
		return explain_file_error(b, errno);
	if ((st.st_mode & (S_IRGRP | S_IROTH)) != 0)
		return text_of(
		    "the file system of %s gives new files the mode %04o, so others could read all data: choose another place, or mount it with a stricter mode",
		    markup_escape(b->directory), (unsigned)(st.st_mode & 0777));
	return NULL;
}

/* NFS lacks the first way to keep an existing file, and some other file systems the second. */
static const char *
publish_file(const struct backup *b)
{
	const char *file = b->target.file;
	int directory;

	if (fsync(b->fd) == -1 ||
	    (syscall(SYS_renameat2, AT_FDCWD, b->part, AT_FDCWD, file, RENAME_NOREPLACE) == -1 &&
	        link(b->part, file) == -1))
		return explain_file_error(b, errno);
	directory = open(b->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory != -1) {
		(void)fsync(directory); /* Not every file system can. */
		close(directory);
	}
	return NULL;
}

/* ---- the command ---- */

static void
report_success(const struct backup *b)
{
	const struct target *t = &b->target;
	const char *role = b->is_replica ? "replica" : "master";

	if (t->given->json)
		target_print_result(
		    t, json_pack("{s:s, s:I, s:I}", "role", role, "keys",
		           (json_int_t)b->snapshot.keys, "bytes", (json_int_t)b->snapshot.bytes));
	else
		printf("saved %s of %s from the %s %s in %s (%s)\n",
		    progress_count(b->snapshot.keys, "key"), t->instance->name, role,
		    text_host(&t->instance->redis), t->file,
		    progress_count(b->snapshot.bytes, "byte"));
}

int
backup_take(const struct given *g)
{
	static struct backup b;
	const char *why;

	if (g->redis_user != NULL && g->redis_password_file == NULL)
		errx(USAGE, "--redis-user needs --redis-password-file");
	if (strcmp(g->arg[g->n - 1], "-") == 0)
		errx(USAGE,
		    "a backup is checked before it appears, so it cannot go to stdout: name a file");
	if (!target_open(&b.target, g))
		return FAILED;
	b.fd = -1;
	progress_outlive_terminal();
	progress_count_interrupts();
	why = create_part(&b) ?: check_server(&b) ?: fetch_snapshot(&b) ?:
	    snapshot_check(&b.checker, b.fd, "the snapshot", &b.snapshot) ?: publish_file(&b);
	if (b.fd != -1) {
		close(b.fd);
		(void)unlink(b.part);
	}
	progress_clear();
	if (why != NULL)
		command_report_failure(g, markup_plain(text_of("%s. No backup was saved.", why)));
	else
		report_success(&b);
	explicit_bzero(&b.login, sizeof(b.login));
	settings_free(b.target.set);
	return why != NULL ? FAILED : DONE;
}
