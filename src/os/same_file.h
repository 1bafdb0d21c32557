/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares files by their identity, because links give one file several paths. */
#ifndef OS_SAME_FILE_H
#define OS_SAME_FILE_H

#include <stdbool.h>

/* Returns true if both paths lead to one existing file or directory. */
bool is_same_file(const char *a, const char *b);

#endif
