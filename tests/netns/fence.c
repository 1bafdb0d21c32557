/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Drives src/fence/fence.c alone, for tests/netns/fence.py: one command a line on stdin, one answer
 * a line on stdout, and "torn ERR" whenever it says so. Not part of the product.
 */
#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fence/fence.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "wire/arp_nd.h"

enum { WORDS_MAX = 1100, RUNS_MAX = 10000 };

static struct {
	char interface[IFNAMSIZ];
	struct svip_addr addr[1024];
	int n;
} instances[SVIP_INSTANCES_MAX];

static int late_in; /* the send() that is late; 0: none */
static int late_ms;

/* Stands before libc's: an order that is written after the clock was read, and sent a while
 * later. */
ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
	if (late_in > 0 && --late_in == 0)
		usleep((useconds_t)late_ms * 1000);
	return syscall(SYS_sendto, fd, bytes, len, flags, NULL, 0);
}

static bool patient;

/*
 * Replaces libc's. svipd waits only briefly for the thread that makes the tables, and otherwise
 * reports the result later. A patient driver always waits, so a busy machine changes no answer.
 */
int
pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *lock, const struct timespec *end)
{
	struct timespec now;

	if (patient)
		return pthread_cond_wait(cond, lock);
	pthread_mutex_unlock(lock);
	usleep(200);
	pthread_mutex_lock(lock);
	clock_gettime(CLOCK_MONOTONIC, &now);
	if (now.tv_sec != end->tv_sec)
		return now.tv_sec > end->tv_sec ? ETIMEDOUT : 0;
	return now.tv_nsec >= end->tv_nsec ? ETIMEDOUT : 0;
}

static void
on_torn(int err)
{
	printf("torn %d\n", err);
}

/* An announcement as the daemon sends it, and a question to somebody. 0, or -1: one was refused. */
static int
announce(const char *interface, const char *text)
{
	static const uint8_t mac[6] = { 2, 0, 0, 0, 9, 1 };
	struct sockaddr_ll to = { .sll_family = AF_PACKET, .sll_halen = 6 };
	struct svip_addr a, somebody;
	uint8_t frame[ARP_ND_LEN_MAX], ask[ARP_ND_LEN_MAX];
	int fd = socket(AF_PACKET, SOCK_RAW, 0);
	size_t len, ask_len;
	ssize_t n;

	if (fd == -1 || !svip_addr_parse(text, &a))
		exit(3);
	somebody = a;
	somebody.bytes[a.family == 4 ? 3 : 15] ^= 1;
	to.sll_ifindex = (int)if_nametoindex(interface);
	to.sll_protocol = htons(a.family == 4 ? ETHERTYPE_ARP : ETHERTYPE_IPV6);
	len = a.family == 4 ? arp_nd_ask(mac, &a, &a, NULL, frame) : arp_nd_na(mac, &a, frame);
	ask_len = arp_nd_ask(mac, &a, &somebody, NULL, ask);
	n = sendto(fd, frame, len, 0, (struct sockaddr *)&to, sizeof(to));
	if (n != -1)
		n = sendto(fd, ask, ask_len, 0, (struct sockaddr *)&to, sizeof(to));
	close(fd);
	return n == -1 ? -1 : 0;
}

/* Whether nft lists the table or one of its chains with that in it. */
static bool
nft_has(const char *kind, const char *chain, const char *that)
{
	char command[400];

	snprintf(command, sizeof(command), "nft list %s %s %s 2>/dev/null | grep -q %s", kind,
	    fence_name(), chain, that);
	return system(command) == 0;
}

static int
order(const char *what, int instance, svip_ms until)
{
	if (strcmp(what, "open") == 0)
		return fence_open(instance, until);
	return fence_renew(&(struct fence_update){ instance, until }, 1);
}

static int
smaller(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* bench open|renew|close INSTANCE RUNS: median, 99th percentile and longest in µs. An open is from
 * shut. */
static void
bench(const char *what, int instance, int runs)
{
	static uint64_t took[RUNS_MAX];
	bool renew = strcmp(what, "renew") == 0, close = strcmp(what, "close") == 0;
	int rc = fence_open(instance, clock_ms() + 60000);

	for (int i = 0; i < runs && i < RUNS_MAX && rc == 0; i++) {
		uint64_t t = clock_us();

		rc = renew ? fence_renew(&(struct fence_update){ instance, clock_ms() + 60000 }, 1)
		           : fence_close(&instance, 1);
		if (!renew && !close) {
			t = clock_us();
			rc = fence_open(instance, clock_ms() + 60000);
		}
		took[i] = clock_us() - t;
		if (close && rc == 0)
			rc = fence_open(instance, clock_ms() + 60000);
	}
	qsort(took, (size_t)runs, sizeof(took[0]), smaller);
	printf("bench %d %llu %llu %llu\n", rc, (unsigned long long)took[runs / 2],
	    (unsigned long long)took[runs * 99 / 100], (unsigned long long)took[runs - 1]);
}

static void
add(int instance, char **word, int n)
{
	snprintf(instances[instance].interface, IFNAMSIZ, "%s", word[0]);
	instances[instance].n = n - 1;
	for (int i = 0; i < n - 1; i++) {
		if (!svip_addr_parse(word[i + 1], &instances[instance].addr[i]))
			exit(2);
	}
	fence_add(instance, instances[instance].interface, instances[instance].addr,
	    instances[instance].n);
	printf("add 0\n");
}

static void
command(struct ev_loop *loop, char **w, int n)
{
	const char *what = w[0];
	int instance = n > 1 ? atoi(w[1]) : 0, rc;

	if (strcmp(what, "add") == 0) {
		add(instance, &w[2], n - 2);
	} else if (strcmp(what, "remove") == 0) {
		fence_remove(instance);
		printf("remove 0\n");
	} else if (strcmp(what, "lease") == 0) { /* lease MS: no order is for longer */
		fence_lease(instance);
		printf("lease 0\n");
	} else if (strcmp(what, "aside") == 0) {
		fence_aside();
		printf("aside 0\n");
	} else if (strcmp(what, "patient") == 0) { /* patient 0|1 */
		patient = instance != 0;
		printf("patient 0\n");
	} else if (strcmp(what, "make") == 0) {
		rc = fence_make();
		printf("make %d %d\n", rc, nft_has("table netdev", "", "chain"));
	} else if (strcmp(what, "open") == 0 || strcmp(what, "renew") == 0) {
		svip_ms until = clock_ms() + atoi(w[2]);
		uint64_t t = clock_us();

		rc = order(what, instance, until);
		printf("%s %d %lld %llu\n", what, rc, (long long)until,
		    (unsigned long long)(clock_us() - t));
	} else if (strcmp(what, "close") == 0) {
		printf("close %d\n", fence_close(&instance, 1));
	} else if (strcmp(what, "ends") == 0) {
		svip_ms end = fence_ends(instance);

		printf("ends %lld\n", end == SVIP_LONG_AGO ? -1LL : (long long)(end - clock_ms()));
	} else if (strcmp(what, "waits") == 0) {
		printf("waits %d\n", !nft_has("chain inet", "orders", "notrack"));
	} else if (strcmp(what, "late") == 0) { /* late N MS: the Nth message from now on */
		late_in = instance;
		late_ms = atoi(w[2]);
		printf("late 0\n");
	} else if (strcmp(what, "announce") == 0) {
		printf("announce %d\n", announce(w[1], w[2]));
	} else if (strcmp(what, "bench") == 0) {
		bench(w[1], atoi(w[2]), atoi(w[3]));
	} else if (strcmp(what, "flush") ==
	           0) { /* the next order in the same write() comes before it is heard of */
		printf("flush %d\n", system("nft flush ruleset"));
	} else if (strcmp(what, "probe") == 0) {
		bool egress = false;

		rc = fence_probe_start(&egress);
		printf("probe %d %d\n", rc, egress);
	} else if (strcmp(what, "proved") == 0) {
		printf("proved %d\n", fence_probe_end());
	} else if (strcmp(what, "fini") == 0) {
		fence_fini(instance != 0);
		printf("fini 0\n");
		ev_break(loop, EVBREAK_ALL);
	} else {
		exit(2);
	}
}

static void
on_input(struct ev_loop *loop, ev_io *w, int revents)
{
	static char text[1 << 16], *word[WORDS_MAX];
	static size_t len;
	ssize_t got = read(w->fd, text + len, sizeof(text) - len);
	char *end;

	if (got <= 0)
		exit(got == 0 ? 0 : 3);
	len += (size_t)got;
	while ((end = memchr(text, '\n', len)) != NULL) {
		size_t line = (size_t)(end - text) + 1;
		int n = 0;

		*end = '\0';
		for (char *p = strtok(text, " "); p != NULL && n < WORDS_MAX; p = strtok(NULL, " "))
			word[n++] = p;
		if (n > 0)
			command(loop, word, n);
		memmove(text, text + line, len - line);
		len -= line;
	}
}

int
main(int argc, char **argv)
{
	struct ev_loop *loop = ev_default_loop(0);
	ev_io input;
	int rc;

	if (argc != 2)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	log_init(false, SET_LOG_DEBUG);
	rc = fence_init(loop, argv[1], 0, on_torn);
	printf("init %d\n", rc);
	if (rc != 0)
		return 1;
	ev_io_init(&input, on_input, 0, EV_READ);
	ev_io_start(loop, &input);
	ev_run(loop, 0);
	ev_loop_destroy(loop);
	return 0;
}
