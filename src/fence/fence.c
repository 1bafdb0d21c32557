/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks the fenced addresses, chooses between updates by packets and by transactions, and repairs
 * the tables when another program changes them.
 */
#include "fence.h"

#include <assert.h>
#include <errno.h>
#include <ev.h>
#include <stdio.h>
#include <string.h>

#include "fence_batch.h"
#include "fence_packet.h"
#include "fence_tables.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "os/sysctl.h"
#include "os/worker.h"

enum {
	TRIES = 3,
	PATIENCE_MS = 20, /* how long the loop waits for the transaction that makes the tables */
	/* interval of checks for external changes, and of retries to make the tables */
	LOOK_MS = 250,
	IDLE_MS = 1000, /* interval of those checks while no address is held */
	COMPLAIN_MS = 10000,
	/*
	 * After updates by packets (fence_packet.h) have failed, they are tried again after this
	 * delay, which doubles each time. The failure may be temporary: firewalld drops the packets
	 * while it reloads.
	 */
	RETRY_MS = 5000,
	RETRY_MOST_MS = 3600000,
	/* The size of a table's comment; nft cannot load a saved ruleset with a longer one. */
	COMMENT_MAX = 129,
};

static struct {
	struct ev_loop *loop; /* NULL until fence_init() */
	void (*tell_torn)(int);
	ev_timer watch;
	uint64_t id; /* which svipd the tables belong to */
	char name[NFT_NAME_MAX];
	char comment[COMMENT_MAX];
	svip_ms lease_ms;
	bool packets;     /* true: update by packets (fence_packet.h); false: by transactions */
	svip_ms retry;    /* when updates by packets are tried again; SVIP_NEVER: never */
	svip_ms retry_ms; /* the retry delay after their next failure */
	struct fence_batch batch;
	/*
	 * The worker thread that commits the transaction that makes the tables. It is NULL until
	 * fence_aside(); the main thread then commits, and may block.
	 */
	struct aside *aside;
	int way; /* the ruleset variant being tried; see fence_tables_put() */
	enum fence_grade grade;
	bool translating; /* the tables being made also fence NAT connections */
	bool translated;  /* the tables that were made last fence NAT connections */
	bool resets;      /* set by fence_resets() */
	bool balancing;   /* the tables that are being made have the rules for load balancers */
	bool balanced;    /* the tables that were made last have those rules */
	bool closing;     /* the tables that are being made close ports */
	bool closed;      /* the tables that were made last do */
	bool delays;      /* set by fence_delay_refusals() */
	bool again;       /* make_tables() was called while the worker was busy */
	svip_ms made;     /* when the last attempt to make the tables ended */
	int failure;      /* that attempt's result; -ENOENT: an instance is not in the tables yet */
	bool torn;
	svip_ms looked; /* time of the last check for external changes */
	/* the ruleset's generation at that check, minus this process's own transactions */
	uint32_t generation;
	uint64_t print; /* fingerprint of the tables when they were made */
	struct log_limit torn_limit, packet_limit;
	int top;
	struct nft_socket talk; /* for queries, and for updates by transactions */
	struct nft_socket make; /* for making the tables */
} f = { .lease_ms = 60000, .talk = NFT_SOCKET_CLOSED, .make = NFT_SOCKET_CLOSED };

static struct fence_instance entries[SVIP_INSTANCES_MAX];

/* ---- the tables ---- */

static int make_tables(void);

/* Tests updates by packets, with the unused address 0.0.0.0. Returns 0 or -errno. */
static int
try_packets(void)
{
	static const struct svip_addr nobody = { .family = 4, .prefix = 32 };
	svip_ms left = -1;
	int rc = fence_packet_open(
	    &nobody, 1, clock_ms() + f.lease_ms, SVIP_NEVER, &(svip_ms){ 0 }, &(uint32_t){ 0 });

	if (rc == 0)
		rc = nft_socket_left(&f.talk, NFT_NETDEV, f.name, &nobody, &left);
	return rc == 0 && left == -1 ? -ESTALE : rc;
}

/*
 * Switches from updates by packets to updates by transactions, and schedules another try of
 * packets. The caller must then re-create the tables.
 */
static void
no_packets(int rc)
{
	svip_ms now = clock_ms();

	/* Packets worked for a while: reset the backoff. */
	if (f.packets && now - f.made > f.retry_ms)
		f.retry_ms = RETRY_MS;
	f.packets = false;
	f.batch.arp = true;
	f.retry = now + f.retry_ms;
	f.retry_ms = f.retry_ms * 2 < RETRY_MOST_MS ? f.retry_ms * 2 : RETRY_MOST_MS;
	log_seldom(&f.packet_limit, COMPLAIN_MS,
	    "nftables: svipd's loopback packets don't reach the tables %s: %s; falling back to nftables transactions, which other programs can delay",
	    f.name,
	    rc == -EPERM    ? "another program's firewall rules drop them"
	    : rc == -ENOENT ? "some are rejected"
	    : rc == -ESTALE ? "another program changes or diverts them"
	                    : strerror(-rc));
}

/*
 * Returns true if `print`, a new fingerprint of the nftables tables, shows that another program has
 * changed them. A fingerprint of 0 also counts if the tables should exist, because they may have
 * been removed before f.print was read.
 */
static bool
changed(uint64_t print)
{
	return print != f.print || (print == 0 && f.failure == 0);
}

static bool
any_port(void)
{
	for (int i = 0; i < f.top; i++) {
		if (entries[i].used && entries[i].port != 0)
			return true;
	}
	return false;
}

static bool
any_closed_port(void)
{
	for (int i = 0; i < f.top; i++) {
		if (entries[i].used && entries[i].open_ports != NULL && !entries[i].open_ports->all)
			return true;
	}
	return false;
}

static int
commit(void *arg)
{
	return nft_socket_commit(&f.make);
}

/* Records the result rc of making the tables, and tests updates by packets. Returns 0 or -errno. */
static int
have_made(int rc)
{
	uint64_t print = 0;
	int refused;

	f.made = clock_ms();
	/*
	 * If f.again is set, these tables may lack an address that was added meanwhile, so they do
	 * not count as finished.
	 */
	f.failure = rc == 0 && f.again ? -EINPROGRESS : rc;
	for (int i = 0; i < f.top; i++) { /* forget the timeouts: the sets may have been emptied */
		entries[i].ends = FENCE_UNKNOWN;
		entries[i].timeout_ms = 0;
	}
	if (rc != 0)
		return rc;
	if (f.grade == FENCE_PLAIN) /* remove an old netdev table, which would block everything */
		(void)fence_tables_remove_one(&f.make, NFT_NETDEV, f.name);
	f.translated = f.translating;
	f.balanced = f.balancing;
	f.closed = f.closing;
	f.batch.egress = f.grade != FENCE_PLAIN;
	f.packets = f.grade == FENCE_BY_PACKET;
	f.batch.arp = !f.packets;
	(void)nft_socket_print(&f.talk, f.name, &f.print);
	refused = f.packets ? try_packets() : 0;
	if (refused != 0)
		(void)nft_socket_print(&f.talk, f.name, &print);
	/* Tables that were removed or changed prove nothing about packets, and are made again. */
	if (refused == 0 || print == 0 || changed(print))
		return 0;
	no_packets(refused);
	return make_tables();
}

/*
 * Tries the remaining ruleset variants (fence_tables_put()) until the kernel accepts one. rc is the
 * previous try's result. Returns 0 or -errno. -EINPROGRESS means that the worker thread is waiting
 * for another program's transaction; on_worker_done() follows.
 */
static int
make_on(int rc)
{
	struct fence_tables tables = { .comment = f.comment,
		.id = f.id,
		.inst = entries,
		.top = f.top,
		.translated = f.translating,
		.ports = f.balancing && any_port(),
		.resets = f.balancing && f.resets,
		.delays = f.delays,
		.table = crypto_id64(f.name) };

	while (rc != 0 && rc != -EPERM) {
		/* The closed ports must not make the fence itself settle for a smaller variant. */
		if (rc == -EMSGSIZE && f.closing) {
			f.closing = false;
			f.way = -1;
		}
		tables.closes = f.closing;
		/* Not earlier: a transaction that has just ended may have an older lease. */
		tables.step = fence_packet_steps(clock_kernel_span(f.lease_ms));
		f.way = fence_tables_put(nft_socket_begin(&f.make, f.name), &tables, f.way + 1,
		    f.packets ? FENCE_BY_PACKET : FENCE_EGRESS, &f.grade);
		if (f.way == -1 && f.closing) { /* the kernel may lack nft_reject */
			f.closing = false;
			continue;
		}
		if (f.way == -1 && f.balancing) { /* the kernel may lack nft_nat or nft_reject */
			tables.ports = tables.resets = f.balancing = false;
			f.closing = any_closed_port();
			continue;
		}
		if (f.way == -1 && !f.translating)
			break;
		if (f.way == -1) { /* the kernel may lack nft_ct or nft_reject */
			tables.translated = f.translating = false;
			f.closing = any_closed_port();
			continue;
		}
		if (f.aside == NULL)
			rc = commit(NULL);
		else if (worker_do(f.aside, commit, NULL) != 0 ||
		         worker_wait(f.aside, PATIENCE_MS, &rc) != 0)
			return -EINPROGRESS;
	}
	return have_made(rc);
}

static int
make_tables(void)
{
	if (f.aside != NULL && worker_busy(f.aside)) {
		f.again = true;
		return -EINPROGRESS;
	}
	f.again = false;
	f.way = -1;
	f.translating = sysctl_tracks_connections();
	f.balancing = f.resets || any_port();
	f.closing = any_closed_port();
	return make_on(-EOPNOTSUPP);
}

int
fence_make(void)
{
	int rc = f.loop != NULL ? make_tables() : 0;

	return rc == -EINPROGRESS ? 0 : rc;
}

void
fence_lease(svip_ms lease_ms)
{
	if (lease_ms == f.lease_ms)
		return;
	f.lease_ms = lease_ms;
	if (f.packets && f.failure == 0) /* remake the rules, whose timeouts depend on the lease */
		(void)make_tables();
}

bool
fence_translated(void)
{
	return f.translated;
}

void
fence_forward_port(int instance, uint16_t port, uint16_t to)
{
	entries[instance].port = port;
	entries[instance].port_to = to;
}

void
fence_resets(bool on)
{
	f.resets = on;
}

bool
fence_balanced(void)
{
	return f.loop != NULL && f.balanced;
}

void
fence_open_ports(int instance, const struct svip_ports *ports)
{
	entries[instance].open_ports = ports;
}

void
fence_delay_refusals(bool on)
{
	f.delays = on;
}

bool
fence_closes_ports(void)
{
	return f.loop != NULL && f.closed;
}

bool
fence_refuses_port(int instance, uint16_t port)
{
	const struct svip_ports *open = entries[instance].open_ports;

	return fence_closes_ports() && open != NULL && !svip_ports_has(open, port);
}

/* ---- what other programs do ---- */

/*
 * Allows traffic again for every instance whose hold has not ended. A failure is reported by the
 * next renewal.
 */
static void
open_again(void)
{
	svip_ms now = clock_ms();

	for (int i = 0; i < f.top; i++) {
		if (entries[i].used && entries[i].until > now)
			(void)fence_open(i, entries[i].until);
	}
}

/*
 * Finishes a repair of the tables, for which make_tables() has returned rc: allows the held
 * addresses again, and calls the torn() callback. With -EINPROGRESS that is left to
 * on_worker_done(). Returns rc.
 */
static int
have_repaired(int rc)
{
	if (rc == -EINPROGRESS)
		return rc;
	f.torn = rc != 0;
	if (rc == 0)
		open_again();
	f.tell_torn(-rc);
	return rc;
}

static int
repair(void)
{
	int rc = make_tables();

	log_seldom(&f.torn_limit, COMPLAIN_MS,
	    "nftables: another program has changed or removed the tables %s (nft flush ruleset?); re-created: %s",
	    f.name,
	    rc == 0              ? "yes"
	    : rc == -EINPROGRESS ? "as soon as its transaction ends"
	                         : strerror(-rc));
	return have_repaired(rc);
}

static void
on_worker_done(void *ctx, int rc)
{
	rc = make_on(rc);
	if (rc != -EINPROGRESS && f.again)
		rc = make_tables();
	(void)have_repaired(rc);
}

/*
 * Repairs the tables if another program has changed them. It polls the ruleset's generation, and
 * compares the fingerprint only after a change. Subscribing to notifications instead would make
 * other programs' large transactions two to three times slower.
 */
static void
look_for_hands(void)
{
	svip_ms now = clock_ms();
	uint32_t generation;
	uint64_t print;

	if (f.aside != NULL && worker_busy(f.aside))
		return;
	f.looked = now;
	if (nft_socket_generation(&f.talk, &generation) != 0)
		return;
	generation -= f.talk.commits + f.make.commits;
	if ((generation == f.generation && !f.torn) ||
	    nft_socket_print(&f.talk, f.name, &print) != 0)
		return;
	f.generation = generation;
	if (changed(print) || f.torn)
		(void)repair();
	else if (f.packets) /* the fingerprint misses addresses removed from the allowed set */
		open_again();
}

/* Retries updates by packets, because the cause of their failure may be gone. */
static void
try_packets_again(void)
{
	int rc;

	f.retry = SVIP_NEVER;
	fence_packet_fini();
	rc = fence_packet_init(f.name);
	f.packets = rc == 0;
	if (rc != 0)
		no_packets(rc);
	else if (make_tables() == 0 && f.packets)
		log_notice("nftables: svipd's packets reach the tables %s again", f.name);
}

/*
 * Checks whether another program has changed the tables, more often while an address is held. It
 * also extends holds that are longer than the current lease, because one update by packets covers
 * at most a lease.
 */
static void
on_check_tables(struct ev_loop *loop, ev_timer *w, int revents)
{
	bool open = false;

	look_for_hands();
	if (f.looked >= f.retry)
		try_packets_again();
	for (int i = 0; i < f.top; i++) {
		const struct fence_instance *s = &entries[i];

		open |= s->used && s->until > f.looked;
		if (f.packets && s->used && s->sure_until > f.looked &&
		    s->sure_until < f.looked + 2 * LOOK_MS &&
		    s->until > s->sure_until + f.lease_ms / 4)
			(void)fence_open(i, s->until);
	}
	clock_alarm(loop, w, open ? LOOK_MS : IDLE_MS);
}

/* ---- setup and teardown ---- */

void
fence_aside(void)
{
	if (f.loop != NULL && f.aside == NULL)
		f.aside = worker_start(f.loop, on_worker_done, NULL);
	if (f.loop != NULL && f.aside == NULL)
		log_warning(
		    "cannot start a worker thread: %s; another program's large firewall ruleset can stall svipd while it repairs its own tables",
		    strerror(errno));
}

int
fence_init(struct ev_loop *loop, const char *cluster, uint64_t id, void (*torn)(int))
{
	int rc = nft_socket_open(&f.talk);

	if (rc == 0)
		rc = nft_socket_open(&f.make);
	if (rc != 0) {
		nft_socket_close(&f.talk);
		return rc;
	}
	assert(f.loop == NULL);
	f.loop = loop;
	f.tell_torn = torn;
	f.made = f.looked = SVIP_LONG_AGO;
	f.id = id;
	snprintf(f.name, sizeof(f.name), FENCE_NAME "%.*s", NFT_NAME_MAX - 8, cluster);
	snprintf(f.comment, sizeof(f.comment),
	    "svipd: drops traffic for virtual addresses of %.40s not held here; don't save it: svipd(8)",
	    cluster);
	f.batch = (struct fence_batch){
		.talk = &f.talk, .name = f.name, .token = (uint32_t)crypto_random64()
	};
	f.packets = true;
	f.retry = SVIP_NEVER;
	f.retry_ms = RETRY_MS;
	rc = fence_packet_init(f.name);
	if (rc != 0)
		no_packets(rc);
	f.failure = -ENOENT;
	ev_init(&f.watch, on_check_tables);
	clock_alarm(loop, &f.watch, IDLE_MS);
	return 0;
}

const char *
fence_name(void)
{
	return f.loop != NULL ? f.name : NULL;
}

void
fence_fini(bool leave)
{
	int rc;

	if (f.loop == NULL)
		return;
	ev_timer_stop(f.loop, &f.watch);
	worker_stop(f.aside);
	f.aside = NULL;
	rc = leave ? 0 : fence_tables_remove(&f.talk, f.name);
	if (rc != 0)
		log_warning("nftables: the tables %s can't be removed: %s", f.name, strerror(-rc));
	fence_packet_fini();
	nft_socket_close(&f.talk);
	nft_socket_close(&f.make);
	f.loop = NULL;
}

void
fence_add(int instance, const char *interface, const struct svip_addr *addr, int n)
{
	assert(!entries[instance].used);
	entries[instance] = (struct fence_instance){ .used = true,
		.interface = interface,
		.addr = addr,
		.n = n,
		.until = SVIP_LONG_AGO,
		.sure_until = SVIP_LONG_AGO,
		.ends = FENCE_UNKNOWN };
	f.failure = -ENOENT;
	f.made = SVIP_LONG_AGO;
	if (instance >= f.top)
		f.top = instance + 1;
}

void
fence_remove(int instance)
{
	entries[instance].used = false;
}

/* ---- the lease ---- */

static int
open_by_batch(struct fence_instance *s, svip_ms until)
{
	int rc = s->ends == FENCE_UNKNOWN ? fence_batch_look(&f.batch, s) : 0;

	return rc != 0 ? rc : fence_batch_open(&f.batch, &s, &until, 1, s->ends > clock_ms());
}

/*
 * Allows an instance's traffic with updates by packets. If they fail, it switches to transactions
 * and returns -ESTALE, which means that the tables must be re-created first.
 */
static int
open_by_packets(struct fence_instance *s, svip_ms until)
{
	int rc =
	    fence_packet_open(s->addr, s->n, until, SVIP_NEVER, &s->sure_until, &s->timeout_ms);

	if (rc == 0 || rc == -ETIME || rc == -ESTALE)
		return rc;
	no_packets(rc);
	return -ESTALE;
}

int
fence_open(int instance, svip_ms until)
{
	struct fence_instance *s = &entries[instance];
	int rc = 0;

	if (f.failure != 0) { /* never hold an address that the tables do not fence */
		rc = clock_ms() - f.made < LOOK_MS ? f.failure : make_tables();
		if (rc != 0)
			return rc;
	}
	if (s->until <= clock_ms())
		clock_alarm(f.loop, &f.watch, LOOK_MS);
	s->until = until;
	for (int i = 0; i < TRIES; i++) {
		rc = f.packets ? open_by_packets(s, until) : open_by_batch(s, until);
		if (rc != -ENOENT && rc != -EEXIST && rc != -ESTALE)
			return rc;
		/*
		 * Retry. After the first failure that needs no more than a query of the kernel's
		 * sets. After a second one, or after -ESTALE, re-create the tables: another program
		 * may have removed them, or they were made for updates by packets and transactions
		 * are used now.
		 */
		rc = i > 0 || rc == -ESTALE ? make_tables() : 0;
		if (rc != 0)
			return rc;
	}
	return -EAGAIN;
}

/*
 * Returns true if another program has changed or removed the tables. A refused renewal does not
 * show that, because the error is the same when only the address has expired.
 */
static bool
is_torn(void)
{
	uint64_t print;

	return nft_socket_print(&f.talk, f.name, &print) == 0 && changed(print);
}

static int
renew_one(struct fence_instance *s, svip_ms until)
{
	svip_ms now = clock_ms(), end = fence_packet_end(until);
	int rc;

	/*
	 * The rules offer only fixed timeouts, and `until` is rounded down to one of them. Send
	 * nothing if that would not extend the current timeout.
	 */
	if (end <= s->sure_until && until >= s->until && s->sure_until > now) {
		s->until = until;
		return 0;
	}
	rc = fence_packet_open(s->addr, s->n, until, s->until, &s->sure_until, &s->timeout_ms);
	s->ends = FENCE_UNKNOWN;
	if (rc == -ENOENT && s->until > clock_ms()) /* refused, although the hold has not expired */
		rc = is_torn() ? -ESTALE : -EPERM;
	if (rc != -ENOENT && rc != -ETIME) /* otherwise the previous update still applies */
		s->until = until;
	return rc;
}

/*
 * Renews the instances' timeouts with updates by packets. Like renew_by_batch(), it returns -ESTALE
 * if another program has changed the tables.
 */
static int
renew_by_packets(const struct fence_update *o, int n)
{
	int worst = 0, packet_error = 0;

	for (int k = 0; k < n; k++) {
		int rc = renew_one(&entries[o[k].instance], o[k].until);

		if (rc == -ENOENT || rc == -ETIME)
			worst = rc;
		else if (rc != 0)
			packet_error = rc;
	}
	if (packet_error == 0)
		return worst;
	if (packet_error == -ESTALE)
		return packet_error;
	no_packets(packet_error);
	return have_repaired(make_tables());
}

static int
renew_by_batch(const struct fence_update *o, int n)
{
	struct fence_instance *inst[FENCE_UPDATES_MAX];
	svip_ms until[FENCE_UPDATES_MAX], now = clock_ms();
	int rc;

	assert(n <= FENCE_UPDATES_MAX);
	for (int k = 0; k < n; k++) {
		inst[k] = &entries[o[k].instance];
		until[k] = o[k].until;
		if (inst[k]->ends <= now)
			return -ENOENT;
	}
	rc = fence_batch_open(&f.batch, inst, until, n, true);
	if (rc == -ENOENT && is_torn())
		rc = -ESTALE;
	for (int k = 0; k < n && (rc == 0 || rc == -ESTALE); k++) {
		if (rc == 0 || inst[k]->until > now)
			inst[k]->until = until[k];
	}
	return rc;
}

int
fence_renew(const struct fence_update *o, int n)
{
	int rc = f.packets ? renew_by_packets(o, n) : renew_by_batch(o, n);

	if (rc == -ESTALE)
		rc = repair();
	return rc == -EINPROGRESS ? 0 : rc; /* missing tables block nothing, so the hold goes on */
}

int
fence_close(const int *instances, int n)
{
	struct fence_instance *inst[SVIP_INSTANCES_MAX];
	int rc = 0;

	for (int k = 0; k < n; k++) {
		inst[k] = &entries[instances[k]];
		inst[k]->until = inst[k]->sure_until = SVIP_LONG_AGO;
		/* The cached expiry may be wrong, so ask the kernel. */
		inst[k]->ends = FENCE_UNKNOWN;
		if (f.packets && rc == 0)
			rc = fence_packet_shut(inst[k]->addr, inst[k]->n);
	}
	return f.packets && rc == 0 ? 0 : fence_batch_shut(&f.batch, inst, n);
}

svip_ms
fence_ends(int instance)
{
	struct fence_instance *s = &entries[instance];

	s->until = fence_batch_look(&f.batch, s) == 0 ? s->ends : SVIP_LONG_AGO;
	return s->until;
}
