/* SPDX-License-Identifier: BSD-2-Clause */
/* The value with which a Redis would start, under units as people write them. */
#include "conf_temp.h"

#include "svipctl/shared/next_start.h"
#include "util/text.h"

static const struct {
	const char *arguments, *variables, *name, *alias;
	const char *word; /* NULL: it is hidden */
} cases[] = {
	{ "", "", "save", NULL, "900" },
	{ "", "", "dbfilename", NULL, "dump.rdb" },
	{ "", "", "replicaof", "slaveof", "no" },
	{ "--slaveof 10.0.0.12 6379", "", "replicaof", "slaveof", "10.0.0.12" },
	{ "--save 60 1 --port 7000", "", "save", NULL, "60" },
	{ "--save ", "", "save", NULL, "" }, /* systemctl shows "" as nothing */
	{ "--save  --port 7000", "", "save", NULL, "" },
	{ "--save $SAVE", "", "save", NULL, NULL },
	{ "--save ${SAVE} --port 7000", "", "save", NULL, NULL },
	{ "--dir /srv/${NAME}", "", "dir", NULL, NULL },
	{ "--port 7000 $OPTIONS", "", "port", NULL, "7000" },
	{ "$OPTIONS", "OPTIONS=--port 7000\n", "port", NULL, "7000" },
	{ "$OPTIONS", "OPTIONS=--save ''\n", "save", NULL, "" },
	{ "$OPTIONS", "OPTIONS=--save '60 1'\n", "save", NULL, NULL },
};

static void
the_command_line_prevails_and_what_it_hides_is_not_taken_for_empty(void **state)
{
	static struct next_start_setting found;
	char *file = temp_text("/DIR/redis.conf");

	(void)state;
	temp_write_text("redis.conf", "save 900 1\n");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		json_t *unit;

		temp_write_text("variables", cases[i].variables);
		unit = json_pack("{s:s, s:s}", "ExecStart",
		    text_of("{ path=/bin/redis-server ; argv[]=/bin/redis-server %s %s ; pid=0 }",
		        file, cases[i].arguments),
		    "EnvironmentFiles", text_of("%s (ignore_errors=no)", temp_path("variables")));
		assert_null(next_start_find(
		    &(struct next_start){ file, unit }, cases[i].name, cases[i].alias, &found));
		if (found.is_hidden != (cases[i].word == NULL) ||
		    strcmp(found.word, cases[i].word ?: "") != 0)
			fail_msg("\"%s\": \"%s\", hidden: %d", cases[i].arguments, found.word,
			    found.is_hidden);
		json_decref(unit);
	}
	free(file);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    the_command_line_prevails_and_what_it_hides_is_not_taken_for_empty),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
