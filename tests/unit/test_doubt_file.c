/* SPDX-License-Identifier: BSD-2-Clause */
/* Both versions of FILE.stale, and what is left of a damaged one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "conf_temp.h"
#include "priority/doubt_file.h"
#include "priority/doubt_store.h"

#define VERSION_1 "# svipd 1: masters that may have gone on without this host\nmymaster\ncache\n"
#define FACTS "\0# svipd 2: kind, epoch, replication id, offset, keys\n"
#define FIRST "own 7 9f3c0a7e51b2d4c1 48210937 some\n"
#define SECOND "shared -1 0 0 none\n"
#define parse(literal) parse_bytes(literal, sizeof(literal) - 1)

static struct doubt_entry entry[SVIP_INSTANCES_MAX];
static char text[DOUBT_FILE_MAX];

static int
parse_bytes(const char *bytes, size_t len)
{
	memset(entry, 0xff, sizeof(entry));
	memcpy(text, bytes, len);
	return doubt_file_parse(text, len, entry);
}

static void
assert_doubt_without_facts(const struct doubt_entry *e, const char *name)
{
	assert_string_equal(e->name, name);
	assert_int_equal(e->note.kind, DOUBT_OWN);
	assert_false(e->note.past.knows_epoch || e->note.past.empty);
	assert_int_equal(e->note.past.at.replid, 0);
}

static void
version_1_gives_doubts_without_facts(void **state)
{
	assert_int_equal(parse(VERSION_1), 2);
	assert_doubt_without_facts(&entry[0], "mymaster");
	assert_doubt_without_facts(&entry[1], "cache");
}

static void
version_2_is_written_as_it_was_read(void **state)
{
	static const char file[] = VERSION_1 FACTS FIRST SECOND;

	assert_int_equal(parse(file), 2);
	assert_int_equal(entry[0].note.past.epoch, 7);
	assert_int_equal(entry[0].note.past.at.offset, 48210937);
	assert_int_equal(entry[1].note.kind, DOUBT_SHARED);
	assert_true(entry[1].note.past.empty && !entry[1].note.past.knows_epoch);
	assert_int_equal(doubt_file_format(entry, 2, text), sizeof(file) - 1);
	assert_memory_equal(text, file, sizeof(file) - 1);
}

static void
damaged_facts_lose_no_doubt(void **state)
{
	assert_int_equal(parse(VERSION_1 FACTS "own 7 9f3c\n" SECOND), 2);
	assert_doubt_without_facts(&entry[0], "mymaster");
	assert_int_equal(entry[1].note.kind, DOUBT_SHARED);
	assert_int_equal(parse(VERSION_1 FACTS SECOND), 2);
	assert_doubt_without_facts(&entry[0], "mymaster");
	assert_doubt_without_facts(&entry[1], "cache");
}

static void
every_master_in_a_stored_file_gets_its_doubt(void **state)
{
	doubt_store_start(temp_write("stale", VERSION_1, strlen(VERSION_1), 0600), NULL);
	assert_int_equal(doubt_store_get("mymaster").kind, DOUBT_OWN);
	assert_int_equal(doubt_store_get("cache").kind, DOUBT_OWN);
	assert_int_equal(doubt_store_get("other").kind, DOUBT_NONE);
}

static void
another_format_is_refused(void **state)
{
	assert_int_equal(parse("# svipd 3: something else\nmymaster\n"), -1);
}

static void
the_largest_file_fits(void **state)
{
	size_t len;

	for (struct doubt_entry *e = entry; e < entry + SVIP_INSTANCES_MAX; e++) {
		*e = (struct doubt_entry){
			.note = { DOUBT_SHARED,
			    { true, INT64_MAX, { UINT64_MAX, INT64_MAX }, true } }
		};
		memset(e->name, 'x', sizeof(e->name) - 1);
	}
	len = doubt_file_format(entry, SVIP_INSTANCES_MAX, text);
	assert_true(len < sizeof(text));
	assert_int_equal(doubt_file_parse(text, len, entry), SVIP_INSTANCES_MAX);
	assert_true(entry[SVIP_INSTANCES_MAX - 1].note.past.at.offset == INT64_MAX);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(version_1_gives_doubts_without_facts),
		cmocka_unit_test(version_2_is_written_as_it_was_read),
		cmocka_unit_test(damaged_facts_lose_no_doubt),
		cmocka_unit_test(every_master_in_a_stored_file_gets_its_doubt),
		cmocka_unit_test(another_format_is_refused),
		cmocka_unit_test(the_largest_file_fits),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
