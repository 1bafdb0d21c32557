/* SPDX-License-Identifier: BSD-2-Clause */
/* The rows that svipctl adds to svipd's reply to `check`. */
#ifndef SVIPCTL_CHECK_ROW_H
#define SVIPCTL_CHECK_ROW_H

#include <jansson.h>

/* What a row is if it has a remedy. Without one, it is ok. */
enum check_row_kind {
	CHECK_ROW_NOTE,     /* leaves the verdict as it is */
	CHECK_ROW_DEGRADED, /* also makes a verdict of ok degraded */
};

/* Both texts may have the marks of util/markup.h. `remedy` may be NULL. */
void check_row_add(
    json_t *answer, enum check_row_kind, const char *name, const char *detail, const char *remedy);

#endif
