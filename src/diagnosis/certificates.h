/* SPDX-License-Identifier: BSD-2-Clause */
/* Reports the expiry times of the TLS certificates that this node depends on. */
#ifndef DIAGNOSIS_CERTIFICATES_H
#define DIAGNOSIS_CERTIFICATES_H

#include "report.h"

/* Builds the array `certificates` of status, which is empty without TLS. The caller owns it. */
struct json_t *certificates_json(const struct report *);

#endif
