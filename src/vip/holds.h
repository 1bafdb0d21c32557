/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The lease state file, which tells the next svipd on this host which instances this process holds,
 * at which epoch and until when. It is a small file under /run with one record per instance. It is
 * updated in place, and locked while the process lives.
 *
 * A record counts only if it has not expired, is authenticated with the cluster's key (keyed
 * BLAKE2b), and is from this boot, network namespace and node. The safety part of the configuration
 * must also be the same, apart from other instances' addresses. Any other record is ignored, and
 * the log says why.
 *
 * A worker thread writes the file, so a stalled file system delays no renewal. The file may
 * therefore lag behind: a release is complete only when holds_filed_until() has passed.
 */
#ifndef VIP_HOLDS_H
#define VIP_HOLDS_H

#include <svip/settings.h>

struct ev_loop;

/*
 * Opens or creates (mode 0600) and locks the file, and reads the previous svipd's records. Needs
 * crypto_init(), and keeps no pointer to the settings. Returns 0, -EWOULDBLOCK if a running svipd
 * has the file, -EPERM if it is a link, not a regular file or another user's, or another -errno.
 * After an error the other functions still work, but store and inherit nothing.
 */
int holds_init(const char *path, const struct settings *);
void holds_fini(void); /* closes the lease state file, and leaves its records as they are */

/*
 * Moves writing to a worker thread. After that only holds_fini() blocks on the file, and only
 * briefly. written() is called from the loop after each write. Returns 0, or -errno if writes stay
 * synchronous.
 */
int holds_background(struct ev_loop *, void (*written)(void));

/*
 * Rewrites the lease state file's records of current holds after the configuration or the cluster
 * key has changed, because svipd may restart before the next renewal. This node's address must be
 * unchanged.
 */
void holds_config(const struct settings *);

/*
 * Sets this process's guard (how long its addresses may outlast a lease), which each record stores.
 * A hold with a different guard is not inherited, because the peers rely on the guard that the
 * previous process advertised. Call it before holds_left() and holds_note(), and before
 * holds_config() if the guard has changed.
 */
void holds_guard(svip_ms guard_ms);

/* Looks up the previous svipd's hold on this instance. Returns false if there is no valid one. */
bool holds_left(uint64_t id, uint64_t *epoch, svip_ms *until);

/* Returns true if the instance's recorded hold is based on the peers' consent, not on a lease. */
bool holds_by_consent(uint64_t id);

/*
 * Returns true if the previous svipd may have held addresses that this configuration lacks: it left
 * records that do not count, or the file is unusable.
 */
bool holds_unknown(void);

/* Record that the instance is held until `until`, by a lease or by consent. */
void holds_note(uint64_t id, uint64_t epoch, svip_ms until);
void holds_note_consent(uint64_t id, uint64_t epoch, svip_ms until);

/* Records that the instance is no longer held. Call it before removing the first address. */
void holds_clear(uint64_t id);

/*
 * Returns until when, after holds_clear(), the lease state file might still show the instance as
 * held to the next svipd. That time is at most one lease after the release, and is in the past
 * once the write is done.
 */
svip_ms holds_filed_until(uint64_t id);

#endif
