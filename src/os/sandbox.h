/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Which system calls this process may make from now on, by a filter of the kernel (seccomp(2)). The
 * only file that may use libseccomp.
 */
#ifndef OS_SANDBOX_H
#define OS_SANDBOX_H

enum sandbox {
	SANDBOX_MAIN,
	SANDBOX_CONTROL, /* no packet sockets */
};

/*
 * For good, for this process and its children: files, sockets, memory, time, fork. Nothing else: no
 * execve(2) above all. What is refused fails with ENOSYS, and the kernel's log names it.
 * priv_drop() comes first, for that needs more. 0; -errno: there is no filter, and nothing has
 * changed.
 */
int sandbox_enter(enum sandbox);

#endif
