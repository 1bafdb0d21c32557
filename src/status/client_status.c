/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Combines the nodes' probe results into a verdict on whether clients are served at an instance's
 * addresses. Must not report a fault that clients do not have.
 */
#include "client_status.h"

enum { STALE_MS = 120000 }; /* a peer's result is ignored after this long */

static const char *const words[CLIENTS_WORDS] = { "unknown", "reachable", "refused", "no-answer",
	"unreachable", "readonly", "loading", "maxclients", "protected-mode", "fails",
	"certificate", "no-replicas" };

const char *
clients_word_text(enum clients_word w)
{
	return words[w];
}

bool
clients_served(enum clients_word w)
{
	return w == CLIENTS_FINE || w == CLIENTS_CERTIFICATE;
}

const struct clients_found *
clients_found_by(const struct core *core, const struct clients *about, int node, svip_ms now)
{
	const struct clients_found *f = node == core->conf.self ? &about->own : &about->peer[node];

	return f->at != 0 && now - f->at < STALE_MS && node != about->holder ? f : NULL;
}

enum clients_word
clients_expected_at(const struct core *core, const struct clients *about, int node, svip_ms now)
{
	const struct clients_found *f = &about->peer[node];

	if (node == core->conf.self)
		return (enum clients_word)about->own.here;
	return f->at != 0 && now - f->at < STALE_MS ? (enum clients_word)f->here : CLIENTS_UNKNOWN;
}

static int
uses_interface(const struct clients_found *f)
{
	if (f->ever == 0 && f->failures < CLIENTS_SURE)
		return -1;
	return (f->ever & CLIENTS_REACHED_ON_INTERFACE) != 0;
}

int
clients_use_interface(const struct core *core, const struct clients *about)
{
	int own = uses_interface(&about->own), peers = -1;

	for (int p = 0; p < core->conf.n_nodes; p++) {
		if (uses_interface(&about->peer[p]) > peers)
			peers = uses_interface(&about->peer[p]);
	}
	/*
	 * Hosts may differ, so the peers' results count only on a node without its own: the holder.
	 */
	return own != -1 ? own : peers;
}

void
clients_verdict(
    const struct core *core, const struct clients *about, svip_ms now, struct clients_verdict *v)
{
	const struct clients_found *sure = NULL;
	int tried = 0;

	*v = (struct clients_verdict){ .here = about->own.here,
		.here_address = about->own.here_address };
	for (int p = 0; p < core->conf.n_nodes; p++) {
		const struct clients_found *f = clients_found_by(core, about, p, now);

		if (f == NULL || f->word == CLIENTS_UNKNOWN)
			continue;
		tried++;
		v->fine += clients_served(f->word);
		if (clients_served(f->word) || f->failures < CLIENTS_SURE)
			continue;
		v->bad++;
		if (sure == NULL || f->ever) {
			sure = f;
			v->node = p;
		}
	}
	/*
	 * A node that has never reached the address may itself be cut off, so its failures count
	 * only if all probing nodes fail.
	 */
	if (sure != NULL && (v->bad == tried || sure->ever)) {
		v->word = (enum clients_word)sure->word;
		v->address = sure->address;
	} else if (v->fine > 0) {
		v->word = CLIENTS_FINE;
	}
}
