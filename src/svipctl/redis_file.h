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

/* Where a word has quotes, from the usual to the worst. */
enum redis_quoting {
	REDIS_QUOTING_PLAIN,    /* nowhere, or around all of it */
	REDIS_QUOTING_INSIDE,   /* around its end, as in a'b' */
	REDIS_QUOTING_JOINED,   /* it goes on after a closing quote, which only Valkey 9 allows */
	REDIS_QUOTING_UNCLOSED, /* no server accepts that */
};

/* Copies the next word without its quotes, and moves *at past it. A long word is cut. */
enum redis_quoting redis_file_read_word(const char **at, char word[PATH_MAX]);

#endif
