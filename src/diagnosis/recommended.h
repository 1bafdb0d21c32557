/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the setup with the recommended settings of doc/OPERATE.md, for `svipctl check`. */
#ifndef DIAGNOSIS_RECOMMENDED_H
#define DIAGNOSIS_RECOMMENDED_H

#include "report.h"

typedef void recommended_note(void *ctx, const char *name, const char *text, const char *remedy);

/* Calls note() for each difference. */
void recommended_each(const struct report *, recommended_note *, void *ctx);

#endif
