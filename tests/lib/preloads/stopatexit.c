/* SPDX-License-Identifier: BSD-2-Clause */
/* Stops the program when it exits, so that a test can search its memory. */
#include <signal.h>

__attribute__((destructor)) static void
stop(void)
{
	raise(SIGSTOP);
}
