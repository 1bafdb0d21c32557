/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds the server-name with which svipd will accept the certificates of all servers. Leaves the
 * matching to OpenSSL, as svipd does, and must not accept a certificate of another CA. */
#include "generate_in.h"

#include <stdio.h>
#include <string.h>

#include "util/text.h"

/* The names in one certificate. */
struct names {
	int n;
	char name[GENERATE_NAMES_MAX][SVIP_HOST_MAX];
};

static const char *
names_text(const struct names *names)
{
	const char *text = names->name[0];

	for (int i = 1; i < names->n; i++)
		text = text_of("%s, %s", text, names->name[i]);
	return text;
}

/* Returns "its certificate is for A, not for B". */
static const char *
mismatch_text(const struct generate_tls *tls, const struct svip_host *host)
{
	struct names names;

	names.n = generate_certificate_names(tls, host, names.name);
	if (names.n == 0)
		return "its certificate names no host in a subjectAltName, and has no host name as its common name";
	return text_of(
	    "its certificate is for %s, not for %s", names_text(&names), tls->name ?: host->name);
}

/*
 * Turns a name from a certificate into a server-name: the name itself or, with `domain`, a pattern
 * for any host in its domain. Returns NULL if svipd.conf cannot hold it, or if it would match a
 * whole top-level domain.
 */
static const char *
usable(const char *name, bool domain)
{
	if (domain && svip_addr_parse(name, &(struct svip_addr){ 0 }))
		return NULL;
	if (domain || name[0] == '*')
		name = strchr(name, '.');
	if (name == NULL || (name[0] == '.' && strchr(name + 1, '.') == NULL))
		return NULL;
	return svip_name_fault(name) == NULL ? name : NULL;
}

void
generate_tls_begin(struct generate_tls *tls, const struct svip_host *sentinel)
{
	static struct names names;
	const char *why, *name = NULL;
	enum generate_fault fault = generate_try(tls, sentinel, &why);

	if (fault == GENERATE_FINE)
		return;
	if (fault != GENERATE_WRONG_NAME)
		generate_fail(text_host(sentinel), why);
	names.n = generate_certificate_names(tls, sentinel, names.name);
	for (int i = 0; i < names.n && name == NULL; i++)
		name = usable(names.name[i], false);
	if (name == NULL || tls->name != NULL) {
		why = mismatch_text(tls, sentinel);
		generate_fail(text_host(sentinel),
		    text_of("%s: %s", why,
		        name != NULL
		            ? text_of("if that is the right server, use --server-name %s", name)
		            : GENERATE_NEEDS_NAME));
	}
	tls->name = name;
}

void
generate_tls_confirm(
    const struct generate_tls *tls, const char *given, const struct svip_host *host)
{
	if (tls->ca_file != NULL && tls->name != NULL && given == NULL)
		generate_fail(text_host(host),
		    text_of(
		        "a certificate is not for the address that was asked, so no password is sent: if the servers belong to %s, add --server-name %s",
		        tls->name, tls->name));
}

/* Finds the first server whose certificate does not match the name. Returns -1 if there is none. */
static int
first_mismatch(struct generate_tls tls, const char *name, const struct generate_servers *servers)
{
	const char *why;

	tls.name = name;
	for (int i = 0; i < servers->n; i++) {
		if (generate_try(&tls, &servers->host[i], &why) == GENERATE_WRONG_NAME)
			return i;
	}
	return -1;
}

/* Tries the names in one server's certificate, and then their domains. Returns NULL if none fits
 * all servers. */
static const char *
common_name(const struct generate_tls *tls, const struct generate_servers *servers, int from)
{
	static struct names names;

	names.n = generate_certificate_names(tls, &servers->host[from], names.name);
	for (int domain = 0; domain < 2; domain++) {
		for (int i = 0; i < names.n; i++) {
			const char *name = usable(names.name[i], domain);

			if (name != NULL && first_mismatch(*tls, name, servers) == -1)
				return name;
		}
	}
	return NULL;
}

/*
 * Copies the servers that answer with TLS to `reached`. Returns the index there of the first whose
 * certificate does not match, or -1. Sets *plain if a Redis answers without TLS.
 */
static int
reach(const struct generate_tls *tls, const struct generate_servers *all,
    struct generate_servers *reached, bool *plain)
{
	static const struct generate_tls without;
	int wrong = -1;

	for (int i = 0; i < all->n && !*plain; i++) {
		const struct svip_host *host = &all->host[i];
		const char *why;
		enum generate_fault fault = generate_try(tls, host, &why);

		if (fault == GENERATE_REFUSED)
			generate_fail(text_host(host), why);
		if (fault == GENERATE_SILENT) {
			*plain = i >= all->n_sentinels &&
			         generate_try(&without, host, &why) == GENERATE_FINE;
			continue;
		}
		if (fault == GENERATE_WRONG_NAME && wrong == -1)
			wrong = reached->n;
		reached->host[reached->n++] = *host;
	}
	return wrong;
}

bool
generate_tls_settle(struct generate_tls *tls, const char *given, const struct generate_servers *all)
{
	struct generate_servers reached = { .n = 0 };
	const char *name, *why, *next;
	bool plain = false;
	int wrong;

	tls->name = given;
	wrong = reach(tls, all, &reached, &plain);
	if (wrong == -1)
		return !plain;
	name = common_name(tls, &reached, wrong);
	if (name != NULL && given == NULL) {
		tls->name = name;
		return !plain;
	}
	if (name != NULL)
		next = text_of("all certificates match --server-name %s", name);
	else if (given != NULL && first_mismatch(*tls, NULL, &reached) == -1)
		next =
		    "leave out --server-name, and give --sentinel by the address in its certificate";
	else
		next = GENERATE_NEEDS_NAME;
	next = strdup(next); /* temporary texts are reused before it is printed */
	why = mismatch_text(tls, &reached.host[wrong]);
	generate_fail(text_host(&reached.host[wrong]), text_of("%s: %s", why, next ?: ""));
}
