/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Types shared by all modules: time, limits, addresses and names. This header has only plain types
 * and pure functions; nothing here may do I/O.
 */
#ifndef SVIP_TYPES_H
#define SVIP_TYPES_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * A time or duration in milliseconds, by this host's own clock (src/os/clock.h). That clock
 * includes suspend and is not slewed. Times of different hosts are never compared.
 */
typedef int64_t svip_ms;

#define SVIP_NEVER INT64_MAX          /* later than any time */
#define SVIP_LONG_AGO (INT64_MIN / 4) /* earlier than any time, with room to subtract */

static inline svip_ms
max_ms(svip_ms a, svip_ms b)
{
	return a > b ? a : b;
}

static inline svip_ms
min_ms(svip_ms a, svip_ms b)
{
	return a < b ? a : b;
}

/*
 * Returns how far a fast clock can advance while a slow one advances by `ms`, rounded up. Each
 * clock's rate may be off by drift_ppm.
 */
static inline svip_ms
drifted_ms(svip_ms ms, int drift_ppm)
{
	svip_ms fast = 1000000 + drift_ppm, slow = 1000000 - drift_ppm;

	return (ms * fast + slow - 1) / slow;
}

enum {
	SVIP_SENTINELS_MAX = 15,   /* Sentinels in the configuration */
	SVIP_NODES_MAX = 16,       /* svipd hosts in a cluster */
	SVIP_INSTANCES_MAX = 1024, /* monitored masters */
	SVIP_ADDRESSES_MAX = 128,  /* virtual addresses of one instance */
	SVIP_ROUTES_MAX = 8,       /* routes of one instance */
	SVIP_NAME_MAX = 64,        /* bytes of a cluster's or instance's name, with the NUL */
	SVIP_HOST_MAX = 256,       /* bytes of a host name or address as text, with the NUL */
	SVIP_TEXT_MAX = 264, /* bytes of "host:port" or "address/prefix" as text, with the NUL */
	SVIP_DIGEST_LEN = 16,
	SVIP_KEY_LEN = 32,
};

/* A TCP endpoint. The name is a numeric address in canonical form, or a lower-case host name. */
struct svip_host {
	char name[SVIP_HOST_MAX];
	uint16_t port; /* host byte order; 0: none */
};

/* An IP address with a prefix length. */
struct svip_addr {
	uint8_t family;    /* 4, 6, or 0 for none */
	uint8_t prefix;    /* 32 or 128 unless a prefix length was given */
	uint8_t bytes[16]; /* network order; IPv4 uses the first four */
};

/* A route, as in ip-route(8); util/route.h reads and writes it. */
struct svip_route {
	struct svip_addr to;
	struct svip_addr via, src; /* family 0: none */
	bool onlink;
	char dev[16]; /* empty: not given */
	uint32_t metric, table;
};

/* Returns the address's length in bytes: 4 or 16. */
size_t svip_addr_len(const struct svip_addr *);

/* Builds an address from its bytes, with a prefix length of 32 or 128. */
struct svip_addr svip_addr_make(int family, const void *bytes);

/* Returns true if family and address are equal. The prefix length is ignored. */
bool svip_addr_same(const struct svip_addr *, const struct svip_addr *);

/* Returns the address's index in a list of n, or -1. */
static inline int
svip_addr_find(const struct svip_addr *a, const struct svip_addr *list, int n)
{
	while (--n >= 0 && !svip_addr_same(a, &list[n]))
		;
	return n;
}

/* Chooses the first of a name's n addresses that is in the list of nodes, or else the first. */
static inline const struct svip_addr *
svip_addr_choose(const struct svip_addr *addr, int n, const struct svip_addr *nodes, int n_nodes)
{
	for (int i = 0; i < n; i++) {
		if (svip_addr_find(&addr[i], nodes, n_nodes) != -1)
			return &addr[i];
	}
	return &addr[0];
}

/* Returns true if both addresses are in the same subnet under this netmask. */
bool svip_addr_beside(
    const struct svip_addr *, const struct svip_addr *, const struct svip_addr *mask);

/* Returns true for a loopback address: 127.0.0.0/8 or ::1. */
bool svip_addr_loopback(const struct svip_addr *);

/* Compares two struct svip_addr for qsort(3): IPv4 first, then by their bytes. */
int svip_addr_order(const void *, const void *);

/* Parses an IPv4 or IPv6 address with an optional "/PREFIX". Returns false if it is invalid. */
bool svip_addr_parse(const char *text, struct svip_addr *);

/* Writes the address, with "/prefix" when asked, into out (SVIP_TEXT_MAX bytes); returns out. */
const char *svip_addr_text(const struct svip_addr *, bool prefix, char *out);

/*
 * Formats an address without its prefix, in a buffer that lasts until the end of the enclosing C
 * block.
 */
#define svip_addr_shown(addr) svip_addr_text((addr), false, (char[SVIP_TEXT_MAX]){ "" })

/* Converts from a sockaddr. Returns false, with family 0, if it is neither IPv4 nor IPv6. */
bool svip_addr_from(const struct sockaddr *, struct svip_addr *);

/* Converts an address and port to a sockaddr. Returns the sockaddr's length. */
socklen_t svip_addr_to(const struct svip_addr *, uint16_t port, struct sockaddr_storage *);

/* Convert from and to the 16-byte IPv6 form, in which IPv4 is ::ffff:a.b.c.d. */
struct svip_addr svip_addr_from6(const void *bytes);
void svip_addr_to6(const struct svip_addr *, uint8_t out[16]);

/*
 * Parses "host", "host:port", "[v6]:port" or a bare IPv6 address. A port that is missing becomes
 * port_default. Numeric addresses are made canonical, names lower case. Returns false if the text
 * is invalid.
 */
bool svip_host_parse(const char *text, uint16_t port_default, struct svip_host *);

/* Writes "host:port" ("[v6]:port") into out (SVIP_TEXT_MAX bytes); returns out. */
const char *svip_host_text(const struct svip_host *, char *out);
#define svip_host_shown(host) svip_host_text((host), (char[SVIP_TEXT_MAX]){ "" })

bool svip_host_same(const struct svip_host *, const struct svip_host *);

/*
 * Hash bytes, or a host. The hash is not cryptographic, so do not use it where an attacker could
 * gain from a collision.
 */
uint64_t svip_hash(const void *bytes, size_t len);
uint64_t svip_host_id(const struct svip_host *);

/* Returns the host's index in a list of n, or -1. */
static inline int
svip_host_find(const struct svip_host *h, const struct svip_host *list, int n)
{
	while (--n >= 0 && !svip_host_same(h, &list[n]))
		;
	return n;
}

/* Compares two struct svip_host for qsort(3): by name, then by port. */
int svip_host_order(const void *, const void *);

/* Converts a host to an address with a full-length prefix. Returns false if it is a name. */
bool svip_host_addr(const struct svip_host *, struct svip_addr *);

/*
 * Returns true for a loopback address, or a usual name for one such as "localhost", with or without
 * a domain such as ".localdomain".
 */
bool svip_host_loopback(const struct svip_host *);

/*
 * Copies untrusted text: printable ASCII stays, the rest becomes '?'; always terminated. Returns
 * out.
 */
const char *svip_clean(const char *in, size_t len, char *out, size_t size);

/*
 * Checks a cluster or instance name against [A-Za-z0-9_.-]{1,63}. Returns NULL if it is valid, or
 * else an error message.
 */
const char *svip_name_fault(const char *);

#endif
