/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds the transaction that makes the fence's tables. The caller sends it, which may take as long
 * as other programs' transactions do. */
#ifndef FENCE_FENCE_TABLES_H
#define FENCE_FENCE_TABLES_H

#include "fence_batch.h"
#include "wire/fence_cmd.h"

/* What a kernel grants, best first: updates by packets, a filter for what goes out of an interface
 * below IP (both since Linux 5.16). */
enum fence_grade { FENCE_BY_PACKET, FENCE_EGRESS, FENCE_PLAIN };

struct fence_tables {
	const char *comment;
	uint64_t id;                       /* which svipd the tables belong to */
	const struct fence_instance *inst; /* those in use are fenced */
	int top;
	bool translated;      /* what is translated is fenced, too */
	bool ports, resets;   /* with fence_port() and fence_resets() */
	uint64_t table;       /* for updates by packets, as are the steps */
	const uint32_t *step; /* FENCE_STEPS of them */
};

/*
 * There are several ways to make the tables, numbered from 0. Writes the first one from `way` on
 * that is no better than `best`. What is open stays open, also what a predecessor has left open;
 * but a table of another shape (another version's) is replaced, and then everything is shut.
 * Returns its number, and its grade; -1: there is no other.
 */
int fence_tables_put(struct nft_batch *, const struct fence_tables *, int way,
    enum fence_grade best, enum fence_grade *grade);

/* 0 or -errno. Not being there is no error. */
int fence_tables_remove(struct nft_socket *, const char *name);
int fence_tables_remove_one(struct nft_socket *, enum nft_table, const char *name);

#endif
