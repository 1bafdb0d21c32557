/* SPDX-License-Identifier: BSD-2-Clause */
/* What clients get at the virtual addresses: the results of each node's probes, and their summary.
 * Does no I/O: node/client_probe.c probes. */
#ifndef STATUS_CLIENT_STATUS_H
#define STATUS_CLIENT_STATUS_H

#include <svip/core.h>
#include <svip/settings.h>

enum clients_word {
	CLIENTS_UNKNOWN, /* not probed yet, or the result is unknown */
	CLIENTS_FINE,
	CLIENTS_REFUSED,     /* nobody listens there */
	CLIENTS_SILENT,      /* no answer to the attempt to connect */
	CLIENTS_UNREACHABLE, /* no route, or the network says so */
	CLIENTS_READONLY,    /* a Redis that is no master */
	CLIENTS_LOADING,
	CLIENTS_FULL,      /* maxclients */
	CLIENTS_PROTECTED, /* Redis' protected mode */
	CLIENTS_FAILS,     /* anything else: the connection broke */
	/*
	 * Clients are served, except those that require the virtual address in the server's
	 * certificate.
	 */
	CLIENTS_CERTIFICATE,
	CLIENTS_NO_REPLICAS, /* a master that refuses writes, as no replica follows it */
	CLIENTS_WORDS,
};

/* This many failed probes in a row count as a fault. */
enum { CLIENTS_SURE = 3 };
/* The delay of the next probe after one has failed. */
enum { CLIENTS_RETRY_MS = 1000 };

const char *clients_word_text(enum clients_word); /* "refused", … */

bool clients_served(enum clients_word);

/*
 * Returns the port to probe at the VIP holder's node address, in place of the virtual addresses,
 * which may not be routed. Returns 0 if the virtual addresses are probed.
 */
static inline uint16_t
clients_fenced_port(const struct settings *set, const struct set_instance *conf)
{
	return set->observe || set_client_port(set, conf) != 0 ? 0 : conf->fenced_port;
}

/* How a node has ever reached the VIP. */
enum { CLIENTS_REACHED = 1, CLIENTS_REACHED_ON_INTERFACE = 2 };

/*
 * One node's probe results for an instance. The first eight bytes are sent in that node's
 * heartbeats as they are.
 */
struct clients_found {
	uint8_t word, address, failures, ever; /* ever: a set of CLIENTS_REACHED* bits */
	/*
	 * What would keep clients out if that node held the VIP (enum clients_word), and the index
	 * of the affected address. CLIENTS_REFUSED: nothing listens there. CLIENTS_UNREACHABLE: the
	 * VIP is configured on the wrong interface.
	 */
	uint8_t here, here_address;
	/* These are an enum node_redis and an enum node_obstacle (node_report.h). */
	uint8_t redis, obstacle;
	/* The time of this result, or 0 if there is none. */
	svip_ms at;
};

/* All nodes' probe results for one instance. This is a member of struct slot. */
struct clients {
	struct clients_found own, peer[SVIP_NODES_MAX];
	/* The index of the node that holds the VIP, to which the results apply; -1 if none does. */
	int8_t holder;
	svip_ms holder_since; /* when this node has learnt of that holder */
	bool lost;            /* the last history entry says that clients are not served */
	uint16_t proxy_port;  /* where a proxy has answered this node's PING; 0: nowhere */
	/* The time of the next probe. */
	svip_ms next;
};

/* The summary of all nodes' probe results for one instance. */
struct clients_verdict {
	/* A confirmed fault, or else CLIENTS_FINE or CLIENTS_UNKNOWN. */
	enum clients_word word;
	/* The index of the node that reports the fault. */
	int node;
	/* The index of the failing address among the instance's addresses. */
	int address;
	int fine, bad; /* how many nodes succeed, and how many fail */
	/*
	 * What would keep clients out if this node held the VIP: a fault, CLIENTS_FINE if nothing
	 * would, or CLIENTS_UNKNOWN.
	 */
	enum clients_word here;
	int here_address;
};

void clients_verdict(
    const struct core *, const struct clients *, svip_ms now, struct clients_verdict *);

/*
 * Returns whether the probes reach the VIP through its configured interface: 1 if they do, 0 if
 * they fail or take another interface, and -1 if there are none yet.
 */
int clients_use_interface(const struct core *, const struct clients *);

/* Returns a node's result if it is recent and that node is not the holder, or else NULL. */
const struct clients_found *clients_found_by(
    const struct core *, const struct clients *, int node, svip_ms now);

/* Returns what clients would get if this node held the VIP, by its own recent report. */
enum clients_word clients_expected_at(
    const struct core *, const struct clients *, int node, svip_ms now);

#endif
