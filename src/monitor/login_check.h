/* SPDX-License-Identifier: BSD-2-Clause */
/* Periodically tests whether the local Redis and the Sentinels would accept a new login. */
#ifndef MONITOR_LOGIN_CHECK_H
#define MONITOR_LOGIN_CHECK_H

#include "net/tls.h"

void login_check_tick(void); /* with each heartbeat */
void login_check_soon(void); /* makes all tests due, for example after a reload */

/* Both return when the certificates expire that the server showed last; all zero: unknown. */
struct tls_expiry login_check_sentinel_expiry(int sentinel);
struct tls_expiry login_check_redis_expiry(int instance); /* the local one */

#endif
