/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The service manager starts svipd again at once when it ends, which is right after a crash, but
 * not when the configuration has a fault. So a start that follows a failed one waits: 1, 2, 4 s and
 * so on, up to a minute, or until the configuration is written. A start by hand doesn't wait.
 */
#ifndef SVIPD_FAILED_STARTS_H
#define SVIPD_FAILED_STARTS_H

/* To be called right after sdnotify_init(). A link beside the pid file counts the failures. */
void failed_starts_wait(const char *pidfile, const char *conf);

/* This start has failed, too. Not to be called without failed_starts_wait(). */
void failed_starts_add(void);

#endif
