/* SPDX-License-Identifier: BSD-2-Clause */
/* Notify scripts are run for real, as "nobody" when the tests are run by root. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>
#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "os/log.h"
#include "os/log_sink.h"
#include "os/script.h"

static char dir[64], out_path[96];
static struct ev_loop *loop;

static void
too_long(struct ev_loop *l, ev_timer *w, int revents)
{
	fail_msg("gave up waiting for the scripts");
}

/* Until nothing runs and nothing waits; the guard only ends a test that hangs. */
static void
wait_for_idle(void)
{
	ev_timer guard;

	ev_timer_init(&guard, too_long, 600, 0);
	ev_timer_start(loop, &guard);
	while (!script_idle())
		ev_run(loop, EVRUN_ONCE);
	ev_timer_stop(loop, &guard);
}

static const char *
in_dir(const char *name)
{
	static char path[4][128];
	static int turn;

	turn = (turn + 1) % 4;
	snprintf(path[turn], sizeof(path[turn]), "%s/%s", dir, name);
	return path[turn];
}

/* A shell script in which $D is the directory and `say` appends a line to what output() returns. */
static const char *
write_script(const char *name, const char *body)
{
	const char *path = in_dir(name);
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fprintf(f, "#!/bin/sh\nD=%s\nsay() { echo \"$*\" >>$D/out; }\n%s\n", dir, body);
	fclose(f);
	assert_int_equal(chmod(path, 0755), 0);
	return path;
}

static const char *
output(void)
{
	static char text[16384];
	FILE *f = fopen(out_path, "r");
	size_t n;

	assert_non_null(f);
	n = fread(text, 1, sizeof(text) - 1, f);
	text[n] = '\0';
	fclose(f);
	return text;
}

static int
setup(void **state)
{
	const char *why;

	strcpy(dir, "/tmp/svipd-script.XXXXXX");
	assert_non_null(mkdtemp(dir));
	chmod(dir, 0755);
	snprintf(out_path, sizeof(out_path), "%s/out", dir);
	fclose(fopen(out_path, "w"));
	chmod(out_path, 0666);
	setenv("SECRET_OF_THE_DAEMON", "1", 1);
	log_init(false, SET_LOG_ERROR);
	if (!script_start(geteuid() == 0 ? "nobody" : NULL, &why))
		fail_msg("%s", why);
	loop = ev_default_loop(0);
	script_init(loop, 30000);
	return 0;
}

static int
teardown(void **state)
{
	char command[128];

	script_fini();
	snprintf(command, sizeof(command), "rm -r %s", dir);
	return system(command);
}

static struct set_scripts
only_notify(const char *path)
{
	struct set_scripts s = { .any = "" };

	snprintf(s.any, sizeof(s.any), "%s", path);
	return s;
}

static void
tell(const struct set_scripts *s, const char *instance, const char *word)
{
	struct script_news news = { instance, word, "", "", 0, "", "", "", "", NULL, NULL };

	script_tell(s, &news);
}

static void
both_scripts_run_in_order_with_keepalived_arguments(void **state)
{
	struct set_scripts s = only_notify(write_script("any", "say any $*"));

	strcpy(s.master, write_script("master", "say master $*"));
	strcpy(s.backup, write_script("backup", "say backup $*"));
	strcpy(s.fault, write_script("fault", "say fault $*"));
	tell(&s, "cache", "BACKUP");
	tell(&s, "cache", "MASTER");
	tell(&s, "cache", "FAULT");
	tell(&s, "cache", "STOP");
	wait_for_idle();
	assert_string_equal(output(),
	    "backup INSTANCE cache BACKUP 100\nany INSTANCE cache BACKUP 100\n"
	    "master INSTANCE cache MASTER 100\nany INSTANCE cache MASTER 100\n"
	    "fault INSTANCE cache FAULT 100\nany INSTANCE cache FAULT 100\n"
	    "any INSTANCE cache STOP 100\n");
	assert_int_equal(script_counts()->done, 7);
}

/* As keepalived calls them: what is for one state gets its own arguments alone. */
static void
a_script_may_have_arguments_of_its_own(void **state)
{
	static const char *const own[] = { "master", "'two words'  \"and 'three' more\"",
		"it\\'s\\ one ''" };
	struct set_scripts s = { .any = "" };
	const char *path = write_script("with", "say $#; for a; do say \"$a\"; done");

	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
		snprintf(s.master, sizeof(s.master), "%s %s", path, own[i]);
		tell(&s, "cache", "MASTER");
	}
	snprintf(s.fault, sizeof(s.fault), "%s ", path);
	tell(&s, "cache", "FAULT");
	snprintf(s.any, sizeof(s.any), "%s cache2", path);
	tell(&s, "cache", "BACKUP");
	wait_for_idle();
	assert_string_equal(output(), "1\nmaster\n2\ntwo words\nand 'three' more\n2\nit's one\n\n"
	                              "4\nINSTANCE\ncache\nFAULT\n100\n"
	                              "5\ncache2\nINSTANCE\ncache\nBACKUP\n100\n");
}

static void
a_name_with_blanks_is_one_as_long_as_there_is_such_a_file(void **state)
{
	struct set_scripts s = only_notify(write_script("a b", "say blank $#"));

	write_script("a", "say a $#");
	tell(&s, "cache", "MASTER");
	wait_for_idle();
	unlink(s.any);
	tell(&s, "cache", "MASTER");
	strcat(s.any, "'");
	tell(&s, "cache", "MASTER");
	wait_for_idle();
	assert_string_equal(output(), "blank 4\na 5\n");
	assert_int_equal(script_counts()->failed, 1);
}

static void
a_script_sees_svipd_variables_and_nothing_else(void **state)
{
	struct set_scripts s =
	    only_notify(write_script("env", "env | grep -vE '^(_|PWD|OLDPWD|SHLVL)=' | "
	                                    "sort >>$D/out"));
	struct script_news news = { "cache", "MASTER", "master", "all-yielded", 42,
		"10.0.0.11:6379", "10.0.0.12:6379", "10.0.0.50/32 2001:db8::50/128", "eth0", NULL,
		NULL };

	script_tell(&s, &news);
	wait_for_idle();
	assert_string_equal(output(),
	    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"
	    "SVIPD_ADDRESSES=10.0.0.50/32 2001:db8::50/128\n"
	    "SVIPD_EPOCH=42\n"
	    "SVIPD_INSTANCE=cache\n"
	    "SVIPD_INTERFACE=eth0\n"
	    "SVIPD_LOST_BYTES=\n"
	    "SVIPD_LOST_MS=\n"
	    "SVIPD_MASTER=10.0.0.11:6379\n"
	    "SVIPD_PREVIOUS_MASTER=10.0.0.12:6379\n"
	    "SVIPD_REASON=all-yielded\n"
	    "SVIPD_STATE=master\n");
}

static void
a_script_has_no_capability_no_descriptor_no_root(void **state)
{
	/* dash reads the script itself through descriptor 10, bash through 255. */
	struct set_scripts s = only_notify(write_script("status",
	    "grep -E '^(Cap(Inh|Prm|Eff|Amb)|NoNewPrivs)' /proc/self/status | tr -d '\\t' >>$D/out\n"
	    "for f in /proc/$$/fd/*; do\n"
	    "case ${f##*/} in 0|1|2|10|255) ;; *) [ ! -e $f ] || say open ${f##*/} ;; esac; done\n"
	    "[ $(id -u) != 0 ] || say root"));
	int kept = open("/dev/null", O_RDONLY); /* without O_CLOEXEC, as a library may do */

	tell(&s, "cache", "MASTER");
	wait_for_idle();
	close(kept);
	assert_string_equal(output(),
	    "CapInh:0000000000000000\nCapPrm:0000000000000000\n"
	    "CapEff:0000000000000000\nCapAmb:0000000000000000\nNoNewPrivs:1\n");
}

static void
one_runs_at_a_time(void **state)
{
	struct set_scripts s = only_notify(write_script(
	    "one", "mkdir $D/lock/held || say overlap; sleep 0.05; rmdir $D/lock/held; say $2"));

	mkdir(in_dir("lock"), 0777);
	chmod(in_dir("lock"), 0777);
	tell(&s, "a", "MASTER");
	tell(&s, "b", "MASTER");
	tell(&s, "c", "MASTER");
	wait_for_idle();
	assert_string_equal(output(), "a\nb\nc\n");
}

static void
exit_statuses_are_counted(void **state)
{
	struct set_scripts s = only_notify(write_script("fails", "echo told; exit 3"));
	struct set_scripts killed = only_notify(write_script("killed", "kill -9 $$"));
	struct set_scripts absent = only_notify(in_dir("absent"));

	tell(&s, "a", "MASTER");
	tell(&killed, "a", "MASTER");
	tell(&absent, "a", "MASTER");
	wait_for_idle();
	assert_int_equal(script_counts()->failed, 3);
	assert_int_equal(script_counts()->done, 0);
}

static void
a_slow_script_is_stopped_with_its_children_and_the_next_one_runs(void **state)
{
	struct set_scripts slow =
	    only_notify(write_script("slow", "say begins\n(sleep 1000; say late) &\n"
	                                     "echo $! >$D/out.pid\nwait"));
	/* Dead is dead, reaped or not; the kernel may take a moment. */
	struct set_scripts next = only_notify(write_script("next",
	    "say next\n"
	    "while grep -q '^State:.[^ZX]' /proc/$(cat $D/out.pid)/status; do sleep 0.1; done"));

	struct stat st = { .st_size = 0 };
	int runs = 0;

	/* Twice as long for one that was stopped before it had its child. */
	for (int ms = 300; st.st_size == 0 && ms < 20000; ms *= 2, runs++) {
		fclose(fopen(out_path, "w"));
		fclose(fopen(in_dir("out.pid"), "w"));
		chmod(in_dir("out.pid"), 0666);
		script_timeout(ms);
		tell(&slow, "a", "MASTER");
		script_timeout(30000); /* for runs that begin from now on */
		tell(&next, "a", "BACKUP");
		wait_for_idle();
		assert_int_equal(stat(in_dir("out.pid"), &st), 0);
	}
	assert_string_equal(output(), "begins\nnext\n");
	assert_int_equal(script_counts()->timed_out, runs);
}

static void
a_script_that_ignores_sigterm_is_killed(void **state)
{
	struct set_scripts s =
	    only_notify(write_script("deaf", "trap 'say heard' TERM; while :; do sleep 0.1; done"));

	int runs = 0;

	/* Twice as long for one that was stopped before its trap. */
	for (int ms = 300; strcmp(output(), "heard\n") != 0 && ms < 20000; ms *= 2, runs++) {
		fclose(fopen(out_path, "w"));
		script_timeout(ms);
		tell(&s, "a", "MASTER");
		wait_for_idle();
	}
	assert_string_equal(output(), "heard\n");
	assert_int_equal(script_counts()->timed_out, runs);
}

/* Blocks the first run until release(), so that the queue fills. */
static struct set_scripts
blocking(void)
{
	char command[128];

	snprintf(command, sizeof(command), "mkfifo -m 666 %s/gate", dir);
	assert_int_equal(system(command), 0);
	return only_notify(write_script("gated", "[ $2 != gate ] || read x <$D/gate; say $2 $3"));
}

static void
release(void)
{
	FILE *f = fopen(in_dir("gate"), "w");

	assert_non_null(f);
	fputs("go\n", f);
	fclose(f);
}

static void
a_full_queue_drops_the_oldest_news_and_keeps_the_newest(void **state)
{
	struct set_scripts s = blocking();
	const char *end;

	tell(&s, "gate", "MASTER");
	tell(&s, "quiet", "FAULT");
	for (int i = 0; i < 200; i++)
		tell(&s, "flapping", i % 2 == 0 ? "MASTER" : "BACKUP");
	assert_int_equal(script_counts()->dropped, 201 - SCRIPT_BACKLOG);
	release();
	wait_for_idle();
	assert_int_equal(script_counts()->done, 1 + SCRIPT_BACKLOG);
	assert_non_null(strstr(output(), "quiet FAULT\n"));
	end = output() + strlen(output()) - strlen("flapping BACKUP\n");
	assert_string_equal(end, "flapping BACKUP\n");
}

static void
many_instances_at_once_lose_nothing(void **state)
{
	struct set_scripts s = blocking();
	char name[16];

	tell(&s, "gate", "MASTER");
	for (int i = 0; i < 2 * SCRIPT_BACKLOG; i++) {
		snprintf(name, sizeof(name), "i%d", i);
		tell(&s, name, "BACKUP");
	}
	release();
	wait_for_idle();
	assert_int_equal(script_counts()->dropped, 0);
	assert_int_equal(script_counts()->done, 1 + 2 * SCRIPT_BACKLOG);
}

static void
a_script_that_others_may_write_is_refused(void **state)
{
	struct set_scripts s = only_notify(write_script("loose", "say ran"));

	chmod(s.any, 0775);
	tell(&s, "a", "MASTER");
	wait_for_idle();
	chmod(s.any, 0755);
	chmod(dir, 0777);
	tell(&s, "a", "MASTER");
	wait_for_idle();
	chmod(dir, 0755);
	assert_string_equal(output(), "");
	assert_int_equal(script_counts()->failed, 2);
}

static void
much_output_neither_blocks_nor_breaks(void **state)
{
	struct set_scripts s =
	    only_notify(write_script("loud", "head -c 1000000 /dev/zero; say done"));

	tell(&s, "a", "MASTER");
	wait_for_idle();
	assert_string_equal(output(), "done\n");
}

/* What the log is told; none of it twice. */
static const char *
logged(int fd)
{
	static char text[8192];
	size_t len = 0;
	ssize_t n;

	while ((n = recv(fd, text + len, sizeof(text) - 1 - len, MSG_DONTWAIT)) > 0)
		len += (size_t)n;
	text[len] = '\0';
	return text;
}

static void
the_log_says_how_a_script_gets_what_its_unit_keeps_from_it(void **state)
{
	static const struct {
		const char *said, *line;
	} cases[] = {
		{ "/x/y.sh: 3: cannot create /var/lib/x/state: Read-only file system",
		    "ReadWritePaths=/var/lib/x\n" },
		{ "touch: cannot touch '/state': Read-only file system", "ReadWritePaths=/\n" },
		{ "OSError: [Errno 30] Read-only file system: '/srv/a/b'",
		    "ReadWritePaths=/srv/a\n" },
		{ "cannot create state: Read-only file system", "ReadWritePaths=FOLDER\n" },
		{ "sudo: The \"no new privileges\" flag is set", "'svipctl events'\n" },
	};
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
	struct set_scripts s;
	char body[256];

	strcpy(at.sun_path, in_dir("log"));
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	log_sink_open(LOG_SINK_JOURNAL, at.sun_path);
	log_level(SET_LOG_INFO);
	setenv("INVOCATION_ID", "1", 1);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(body, sizeof(body), "cat <<'E'\n%s\nE", cases[i].said);
		s = only_notify(write_script("says", body));
		tell(&s, "cache", "MASTER");
		wait_for_idle();
		assert_non_null(strstr(logged(fd), cases[i].line));
	}
	unsetenv("INVOCATION_ID");
	log_sink_open(LOG_SINK_STDERR, NULL);
	close(fd);
}

static void
an_unknown_user_is_an_error(void **state)
{
	const char *why;

	assert_false(script_start("no-such-user-here", &why));
	assert_string_equal(why, "script-user: user \"no-such-user-here\" does not exist");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static int
call(const char *program, svip_ms limit_ms)
{
	struct script_news news = { "cache", "attach", "master", "", 0, "", "", "", "", NULL,
		NULL };
	int fd = script_call(program, "10.0.0.50", &news, limit_ms);

	assert_true(fd >= 0);
	return fd;
}

static void
assert_outcome(int fd, int status, const char *line)
{
	struct script_outcome out;
	int ready;

	/* The helper process of an earlier test may end only now, and libev catches SIGCHLD. */
	do
		ready = poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 60000);
	while (ready == -1 && errno == EINTR);
	assert_int_equal(ready, 1);
	script_call_end(fd, &out);
	assert_string_equal(out.line, line);
	assert_int_equal(out.status, status);
}

static void
a_call_returns_its_status_and_its_last_line(void **state)
{
	assert_outcome(
	    call(write_script("a", "seq 9000; echo $* $SVIPD_STATE; echo; exit 1"), 30000), 1,
	    "attach 10.0.0.50 master");
	assert_outcome(call(write_script("a", "exit 7"), 30000), 7, "exit status 7");
	assert_outcome(call(write_script("a", "exec sleep 600"), 100), SCRIPT_KILLED, "timed out");
	assert_outcome(call(in_dir("missing"), 30000), SCRIPT_NOT_RUN, "not run: does not exist");
}

static void
calls_wait_neither_for_notify_scripts_nor_for_each_other(void **state)
{
	struct set_scripts s = only_notify(
	    write_script("any", "until [ -s $D/out ]; do sleep 0.05; done; say notify"));
	int slow;

	tell(&s, "cache", "MASTER");
	slow = call(write_script("slow", "exec sleep 600"), 600000);
	assert_outcome(call(write_script("quick", "say call"), 30000), 0, "");
	wait_for_idle();
	assert_string_equal(output(), "call\nnotify\n");
	script_call_kill(slow);
	assert_outcome(slow, SCRIPT_KILLED, "killed by signal 9");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(both_scripts_run_in_order_with_keepalived_arguments),
		TEST(a_script_may_have_arguments_of_its_own),
		TEST(a_name_with_blanks_is_one_as_long_as_there_is_such_a_file),
		TEST(a_script_sees_svipd_variables_and_nothing_else),
		TEST(a_script_has_no_capability_no_descriptor_no_root),
		TEST(one_runs_at_a_time),
		TEST(a_call_returns_its_status_and_its_last_line),
		TEST(calls_wait_neither_for_notify_scripts_nor_for_each_other),
		TEST(exit_statuses_are_counted),
		TEST(a_slow_script_is_stopped_with_its_children_and_the_next_one_runs),
		TEST(a_script_that_ignores_sigterm_is_killed),
		TEST(a_full_queue_drops_the_oldest_news_and_keeps_the_newest),
		TEST(many_instances_at_once_lose_nothing),
		TEST(a_script_that_others_may_write_is_refused),
		TEST(much_output_neither_blocks_nor_breaks),
		TEST(the_log_says_how_a_script_gets_what_its_unit_keeps_from_it),
		cmocka_unit_test(an_unknown_user_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
