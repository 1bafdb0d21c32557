/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config apply`: distributes a configuration from any node to all, or to none.
 *
 * The applying node stages the text on every node, itself included, in the order of their
 * addresses. Each node validates it and stores it as FILE.new. If two nodes apply at once, the
 * first node in that order accepts only one text. When all have agreed, the applying node replaces
 * its own file. That one rename(2) is the decision. It then tells the others to commit. They would
 * also find out by themselves: a node that sees a higher serial in a heartbeat fetches that text,
 * if it is a successor of its own (conf_header.h).
 *
 * A staged text is dropped if no decision comes in time, or if the svipd that staged it restarts.
 * So after a crash before the decision all nodes keep the old text, and after a later one all get
 * the new text.
 *
 * Whatever blocks runs in a job. A job holds files_lock() while it waits for the disk, but never
 * while it waits for another node.
 */
#ifndef CONTROL_APPLY_H
#define CONTROL_APPLY_H

#include "channel_client.h"
#include "files.h"
#include "wire/ctl_request.h"

enum {
	APPLY_STAGED_MS = 30000, /* how long a staged text waits for the decision */
	APPLY_DECIDED_MS = 2000, /* how long it still waits once others have that text */
	APPLY_LIMIT_MS = 20000,  /* by then all nodes must have been asked to agree */
	APPLY_RETRY_MS = 5000,   /* between two tries to catch up */
	/* Serials skipped if a node is absent, so that it cannot catch up with its own changes. */
	APPLY_ABSENT_STEP = 1000,
	APPLY_REPORT_MAX = 8192, /* bytes of what a node says, with the NUL */
};

/*
 * The first byte of each reply, so these numbers must not change. It is followed by a text: the
 * reason, warnings, or the fetched file.
 */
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
		/*
		 * The process of that node that staged it is one of these two, because this node
		 * may not have noticed its restart yet. 0: none.
		 */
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

/*
 * Initialises the state, once. The node counts as busy until the first apply_catch_up(), because a
 * previous svipd may have left a staged text.
 */
void apply_init(struct apply *, const struct settings *);

/* ---- in the control process itself: these don't wait ---- */

/*
 * Starts an apply. `absent` lists the nodes that may be missing. Returns an error message, or NULL;
 * apply_run() must then follow in a job.
 */
const char *apply_begin(
    struct apply *, const struct settings *, int n_absent, const char absent[][CTL_ARG_MAX]);
/*
 * Marks the apply as died if its job did; apply_catch_up() then cleans up. Call it when the job
 * ends, and when the control process starts. Status 0 changes nothing: the job has recorded its own
 * result.
 */
void apply_ended(void *apply, int status);

/*
 * Checks the peers' serials; call it twice a second. Returns true if apply_catch_up() has work to
 * do. Only one apply_catch_up() may run at a time.
 */
bool apply_watch(struct apply *, const struct settings *);

/*
 * Returns true if nothing is staged here or being applied from here. Stable only under
 * files_lock().
 */
bool apply_idle(const struct apply *);

/* Returns the progress of the apply, for svipctl. */
struct json_t *apply_json(const struct apply *, const struct settings *);

/* ---- in jobs, with the active settings ---- */

/*
 * Applies the text to all nodes, replacing any serial line in it. Leaves the result in struct
 * apply.
 */
void apply_run(struct apply *, const struct settings *, const char *text, size_t len);

/* Answers a node, this one or a peer, that asks to stage, commit, discard or fetch. The answer must
 * be zeroed. */
void apply_asked(struct apply *, const struct settings *, int node, enum channel_kind,
    const void *body, size_t len, struct answer *);

/* Drops a staged text that no decision will come for. Fetches a peer's later configuration, and
 * takes it over if it follows this node's file. */
void apply_catch_up(struct apply *, const struct settings *);

#endif
