/* SPDX-License-Identifier: BSD-2-Clause */
/* The verdict on a change of master claims neither more nor less than the samples prove. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "history/loss.h"

static struct loss_track track;
static struct replication_info info;
static struct loss_links links;
static svip_ms now;

/* Half a second passes, in which the stream grows by so much. */
static bool
sample(uint64_t bytes, uint64_t writes)
{
	info.offset += bytes;
	info.changes += writes;
	now += 500;
	return loss_track_add(&track, &info, 3, now);
}

static int
setup(void **state)
{
	track = (struct loss_track){ 0 };
	links = (struct loss_links){ 0 };
	info = (struct replication_info){
		.master = true, .id = "aa", .run_id = "1", .offset = 1000, .saves = 7
	};
	return sample(0, 0) ? 0 : -1;
}

static struct loss
promoted_at(uint64_t offset)
{
	return loss_judge(&track.end, &links, &(struct position){ track.end.replid, offset });
}

static void
demote(void)
{
	info.master = false;
	assert_true(sample(0, 0));
}

static void
a_loss_is_a_lower_bound_until_the_old_master_is_a_replica(void **state)
{
	struct loss l;

	for (int i = 0; i < 6; i++)
		sample(5000, 100);
	l = promoted_at(11000);
	assert_string_equal(loss_text(&l), "at least 20000 bytes were lost, about 2.0 s of writes");
	demote();
	l = promoted_at(11000);
	assert_string_equal(loss_text(&l), "20000 bytes were lost, about 2.0 s of writes");
}

static void
a_write_after_a_lull_does_not_set_the_rate(void **state)
{
	for (int i = 0; i < 26; i++)
		sample(i < 6 ? 5000 : 0, i < 6 ? 100 : 0);
	now -= 499;
	sample(50, 1);
	assert_in_range(promoted_at(11000).ms, 1900, 2100);
}

static void
nothing_is_lost_only_when_the_end_was_seen(void **state)
{
	sample(5000, 100);
	assert_int_equal(promoted_at(6000).verdict, LOSS_NONE_KNOWN);
	demote();
	assert_int_equal(promoted_at(6000).verdict, LOSS_NONE);
	assert_int_equal(promoted_at(6000 - 14).verdict, LOSS_NONE);
	assert_int_equal(promoted_at(5800).verdict, LOSS_NONE_KNOWN); /* a hello, or a write */
	assert_int_equal(promoted_at(3000).verdict, LOSS_CERTAIN);
}

static void
hello_messages_are_no_writes(void **state)
{
	sample(50, 1);
	for (int i = 0; i < 100; i++)
		sample(150, 0);
	demote();
	assert_int_equal(promoted_at(1050).verdict, LOSS_NONE);
	assert_int_equal(promoted_at(1000).verdict, LOSS_CERTAIN);
	assert_int_equal(promoted_at(1000).bytes, 50);
}

static void
a_snapshot_may_hide_a_write(void **state)
{
	info.saves++;
	sample(50, 0);
	demote();
	assert_int_equal(promoted_at(1000).verdict, LOSS_NONE_KNOWN);
}

static void
a_partial_resynchronisation_shows_the_end(void **state)
{
	info.master = false;
	strcpy(info.previous_id, "aa");
	strcpy(info.id, "bb");
	info.promoted_at = 1200;
	assert_true(sample(9000, 200));
	assert_int_equal(promoted_at(1200).verdict, LOSS_NONE);
}

static void
a_restart_or_a_full_resynchronisation_shows_nothing(void **state)
{
	info.master = false;
	strcpy(info.run_id, "2"); /* with its snapshot's id */
	assert_false(sample(0, 0));
	strcpy(info.run_id, "1");
	strcpy(info.id, "bb");
	assert_false(sample(0, 0));
	assert_int_equal(promoted_at(1000).verdict, LOSS_NONE_KNOWN);
}

static void
offsets_of_different_histories_are_not_compared(void **state)
{
	assert_int_equal(
	    loss_judge(&track.end, &links, &(struct position){ 3, 9000 }).verdict, LOSS_UNRELATED);
	assert_int_equal(
	    loss_judge(&track.end, &links, &(struct position){ 0 }).verdict, LOSS_UNKNOWN);
	assert_int_equal(
	    loss_judge(&(struct loss_end){ 0 }, &links, &(struct position){ 3, 0 }).verdict,
	    LOSS_UNKNOWN);
}

static void
link_to(uint64_t replid, uint64_t parent, uint64_t offset)
{
	assert_true(loss_links_add(&links, &(struct loss_link){ replid, { parent, offset } }));
}

/* As after FAILOVER TO: another Redis is the master in between. */
static void
a_later_history_has_the_writes_of_those_that_it_continues(void **state)
{
	sample(5000, 100);
	demote();
	link_to(3, track.end.replid, 6000);
	link_to(5, 3, 7000);
	assert_int_equal(
	    loss_judge(&track.end, &links, &(struct position){ 3, 6500 }).verdict, LOSS_NONE);
	assert_int_equal(
	    loss_judge(&track.end, &links, &(struct position){ 5, 9000 }).verdict, LOSS_NONE);
	assert_int_equal(
	    loss_judge(&track.end, &links, &(struct position){ 7, 9000 }).verdict, LOSS_UNRELATED);
}

static void
a_replica_from_before_a_restart_lacks_the_writes_since(void **state)
{
	const struct position fork = { 3, 50000 };

	link_to(track.end.replid, 3, 1000);
	assert_int_equal(loss_judge(&track.end, &links, &fork).verdict, LOSS_NONE_KNOWN);
	sample(5000, 100);
	assert_int_equal(loss_judge(&track.end, &links, &fork).bytes, 5000);
}

static void
the_latest_links_are_kept_in_any_order(void **state)
{
	for (uint64_t i = 1; i <= LOSS_LINKS + 1; i++)
		link_to(i, 99, i == 2 ? 1 : 100 * i);
	assert_false(loss_links_add(&links, &(struct loss_link){ 2, { 99, 1 } }));
	assert_false(loss_links_add(&links, &(struct loss_link){ 3, { 99, 300 } }));
	assert_false(loss_links_add(&links, &(struct loss_link){ 9, { 0, 900 } }));
	assert_int_equal(links.link[0].replid, LOSS_LINKS + 1);
	assert_int_equal(links.link[LOSS_LINKS - 1].replid, 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
		    a_loss_is_a_lower_bound_until_the_old_master_is_a_replica, setup),
		cmocka_unit_test_setup(nothing_is_lost_only_when_the_end_was_seen, setup),
		cmocka_unit_test_setup(a_write_after_a_lull_does_not_set_the_rate, setup),
		cmocka_unit_test_setup(hello_messages_are_no_writes, setup),
		cmocka_unit_test_setup(a_snapshot_may_hide_a_write, setup),
		cmocka_unit_test_setup(a_partial_resynchronisation_shows_the_end, setup),
		cmocka_unit_test_setup(a_restart_or_a_full_resynchronisation_shows_nothing, setup),
		cmocka_unit_test_setup(offsets_of_different_histories_are_not_compared, setup),
		cmocka_unit_test_setup(
		    a_later_history_has_the_writes_of_those_that_it_continues, setup),
		cmocka_unit_test_setup(
		    a_replica_from_before_a_restart_lacks_the_writes_since, setup),
		cmocka_unit_test_setup(the_latest_links_are_kept_in_any_order, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
