/* SPDX-License-Identifier: BSD-2-Clause */
/* Tests nftables fencing in temporary tables, which are removed at the end of the test. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "fence.h"
#include "fence_tables.h"
#include "wire/nft_fence.h"

static const struct svip_addr probe_addr = { .family = 4, .prefix = 32, .bytes = { 192, 0, 2, 1 } };

static struct nft_socket talk = NFT_SOCKET_CLOSED;
static char name[32];

static int
put(enum nft_table t, const char *device)
{
	struct nft_batch *b = nft_socket_begin(&talk, name);

	b->t = t;
	nft_put_table(b, NULL);
	nft_put_sets(b);
	nft_put_fence(b, device);
	if (t == NFT_INET)
		nft_put_alive(b, &probe_addr, 1, FENCE_PROBE_MS / 2);
	return nft_socket_commit(&talk);
}

int
fence_probe_start(bool *egress)
{
	int rc = nft_socket_open(&talk);

	if (rc != 0)
		return rc;
	snprintf(name, sizeof(name), FENCE_PROBE_NAME, (int)getpid());
	rc = put(NFT_INET, NULL);
	if (rc == 0)
		*egress = put(NFT_NETDEV, "lo") == 0;
	else
		(void)fence_probe_end();
	return rc;
}

int
fence_probe_end(void)
{
	int rc;

	nft_put_not_alive(nft_socket_begin(&talk, name), &probe_addr, 1);
	rc = nft_socket_commit(&talk);
	(void)fence_tables_remove(&talk, name);
	nft_socket_close(&talk);
	return rc == -ENOENT ? 0 : rc == 0 ? -ETIME : rc;
}
