/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps a changed configuration file until the other nodes have it too, and compares it with their
 * files. Must not change what is active.
 */
#include "pending.h"

#include <string.h>

#include "conf/change.h"
#include "config_peers.h"
#include "os/clock.h"
#include "os/log.h"
#include "runtime/context.h"

static svip_ms stuck_since; /* when pending_stuck_ms() began to count; 0: it has not */

/*
 * Returns the first 8 bytes of a digest of the safety settings. Heartbeats identify a pending file
 * by this number; see core_file().
 */
static uint64_t
part_of(const uint8_t digest[SVIP_DIGEST_LEN])
{
	uint64_t part;

	memcpy(&part, digest, sizeof(part));
	return part;
}

struct settings *
pending_split(struct settings *file, const struct settings *now, bool addresses)
{
	struct context *d = context_get();
	bool waits = (addresses ? change_what(now, file) : change_differs(now, file)) != NULL;
	struct settings *set = waits ? change_keep(file, now, !addresses) : file;

	if (set == NULL)
		return NULL;
	/*
	 * If the file does not come from a newer `config apply`, ignore its --absent-ok nodes. Also
	 * give it the active serial number, or the peers' file would replace a restored older one.
	 */
	if (!pending_applied(file, now)) {
		file->n_absent = 0;
		file->serial = now->serial;
		file->edited = false;
	}
	if (waits && (d->file == NULL || !change_same_safety(d->file, file)))
		log_notice("%s: %s: the new value takes effect when all nodes have this file",
		    d->options.file, change_differs(set, file));
	if (!waits)
		change_reorder(now, file);
	if (d->file != file)
		settings_free(d->file);
	d->file = waits ? file : NULL;
	return set;
}

void
pending_advertise(bool blocked)
{
	struct context *d = context_get();
	uint64_t part = d->file != NULL ? part_of(d->file->digest_safety) : 0;

	core_file(&d->core, part != 0 && blocked ? ~part : part);
}

bool
pending_peer_has(const struct peer *peer, const struct settings *set)
{
	uint64_t has = part_of(peer->joint ? peer->digest_next : peer->digest_safety);

	return (peer->file != 0 ? peer->file : has) == part_of(set->digest_safety);
}

uint32_t
pending_listed(const struct settings *set)
{
	const struct settings *all = context_get()->set;
	uint32_t nodes = 0;

	for (int p = 0; p < all->n_nodes; p++) {
		if (svip_addr_find(&all->node[p], set->node, set->n_nodes) != -1)
			nodes |= 1u << p;
	}
	return nodes;
}

uint32_t
pending_absent(void)
{
	const struct context *d = context_get();
	uint32_t absent = d->core.joint.absent;

	if (d->file != NULL)
		absent |= change_absent(d->set, d->file, &(int){ 0 });
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		if (core_peer_state(&d->core, p, clock_ms()) == PEER_ALIVE)
			absent &= ~(1u << p);
	}
	return absent;
}

uint32_t
pending_missing(void)
{
	const struct context *d = context_get();
	uint32_t missing = 0;

	if (d->file == NULL)
		return 0;
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		if (p != d->core.conf.self &&
		    (core_peer_state(&d->core, p, clock_ms()) != PEER_ALIVE ||
		        !pending_peer_has(&d->core.peer[p], d->file)))
			missing |= 1u << p;
	}
	return missing & ~pending_absent() &
	       ~(config_peers_never_heard() & ~pending_listed(d->file));
}

svip_ms
pending_stuck_ms(void)
{
	svip_ms now = clock_ms();

	if (stuck_since == 0)
		stuck_since = now;
	return now - stuck_since;
}

void
pending_progress(void)
{
	stuck_since = 0;
}
