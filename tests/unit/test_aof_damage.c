/* SPDX-License-Identifier: BSD-2-Clause */
/* How long a write error of the append-only file is remembered, from a series of INFOs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/aof_damage.h"

static struct aof_damage damage;
static struct replication_info info;
static svip_ms now;

static bool
warns(void)
{
	aof_damage_observe(&damage, &info, ++now);
	return aof_damage_threatens_start(&damage);
}

#define WARNS(change) assert_true(((void)(change), warns()))
#define SILENT(change) assert_false(((void)(change), warns()))

static void
begin_rewrite(void)
{
	info.aof_rewrites++;
	info.aof_rewrite = true;
}

static void
end_rewrite(bool ok)
{
	info.aof_rewrite = false;
	info.aof_rewrite_ok = ok;
	if (ok)
		info.aof_size = ++info.aof_base_size;
}

static int
set_up_healthy_replica(void **state)
{
	damage = (struct aof_damage){ 0 };
	info = (struct replication_info){ .run_id = "a",
		.linked = true,
		.aof = true,
		.aof_multipart = true,
		.aof_rewrite_ok = true,
		.aof_rewrites = 3,
		.aof_base_size = 1000,
		.aof_size = 5000 };
	return warns();
}

static void
fail_a_write(void)
{
	WARNS(info.aof_error = true);
	WARNS((info.aof_error = false, info.aof_size += 100));
}

static void
a_rewrite_ends_the_warning_when_it_has_succeeded(void **state)
{
	fail_a_write();
	WARNS(begin_rewrite());
	WARNS(end_rewrite(false));
	WARNS(begin_rewrite());
	SILENT(end_rewrite(true));
	fail_a_write();
}

static void
a_rewrite_between_two_infos_counts_although_the_sizes_are_the_same(void **state)
{
	WARNS(info.aof_error = true);
	SILENT((info.aof_error = false, info.aof_rewrites++));
}

static void
a_rewrite_that_ran_during_the_error_does_not_count(void **state)
{
	SILENT(begin_rewrite());
	fail_a_write();
	WARNS(end_rewrite(true));
	WARNS(info.aof_error = true);
	WARNS(begin_rewrite());
	WARNS((info.aof_error = false, end_rewrite(true)));
	WARNS(info.aof_size++);
}

static void
a_reset_of_the_statistics_is_no_rewrite_and_hides_none(void **state)
{
	fail_a_write();
	WARNS(info.aof_rewrites = 0);
	SILENT(info.aof_rewrites = 1);
}

static void
a_new_base_file_without_a_rewrite_shows_in_either_size(void **state)
{
	fail_a_write();
	SILENT(info.aof_size = info.aof_base_size);
	fail_a_write();
	SILENT(info.aof_size = info.aof_base_size = 9000);
}

static void
a_resynchronisation_counts_when_its_file_is_complete(void **state)
{
	fail_a_write();
	WARNS((info.linked = info.aof = false, info.loading = true));
	WARNS(info.loading = false);
	WARNS((info.linked = info.aof = true, begin_rewrite()));
	SILENT(end_rewrite(true));
}

static void
a_file_that_is_turned_off_matters_again_until_it_is_written_anew(void **state)
{
	fail_a_write();
	SILENT(info.aof = false);
	SILENT(info.linked = false);
	WARNS((info.aof = true, begin_rewrite()));
	SILENT((info.master = true, info.aof = false));
	WARNS((info.aof = true, begin_rewrite()));
	SILENT(end_rewrite(true));
}

static void
a_restart_counts_when_redis_has_loaded_the_file(void **state)
{
	fail_a_write();
	WARNS((info.run_id[0] = 'b', info.loading = true));
	SILENT(info.loading = false);
}

static void
an_overtaken_reply_changes_nothing(void **state)
{
	fail_a_write();
	info.aof_size = 4000;
	aof_damage_observe(&damage, &info, now - 1);
	assert_true(aof_damage_threatens_start(&damage));
}

static void
the_single_file_of_redis_6_gets_no_hole(void **state)
{
	SILENT((info.aof_multipart = false, info.aof_error = true));
}

#define TEST(name) cmocka_unit_test_setup(name, set_up_healthy_replica)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_rewrite_ends_the_warning_when_it_has_succeeded),
		TEST(a_rewrite_between_two_infos_counts_although_the_sizes_are_the_same),
		TEST(a_rewrite_that_ran_during_the_error_does_not_count),
		TEST(a_reset_of_the_statistics_is_no_rewrite_and_hides_none),
		TEST(a_new_base_file_without_a_rewrite_shows_in_either_size),
		TEST(a_resynchronisation_counts_when_its_file_is_complete),
		TEST(a_file_that_is_turned_off_matters_again_until_it_is_written_anew),
		TEST(a_restart_counts_when_redis_has_loaded_the_file),
		TEST(an_overtaken_reply_changes_nothing),
		TEST(the_single_file_of_redis_6_gets_no_hole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
