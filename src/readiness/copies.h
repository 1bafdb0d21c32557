/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers what advice must know about the copies of a master's data. */
#ifndef READINESS_COPIES_H
#define READINESS_COPIES_H

#include "member_list.h"
#include "status/slot.h"

/* Reads that from the list of the last readiness check, and from the servers' last answers. */
struct copies copies_read(int instance, const struct member_list *);

#endif
