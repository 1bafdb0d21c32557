/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts the real svipd in a node's process, and stands in for its log, threads, scripts and random
 * numbers. Must keep every run of a story the same. */
#include "node.h"

#include <ev.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "fence/fence.h"
#include "os/log_sink.h"
#include "os/script.h"
#include "os/sysctl.h"
#include "os/worker.h"

void
node_sleep(int64_t until_us)
{
	HERE->due_us = until_us;
	world_yield();
	if (HERE->ending)
		world_exit(0);
}

static uint32_t
random_number(void)
{
	return world_random(UINT32_MAX);
}

static void
random_bytes(void *out, size_t len)
{
	for (size_t i = 0; i < len; i++)
		((uint8_t *)out)[i] = (uint8_t)world_random(256);
}

void
node_run(int host)
{
	static randombytes_implementation seeded = { .random = random_number, .buf = random_bytes };
	char file[192], socket[192], pidfile[192], name[] = "svipd", foreground[] = "-n";
	char *argv[] = { name, foreground, file, socket, pidfile, NULL };
	int status;

	this_host = host;
	while (sem_wait(&world->turn[host]) == -1)
		continue;
	if (HERE->ending)
		world_exit(0);
	randombytes_set_implementation(&seeded);
	snprintf(file, sizeof(file), "-f%s/%c.conf", world->directory, 'A' + host);
	snprintf(socket, sizeof(socket), "-s%s/%c.sock", world->directory, 'A' + host);
	snprintf(pidfile, sizeof(pidfile), "-p%s/%c.pid", world->directory, 'A' + host);
	optind = 0;
	status = svipd_main(5, argv);
	if (status != 0)
		world_fail("svipd.%c has exited with status %d", 'A' + host, status);
	world_record("svipd.%c exits", 'A' + host);
	net_close_user(host, BY_SVIPD);
	world_leave();
	world_exit(0);
}

bool
log_sink_put(int priority, const char *word, const char *line, const struct log_field *field, int n)
{
	world_record("svipd.%c %s: %s", 'A' + this_host, word, line);
	return true;
}

/* The ports are never closed here, but a story can see when a TLS port would be opened. */
void
fence_open_ports(int instance, const struct svip_ports *ports)
{
	int tls_port = world->redis[this_host].tls_port;

	if (tls_port != 0 && svip_ports_has(ports, (uint16_t)tls_port))
		world_record("host.%c opens the TLS port", 'A' + this_host);
}

/* No story outlives the machine, so nothing has to reach the disk. */
int
fsync(int fd)
{
	return 0;
}

/* ---- threads: the work is done at once ---- */

struct aside {
	ev_timer timer;
	void (*ended)(void *, int);
	void *ctx;
	int result;
};

static void
on_worked(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct aside *a = (struct aside *)w;

	a->ended(a->ctx, a->result);
}

struct aside *
worker_start(struct ev_loop *loop, void (*ended)(void *, int), void *ctx)
{
	struct aside *a = malloc(sizeof(*a));

	if (a == NULL)
		return NULL;
	*a = (struct aside){ .ended = ended, .ctx = ctx };
	ev_timer_init(&a->timer, on_worked, 0, 0);
	return a;
}

int
worker_do(struct aside *a, int (*work)(void *), void *arg)
{
	a->result = work(arg);
	ev_timer_start(NULL, &a->timer);
	return 0;
}

int
worker_wait(struct aside *a, svip_ms patience_ms, int *result)
{
	ev_timer_stop(NULL, &a->timer);
	*result = a->result;
	return 0;
}

bool
worker_busy(const struct aside *a)
{
	return ev_is_active(&a->timer) || ev_is_pending(&a->timer);
}

void
worker_stop(struct aside *a)
{
	if (a != NULL)
		ev_timer_stop(NULL, &a->timer);
	free(a);
}

/* ---- scripts ---- */

static int status_of[FD_LINKS - FD_SCRIPTS];

void
script_tell(const struct set_scripts *scripts, const struct script_news *news)
{
	world_record("svipd.%c notifies %s: %s", 'A' + this_host, news->word, news->reason);
}

const struct script_counts *
script_counts(void)
{
	static const struct script_counts none;

	return &none;
}

int
script_call(
    const char *program, const char *argument, const struct script_news *news, svip_ms limit)
{
	int fd = sockets_alarm(min_ms(HERE->script_ms, limit) * 1000);

	if (argument != NULL)
		world_record(
		    "svipd.%c runs the mover: %s %s", 'A' + this_host, news->word, argument);
	status_of[fd - FD_SCRIPTS] = HERE->script_ms > limit ? SCRIPT_KILLED
	                             : argument != NULL      ? HERE->mover_status
	                                                     : HERE->track_status;
	return fd;
}

void
script_call_kill(int fd)
{
	status_of[fd - FD_SCRIPTS] = SCRIPT_KILLED;
	sockets_ring(fd);
}

void
script_call_end(int fd, struct script_outcome *out)
{
	*out = (struct script_outcome){ .status = status_of[fd - FD_SCRIPTS] };
	if (out->status != 0)
		snprintf(out->line, sizeof(out->line), "exit status %d", out->status);
	close(fd);
}
