/* SPDX-License-Identifier: BSD-2-Clause */
/* Has the control process write a list, and retries after an error. Must not wait for the disk. */
#include "store_sync.h"

#include <errno.h>

#include "os/clock.h"
#include "runtime/ipc_server.h"

enum { COMPLAIN_MS = 60000 };

/* The control process writes one file at a time. */
static struct store_sync *current;

static void
on_stored(const struct stored *result)
{
	struct store_sync *file = current;

	file->writing = false;
	file->dirty |= result->error != 0;
	if (result->error != 0 && result->error != EPIPE) {
		file->again = clock_ms() + IPC_SERVER_AGAIN_MS;
		log_seldom(
		    &file->limit, COMPLAIN_MS, "cannot store %s: %.500s", file->name, result->why);
	}
	file->stored();
}

enum store_sync_state
store_sync(struct store_sync *file)
{
	const char *text;
	size_t len;

	if (!file->dirty && !file->writing)
		return STORE_SYNC_DONE;
	if (clock_ms() < file->again)
		return STORE_SYNC_FAILED;
	if (ipc_server_busy())
		return STORE_SYNC_PENDING;
	current = file;
	text = file->format(&len);
	file->writing = ipc_server_store(file->what, text, len, on_stored);
	file->dirty = !file->writing;
	return STORE_SYNC_PENDING;
}
