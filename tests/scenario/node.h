/* SPDX-License-Identifier: BSD-2-Clause */
/* What the fakes within a node's process share. They stand where the kernel, libev, the script
 * helper and the control process would be. */
#ifndef SCENARIO_NODE_H
#define SCENARIO_NODE_H

#include "world.h"

/* Descriptors that no real file has. */
enum {
	FD_TIMER = 1 << 24,
	FD_HEARTBEATS,
	FD_REQUESTS,  /* the control process's end of the IPC socket */
	FD_CONTROL,   /* readable while the story has a request */
	FD_INTERFACE, /* readable when the interface has gone down or up */
	FD_SCRIPTS,
	FD_LINKS = FD_SCRIPTS + 64,
};

#define HERE (&world->host[this_host])

/* Runs svipd's main() as the svipd of this host. */
void node_run(int host) __attribute__((noreturn));
/* Sleeps until then, or until something happens for this node. */
void node_sleep(int64_t until_us);

/* Returns the time from which the descriptor is readable or writable; NEVER if that is unknown. */
int64_t sockets_ready_us(int fd, bool write);
/* Returns a descriptor that becomes readable after this time. */
int sockets_alarm(int64_t us);
/* Changes that time to now. */
void sockets_ring(int fd);

bool kernel_has_news(void);

/* The IPC socket: carries out a request, and fetches its reply. */
void control_request(const void *);
size_t control_reply(void *);
/* Has each svipd that starts later pass its reports to a function every few seconds. */
void control_observe(void (*)(const char *command, const char *answer));

/* Passes on the histories that other nodes have sent. */
void channel_receive(void);

#endif
