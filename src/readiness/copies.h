/* SPDX-License-Identifier: BSD-2-Clause */
/* What advice must know about the copies of a master's data, besides their measured lag. */
#ifndef READINESS_COPIES_H
#define READINESS_COPIES_H

#include "member_list.h"
#include "surplus.h"

/* All zero: nothing is known. */
struct copies {
	bool master_no_aof; /* the master is known to have no append-only file */
	enum {
		REPLICAS_UNCHECKED,    /* none is known to run */
		REPLICAS_RESTARTED,    /* none that runs has reached a master since its start */
		REPLICAS_KEPT_RUNNING, /* one still has in memory what a master has sent it */
	} replicas;
	struct surplus surplus;
};

/* Reads them from the list of the last readiness check, and from the servers' last answers. */
struct copies copies_read(int instance, const struct member_list *);

#endif
