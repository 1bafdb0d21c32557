/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * TLS for the connections to Sentinel and Redis, with OpenSSL. Knows neither the event loop nor the
 * protocol. Accepts only a server whose certificate is issued by a CA in ca-file, for the requested
 * host. A build without OpenSSL uses tls_none.c, where tls_new() fails.
 */
#ifndef NET_TLS_H
#define NET_TLS_H

#include <svip/settings.h>
#include <sys/types.h>

#include "conn_error.h"

/* OpenSSL's SSL, which is one connection. ssl_ctx_st (SSL_CTX) is declared in svip/settings.h. */
struct ssl_st;

enum {
	TLS_RECORD_MAX = 16384, /* bytes in one record: RFC 8446, 5.1 */
};

/*
 * Loads the certificate files into a new context that requires TLS 1.2 or later. On failure it
 * returns NULL, sets *key to the configuration key at fault, and *why to the error.
 */
struct ssl_ctx_st *tls_new(const struct set_tls *, const char **key, const char **why);
/* tls_keep() adds a reference to the context, and tls_free() drops one. Both accept NULL. */
void tls_keep(struct ssl_ctx_st *);
void tls_free(struct ssl_ctx_st *);

/*
 * Creates a TLS connection over the socket. The server's certificate must match `host` (a name or
 * an IP address), or server-name if that is configured. Returns NULL if out of memory.
 */
struct ssl_st *tls_open(struct ssl_ctx_st *, int fd, const char *host);
void tls_close(struct ssl_st *); /* sends close_notify; the socket stays open */

/*
 * Advances the handshake, reading at most one record. Returns 0 once the server is verified, POLLIN
 * or POLLOUT if it must be called again when the socket is ready for that, or -errno as for
 * tls_read().
 */
int tls_handshake(struct ssl_st *);

/*
 * Like recv(2) and send(2) with MSG_NOSIGNAL, but they return -errno: -EAGAIN if they would block,
 * -EPROTO if TLS has failed. A read with room for TLS_RECORD_MAX bytes leaves nothing buffered in
 * OpenSSL, so poll(2) on the socket shows whether there is more. After -EAGAIN the next write must
 * begin with all of the same bytes. The server can read none of those bytes before the call that
 * reports them as written.
 */
ssize_t tls_read(struct ssl_st *, void *, size_t);
ssize_t tls_write(struct ssl_st *, const void *, size_t);

/* When certificates expire, in seconds since 1970; 0: unknown, or there is none. */
struct tls_expiry {
	int64_t certificate; /* the earliest among a certificate and its intermediates */
	int64_t ca;          /* of the issuing CA; other CAs in ca-file do not count */
};
/* Returns the expiry of svipd's own cert-file, as it was loaded. Accepts NULL. */
struct tls_expiry tls_own_expiry(struct ssl_ctx_st *);
/* Returns the expiry of the server's certificate, after the handshake. Accepts NULL. */
struct tls_expiry tls_peer_expiry(struct ssl_st *);

enum tls_fault {
	TLS_FAULT_OTHER,
	TLS_FAULT_UNSUPPORTED, /* the server does not answer with TLS */
	/* This side rejects the server's certificate. */
	TLS_FAULT_WRONG_NAME,
	TLS_FAULT_UNKNOWN_ISSUER,
	TLS_FAULT_EXPIRED,
	TLS_FAULT_NOT_YET_VALID,
	TLS_FAULT_INVALID, /* for any other reason */
	/* The server rejects this side's certificate. */
	TLS_FAULT_OWN_MISSING,
	TLS_FAULT_OWN_EXPIRED,
	TLS_FAULT_OWN_REJECTED, /* for any other reason */
	/* tls_new() has found that key-file is not the key of cert-file. */
	TLS_FAULT_WRONG_KEY,
};

/*
 * After -EPROTO, these return the error message, its cause, and the coarser code of that cause.
 * They are valid until the next call of a TLS function. tls_new() sets only the cause.
 */
const char *tls_error(void);
enum tls_fault tls_error_fault(void);
enum conn_error tls_error_code(void);

/*
 * After TLS_FAULT_WRONG_NAME, copies up to `max` DNS names and addresses from that certificate, and
 * returns how many. If it has none, its common name counts. OpenSSL compares the name before it
 * checks the signature, so only a connection to one of these names can prove it.
 */
int tls_error_names(char names[][SVIP_HOST_MAX], int max);

#endif
