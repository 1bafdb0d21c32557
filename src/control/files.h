/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Writes FILE, the configuration, and its companion files, from processes that may block. A crash
 * at any point leaves FILE complete, either old or new. Must not be used as root: the directory
 * belongs to the service's user, who could redirect a write with a link.
 */
#ifndef CONTROL_FILES_H
#define CONTROL_FILES_H

#include <svip/settings.h>

#include "ipc/ipc.h"
#include "wire/conf_header.h"

enum files_name {
	FILES_CONF, /* FILE itself, wherever a link points */
	FILES_NEW,  /* .new        staged: checked, and on the disk */
	FILES_OLD,  /* .old        what the last commit has replaced */
	/* From here on, state files (conf/state_files.h): */
	FILES_SENTINELS, /* .sentinels  which Sentinel each entry of `sentinels` means */
	/*
	 * .inforce  the active Sentinels, nodes, lease and guards; FILE may have been edited since
	 */
	FILES_INFORCE,
	/*
	 * .before: during a change of the Sentinels, nodes, lease or guards, their old values,
	 * which are still active
	 */
	FILES_BEFORE,
	/* .next: during such a change, the new values */
	FILES_NEXT,
	FILES_PRIORITIES, /* .priorities replica priorities to restore */
	FILES_DOUBTS,     /* .stale masters that went on without this host */
	/* .history: the last moves of the VIPs */
	FILES_HISTORY,
};

/*
 * Initialises the module with the daemon's startup settings, against which a new FILE is checked
 * for changes that need a restart. The lock must be in shared memory. Call it first.
 */
void files_init(const struct settings *, struct lock *);

/* Take and release the lock that every writing function below needs. */
void files_lock(void);
void files_unlock(void);

/* Returns a file's path, or "" if FILE is gone. The next call into this module overwrites it. */
const char *files_path(enum files_name);

/*
 * Returns FILE's text, which the caller frees, or NULL if it is unreadable or too large for the
 * peer channel.
 */
char *files_read(size_t *len);

/*
 * The functions below return true on success; after a failure nothing in use has changed. They
 * always set *why, to the errors or to a staged text's warnings, one per line.
 */

/*
 * Renames a FILE.new that svipd did not write, so that a newer configuration can be fetched from a
 * peer without an operator's help.
 */
void files_make_room(void);

/* Stores a text as FILE.new, if it is a valid configuration for this host that needs no restart. */
bool files_stage(const char *text, size_t len, const char **why);
bool files_discard(const char **why);

/*
 * Replaces FILE with FILE.new, if that still has this digest. `before` is the text for FILE.before
 * if this starts a change of Sentinels, nodes, lease or guards, or else NULL.
 */
bool files_commit(
    const uint8_t digest[CONF_HEADER_DIGEST_LEN], const char *before, const char **why);

/*
 * Writes a state file for the main process. STORE_BEGIN starts a change of Sentinels, nodes, lease
 * or guards without touching FILE: FILE.inforce becomes FILE.before, and the text becomes
 * FILE.next. STORE_SETTLE ends the change: the text becomes FILE.inforce, and FILE.before and
 * FILE.next are removed.
 */
bool files_store(enum store, const char *text, size_t len, const char **why);

/* Replaces FILE.history. Takes the lock by itself, because another process may be moving the state
 * files into a new state directory. */
bool files_history(const char *text, const char **why);

/* Replaces the key file that the configuration names with this text, which must have valid keys. */
bool files_keys(const char *text, const char **why);

#endif
