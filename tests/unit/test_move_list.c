/* SPDX-License-Identifier: BSD-2-Clause */
/* Partial records become one line for each move, in whatever order they come, and survive their
 * file. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "control/move_json.h"
#include "source_tree.h"
#include "util/text.h"

#define S INT64_C(1000000)

static struct move_list list, other;

static struct svip_addr
host(int n)
{
	struct svip_addr a;

	assert_true(svip_addr_parse(text_of("10.0.0.%d", n), &a));
	return a;
}

static struct move
sighting(int64_t s, uint64_t epoch, int to)
{
	return (struct move){ .wall_us = s * S,
		.name = "m",
		.epoch = epoch,
		.to = host(to),
		.gap_ms = -1,
		.held = true };
}

static struct move
witnessed(int64_t s, uint64_t epoch, int from, int to, enum move_why why, svip_ms gap_ms)
{
	struct move m = sighting(s, epoch, to);

	m.from = host(from);
	m.why = why;
	m.gap_ms = gap_ms;
	m.resumed = from == to;
	m.process = (uint64_t)to;
	m.stamp_ms = s * 1000;
	return m;
}

static struct move
started(int64_t s, uint64_t epoch, int to, uint64_t process)
{
	struct move m = sighting(s, epoch, to);

	m.why = MOVE_STARTED;
	m.process = process;
	return m;
}

/* "FROM>TO why gap loss; " for each line. */
static const char *
story(struct move_list *l)
{
	const char *text = "";

	move_list_review(l, 1);
	for (int i = 0; i < l->n; i++) {
		json_t *j = move_json_line(&l->entry[i]);
		const char *from = json_string_value(json_object_get(j, "from"));

		if (l->entry[i].shown)
			text = text_of("%s%s>%s %s %lld %s; ", text,
			    from != NULL ? strrchr(from, '.') + 1 : "",
			    strrchr(json_string_value(json_object_get(j, "to")), '.') + 1,
			    json_string_value(json_object_get(j, "why")),
			    (long long)l->entry[i].move.gap_ms,
			    json_string_value(json_object_get(j, "loss")) ?: "-");
		else
			text = text_of("%s", text);
		json_decref(j);
	}
	return text;
}

static void
tells(struct move *m, int n, const char *want)
{
	unsigned seed = 1;

	for (int round = 0; round < 200; round++) {
		char *text;

		list.n = other.n = 0;
		for (int i = 0; i < n; i++)
			move_list_add(&list, &m[i]);
		assert_string_equal(story(&list), want);
		text = move_json_write(&list, 65536, true);
		assert_int_equal(move_json_read(&list, text, strlen(text), true), 0);
		assert_int_equal(move_json_read(&other, text, strlen(text), false), 0);
		assert_string_equal(story(&other), want);
		free(text);
		for (int i = n; i > 1; i--) {
			int k = rand_r(&seed) % i;
			struct move swap = m[k];

			m[k] = m[i - 1];
			m[i - 1] = swap;
		}
	}
}

static void
nodes_complete_each_other(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), sighting(101, 0, 1),
		witnessed(200, 1, 1, 2, MOVE_HOST_DOWN, 4100),
		witnessed(200, 1, 1, 2, MOVE_SWITCHOVER, 4000), sighting(199, 1, 2),
		sighting(500, 1, 2), sighting(100, 0, 1) };

	m[1].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[1].end_us = 200 * S;
	m[4].fork = (struct position){ 5, 1000 };
	tells(m, 6, ">1 svipd-started -1 -; 1>2 host-down 4000 none-known; ");
	m[6].end = (struct loss_end){ .replid = 5, .least = 2900, .most = 3000, .final = true };
	m[6].end_us = 500 * S;
	tells(m, 7, ">1 svipd-started -1 -; 1>2 host-down 4000 lost; ");
}

static void
a_request_names_a_move_that_nobody_saw(void **state)
{
	struct move m[] = { sighting(100, 0, 1), started(200, 1, 2, 2), sighting(200, 1, 2) };

	m[2].trigger = TRIGGER_REDIS_DOWN;
	m[2].requested_by = host(3);
	tells(m, 3, ">1 first-seen -1 -; 1>2 redis-down -1 unknown; ");
}

static void
a_start_that_waits_for_a_lease_is_one_line(void **state)
{
	struct move m[] = { sighting(90, 0, 1), started(100, 0, 1, 1), sighting(100, 0, 1) };

	m[0].held = false;
	tells(m, 3, ">1 svipd-started -1 -; ");
}

static void
a_sighting_and_a_start_become_one_line_once_a_peer_links_them(void **state)
{
	struct move m[] = { sighting(90, 0, 1), started(100, 0, 1, 7), started(90, 0, 1, 7) };

	list.n = 0;
	for (int i = 0; i < 3; i++)
		move_list_add(&list, &m[i]);
	assert_string_equal(story(&list), ">1 svipd-started -1 -; ");
}

static void
an_outage_across_a_reboot_gets_its_duration(void **state)
{
	struct move m[] = { started(100, 0, 1, 7), witnessed(300, 0, 1, 1, MOVE_HOST_DOWN, 9000),
		started(4000, 0, 1, 1) /* its clock is off */,
		witnessed(400, 0, 1, 1, MOVE_LINK_DOWN, 700),
		witnessed(401, 0, 1, 1, MOVE_UNKNOWN, 800) };

	m[1].stamp_ms = 0;
	tells(m, 5, ">1 svipd-started -1 -; 1>1 host-down 9000 -; 1>1 link-down 700 -; ");
}

static void
sentinels_may_count_their_epochs_anew(void **state)
{
	const struct move m[] = { sighting(100, 0, 1), witnessed(200, 1, 1, 2, MOVE_HOST_DOWN, 1),
		witnessed(300, 2, 2, 3, MOVE_HOST_DOWN, 2), sighting(1000, 0, 1),
		witnessed(1100, 1, 1, 2, MOVE_SWITCHOVER, 3) };

	list.n = 0;
	for (size_t i = 0; i < sizeof(m) / sizeof(m[0]); i++)
		assert_true(move_list_add(&list, &m[i]));
	assert_int_equal(list.n, 5);
}

static void
a_full_list_refuses_what_it_has_dropped(void **state)
{
	struct move m;
	char *text;

	list.n = other.n = 0;
	for (int i = 1; i <= MOVE_LIST_MAX + 1; i++) {
		m = witnessed(i, (uint64_t)i, 1 + i % 2, 2 - i % 2, MOVE_SWITCHOVER, 1);
		assert_true(move_list_add(&list, &m));
	}
	m = witnessed(1, 1, 2, 1, MOVE_SWITCHOVER, 1);
	assert_false(move_list_add(&list, &m));
	move_list_review(&list, 1);
	text = move_json_write(&list, 2000, true);
	assert_in_range(strlen(text), 1500, 2000);
	move_json_read(&other, text, strlen(text), true);
	assert_int_equal(other.entry[other.n - 1].move.epoch, MOVE_LIST_MAX + 1);
	free(text);
}

static void
the_file_of_0_3_0_opens_whole(void **state)
{
	char *text = source_read("tests/unit/history-0.3.0.json");
	json_t *file = json_loads(text, 0, NULL), *again;

	assert_non_null(file);
	list.n = 0;
	assert_int_equal(move_json_read(&list, text, strlen(text), false), 0);
	free(text);
	move_list_review(&list, 1);
	text = move_json_write(&list, 65536, false);
	again = json_loads(text, 0, NULL);
	assert_true(json_equal(json_object_get(file, "moves"), json_object_get(again, "moves")));
	assert_true(json_equal(json_object_get(file, "format"), json_object_get(again, "format")));
	json_decref(again);
	json_decref(file);
	free(text);
}

static void
malformed_records_are_skipped(void **state)
{
	static const char text[] =
	    "{\"format\":1,\"moves\":[7,{},{\"time_us\":-1,\"name\":\"m\",\"why\":\"x\",\"to\":\"10.0.0.1\"},"
	    "{\"time_us\":1,\"name\":\"a b\",\"why\":\"x\",\"to\":\"10.0.0.1\"},"
	    "{\"time_us\":1,\"name\":\"m\",\"why\":\"x\",\"to\":\"nobody\"},"
	    "{\"time_us\":1,\"name\":\"m\",\"why\":\"x\",\"to\":\"10.0.0.1\",\"end\":[]}]}";

	list.n = 0;
	assert_int_equal(move_json_read(&list, text, sizeof(text) - 2, false), -1);
	assert_int_equal(move_json_read(&list, text, sizeof(text) - 1, false), 0);
	assert_string_equal(story(&list), ">1 unknown -1 -; ");
}

static void
links_from_the_old_masters_node_relate_the_two_histories(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), witnessed(200, 1, 1, 3, MOVE_SWITCHOVER, 1),
		sighting(100, 0, 1) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000, .final = true };
	m[0].end_us = 200 * S;
	m[1].fork = (struct position){ 7, 1200 };
	m[2].links.link[0] = (struct loss_link){ 7, { 5, 1000 } };
	tells(m, 2, ">1 svipd-started -1 -; 1>3 switchover 1 unrelated; ");
	tells(m, 3, ">1 svipd-started -1 -; 1>3 switchover 1 none; ");
}

static void
a_master_that_never_served_does_not_hide_a_loss(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), sighting(150, 1, 2),
		witnessed(200, 2, 1, 3, MOVE_REDIS_DOWN, 60000) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[1].held = false;
	m[2].fork = (struct position){ 5, 300 };
	tells(m, 3, ">1 svipd-started -1 -; 1>3 redis-down 60000 lost; ");
}

static void
a_loss_in_a_restart_is_shown_although_the_master_stays(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), witnessed(200, 0, 1, 1, MOVE_REDIS_DOWN, 3000),
		witnessed(200, 0, 1, 1, MOVE_REDIS_DOWN, 3000) };
	json_t *line;

	m[2].restart = (struct loss_restart){ true, 0, 1000 };
	tells(m, 3, ">1 svipd-started -1 -; 1>1 redis-down 3000 restart; ");
	line = move_json_line(&other.entry[1]);
	assert_int_equal(json_integer_value(json_object_get(line, "keys_before")), 1000);
	assert_true(json_is_null(json_object_get(line, "lost_bytes")));
	json_decref(line);
}

static void
the_last_write_outlasts_restarts_of_the_master(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), sighting(100, 0, 1),
		witnessed(150, 0, 1, 1, MOVE_REDIS_DOWN, 5),
		witnessed(200, 1, 1, 2, MOVE_HOST_DOWN, 1) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[1].end.replid = 7;
	m[2].end.replid = 9;
	for (int i = 0; i < 3; i++)
		m[i].end_us = (140 + 10 * i) * S;
	m[3].fork = (struct position){ 5, 300 };
	tells(m, 4, ">1 svipd-started -1 -; 1>1 redis-down 5 -; 1>2 host-down 1 lost; ");
}

static void
the_latest_set_of_replicas_in_sync_counts(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), witnessed(200, 1, 1, 2, MOVE_HOST_DOWN, 1),
		sighting(100, 0, 1) };
	const struct svip_addr third = host(3);

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[0].in_sync = loss_member(&m[1].to) | loss_member(&third);
	m[0].in_sync_us = 110 * S;
	m[1].fork.replid = 7;
	m[1].has_keys = true;
	m[2].in_sync = loss_member(&third);
	m[2].in_sync_us = 120 * S;
	tells(m, 2, ">1 svipd-started -1 -; 1>2 host-down 1 unknown; ");
	tells(m, 3, ">1 svipd-started -1 -; 1>2 host-down 1 unrelated; ");
}

static void
a_restarted_master_that_gets_its_role_back_has_missed_no_write(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), sighting(150, 1, 2), started(300, 2, 1, 7) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[1].held = false;
	m[2].fork.replid = 7;
	m[2].has_keys = true;
	tells(m, 3, ">1 svipd-started -1 -; 1>1 svipd-started -1 unknown; ");
}

static void
a_restart_from_an_old_snapshot_does_not_hide_a_loss(void **state)
{
	struct move m[] = { started(100, 1, 1, 1), witnessed(200, 2, 1, 2, MOVE_HOST_DOWN, 1),
		sighting(100, 1, 1) };

	m[0].fork = (struct position){ 5, 1000 };
	m[0].end = (struct loss_end){ .replid = 9, .most = 100, .final = true };
	m[0].end_us = 200 * S;
	m[0].links.link[0] = (struct loss_link){ 9, { 5, 100 } };
	m[1].fork = (struct position){ 5, 300 };
	tells(m, 2, ">1 svipd-started -1 -; 1>2 host-down 1 none-known; ");
	/* It had written under an id that the replica never had. */
	m[2].end = (struct loss_end){ .replid = 7, .least = 900, .most = 1000 };
	m[2].end_us = 150 * S;
	tells(m, 3, ">1 svipd-started -1 -; 1>2 host-down 1 unrelated; ");
}

static void
an_idle_master_has_the_writes_of_the_one_before(void **state)
{
	struct move m[] = { started(100, 0, 1, 1), witnessed(200, 1, 1, 2, MOVE_SWITCHOVER, 1),
		witnessed(300, 2, 2, 3, MOVE_HOST_DOWN, 1) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000, .final = true };
	m[1].fork = (struct position){ 5, 1000 };
	m[1].end = (struct loss_end){ .replid = 7, .most = 1000 };
	m[1].links.link[0] = (struct loss_link){ 7, m[1].fork };
	m[2].fork = (struct position){ 5, 300 };
	tells(m, 3, ">1 svipd-started -1 -; 1>2 switchover 1 none; 2>3 host-down 1 lost; ");
}

static void
a_loss_in_a_dry_run_has_its_own_line(void **state)
{
	struct move m[] = { sighting(100, 0, 1), sighting(200, 1, 2), sighting(900, 1, 2),
		started(900, 1, 2, 2) };

	m[0].end = (struct loss_end){ .replid = 5, .least = 900, .most = 1000 };
	m[1].fork = (struct position){ 5, 300 };
	m[0].held = m[1].held = false;
	m[0].observed = m[1].observed = true;
	tells(m, 4, "1>2 observed -1 lost; >2 svipd-started -1 -; ");
}

static void
the_longest_refusal_of_writes_counts(void **state)
{
	struct move m[] = { witnessed(200, 1, 1, 2, MOVE_REDIS_DOWN, 186),
		witnessed(200, 1, 1, 2, MOVE_REDIS_DOWN, 190),
		witnessed(200, 1, 1, 2, MOVE_REDIS_DOWN, 190) };

	m[1].refused_ms = 7000;
	m[2].refused_ms = 700;
	tells(m, 3, "1>2 redis-down 186 -; ");
	assert_int_equal(other.entry[0].move.refused_ms, 7000);
}

/* Returns the outage of the list's first move, and its bound. */
static const char *
outage_of(const struct move_list *l)
{
	json_t *j = move_json_line(&l->entry[0]);
	const char *text = text_of("%lld %s", json_integer_value(json_object_get(j, "outage_ms")),
	    json_string_value(json_object_get(j, "outage_bound")) ?: "exact");

	json_decref(j);
	return text;
}

/* m[0] is the new holder's record, which lacks what the old holder has measured. */
static void
the_outage_is_a_lower_bound_until_the_old_holder_has_reported(void **state)
{
	struct move m[] = { witnessed(200, 1, 1, 2, MOVE_SWITCHOVER, 2),
		witnessed(200, 1, 1, 2, MOVE_SWITCHOVER, 3) };

	m[0].refused_ms = 100;
	tells(m, 1, "1>2 switchover 2 -; ");
	assert_string_equal(outage_of(&other), "102 lower");
	m[1].unwritable_ms = 500;
	m[1].measured = true;
	tells(m, 2, "1>2 switchover 2 -; ");
	assert_string_equal(outage_of(&other), "602 exact");
	m[m[0].measured].unwritable_ms = 9000; /* a peer's estimate, from outdated reports */
	tells(m, 2, "1>2 switchover 2 -; ");
	assert_string_equal(outage_of(&other), "602 exact");
}

/* Returns the bound that a start at 900 s gets from this text. */
static svip_ms
bound_from(const char *text, bool from_peer)
{
	const struct move start = started(900, 0, 1, 2);

	memset(&other, 0, sizeof(other));
	assert_int_equal(move_json_read(&other, text, strlen(text), from_peer), 0);
	assert_true(move_list_add_own(&other, &start));
	return other.entry[0].move.gap_max_ms;
}

static void
only_this_nodes_own_time_bounds_an_outage(void **state)
{
	static const char *const useless[] = { "{\"m\":950000000}", "{\"n\":750000000}",
		"{\"m\":-1}", "{\"m\":\"750\"}", "{\"\":750000000}", "[750000000]", "null" };
	char *file, *sent;

	memset(&list, 0, sizeof(list));
	move_list_note_held(&list, &(struct last_held){ "m", 750 * S });
	/* The times of instances that are long gone give way. */
	for (int i = 1; i < 2 * SVIP_INSTANCES_MAX; i++) {
		struct last_held gone = { .wall_us = i };

		snprintf(gone.name, sizeof(gone.name), "gone%d", i);
		move_list_note_held(&list, &gone);
	}
	file = move_json_write(&list, 65536, false);
	sent = move_json_write(&list, 65536, true);
	assert_int_equal(bound_from(file, false), 150000);
	assert_int_equal(bound_from(file, true), 0);
	assert_int_equal(bound_from(sent, false), 0);
	for (size_t i = 0; i < sizeof(useless) / sizeof(useless[0]); i++)
		assert_int_equal(
		    bound_from(
		        text_of("{\"format\":1,\"moves\":[],\"last_held_us\":%s}", useless[i]),
		        false),
		    0);
	free(file);
	free(sent);
	file = move_json_write(&list, 4096, false);
	assert_true(strlen(file) <= 4096);
	free(file);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nodes_complete_each_other),
		cmocka_unit_test(a_request_names_a_move_that_nobody_saw),
		cmocka_unit_test(a_start_that_waits_for_a_lease_is_one_line),
		cmocka_unit_test(a_sighting_and_a_start_become_one_line_once_a_peer_links_them),
		cmocka_unit_test(an_outage_across_a_reboot_gets_its_duration),
		cmocka_unit_test(sentinels_may_count_their_epochs_anew),
		cmocka_unit_test(a_full_list_refuses_what_it_has_dropped),
		cmocka_unit_test(the_file_of_0_3_0_opens_whole),
		cmocka_unit_test(malformed_records_are_skipped),
		cmocka_unit_test(links_from_the_old_masters_node_relate_the_two_histories),
		cmocka_unit_test(a_master_that_never_served_does_not_hide_a_loss),
		cmocka_unit_test(a_loss_in_a_restart_is_shown_although_the_master_stays),
		cmocka_unit_test(the_last_write_outlasts_restarts_of_the_master),
		cmocka_unit_test(the_latest_set_of_replicas_in_sync_counts),
		cmocka_unit_test(a_restarted_master_that_gets_its_role_back_has_missed_no_write),
		cmocka_unit_test(a_restart_from_an_old_snapshot_does_not_hide_a_loss),
		cmocka_unit_test(an_idle_master_has_the_writes_of_the_one_before),
		cmocka_unit_test(a_loss_in_a_dry_run_has_its_own_line),
		cmocka_unit_test(the_longest_refusal_of_writes_counts),
		cmocka_unit_test(the_outage_is_a_lower_bound_until_the_old_holder_has_reported),
		cmocka_unit_test(only_this_nodes_own_time_bounds_an_outage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
