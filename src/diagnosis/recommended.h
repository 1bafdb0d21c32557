/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the setup with the recommended settings of doc/OPERATE.md, for `svipctl check`. */
#ifndef DIAGNOSIS_RECOMMENDED_H
#define DIAGNOSIS_RECOMMENDED_H

#include "report.h"

/* If `remedy` repeats its commands for several hosts, `brief` has them once. Else it is NULL. */
typedef void recommended_note(
    void *ctx, const char *name, const char *text, const char *remedy, const char *brief);

/* Calls note() for each difference. */
void recommended_each(const struct report *, recommended_note *, void *ctx);

#endif
