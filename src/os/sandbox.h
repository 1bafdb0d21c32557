/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Restricts this process's system calls with seccomp(2). The only file that may use libseccomp.
 */
#ifndef OS_SANDBOX_H
#define OS_SANDBOX_H

enum sandbox {
	SANDBOX_MAIN,
	SANDBOX_CONTROL, /* the control process: may not open packet sockets */
};

/*
 * Permanently restricts this process and its children to system calls for files, sockets, memory,
 * time and fork. In particular execve(2) is forbidden. A refused call fails with ENOSYS, and the
 * kernel logs it. Call it after priv_drop(), which needs more. Returns 0, or -errno if no filter
 * was installed.
 */
int sandbox_enter(enum sandbox);

#endif
