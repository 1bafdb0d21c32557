/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config generate`: queries a Sentinel for the masters, replicas and other Sentinels, and
 * prints a configuration for them. Changes nothing.
 */
#include "generate_in.h"

#include <signal.h>

enum { SENTINEL_PORT = 26379 };

int
config_generate(const struct given *g)
{
	static struct generate_found f;
	struct given given;

	if (!svip_host_parse(g->sentinel, SENTINEL_PORT, &f.asked))
		generate_fail(g->sentinel, "not HOST:PORT");
	given = generate_check_options(g);
	signal(SIGPIPE, SIG_IGN); /* a server may hang up before a command is sent */
	generate_find_masters(&f, &given);
	generate_find_hosts(&f, &given);
	generate_warn_of_exposed_files(&given);
	signal(SIGPIPE, SIG_DFL);
	generate_print_file(&f, &given);
	freeReplyObject(f.reply);
	return DONE;
}
