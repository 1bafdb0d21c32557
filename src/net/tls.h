/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * TLS for the connections to Sentinel and Redis, by OpenSSL. Knows neither the event loop nor what
 * is said; lets nobody through who hasn't shown a certificate of ca-file's authorities, for the
 * host that was asked.
 *
 * Whoever builds without OpenSSL has tls_none.c, where tls_new() fails.
 */
#ifndef NET_TLS_H
#define NET_TLS_H

#include <svip/settings.h>
#include <sys/types.h>

#include "conn_error.h"

struct ssl_st; /* OpenSSL's SSL: one connection; SSL_CTX, ssl_ctx_st, is in svip/settings.h */

enum {
	TLS_RECORD_MAX = 16384, /* bytes in one record: RFC 8446, 5.1 */
};

/* Reads the files. NULL: *key names the configuration's key at fault, and why says what is wrong.
 * TLS 1.2 is the least. */
struct ssl_ctx_st *tls_new(const struct set_tls *, const char **key, const char **why);
/* Keeps it for one more owner: each must call tls_free(). NULL is accepted. */
void tls_keep(struct ssl_ctx_st *);
void tls_free(struct ssl_ctx_st *);

/* A connection over this socket to this host, a name or an IP address as text. If the settings have
 * a server-name, that counts instead. NULL: no memory. */
struct ssl_st *tls_open(struct ssl_ctx_st *, int fd, const char *host);
void tls_close(struct ssl_st *); /* says good-bye; the socket stays open */

/* A call reads one record at most. 0: the other end is who it should be; POLLIN, POLLOUT: call
 * again when the socket is ready for that; -errno as below. */
int tls_handshake(struct ssl_st *);

/*
 * As recv(2) and send(2) with MSG_NOSIGNAL, but -errno: -EAGAIN, when nothing can be read or
 * written now; -EPROTO, when TLS has failed. A read with room for TLS_RECORD_MAX bytes leaves
 * nothing behind in OpenSSL, so that poll(2) on the socket tells whether there is more. After
 * -EAGAIN the next write must begin with the same bytes, all of them. The other end can read none
 * of them before the call that returns their number.
 */
ssize_t tls_read(struct ssl_st *, void *, size_t);
ssize_t tls_write(struct ssl_st *, const void *, size_t);

/* When certificates expire, in seconds since 1970; 0: unknown, or there is none. */
struct tls_expiry {
	int64_t certificate; /* the earliest of a certificate and its intermediate ones */
	int64_t ca;          /* of their issuer in ca-file; the others in that file do not count */
};
struct tls_expiry tls_own_expiry(
    struct ssl_ctx_st *);                           /* of cert-file as loaded; NULL is accepted */
struct tls_expiry tls_peer_expiry(struct ssl_st *); /* after the handshake; NULL is accepted */

/* After -EPROTO: what is wrong, in a sentence for people. Until the next call. */
const char *tls_error(void);
enum conn_error tls_error_code(void);

#endif
