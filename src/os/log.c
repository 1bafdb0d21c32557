/* SPDX-License-Identifier: BSD-2-Clause */
/* Log lines to stderr, syslog or the journal. Must not block, allocate or decide. */
#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

#include "clock.h"
#include "log_sink.h"
#include "util/text.h"

static struct {
	enum set_loglevel level;
	unsigned lost; /* lines dropped since the last one that was written */
} out = { SET_LOG_INFO, 0 };

static const char *const words[] = { "error", "warning", "notice", "info", "debug" };

void
log_init(bool to_syslog, enum set_loglevel level)
{
	out.level = level;
	if (to_syslog)
		log_sink_open(LOG_SINK_SYSLOG, "/dev/log");
	else if (log_sink_is_journal())
		log_sink_open(LOG_SINK_JOURNAL, "/run/systemd/journal/socket");
	else
		log_sink_open(LOG_SINK_STDERR, NULL);
}

void
log_level(enum set_loglevel level)
{
	out.level = level;
}

enum set_loglevel
log_level_now(void)
{
	return out.level;
}

bool
log_level_read(const char *word, enum set_loglevel *level)
{
	for (int i = 0; i <= SET_LOG_DEBUG; i++) {
		if (strcmp(word, words[i]) == 0) {
			*level = (enum set_loglevel)i;
			return true;
		}
	}
	return false;
}

/* Logs how many lines were dropped, if any. Returns false if that line is dropped, too. */
static bool
tell_lost(void)
{
	char line[80];

	if (out.lost == 0)
		return true;
	snprintf(line, sizeof(line), "%u log lines were dropped before this one", out.lost);
	if (!log_sink_put(LOG_WARNING, words[SET_LOG_WARNING], line, NULL, 0))
		return false;
	out.lost = 0;
	return true;
}

void
log_fields(enum set_loglevel level, const struct log_field *field, int n, const char *fmt, ...)
{
	char line[LOG_SINK_LINE_MAX + 1]; /* one byte more shows text_fit() that it is too long */
	va_list ap;

	if (level > out.level)
		return;
	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	text_fit(line, LOG_SINK_LINE_MAX, line);
	for (char *p = line; (p = strchr(p, '\n')) != NULL;)
		*p = ' ';
	if (!tell_lost() || !log_sink_put(LOG_ERR + (int)level, words[level], line, field, n))
		out.lost++;
}

bool
log_allowed(struct log_limit *l, svip_ms every)
{
	svip_ms now = clock_ms();

	if (now - l->last >= LOG_CALM_MS)
		l->next = l->wait = 0;
	l->last = now;
	if (now < l->next) {
		l->held_back++;
		return false;
	}
	l->held_back = 0;
	l->wait = min_ms(l->wait == 0 ? every : 2 * l->wait, LOG_SELDOM_MS);
	l->next = now + l->wait;
	return true;
}

void
log_seldom_as(enum set_loglevel level, struct log_limit *l, svip_ms every, const char *fmt, ...)
{
	char line[LOG_SINK_LINE_MAX + 1]; /* as in log_fields() */
	unsigned held = l->held_back;
	va_list ap;

	if (!log_allowed(l, every))
		return;
	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	if (held > 0)
		log_at(level, "%s (%u more of these)", line, held);
	else
		log_at(level, "%s", line);
}
