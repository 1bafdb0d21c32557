/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs to stderr, syslog or the journal, and never blocks. A line that the log does not accept at
 * once is dropped, and the next line reports how many were.
 */
#ifndef OS_LOG_H
#define OS_LOG_H

#include <svip/settings.h>

/*
 * Opens the log. With to_syslog it uses LOG_DAEMON and the name "svipd". Otherwise it uses the
 * journal if stderr is connected to it, or else writes lines with their level to stderr.
 */
void log_init(bool to_syslog, enum set_loglevel);
void log_level(enum set_loglevel);
enum set_loglevel log_level_now(void);
/* Parses a level name such as "error" or "warning". Returns false if it is unknown. */
bool log_level_read(const char *word, enum set_loglevel *);

/*
 * A structured field for the systemd journal. The name must be upper case, and the value must have
 * no newline.
 */
struct log_field {
	const char *name, *value;
};
void log_fields(enum set_loglevel, const struct log_field *, int n, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Shorthands for log lines without journal fields. */
#define log_at(level, ...) log_fields(level, NULL, 0, __VA_ARGS__)
#define log_error(...) log_at(SET_LOG_ERROR, __VA_ARGS__)
#define log_warning(...) log_at(SET_LOG_WARNING, __VA_ARGS__)
#define log_notice(...) log_at(SET_LOG_NOTICE, __VA_ARGS__)
#define log_info(...) log_at(SET_LOG_INFO, __VA_ARGS__)
#define log_debug(...) log_at(SET_LOG_DEBUG, __VA_ARGS__)

/*
 * Rate limit for repeated messages. The first is logged at once, and the next no sooner than
 * `every` ms later. The interval then doubles each time, up to LOG_SELDOM_MS.
 */
enum {
	LOG_SELDOM_MS = 3600000,
	LOG_CALM_MS = 600000, /* after this long without a repeat, the interval is reset */
};
struct log_limit {
	svip_ms last, next, wait;
	unsigned held_back;
};
/* Returns true if the rate limit allows a message now, or else counts it as suppressed. */
bool log_allowed(struct log_limit *, svip_ms every);

/* Logs if log_allowed(), adding "(N more of these)". log_seldom() does so as a warning. */
void log_seldom_as(enum set_loglevel, struct log_limit *, svip_ms every, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
#define log_seldom(...) log_seldom_as(SET_LOG_WARNING, __VA_ARGS__)

#endif
