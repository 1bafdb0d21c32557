/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config apply` and `config rollback`: has svipd apply a file on all nodes, waits for the
 * end, and prints each node's verdict. Interrupting svipctl does not stop the change.
 */
#include "commands.h"

#include <err.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client.h"
#include "field.h"
#include "util/charset.h"
#include "wire/conf_header.h"

/*
 * Copies the file into a memfd, so that svipd need not wait for a disk, and returns the memfd. An
 * oversized file is cut just above the limit. Sets *versioned if it has a serial header.
 */
static int
copy(const char *file, bool *versioned)
{
	static char text[CONF_HEADER_TEXT_MAX + 2]; /* with a NUL */
	FILE *from = fopen(file, "re");
	size_t n = from != NULL ? fread(text, 1, sizeof(text) - 1, from) : 0;
	int to = from != NULL && ferror(from) == 0 ? memfd_create("svipd.conf", MFD_CLOEXEC) : -1;
	struct conf_header v;

	/*
	 * Convert CR-only line endings. svipd prepends a line that ends with LF, and would then
	 * read the rest as a single line.
	 */
	if (strchr(text, '\n') == NULL)
		n = charset_text(text, n);
	/*
	 * Rewind after writing, because svipd 0.1.0 reads from the descriptor's current position.
	 */
	if (to == -1 || write(to, text, n) != (ssize_t)n || lseek(to, 0, SEEK_SET) == -1)
		err(FAILED, "%s", file);
	conf_header_read(text, n, &v);
	*versioned = v.serial > 0;
	return to;
}

static enum out_colour
colour_of(const char *verdict)
{
	if (strcmp(verdict, "done") == 0 || strcmp(verdict, "agrees") == 0)
		return OUT_GOOD;
	return strcmp(verdict, "absent") == 0 || strcmp(verdict, "not-asked") == 0 ? OUT_WARN
	                                                                           : OUT_BAD;
}

/*
 * Prints a node's "FILE:LINE: text" messages with the line numbers of the user's file, which are
 * `shift` lower. An included file keeps its name and line. `file` is the local node's path; other
 * nodes may use another directory.
 */
static void
show_report(const char *file, const char *node, const char *line, int shift)
{
	const char *name = strrchr(file, '/') ?: "/";
	size_t size = strlen(name);

	for (size_t len; *line != '\0'; line += len + (line[len] == '\n')) {
		const char *at = strchr(line, ':');
		int n = 0, used = 0;

		len = strcspn(line, "\n");
		if (at != NULL && at >= line + size && at < line + len &&
		    strncmp(at - size, name, size) == 0 && sscanf(at, ":%d: %n", &n, &used) == 1 &&
		    used > 0)
			printf("%s: line %d: %.*s\n", node, n > shift ? n - shift : 1,
			    (int)(line + len - at - used), at + used);
		else
			printf("%s: %.*s\n", node, (int)len, line);
	}
}

/* Returns true if there are several nodes, and all have the same report. */
static bool
all_say(const json_t *all)
{
	const json_t *node;
	size_t i;

	json_array_foreach(all, i, node) {
		if (!json_equal(json_object_get(node, "report"),
		        json_object_get(json_array_get(all, 0), "report")))
			return false;
	}
	return json_array_size(all) > 1;
}

static void
add_node(const struct out *o, struct out_table *t, const json_t *node)
{
	struct out_row *r = out_table_row(t);
	const char *verdict = field_text(node, "verdict", "?");

	out_cell(r, 0, OUT_PLAIN, field_text(node, "node", "?"));
	out_cell(r, 1, colour_of(verdict), verdict);
}

static const struct show_table verdicts = { "nodes", add_node, NULL, { "NODE", "VERDICT" } };

static void
show(const json_t *answer, int shift)
{
	const json_t *all = json_object_get(answer, "nodes"), *node;
	const char *file = field_text(answer, "file", "");
	size_t i;

	show_table(out_stdout(), &verdicts, answer);
	if (all_say(all))
		show_report(
		    file, "every node", field_text(json_array_get(all, 0), "report", ""), shift);
	else
		json_array_foreach(all, i, node)
			show_report(file, field_text(node, "node", "?"),
			    field_text(node, "report", ""), shift);
}

static int
judge(const json_t *answer, bool json, int shift)
{
	bool running = field_true(answer, "running"), fine = field_true(answer, "ok") && !running;

	if (json || json_object_get(answer, "nodes") == NULL)
		return fine ? DONE : FAILED;
	show(answer, shift);
	if (fine)
		printf("configuration %lld %s\n", (long long)field_int(answer, "serial", 0),
		    field_true(answer, "change")
		        ? "is taking effect: svipctl status shows the progress"
		        : "is active");
	else
		warnx("%s", running ? "it is still in progress" : client_no(answer));
	return fine ? DONE : FAILED;
}

static int
apply(const struct given *g, const char *file)
{
	bool versioned;
	int text = copy(file, &versioned);
	const struct wait w = { .line = client_line("config-apply", g->n_absent, g->absent),
		.progress = "config-apply progress",
		.file = text,
		.json = g->json };
	json_t *answer = wait_for_end(g->socket, &w);
	int status = judge(answer, g->json, versioned ? 0 : 1);

	json_decref(answer);
	return status;
}

int
config_apply(const struct given *g)
{
	return apply(g, g->arg[0]);
}

int
config_rollback(const struct given *g)
{
	const char *last = "config-apply progress", *file;
	json_t *answer = wait_for_end(g->socket, &(struct wait){ .line = last, .progress = last });
	char old[PATH_MAX];
	int status = FAILED;

	file = field_text(answer, "file", NULL);
	if (file != NULL) {
		if (*file == '\0')
			errx(FAILED, "svipd's configuration file is gone: put a copy there first");
		snprintf(old, sizeof(old), "%s.old", file);
		if (access(old, F_OK) != 0 && errno == ENOENT)
			errx(FAILED,
			    "%s: does not exist: nothing has been applied yet, or %s was edited in place; in that case, roll back from another host",
			    old, file);
		client_step_down();
		status = apply(g, old);
	}
	json_decref(answer);
	return status;
}
