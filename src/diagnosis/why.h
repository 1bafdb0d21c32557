/* SPDX-License-Identifier: BSD-2-Clause */
/* Explains an instance's state, for `svipctl why` and the log. Decides nothing. */
#ifndef DIAGNOSIS_WHY_H
#define DIAGNOSIS_WHY_H

#include "report.h"

enum { WHY_TEXT_MAX = 1024 };

/*
 * Why the core's instance of that number is in its state: one English sentence with the numbers of
 * the rule that decides, in printable ASCII, without a full stop. Returns out.
 */
const char *why_text(const struct report *, int index, char out[WHY_TEXT_MAX]);

/* This node or another holds by consent, as no majority of the Sentinels confirms it. */
bool why_by_consent(const struct report *, int index);

/* What a person can do about it, as a text of text.h; NULL: nothing needs to be done. */
const char *why_next(const struct report *, int index);

#endif
