/* SPDX-License-Identifier: BSD-2-Clause */
/* Single lines of a text file. A file that cannot be read has none. */
#ifndef SHARED_LINES_H
#define SHARED_LINES_H

#include <stdbool.h>

/* Returns the rest of the first line that begins with this text, from text_of(), or NULL. */
const char *lines_find(const char *path, const char *begin);
/* Returns true if the file can be read, and has this line. */
bool lines_contain(const char *path, const char *line);
/* Reads the number that follows `label` at the start of a line. Returns -1 if there is none. */
long long lines_read_number(const char *path, const char *label);

#endif
