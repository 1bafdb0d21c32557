/* SPDX-License-Identifier: BSD-2-Clause */
/* Opens the configuration file of a Redis or a Sentinel, and splits its lines into words. */
#ifndef SVIPCTL_REDIS_FILE_H
#define SVIPCTL_REDIS_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

/* A server names the first file, and each file names the next, so nothing else limits the work. */
enum { REDIS_FILE_DEPTH_MAX = 16, REDIS_FILES_MAX = 4096 };

/* Opens a regular file. Anything else could block or never end. Returns NULL and sets *why. */
FILE *redis_file_open(const char *path, const char **why);

/* Copies the next word without its quotes, and moves *at past it. A long word is cut. */
void redis_file_read_word(const char **at, char word[PATH_MAX]);

#endif
