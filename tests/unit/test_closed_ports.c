/* SPDX-License-Identifier: BSD-2-Clause */
/* How often the connections to closed ports are listed. The list of sockets is a stub. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <netinet/tcp.h>

#include "control/closed_ports.h"
#include "fake_clock.h"
#include "net/tcp_list.h"

enum { CLOSED_PORT = 8080, MINUTE_MS = 60000, ASK_EVERY_MS = 500 };

static struct svip_addr vip = { 4, 32, { 192, 0, 2, 50 } };
static int scan_cost_ms, scans;

/* Reports one listener at the VIP's closed port, and one connection to it. */
int
tcp_list(int state, const struct svip_addr *addr, int n,
    void (*each)(void *ctx, const struct diag_info *), void *ctx)
{
	struct diag_info info = { .kind = DIAG_SOCKET, .socket.family = AF_INET };

	info.socket.id.idiag_sport = htons(CLOSED_PORT);
	memcpy(info.socket.id.idiag_src, vip.bytes, 4);
	each(ctx, &info);
	if (state == TCP_ESTABLISHED) {
		fake_clock_work(scan_cost_ms);
		scans++;
	}
	return 0;
}

/* Asks twice a second for a minute, and returns the number of scans. Each answer has the port. */
static int
count_scans(int cost_ms)
{
	static struct snapshot snapshot;
	static struct set_instance conf = { .address = &vip, .n_addresses = 1 };
	static struct slot slot = { .conf = &conf };
	struct report r = { .snapshot = &snapshot, .core = &snapshot.core, .slot = &slot };

	snapshot.core.end = 1;
	snapshot.core.inst[0].used = true;
	snapshot.made++; /* new settings cause a scan at once */
	scan_cost_ms = cost_ms;
	scans = 0;
	fake_clock_start();
	for (r.now = 0; r.now < MINUTE_MS; r.now += ASK_EVERY_MS) {
		struct svip_ports used = { .n = 0 };

		closed_ports_find(&r, 0, &used);
		assert_true(svip_ports_has(&used, CLOSED_PORT));
	}
	fake_clock_stop();
	return scans;
}

static void
a_cheap_scan_is_repeated_each_second(void **state)
{
	assert_int_equal(count_scans(1), 60);
}

static void
expensive_scans_take_a_fiftieth_of_a_core(void **state)
{
	assert_int_equal(count_scans(200) * 200, MINUTE_MS / 50);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cheap_scan_is_repeated_each_second),
		cmocka_unit_test(expensive_scans_take_a_fiftieth_of_a_core),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
