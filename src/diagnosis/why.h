/* SPDX-License-Identifier: BSD-2-Clause */
/* Explains an instance's state, for `svipctl why` and the log. Decides nothing. */
#ifndef DIAGNOSIS_WHY_H
#define DIAGNOSIS_WHY_H

#include "report.h"

/* There is room for a list of Sentinels and their masters, all with the longest host names. */
enum { WHY_TEXT_MAX = 3072 };

/* The only advice on ending a dry run: in any other order, two hosts may have the VIP. */
#define WHY_END_DRY_RUN "to end the dry run, follow \"The cutover by hand\" in MIGRATE.md"

/* The advice on an address conflict. svipd cannot tell which side has the wrong address. */
#define WHY_END_CONFLICT                                                                           \
	"if the address belongs to the host with that MAC, the VIP is wrong: correct it in a copy of svipd.conf, and run «svipctl config apply FILE»; otherwise remove the address from that host"

/*
 * Writes why the instance is in its state: one English sentence with the numbers of the deciding
 * rule, in printable ASCII, without a full stop. Returns out.
 */
const char *why_text(const struct report *, int instance, char out[WHY_TEXT_MAX]);

/* Returns the operator's next step as a temporary text (text.h), or NULL if none is needed. */
const char *why_next(const struct report *, int instance);

#endif
