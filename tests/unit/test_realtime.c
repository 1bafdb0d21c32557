/* SPDX-License-Identifier: BSD-2-Clause */
/* Work without end is no runaway, and a runaway is ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "leave_out.h"
#include "os/clock.h"
#include "os/realtime.h"

enum { LIMIT_MS = 4 * REALTIME_LOOK_MS, WORK_MS = 2 * LIMIT_MS };

/* Returns how a process ended that was busy in real time all along; -1: it can't have that. */
static int
work(bool turns)
{
	struct rlimit limit = { LIMIT_MS * 1000, LIMIT_MS * 1000 };
	int status;
	pid_t pid = fork();

	assert_int_not_equal(pid, -1);
	if (pid == 0) {
		struct realtime got;
		uint64_t end;

		realtime_init(&got);
		if (got.schedule != 0 || setrlimit(RLIMIT_RTTIME, &limit) == -1)
			_exit(1);
		for (end = clock_work_us() + 1000 * WORK_MS; clock_work_us() < end;)
			if (turns)
				realtime_turn(clock_ms());
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) && WEXITSTATUS(status) == 1 ? -1 : status;
}

static void
test_a_busy_loop_goes_on_and_a_runaway_is_ended(void **state)
{
	int status = work(true);

	if (status == -1)
		LEAVE_OUT_FOR_PRIVILEGE("real-time scheduling");
	assert_int_equal(status, 0);
	status = work(false);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static void
test_all_descriptors_that_are_allowed_are_there(void **state)
{
	struct rlimit files;
	int status;
	pid_t pid = fork();

	assert_int_not_equal(pid, -1);
	if (pid == 0) {
		getrlimit(RLIMIT_NOFILE, &files);
		files.rlim_cur = 64;
		setrlimit(RLIMIT_NOFILE, &files);
		realtime_init(&(struct realtime){ 0 });
		getrlimit(RLIMIT_NOFILE, &files);
		_exit(files.rlim_cur != files.rlim_max);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_busy_loop_goes_on_and_a_runaway_is_ended),
		cmocka_unit_test(test_all_descriptors_that_are_allowed_are_there),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
