/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds out whether a Redis lacks a command that Sentinel needs to promote it. Changes nothing. */
#ifndef REDIS_COMMAND_PROBE_H
#define REDIS_COMMAND_PROBE_H

#include <ev.h>
#include <svip/settings.h>

/* missing: a constant, such as "CONFIG"; NULL: none. disabled: it exists under no other name
 * either; false also if Redis does not tell. */
typedef void command_probe_result(uint64_t tag, const char *missing, bool disabled);

/*
 * Starts a probe of a numeric host. Returns false if one is running. A failed connection gives no
 * result.
 */
bool command_probe_start(struct ev_loop *, const struct svip_host *, const struct set_auth *,
    command_probe_result *, uint64_t tag);

#endif
