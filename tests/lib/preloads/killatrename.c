/* SPDX-License-Identifier: BSD-2-Clause */
/* Kills the program just before the call of renameat() that has the number KILL_AT_RENAME. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

int
renameat(int from, const char *old_name, int to, const char *new_name)
{
	static int calls;

	if (++calls == atoi(getenv("KILL_AT_RENAME") ?: "0"))
		raise(SIGKILL);
	return renameat2(from, old_name, to, new_name, 0);
}
