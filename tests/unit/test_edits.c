/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The keeper of edits, on real files. The tests make Redis' system calls themselves, so that they
 * can place a rewrite at any step. test_keep_edits.py has the real servers.
 */
#include "conf_temp.h"

#include <errno.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "leave_out.h"
#include "svipctl/edits/edits_in.h"
#include "util/text.h"

#define RUNNING "requirepass old-secret\ntimeout 100\n"
#define EDITED "requirepass new-secret\ntimeout 100\n"
#define OF_A "replicaof 10.0.0.11 6379\n"
#define OF_B "replicaof 10.0.0.12 6379\n"
#define OF_C "replicaof 10.0.0.13 6379\n"

static struct edits_keeper keeper;
static char path[PATH_MAX];
static int real_stderr;

/* ---- the steps of an exchange ---- */

/* Gets the number of its call, from 1. */
typedef void step_hook(int call);

static struct {
	step_hook *at_sync, *before_exchange, *after_exchange;
	int syncs, exchanges, sync_error, exchange_error;
} hook;

int __wrap_fsync(int);
long __wrap_syscall(long, ...);
long __real_syscall(long, ...);

int
__wrap_fsync(int fd)
{
	hook.syncs++;
	if (hook.at_sync != NULL)
		hook.at_sync(hook.syncs);
	errno = hook.sync_error;
	return errno == 0 ? 0 : -1;
}

long
__wrap_syscall(long number, ...)
{
	const struct edits_place *p = &keeper.place;
	long result;

	assert_int_equal(number, SYS_renameat2);
	hook.exchanges++;
	if (hook.exchange_error != 0) {
		errno = hook.exchange_error;
		return -1;
	}
	if (hook.before_exchange != NULL)
		hook.before_exchange(hook.exchanges);
	result = __real_syscall(number, p->directory, p->swap_name, p->directory, p->name, 2);
	if (hook.after_exchange != NULL)
		hook.after_exchange(hook.exchanges);
	return result;
}

/* ---- those who write the file ---- */

static int
begin_writing(const char *file, const char *text)
{
	int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC, 0644);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	return fd;
}

static void
rewrite(const char *text)
{
	int fd = begin_writing(temp_path("redis.conf.a1B2c3"), text);

	assert_int_equal(rename(temp_path("redis.conf.a1B2c3"), path), 0);
	close(fd);
}

static void
edit_in_place(const char *text)
{
	close(begin_writing(path, text));
}

/* The name has the form of Redis' own. */
static void
edit_by_rename(const char *text)
{
	close(begin_writing(temp_path("redis.conf.backup"), text));
	assert_int_equal(rename(temp_path("redis.conf.backup"), path), 0);
}

static void
edit_like_vim(const char *text)
{
	assert_int_equal(rename(path, temp_path("redis.conf~")), 0);
	(void)edits_keeper_update(&keeper);
	edit_in_place(text);
	assert_int_equal(unlink(temp_path("redis.conf~")), 0);
}

/* Lets the keeper see the change. */
static void
play(void (*change)(const char *), const char *text)
{
	change(text);
	assert_true(edits_keeper_update(&keeper));
}

/* ---- the results ---- */

static const char *
read_file(const char *file)
{
	int fd = open(file, O_RDONLY);
	char *text = edits_text_read(fd);
	const char *copy = text_of("%s", text ?: "(unreadable)");

	free(text);
	close(fd);
	return copy;
}

static void
expect_file(const char *text)
{
	assert_string_equal(read_file(path), text);
	assert_int_equal(access(temp_path(".redis.conf.svipd-new"), F_OK), -1);
	assert_int_equal(access(temp_path(".redis.conf.svipd-swap"), F_OK), -1);
}

static void
expect_log(const char *part)
{
	const char *log = read_file(temp_path("log"));

	if (strstr(log, part) == NULL || strstr(log, "secret") != NULL)
		fail_msg("\"%s\" is not in the log, or a password is: %s", part, log);
}

static void
restart_keeper(void)
{
	edits_keeper_close(&keeper);
	assert_null(edits_keeper_open(&keeper, path));
}

static int
setup(void **state)
{
	int log = begin_writing(temp_path("log"), "");

	real_stderr = dup(STDERR_FILENO);
	dup2(log, STDERR_FILENO);
	close(log);
	memset(&hook, 0, sizeof(hook));
	strcpy(path, temp_write("redis.conf", RUNNING OF_A, strlen(RUNNING OF_A), 0640));
	return edits_keeper_open(&keeper, path) == NULL ? 0 : -1;
}

static int
teardown(void **state)
{
	edits_keeper_close(&keeper);
	dup2(real_stderr, STDERR_FILENO);
	return close(real_stderr);
}

/* ---- the rules ---- */

static void
an_edit_of_any_kind_outlasts_several_moves(void **state)
{
	void (*const editors[])(const char *) = { edit_in_place, edit_by_rename, edit_like_vim };

	for (size_t i = 0; i < sizeof(editors) / sizeof(editors[0]); i++) {
		rewrite(RUNNING OF_A);
		restart_keeper();
		play(editors[i], OF_A EDITED);
		play(rewrite, RUNNING OF_B);
		expect_file(EDITED OF_B);
		play(rewrite, RUNNING "replica-priority 1\n");
		expect_file(EDITED "replica-priority 1\n");
		play(rewrite, RUNNING "replica-priority 100\n");
		expect_file(EDITED "replica-priority 100\n");
	}
	expect_log("kept an edit");
}

static void
nothing_is_written_or_logged_while_no_edit_waits(void **state)
{
	play(rewrite, RUNNING "maxmemory 1\n" OF_B);
	play(edit_in_place, EDITED OF_B);
	play(edit_by_rename, RUNNING "maxmemory 1\n" OF_B);
	play(rewrite, RUNNING "maxmemory 2\n");
	expect_file(RUNNING "maxmemory 2\n");
	assert_int_equal(hook.syncs + hook.exchanges, 0);
	assert_string_equal(read_file(temp_path("log")), "");
	assert_false(edits_keeper_update(&keeper));
}

static void
a_rewrite_that_is_no_move_stands_and_ends_the_wait(void **state)
{
	play(edit_in_place, EDITED OF_C); /* the role in an edit does not count */
	play(rewrite, RUNNING "REPLICAOF \"10.0.0.11\" 6379\nreplica-priority 100\n");
	expect_log("the role has not changed");
	play(rewrite, RUNNING OF_B);
	expect_file(RUNNING OF_B);
}

/* svipd's block is not saved until somebody rewrites the file, here the operator. */
static void
a_rewrite_of_the_operator_stands_whatever_its_priority(void **state)
{
	static const struct {
		const char *loaded, *edited, *rewritten;
	} cases[] = {
		{ RUNNING OF_A, EDITED OF_A, RUNNING OF_A "replica-priority 0\n" },
		{ RUNNING OF_A, EDITED OF_A, RUNNING OF_A "replica-priority 1\n" },
		{ RUNNING OF_A, EDITED OF_A, RUNNING OF_A "replica-priority 200\n" },
		{ RUNNING OF_A "replica-priority 0\n", EDITED OF_A "replica-priority 0\n",
		    RUNNING OF_A "replica-priority 100\n" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		rewrite(cases[i].loaded);
		restart_keeper();
		play(edit_in_place, cases[i].edited);
		play(rewrite, cases[i].rewritten);
		expect_file(cases[i].rewritten);
	}
}

static void
an_edit_is_kept_in_a_file_without_a_final_newline(void **state)
{
	static const struct {
		const char *edited, *kept;
	} cases[] = {
		{ "timeout 100", "timeout 100\n" OF_B },
		{ "timeout 100\n  ", "timeout 100\n  \n" OF_B },
		{ "timeout 100\r\nreplicaof 10.0.0.11 6379", "timeout 100\r\n" OF_B },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		rewrite(RUNNING OF_A);
		restart_keeper();
		play(edit_in_place, cases[i].edited);
		play(rewrite, RUNNING OF_B);
		expect_file(cases[i].kept);
	}
}

static void
every_spelling_of_a_role_is_replaced_and_all_other_bytes_stay(void **state)
{
	play(edit_in_place, "# replicaof \xd6\xf7 1\r\n\tSlaveOf a 1\r\n\r\n'replicaof' b 2\r\n"
	                    "slave-priority 7\r\nreplicaof-x 1\r\ninclude more.conf");
	play(rewrite, RUNNING OF_B);
	expect_file("# replicaof \xd6\xf7 1\r\n\r\nreplicaof-x 1\r\ninclude more.conf\n" OF_B);
	expect_log("the edit of replica-priority is undone");
	play(rewrite, RUNNING "replicaof no one\n");
	play(rewrite, RUNNING);
	expect_file(RUNNING);
}

static void
a_file_that_is_cut_short_is_not_put_back(void **state)
{
	static const char *const cut[] = { "", "# Redis\n\n", "requirepass new-secret\ntimeout 1",
		"requirepass new-sec", "requirepass new-secret\n# A comment" };

	for (size_t i = 0; i < sizeof(cut) / sizeof(cut[0]); i++) {
		play(edit_in_place, cut[i]);
		play(rewrite, i % 2 == 0 ? RUNNING OF_B : RUNNING);
		expect_file(i % 2 == 0 ? RUNNING OF_B : RUNNING);
	}
	expect_log("cut short");
	play(edit_in_place, "requirepass new-secret\ntimeout 100");
	play(rewrite, RUNNING);
	expect_file(EDITED);
}

static void
a_file_that_is_still_being_written_is_not_put_back(void **state)
{
	int fd = begin_writing(path, "requirepass new-secret\n");

	assert_true(edits_keeper_update(&keeper));
	play(rewrite, RUNNING OF_B);
	close(fd);
	expect_file(RUNNING OF_B);
	expect_log("still writing");
}

static void
a_file_with_a_nul_is_not_put_back(void **state)
{
	edit_in_place(EDITED);
	assert_int_equal(truncate(path, 4096), 0);
	close(open(path, O_WRONLY));
	play(rewrite, RUNNING OF_B);
	expect_file(RUNNING OF_B);
	expect_log("could not be read as text");
}

static void
a_symbolic_link_is_left_to_redis(void **state)
{
	assert_int_equal(rename(path, temp_path("target")), 0);
	assert_int_equal(symlink("target", path), 0);
	restart_keeper();
	expect_log("is a symbolic link");
	close(begin_writing(temp_path("target"), EDITED OF_A)); /* its end would go unseen */
	play(rewrite, RUNNING OF_B);
	expect_file(RUNNING OF_B);
	play(edit_in_place, EDITED OF_B);
	play(rewrite, RUNNING);
	expect_file(EDITED);
}

static void
a_second_keeper_is_refused(void **state)
{
	static struct edits_keeper second;

	assert_non_null(strstr(edits_keeper_open(&second, path) ?: "", "another"));
	edits_keeper_close(&second);
}

/* ---- attributes ---- */

static void
the_owner_and_the_mode_stay(void **state)
{
	struct stat before, after;

	play(edit_in_place, EDITED OF_A);
	assert_int_equal(chmod(path, 0460), 0);
	if (chown(path, 12, 34) == -1)
		print_message("# the owner is the test's own\n");
	assert_int_equal(stat(path, &before), 0);
	play(rewrite, RUNNING);
	expect_file(EDITED);
	assert_int_equal(stat(path, &after), 0);
	assert_int_equal(after.st_mode, before.st_mode);
	assert_true(after.st_uid == before.st_uid && after.st_gid == before.st_gid);
}

static void
extended_attributes_stay(void **state)
{
	char value[8] = "";

	if (setxattr(path, "user.origin", "ansible", 7, 0) == -1)
		LEAVE_OUT("the file system has no extended attributes");
	play(edit_in_place, EDITED OF_A);
	play(rewrite, RUNNING);
	assert_int_equal(getxattr(path, "user.origin", value, 7), 7);
	assert_string_equal(value, "ansible");
}

/* ---- a keeper that is late ---- */

static void
an_edit_in_place_is_kept_although_two_moves_came_first(void **state)
{
	edit_in_place(EDITED OF_A);
	rewrite(RUNNING);
	play(rewrite, RUNNING OF_B);
	expect_file(EDITED OF_B);
}

static void
an_older_edit_does_not_return_in_place_of_one_that_was_missed(void **state)
{
	play(edit_in_place, EDITED OF_A);
	edit_by_rename("requirepass third-secret\n" OF_A);
	play(rewrite, RUNNING OF_B);
	expect_file(RUNNING OF_B);
	expect_log("at the same moment");
}

static void
an_edit_after_the_rewrite_stays_and_waits(void **state)
{
	play(edit_in_place, EDITED OF_A);
	rewrite(RUNNING OF_B);
	play(edit_in_place, "timeout 5\n" OF_B);
	expect_file("timeout 5\n" OF_B);
	expect_log("changed again");
	play(rewrite, RUNNING);
	expect_file("timeout 5\n");
}

/* ---- races with the exchange ---- */

static void
move_to_c_at_first(int call)
{
	if (call == 1)
		rewrite(RUNNING OF_C);
}

static void
edit_at_first(int call)
{
	if (call == 1)
		edit_in_place("timeout 5\n" OF_B);
}

/* The second rewrite is the one that the keeper's correction runs into. */
static void
move_at_first_and_second(int call)
{
	if (call <= 2)
		rewrite(call == 1 ? RUNNING : RUNNING OF_C);
}

static void
a_change_at_any_step_prevails(void **state)
{
	step_hook **const steps[] = { &hook.at_sync, &hook.before_exchange, &hook.after_exchange };

	for (size_t i = 0; i < 2 * sizeof(steps) / sizeof(steps[0]); i++) {
		bool moves = i % 2 == 0;

		memset(&hook, 0, sizeof(hook));
		rewrite(RUNNING OF_A);
		restart_keeper();
		play(edit_in_place, EDITED OF_A);
		*steps[i / 2] = moves ? move_to_c_at_first : edit_at_first;
		play(rewrite, RUNNING OF_B);
		(void)edits_keeper_update(&keeper);
		expect_file(moves ? EDITED OF_C : "timeout 5\n" OF_B);
	}
}

static void
a_move_during_the_correction_prevails(void **state)
{
	play(edit_in_place, EDITED OF_A);
	hook.before_exchange = move_at_first_and_second;
	play(rewrite, RUNNING OF_B);
	expect_file(EDITED OF_C);
}

static void
die(int call)
{
	raise(SIGKILL);
}

static void
move_and_crash(void)
{
	pid_t child;

	play(edit_in_place, EDITED OF_A);
	rewrite(RUNNING OF_B);
	child = fork();
	if (child == 0)
		_exit(edits_keeper_update(&keeper));
	assert_int_equal(waitpid(child, NULL, 0), child);
	memset(&hook, 0, sizeof(hook));
}

static void
a_crash_before_the_exchange_leaves_the_version_of_redis(void **state)
{
	hook.before_exchange = die;
	move_and_crash();
	restart_keeper();
	expect_file(RUNNING OF_B);
}

static void
the_next_start_repairs_an_exchange_that_was_overtaken(void **state)
{
	hook.before_exchange = move_to_c_at_first;
	hook.after_exchange = die;
	move_and_crash();
	assert_string_equal(read_file(path), EDITED OF_B);
	restart_keeper();
	expect_file(RUNNING OF_C);
	expect_log("was killed");
}

static void
the_next_start_leaves_a_rewrite_that_came_after_the_crash(void **state)
{
	hook.after_exchange = die;
	move_and_crash();
	rewrite(RUNNING OF_C);
	restart_keeper();
	expect_file(RUNNING OF_C);
	assert_int_equal(hook.exchanges, 0);
}

static void
after_an_error_the_version_of_redis_stands(void **state)
{
	play(edit_in_place, EDITED OF_A);
	hook.sync_error = EIO;
	play(rewrite, RUNNING OF_B);
	expect_file(RUNNING OF_B);
	expect_log(strerror(EIO));
	play(edit_in_place, EDITED OF_B);
	hook.sync_error = 0;
	hook.exchange_error = EINVAL;
	play(rewrite, RUNNING);
	expect_file(RUNNING);
	expect_log("does not exchange");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_edit_of_any_kind_outlasts_several_moves),
		TEST(nothing_is_written_or_logged_while_no_edit_waits),
		TEST(a_rewrite_that_is_no_move_stands_and_ends_the_wait),
		TEST(a_rewrite_of_the_operator_stands_whatever_its_priority),
		TEST(every_spelling_of_a_role_is_replaced_and_all_other_bytes_stay),
		TEST(a_file_that_is_cut_short_is_not_put_back),
		TEST(an_edit_is_kept_in_a_file_without_a_final_newline),
		TEST(a_file_that_is_still_being_written_is_not_put_back),
		TEST(a_file_with_a_nul_is_not_put_back),
		TEST(a_symbolic_link_is_left_to_redis),
		TEST(a_second_keeper_is_refused),
		TEST(the_owner_and_the_mode_stay),
		TEST(extended_attributes_stay),
		TEST(an_edit_in_place_is_kept_although_two_moves_came_first),
		TEST(an_older_edit_does_not_return_in_place_of_one_that_was_missed),
		TEST(an_edit_after_the_rewrite_stays_and_waits),
		TEST(a_change_at_any_step_prevails),
		TEST(a_move_during_the_correction_prevails),
		TEST(a_crash_before_the_exchange_leaves_the_version_of_redis),
		TEST(the_next_start_repairs_an_exchange_that_was_overtaken),
		TEST(the_next_start_leaves_a_rewrite_that_came_after_the_crash),
		TEST(after_an_error_the_version_of_redis_stands),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
