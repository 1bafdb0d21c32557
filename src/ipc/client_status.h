/* SPDX-License-Identifier: BSD-2-Clause */
/* What clients get at the virtual addresses: the results of each node's probes, and their summary.
 * Does no I/O: node/client_probe.c probes. */
#ifndef IPC_CLIENT_STATUS_H
#define IPC_CLIENT_STATUS_H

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
	/* served, but not clients that require the virtual address in the certificate */
	CLIENTS_CERTIFICATE,
	CLIENTS_NO_REPLICAS, /* a master that refuses writes, as no replica follows it */
	CLIENTS_WORDS,
};

enum { CLIENTS_SURE = 3 }; /* so many failures in a row count as a fault */

const char *clients_word_text(enum clients_word); /* "refused", … */

bool clients_served(enum clients_word);

/* Returns the holder's port to probe instead of the addresses, which may not be routed; or 0. */
static inline uint16_t
clients_fenced_port(const struct settings *set, const struct set_instance *conf)
{
	return set->observe || set_client_port(set, conf) != 0 ? 0 : conf->fenced_port;
}

/* What one node has found. The first eight bytes are sent in its heartbeats as they are. */
struct clients_found {
	uint8_t word, address, failures, ever; /* ever: this node has reached the address before */
	uint8_t here, here_address;            /* what would keep clients out if that node held */
	uint8_t redis, obstacle;               /* node_report.h */
	svip_ms at;                            /* 0: never */
};

/* What is known of one instance: a part of its slot. */
struct clients {
	struct clients_found own, peer[SVIP_NODES_MAX];
	int8_t holder; /* the node that holds, which all this is about; -1: none */
	bool lost;     /* the last history entry says that clients are not served */
	svip_ms next;  /* when to look again */
};

/* What all nodes say of one instance. */
struct clients_verdict {
	/* a fault that counts, else CLIENTS_FINE or CLIENTS_UNKNOWN */
	enum clients_word word;
	int node;      /* the node that reports it */
	int address;   /* index, of those of the instance */
	int fine, bad; /* how many nodes succeed, and how many fail */
	/* what would keep clients out if this node held; CLIENTS_FINE; CLIENTS_UNKNOWN */
	enum clients_word here;
	int here_address;
};

void clients_verdict(
    const struct core *, const struct clients *, svip_ms now, struct clients_verdict *);

/* Returns a node's result if it is recent and that node is not the holder, or else NULL. */
const struct clients_found *clients_found_by(
    const struct core *, const struct clients *, int node, svip_ms now);

#endif
