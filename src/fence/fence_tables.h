/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the transaction that creates svipd's nftables tables. Does not send it, because sending
 * may have to wait for other programs' transactions.
 */
#ifndef FENCE_FENCE_TABLES_H
#define FENCE_FENCE_TABLES_H

#include "fence_batch.h"
#include "wire/fence_cmd.h"

/*
 * Feature levels, best first: fence updates by packets; an egress filter below IP; neither. The
 * first two need Linux 5.16.
 */
enum fence_grade { FENCE_BY_PACKET, FENCE_EGRESS, FENCE_PLAIN };

struct fence_tables {
	const char *comment;
	uint64_t id;                       /* which svipd the tables belong to */
	const struct fence_instance *inst; /* the entries with `used` set are fenced */
	int top;
	bool translated;     /* also fence connections that go through NAT */
	bool ports, resets;  /* add the rules for fence_forward_port() and fence_resets() */
	bool closes, delays; /* add those for fence_open_ports() and fence_delay_refusals() */
	/* The table id in update packets; like `step`, only for updates by packets. */
	uint64_t table;
	const uint32_t *step; /* the FENCE_STEPS timeouts that the rules offer */
};

/*
 * Writes a transaction that creates or updates the tables. There are several variants, numbered
 * from 0; it uses the first from `way` on whose grade is no better than `best`. Allowed addresses
 * stay allowed, even a previous svipd's, unless the variant replaces the tables (as it must for
 * another version's). Returns the variant's number and sets *grade, or returns -1 if none is left.
 */
int fence_tables_put(struct nft_batch *, const struct fence_tables *, int way,
    enum fence_grade best, enum fence_grade *grade);

/* Remove all tables with this name, or one. Return 0 or -errno; a missing table is no error. */
int fence_tables_remove(struct nft_socket *, const char *name);
int fence_tables_remove_one(struct nft_socket *, enum nft_table, const char *name);

#endif
