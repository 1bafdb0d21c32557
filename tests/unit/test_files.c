/* SPDX-License-Identifier: BSD-2-Clause */
/* The configuration's files on a real disk: what takes whose place, what is refused, and what a
 * message may say. */
#define _GNU_SOURCE /* memmem */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "conf/conf.h"
#include "conf_temp.h"
#include "control/files.h"
#include "leave_out.h"

static struct lock *lock;
static struct settings *started;
static const char *said;

/* This host is the one of conf_temp.h. */
struct settings *
host_load(const char *file, const struct settings *known, struct conf_report *r)
{
	return conf_load(file, &host, r);
}

static struct conf_header
version_of(const char *text)
{
	struct conf_header v;

	conf_header_read(text, strlen(text), &v);
	return v;
}

/* With its first line, of that serial. Overwritten by the next call. */
static const char *
versioned(const char *text, uint64_t serial)
{
	static char all[65536];
	char *t = temp_text(text);
	struct conf_header v = version_of(t);

	conf_header_line(all, &v, serial, NULL, "");
	strcat(all, t);
	free(t);
	return all;
}

/* "": there is no such file. */
static const char *
content(const char *name)
{
	static char text[2][65536];
	static int next;
	char *t = text[next++ % 2];
	FILE *f = fopen(temp_path(name), "r");

	t[0] = '\0';
	if (f != NULL) {
		t[fread(t, 1, sizeof(text[0]) - 1, f)] = '\0';
		fclose(f);
	}
	return t;
}

static void
assert_said(const char *part)
{
	if (strstr(said, part) == NULL)
		fail_msg("\"%s\" is not in:\n%s", part, said);
}

static bool
stage(const char *text)
{
	return files_stage(text, strlen(text), &said);
}

static bool
commit(const char *text, const char *before)
{
	return files_commit(version_of(text).digest, before, &said);
}

/* Each test begins with a file that is in force, and nothing beside it. */
static int
begin(void **state)
{
	static const char *const beside[] = { "new", "old", "old~", "before", "next", "inforce",
		"sentinels" };
	char name[32];

	for (size_t i = 0; i < sizeof(beside) / sizeof(beside[0]); i++) {
		snprintf(name, sizeof(name), "svipd.conf.%s", beside[i]);
		remove(temp_path(name));
	}
	settings_free(started);
	started = load_ok(BASE_TEXT);
	files_init(started, lock);
	return 0;
}

static int
make(void **state)
{
	lock = mmap(NULL, sizeof(*lock), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (lock == MAP_FAILED)
		return -1;
	lock_init(lock);
	signal(SIGXFSZ, SIG_IGN);
	return temp_make(state);
}

static int
end(void **state)
{
	settings_free(started);
	return temp_remove(state);
}

/* ---- a text from another node ---- */

static void
what_is_staged_takes_the_files_place(void **state)
{
	char *old = strdup(content("svipd.conf")), *new = strdup(versioned(BASE_TEXT "# new\n", 7));
	struct stat st;

	assert_int_equal(chmod(temp_path("svipd.conf"), 0640), 0);
	assert_true(stage(new));
	assert_string_equal(files_path(FILES_NEW), temp_path("svipd.conf.new"));
	assert_string_equal(content("svipd.conf.new"), new);
	assert_string_equal(content("svipd.conf"), old);
	assert_true(commit(new, NULL));
	assert_string_equal(said, "");
	assert_string_equal(content("svipd.conf"), new);
	assert_string_equal(content("svipd.conf.old"), old);
	assert_string_equal(content("svipd.conf.new"), "");
	assert_string_equal(content("svipd.conf.before"), "");
	assert_int_equal(stat(temp_path("svipd.conf"), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0640);
	free(new);
	new = strdup(
	    versioned(BASE_TEXT "# new\n", 8)); /* once more: nobody would want to take that back */
	assert_true(stage(new));
	assert_true(commit(new, NULL));
	assert_string_equal(content("svipd.conf"), new);
	assert_string_equal(content("svipd.conf.old"), old);
	free(new);
	/* It was edited in place, so what it replaces is lost, and .old is older than that. */
	assert_true(asprintf(&new, "%s# in place\n", content("svipd.conf")) > 0);
	temp_write("svipd.conf", new, strlen(new), 0644);
	free(new);
	new = strdup(versioned(BASE_TEXT "# new\n# in place\n", 9));
	assert_true(stage(new));
	assert_true(commit(new, NULL));
	assert_string_equal(content("svipd.conf"), new);
	assert_string_equal(content("svipd.conf.old"), "");
	free(new);
	free(old);
}

static void
what_is_discarded_is_gone(void **state)
{
	const char *new = versioned(BASE_TEXT "# new\n", 7);

	assert_true(stage(new));
	assert_true(files_discard(&said));
	assert_string_equal(content("svipd.conf.new"), "");
	assert_true(files_discard(&said));
	assert_false(commit(new, NULL));
}

static void
another_text_than_was_staged_is_not_committed(void **state)
{
	char *old = strdup(content("svipd.conf"));

	assert_true(stage(versioned(BASE_TEXT "# new\n", 7)));
	assert_false(commit(versioned(BASE_TEXT "# newer\n", 7), NULL));
	assert_said("is not the file that was staged");
	assert_string_equal(content("svipd.conf"), old);
	assert_string_equal(content("svipd.conf.old"), "");
	free(old);
}

static void
faults_are_told_in_the_files_own_name_and_no_word_of_others(void **state)
{
	static const struct {
		const char *text, *told;
	} cases[] = {
		{ BASE_TEXT "colour = red\n", "/svipd.conf:10: colour: unknown key" },
		{ BASE_TEXT "include = \"/DIR/secret\"\n",
		    "/secret:1: error not shown, as the file may be secret; to see it, put a copy of the new file in the same directory as the old one on this host, and run svipd -t -f COPY" },
		{ BASE_TEXT "user = daemon\n",
		    "user: can only be changed in the file on each host" },
		{ BASE_TEXT "script-user = daemon\n",
		    "script-user: can only be changed in the file" },
		{ BASE_TEXT "fence = nftables\n",
		    "then run on one host at a time: systemctl restart svipd" },
	};
	char *old = strdup(content("svipd.conf"));

	temp_write("secret", "SECRET\n", 7, 0600);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_false(stage(versioned(cases[i].text, 7)));
		assert_said(cases[i].told);
		assert_null(strstr(said, "SECRET"));
		assert_null(strstr(said, "svipd.conf.new"));
		assert_string_equal(content("svipd.conf.new"), "");
	}
	assert_string_equal(content("svipd.conf"), old);
	free(old);
}

static void
a_disk_that_does_not_take_it_is_told(void **state)
{
	const struct rlimit small = { 64, RLIM_INFINITY }, any = { RLIM_INFINITY, RLIM_INFINITY };
	const char *new = versioned(BASE_TEXT "# new\n", 7);

	assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
	assert_false(stage(new));
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &any), 0);
	assert_said("svipd.conf.new.new: can't be written: File too large");
	assert_string_equal(content("svipd.conf.new"), "");
	assert_int_equal(mkdir(temp_path("svipd.conf.new"), 0700), 0);
	assert_false(stage(new));
	assert_said("svipd.conf.new: was not created by svipd");
}

static void
an_administrators_copy_is_never_lost(void **state)
{
	char *new = strdup(versioned(BASE_TEXT "# new\n", 7)), *edited;
	glob_t found;
	const char *const copies[] = { BASE_TEXT "# mine\n", "no configuration\n", NULL };

	assert_true(asprintf(&edited, "%s# mine\n", new) > 0);
	for (size_t i = 0; i < sizeof(copies) / sizeof(copies[0]); i++) {
		const char *copy = copies[i] != NULL ? copies[i] : edited;

		temp_write("svipd.conf.new", copy, strlen(copy), 0600);
		assert_false(stage(new));
		assert_said("rename it");
		assert_true(files_discard(&said));
		assert_string_equal(content("svipd.conf.new"), copy);
	}
	files_make_room(); /* for what others have decided */
	assert_string_equal(content("svipd.conf.new"), "");
	assert_int_equal(glob(temp_path("svipd.conf.new.*"), 0, NULL, &found), 0);
	assert_string_equal(content(strrchr(found.gl_pathv[0], '/') + 1), edited);
	globfree(&found);
	assert_true(stage(new));
	free(edited);
	free(new);
}

static void
a_link_is_followed_but_not_to_where_its_user_may_not_write(void **state)
{
	char *old = strdup(content("svipd.conf")), *new = strdup(versioned(BASE_TEXT "# new\n", 7));
	struct stat st;

	assert_int_equal(mkdir(temp_path("else"), 0755), 0);
	assert_int_equal(rename(temp_path("svipd.conf"), temp_path("else/real")), 0);
	assert_int_equal(symlink("else/real", temp_path("svipd.conf")), 0);
	if (geteuid() == 0) { /* as the service's user */
		assert_int_equal(chmod(temp_dir, 0755), 0);
		assert_int_equal(seteuid(65534), 0);
		assert_false(stage(new));
		assert_int_equal(seteuid(0), 0);
		assert_said(
		    "else/real.new.new: can't be created: Permission denied (svipd's user needs write "
		    "permission on the directory)");
		assert_string_equal(content("else/real"), old);
	}
	assert_true(stage(new));
	assert_true(commit(new, NULL));
	assert_int_equal(lstat(temp_path("svipd.conf"), &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	assert_string_equal(content("else/real"), new);
	assert_string_equal(content("else/real.old"), old);
	free(old);
	free(new);
}

static void
a_file_that_is_gone_is_told(void **state)
{
	size_t len;

	assert_int_equal(unlink(temp_path("svipd.conf")), 0);
	assert_null(files_read(&len));
	assert_string_equal(files_path(FILES_CONF), "");
	assert_false(stage(versioned(BASE_TEXT, 7)));
	assert_said("svipd.conf: No such file or directory");
	assert_false(files_discard(&said));
}

/* ---- what is in force ---- */

static void
two_are_in_force_until_it_is_settled(void **state)
{
	char *old = strdup(content("svipd.conf")),
	     *new = strdup(versioned(BASE_TEXT "lease = 4s\n", 7));
	struct settings *next;

	assert_true(files_store(STORE_INFORCE, old, strlen(old), &said));
	assert_true(stage(new));
	assert_false(commit(new, "rubbish")); /* a start would refuse it */
	assert_string_equal(content("svipd.conf"), old);
	assert_string_equal(content("svipd.conf.before"), "");
	assert_true(commit(new, old));
	assert_string_equal(content("svipd.conf"), new);
	assert_string_equal(content("svipd.conf.before"), old);
	assert_string_equal(content("svipd.conf.inforce"), "");
	next = host_load(temp_path("svipd.conf.next"), NULL, &report);
	assert_non_null(next);
	assert_int_equal(next->serial, 7);
	assert_int_equal(next->lease_ms, 4000);
	settings_free(next);
	assert_true(files_store(STORE_SETTLE, new, strlen(new), &said));
	assert_string_equal(content("svipd.conf.inforce"), new);
	assert_string_equal(content("svipd.conf.before"), "");
	assert_string_equal(content("svipd.conf.next"), "");
	assert_true(files_store(STORE_BEGIN, "next", 4, &said)); /* with a file that was pushed */
	assert_string_equal(content("svipd.conf.before"), new);
	assert_string_equal(content("svipd.conf.next"), "next");
	assert_string_equal(content("svipd.conf.inforce"), "");
	assert_false(files_store(STORE_BEGIN, "next", 4, &said));
	assert_true(files_store(STORE_SENTINELS, "a b\n", 4, &said));
	assert_string_equal(content("svipd.conf.sentinels"), "a b\n");
	free(old);
	free(new);
}

static void
keys_take_the_place_of_keys_alone(void **state)
{
	static const char both[] = KEY_2 " # key 2\n" KEY_1 " # key 1\n";
	struct stat st;

	assert_true(files_keys(both, &said));
	assert_string_equal(content("key"), both);
	assert_int_equal(stat(temp_path("key"), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
	temp_write("key", KEY_1 "\n", strlen(KEY_1) + 1, 0600);
}

/* ---- several processes ---- */

static void
who_is_killed_has_the_lock_no_longer(void **state)
{
	int fd[2];
	pid_t pid;
	char c;

	LEAVE_OUT_IF_EMULATED("has no robust mutexes");
	assert_int_equal(pipe(fd), 0);
	pid = fork();
	assert_int_not_equal(pid, -1);
	if (pid == 0) {
		files_lock();
		_exit(write(fd[1], "", 1) != 1 || pause());
	}
	assert_int_equal(read(fd[0], &c, 1), 1);
	assert_false(lock_try(lock));
	kill(pid, SIGKILL);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	files_lock();
	assert_true(files_discard(&said));
	files_unlock();
	close(fd[0]);
	close(fd[1]);
}

/* Otherwise it could be written to the old directory after the others have left it. */
static void
the_history_waits_while_the_state_files_move(void **state)
{
	int status;
	pid_t pid;

	assert_true(files_store(STORE_SENTINELS, "ids", 3, &said));
	assert_int_equal(mkdir(temp_path("state"), 0700), 0);
	settings_free(started);
	started = load_ok("state-directory = \"/DIR/state\"\n" BASE_TEXT);
	files_init(started, lock);

	files_lock();
	pid = fork();
	assert_int_not_equal(pid, -1);
	if (pid == 0)
		_exit(!files_history("moves", &said));
	usleep(200000);
	assert_string_equal(content("svipd.conf.history"), "");
	assert_true(files_store(STORE_SENTINELS, "ids", 3, &said));
	files_unlock();

	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	assert_string_equal(content("state/svipd.conf.history"), "moves");
	assert_string_equal(content("svipd.conf.history"), "");
}

/* Each FILE.sentinels is whole, and of the one whose FILE.inforce it is. */
static void
of_several_at_once_each_waits_for_the_others(void **state)
{
	char text[1000];

	for (char c = 'a'; c < 'e'; c++) {
		if (fork() != 0)
			continue;
		memset(text, c, sizeof(text));
		for (int i = 0; i < 20; i++) {
			files_lock();
			if (!files_store(STORE_SENTINELS, text, sizeof(text), &said) ||
			    !files_store(STORE_INFORCE, text, sizeof(text), &said) ||
			    memcmp(content("svipd.conf.sentinels"), text, sizeof(text)) != 0)
				_exit(1);
			files_unlock();
		}
		_exit(0);
	}
	for (int i = 0, status; i < 4; i++) {
		assert_int_not_equal(wait(&status), -1);
		assert_int_equal(status, 0);
	}
	assert_int_equal(strlen(content("svipd.conf.sentinels")), sizeof(text));
	assert_string_equal(content("svipd.conf.sentinels"), content("svipd.conf.inforce"));
}

static void
nobody_goes_back_behind_a_file_that_was_put_there(void **state)
{
	char *put = temp_text(BASE_TEXT "# put\n"),
	     *new = strdup(versioned(BASE_TEXT "# new\n", 7));

	assert_true(stage(new));
	assert_true(commit(new, NULL));
	temp_write("svipd.conf", put, strlen(put), 0644);
	free(new);
	new = strdup(versioned(BASE_TEXT "# put\n", 8));
	assert_true(stage(new));
	assert_true(commit(new, NULL));
	assert_string_equal(content("svipd.conf.old"), "");
	free(new);
	free(put);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(what_is_staged_takes_the_files_place, begin),
		cmocka_unit_test_setup(nobody_goes_back_behind_a_file_that_was_put_there, begin),
		cmocka_unit_test_setup(what_is_discarded_is_gone, begin),
		cmocka_unit_test_setup(another_text_than_was_staged_is_not_committed, begin),
		cmocka_unit_test_setup(
		    faults_are_told_in_the_files_own_name_and_no_word_of_others, begin),
		cmocka_unit_test_setup(a_disk_that_does_not_take_it_is_told, begin),
		cmocka_unit_test_setup(an_administrators_copy_is_never_lost, begin),
		cmocka_unit_test_setup(
		    a_link_is_followed_but_not_to_where_its_user_may_not_write, begin),
		cmocka_unit_test_setup(a_file_that_is_gone_is_told, begin),
		cmocka_unit_test_setup(two_are_in_force_until_it_is_settled, begin),
		cmocka_unit_test_setup(keys_take_the_place_of_keys_alone, begin),
		cmocka_unit_test_setup(who_is_killed_has_the_lock_no_longer, begin),
		cmocka_unit_test_setup(of_several_at_once_each_waits_for_the_others, begin),
		cmocka_unit_test_setup(the_history_waits_while_the_state_files_move, begin),
	};

	return cmocka_run_group_tests(tests, make, end);
}
