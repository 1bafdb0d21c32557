/* SPDX-License-Identifier: BSD-2-Clause */
/* Gives each code of a cause its word. Must not give two codes the same one. */
#include "cause_code.h"

static const char *const words[CODE_FIRST_REASON] = {
#define CODE(name, word) [name] = word,
#include "cause_code.def"
#undef CODE
};

const char *
cause_code_word(enum cause_code code)
{
	if (code < CODE_FIRST_REASON)
		return words[code];
	return core_reason_word((enum core_reason)(code - CODE_FIRST_REASON));
}
