/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The format of `config export` and `config import`. It is one JSON object, so input that is cut
 * short anywhere does not parse:
 *
 *	{"svipd-export": 1, "directory": "/etc/svipd", "files": {"/etc/svipd/key": BASE64, ...},
 *	 "checksum": HEX}
 *
 * "svipd-export" is the version. "files" has svipd.conf, the key, and the password files in the
 * directory, each under the path by which svipd.conf names it. A key outside the directory is there
 * only so that the import can compare it. "checksum" is the BLAKE2b-256 of "files" as compact JSON with sorted keys. It detects damage, not forgery. Every function exits on an error, and no message quotes
 * the input, which has secrets.
 */
#ifndef SETUP_EXPORT_FORMAT_H
#define SETUP_EXPORT_FORMAT_H

#include <jansson.h>
#include <stddef.h>

enum {
	EXPORT_VERSION = 1,
	/* In bytes. It has room for the largest svipd.conf with a password for each master. */
	EXPORT_SIZE_MAX = 4 << 20,
};

json_t *export_format_create(const char *directory);
void export_format_add_file(json_t *export, const char *path, const char *content, size_t size);
/* Adds the checksum, and prints the export to stdout. */
void export_format_write(json_t *export);

/* Reads stdin to its end, and returns it if it is a whole export of this version. */
json_t *export_format_read(void);
const char *export_format_get_directory(const json_t *export);

/*
 * Removes a file from the export. Returns its content with a NUL after it, which the caller frees,
 * or NULL if there is no such file. It must have between 1 and `max` bytes.
 */
char *export_format_take_file(json_t *export, const char *path, size_t max, size_t *size);
/* Returns the path of a file that has not been taken, or NULL. */
const char *export_format_find_file_left(const json_t *export);

/* Says why the import has changed nothing, and exits. */
void export_format_refuse(const char *about, const char *why) __attribute__((noreturn));

#endif
