/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The format of FILE.priorities: a first line with the version, and a line for each record.
 *
 *   # svipd 1: replica-priority to restore
 *   100 7 file mymaster
 *
 * The fields are the old priority, the epoch, `file` or `memory` (in_file), and the master name.
 *
 * Version 2 has `steered` or `blocked` before the name. It is written only while there is a block.
 *
 * A stored file may have a `steered` record with the epoch PRIORITY_NOTED. That is only a note of
 * the operator's priority, so there is nothing to restore.
 */
#ifndef PRIORITY_PRIORITY_FILE_H
#define PRIORITY_PRIORITY_FILE_H

#include "priority.h"

#define PRIORITY_NOTED UINT64_MAX

/* The maximum sizes of the first line and of any other line, including the NUL. */
enum { PRIORITY_FILE_HEADER_MAX = 48, PRIORITY_FILE_LINE_MAX = SVIP_NAME_MAX + 56 };

struct priority_entry {
	char name[SVIP_NAME_MAX];
	struct priority_record record;
};

/*
 * Formats the whole file into `out`, in the lowest version that can hold these n entries. The text
 * is empty if n is 0. `out` must have room for the header and n lines.
 */
void priority_file_format(const struct priority_entry *, int n, char *out);

/* Reads the first line of a file. Returns its version, or 0 if that is unknown. */
int priority_file_version(const char *line);

/* Parses a record's line, without its newline. Returns false if it is damaged. */
bool priority_file_parse(const char *line, int version, struct priority_entry *);

#endif
