/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of the restart check share. No other file may include it. */
#ifndef PROTECT_RESTART_IN_H
#define PROTECT_RESTART_IN_H

#include "cluster/replica.h"
#include "restart_check.h"
#include "status/slot.h"

enum { COMPARE_MS = 1000 }; /* limit for getting the list of replicas and their answers */

/* ---- restart_check.c ---- */

/* Takes the INFO of a master that has loaded its data. Trusts it, or begins the comparison. */
void restart_examine(struct restart_check *, const struct replication_info *);

/* ---- restart_step.c ---- */

/* Return the check of the local Redis, and that of a master on another host. */
struct restart_check *restart_of(int instance);
struct restart_check *restart_remote_of(int instance);
/* Returns "the local Redis" or "the master", for messages. */
const char *restart_describe(const struct restart_check *);
void restart_drop_replicas(const struct restart_check *);
/* Returns the part of a check that the other modules read. */
struct restart_status *restart_status_of(const struct restart_check *);
void restart_enter(struct restart_check *, enum restart_step step);
/* Lets the master serve clients, and be copied. */
void restart_trust(struct restart_check *);
/* Keeps clients and replicas from the master, because this replica has more data. */
void restart_distrust(struct restart_check *, const struct replica *replica);

/* ---- restart_sentinels.c ---- */

/*
 * Returns true if a Sentinel reports a name that may be this host's, but with an unknown run id. If
 * svipd has restarted together with Redis, that lasts until Sentinel's next INFO. While writes are
 * paused, that INFO waits behind Sentinel's PUBLISH, so it comes only when the pause runs out.
 */
bool restart_awaits_run_id(int instance);
/*
 * Returns true if some Sentinel may report the local Redis as master, or no majority has answered
 * yet. After a boot the local Sentinel answers first, and may have missed this Redis' promotion.
 * A master on another host is checked only because it is named.
 */
bool restart_may_be_named(const struct restart_check *);
/*
 * Returns true if this node neither has the VIP nor can acquire it, for example because the network
 * comes up after svipd. Nothing is then gained by trusting the master. Consent counts only if the
 * peers were heard after the restart, because they still seem alive for a while after a cut.
 */
bool restart_awaits_majority(int instance);
/* Returns true if a majority has named this master last, but no majority names any now. */
bool restart_has_lost_majority(int instance, svip_ms now);
/*
 * Begins or ends the wait of a master that may lack data, while most Sentinels are away. Only they
 * know its replicas and can replace it, so they get as long as a stale master's failover does.
 */
void restart_update_wait_for_sentinels(int instance, svip_ms now);
/* Returns true if the majority rests on answers from before the restart, and may be gone too. */
bool restart_is_majority_unconfirmed(int instance, svip_ms now);

/* ---- restart_compare.c ---- */

/* Returns true if the master is known to persist nothing. */
bool restart_is_cache(const struct restart_check *);
/*
 * Returns true if the master has loaded nothing, or only the dump of an earlier full
 * resynchronisation. It is then back before the replicas that were restarted together with it.
 */
bool restart_is_emptied(const struct restart_check *);
/* Returns when a Redis has started at the earliest, from an INFO that has just been read. */
svip_ms restart_estimate_start(const struct dataset *data);
/*
 * Returns true if the master has provably kept its data, so that no replica needs to be asked: it
 * has loaded a complete append-only file, or a snapshot with every write that svipd has seen.
 */
bool restart_is_intact(const struct restart_check *);
/* Distrusts the master, trusts it, or leaves it in RESTART_COMPARING for the next call. */
void restart_compare_with_replicas(struct restart_check *);

/* ---- restart_failover.c ---- */

/* Leaves the master in RESTART_STALE while a failover may still come, and then trusts it. */
void restart_await_replacement(struct restart_check *, svip_ms now);

#endif
