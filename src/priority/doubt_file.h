/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The format of FILE.stale. Version 1 is a list of masters. Version 2 appends a NUL, its own
 * heading, and a line for each of those masters, in the same order:
 *
 *   # svipd 1: masters that may have gone on without this host
 *   mymaster
 *   \0# svipd 2: kind, epoch, replication id, offset, keys
 *   own 7 9f3c0a7e51b2d4c1 48210937 some
 *
 * The kind is "own" or "shared", and the keys are "some" or "none". An unknown epoch is -1, and an
 * unknown id 0. A reader of version 1 stops at the NUL, so a downgrade keeps the doubt.
 */
#ifndef PRIORITY_DOUBT_FILE_H
#define PRIORITY_DOUBT_FILE_H

#include <stddef.h>

#include "doubt.h"

enum {
	DOUBT_FILE_LINE_MAX = 80, /* of a heading, and of the facts about one master */
	DOUBT_FILE_MAX =
	    2 * DOUBT_FILE_LINE_MAX + SVIP_INSTANCES_MAX * (SVIP_NAME_MAX + DOUBT_FILE_LINE_MAX),
};

struct doubt_entry {
	char name[SVIP_NAME_MAX];
	struct doubt_note note;
};

/* Writes version 2, and returns its length. That is 0 without entries. */
size_t doubt_file_format(const struct doubt_entry *, int n, char out[DOUBT_FILE_MAX]);

/*
 * Reads either version, and returns the number of entries; -1 for another format. The text is
 * changed, and needs room for a NUL after its `len` bytes. A master whose facts are missing or
 * damaged keeps its doubt, without them.
 */
int doubt_file_parse(char *text, size_t len, struct doubt_entry out[SVIP_INSTANCES_MAX]);

#endif
