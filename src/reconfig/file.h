/* SPDX-License-Identifier: BSD-2-Clause */
/* FILE, the configuration, and what stands beside it: FILE.before, FILE.inforce and others. */
#ifndef RECONFIG_FILE_H
#define RECONFIG_FILE_H

#include <svip/settings.h>

/* Reads FILE for this host. NULL: *why has a line for each fault, good until another file is read.
 * Else *why is NULL, and warnings are logged. */
struct settings *file_read(const char **why);

/* The same for any file that isn't to be taken over now: its warnings aren't logged. */
struct settings *file_look(const char *file, const char **why);

/* The path of FILE, links resolved, with this end added. False: there is no such file. */
bool file_beside(const char *end, char *out, size_t size);
const char *file_beside_name(const char *end); /* the same path, by text_of() */

/* Before those, at the start: state files are there instead (conf/state_files.h), unless it is
 * empty. */
void file_state_directory(const char *directory);

/* Reads the file at that path. NULL: there is none, or the log says what is wrong with it. */
struct settings *file_read_beside(const char *end);

/* Whether the configuration file and the key file can be read without blocking the loop. A worker
 * thread tries it, which also brings them into the page cache. False: not yet, ask again soon. */
bool file_responds(const char **why);

#endif
