/* SPDX-License-Identifier: BSD-2-Clause */
/* The connections of `config generate`, and why they fail, in plain words. Must not leave a
 * password in memory. */
#include "generate_in.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/tls.h"
#include "util/charset.h"
#include "util/text.h"

/* ---- the user ---- */

void
generate_complain(const char *about, const char *why)
{
	char text[2][TEXT_MAX];

	warnx("%s: %s", charset_shown(about, text[0], sizeof(text[0])),
	    charset_shown(why, text[1], sizeof(text[1])));
}

void
generate_fail(const char *about, const char *why)
{
	generate_complain(about, why);
	exit(FAILED);
}

void
generate_print_text(FILE *out, const char *key, const char *text)
{
	if (text != NULL && text[0] != '\0')
		fprintf(out, "%s = %c%s%c\n", key, charset_quote(text), text, charset_quote(text));
}

/* ---- TLS ---- */

/* Returns svipd's TLS context for these options, or NULL without TLS. Exits if a file is bad. */
static struct ssl_ctx_st *
load_tls_files(const struct generate_tls *tls)
{
	struct set_tls set = { .with = SET_TLS_BOTH };
	struct ssl_ctx_st *context;
	const char *key, *why;

	if (tls->ca_file == NULL)
		return NULL;
	snprintf(set.ca_file, sizeof(set.ca_file), "%s", tls->ca_file);
	snprintf(set.cert_file, sizeof(set.cert_file), "%s", tls->cert_file ?: "");
	snprintf(set.key_file, sizeof(set.key_file), "%s", tls->key_file ?: "");
	snprintf(set.server_name, sizeof(set.server_name), "%s", tls->name ?: "");
	context = tls_new(&set, &key, &why);
	if (context != NULL)
		return context;
	if (tls_error_fault() == TLS_FAULT_WRONG_KEY)
		generate_fail(set.key_file, "--key is not the key of the certificate in --cert");
	if (strcmp(key, "key-file") == 0)
		generate_fail(set.key_file, text_of("--key %s", why));
	if (strcmp(key, "cert-file") == 0)
		generate_fail(set.cert_file, text_of("--cert %s", why));
	generate_fail(set.ca_file, text_of("--cacert %s", why));
}

int
generate_certificate_names(const struct generate_tls *tls, const struct svip_host *host,
    char names[GENERATE_NAMES_MAX][SVIP_HOST_MAX])
{
	const char *why;

	if (generate_try(tls, host, &why) != GENERATE_WRONG_NAME)
		return 0;
	return tls_error_names(names, GENERATE_NAMES_MAX);
}

/* Explains an error of TLS in terms of the options. svipd's own message names its settings. */
static const char *
explain_tls_fault(const struct generate_conn *c)
{
	switch (c->conn.tls_fault) {
	case TLS_FAULT_UNSUPPORTED:
		return "it does not use TLS on that port: give its tls-port, or leave out --cacert";
	case TLS_FAULT_UNKNOWN_ISSUER:
		return "its certificate was not issued by the CA in --cacert: give the file that is the server's tls-ca-cert-file";
	case TLS_FAULT_EXPIRED:
		return "its certificate, or that of its CA, has expired: renew it";
	case TLS_FAULT_NOT_YET_VALID:
		return "its certificate is not valid yet: check the clock of this host";
	case TLS_FAULT_OWN_MISSING:
		return "it requires a client certificate: add --cert FILE --key FILE";
	case TLS_FAULT_OWN_EXPIRED:
		return "it rejects the certificate in --cert, which has expired: renew it";
	case TLS_FAULT_OWN_REJECTED:
		return "it rejects the certificate in --cert: that must be a client certificate from the CA in the server's tls-ca-cert-file";
	case TLS_FAULT_WRONG_NAME:
	case TLS_FAULT_INVALID:
	case TLS_FAULT_WRONG_KEY:
	case TLS_FAULT_OTHER:
		break;
	}
	return text_of("TLS fails: %s", c->conn.why);
}

/*
 * A reset may hide an error of TLS: if the server closes with unread data, the reset can overtake
 * the alert that says why.
 */
static const char *
explain_closing(const struct generate_conn *c)
{
	if (c->conn.tls == NULL)
		return "it closes the connection: if it uses TLS, add --cacert FILE";
	if (c->has_cert)
		return "it closes the connection: either it rejects the certificate in --cert, or that is not its tls-port";
	return "it closes the connection: either it requires a client certificate (add --cert FILE --key FILE), or that is not its tls-port";
}

/* ---- connections ---- */

void
generate_open(struct generate_conn *c, const struct generate_tls *tls, const struct svip_host *host)
{
	struct ssl_ctx_st *context = load_tls_files(tls);

	*c = (struct generate_conn){ .host = *host, .has_cert = tls->cert_file != NULL };
	conn_open(&c->conn, context, host);
	tls_free(context);
}

void
generate_close(struct generate_conn *c)
{
	conn_close(&c->conn);
}

redisReply *
generate_command(struct generate_conn *c, const char *format, ...)
{
	redisReply *r;
	va_list args;

	va_start(args, format);
	r = conn_vcommand(&c->conn, format, args);
	va_end(args);
	return r;
}

redisReply *
generate_auth(struct generate_conn *c, const char *user, const char *password)
{
	c->logged_in = true;
	return conn_auth(&c->conn, user, password);
}

enum generate_fault
generate_fault(struct generate_conn *c, const char **why)
{
	enum tls_fault fault = c->conn.tls_fault;

	if (c->conn.failure == CONN_CLOSED)
		*why = explain_closing(c);
	else if (c->conn.failure == CONN_TIMED_OUT && c->conn.tls != NULL)
		*why = "no answer to TLS: is that its tls-port?";
	else if (c->conn.failure == CONN_TLS_FAILED)
		*why = explain_tls_fault(c);
	else
		*why = text_of("%s", c->conn.why);
	if (fault == TLS_FAULT_OTHER || fault == TLS_FAULT_UNSUPPORTED)
		return GENERATE_SILENT;
	return fault == TLS_FAULT_WRONG_NAME ? GENERATE_WRONG_NAME : GENERATE_REFUSED;
}

enum generate_fault
generate_try(const struct generate_tls *tls, const struct svip_host *host, const char **why)
{
	struct generate_conn c;
	enum generate_fault fault;
	redisReply *r;

	generate_open(&c, tls, host);
	r = generate_command(&c, "PING");
	fault = r != NULL ? GENERATE_FINE : generate_fault(&c, why);
	freeReplyObject(r);
	generate_close(&c);
	return fault;
}

bool
generate_is_error(const redisReply *r, const char *begin)
{
	return r != NULL && r->type == REDIS_REPLY_ERROR &&
	       strncmp(r->str, begin, strlen(begin)) == 0;
}
