/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What can be wrong, as one table: `status`, `why`, `health`, `check`, the journal and the metrics
 * all say it in the words from here. Judges for people; decides nothing.
 */
#ifndef DIAGNOSIS_CAUSES_H
#define DIAGNOSIS_CAUSES_H

#include "why.h"

enum {
	CAUSES_MAX = 32,      /* told one by one; the others are counted */
	CAUSE_NEXT_MAX = 512, /* bytes of a next step, with the NUL */
};

/* A note leaves `health` at OK. */
enum cause_severity { CAUSE_NOTE, CAUSE_WARNING, CAUSE_CRITICAL };

/* What a row is about: its function is called for each of them. */
enum cause_about { CAUSE_OF_NODE, CAUSE_OF_INSTANCE, CAUSE_OF_SENTINEL, CAUSE_OF_PEER };

struct cause {
	const char *word; /* stable: for JSON and the metrics' label */
	enum cause_severity severity;
	enum cause_about about;
	int index; /* in core->inst, set->sentinel or set->node; CAUSE_OF_NODE: 0 */
	const struct report *report;
	/* the report's */
	const struct core *core;
	const struct settings *set;
	/* NULL when it isn't about an instance */
	const struct instance *in;
	const struct slot *slot;
	const struct set_instance *conf;
	/* Set by the row's function for problems_find(), which folds symptoms: */
	bool local;              /* it is about this host's Redis or interface */
	bool follows;            /* it only restates the instance's state */
	bool redundancy;         /* it is about the next failover, and a dead host explains it */
	char text[WHY_TEXT_MAX]; /* one sentence, without a full stop */
	/* what to do, a line to copy where there is one; empty: nothing */
	char next[CAUSE_NEXT_MAX];
};

struct causes {
	int n, more; /* in the list; beyond it */
	struct cause cause[CAUSES_MAX];
};

/* The worst first; of equally bad ones the one nearest to the root. Good until the next call. */
const struct causes *causes_find(const struct report *);

/* The same for people (problems.c): an outage is one entry that begins with its effect, and
 * symptoms are left out. The worst severity is that of the causes. Good until the next call. */
const struct causes *problems_find(const struct report *);

/* The root of an instance's trouble, other than the core's own reason. False: none is known. */
bool causes_root(const struct report *, int index, struct cause *);

/* Neither heartbeats nor any other sign of life come from that node's host. */
bool cause_host_is_down(const struct report *, int node);

const char *cause_severity_word(enum cause_severity);

/* Whose it is: an instance's name, the address of a Sentinel or node; empty: this node's. */
const char *cause_whose(const struct cause *);

/* ---- cause_log.c ---- */

/* Logs a cause once when it has lasted for a while, and once when it is over. To be called
 * regularly. */
void cause_log_tell(const struct report *);

#endif
