/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl setup`: writes svipd.conf, a key and the passwords for the cluster that a Sentinel
 * knows. Must start nothing, and change no Redis or Sentinel.
 */
#include "setup_in.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

/* They are wiped at exit, because any step may end the program. */
static struct setup_files files;

static void
wipe_files(void)
{
	setup_files_wipe(&files);
}

static void
check_fence(const char *fence)
{
	static const char *const modes[] = { "auto", "nftables", "required", "lifetime" };

	for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
		if (strcmp(fence, modes[i]) == 0)
			return;
	}
	generate_fail(text_of("--fence \"%s\"", fence),
	    "is not a way of fencing: choose nftables, auto, required or lifetime; see svipd.conf(5)");
}

/* Makes the paths of the TLS files absolute. An empty user means the default user. */
static void
check_options(struct given *g)
{
	if (g->user != NULL && g->user[0] == '\0')
		g->user = NULL;
	if (g->redis_user != NULL && g->redis_user[0] == '\0')
		g->redis_user = NULL;
	if (g->fence != NULL)
		check_fence(g->fence);
	generate_check_options(g);
	generate_check_tls_files(g);
}

static void
refuse_existing_files(const struct given *g)
{
	const char *path = setup_files_find_existing(&files);

	if (path == NULL)
		return;
	generate_complain(path,
	    "already exists, and setup never replaces a file: for a further master, follow \"Add a master\" in OPERATE.md; for any other change, edit a copy of svipd.conf, and run svipctl config apply FILE");
	setup_repair_print_undo_if_unused(&files, g);
	exit(FAILED);
}

/* svipd.conf comes last, because the service starts at a boot as soon as that file exists. */
static void
add_key_and_configuration(
    struct generate_found *f, const struct given *g, const struct setup_vips *vips)
{
	const char *key_file = setup_files_add_key(&files);
	struct setup_file *conf = setup_files_add(&files, "svipd.conf");
	const struct generate_target target = {
		.out = open_memstream(&conf->content, &conf->size),
		.path = conf->path,
		.key_file = key_file,
		.n_vips = vips->n,
		.vip = vips->vip,
	};

	if (target.out == NULL)
		generate_fail(conf->path, strerror(errno));
	conf->mode = 0644;
	generate_print_file(&target, f, g);
	if (ferror(target.out) != 0 || fclose(target.out) != 0)
		generate_fail(conf->path, strerror(ENOMEM));
}

/* Lets no signal end the program while only some of the files are there. */
static void
write_files(const struct given *g)
{
	sigset_t all, before;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	setup_files_write(&files);
	setup_owner_change(&files, g);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

int
setup_host(const struct given *options)
{
	static struct generate_found f;
	static struct setup_vips vips;
	static struct given g;

	g = *options;
	f.is_setup = true;
	f.asked = generate_parse_sentinel(g.sentinel);
	check_options(&g);
	setup_vips_parse(&vips, &g);
	setup_files_choose_directory(&files, g.dir ?: SERVICE_DIRECTORY);
	refuse_existing_files(&g);
	setup_files_check_writable(&files);
	atexit(wipe_files);

	signal(SIGPIPE, SIG_IGN); /* a server may hang up before a command is sent */
	generate_find_masters(&f, &g);
	setup_vips_assign(&vips, &f.masters);
	generate_find_hosts(&f, &g);
	/* `config generate` only warns of this, but setup could not replace its files later. */
	if (f.learning != NULL)
		generate_fail(f.learning,
		    "Sentinel may not know this master's replicas and other Sentinels yet, as after SENTINEL RESET: make sure that the master is up, wait 30 s, and run the command again");
	setup_vips_check(&vips, &f);

	/* From here on, the options name the copies, as svipd.conf will. */
	if (f.sentinel.logged_in)
		g.password_file = setup_files_add_password(
		    &files, "sentinel.password", generate_get_sentinel_password(), g.password_file);
	g.redis_password_file = setup_login_find(&f, &g, &files);
	add_key_and_configuration(&f, &g, &vips);
	write_files(&g);

	if (generate_warn_of_missing_servers(&f) || generate_has_node_down(&f))
		setup_repair_print_undo(&files, options);
	setup_report_print(&f, &g, &vips, &files);
	if (fflush(stdout) != 0 || ferror(stdout) != 0)
		generate_complain(files.directory,
		    "the files are complete, but the remaining steps could not be printed: see README.md");
	freeReplyObject(f.reply);
	return DONE;
}
