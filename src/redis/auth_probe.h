/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds out whether Redis or Sentinel would let this node log in now. An open connection does not
 * show that: the password or the ACL may have changed since. Decides nothing.
 */
#ifndef REDIS_AUTH_PROBE_H
#define REDIS_AUTH_PROBE_H

#include <ev.h>
#include <svip/settings.h>

#include "net/conn_error.h"
#include "net/tls.h"

/*
 * Reports a probe's result. `text` is empty if the command succeeded, and otherwise the error; it
 * is valid only during the call. `expiry` is when the server's certificates expire; it is all zero
 * without TLS, or if the connection has failed.
 */
typedef void auth_probe_told(int tag, enum conn_error, const char *text, struct tls_expiry expiry);

/*
 * Connects to a numeric host, sends a one-word command, and closes. Returns false if a probe is
 * running, or if out of memory. The server's certificate must be for `name`, or for the host if
 * that is NULL.
 */
bool auth_probe_try(struct ev_loop *, const struct svip_host *, const char *name,
    const struct set_auth *, const char *command, auth_probe_told *, int tag);

/* Cancels the probe without calling its callback. */
void auth_probe_stop(void);

#endif
