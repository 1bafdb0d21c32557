/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Holds by the consent of all other nodes (PROOF.md, "Consent"). One mechanism has two uses:
 * the node that the Sentinels last reported as master keeps the addresses while the Sentinels can't
 * confirm it, and a promoted node takes them before a majority names it.
 */
#ifndef CORE_CONSENT_H
#define CORE_CONSENT_H

#include <svip/core.h>

/*
 * What a hold rests on. consent.holds says that it has no lease, and consent.ordered that the time
 * in the kernel (lease_end) comes from the peers' grants. A node that holds nothing has neither.
 *
 *              holds  ordered  the node
 *   LEASED     no     no       has a lease, and the kernel has a time from that lease
 *   EXTENDED   no     yes      still has a lease, but grants have extended the hold beyond it
 *   AWAITING   yes    no       has lost its lease, and may use the kernel's time to get grants
 *   KEEPING    yes    yes      holds by grants to keep the addresses
 *   PROMOTED   yes    yes      holds by grants to its promotion: consent_holds_for_promotion()
 *
 * decide.c makes all changes:
 *
 *              all peers grant            the lease expires   a lease is renewed or obtained
 *   no hold    KEEPING or PROMOTED        -                   LEASED
 *   LEASED     EXTENDED                   AWAITING (1)        LEASED
 *   EXTENDED   EXTENDED                   KEEPING (1)         LEASED
 *   AWAITING   KEEPING                    -                   LEASED (2)
 *   KEEPING    KEEPING                    -                   LEASED (2)
 *   PROMOTED   PROMOTED, or KEEPING (3)   -                   LEASED (2)
 *
 *   (1) Only if consent_keeps(). Otherwise the node releases, or with on-quorum-loss = hold may
 *       stay LEASED without a lease.
 *   (2) Only under the conditions for a node that holds nothing (PROOF.md, "Take").
 *   (3) If the request was one to keep the addresses.
 *
 * A restarted svipd continues LEASED and AWAITING as LEASED, EXTENDED and KEEPING as KEEPING, and
 * never PROMOTED (record() in node/addresses.c).
 */

/* ---- the node that the Sentinels named last ---- */

/* Updates consent.named: whether a majority named this node last. Call it before each decision. */
void consent_follow(const struct core *, struct instance *, svip_ms now);

/* Returns true if this node may request to keep the addresses, and every peer could answer. */
bool consent_may_keep(const struct core *, const struct instance *, svip_ms now);

/*
 * Returns true if the hold may continue until lease_end without the Sentinels' confirmation:
 * consent has been given or still can be, and no peer refuses.
 */
bool consent_keeps(const struct core *, const struct instance *, svip_ms now);

/* ---- the node that Sentinel promotes ---- */

/*
 * Tracks a failover from a Sentinel's event. With NEWS_SELECTED, `me` is true if this node's Redis
 * is to be the new master.
 */
void consent_news(struct core *, int instance, int sentinel, enum sentinel_news, bool me,
    svip_ms now, struct core_actions *);

/* Records a Sentinel's reply to ACT_QUORUM. */
void consent_quorum(struct instance *, int sentinel, bool yes, svip_ms now);

/* Returns true if this node holds by consent to its promotion (take-at = "promotion"). */
bool consent_holds_for_promotion(const struct instance *);

/* Returns true and sets *why if a hold by consent to a promotion must end now. */
bool consent_over(const struct core *, const struct instance *, svip_ms now, enum core_reason *why);

/* ---- requests ---- */

/*
 * Starts a request, or repeats it when due. With `keep` the request is to keep the addresses.
 * Otherwise it is for a promotion, if there is one. Lowers *due to the time of the next check.
 */
void consent_ask(
    struct core *, int instance, bool keep, svip_ms now, svip_ms *due, struct core_actions *);

/*
 * Drops this node's request for consent with all its grants, and forgets that Sentinel has chosen
 * this node for promotion. A hold that is based on the request continues until it expires.
 */
void consent_end(struct instance *);

/* Counts the grant or refusal in peer p's heartbeat, which has just come and is fresh. */
void consent_answered(struct instance *, int p);

/*
 * Returns true if every peer has granted the request, and sets *until to when the hold must end.
 * Call it only right after consent_ask(), which drops a request that is no longer allowed.
 */
bool consent_given(const struct core *, const struct instance *, svip_ms now, svip_ms *until);

/* ---- answers ---- */

/*
 * Grants or refuses a live peer's request. The kernel must have confirmed that this node holds
 * nothing. Returns true if a heartbeat must be sent now.
 */
bool consent_answer(const struct core *, struct instance *, svip_ms now);

/*
 * Returns true if this holder should release, because a peer has been promoted and all other nodes
 * have consented to it taking the addresses.
 */
bool consent_wanted(const struct core *, const struct instance *, svip_ms now);

/* ---- in heartbeats ---- */

/* Fills the consent record that follows the instance's own. Returns false if none is needed. */
bool consent_tell(const struct instance *, svip_ms now, struct hb_instance *);

/* Reads the consent record that follows the instance at index k. Returns false if there is none. */
bool consent_hear(const struct heartbeat *, int k, struct peer_instance *);

#endif
