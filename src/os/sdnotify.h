/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends notifications to systemd, like sd_notify(3) but without libsystemd. Does nothing when not
 * run by systemd. Never blocks, and a lost notification is not fatal.
 */
#ifndef OS_SDNOTIFY_H
#define OS_SDNOTIFY_H

#include <svip/types.h>

/* Reads and unsets NOTIFY_SOCKET and WATCHDOG_USEC. Returns false if there is no such socket. */
bool sdnotify_init(void);

/*
 * Sends newline-separated assignments such as "READY=1" or "STATUS=…". Returns 0, also without
 * systemd, or -errno.
 */
int sdnotify_send(const char *words);

/*
 * Sends READY=1 again if sending it has failed, as when systemd's queue is full. Without READY=1,
 * systemd kills the service. sdnotify_send() retries it, too.
 */
void sdnotify_retry(void);

/* Returns how often to send WATCHDOG=1 (half of systemd's timeout), or 0 if not at all. */
svip_ms sdnotify_watchdog_ms(void);

#endif
