/* SPDX-License-Identifier: BSD-2-Clause */
/* Prints svipd.conf for the cluster that was found. Must not ask any server. */
#include "generate_in.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

enum { REDIS_PORT = 6379 };

/* What `svipctl check` tolerates with the default of auto-failover-after, and what it advises. */
enum { TOLERATED_DOWN_AFTER_MS = 5000, ADVISED_DOWN_AFTER_MS = 10000 };

/*
 * Returns true if the nodes are in different subnets. If this host is not a node, it assumes /24 or
 * /64.
 */
static bool
is_routed(const struct generate_found *f)
{
	const struct svip_addr *one = &f->node[f->own != -1 ? f->own : 0];
	struct svip_addr mask = f->mask;

	if (mask.family == 0)
		svip_addr_parse(
		    one->family == 4 ? "255.255.255.0" : "ffff:ffff:ffff:ffff::", &mask);
	for (int i = 0; i < f->n_nodes; i++) {
		if (!svip_addr_beside(&f->node[i], one, &mask))
			return true;
	}
	return false;
}

/* Prints a comment that the user should read. Of a finished file, it is also a warning. */
static void __attribute__((format(printf, 2, 3)))
print_remark(const struct generate_target *to, const char *format, ...)
{
	char text[TEXT_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	fprintf(to->out, "# %s\n", text);
	if (to->path != NULL)
		generate_complain(to->path, text);
}

static void
print_lists(const struct generate_target *to, struct generate_found *f)
{
	qsort(f->sentinels, (size_t)f->n_sentinels, sizeof(f->sentinels[0]), svip_host_order);
	for (int i = 0; i < f->n_down; i++) {
		if (svip_host_find(&f->down[i], f->sentinels, f->n_sentinels) == -1)
			print_remark(to,
			    "Sentinel %s is down, and left out. Add it if it will return; otherwise run SENTINEL RESET on the others, and " GENERATE_RESET_WAIT
			    ".",
			    text_host(&f->down[i]));
	}
	fprintf(to->out, "sentinels = {");
	for (int i = 0; i < f->n_sentinels; i++)
		fprintf(to->out, "%s \"%s\"", i == 0 ? "" : ",", text_host(&f->sentinels[i]));
	fprintf(to->out, " }\n");
	for (int i = 0; i < f->n_nodes; i++) {
		if (!f->node_up[i])
			print_remark(to,
			    "%s: Sentinel can't reach its Redis now. If that host will return, give it the files then. If it is gone for good, " GENERATE_FORGET
			    ", and then %s.",
			    text_addr(&f->node[i]), generate_advise_redo(f));
		if ((f->unsure >> i & 1) != 0)
			print_remark(to,
			    "%s has replica-priority 0 and is not in sync, so max-data-loss may have set that. Remove it if it is only a backup or read replica.",
			    text_addr(&f->node[i]));
	}
	for (int i = 0; i < f->n_readers; i++) {
		if (svip_addr_find(&f->reader[i].addr, f->node, f->n_nodes) == -1)
			print_remark(to,
			    "%s is left out: it only has a replica with replica-priority 0. Add it if that is temporary, as it is if max-data-loss has set it.",
			    text_addr(&f->reader[i].addr));
	}
	if (f->incomplete != NULL)
		print_remark(to,
		    "Sentinel hides a replica of %s (replica-announced no), and SENTINEL INFO-CACHE did not show it. Add its host.",
		    f->incomplete);
	if (f->by_name)
		print_remark(to,
		    "Sentinel knows these hosts by name. Each must resolve its own name to its address below, not to 127.0.1.1.");
	qsort(f->node, (size_t)f->n_nodes, sizeof(f->node[0]), svip_addr_order);
	fprintf(to->out, "nodes     = {");
	for (int i = 0; i < f->n_nodes; i++)
		fprintf(to->out, "%s \"%s\"", i == 0 ? "" : ",", text_addr(&f->node[i]));
	fprintf(to->out, " }\n");
}

static void
print_passwords(
    const struct generate_target *to, const struct generate_found *f, const struct given *g)
{
	bool lacks_file = f->sentinel.logged_in && g->password_file == NULL;

	generate_print_text(to->out, "sentinel-user", g->user);
	generate_print_text(to->out, "sentinel-password-file",
	    lacks_file ? GENERATE_SENTINEL_FILE : g->password_file);
	if (lacks_file)
		warnx("put Sentinel's password into %s on every node (owner svipd, mode 0600)",
		    GENERATE_SENTINEL_FILE);
	generate_login_print(to->out, &f->logins, g);
}

static void
print_routed(const struct generate_target *to, const struct generate_found *f)
{
	const char *are = f->own != -1 ? "are" : "seem to be";

	fprintf(to->out,
	    "# The nodes %s in different subnets, so ARP can't move the address: see NETWORKS.md.\n"
	    "multicast = \"off\"\n"
	    "ttl-min   = 250 # heartbeats may cross up to 5 routers\n",
	    are);
	warnx(
	    "the nodes %s in different subnets. ARP can bring the VIP only to a host in the VIP's own subnet, so clients would lose the master if it moved to a host outside that: see \"Hosts in different subnets\" in NETWORKS.md",
	    are);
}

static void
print_tls(const struct generate_target *to, const struct generate_found *f, const struct given *g)
{
	if (g->ca_file == NULL)
		return;
	fprintf(to->out, "tls {\n");
	generate_print_text(to->out, "\tca-file  ", g->ca_file);
	generate_print_text(to->out, "\tcert-file", g->cert_file);
	generate_print_text(to->out, "\tkey-file ", g->key_file);
	if (f->tls.name != NULL && g->server_name == NULL)
		fprintf(to->out,
		    "\t# The certificates are not for the servers' addresses, but all match this name.\n");
	generate_print_text(to->out, "\tserver-name", f->tls.name);
	if (f->redis_tls.ca_file == NULL)
		fprintf(to->out, "\twith      = \"sentinel\" # Redis does not use TLS\n");
	fprintf(to->out, "}\n");
}

const char *
generate_choose_interface(
    const struct generate_found *f, const struct generate_vip *vip, int n, const char *master)
{
	for (int i = 0; i < n; i++) {
		if (strcmp(vip[i].master, master) == 0 && vip[i].interface[0] != '\0')
			return vip[i].interface;
	}
	return f->own != -1 ? f->interface : NULL;
}

static void
print_short_timeout(const struct generate_target *to, const char *master, const char *timeout)
{
	static const char effect[] =
	    "svipd leaves some failovers to Sentinel, which can take longer";
	const char *cure =
	    text_of("SENTINEL SET %s down-after-milliseconds %d", master, ADVISED_DOWN_AFTER_MS);

	if (strtol(timeout, NULL, 10) >= TOLERATED_DOWN_AFTER_MS)
		return;
	fprintf(to->out, "# With so short a timeout %s.\n# Better, on every Sentinel: %s\n", effect,
	    cure);
	if (to->path != NULL)
		generate_complain(master,
		    text_of("with a timeout of only %s ms, %s; better, on every Sentinel: %s",
		        timeout, effect, cure));
}

static void
print_addresses(const struct generate_target *to, const char *master, bool routed)
{
	int n = 0;

	if (to->n_vips == 0) {
		fprintf(to->out, "\taddress   = { \"CHANGE-ME\" } # the virtual address: %s\n",
		    routed
		        ? "one that the network routes to its holder"
		        : "an unused one in the interface's subnet; see svipctl check-vip --help");
		return;
	}
	fprintf(to->out, "\taddress   = {");
	for (const struct generate_vip *v = to->vip; v < to->vip + to->n_vips; v++) {
		if (strcmp(v->master, master) == 0)
			fprintf(to->out, "%s \"%s\"", n++ == 0 ? "" : ",", v->text);
	}
	fprintf(to->out, " }\n");
}

static void
print_instance(const struct generate_target *to, const struct generate_found *f,
    const struct given *g, int i, bool routed)
{
	const redisReply *master = f->masters.master[i];
	const char *name = conn_field(master, "name"), *port = conn_field(master, "port"),
	           *quorum = conn_field(master, "quorum");
	const char *interface = generate_choose_interface(f, to->vip, to->n_vips, name);

	fprintf(to->out, "\n# Now at %s, port %s; down after %s ms, quorum %s.\n",
	    conn_field(master, "ip"), port, conn_field(master, "down-after-milliseconds"), quorum);
	print_short_timeout(to, name, conn_field(master, "down-after-milliseconds"));
	fprintf(to->out, "vip \"%s\" {\n\tinterface = \"%s\"%s\n", name,
	    interface == NULL ? "eth0" : interface,
	    interface == NULL ? " # a guess: this host is not a node" : "");
	print_addresses(to, name, routed);
	if (strtol(port, NULL, 10) != REDIS_PORT)
		fprintf(to->out, "\tredis     = \"%s\"\n", port);
	generate_login_print_own(to->out, &f->logins, g, i, name);
	fprintf(to->out, "}\n");
}

void
generate_print_file(
    const struct generate_target *to, struct generate_found *f, const struct given *g)
{
	/* Call this before print_lists() sorts the nodes, which makes the index f->own invalid. */
	bool routed = is_routed(f);

	if (to->path != NULL)
		fprintf(to->out,
		    "# Written by svipctl setup, from the Sentinel at %s.\n# svipd.conf(5) describes every key.\n",
		    text_host(&f->asked));
	else
		fprintf(to->out,
		    "# /etc/svipd/svipd.conf, generated from the Sentinel at %s.\n"
		    "# Review it, %scheck it with svipd -t, and copy it to every node. svipd.conf(5) describes every key.\n",
		    text_host(&f->asked), to->n_vips == 0 ? "fill in the addresses, " : "");
	fprintf(to->out, "cluster   = \"%s\" # a unique name for this cluster\n",
	    conn_field(f->masters.master[0], "name"));
	print_lists(to, f);
	if (routed)
		print_routed(to, f);
	if (to->key_file != NULL)
		generate_print_text(to->out, "key-file ", to->key_file);
	else
		fprintf(to->out,
		    "key-file  = \"/etc/svipd/key\" # svipctl keygen /etc/svipd/key, once; chown it to svipd, and copy it to every node\n");
	fprintf(to->out,
	    "auto-failover = \"on\" # do not wait for Sentinel's down-after-milliseconds\n");
	if (g->fence != NULL)
		generate_print_text(to->out, "fence", g->fence);
	else
		fprintf(to->out,
		    "#fence = \"nftables\" # recommended if all nodes have nftables; a later change needs a restart of each\n");
	fprintf(to->out,
	    "#expedite-failover = \"20s\" # rather wait for a master that restarts than promote a replica at once\n");
	print_passwords(to, f, g);
	print_tls(to, f, g);
	for (size_t i = 0; i < f->masters.n; i++)
		print_instance(to, f, g, (int)i, routed);
}
