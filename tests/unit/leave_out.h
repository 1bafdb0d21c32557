/* SPDX-License-Identifier: BSD-2-Clause */
/* Ends a test that can't be run here, and says why to tests/tap.sh. Must not hide a failure. */
#ifndef SVIP_LEAVE_OUT_H
#define SVIP_LEAVE_OUT_H

#include <stdlib.h>

#define LEAVE_OUT(why)                                                                             \
	do {                                                                                       \
		print_message("# left out: " why "\n");                                            \
		skip();                                                                            \
	} while (0)

/* tests/privileges/skipped counts these, and .ci/run allows none. */
#define LEAVE_OUT_FOR_PRIVILEGE(what) LEAVE_OUT("missing privilege: " what)

/* For what qemu-user does differently from a kernel ("make check-emulated"). */
#define LEAVE_OUT_IF_EMULATED(why)                                                                 \
	do {                                                                                       \
		if (getenv("EMULATOR") != NULL)                                                    \
			LEAVE_OUT("qemu-user " why);                                               \
	} while (0)

#endif
