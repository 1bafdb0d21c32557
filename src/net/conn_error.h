/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Codes for the connection errors whose messages svipd writes itself. They are stored beside the
 * text, so that no diagnosis depends on the wording of a message.
 */
#ifndef NET_CONN_ERROR_H
#define NET_CONN_ERROR_H

enum conn_error {
	CONN_ERROR_NONE,            /* no error, or the text is the server's, or needs no code */
	CONN_ERROR_REFUSED,         /* nothing listens there */
	CONN_ERROR_FULL,            /* maxclients is reached */
	CONN_ERROR_TLS,             /* a TLS mismatch other than the next two */
	CONN_ERROR_TLS_UNSUPPORTED, /* the server does not answer with TLS */
	CONN_ERROR_TLS_OWN_EXPIRED, /* the server rejects this node's certificate as expired */
	CONN_ERROR_DUPLICATE,       /* two entries of `sentinels` have the same id */
	CONN_ERROR_TLS_SILENT,      /* no answer to the handshake: it hangs, or has no TLS */
	CONN_ERROR_TIMEOUT,         /* svipd has closed it, because a command got no answer */
};

#endif
