/* SPDX-License-Identifier: BSD-2-Clause */
/* Opens a TCP connection and closes it at once. The caller interprets the result. */
#include "tcp_probe.h"

#include <errno.h>
#include <unistd.h>

#include "os/clock.h"
#include "tcp.h"

void
tcp_probe_stop(struct tcp_probe *p)
{
	if (!p->running)
		return;
	p->running = false;
	ev_io_stop(p->loop, &p->io);
	ev_timer_stop(p->loop, &p->limit);
	if (p->io.fd != -1)
		close(p->io.fd);
}

static void
on_writable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct tcp_probe *p = w->data;
	int error = -tcp_connected(w->fd);

	tcp_probe_stop(p);
	p->done(p, error);
}

static void
on_end_probe(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct tcp_probe *p = w->data;

	tcp_probe_stop(p);
	p->done(p, p->error != 0 ? p->error : ETIMEDOUT);
}

void
tcp_probe_start(struct tcp_probe *p, struct ev_loop *loop, const struct svip_addr *addr,
    uint16_t port, svip_ms limit_ms)
{
	int fd, rc = tcp_connect(NULL, p->vrf, addr, port, 0, &fd);

	p->error = tcp_failed_locally(rc) ? TCP_PROBE_UNSENT : -rc;
	p->loop = loop;
	p->began = clock_ms();
	p->running = true;
	ev_io_init(&p->io, on_writable, fd, EV_WRITE);
	ev_init(&p->limit, on_end_probe);
	/*
	 * Give the timeout the lowest priority, so that after a stall a pending result is handled
	 * first.
	 */
	ev_set_priority(&p->limit, EV_MINPRI);
	p->io.data = p->limit.data = p;
	if (p->error == 0)
		ev_io_start(loop, &p->io);
	clock_alarm(loop, &p->limit, p->error == 0 ? limit_ms : 0);
}
