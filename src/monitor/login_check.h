/* SPDX-License-Identifier: BSD-2-Clause */
/* Tries now and then whether the local Redis and the Sentinels would let this node log in anew. */
#ifndef MONITOR_LOGIN_CHECK_H
#define MONITOR_LOGIN_CHECK_H

void login_check_tick(void); /* with each heartbeat */
void login_check_soon(void); /* all are tried anew, as after a reload */

#endif
