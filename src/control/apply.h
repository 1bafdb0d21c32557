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
	/* How long a staged text still waits for the commit request once a peer has its serial. */
	APPLY_DECIDED_MS = 2000,
	/* The time within which the text must have been sent to all nodes for staging. */
	APPLY_LIMIT_MS = 20000,
	/* The pause between two attempts to fetch a peer's newer configuration. */
	APPLY_RETRY_MS = 5000,
	/*
	 * The serial grows by this much if a node is absent, so that changes made on the absent
	 * node do not reach the same serial.
	 */
	APPLY_ABSENT_STEP = 1000,
	/* The size of a node's report in bytes, with the NUL. */
	APPLY_REPORT_MAX = 8192,
};

/*
 * A node's verdict is the first byte of its reply, so these numbers must not change. That byte is
 * followed by a text: the reason, warnings, or the fetched file.
 */
enum apply_verdict {
	APPLY_NOT_ASKED,
	APPLY_AGREES,
	APPLY_BUSY,
	APPLY_REFUSES,
	/* The applying node records this for a node that does not answer. */
	APPLY_UNREACHABLE,
	APPLY_ABSENT, /* missing, as the operator allowed */
	APPLY_DONE,   /* has done as asked */
};

struct apply_result {
	struct svip_addr node; /* must be first: results are sorted by it */
	enum apply_verdict verdict;
	char report[APPLY_REPORT_MAX];
};

/*
 * What the control process and its jobs share, zeroed at first. This shared memory outlives them,
 * so a text stays staged here when the control process crashes.
 */
struct apply {
	/* The staged configuration. It is changed only under files_lock(). */
	struct apply_staged {
		bool taken; /* something is staged, or may be */
		/* The text changes the Sentinels, the nodes, the lease or the guard times. */
		bool change;
		/* The node that staged the text; family 0 if this node fetched it from a peer. */
		struct svip_addr by;
		/*
		 * The ids of the current and of a possible newer svipd process on the node `by`; 0
		 * if there is none. Either may have staged the text, because this node may not have
		 * confirmed a restart yet.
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
		/* The job has died; apply_catch_up() finds out how far it got. */
		APPLY_DIED,
		APPLY_FAILED, /* over, but not all nodes have the text; perhaps none has */
		APPLY_FINE,
	} phase;
	/* The new text has replaced FILE on this node, so the change can no longer be aborted. */
	bool decided;
	/*
	 * The nodes that --absent-ok allows to be missing. They may be in the old or the new
	 * configuration.
	 */
	int n_absent;
	struct svip_addr absent[SVIP_NODES_MAX];
	int n_nodes;
	struct apply_result result[SVIP_NODES_MAX]; /* in the order of addresses */

	/* The remaining members are for catching up with a peer's newer configuration. */

	/* When a peer was first seen with the staged serial or a later one; 0 if none has been. */
	svip_ms seen;
	svip_ms next_fetch;
	/*
	 * The serial of a peer's configuration that was refused, kept so that this is logged only
	 * once.
	 */
	uint64_t odd_serial;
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

/*
 * Drops a staged text that no decision will come for. Fetches a peer's later configuration, and
 * applies it if it is a successor of this node's file.
 */
void apply_catch_up(struct apply *, const struct settings *);

#endif
