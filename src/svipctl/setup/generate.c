/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config generate`: queries a Sentinel for the masters, replicas and other Sentinels, and
 * prints a configuration for them. Changes nothing.
 */
#include "setup_in.h"

#include <signal.h>

static void
check_passwords(struct generate_found *f, const struct given *g)
{
	static struct svip_host master[SVIP_INSTANCES_MAX];

	for (size_t i = 0; i < f->masters.n; i++)
		master[i] = generate_locate_master(f, i);
	generate_login_find(&f->logins, g, &f->redis_tls, master, (int)f->masters.n);
}

int
config_generate(const struct given *g)
{
	static struct generate_found f;
	static struct setup_vips vips;
	struct given given = *g;

	f.asked = generate_parse_sentinel(g->sentinel);
	generate_check_options(&given);
	generate_check_password_files(&given);
	generate_check_tls_files(&given);
	setup_vips_parse(&vips, &given);
	signal(SIGPIPE, SIG_IGN); /* a server may hang up before a command is sent */
	generate_find_masters(&f, &given);
	if (vips.n > 0)
		setup_vips_assign(&vips, &f.masters);
	generate_find_hosts(&f, &given);
	setup_vips_check(&vips, &f);
	check_passwords(&f, &given);
	for (size_t i = 0; i < vips.left_out.n; i++)
		generate_complain(conn_field(vips.left_out.master[i], "name"),
		    "this master is left out, because no --vip names it");
	(void)generate_warn_of_missing_servers(&f);
	generate_warn_if_exposed(given.password_file);
	generate_warn_if_exposed(given.redis_password_file);
	generate_warn_if_exposed(given.key_file);
	signal(SIGPIPE, SIG_DFL);
	generate_print_file(
	    &(struct generate_target){ .out = stdout, .n_vips = vips.n, .vip = vips.vip }, &f,
	    &given);
	freeReplyObject(f.reply);
	return DONE;
}
