/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The format of FILE.priorities: a first line with the version, and a line for each record.
 *
 *   # svipd 1: replica-priority to restore
 *   100 7 file mymaster
 *
 * The fields are the old priority, the epoch, `file` or `memory` (in_file), and the master name.
 */
#ifndef STEERING_PRIORITY_FILE_H
#define STEERING_PRIORITY_FILE_H

#include "priority.h"

#define PRIORITY_FILE_HEADER "# svipd 1: replica-priority to restore\n"

enum { PRIORITY_FILE_LINE_MAX = SVIP_NAME_MAX + 48 }; /* bytes, with the NUL */

struct priority_entry {
	char name[SVIP_NAME_MAX];
	struct priority_record record;
};

/* Writes a line with its end, and returns its length. */
size_t priority_file_format(const struct priority_entry *, char out[PRIORITY_FILE_LINE_MAX]);

/* Reads a line without its end. False: it is damaged. */
bool priority_file_parse(const char *line, struct priority_entry *);

#endif
