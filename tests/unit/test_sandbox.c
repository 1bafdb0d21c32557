/* SPDX-License-Identifier: BSD-2-Clause */
/* What a process can do and can't after sandbox_enter(), by trying it in a child. */
#define _GNU_SOURCE /* unshare */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "leave_out.h"
#include "os/sandbox.h"

static int
run_a_program(void)
{
	char *argv[] = { (char *)"true", NULL }, *envp[] = { NULL };

	return execve("/bin/true", argv, envp);
}

static int
trace(void)
{
	return (int)ptrace(PTRACE_TRACEME, 0, NULL, NULL);
}

static int
mount_something(void)
{
	return mount("none", "/tmp", "tmpfs", 0, NULL);
}

static int
load_a_program_into_the_kernel(void)
{
	return (int)syscall(SYS_bpf, 0, NULL, 0);
}

static int
make_a_namespace(void)
{
	return unshare(CLONE_NEWUSER);
}

static int
open_a_socket_of_an_odd_family(void)
{
	return socket(AF_ALG, SOCK_SEQPACKET, 0);
}

static int
become_root(void)
{
	return (int)syscall(SYS_setuid, 0);
}

static int
look_up_a_name(void)
{
	struct addrinfo *list;
	int rc = getaddrinfo("localhost", "6379", NULL, &list);

	if (rc == 0)
		freeaddrinfo(list);
	return rc;
}

static int
have_a_child(void)
{
	int status;
	pid_t pid = fork();

	if (pid == 0)
		_exit(0);
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0 ? 0 : -1;
}

static int
open_netlink(void)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, 0);

	return fd < 0 ? fd : close(fd);
}

/* Without the right to have one it is refused otherwise. */
static int
open_packet(void)
{
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	return fd >= 0 ? close(fd) : errno == EPERM ? 0 : -1;
}

/* A start that fails leaves such a link. This one exists, so the call changes nothing. */
static int
make_a_link(void)
{
	return symlink("1", "/");
}

static void *
work(void *arg)
{
	return arg;
}

static int
have_a_thread(void)
{
	pthread_t thread;

	return pthread_create(&thread, NULL, work, NULL) == 0 ? pthread_join(thread, NULL) : -1;
}

static const struct attempt {
	const char *what;
	int (*try)(void);
	int error[2]; /* in the main and in the control process; 0: it works */
} attempts[] = {
	{ "execve", run_a_program, { ENOSYS, ENOSYS } },
	{ "ptrace", trace, { ENOSYS, ENOSYS } },
	{ "mount", mount_something, { ENOSYS, ENOSYS } },
	{ "bpf", load_a_program_into_the_kernel, { ENOSYS, ENOSYS } },
	{ "unshare", make_a_namespace, { ENOSYS, ENOSYS } },
	{ "AF_ALG", open_a_socket_of_an_odd_family, { ENOSYS, ENOSYS } },
	{ "setuid", become_root, { ENOSYS, ENOSYS } },
	{ "getaddrinfo", look_up_a_name, { 0, 0 } },
	{ "fork", have_a_child, { 0, 0 } },
	{ "packet socket", open_packet, { 0, ENOSYS } },
	{ "symlink", make_a_link, { EEXIST, EEXIST } },
	{ "thread", have_a_thread, { 0, 0 } },
	{ "netlink", open_netlink, { 0, 0 } },
};

enum { SAME = 0, OTHER = 1, NO_FILTER = 2 };

static int
in_a_child(const struct attempt *a, enum sandbox which)
{
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || sandbox_enter(which) != 0 ||
		    prctl(PR_GET_SECCOMP) != 2)
			_exit(NO_FILTER);
		errno = 0;
		_exit(a->error[which] == 0 ? a->try() != 0
		                           : a->try() != -1 || errno != a->error[which]);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void
what_the_daemon_never_needs_is_not_there_and_the_rest_is(void **state)
{
	LEAVE_OUT_IF_EMULATED("loads no seccomp filter");
	for (size_t i = 0; i < 2 * sizeof(attempts) / sizeof(attempts[0]); i++) {
		enum sandbox which = i % 2 == 0 ? SANDBOX_MAIN : SANDBOX_CONTROL;
		int outcome = in_a_child(&attempts[i / 2], which);

		if (outcome == NO_FILTER)
			fail_msg("no filter");
		if (outcome != SAME)
			fail_msg("%s, %s", attempts[i / 2].what, i % 2 == 0 ? "main" : "control");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_the_daemon_never_needs_is_not_there_and_the_rest_is),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
