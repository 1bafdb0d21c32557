/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Writes log lines to stderr, syslog's socket or the journal's. A line is written at once or
 * dropped, because a stalled log must not delay the renewal of a lease. syslog(3) would block.
 */
#ifndef OS_LOG_SINK_H
#define OS_LOG_SINK_H

#include "log.h"

enum { LOG_SINK_LINE_MAX = 1024 }; /* bytes of a line, with its NUL */

enum log_sink { LOG_SINK_STDERR, LOG_SINK_SYSLOG, LOG_SINK_JOURNAL };

/*
 * Selects the sink. `path` is its socket (at most 107 bytes; copied), or NULL for stderr. The
 * socket need not exist yet.
 */
void log_sink_open(enum log_sink, const char *path);

/*
 * Starts a thread to write the log if stderr is a regular file, because a stalled file system
 * blocks a write without poll(2) showing it. exit(3) waits briefly for that thread. Like
 * worker_start(), call it after forking and dropping privileges.
 */
void log_sink_background(void);

/* Returns the sink's own descriptor, or -1 if it has none. */
int log_sink_fd(void);

/*
 * Writes one line. `priority` is a syslog(3) level, and `word` its name. The fields go only to the
 * journal (https://systemd.io/JOURNAL_NATIVE_PROTOCOL/). Returns false if the line was dropped.
 */
bool log_sink_put(
    int priority, const char *word, const char *line, const struct log_field *, int n_fields);

/* Returns true if stderr is connected to the journal (JOURNAL_STREAM, systemd.exec(5)). */
bool log_sink_is_journal(void);

#endif
