/* SPDX-License-Identifier: BSD-2-Clause */
/* The search of a redis.conf's includes for what CONFIG REWRITE would break. */
#include "conf_temp.h"

#include "svipctl/redis_conf.h"
#include "util/text.h"

#define USER "user app on >secret ~* +@all\n"

static void
make_directory(const char *name)
{
	assert_int_equal(mkdir(temp_path(name), 0755), 0);
}

enum { FINE = -1 };

/* The most serious finding, and the texts of all. */
struct findings {
	int verdict;
	char text[TEXT_MAX];
};

static void
collect_finding(void *ctx, enum redis_conf_verdict verdict, const char *text, const char *next)
{
	struct findings *all = ctx;

	assert_int_equal(next != NULL, verdict > REDIS_CONF_INCOMPLETE);
	if (verdict == REDIS_CONF_MODULES) { /* the notes of `check` advise that command */
		assert_non_null(strstr(text, "any other CONFIG REWRITE"));
		assert_non_null(strstr(next, "before you follow any other advice"));
	}
	if ((int)verdict > all->verdict)
		all->verdict = (int)verdict;
	text_fit(all->text, sizeof(all->text), text_of("%s%s\n", all->text, text));
}

/* Checks the files of one or two servers. `second` may be NULL. */
static void
expect_of_servers(
    const char *first, const char *second, bool before_7, int expected, const char *part)
{
	char *wanted = temp_text(part), *one = temp_text(first), *two = temp_text(second ?: "");
	const struct redis_conf_server servers[] = { { one, before_7, 0 }, { two, before_7, 0 } };
	struct findings all = { .verdict = FINE };

	redis_conf_check(servers, second != NULL ? 2 : 1, collect_finding, &all);
	if (all.verdict != expected || strstr(all.text, wanted) == NULL ||
	    strstr(all.text, "secret") != NULL)
		fail_msg(
		    "expected \"%s\", but the verdict is %d: %s", wanted, all.verdict, all.text);
	free(wanted);
	free(one);
	free(two);
}

static void
expect_verdict(const char *redis_conf, int expected, const char *part)
{
	temp_write_text("redis.conf", redis_conf);
	expect_of_servers("/DIR/redis.conf", NULL, false, expected, part);
}

static void
an_included_role_is_named_whatever_the_version(void **state)
{
	temp_write_text("role.conf", USER "SlaveOf 10.0.0.11 6379\n");
	expect_verdict("include /DIR/role.conf\n", REDIS_CONF_ROLE, "line 2 sets replicaof");
	expect_verdict("include /DIR/role.conf\n", REDIS_CONF_ROLE, "line 1 defines a user");
	expect_of_servers("/DIR/redis.conf", NULL, true, REDIS_CONF_ROLE, "line 2");
	temp_write_text("role.conf", USER);
	expect_of_servers("/DIR/redis.conf", NULL, true, FINE, "");
	temp_write_text("role.conf", "replicaof NO ONE\n");
	expect_verdict("include /DIR/role.conf\nreplicaof a 1\n", FINE, "");
	expect_verdict("replicaof a 1\ninclude /DIR/role.conf\n", REDIS_CONF_ROLE, "line 1");
}

static void
no_server_may_read_the_file_that_another_rewrites(void **state)
{
	const char *a = "/DIR/a/redis.conf", *b = "/DIR/b/redis.conf";

	make_directory("a");
	make_directory("b");
	temp_write_text("a/common.conf", "maxmemory 1gb\n");
	temp_write_text("a/redis.conf", "include /DIR/a/common.conf\n");
	temp_write_text("b/redis.conf", "include /DIR/a/common.conf\n");
	expect_of_servers(a, b, false, FINE, "");
	expect_of_servers(a, a, false, REDIS_CONF_SHARED, "main file of several");
	temp_write_text("b/redis.conf", "include /DIR/a/*.conf\n");
	expect_of_servers(
	    b, a, true, REDIS_CONF_SHARED, "b/redis.conf includes /DIR/a/redis.conf,");
	assert_int_equal(symlink("redis.conf", temp_path("a/link.conf")), 0);
	temp_write_text("b/redis.conf", "include ../a/link.conf\n");
	expect_of_servers(a, b, false, REDIS_CONF_SHARED, "link.conf, the main file");
	expect_of_servers(a, NULL, false, FINE, "");
	temp_write_text("a/cache.conf", "include /DIR/a/redis.conf\n");
	expect_of_servers(a, NULL, false, REDIS_CONF_SHARED, "cache.conf includes");
}

static void
an_included_user_or_module_is_named_with_its_file_and_line(void **state)
{
	temp_write_text("users.conf", "# users\n\n" USER);
	expect_verdict("port 6379\ninclude /DIR/users.conf\n", REDIS_CONF_DUPLICATES,
	    "/DIR/redis.conf includes /DIR/users.conf, whose line 3 defines a user. A failover");
	temp_write_text("modules.conf", "loadmodule /usr/lib/search.so\n");
	expect_verdict("include /DIR/modules.conf\ninclude /DIR/users.conf", REDIS_CONF_DUPLICATES,
	    "/DIR/modules.conf, whose line 1 loads a module (the first of 2 such lines)");
}

static void
such_lines_are_fine_in_the_main_file_and_in_comments(void **state)
{
	temp_write_text("other.conf",
	    "#" USER
	    "  # loadmodule a.so\nmasteruser app\naclfile /etc/users.acl\nusers 1\nuser\n");
	expect_verdict(USER "include /DIR/other.conf\n" USER "loadmodule a.so\n", FINE, "");
	temp_write_text("users.conf", USER);
	expect_verdict("# include /DIR/users.conf\n\t#include /DIR/users.conf\n", FINE, "");
}

static void
case_blanks_and_quotes_are_read_as_redis_reads_them(void **state)
{
	static const char *const includes[] = { "INCLUDE \"/DIR/it's a.conf\"\r\n",
		" \tInclude\t'/DIR/it\\'s a.conf'  ", "\"include\" \"/DIR/it\\'s\\x20a.conf\"\n",
		"include /DIR/it\"'s a.conf\"\n" };
	static const char *const lines[] = { "USER app on\r\n", "\t user\tapp",
		"'user' \"app\" on\n", "LoadModule \"/a b.so\"\n" };

	for (size_t i = 0; i < sizeof(includes) / sizeof(includes[0]); i++) {
		temp_write_text("it's a.conf", lines[i]);
		expect_verdict(includes[i], REDIS_CONF_DUPLICATES, "it's a.conf, whose line 1");
	}
	expect_verdict("include \"/DIR/cut\\", REDIS_CONF_INCOMPLETE, "No such file");
}

static void
nested_includes_and_wildcards_are_followed(void **state)
{
	make_directory("conf.d");
	temp_write_text("conf.d/a.conf", "maxmemory 1gb\n");
	temp_write_text("conf.d/b.conf.old", USER);
	expect_verdict("include /DIR/conf.d/*.conf\ninclude /DIR/none.d/*.conf\n", FINE, "");
	temp_write_text("conf.d/b.conf", "include /DIR/conf.d/[b].conf.ol?\n");
	expect_verdict("include /DIR/conf.d/*.conf\n", REDIS_CONF_DUPLICATES, "conf.d/b.conf.old,");
}

static void
a_relative_path_starts_at_the_last_dir_line(void **state)
{
	make_directory("data[1]");
	make_directory("data[1]/sub");
	temp_write_text("data[1]/sub/local.conf", USER);
	temp_write_text("local.conf", "");
	temp_write_text("dir.conf", "dir /DIR/data[1]\n");
	expect_verdict("include /DIR/dir.conf\ndir sub\ninclude local.conf\n",
	    REDIS_CONF_DUPLICATES, "/DIR/data[1]/sub/local.conf");
	expect_verdict(
	    "dir /DIR/data[1]\ninclude sub/*.conf\n", REDIS_CONF_DUPLICATES, "sub/local");
	expect_verdict("dir /DIR/data[1]\ninclude *.conf\n", FINE, "");
	expect_verdict("include local.conf\ndir /DIR/data[1]/sub\n", FINE, "");
}

static void
without_a_dir_line_the_usual_directories_are_tried(void **state)
{
	temp_write_text("users.conf", USER);
	expect_verdict("dir ./\ninclude users.conf\n", REDIS_CONF_DUPLICATES, "users.conf, whose");
	expect_verdict("include ./DIR/users.conf\n", REDIS_CONF_DUPLICATES, "users.conf, whose");
	expect_verdict("include elsewhere.conf\n", REDIS_CONF_INCOMPLETE, "elsewhere.conf");
	expect_verdict(
	    "include elsewhere/*.conf\n", REDIS_CONF_INCOMPLETE, "has started is unknown");
}

static void
what_cannot_be_read_is_not_called_fine(void **state)
{
	expect_of_servers(
	    "/DIR/gone.conf", NULL, false, REDIS_CONF_UNREADABLE, "gone.conf: No such file");
	assert_int_equal(mkfifo(temp_path("pipe"), 0600), 0);
	expect_verdict("include /DIR/pipe\n", REDIS_CONF_INCOMPLETE, "not a regular file");
	assert_int_equal(symlink("circle", temp_path("circle")), 0);
	expect_verdict("include /DIR/circle/*.conf\n", REDIS_CONF_INCOMPLETE, "cannot be listed");
	expect_verdict("include \"/DIR/\\x1b\"\n", REDIS_CONF_INCOMPLETE, "/DIR/?: No such file");
	temp_write_text("users.conf", USER);
	expect_verdict(
	    "include /DIR/gone.conf\ninclude /DIR/users.conf\n", REDIS_CONF_DUPLICATES, "");
}

static void
a_loop_of_includes_ends(void **state)
{
	temp_write_text("loop.conf", "include /DIR/loop.conf\ninclude /DIR/loop.con?\n");
	expect_verdict("include /DIR/loop.conf\n", REDIS_CONF_INCOMPLETE, "form a loop");
}

/* Returns the verdict on a server that has started with two modules. NULL stands for no file. */
static int
judge_two_modules(const char *redis_conf, bool before_7)
{
	char *path = temp_text(redis_conf != NULL ? "/DIR/redis.conf" : "/DIR/missing.conf");
	struct findings all = { .verdict = FINE };

	temp_write_text("redis.conf", redis_conf ?: "");
	redis_conf_check(
	    &(struct redis_conf_server){ path, before_7, 2 }, 1, collect_finding, &all);
	assert_int_equal(
	    strstr(all.text, "Redis has modules") != NULL, all.verdict == REDIS_CONF_MODULES);
	assert_int_equal(strstr(all.text, "--loadmodule") != NULL,
	    all.verdict == REDIS_CONF_MODULES || (redis_conf == NULL && !before_7));
	free(path);
	return all.verdict;
}

static void
modules_that_no_file_loads_are_reported_only_if_the_main_file_was_read(void **state)
{
	assert_int_equal(judge_two_modules("port 6379\n", false), REDIS_CONF_MODULES);
	assert_int_equal(
	    judge_two_modules("loadmodule a.so\n#loadmodule b.so\n", false), REDIS_CONF_MODULES);
	assert_int_equal(judge_two_modules("loadmodule a.so\nLoadModule b.so x\n", false), FINE);
	assert_int_equal(judge_two_modules("port 6379\n", true), FINE);
	assert_int_equal(judge_two_modules(NULL, false), REDIS_CONF_UNREADABLE);
	assert_int_equal(judge_two_modules(NULL, true), REDIS_CONF_UNREADABLE);
	assert_int_equal(
	    judge_two_modules("include /DIR/missing.conf\n", false), REDIS_CONF_MODULES);
	temp_write_text("modules.conf", "loadmodule a.so\nloadmodule b.so\n");
	assert_int_equal(
	    judge_two_modules("include /DIR/modules.conf\n", false), REDIS_CONF_DUPLICATES);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_included_user_or_module_is_named_with_its_file_and_line),
		cmocka_unit_test(an_included_role_is_named_whatever_the_version),
		cmocka_unit_test(no_server_may_read_the_file_that_another_rewrites),
		cmocka_unit_test(such_lines_are_fine_in_the_main_file_and_in_comments),
		cmocka_unit_test(case_blanks_and_quotes_are_read_as_redis_reads_them),
		cmocka_unit_test(nested_includes_and_wildcards_are_followed),
		cmocka_unit_test(a_relative_path_starts_at_the_last_dir_line),
		cmocka_unit_test(without_a_dir_line_the_usual_directories_are_tried),
		cmocka_unit_test(what_cannot_be_read_is_not_called_fine),
		cmocka_unit_test(a_loop_of_includes_ends),
		cmocka_unit_test(
		    modules_that_no_file_loads_are_reported_only_if_the_main_file_was_read),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
