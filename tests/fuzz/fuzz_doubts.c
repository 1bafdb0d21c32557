/* SPDX-License-Identifier: BSD-2-Clause */
/* FILE.stale: every master that is read has a doubt, and survives being written again. */
#include <string.h>

#include "fuzz.h"
#include "priority/doubt_file.h"

static bool
is_same_entry(const struct doubt_entry *a, const struct doubt_entry *b)
{
	const struct dataset_past *of_a = &a->note.past, *of_b = &b->note.past;

	return strcmp(a->name, b->name) == 0 && a->note.kind == b->note.kind &&
	       of_a->knows_epoch == of_b->knows_epoch && of_a->epoch == of_b->epoch &&
	       of_a->at.replid == of_b->at.replid && of_a->at.offset == of_b->at.offset &&
	       of_a->empty == of_b->empty;
}

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	static struct doubt_entry first[SVIP_INSTANCES_MAX], second[SVIP_INSTANCES_MAX];
	static char text[DOUBT_FILE_MAX];
	int n;

	if (len == 0 || len >= sizeof(text))
		return 0;
	memcpy(text, in, len);
	n = doubt_file_parse(text, len, first);
	if (n <= 0)
		return 0;
	len = doubt_file_format(first, n, text);
	MUST(len < sizeof(text) && doubt_file_parse(text, len, second) == n);
	for (int i = 0; i < n; i++)
		MUST(first[i].note.kind != DOUBT_NONE && is_same_entry(&first[i], &second[i]));
	return 0;
}
