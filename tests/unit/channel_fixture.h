/* SPDX-License-Identifier: BSD-2-Clause */
/* A cluster on loopback: each node is another address of 127.0.0.0/8. */
#ifndef CHANNEL_FIXTURE_H
#define CHANNEL_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <svip/settings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/crypto.h"

/* A port that nobody uses at the first node's address. */
static uint16_t
fixture_port(const struct settings *s)
{
	struct sockaddr_storage at;
	socklen_t len = svip_addr_to(&s->node[0], 0, &at);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&at, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	close(fd);
	return ntohs(((struct sockaddr_in *)&at)->sin_port);
}

/* The settings of nodes[self]; net keeps tests that run at the same time apart. */
static struct settings
fixture_settings(int n_nodes, int self, uint8_t net)
{
	struct settings s = { .cluster_id = 7, .n_nodes = n_nodes, .self = self, .keys.n = 1 };

	for (int i = 0; i < n_nodes; i++)
		s.node[i] = (struct svip_addr){ 4, 32, { 127, 0, net, (uint8_t)(i + 1) } };
	for (int i = 0; i < SVIP_KEY_LEN; i++)
		s.keys.key[0].bytes[i] = (uint8_t)i;
	s.port = fixture_port(&s);
	assert_int_equal(crypto_init(&s), 0);
	return s;
}

#endif
