/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Delays restarts after failed starts. systemd restarts svipd at once, which is right after a
 * crash, but not with an invalid configuration. So a start that follows a failed one waits 1, 2, 4
 * s and so on, up to a minute or until the configuration is written. A manual start does not wait.
 */
#ifndef SVIPD_FAILED_STARTS_H
#define SVIPD_FAILED_STARTS_H

/* Waits if the previous start has just failed. Call it right after sdnotify_init(). */
void failed_starts_wait(const char *pidfile, const char *conf);

/* Records that this start has failed. Call it only after failed_starts_wait(). */
void failed_starts_add(void);

#endif
