/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs a sock_diag dump. This is rarely needed, so each call opens its own netlink socket. */
#include "tcp_list.h"

#include <errno.h>
#include <linux/netlink.h>
#include <unistd.h>

#include "netlink.h"

struct dump {
	void (*each)(void *ctx, const struct diag_info *);
	void *ctx;
	bool done;
	int error;
};

static void
on_message(void *ctx, const struct diag_info *info)
{
	struct dump *d = ctx;

	if (info->kind == DIAG_SOCKET) {
		d->each(d->ctx, info);
	} else if (info->kind == DIAG_END) {
		d->done = true;
		d->error = -info->error;
	}
}

int
tcp_list(int state, const struct svip_addr *addr, int n_addr,
    void (*each)(void *, const struct diag_info *), void *ctx)
{
	static _Alignas(8) char buf[32768];
	struct dump d = { .each = each, .ctx = ctx };
	int fd = netlink_open(NETLINK_SOCK_DIAG, 0, 0), rc;

	if (fd < 0)
		return fd;
	rc = netlink_send(fd, buf, diag_put_dump(buf, 1, state, addr, n_addr));
	while (rc == 0 && !d.done) {
		int n = netlink_read(fd, buf, sizeof(buf));

		if (n < 0)
			rc = n;
		else if (n == 0 || !diag_parse(buf, (size_t)n, on_message, &d))
			rc = -EBADMSG;
	}
	close(fd);
	return rc != 0 ? rc : d.error;
}
