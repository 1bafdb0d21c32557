/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends nftables transactions and queries, and reads the replies. Knows nothing about fencing.
 */
#include "nft_socket.h"

#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <unistd.h>

#include "net/netlink.h"

int
nft_socket_open(struct nft_socket *t)
{
	t->fd = netlink_open(NETLINK_NETFILTER, 0, NFT_BATCH_MAX);
	return t->fd < 0 ? t->fd : 0;
}

void
nft_socket_close(struct nft_socket *t)
{
	if (t->fd >= 0)
		close(t->fd);
	t->fd = -1;
}

struct answers {
	const struct nft_batch *to;
	bool done; /* the last message was answered */
	bool interrupted;
	int error;            /* the errno of the first refused message */
	uint32_t refused;     /* that message's index in the batch */
	struct nft_info told; /* the last data received */
	void (*each)(void *ctx, const struct nft_info *); /* NULL: only `told` is needed */
	void *ctx;
};

static void
on_answer(void *ctx, const struct nft_info *info)
{
	struct answers *a = ctx;

	if (info->seq - a->to->first > a->to->seq - a->to->first)
		return;
	a->interrupted |= info->interrupted;
	if (info->kind != NFT_ANSWER)
		a->told = *info;
	if (a->each != NULL)
		a->each(a->ctx, info);
	if (info->error != 0 && a->error == 0) {
		a->error = info->error;
		a->refused = info->seq - a->to->first;
	}
	a->done |= info->seq == a->to->seq && !info->more;
}

/*
 * Sends the batch and reads the replies, until the reply to the last message arrives or none is
 * left. The kernel does not reply to the last message if it aborts earlier. In a dump, each read
 * makes the kernel write the next part.
 */
static int
exchange(struct nft_socket *t, struct answers *a)
{
	int rc = netlink_send(t->fd, t->buf->out, t->batch.len), n;

	a->to = &t->batch;
	t->seq = t->batch.seq + 1;
	while (rc == 0 && !a->done &&
	       (n = netlink_read(t->fd, t->buf->in, sizeof(t->buf->in))) != -EAGAIN) {
		if (n < 0)
			rc = n;
		else if (!nft_parse(t->buf->in, (size_t)n, on_answer, a))
			rc = -EBADMSG;
	}
	return rc != 0 ? rc : a->error != 0 ? -a->error : a->done ? 0 : -EIO;
}

struct nft_batch *
nft_socket_begin(struct nft_socket *t, const char *name)
{
	nft_begin(&t->batch, t->buf->out, t->seq, name);
	return &t->batch;
}

int
nft_socket_commit(struct nft_socket *t)
{
	struct answers a = { 0 };
	int rc;

	nft_end(&t->batch);
	if (t->batch.full)
		return -EMSGSIZE;
	rc = exchange(t, &a);
	t->refused = a.refused;
	t->commits += rc == 0;
	return rc;
}

/* ---- queries ---- */

static struct nft_batch *
question(struct nft_socket *t, enum nft_table table, const char *name)
{
	nft_ask(&t->batch, t->buf->out, t->seq, table, name);
	return &t->batch;
}

int
nft_socket_left(struct nft_socket *t, enum nft_table table, const char *name,
    const struct svip_addr *addr, svip_ms *left)
{
	struct answers a = { .told.left = -1 };
	int rc;

	nft_ask_left(question(t, table, name), addr);
	rc = exchange(t, &a);
	*left = a.told.left;
	return rc == -ENOENT ? 0 : rc;
}

int
nft_socket_generation(struct nft_socket *t, uint32_t *generation)
{
	struct answers a = { 0 };
	int rc;

	nft_put(question(t, NFT_INET, NULL), NFT_MSG_GETGEN, 0);
	rc = exchange(t, &a);
	*generation = ntohl(a.told.generation);
	return rc;
}

/* Sends the prepared query, and calls each() for the replies. A missing table is no error. */
static int
tell(struct nft_socket *t, void (*each)(void *ctx, const struct nft_info *), void *ctx)
{
	struct answers a = { .each = each, .ctx = ctx };
	int rc = exchange(t, &a);

	return a.interrupted ? -EAGAIN : rc == -ENOENT ? 0 : rc;
}

int
nft_socket_tables(struct nft_socket *t, enum nft_table table,
    void (*each)(void *ctx, const struct nft_info *), void *ctx)
{
	nft_put(question(t, table, NULL), NFT_MSG_GETTABLE, NLM_F_DUMP);
	return tell(t, each, ctx);
}

int
nft_socket_fenced(struct nft_socket *t, enum nft_table table, const char *name, int family,
    void (*each)(void *ctx, const struct nft_info *), void *ctx)
{
	nft_ask_set(question(t, table, name), NFT_VIPS, family);
	return tell(t, each, ctx);
}

static void
add_fingerprint(void *sum, const struct nft_info *info)
{
	*(uint64_t *)sum += info->print;
}

int
nft_socket_print(struct nft_socket *t, const char *name, uint64_t *print)
{
	int rc = 0;

	*print = 0;
	for (enum nft_table table = NFT_INET; table < NFT_TABLES && rc == 0; table++) {
		nft_put(question(t, table, name), NFT_MSG_GETRULE, NLM_F_DUMP);
		rc = tell(t, add_fingerprint, print);
		for (int family = 4; family <= 6 && rc == 0; family += 2) {
			if (nft_has_family(table, family))
				rc = nft_socket_fenced(
				    t, table, name, family, add_fingerprint, print);
		}
	}
	for (enum nft_set s = NFT_PORTS; s <= NFT_ALL_PORTS; s++) {
		for (int family = 4; family <= 6 && rc == 0; family += 2) {
			nft_ask_set(question(t, NFT_INET, name), s, family);
			rc = tell(t, add_fingerprint, print);
		}
	}
	return rc;
}
