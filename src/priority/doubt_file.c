/* SPDX-License-Identifier: BSD-2-Clause */
/* Formats and parses FILE.stale. Must not do I/O, nor lose a doubt over a damaged line. */
#include "doubt_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define NAMES_HEADING "# svipd 1: masters that may have gone on without this host"
#define FACTS_HEADING "# svipd 2: kind, epoch, replication id, offset, keys"

static int
format_facts(const struct doubt_note *note, char *out)
{
	const struct dataset_past *past = &note->past;

	return snprintf(out, DOUBT_FILE_LINE_MAX, "%s %" PRId64 " %" PRIx64 " %" PRIu64 " %s\n",
	    note->kind == DOUBT_SHARED ? "shared" : "own",
	    past->knows_epoch ? (int64_t)past->epoch : -1, past->at.replid, past->at.offset,
	    past->empty ? "none" : "some");
}

size_t
doubt_file_format(const struct doubt_entry *entry, int n, char out[DOUBT_FILE_MAX])
{
	char *end;

	if (n == 0)
		return 0;
	end = stpcpy(out, NAMES_HEADING "\n");
	for (int i = 0; i < n; i++)
		end = stpcpy(stpcpy(end, entry[i].name), "\n");
	end = stpcpy(end + 1, FACTS_HEADING "\n");
	for (int i = 0; i < n; i++)
		end += format_facts(&entry[i].note, end);
	return (size_t)(end - out);
}

static void
parse_facts(const char *line, struct doubt_note *note)
{
	struct dataset_past past = { .knows_epoch = false };
	char kind[8], keys[8];
	int64_t epoch;

	if (sscanf(line, "%7s %19" SCNd64 " %16" SCNx64 " %19" SCNu64 " %7s", kind, &epoch,
	        &past.at.replid, &past.at.offset, keys) != 5)
		return;
	past.knows_epoch = epoch >= 0;
	past.epoch = past.knows_epoch ? (uint64_t)epoch : 0;
	past.empty = strcmp(keys, "none") == 0;
	*note = (struct doubt_note){ strcmp(kind, "shared") == 0 ? DOUBT_SHARED : DOUBT_OWN, past };
}

static int
count_lines(const char *text)
{
	int n = 0;

	for (; (text = strchr(text, '\n')) != NULL; text++)
		n++;
	return n;
}

int
doubt_file_parse(char *text, size_t len, struct doubt_entry out[SVIP_INSTANCES_MAX])
{
	char *facts, *line;
	int n = 0;

	text[len] = '\0';
	facts = strlen(text) < len ? text + strlen(text) + 1 : NULL;
	if (strcmp(strsep(&text, "\n"), NAMES_HEADING) != 0)
		return -1;
	while ((line = strsep(&text, "\n")) != NULL && n < SVIP_INSTANCES_MAX) {
		if (line[0] == '\0')
			continue;
		out[n] = (struct doubt_entry){ .note.kind = DOUBT_OWN };
		snprintf(out[n++].name, sizeof(out[0].name), "%s", line);
	}
	/* If a line has been added or removed, nothing shows whose facts these are. */
	if (facts == NULL || count_lines(facts) != n + 1 ||
	    strcmp(strsep(&facts, "\n"), FACTS_HEADING) != 0)
		return n;
	for (int i = 0; i < n; i++)
		parse_facts(strsep(&facts, "\n"), &out[i].note);
	return n;
}
