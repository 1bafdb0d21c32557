/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The table of everything that can be wrong. `status`, `why`, `health`, `check`, the journal and
 * the metrics all take their texts from it. It only informs the operator, and decides nothing.
 */
#ifndef DIAGNOSIS_CAUSES_H
#define DIAGNOSIS_CAUSES_H

#include "util/cause_code.h"
#include "util/text.h"
#include "why.h"

enum {
	CAUSES_MAX = 32,           /* this many are listed; further ones are only counted */
	CAUSE_NEXT_MAX = TEXT_MAX, /* bytes of a next step, with the NUL */
};

/* With CAUSE_NOTE, `svipctl health` still reports OK. */
enum cause_severity { CAUSE_NOTE, CAUSE_WARNING, CAUSE_CRITICAL };

/* The kind of subject that a cause is about. Its check runs once for each subject of that kind. */
enum cause_about { CAUSE_OF_NODE, CAUSE_OF_INSTANCE, CAUSE_OF_SENTINEL, CAUSE_OF_PEER };

struct cause {
	enum cause_code code;
	enum cause_severity severity;
	enum cause_about about;
	int index; /* in core->inst, set->sentinel or set->node; CAUSE_OF_NODE: usually 0 */
	const struct report *report;
	/* copied from the report */
	const struct core *core;
	const struct settings *set;
	/* NULL when it isn't about an instance */
	const struct instance *in;
	const struct slot *slot;
	const struct set_instance *conf;
	/* Set by the cause's check. problems_find() uses them to leave out mere symptoms: */
	bool local;      /* the cause is in this host's Redis or interface */
	bool follows;    /* the cause only restates the instance's state */
	bool redundancy; /* the cause only concerns the next failover; a dead host explains it */
	/* `next` was chosen for the instance's whole situation, so its other causes give none. */
	bool decisive;
	bool urgent;             /* the master may have the only copy of some writes */
	char text[WHY_TEXT_MAX]; /* one sentence, without a full stop */
	/* The operator's next step, if possible a command to copy; empty if there is none. */
	char next[CAUSE_NEXT_MAX];
};

struct causes {
	int n, more; /* how many are listed, and how many did not fit */
	struct cause cause[CAUSES_MAX];
};

/*
 * Returns all causes, the most severe first; among equals, root causes come before their symptoms.
 * The result is valid until the next call.
 */
const struct causes *causes_find(const struct report *);

/*
 * Returns the causes condensed for the operator (problems.c): an outage is one entry that begins
 * with its effect, and symptoms are left out. The worst severity equals that of causes_find(). The
 * result is valid until the next call.
 */
const struct causes *problems_find(const struct report *);

/* Returns the next step for an instance's state, or NULL. It is valid until the next call. */
const char *problems_next(const struct report *, int instance);

/* Returns the root cause of an instance's outage, or NULL. It is valid until the next call. */
const struct cause *problems_outage(const struct report *, int instance);

/*
 * Returns true if no node reports holding the VIP, but one that this node cannot hear may hold it.
 */
bool problems_holder_unknown(const struct report *, int instance);

/*
 * Returns the instance's outage if the Sentinels are in no state to carry out any handover, and
 * otherwise NULL. It is valid until the next call.
 */
const struct cause *problems_no_handover(const struct report *, int instance);

/*
 * Finds out whether clients can't reach the instance's VIP, or could not after a failover.
 * Returns that cause, valid until the next call, or NULL. Sets *pending if the first probes have
 * yet to show it.
 */
const struct cause *problems_unreachable(const struct report *, int instance, bool *pending);

/*
 * Finds the root cause of an instance's state, such as the Redis error behind "redis-not-master".
 * Returns false if none is known.
 */
bool causes_root(const struct report *, int instance, struct cause *);

/* Returns true if neither heartbeats nor any other sign of life come from the node's host. */
bool cause_host_is_down(const struct report *, int node);

int cause_master_node(const struct report *, int instance); /* the master's node, or -1 */
/* Returns true if the master does not answer most of the Sentinels that report it. */
bool cause_master_is_lost(const struct report *, int instance);

const char *cause_severity_word(enum cause_severity);

/*
 * Returns the cause's subject: an instance's name, a Sentinel's or peer's address, or "" for this
 * node.
 */
const char *cause_whose(const struct cause *);

/* ---- cause_surplus.c ---- */

/*
 * While a replica has more data than the master, returns the step that replaces all other advice
 * for that instance. Otherwise returns NULL.
 */
const char *cause_surplus_next(const struct report *, int instance);

/* ---- cause_log.c ---- */

/* Logs a cause once when it has lasted for a while, and once when it is over. To be called
 * regularly. */
void cause_log_tell(const struct report *);

#endif
