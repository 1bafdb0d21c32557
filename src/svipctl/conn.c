/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends one command at a time, and waits for its reply. hiredis only connects, encodes and parses:
 * it must never see a password, because it frees its buffers without wiping them.
 */
#include "conn.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "util/text.h"

static void
fail(struct conn *c, enum conn_failure failure, const char *why)
{
	c->failure = failure;
	text_fit(c->why, sizeof(c->why), why);
}

static void
fail_with_errno(struct conn *c, int error)
{
	if (error == EPROTO && c->tls != NULL) {
		c->tls_fault = tls_error_fault();
		fail(c, CONN_TLS_FAILED, tls_error());
	} else if (error == ECONNRESET || error == EPIPE) {
		fail(c, CONN_CLOSED, "it closes the connection");
	} else {
		fail(c, CONN_BROKEN, strerror(error));
	}
}

static void
wait_for_socket(struct conn *c, short events)
{
	struct pollfd p = { .fd = c->fd, .events = events };
	int ready = poll(&p, 1, CONN_LIMIT_S * 1000);

	if (ready == 0)
		fail(c, CONN_TIMED_OUT, "no answer in time");
	else if (ready == -1 && errno != EINTR)
		fail_with_errno(c, errno);
}

static void
start_tls(struct conn *c, struct ssl_ctx_st *context, const char *host)
{
	int rc;

	c->tls = tls_open(context, c->fd, host);
	if (c->tls == NULL)
		fail_with_errno(c, ENOMEM);
	while (c->failure == CONN_FINE && (rc = tls_handshake(c->tls)) != 0) {
		if (rc < 0)
			fail_with_errno(c, -rc);
		else
			wait_for_socket(c, (short)rc);
	}
}

void
conn_open(struct conn *c, struct ssl_ctx_st *context, const struct svip_host *host)
{
	redisContext *tcp = redisConnectWithTimeout(
	    host->name, host->port, (struct timeval){ .tv_sec = CONN_LIMIT_S });

	*c = (struct conn){ .fd = -1, .reader = redisReaderCreate() };
	if (tcp == NULL || c->reader == NULL)
		fail_with_errno(c, ENOMEM);
	else if (tcp->err != 0)
		fail(c, CONN_UNREACHABLE, tcp->errstr);
	else if ((c->fd = fcntl(tcp->fd, F_DUPFD_CLOEXEC, 0)) == -1 ||
	         fcntl(c->fd, F_SETFL, O_NONBLOCK) == -1)
		fail_with_errno(c, errno);
	else if (context != NULL)
		start_tls(c, context, host->name);
	redisFree(tcp);
}

void
conn_close(struct conn *c)
{
	tls_close(c->tls);
	if (c->fd != -1)
		close(c->fd);
	if (c->reader != NULL)
		redisReaderFree(c->reader);
	*c = (struct conn){ .fd = -1, .failure = CONN_CLOSED };
}

/* These two return -errno, as the TLS functions do. */
static ssize_t
send_some(struct conn *c, const char *bytes, size_t len)
{
	ssize_t n;

	if (c->tls != NULL)
		return tls_write(c->tls, bytes, len);
	n = send(c->fd, bytes, len, MSG_NOSIGNAL);
	return n == -1 ? -errno : n;
}

static ssize_t
receive_some(struct conn *c, char *bytes, size_t size)
{
	ssize_t n;

	if (c->tls != NULL)
		return tls_read(c->tls, bytes, size);
	n = recv(c->fd, bytes, size, 0);
	return n == -1 ? -errno : n;
}

void
conn_send(struct conn *c, const char *bytes, size_t len)
{
	for (size_t sent = 0; c->failure == CONN_FINE && sent < len;) {
		ssize_t n = send_some(c, bytes + sent, len - sent);

		/* The server may have sent its reason before it closed, so go on to the reply. */
		if (n == -EPIPE || n == -ECONNRESET)
			return;
		if (n == -EAGAIN)
			wait_for_socket(c, POLLOUT);
		else if (n < 0)
			fail_with_errno(c, (int)-n);
		else
			sent += (size_t)n;
	}
}

size_t
conn_receive(struct conn *c, char *bytes, size_t size, int wait_ms)
{
	ssize_t n;

	if (c->failure != CONN_FINE)
		return 0;
	n = receive_some(c, bytes, size);
	if (n == -EAGAIN)
		(void)poll(&(struct pollfd){ .fd = c->fd, .events = POLLIN }, 1, wait_ms);
	else if (n <= 0)
		fail_with_errno(c, n == 0 ? ECONNRESET : (int)-n);
	return n > 0 ? (size_t)n : 0;
}

static redisReply *
read_reply(struct conn *c)
{
	char bytes[TLS_RECORD_MAX];
	void *reply = NULL;

	while (c->failure == CONN_FINE && reply == NULL) {
		ssize_t n = receive_some(c, bytes, sizeof(bytes));

		if (n == -EAGAIN)
			wait_for_socket(c, POLLIN);
		else if (n <= 0)
			fail_with_errno(c, n == 0 ? ECONNRESET : (int)-n);
		else if (redisReaderFeed(c->reader, bytes, (size_t)n) != REDIS_OK ||
		         redisReaderGetReply(c->reader, &reply) != REDIS_OK)
			fail(c, CONN_BROKEN, c->reader->errstr);
	}
	return reply;
}

redisReply *
conn_vcommand(struct conn *c, const char *format, va_list args)
{
	char *command;
	int len = redisvFormatCommand(&command, format, args);

	if (len < 0) {
		fail_with_errno(c, ENOMEM);
		return NULL;
	}
	conn_send(c, command, (size_t)len);
	redisFreeCommand(command);
	return read_reply(c);
}

redisReply *
conn_command(struct conn *c, const char *format, ...)
{
	redisReply *reply;
	va_list args;

	va_start(args, format);
	reply = conn_vcommand(c, format, args);
	va_end(args);
	return reply;
}

static void
send_word(struct conn *c, const char *word)
{
	const char *head = text_of("$%zu\r\n", strlen(word));

	conn_send(c, head, strlen(head));
	conn_send(c, word, strlen(word));
	conn_send(c, "\r\n", 2);
}

redisReply *
conn_send_secret(struct conn *c, const char *const *words, const char *secret)
{
	const char *head;
	int n = 0;

	while (words[n] != NULL)
		n++;
	head = text_of("*%d\r\n", n + 1);
	conn_send(c, head, strlen(head));
	for (int i = 0; i < n; i++)
		send_word(c, words[i]);
	send_word(c, secret);
	return read_reply(c);
}

redisReply *
conn_auth(struct conn *c, const char *user, const char *password)
{
	return conn_send_secret(c, (const char *const[]){ "AUTH", user, NULL }, password);
}

const char *
conn_field(const redisReply *r, const char *name)
{
	for (size_t i = 0; r->type == REDIS_REPLY_ARRAY && i + 1 < r->elements; i += 2) {
		if (r->element[i]->type == REDIS_REPLY_STRING &&
		    r->element[i + 1]->type == REDIS_REPLY_STRING &&
		    strcmp(r->element[i]->str, name) == 0)
			return r->element[i + 1]->str;
	}
	return "";
}
