/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The list of allowed system calls, installed with libseccomp. Other calls fail with ENOSYS and
 * never kill the process, so that a C library newer than this list falls back to an older call.
 */
#include "sandbox.h"

#include <errno.h>
#include <seccomp.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>

/*
 * The allowed system calls of all architectures. Names that this architecture or the installed
 * libseccomp lacks are skipped. The list covers every call that a C library may use for what svipd
 * does, and those of getaddrinfo(3) with its modules and of the TLS and HTTP libraries.
 */
static const char allowed[] =
    /* files */
    "access close close_range dup dup2 dup3 faccessat faccessat2 fchmod fchown fchown32 fcntl "
    "fcntl64 fdatasync flock fstat fstat64 fstatat64 fstatfs fstatfs64 fsync ftruncate "
    "ftruncate64 getcwd getdents getdents64 ioctl _llseek lseek lstat lstat64 "
    "newfstatat open openat pipe pipe2 pread64 pwrite64 read readlink readlinkat "
    "readv rename renameat renameat2 sendfile sendfile64 stat stat64 statfs statfs64 statx "
    "symlink symlinkat umask unlink unlinkat write writev "
    /* sockets; socket(2) is below */
    "accept accept4 bind connect getpeername getsockname getsockopt listen recv recvfrom "
    "recvmmsg recvmmsg_time64 recvmsg send sendmmsg sendmsg sendto setsockopt shutdown "
    "socketpair "
    /* waiting, time */
    "alarm clock_getres clock_getres_time64 clock_gettime clock_gettime64 clock_nanosleep "
    "clock_nanosleep_time64 epoll_create epoll_create1 epoll_ctl epoll_pwait epoll_pwait2 "
    "epoll_wait eventfd eventfd2 gettimeofday nanosleep _newselect poll ppoll ppoll_time64 "
    "pselect6 pselect6_time64 select setitimer time timerfd_create timerfd_gettime "
    "timerfd_gettime64 timerfd_settime timerfd_settime64 "
    /* memory and threads */
    "brk futex futex_time64 get_robust_list madvise membarrier mlock mmap mmap2 mprotect "
    "mremap munlock munmap rseq sched_getaffinity sched_setaffinity getcpu sched_getparam "
    "sched_getscheduler sched_setscheduler sched_yield set_robust_list set_tid_address "
    /* the process and its children */
    "capget capset clone clone3 exit exit_group fork getegid getegid32 geteuid geteuid32 getgid "
    "getgid32 getgroups getgroups32 getpid getppid getpriority getrandom getresgid "
    "getresgid32 getresuid getresuid32 getrlimit getrusage gettid getuid getuid32 kill prctl "
    "prlimit64 restart_syscall rt_sigaction rt_sigprocmask rt_sigreturn rt_sigtimedwait "
    "sigaltstack sigprocmask sigreturn sysinfo tgkill tkill ugetrlimit uname vfork wait4 "
    "waitid waitpid ";

/* Only these socket families are allowed, because others could make the kernel load a module. */
static const int families[] = { AF_UNIX, AF_INET, AF_INET6, AF_NETLINK };

static int
allow(scmp_filter_ctx filter, const char *names)
{
	char name[32];
	int rc = 0, used;

	for (const char *at = names; rc == 0 && sscanf(at, "%31s%n", name, &used) == 1;
	     at += used) {
		int number = seccomp_syscall_resolve_name(name);

		if (number != __NR_SCMP_ERROR)
			rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
	}
	return rc;
}

static int
allow_family(scmp_filter_ctx filter, int family)
{
	return seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(socket), 1,
	    SCMP_A0(SCMP_CMP_EQ, (scmp_datum_t)family, 0));
}

/* PR_SET_MDWE needs Linux 6.3; older kernels run without it. */
#ifndef PR_SET_MDWE
#define PR_SET_MDWE 65
#define PR_MDWE_REFUSE_EXEC_GAIN 1UL
#endif

int
sandbox_enter(enum sandbox which)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
	int rc;

	/* Forbid making writable memory executable. */
	(void)prctl(PR_SET_MDWE, PR_MDWE_REFUSE_EXEC_GAIN, 0L, 0L, 0L);
	if (filter == NULL)
		return -ENOMEM;
	/*
	 * Have the kernel log refused calls (Linux 4.14). Also build the filter as a binary tree,
	 * which is faster than a list on kernels that do not cache verdicts.
	 */
	(void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_LOG, 1);
	(void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2);
	rc = allow(filter, allowed);
	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]) && rc == 0; i++)
		rc = allow_family(filter, families[i]);
	/*
	 * Only the control process needs memfd_create. Allow it in the main process, too, because a
	 * restarted control process inherits that filter.
	 */
	if (rc == 0)
		rc = allow(filter, "memfd_create ");
	if (rc == 0 && which == SANDBOX_MAIN)
		rc = allow_family(filter, AF_PACKET);
	if (rc == 0)
		rc = seccomp_load(filter);
	seccomp_release(filter);
	return rc;
}
