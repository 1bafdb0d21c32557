/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps a state file equal to a list in memory. The control process does the writing. */
#ifndef PRIORITY_STORE_SYNC_H
#define PRIORITY_STORE_SYNC_H

#include "ipc/ipc.h"
#include "os/log.h"

struct store_sync {
	enum store what;
	const char *name; /* of the list, for the log */
	/* Returns the content, and its length in *len. An empty one removes the file. */
	const char *(*format)(size_t *len);
	void (*stored)(void); /* is called from the event loop after each attempt */
	bool dirty;           /* the owner sets this when the list has changed */
	bool writing;
	svip_ms again; /* no new attempt before this time, after an error */
	struct log_limit limit;
};

enum store_sync_state {
	STORE_SYNC_DONE, /* the file matches the list in memory */
	STORE_SYNC_PENDING,
	STORE_SYNC_FAILED, /* the write has failed; that is logged, and retried */
};

/* Starts writing the list if it has changed, and returns the state of the file. Never blocks. */
enum store_sync_state store_sync(struct store_sync *);

#endif
