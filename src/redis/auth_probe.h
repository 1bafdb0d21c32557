/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds out whether Redis or Sentinel would let this node log in now. A connection that is open
 * doesn't tell: the password or the rights may have changed since. Decides nothing. */
#ifndef REDIS_AUTH_PROBE_H
#define REDIS_AUTH_PROBE_H

#include <ev.h>
#include <svip/settings.h>

#include "net/conn_error.h"
#include "net/tls.h"

/* text: empty when the command was answered, else the error or why there is no answer; not kept.
 * expiry: of the server's certificates; all zero without TLS, or if the connection has failed. */
typedef void auth_probe_told(int tag, enum conn_error, const char *text, struct tls_expiry expiry);

/*
 * Connects to a numeric host, sends a one-word command, and closes. Returns false if a probe is
 * running, or if out of memory. name: whom the certificate must be for; NULL: the host.
 */
bool auth_probe_try(struct ev_loop *, const struct svip_host *, const char *name,
    const struct set_auth *, const char *command, auth_probe_told *, int tag);

/* Cancels the probe without calling its callback. */
void auth_probe_stop(void);

#endif
