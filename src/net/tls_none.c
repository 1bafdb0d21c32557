/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Replaces tls.c if svipd is built without OpenSSL. tls_new() fails, so a configuration with TLS is
 * refused and no connection is ever opened.
 */
#include "tls.h"

#include <errno.h>
#include <stddef.h>

struct ssl_ctx_st *
tls_new(const struct set_tls *files, const char **key, const char **why)
{
	*key = "ca-file";
	*why = "can't be used: this program was built without OpenSSL";
	return NULL;
}

void
tls_keep(struct ssl_ctx_st *c)
{
}

void
tls_free(struct ssl_ctx_st *c)
{
}

struct ssl_st *
tls_open(struct ssl_ctx_st *c, int fd, const char *host)
{
	return NULL;
}

void
tls_close(struct ssl_st *s)
{
}

int
tls_handshake(struct ssl_st *s)
{
	return -EPROTO;
}

ssize_t
tls_read(struct ssl_st *s, void *bytes, size_t size)
{
	return -EPROTO;
}

ssize_t
tls_write(struct ssl_st *s, const void *bytes, size_t len)
{
	return -EPROTO;
}

enum tls_fault
tls_error_fault(void)
{
	return TLS_FAULT_OTHER;
}

int
tls_error_names(char names[][SVIP_HOST_MAX], int max)
{
	return 0;
}

enum conn_error
tls_error_code(void)
{
	return CONN_ERROR_NONE;
}

const char *
tls_error(void)
{
	return "";
}

struct tls_expiry
tls_own_expiry(struct ssl_ctx_st *c)
{
	return (struct tls_expiry){ 0 };
}

struct tls_expiry
tls_peer_expiry(struct ssl_st *s)
{
	return (struct tls_expiry){ 0 };
}
