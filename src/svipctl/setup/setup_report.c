/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Prints what `setup` has found and written, and the remaining steps. Every line of a step must be
 * a comment or a command, so that the user can paste it.
 */
#include "setup_in.h"

#include <string.h>

#include "svipctl/probe/interfaces.h"
#include "util/markup.h"
#include "util/text.h"

static void
print_note(const char *text)
{
	out_wrap(out_stdout(), OUT_WARN, "note: ", text);
}

static void
print_cluster(const struct generate_found *f, const struct setup_vips *vips)
{
	printf("Found:\n");
	for (size_t i = 0; i < f->masters.n; i++) {
		const redisReply *master = f->masters.master[i];
		const char *name = conn_field(master, "name");

		printf("  master     %s at %s, port %s, with the VIP", name,
		    conn_field(master, "ip"), conn_field(master, "port"));
		for (const struct generate_vip *v = vips->vip; v < vips->vip + vips->n; v++) {
			if (strcmp(v->master, name) == 0)
				printf(" %s", v->text);
		}
		printf(" on %s\n", generate_choose_interface(f, vips->vip, vips->n, name)
		                       ?: "eth0 (a guess, because this host is not a node)");
	}
	printf("  nodes     ");
	for (int i = 0; i < f->n_nodes; i++)
		printf(" %s", text_addr(&f->node[i]));
	printf("\n  Sentinels ");
	for (int i = 0; i < f->n_sentinels; i++)
		printf(" %s", text_host(&f->sentinels[i]));
	putchar('\n');
}

static void
print_files(const struct setup_files *files)
{
	printf("Wrote:\n");
	for (int i = files->n - 1; i >= 0; i--) {
		if (!files->file[i].is_kept)
			printf("  %s\n", files->file[i].path);
	}
	for (int i = 0; i < files->n; i++) {
		if (files->file[i].is_kept)
			print_note(text_of(
			    "%s was there already, and svipd will use it.", files->file[i].path));
	}
}

static void
print_notes(const struct generate_found *f, const struct given *g, const struct setup_vips *vips)
{
	for (size_t i = 0; i < vips->left_out.n; i++)
		print_note(text_of("The master %s is left out, because no --vip names it.",
		    conn_field(vips->left_out.master[i], "name")));
	for (const struct generate_vip *v = vips->vip; v < vips->vip + vips->n; v++) {
		const char *interface = generate_choose_interface(f, vips->vip, vips->n, v->master);

		if (interfaces_have_address(&v->addr))
			print_note(text_of(
			    "This host has %s already. svipd will remove it whenever the master is elsewhere.",
			    v->text));
		if (interface != NULL && strcmp(interface, v->interface) != 0)
			print_note(text_of(
			    "%s is not in the subnet of %s on this host. If it is the right address, see \"Hosts in different subnets\" in NETWORKS.md.",
			    v->text, interface));
	}
	if (g->ca_file != NULL)
		print_note(
		    "The steps below do not copy the TLS files. Each node needs its own at the same paths.");
}

/* Returns the option with which svipd finds the file. */
static const char *
format_file_option(const struct setup_files *files)
{
	if (strcmp(files->directory, DEFAULT_DIRECTORY) == 0)
		return "";
	return text_of(" -f %s", text_shell(text_of("%s/svipd.conf", files->directory)));
}

/* README.md has the same commands, and a test compares them. */
static void
print_copy_step(const struct generate_found *f, const struct setup_files *files)
{
	bool is_usual = strcmp(files->directory, SERVICE_DIRECTORY) == 0;

	if (f->n_nodes == 1 && f->own != -1) {
		printf("# on this host: check the files\nsvipd -t%s\n", format_file_option(files));
		return;
	}
	printf("# on this host: copy the files to each other node;\n"
	       "# if root can't log in there, see \"With sudo\" in README.md\n");
	for (int i = 0; i < f->n_nodes; i++) {
		const char *directory = text_shell(files->directory);

		if (interfaces_have_address(&f->node[i]))
			continue;
		/* ssh gives its arguments to another shell, so they are quoted twice. */
		printf("svipctl config export%s | ssh %s svipctl config import%s\n",
		    is_usual ? "" : text_of(" --dir %s", directory), text_addr(&f->node[i]),
		    is_usual ? "" : text_of(" --dir %s", text_shell(directory)));
	}
}

static void
print_steps(const struct generate_found *f, const struct setup_files *files)
{
	printf("\nIf a firewall protects Redis, it must cover the VIP, too.\n");
	printf("\nIf keepalived or a script manages the VIP today, stop here, and begin with the\n"
	       "dry run in MIGRATE.md. Otherwise run these commands as root, one at a time.\n\n");
	print_copy_step(f, files);
	printf(
	    "\n# on every node, the master's last: apply the recommended settings; it asks first\n"
	    "svipctl tune%s\n\n",
	    strcmp(files->directory, SERVICE_DIRECTORY) == 0
	        ? ""
	        : text_of(" -f %s", text_shell(text_of("%s/svipd.conf", files->directory))));
	if (f->n_nodes > 1)
		printf(
		    "# Once svipd runs, a restart of the master's Redis, a reboot or a stop of svipd moves\n"
		    "# the master, and the old master's own address then refuses writes. So do no\n"
		    "# maintenance from here on, until all applications use the VIP or Sentinel.\n");
	if (strcmp(files->directory, SERVICE_DIRECTORY) == 0)
		printf("# on every node\nservice svipd start\n");
	else
		printf(
		    "# on every node: start svipd by hand, because the service reads %s\nsvipd%s\n",
		    SERVICE_DIRECTORY, format_file_option(files));
	if (f->n_nodes == 1)
		return;
	printf("\n# on any node: wait until a failover would work, and show the hosts\n"
	       "svipctl wait-ready\nsvipctl members\n"
	       "\n# Now point all applications at the VIP, unless they use Sentinel.\n"
	       "# on any node, once they do: move the master and the VIP to another host\n"
	       "svipctl wait-ready && %s\n",
	    markup_plain(markup_handover(conn_field(f->masters.master[0], "name"), "")));
}

void
setup_report_print(const struct generate_found *f, const struct given *g,
    const struct setup_vips *vips, const struct setup_files *files)
{
	print_cluster(f, vips);
	print_files(files);
	print_notes(f, g, vips);
	print_steps(f, files);
}
