/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * FILE, the configuration, and the files beside it, for processes that may wait. A crash at any
 * point leaves FILE whole, old or new. Must not be used by root: the folder is the service's
 * user's, who could place a link there and have root write anywhere.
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
	/* .inforce the Sentinels, nodes, lease and guards in force: FILE may have been edited
	 * since */
	FILES_INFORCE,
	/* .before while a change of these is under way: the old ones, still in force */
	FILES_BEFORE,
	FILES_NEXT,       /* .next       and the new ones */
	FILES_PRIORITIES, /* .priorities replica priorities to restore */
	FILES_HISTORY,    /* .history    the last moves */
};

/* Before anything else here, with the settings of the daemon's start: a new FILE mustn't differ
 * from them in what needs a restart. The lock lies in memory that all these processes share. */
void files_init(const struct settings *, struct lock *);

/* Around every call below that writes. */
void files_lock(void);
void files_unlock(void);

/* "": FILE is gone. Overwritten by the next call of any function here. */
const char *files_path(enum files_name);

/* FILE's text, to be freed. NULL: it can't be read, or is too large for the peers' channel. */
char *files_read(size_t *len);

/*
 * True: done. False: nothing that is in use has changed. *why is always set: what is wrong or,
 * with a staged text, worth knowing; a line each.
 */

/* Moves an administrator's FILE.new aside: a node that catches up must not wait for people. */
void files_make_room(void);

/* Keeps a text as FILE.new if it is a configuration for this host that doesn't need a restart. */
bool files_stage(const char *text, size_t len, const char **why);
bool files_discard(const char **why);

/*
 * FILE.new takes FILE's place if it still has that digest. before: the text for FILE.before, if a
 * change of Sentinels, nodes, lease or guards begins with it; else NULL.
 */
bool files_commit(
    const uint8_t digest[CONF_HEADER_DIGEST_LEN], const char *before, const char **why);

/*
 * Stores a text for the main process. STORE_BEGIN: such a change begins, and FILE stays:
 * FILE.inforce becomes FILE.before, and the text FILE.next. STORE_SETTLE: the change is over: the
 * text becomes FILE.inforce, and FILE.before and FILE.next are removed.
 */
bool files_store(enum store, const char *text, size_t len, const char **why);

/* Replaces FILE.history. Takes the lock by itself, because another process may be moving the state
 * files into a new state directory. */
bool files_history(const char *text, const char **why);

/* The text, which ends with a NUL and has keys that work, takes the place of FILE's key-file. */
bool files_keys(const char *text, const char **why);

#endif
