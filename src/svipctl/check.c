/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl check`: starts svipd's self-test, and polls until it has ended. The exit statuses are
 * those of monitoring plugins.
 */
#include "commands.h"

#include <err.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client.h"
#include "field.h"
#include "util/text.h"
#include "wire/advice_json.h"

enum { UNKNOWN = 3 };

static int
status_of(const char *verdict)
{
	if (strcmp(verdict, "ok") == 0)
		return 0;
	return strcmp(verdict, "degraded") == 0 ? 1 : strcmp(verdict, "missing") == 0 ? 2 : UNKNOWN;
}

static bool
has_own_tables(const char *file)
{
	FILE *f = fopen(file, "re");
	bool found = false;
	size_t size = 0;
	char *line = NULL;

	while (f != NULL && !found && getline(&line, &size, f) != -1)
		found = strncmp(line, "table ", 6) == 0 && strstr(line, " svipd-") != NULL;
	if (f != NULL)
		fclose(f);
	free(line);
	return found;
}

const char *
check_saved_ruleset(void)
{
	/*
	 * The files from which Debian and Arch, Red Hat, Alpine and Gentoo load the nftables
	 * ruleset at boot, and the directories from which those include others.
	 */
	static const char *const patterns[] = { "/etc/nftables.conf",
		"/etc/sysconfig/nftables.conf", "/etc/nftables.nft", "/var/lib/nftables/rules-save",
		"/etc/nftables/*.nft", "/etc/nftables/*.conf", "/etc/nftables.d/*.nft",
		"/etc/nftables.d/*.conf" };
	static char found[PATH_MAX];

	found[0] = '\0';
	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		glob_t files;

		if (glob(patterns[i], 0, NULL, &files) != 0)
			continue;
		for (size_t k = 0; k < files.gl_pathc && found[0] == '\0'; k++) {
			if (has_own_tables(files.gl_pathv[k]))
				svip_clean(files.gl_pathv[k], strlen(files.gl_pathv[k]), found,
				    sizeof(found));
		}
		globfree(&files);
	}
	return found[0] != '\0' ? found : NULL;
}

/*
 * Adds a failed check to the final reply if the saved nftables ruleset contains svipd's tables.
 * svipctl reads that file, because the daemon must not wait for a disk.
 */
static void
add_saved(json_t *answer)
{
	const char *file = field_true(answer, "running") ? NULL : check_saved_ruleset();

	if (file == NULL)
		return;
	json_array_append_new(json_object_get(answer, "checks"),
	    advice_json_put(json_pack("{s:s, s:s, s:s+}", "name", "saved-ruleset", "verdict",
	                        "degraded", "detail", file, SAVED_RULESET_TEXT),
	        "remedy", SAVED_RULESET_NEXT));
	if (status_of(field_text(answer, "verdict", "?")) == 0)
		json_object_set_new(answer, "verdict", json_string("degraded"));
}

static void
show(const json_t *answer)
{
	static const enum out_colour colours[] = { OUT_GOOD, OUT_WARN, OUT_BAD, OUT_BAD };
	const json_t *c;
	size_t i;

	json_array_foreach(json_object_get(answer, "checks"), i, c) {
		const char *verdict = field_text(c, "verdict", "?");
		bool note = field_true(c, "note");

		out_wrap(out_stdout(), note ? OUT_PLAIN : colours[status_of(verdict)],
		    text_of("%-9s %-16s ", note ? "note" : verdict, field_text(c, "name", "?")),
		    json_object_get(c, "detail_commands") != NULL ? advice_json_get(c, "detail")
		                                                  : field_text(c, "detail", ""));
		if (field_text(c, "remedy", "")[0] != '\0')
			out_wrap(out_stdout(), OUT_DIM, text_of("%-27s-> ", ""),
			    advice_json_get(c, "remedy"));
	}
	printf("verdict: %s\n", field_text(answer, "verdict", "?"));
}

int
check(const struct given *g)
{
	const struct wait w = {
		.line = "check again", .progress = "check", .json = g->json, .each = add_saved
	};
	json_t *answer = wait_for_end(g->socket, &w);
	int status = UNKNOWN;

	if (field_true(answer, "running")) {
		warnx("the self-test did not finish");
	} else if (field_true(answer, "ok")) {
		status = status_of(field_text(answer, "verdict", "?"));
		if (!g->json)
			show(answer);
	}
	json_decref(answer);
	return status;
}
