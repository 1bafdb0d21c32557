/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Loads svipd's settings for a command, and talks to the operator. Must work without svipd.
 */
#include "command.h"

#include <err.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "conf/conf.h"
#include "svipctl/client.h"
#include "svipctl/field.h"
#include "util/text.h"

void
command_report_failure(const struct given *g, const char *message)
{
	json_t *answer = json_pack("{s:i, s:b, s:s, s:s}", "schema", 1, "ok", false, "error",
	    "failed", "message", markup_escape(message));

	if (g->json)
		client_print(answer);
	else
		warnx("%s", message);
	json_decref(answer);
}

/* Returns the file that was given, or else that of the running svipd, or else the service's. */
static const char *
choose_file(const struct given *g)
{
	static char file[SET_PATH_MAX];
	json_t *answer;

	if (g->file != NULL)
		return g->file;
	answer = client_ask(g->socket, "check", 0, CLIENT_LIMIT_S);
	snprintf(file, sizeof(file), "%s",
	    field_text(answer, "config_file", SERVICE_DIRECTORY "/svipd.conf"));
	json_decref(answer);
	return file;
}

struct settings *
command_load_settings(const struct given *g)
{
	static struct conf_report report;
	const char *file = choose_file(g);
	struct settings *set = host_load(file, NULL, &report);

	if (set == NULL) {
		conf_report_print(&report, stderr, stderr);
		command_report_failure(g,
		    text_of("%s names the servers and their logins, but cannot be used: %s", file,
		        report.denied ? "run this command as root"
		                      : "correct it, or write it with svipctl setup"));
	} else if (set->self == -1) {
		command_report_failure(g,
		    text_of("%s: `nodes` has no address of this host: run this command on a node",
		        file));
	} else {
		return set;
	}
	settings_free(set);
	return NULL;
}

const struct set_instance *
command_find_master(const struct settings *set, const char *name)
{
	for (int i = 0; i < set->n_instances; i++) {
		if (strcmp(set->instance[i].name, name) == 0)
			return &set->instance[i];
	}
	return NULL;
}

bool
command_ask(const char *question)
{
	char answer[16] = "";

	if (!isatty(STDIN_FILENO)) {
		printf("There is no terminal to ask at, so add --yes.\n");
		return false;
	}
	printf("%s [y/N] ", question);
	fflush(stdout);
	if (fgets(answer, sizeof(answer), stdin) == NULL)
		putchar('\n');
	answer[strcspn(answer, "\r\n")] = '\0';
	return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
}
