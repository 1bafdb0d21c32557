/* SPDX-License-Identifier: BSD-2-Clause */
/* What counts against the ration for reading heartbeats. */
#include "channel_fixture.h"

#include <ev.h>

#include "leave_out.h"
#include "net/heartbeat_io.h"
#include "os/clock.h"

enum { WORK_US = 300000 /* six times what the ration allows at once */ };

static int heard;

/* The first one is as much work as a thousand addresses that move. */
static bool
on_news(int node, const struct heartbeat *hb)
{
	assert_int_equal(node, 1);
	for (uint64_t begin = clock_work_us(); heard == 0 && clock_work_us() - begin < WORK_US;)
		continue;
	heard++;
	return true;
}

static void
on_unknown(int node)
{
	fail();
}

static void
send_beat(const struct settings *set)
{
	static struct heartbeat hb = { .incarnation = 1 };
	struct sockaddr_storage to;
	socklen_t to_len = svip_addr_to(&set->node[0], set->port, &to);
	uint8_t bytes[HB_SIZE_MAX];
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	size_t len;

	hb.cluster = set->cluster_id;
	hb.sequence++;
	svip_addr_to6(&set->node[1], hb.node);
	len = crypto_mac_append(
	    SEAL_HEARTBEAT, bytes, hb_encode(&hb, crypto_key_id(), bytes, sizeof(bytes)));
	assert_int_equal(sendto(fd, bytes, len, 0, (struct sockaddr *)&to, to_len), len);
	close(fd);
}

/* A rest would show as a turn of the loop that reads nothing. */
static void
work_that_news_causes_does_not_delay_the_next_heartbeat(void **state)
{
	const struct settings set = fixture_settings(2, 0, 37);
	struct ev_loop *loop = ev_loop_new(0);

	LEAVE_OUT_IF_EMULATED("lacks IP_MULTICAST_ALL");
	alarm(60);
	assert_int_equal(heartbeat_io_init(loop, &set, on_news, on_unknown), 0);
	for (int turn = 1; turn <= 2; turn++) {
		send_beat(&set);
		ev_run(loop, EVRUN_ONCE);
		assert_int_equal(heard, turn);
	}
	ev_loop_destroy(loop);
	heartbeat_io_fini();
	crypto_fini();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(work_that_news_causes_does_not_delay_the_next_heartbeat),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
