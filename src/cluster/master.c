/* SPDX-License-Identifier: BSD-2-Clause */
/* Owns the state of each master. Must call none of the modules that use it. */
#include "master.h"

#include <stdlib.h>
#include <string.h>

static struct master masters[SVIP_INSTANCES_MAX];

struct master *
master_of(int s)
{
	return &masters[s];
}

void
master_clear(int s)
{
	free(masters[s].readiness.members);
	memset(&masters[s], 0, sizeof(masters[s]));
}
