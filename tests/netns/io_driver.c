/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Drives one I/O module alone, for tests/netns/network.py: heartbeats, announcements or the
 * conflict watch. Its clock is fake: each line on stdin is a number of milliseconds to run, and is
 * answered with the counters. It also prints each thing that happens, with its time in ms.
 */
#include <assert.h>
#include <ev.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "net/heartbeat_io.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "vip/announcer.h"
#include "vip/conflict.h"
#include "vip/vip.h"
#include "wire/rtnl_msg.h"

static struct settings set;
static struct heartbeat hb;
static svip_ms start;
static svip_ms may_until = SVIP_NEVER;
static unsigned conflicts;
static _Thread_local int64_t now_us = 1000000000;
static _Thread_local bool is_main_thread;

enum { TURN_US = 100 };

/*
 * Replaces the C library's, for libev too. CPU time stands still. The main thread therefore waits
 * for a worker however long that takes. A worker's own time must pass, or it would spin for ever.
 */
int
clock_gettime(clockid_t id, struct timespec *ts)
{
	int64_t us = id == CLOCK_PROCESS_CPUTIME_ID ? 0 : now_us;

	if (!is_main_thread)
		now_us++;
	*ts = (struct timespec){ .tv_sec = (time_t)(us / 1000000),
		.tv_nsec = (long)(us % 1000000 * 1000) };
	return 0;
}

static long long
since(void)
{
	return (long long)(clock_ms() - start);
}

static bool
on_heard(int node, const struct heartbeat *h)
{
	printf("%lld heard %02x seq %llu instances %d\n", since(), h->node[15],
	    (unsigned long long)h->sequence, h->n_instances);
	return false;
}

static void
on_unknown(int node)
{
	printf("%lld unknown %02x\n", since(),
	    set.node[node].bytes[set.node[node].family == 4 ? 3 : 15]);
}

/* Where this node's own address is. */
static void
rejoin(void)
{
	int ifindex = vip_local_on(&set.node[set.self]);
	const struct rtnl_link *l = ifcache_link(ifindex);

	heartbeat_io_rejoin(ifindex, l != NULL && l->up);
}

static void
on_beat(struct ev_loop *loop, ev_timer *w, int revents)
{
	hb.sequence++;
	hb.sent_us = clock_us();
	heartbeat_io_send(&hb);
	rejoin();
}

static bool
may(int instance)
{
	if (since() < may_until)
		return true;
	printf("%lld may not %d\n", since(), instance);
	return false;
}

static void
on_found(int instance, const struct svip_addr *a, const uint8_t mac[6], unsigned n)
{
	char text[SVIP_TEXT_MAX];

	conflicts += n;
	printf("%lld conflict %d %s %02x:%02x:%02x:%02x:%02x:%02x\n", since(), instance,
	    svip_addr_text(a, false, text), mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

static void
on_stop(struct ev_loop *loop, ev_timer *w, int revents)
{
	announcer_stop(0);
	printf("%lld stopped\n", since());
}

static void
addresses(char **arg, struct svip_addr *out, int *n)
{
	for (*n = 0; *arg != NULL; arg++) {
		if (!svip_addr_parse(*arg, &out[(*n)++]))
			exit(2);
	}
}

/* beat KEY GROUP|off unicast|off TTL_MIN SELF NODE... */
static void
beat(struct ev_loop *loop, char **arg)
{
	static ev_timer timer;

	set.cluster_id = hb.cluster = crypto_id64("smoke");
	set.keys.n = 1;
	memset(set.keys.key[0].bytes, atoi(arg[0]), SVIP_KEY_LEN);
	set.multicast = svip_addr_parse(arg[1], &set.group);
	set.unicast = strcmp(arg[2], "unicast") == 0;
	set.ttl_min = atoi(arg[3]);
	set.self = atoi(arg[4]);
	set.port = 27000;
	addresses(&arg[5], set.node, &set.n_nodes);
	if (crypto_init(&set) != 0 || heartbeat_io_init(loop, &set, on_heard, on_unknown) != 0)
		exit(3);
	rejoin();
	svip_addr_to6(&set.node[set.self], hb.node);
	hb.incarnation = crypto_random64();
	hb.n_instances = 1;
	ev_timer_init(&timer, on_beat, 0.1, 0.1);
	ev_timer_start(loop, &timer);
}

static struct rtnl_link
link_of(const char *name)
{
	struct rtnl_link link = { .ifindex = (int)if_nametoindex(name), .ethernet = true };
	struct ifreq r = { 0 };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);

	snprintf(r.ifr_name, sizeof(r.ifr_name), "%s", name);
	if (ioctl(fd, SIOCGIFHWADDR, &r) == -1)
		exit(3);
	memcpy(link.mac, r.ifr_hwaddr.sa_data, 6);
	close(fd);
	return link;
}

/* announce INTERFACE MAY_MS|- STOP_MS|- ADDRESS...; watch INTERFACE ADDRESS... */
static void
announce(struct ev_loop *loop, char **arg)
{
	static struct svip_addr addr[SVIP_ADDRESSES_MAX];
	static ev_timer timer;
	struct set_arp arp = { .n_steps = 4, .step_ms = { 0, 100, 300, 700 }, .refresh_ms = 500 };
	struct rtnl_link link = link_of(arg[0]);
	int n;

	addresses(&arg[3], addr, &n);
	vip_add(0, arg[0], addr, n);
	if (arg[1][0] != '-')
		may_until = atoi(arg[1]);
	if (announcer_init(loop, &arp, may) != 0)
		exit(3);
	if (arg[2][0] != '-') {
		ev_timer_init(&timer, on_stop, atoi(arg[2]) / 1000.0, 0);
		ev_timer_start(loop, &timer);
	}
	announcer_add(0, "smoke");
	announcer_start(0, &link);
}

static void
watch(struct ev_loop *loop, char **arg)
{
	static struct svip_addr addr[SVIP_ADDRESSES_MAX];
	struct rtnl_link link = link_of(arg[0]);
	int n;

	addresses(&arg[1], addr, &n);
	vip_add(0, arg[0], addr, n);
	conflict_init(loop, on_found);
	conflict_start(0, &link);
}

static void
on_change(int instance, bool up)
{
}

static void
on_instance(int instance)
{
}

static void
print_new_frames(void)
{
	static uint64_t printed;
	uint64_t frames, errors;

	announcer_count(0, &frames, &errors);
	if (frames > printed)
		printf("%lld sends %llu\n", since(), (unsigned long long)(frames - printed));
	printed = frames;
}

static void
print_counters(void)
{
	const struct heartbeat_io_counters *c = heartbeat_io_counters();
	uint64_t frames, errors;

	announcer_count(0, &frames, &errors);
	printf("now=%lld frames=%llu errors=%llu conflicts=%u", since(), (unsigned long long)frames,
	    (unsigned long long)errors, conflicts);
	printf(" sent=%llu send_errors=%llu received=%llu accepted=%llu",
	    (unsigned long long)c->sent, (unsigned long long)c->send_errors,
	    (unsigned long long)c->received, (unsigned long long)c->accepted);
	for (int i = 0; i < HEARTBEAT_IO_REFUSALS; i++)
		printf(" %s=%llu", heartbeat_io_refusal_word(i), (unsigned long long)c->refused[i]);
	printf("\n");
}

/* Runs the loop at least once, so 0 ms reads what has arrived. */
static void
run_for(struct ev_loop *loop, int ms)
{
	for (int64_t end = now_us + ms * 1000LL;; now_us += TURN_US) {
		print_new_frames();
		ev_run(loop, EVRUN_NOWAIT);
		print_new_frames();
		if (now_us >= end)
			return;
	}
}

int
main(int argc, char **argv)
{
	static const struct vip_calls calls = {
		.link = on_change, .relinked = on_instance, .ready = on_instance
	};
	struct ev_loop *loop;
	char line[32];

	if (argc < 3)
		return 2;
	is_main_thread = true;
	loop = ev_default_loop(0);
	setvbuf(stdout, NULL, _IOLBF, 0);
	log_init(false, SET_LOG_DEBUG);
	start = clock_ms();
	if (vip_init(loop, &calls, true, 0) != 0)
		return 3;
	if (strcmp(argv[1], "beat") == 0)
		beat(loop, &argv[2]);
	else if (strcmp(argv[1], "announce") == 0)
		announce(loop, &argv[2]);
	else if (strcmp(argv[1], "watch") == 0)
		watch(loop, &argv[2]);
	else
		return 2;
	while (fgets(line, sizeof(line), stdin) != NULL) {
		run_for(loop, atoi(line));
		print_counters();
	}
	if (strcmp(argv[1], "beat") == 0) {
		heartbeat_io_fini();
		crypto_fini();
	}
	vip_fini(true);
	ev_loop_destroy(loop);
	return 0;
}
