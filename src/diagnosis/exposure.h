/* SPDX-License-Identifier: BSD-2-Clause */
/* The notes of `svipctl check` on what strangers can reach on this host. */
#ifndef DIAGNOSIS_EXPOSURE_H
#define DIAGNOSIS_EXPOSURE_H

#include "recommended.h"

void exposure_each(const struct report *, recommended_note *, void *ctx);

#endif
