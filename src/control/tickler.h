/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * After this node has announced a VIP, has the main process send tickle ACKs to the clients of the
 * previous holder (conn_store.h), in several rounds. The takeover does not wait for any of it.
 */
#ifndef CONTROL_TICKLER_H
#define CONTROL_TICKLER_H

struct ev_loop;

void tickler_init(struct ev_loop *);

/* Starts the rounds if the history shows a new announcement. Call it after each history update. */
void tickler_news(void);

#endif
