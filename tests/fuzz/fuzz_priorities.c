/* SPDX-License-Identifier: BSD-2-Clause */
/* Lines of FILE.priorities: what is accepted survives being written again. */
#include <string.h>

#include "fuzz.h"
#include "steering/priority_file.h"

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	char line[2 * PRIORITY_FILE_LINE_MAX] = "";
	struct priority_entry first, second;
	size_t n;

	if (len == 0 || len >= sizeof(line))
		return 0;
	memcpy(line, in, len);
	line[strcspn(line, "\n")] = '\0';
	if (!priority_file_parse(line, &first))
		return 0;
	n = priority_file_format(&first, line);
	MUST(n > 0 && n < PRIORITY_FILE_LINE_MAX && line[n - 1] == '\n');
	line[n - 1] = '\0';
	MUST(priority_file_parse(line, &second) && strcmp(first.name, second.name) == 0);
	MUST(first.record.old == second.record.old && first.record.epoch == second.record.epoch &&
	     first.record.in_file == second.record.in_file);
	return 0;
}
