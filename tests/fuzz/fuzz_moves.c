/* SPDX-License-Identifier: BSD-2-Clause */
/* Histories from the disk and from other nodes: whatever is accepted can be reviewed, shown and
 * written, and what was written can be read. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "control/move_json.h"
#include "fuzz.h"

static void
try(const char *in, size_t len, bool from_peer)
{
	static struct move_list list;
	char *text;

	list.n = 0;
	memset(list.last_held, 0, sizeof(list.last_held));
	if (move_json_read(&list, in, len, from_peer) == -1)
		return;
	move_list_review(&list, 1);
	for (int i = 0; i < list.n; i++) {
		json_t *line = move_json_line(&list.entry[i]);

		MUST(line != NULL);
		json_decref(line);
	}
	text = move_json_write(&list, 4096, from_peer);
	MUST(text != NULL && strlen(text) <= 4096);
	MUST(move_json_read(&list, text, strlen(text), from_peer) != -1);
	free(text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	try((const char *)in, len, false);
	try((const char *)in, len, true);
	return 0;
}
