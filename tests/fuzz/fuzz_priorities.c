/* SPDX-License-Identifier: BSD-2-Clause */
/* Lines of FILE.priorities: what is accepted survives being written again. */
#include <string.h>

#include "fuzz.h"
#include "priority/priority_file.h"

static void
round_trip(const char *line, int version)
{
	char file[PRIORITY_FILE_HEADER_MAX + PRIORITY_FILE_LINE_MAX], *at = file;
	struct priority_entry first, second;

	if (!priority_file_parse(line, version, &first))
		return;
	priority_file_format(&first, 1, file);
	version = priority_file_version(strsep(&at, "\n"));
	MUST(version == (first.record.blocks ? 2 : 1));
	MUST(priority_file_parse(strsep(&at, "\n"), version, &second) && at != NULL && *at == '\0');
	MUST(strcmp(first.name, second.name) == 0 && first.record.old == second.record.old &&
	     first.record.epoch == second.record.epoch &&
	     first.record.in_file == second.record.in_file &&
	     first.record.blocks == second.record.blocks);
}

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	char line[2 * PRIORITY_FILE_LINE_MAX] = "";

	if (len == 0 || len >= sizeof(line))
		return 0;
	memcpy(line, in, len);
	line[strcspn(line, "\n")] = '\0';
	round_trip(line, 1);
	round_trip(line, 2);
	return 0;
}
