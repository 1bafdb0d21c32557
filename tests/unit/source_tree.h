/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the files of the source tree, wherever a test is started. The build defines SOURCE_TREE,
 * and the variable srcdir overrides it for a tree that has been moved.
 */
#ifndef SVIP_SOURCE_TREE_H
#define SVIP_SOURCE_TREE_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Returns the path of a file that is named from the top of the tree. The next call replaces it. */
static inline const char *
source_path(const char *name)
{
	static char path[4096];

	snprintf(path, sizeof(path), "%s/%s", getenv("srcdir") ?: SOURCE_TREE, name);
	return path;
}

/* Opens such a file, or fails the test with its path. */
static inline FILE *
source_open(const char *name)
{
	const char *path = source_path(name);
	FILE *file = fopen(path, "r");

	if (file == NULL)
		fail_msg("cannot read %s: %s", path, strerror(errno));
	return file;
}

/* Returns the whole text of such a file, which the caller frees. */
static inline char *
source_read(const char *name)
{
	FILE *file = source_open(name);
	char *text = NULL;
	size_t size = 0;

	assert_true(getdelim(&text, &size, '\0', file) > 0);
	fclose(file);
	return text;
}

#endif
