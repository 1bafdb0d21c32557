/* SPDX-License-Identifier: BSD-2-Clause */
/* Owns the state of each master. Must call none of the modules that use it. */
#include "master.h"

#include <stdlib.h>
#include <string.h>

static struct master masters[SVIP_INSTANCES_MAX];

struct master *
master_of(int instance)
{
	return &masters[instance];
}

void
master_clear(int instance)
{
	free(masters[instance].readiness.members);
	memset(&masters[instance], 0, sizeof(masters[instance]));
}
