/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs the server's checker on a snapshot, and reads its report (redis-check-rdb.c). Must not parse
 * the snapshot itself, or let a server choose a program that root then runs.
 */
#include "backup_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/clock.h"
#include "util/text.h"

/* cron's PATH lacks the place where `make install` puts a server. */
#define USUAL_PATH "/usr/local/bin:/usr/bin:/bin"

/* ---- finding the checker ---- */

/*
 * Returns true if only root or this user can change the file or directory, and those above it. In a
 * sticky directory such as /tmp, others cannot replace an entry, but they can add one.
 */
static bool
is_protected(char *path)
{
	bool is_above = false;

	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0', is_above = true) {
		struct stat st;
		mode_t foreign;

		if (stat(path, &st) == -1 || (st.st_uid != 0 && st.st_uid != geteuid()))
			return false;
		foreign = st.st_gid == 0 ? S_IWOTH : S_IWOTH | S_IWGRP;
		if ((st.st_mode & foreign) != 0 && !(is_above && (st.st_mode & S_ISVTX) != 0))
			return false;
	}
	return true;
}

static bool
find_beside(const char *server, const char *name, char path[PATH_MAX])
{
	const char *slash = strrchr(server, '/');
	char directory[PATH_MAX], real[PATH_MAX];

	if (slash == NULL ||
	    realpath(text_of("%.*s", (int)(slash - server), server), directory) == NULL)
		return false;
	text_fit(path, PATH_MAX, text_of("%s/%s", directory, name));
	return realpath(path, real) != NULL && is_protected(real) && is_protected(directory);
}

static bool
find_in_path(const char *name, char path[PATH_MAX])
{
	const char *at = text_of("%s:" USUAL_PATH, getenv("PATH") ?: "");

	for (size_t len; *at != '\0'; at += len + (at[len] == ':')) {
		len = strcspn(at, ":");
		snprintf(path, PATH_MAX, "%.*s/%s", (int)len, at, name);
		if (at[0] == '/' && access(path, X_OK) == 0)
			return true;
	}
	return false;
}

const char *
snapshot_find_checker(const char *server, struct snapshot_checker *checker)
{
	/* Amazon Linux has the second name. */
	static const char *const products[] = { "redis", "redis6", "valkey" };
	const char *product = markup_get_server() == MARKUP_VALKEY ? "valkey" : "redis", *name;

	for (size_t i = 0; i < sizeof(products) / sizeof(products[0]); i++) {
		if (strcmp(strrchr(server, '/') ?: "", text_of("/%s-server", products[i])) == 0)
			product = products[i];
	}
	name = text_of("%s-check-rdb", product);
	/* The checker is the server's program, and under any other name it acts as a server. */
	checker->name = strcmp(product, "valkey") == 0 ? "valkey-check-rdb" : "redis-check-rdb";
	if (find_beside(server, name, checker->path) || find_in_path(name, checker->path))
		return NULL;
	return text_of(
	    "%s is neither in PATH, nor beside the server in a directory that only root can change: install it in the server's version, or add its directory to PATH",
	    name);
}

/* ---- its report ---- */

static const char *
show_checking(void *began)
{
	progress_show(
	    text_of("checking the snapshot: %s", text_age(clock_ms() - *(svip_ms *)began)));
	return progress_get_interrupts() > 0 ? PROGRESS_INTERRUPTED : NULL;
}

/* Returns true if the line is this label, a number, and a text that begins with `rest`. */
static bool
read_number(const char *line, const char *label, const char *rest, long long *number)
{
	char *end;
	long long value;

	if (strncmp(line, label, strlen(label)) != 0)
		return false;
	value = strtoll(line + strlen(label), &end, 10);
	if (strncmp(end, rest, strlen(rest)) != 0)
		return false;
	*number = value;
	return true;
}

static void
read_report(char *lines, int file, struct snapshot *s)
{
	bool is_compressed = strstr(lines, "\n[logical offset ") != NULL;
	struct stat st;

	*s = (struct snapshot){ .bytes = -1, .keys = -1 };
	for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
		const char *event = strchr(line, ']') ?: "";
		long long database;

		(void)read_number(line, "[offset ", "] \\o/ RDB looks OK", &s->bytes);
		(void)read_number(line, "[info] ", " keys read", &s->keys);
		(void)read_number(line, "[info] ", " already expired", &s->expired_keys);
		(void)read_number(event, "] AUX FIELD used-mem = '", "'", &s->memory);
		s->is_foreign_format |=
		    strstr(event, "looks OK, but loading requires config") != NULL;
		if (read_number(event, "] Selecting DB ID ", "", &database) &&
		    database > s->last_database)
			s->last_database = database;
	}
	/* Valkey 9.2 can compress a whole file. The offsets are then not those in the file. */
	if (is_compressed && s->bytes > 0)
		s->bytes = fstat(file, &st) == 0 ? st.st_size : -1;
}

static const char *
explain_rejection(const char *checker, const char *name, const char *report)
{
	static const char heading[] = "--- RDB ERROR DETECTED ---\n";
	const char *error = strstr(report, heading);

	return text_of(
	    "%s is damaged, incomplete, compressed, or no snapshot that this version can load: %s says \"%s\"",
	    markup_escape(name), markup_escape(checker),
	    program_quote_line(error != NULL ? error + strlen(heading) : report));
}

const char *
snapshot_check(
    const struct snapshot_checker *checker, int file, const char *name, struct snapshot *s)
{
	svip_ms began = clock_ms();
	struct program p = { .argv = (const char *[]){ checker->name, PROGRAM_FILE, NULL },
		.path = checker->path,
		.file = file,
		.on_wait = show_checking,
		.ctx = &began };
	const char *why = program_run(&p);

	if (why != NULL)
		return why;
	if (p.status != 0)
		why = explain_rejection(checker->path, name, p.output);
	read_report(p.output, file, s);
	free(p.output);
	if (why == NULL && (s->bytes <= 0 || s->keys == -1))
		why = text_of("%s does not say how much of %s it has read",
		    markup_escape(checker->path), markup_escape(name));
	return why;
}
