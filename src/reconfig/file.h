/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads FILE, the configuration, and its companion files such as FILE.before and FILE.inforce. */
#ifndef RECONFIG_FILE_H
#define RECONFIG_FILE_H

#include <svip/settings.h>

/*
 * Reads FILE for this host and logs its warnings. Returns NULL on failure. *why then has one line
 * for each error, and is valid until the next file is read. Otherwise *why is NULL.
 */
struct settings *file_read(const char **why);

/* Like file_read(), but reads any file and logs no warnings. */
struct settings *file_look(const char *file, const char **why);

/* Writes the path of FILE's companion with the suffix `end`. Returns true if that file exists. */
bool file_beside(const char *end, char *out, size_t size);
/* Returns the path that file_beside() writes, in a temporary buffer from text_of(). */
const char *file_beside_name(const char *end);

/*
 * Sets the directory for state files (conf/state_files.h); "" keeps them next to FILE. Call it at
 * startup, before the functions above.
 */
void file_state_directory(const char *directory);

/* Reads the companion file with this suffix. Returns NULL if it is missing, or invalid (logged). */
struct settings *file_read_beside(const char *end);

/*
 * Returns true if the configuration file and the key file can be read without blocking the loop. A
 * worker thread tries to read them, which also brings them into the page cache. After false, call
 * it again soon.
 */
bool file_responds(const char **why);

#endif
