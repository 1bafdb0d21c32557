/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The codes of causes and of obstacles to readiness, which SCRIPTING.md lists. Only their words are
 * stable, so the numbers must not be stored or sent to another node.
 */
#ifndef UTIL_CAUSE_CODE_H
#define UTIL_CAUSE_CODE_H

#include <svip/core.h>

enum cause_code {
	CODE_NONE,
#define CODE(name, word) name,
#include "cause_code.def"
#undef CODE
	/* Each reason of the core is a code, too. These have names because tables use them. */
	CODE_FIRST_REASON,
	CODE_ADDRESS_REFUSED = CODE_FIRST_REASON + WHY_ADDRESS_REFUSED,
	CODE_CONFLICT = CODE_FIRST_REASON + WHY_CONFLICT,
	CODE_LINK_DOWN = CODE_FIRST_REASON + WHY_LINK_DOWN,
	CODE_MAINTENANCE = CODE_FIRST_REASON + WHY_MAINTENANCE,
	CODE_NO_QUORUM = CODE_FIRST_REASON + WHY_NO_QUORUM,
	CODE_STOPPING = CODE_FIRST_REASON + WHY_STOPPING,
};

static inline enum cause_code
cause_code_of_reason(enum core_reason reason)
{
	return (enum cause_code)(CODE_FIRST_REASON + (int)reason);
}

/* Returns the word for JSON, metrics and the log, or NULL for CODE_NONE. */
const char *cause_code_word(enum cause_code);

#endif
