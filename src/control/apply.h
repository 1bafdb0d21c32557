/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One configuration for all nodes, from any of them: all take it, or none.
 *
 * The applying node stages the text on every node, itself included, in the order of their
 * addresses: each checks it, and keeps it beside its own file. Of two that apply at once the first
 * node in that order accepts only one. When all have agreed, the applying node puts the text in the
 * place of its own file: this one rename(2) is the decision. Then it tells the others, who would
 * find out anyway: each node sees its peers' serials in their heartbeats, and fetches a later text
 * that follows its own (conf_header.h). A staged text is dropped when no decision comes for a
 * while, or when the svipd that staged it has been restarted. So after a crash all end up with the
 * old text, if it came before the decision, or all with the new one.
 *
 * What waits runs in a process of its own: it waits for the disk with files_lock(), and for other
 * nodes without.
 */
#ifndef CONTROL_APPLY_H
#define CONTROL_APPLY_H

#include "channel_client.h"
#include "files.h"
#include "wire/ctl_request.h"

enum {
	APPLY_STAGED_MS = 30000,  /* how long a staged text waits for the decision */
	APPLY_DECIDED_MS = 2000,  /* how long it still waits once others have that text */
	APPLY_LIMIT_MS = 20000,   /* by then all nodes must have been asked to agree */
	APPLY_RETRY_MS = 5000,    /* between two tries to catch up */
	APPLY_ABSENT_STEP = 1000, /* serials to skip: an absent node can't use up so many alone */
	APPLY_REPORT_MAX = 8192,  /* bytes of what a node says, with the NUL */
};

/* The first byte of each answer, so these numbers stay. A text follows: the reason, remarks, or the
 * file that was fetched. */
enum apply_verdict {
	APPLY_NOT_ASKED,
	APPLY_AGREES,
	APPLY_BUSY,
	APPLY_REFUSES,
	APPLY_UNREACHABLE, /* noted here for a node that doesn't answer */
	APPLY_ABSENT,      /* missing, as the operator allowed */
	APPLY_DONE,        /* has done as asked */
};

struct apply_result {
	struct svip_addr node; /* must be first: results are sorted by it */
	enum apply_verdict verdict;
	char report[APPLY_REPORT_MAX];
};

/* What the control process and its jobs share, zeroed at first. It outlives them, so a text stays
 * staged here when the control process crashes. */
struct apply {
	struct apply_staged {        /* only changed with files_lock() */
		bool taken;          /* something is staged, or may be */
		bool change;         /* of Sentinels, nodes, lease or guards */
		struct svip_addr by; /* the node that staged it; family 0: fetched by this one */
		/* That node's svipd is one of these two processes: if it had just been restarted,
		 * this node may still have known the one before. 0: none. */
		uint64_t incarnation, successor;
		uint64_t serial;
		uint8_t digest[CONF_HEADER_DIGEST_LEN];
		svip_ms until;
	} staged;

	/* The last change that was begun here. */
	enum apply_phase {
		APPLY_NEVER, /* there was none */
		APPLY_RUNS,
		APPLY_DIED,   /* its process has died: apply_catch_up() sees how far it got */
		APPLY_FAILED, /* over, but not all nodes have the text; perhaps none has */
		APPLY_FINE,
	} phase;
	bool decided; /* the text is FILE now: no way back */
	int n_absent; /* nodes that may be missing, of FILE or of the new text */
	struct svip_addr absent[SVIP_NODES_MAX];
	int n_nodes;
	struct apply_result result[SVIP_NODES_MAX]; /* in the order of addresses */

	/* For catching up. */
	svip_ms seen; /* since when others have what is staged here; 0: none has */
	svip_ms next_fetch;
	uint64_t odd_serial; /* of a peer's text that can't be taken: logged already */
};

/* To be called once. This node is busy until the first apply_catch_up(): a former svipd may have
 * left something staged. */
void apply_init(struct apply *, const struct settings *);

/* ---- in the control process itself: these don't wait ---- */

/* An operator applies. NULL: apply_run() must follow in another process; else why not. absent:
 * nodes that may be missing. */
const char *apply_begin(
    struct apply *, const struct settings *, int n_absent, const char absent[][CTL_ARG_MAX]);
/* To be called when that process has ended in any way, and at the start of the control process.
 * apply_catch_up() cleans up after it. Status 0: it has told its end itself, and the next may have
 * begun since. */
void apply_ended(void *apply, int status);

/* Twice a second: notes what heartbeats say of a staged text. True: apply_catch_up() has something
 * to do. Only one apply_catch_up() may run at a time. */
bool apply_watch(struct apply *, const struct settings *);

/* Nothing is staged here, and nothing is being applied from here. Stays true only under
 * files_lock(). */
bool apply_idle(const struct apply *);

/* How far it is, for svipctl. */
struct json_t *apply_json(const struct apply *, const struct settings *);

/* ---- in processes of their own, with the settings in force ---- */

/* The text may have a version's line. The result is in struct apply. */
void apply_run(struct apply *, const struct settings *, const char *text, size_t len);

/* Answers a node, this one or a peer, that asks to stage, commit, discard or fetch. The answer must
 * be zeroed. */
void apply_asked(struct apply *, const struct settings *, int node, enum channel_kind,
    const void *body, size_t len, struct answer *);

/* Drops a staged text that no decision will come for. Fetches a peer's later configuration, and
 * takes it over if it follows this node's file. */
void apply_catch_up(struct apply *, const struct settings *);

#endif
