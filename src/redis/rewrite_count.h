/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks the local Redis how often anybody has run CONFIG REWRITE since it has started. */
#ifndef REDIS_REWRITE_COUNT_H
#define REDIS_REWRITE_COUNT_H

#include "redis_server.h"

/* `count` is -1 if Redis does not tell, as before 7.0. `answered` is false without a reply. */
typedef void rewrite_count_told(int instance, bool answered, int count);

/* Send a CONFIG GET before this. Returns 0, -ENOTCONN or -ENOBUFS. */
int rewrite_count_ask(struct redis_server *, int instance, rewrite_count_told *);

#endif
