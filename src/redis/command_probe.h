/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds out whether a Redis lacks a command that Sentinel needs to promote it. Changes nothing. */
#ifndef REDIS_COMMAND_PROBE_H
#define REDIS_COMMAND_PROBE_H

#include <ev.h>
#include <svip/settings.h>

/*
 * Reports a probe's result. `missing` is a string constant such as "CONFIG", or NULL if no command
 * is missing. `disabled` is true if Redis confirms that the command has no other name either.
 */
typedef void command_probe_result(uint64_t tag, const char *missing, bool disabled);

/*
 * Starts a probe of a numeric host. Returns false if one is running. A failed connection gives no
 * result.
 */
bool command_probe_start(struct ev_loop *, const struct svip_host *, const struct set_auth *,
    command_probe_result *, uint64_t tag);

#endif
