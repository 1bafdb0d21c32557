/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Refuses the files and addresses with which `svipd -t` would reject the generated configuration,
 * and says what to change. The rules follow those in src/conf, and must not be stricter.
 */
#include "generate_in.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "svipctl/probe/interfaces.h"
#include "util/charset.h"
#include "util/host_address.h"
#include "util/own_file.h"
#include "util/text.h"

enum { TLS_FILE_MAX = 1024 * 1024 }; /* CONF_SIZE_MAX */

/* ---- files ---- */

/* Returns the file's size. svipd reads each file at every reload, so a pipe will not do. */
static size_t
check_regular_file(const char *file)
{
	struct stat st;

	if (stat(file, &st) == -1)
		generate_fail(file, strerror(errno));
	if (!S_ISREG(st.st_mode))
		generate_fail(file,
		    "is not a regular file, so svipd could not read it later: save its content in a file");
	return (size_t)st.st_size;
}

/* Checks that a TLS file is in PEM format, because svipd does not accept DER. */
static void
check_pem_file(const char *file, const char *if_not_pem)
{
	static const char begin[] = "-----BEGIN ";
	size_t size = check_regular_file(file);
	char *text;
	int fd;

	if (size == 0)
		generate_fail(file, "is empty");
	if (size > TLS_FILE_MAX)
		generate_fail(file, "is larger than 1 MiB, the most that svipd reads");
	/* Map the file, because reading it would leave a copy of a private key in memory. */
	fd = open(file, O_RDONLY | O_CLOEXEC);
	text = fd == -1 ? MAP_FAILED : mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (text == MAP_FAILED)
		generate_fail(file, strerror(errno));
	if (charset_mark(text, size) > 0)
		generate_fail(file,
		    "begins with a byte-order mark, which svipd rejects: save it without one");
	if (memmem(text, size, begin, strlen(begin)) == NULL)
		generate_fail(file, if_not_pem);
	munmap(text, size);
	close(fd);
}

void
generate_check_password_files(struct given *g)
{
	if (g->redis_user != NULL && g->redis_password_file == NULL)
		generate_fail("--redis-user", "needs --redis-password-file, too");
	if (g->password_file != NULL)
		check_regular_file(g->password_file);
	if (g->redis_password_file != NULL)
		check_regular_file(g->redis_password_file);
	g->redis_password_file = generate_make_absolute(g->redis_password_file);
	g->password_file = generate_make_absolute(g->password_file);
}

void
generate_check_tls_files(struct given *g)
{
	if (g->ca_file != NULL)
		check_pem_file(g->ca_file, "--cacert is not a certificate in PEM format");
	if (g->cert_file != NULL)
		check_pem_file(g->cert_file, "--cert is not a certificate in PEM format");
	if (g->key_file != NULL)
		check_pem_file(g->key_file, "--key is not a private key in PEM format");
	g->ca_file = generate_make_absolute(g->ca_file);
	g->cert_file = generate_make_absolute(g->cert_file);
	g->key_file = generate_make_absolute(g->key_file);
}

/* Returns the user that svipd takes by default, or NULL. */
static const struct passwd *
find_service_user(void)
{
	return getpwnam("svipd") ?: getpwnam("nobody");
}

const char *
generate_explain_exposure(const struct stat *st)
{
	const struct passwd *user = find_service_user();

	if (user == NULL)
		return NULL;
	if (st->st_uid != 0 && st->st_uid != user->pw_uid)
		return "svipd will reject this file, because it belongs to another user";
	if ((st->st_mode & (S_IRWXO | S_IWGRP | S_IXGRP)) != 0 ||
	    ((st->st_mode & S_IRGRP) != 0 && st->st_gid != 0 && st->st_gid != user->pw_gid))
		return "svipd will reject this file while others have access to it";
	return NULL;
}

bool
generate_is_exclusive(const char *file, const struct stat *st)
{
	const struct passwd *user = find_service_user();
	char real[PATH_MAX];

	return user != NULL &&
	       own_file_is_exclusive(realpath(file, real), st, user->pw_uid, user->pw_gid);
}

void
generate_warn_if_exposed(const char *file)
{
	struct stat st;
	const char *why =
	    file != NULL && stat(file, &st) == 0 ? generate_explain_exposure(&st) : NULL;

	if (why != NULL)
		generate_complain(file, text_of("%s: %s", why,
		                            generate_is_exclusive(file, &st)
		                                ? text_of("chmod 0600 %s", text_shell(file))
		                                : own_file_advise_copy(file, "svipd")));
}

/* ---- options ---- */

char *
generate_make_absolute(const char *file)
{
	char *dir = file != NULL && file[0] != '\0' && file[0] != '/' ? getcwd(NULL, 0) : NULL;
	char *full;

	if (file == NULL)
		return NULL;
	if (asprintf(&full, "%s%s%s", dir != NULL ? dir : "", dir != NULL ? "/" : "", file) == -1 ||
	    strlen(full) >= SET_PATH_MAX || charset_quote(full) == '\0')
		generate_fail(file,
		    "this path can't be written in svipd.conf: it is too long, or has a character that can't be quoted");
	free(dir);
	return full;
}

static void
check_user(const char *user)
{
	if (user != NULL && (charset_quote(user) == '\0' || strpbrk(user, " \t") != NULL ||
	                        strlen(user) >= SVIP_NAME_MAX))
		generate_fail(user,
		    "this user can't be written in svipd.conf: it is too long, or has a space or a character that can't be quoted");
}

static void
check_tls_options(const struct given *g)
{
	if ((g->cert_file == NULL) != (g->key_file == NULL))
		generate_fail("--cert and --key", "must be given together");
	if (g->ca_file == NULL && (g->cert_file != NULL || g->server_name != NULL))
		generate_fail(
		    g->cert_file != NULL ? "--cert" : "--server-name", "needs --cacert, too");
	if (g->server_name != NULL && svip_name_fault(g->server_name) != NULL)
		generate_fail(text_of("--server-name \"%s\"", g->server_name),
		    text_of("%s; if the certificates have no such name, " GENERATE_NEEDS_NAME,
		        svip_name_fault(g->server_name)));
}

void
generate_check_options(const struct given *g)
{
	check_user(g->user);
	check_user(g->redis_user);
	check_tls_options(g);
}

/* ---- addresses ---- */

/* Exits with advice on how Sentinel comes to know every Redis by the `wanted` address. */
static void
refuse_node(const struct svip_addr *node, const char *why, const char *wanted)
{
	generate_fail(text_addr(node),
	    text_of(
	        "Sentinel knows a Redis at this address, which %s: monitor each master at %s, and put that address into replica-announce-ip of every Redis; when the replicas have reconnected, run SENTINEL RESET on one Sentinel after the other, and " GENERATE_RESET_WAIT,
	        why, wanted));
}

void
generate_check_nodes(const struct svip_addr *node, int n)
{
	const struct svip_addr *own = NULL;

	for (const struct svip_addr *a = node; a < node + n; a++) {
		if (host_address_fault(a) != NULL)
			refuse_node(a, host_address_fault(a), "its host's ordinary address");
		if (a->family != node[0].family)
			refuse_node(a,
			    text_of(
			        "is IPv%d while %s is IPv%d, and svipd needs one family for all hosts",
			        a->family, text_addr(&node[0]), node[0].family),
			    text_of("its host's IPv%d address", node[0].family));
		if (!interfaces_have_address(a))
			continue;
		if (own != NULL)
			refuse_node(a,
			    text_of(
			        "belongs to this host as %s does, and svipd needs one address for each host",
			        text_addr(own)),
			    "its host's main address");
		own = a;
	}
}

void
generate_check_sentinels(const struct svip_host *sentinel, int n, int n_nodes)
{
	for (int i = 0; i < n && n_nodes > 1; i++) {
		if (svip_host_loopback(&sentinel[i]))
			generate_fail(text_host(&sentinel[i]),
			    "a Sentinel announces this loopback address, which other hosts can't reach: set its announce-ip to its host's network address, and then run SENTINEL RESET on one Sentinel after the other, and " GENERATE_RESET_WAIT);
	}
}

void
generate_check_interface(const char *name)
{
	if (charset_quote(name) != '"' || strchr(name, '%') != NULL)
		generate_fail(
		    name, "the name of this interface can't be written in svipd.conf: rename it");
}
