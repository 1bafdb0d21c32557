/* SPDX-License-Identifier: BSD-2-Clause */
/* Periodically tests whether the local Redis and the Sentinels would accept a new login. */
#ifndef CLUSTER_LOGIN_CHECK_H
#define CLUSTER_LOGIN_CHECK_H

#include "net/tls.h"

/* The certificates that a server showed at its last successful handshake. An open connection would
 * not show a renewed one. */
struct shown_certificates {
	uint64_t host; /* svip_host_id() of the server, which a reload may replace */
	struct tls_expiry expiry;
};

void login_check_tick(void); /* call it with each heartbeat */
void login_check_soon(void); /* makes all tests due, for example after a reload */

/*
 * Both return the expiry times of the TLS certificates that the server last presented; all zero if
 * unknown.
 */
struct tls_expiry login_check_sentinel_expiry(int sentinel);
struct tls_expiry login_check_redis_expiry(int instance); /* of the local Redis */

#endif
