/* SPDX-License-Identifier: BSD-2-Clause */
/* What harm.c and harm_request.c share. */
#ifndef TESTS_SIM_HARM_H
#define TESTS_SIM_HARM_H

#include "data.h"

enum { RETURN_US = 150 * MS }; /* until a master that has just come back takes no writes */

/* Of a condition. */
struct spell {
	bool on;
	sim_us since;
	sim_us last; /* when it had last been true for long enough */
};

static inline double
seconds(sim_us us)
{
	return (double)us / SECOND;
}

static inline void
note(const struct sim *s, struct spell *p, bool on, sim_us enough)
{
	if (on && !p->on)
		p->since = s->now;
	p->on = on;
	if (on && s->now - p->since >= enough)
		p->last = s->now;
}

static inline sim_us
length(const struct sim *s, const struct spell *p)
{
	return p->on ? s->now - p->since : -1;
}

/* Returns how long a pause for a cut lasts at least: two thirds of down-after, by a fast clock,
 * from the last answer before the cut. */
static inline sim_us
patience(const struct sim *s)
{
	return s->down_after * 65 / 100 - 600 * MS;
}

/* harm.c */
void fail(struct sim *, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* harm_request.c */
void request_start(void);
/* lost: when a majority of the Sentinels last had answers from the master. */
void request_begin(struct sim *, int x, int sentinel, const struct record_request *, sim_us lost);
void request_chooses(struct sim *, int sentinel, int x);
void request_promotes(struct sim *, int sentinel);
/* Returns true if Sentinel has chosen a replica that svipd could not expect. */
bool request_surprised(int sentinel);
/*
 * Returns true, and counts the exception, if svipd could not prevent that this target lacks data.
 */
bool request_excuses_target(struct sim *, int sentinel);
/*
 * Returns true, and counts the exception, if a short down-after has passed for Redis x, and it was
 * paused for a request meanwhile.
 */
bool request_excuses_pause(struct sim *, int x);
void request_tick(struct sim *);
void request_summary(void);

#endif
