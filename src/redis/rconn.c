/* SPDX-License-Identifier: BSD-2-Clause */
/* A RESP2 connection on its own socket and libev. Must not decide, block or trust a byte that it
 * reads. */
#include "rconn.h"

#include "net/tcp.h"
#include "net/tls.h"
#include "os/clock.h"
#include "os/log.h"
#include "wire/hiredis_codec.h"
#include "wire/replication_reply.h"
#include "wire/resp_frame.h"
#include "wire/resp_reader.h"
#include "wire/sentinel_reply.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	/* The most bytes in one write: enough for the polls of 256 instances. */
	OUT_MAX = 65536,
	/* Room for the RESP framing of one argument: "$", a length, and two line ends. */
	HEAD_MAX = 32,
	STEPS_IN_A_TURN = 10,
};

_Static_assert((int)RCONN_READ_MAX >= TLS_RECORD_MAX, "a record is read whole");

/* A queued command that has no reply yet. */
struct command {
	struct command *next;
	rconn_answer *answer;
	uint64_t tag;
	svip_ms queued, asked;
	size_t len, sent; /* the length of `bytes`, and how much of it has been written */
	char bytes[];
};

/* A connection only moves down this list, and may skip states. */
enum state {
	REACHING, /* the socket isn't connected yet */
	SHAKING,  /* TLS' handshake is under way */
	GREETING, /* the first AUTH or PING has no reply yet */
	UP,
	ENDED,  /* failed; down() may still have to be called */
	CLOSED, /* rconn_close() was called */
};

struct rconn {
	struct ev_loop *loop;
	struct ev_io io;
	/* Fires at the next timeout, or at once if down() must be called. */
	struct ev_timer timer;
	const struct rconn_owner *owner;
	void *ctx;
	int fd;
	struct ssl_st *tls; /* NULL: no TLS */
	enum state state;
	enum rconn_why why; /* why the connection has ended */
	enum conn_error error;
	/* The number of running callbacks. The connection is freed only when this is 0. */
	int callback_depth;
	char text[RCONN_TEXT_MAX];
	svip_ms connect_by, command_ms; /* the deadline for connecting; the timeout of a command */
	struct resp_reader reader;
	struct resp_frame frame;
	const char *skipping;          /* why the present reply is too large; NULL if it is not */
	struct command *first, **last; /* the queue of commands, oldest first */
	struct command *unsent;        /* the first command not completely written, or NULL */
	int n;
	bool answered;   /* at least one command has been answered */
	bool had_secret; /* rconn_wipe() has been called */
};

const char *
rconn_why_word(enum rconn_why why)
{
	static const char *const words[] = {
		[RCONN_FINE] = "connected",
		[RCONN_CLOSED] = "closed",
		[RCONN_REFUSED] = "refused",
		[RCONN_UNREACHABLE] = "unreachable",
		[RCONN_BLACKHOLE] = "blackhole",
		[RCONN_CONNECT_TIMEOUT] = "connect-timeout",
		[RCONN_TIMEOUT] = "timeout",
		[RCONN_RESET] = "reset",
		[RCONN_EOF] = "closed-by-peer",
		[RCONN_AUTH_REFUSED] = "auth-refused",
		[RCONN_FULL] = "too-many-clients",
		[RCONN_DENIED] = "denied",
		[RCONN_TLS] = "tls-failed",
		[RCONN_PROTOCOL] = "protocol-error",
		[RCONN_TOO_LARGE] = "reply-too-large",
		[RCONN_UNASKED] = "reply-unasked",
		[RCONN_SYSTEM] = "system-error",
	};

	return words[why];
}

/* ---- closing ---- */

static void
leave(struct rconn *c)
{
	if (--c->callback_depth > 0 || c->state != CLOSED)
		return;
	resp_reader_fini(&c->reader);
	free(c);
}

/*
 * Classifies an error with which Redis rejects a client before reading a command
 * (acceptCommonHandler() in its networking.c). Returns RCONN_FINE for any other error.
 */
static enum rconn_why
turned_away(const char *text)
{
	static const char full[] = "ERR max number of clients", denied[] = "DENIED ";

	if (strncmp(text, full, sizeof(full) - 1) == 0)
		return RCONN_FULL;
	return strncmp(text, denied, sizeof(denied) - 1) == 0 ? RCONN_DENIED : RCONN_FINE;
}

/*
 * Explains a connection that was closed at the first command. If a write failed, the server's error
 * may still be unread, so this reads it. Fills `text`, and returns the reason.
 */
static enum rconn_why
last_words(const struct rconn *c, enum rconn_why why, char text[RCONN_TEXT_MAX])
{
	ssize_t n = recv(c->fd, text, RCONN_TEXT_MAX - 1, MSG_DONTWAIT);

	text[n > 0 ? n : 0] = '\0';
	text[strcspn(text, "\r\n")] = '\0';
	if (text[0] == '-' && turned_away(text + 1) != RCONN_FINE) {
		memmove(text, text + 1, strlen(text));
		return turned_away(text);
	}
	strcpy(text, "connection closed at the first command: does it require TLS?");
	return why;
}

static enum conn_error
error_code(const struct rconn *c, enum rconn_why why)
{
	if (why == RCONN_REFUSED)
		return CONN_ERROR_REFUSED;
	if (why == RCONN_FULL)
		return CONN_ERROR_FULL;
	if (why == RCONN_TIMEOUT)
		return CONN_ERROR_TIMEOUT;
	if (why == RCONN_TLS)
		return tls_error_code();
	if (why == RCONN_CONNECT_TIMEOUT && c->state == SHAKING)
		return CONN_ERROR_TLS_SILENT;
	return CONN_ERROR_NONE;
}

enum conn_error
rconn_error(const struct rconn *c)
{
	return c != NULL ? c->error : CONN_ERROR_NONE;
}

/* Closes the socket and records why. The owner's down() is called later, by tell_end(). */
static void
end(struct rconn *c, enum rconn_why why, const char *text)
{
	char last[RCONN_TEXT_MAX];

	if (c->state >= ENDED)
		return;
	c->error = error_code(c, why);
	if ((why == RCONN_RESET || why == RCONN_EOF) && c->tls == NULL && c->n > 0 &&
	    !c->answered) {
		why = last_words(c, why, last);
		text = last;
		/* Suspect a TLS port: it closes a plain-text connection without any message. */
		if (why == RCONN_RESET || why == RCONN_EOF)
			c->error = CONN_ERROR_TLS;
	}
	c->state = ENDED;
	c->why = why;
	svip_clean(text, strlen(text), c->text, sizeof(c->text));
	ev_io_stop(c->loop, &c->io);
	tls_close(c->tls);
	c->tls = NULL;
	if (c->fd != -1)
		close(c->fd);
	c->fd = -1;
}

static void
end_errno(struct rconn *c, int error)
{
	/*
	 * With TLS, Redis cannot send its maxclients error; it just closes the connection
	 * (acceptCommonHandler()).
	 */
	static const char full[] =
	    "ERR max number of clients reached, most likely: connection closed before the TLS handshake";
	enum rconn_why why = RCONN_SYSTEM;

	if (error == ECONNREFUSED)
		why = RCONN_REFUSED;
	else if (error == ENETUNREACH || error == EHOSTUNREACH || error == ENETDOWN ||
	         error == EHOSTDOWN || error == EACCES) /* ICMPv6's "prohibited" gives EACCES */
		why = RCONN_UNREACHABLE;
	else if (error == ETIMEDOUT)
		why = c->state >= GREETING ? RCONN_TIMEOUT : RCONN_CONNECT_TIMEOUT;
	else if (error == ECONNRESET || error == EPIPE)
		why = c->state == SHAKING ? RCONN_FULL : RCONN_RESET;
	else if (c->tls != NULL && error == EPROTO)
		why = RCONN_TLS;
	end(c, why, why == RCONN_TLS ? tls_error() : why == RCONN_FULL ? full : strerror(error));
}

static void
answer_first(struct rconn *c, const struct redisReply *reply)
{
	struct command *cmd = c->first;
	rconn_answer *answer = cmd->answer;
	uint64_t tag = cmd->tag;
	svip_ms asked = cmd->asked;

	c->first = cmd->next;
	if (c->first == NULL)
		c->last = &c->first;
	c->n--;
	c->answered = true;
	/* Wipe the command, because it may contain a password. */
	explicit_bzero(cmd->bytes, cmd->len);
	free(cmd);
	answer(c->ctx, tag, reply, asked);
}

static void
answer_all_null(struct rconn *c)
{
	c->unsent = NULL;
	while (c->n > 0)
		answer_first(c, NULL);
}

/*
 * If the connection has failed, answers the pending commands with NULL and calls down(). The caller
 * must have incremented `callback_depth`.
 */
static void
tell_end(struct rconn *c)
{
	if (c->state != ENDED)
		return;
	ev_timer_stop(c->loop, &c->timer);
	answer_all_null(c);
	if (c->state == ENDED)
		c->owner->down(c->ctx, c->why, c->text);
}

void
rconn_close(struct rconn *c)
{
	if (c == NULL || c->state == CLOSED)
		return;
	end(c, RCONN_CLOSED, "");
	c->state = CLOSED;
	ev_timer_stop(c->loop, &c->timer);
	c->callback_depth++;
	answer_all_null(c);
	leave(c);
}

/* ---- time limits ---- */

static svip_ms
next_limit(const struct rconn *c)
{
	if (c->state < GREETING)
		return c->connect_by;
	return c->n > 0 ? c->first->queued + c->command_ms : SVIP_NEVER;
}

/* Sets the timer to the next deadline, or to fire at once if down() must be called. */
static void
arm(struct rconn *c)
{
	svip_ms limit = c->state >= ENDED ? SVIP_LONG_AGO : next_limit(c);

	if (limit == SVIP_NEVER)
		ev_timer_stop(c->loop, &c->timer);
	else
		clock_alarm(c->loop, &c->timer, limit - clock_ms());
}

static void
on_check_timeouts(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct rconn *c = w->data;

	c->callback_depth++;
	if (c->state < ENDED) {
		if (clock_ms() < next_limit(c))
			arm(c);
		else if (c->state < GREETING)
			end(c, RCONN_CONNECT_TIMEOUT,
			    c->state == SHAKING
			        ? "no answer to the TLS handshake: does it support TLS?"
			        : "no answer to the connection attempt");
		else
			end(c, RCONN_TIMEOUT, "no answer to a command");
	}
	tell_end(c);
	leave(c);
}

/* ---- sending ---- */

static void
watch(struct rconn *c, int events)
{
	if (c->io.events == events && ev_is_active(&c->io))
		return;
	ev_io_stop(c->loop, &c->io);
	ev_io_set(&c->io, c->fd, events);
	ev_io_start(c->loop, &c->io);
}

/* Copies as many unsent bytes as fit into `out`, and returns their number. */
static size_t
gather(const struct rconn *c, char out[OUT_MAX])
{
	size_t len = 0;

	for (const struct command *cmd = c->unsent; cmd != NULL; cmd = cmd->next) {
		size_t left = cmd->len - cmd->sent,
		       part = left < OUT_MAX - len ? left : OUT_MAX - len;

		memcpy(out + len, cmd->bytes + cmd->sent, part);
		len += part;
	}
	return len;
}

/* Marks n more bytes as sent, and timestamps the commands whose first byte is among them. */
static void
note_sent(struct rconn *c, size_t n, svip_ms asked)
{
	while (n > 0) {
		struct command *cmd = c->unsent;
		size_t left = cmd->len - cmd->sent, part = left < n ? left : n;

		if (cmd->sent == 0)
			cmd->asked = asked;
		cmd->sent += part;
		n -= part;
		if (part == left)
			c->unsent = cmd->next;
	}
}

/* Returns a system call's result n, or -errno if it is -1. */
static ssize_t
or_errno(ssize_t n)
{
	return n == -1 ? -errno : n;
}

static void
send_out(struct rconn *c)
{
	static char out[OUT_MAX];

	while (c->unsent != NULL) {
		svip_ms now = clock_ms();
		size_t len = gather(c, out);
		ssize_t n = c->tls != NULL ? tls_write(c->tls, out, len)
		                           : or_errno(send(c->fd, out, len, MSG_NOSIGNAL));

		explicit_bzero(out, len);
		if (n == -EAGAIN) {
			watch(c, EV_READ | EV_WRITE);
			return;
		}
		if (n < 0) {
			end_errno(c, (int)-n);
			return;
		}
		note_sent(c, (size_t)n, now);
	}
	watch(c, EV_READ);
}

void
rconn_flush(struct rconn *c)
{
	if (c == NULL || (c->state != GREETING && c->state != UP) || c->unsent == NULL)
		return;
	send_out(c);
	if (c->state == ENDED)
		arm(c);
}

/*
 * Writes a RESP header line: the type character `kind`, and the length n. Returns the line's end.
 */
static char *
put_head(char *at, char kind, size_t n)
{
	char digits[HEAD_MAX], *first = &digits[HEAD_MAX];

	do
		*--first = (char)('0' + n % 10);
	while ((n /= 10) > 0);
	*at = kind;
	at = mempcpy(at + 1, first, (size_t)(&digits[HEAD_MAX] - first));
	return mempcpy(at, "\r\n", 2);
}

/*
 * Formats a command in RESP. hiredis's formatter is ten times slower, and there are thousands of
 * commands a second.
 */
static struct command *
write_command(const char **words)
{
	size_t n = 0, room = HEAD_MAX;
	struct command *cmd;
	char *at;

	for (; words[n] != NULL; n++)
		room += HEAD_MAX + strlen(words[n]);
	cmd = calloc(1, sizeof(*cmd) + room);
	if (cmd == NULL)
		return NULL;
	at = put_head(cmd->bytes, '*', n);
	for (size_t i = 0; i < n; i++) {
		size_t len = strlen(words[i]);

		at = mempcpy(put_head(at, '$', len), words[i], len);
		at = mempcpy(at, "\r\n", 2);
	}
	cmd->len = (size_t)(at - cmd->bytes);
	return cmd;
}

static int
queue_command(struct rconn *c, const char **words, rconn_answer *answer, uint64_t tag)
{
	struct command *cmd = c->n < RCONN_QUEUE_MAX ? write_command(words) : NULL;
	bool together;

	if (cmd == NULL)
		return -ENOBUFS;
	cmd->answer = answer;
	cmd->tag = tag;
	/* Commands that are sent together share one timestamp. */
	together = c->unsent != NULL && (c->io.events & EV_WRITE) == 0;
	cmd->queued = together ? c->unsent->queued : clock_ms();
	cmd->asked = SVIP_NEVER;
	*c->last = cmd;
	c->last = &cmd->next;
	if (c->unsent == NULL)
		c->unsent = cmd;
	if (c->n++ == 0)
		arm(c);
	return 0;
}

int
rconn_command(struct rconn *c, const char **words, rconn_answer *answer, uint64_t tag)
{
	return c != NULL && c->state == UP ? queue_command(c, words, answer, tag) : -ENOTCONN;
}

int
rconn_ask(struct rconn *c, const char **words, rconn_answer *answer, uint64_t tag)
{
	int rc = rconn_command(c, words, answer, tag);

	rconn_flush(c);
	return rc;
}

int
rconn_wait(struct rconn *c, svip_ms ms)
{
	int n, unread; /* bytes of answers to older commands */

	if (c == NULL || c->state != UP || ioctl(c->fd, FIONREAD, &unread) == -1)
		return -ENOTCONN;
	rconn_flush(c);
	if (ms <= 0 || c->state != UP)
		return 0;
	/* Make poll() ignore the bytes that are already there. */
	(void)setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &(int){ unread + 1 }, sizeof(int));
	n = poll(&(struct pollfd){ .fd = c->fd, .events = POLLIN }, 1, (int)ms);
	(void)setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &(int){ 1 }, sizeof(int));
	/*
	 * Wait 1 ms more if other commands are pending: what arrived may be an earlier one's reply.
	 */
	if (n == 1 && c->n > 1)
		poll(NULL, 0, 1);
	return n == 1 ? 0 : -ETIMEDOUT;
}

void
rconn_wipe(struct rconn *c, const struct redisReply *reply)
{
	c->had_secret = true;
	resp_reader_wipe(&c->reader, reply);
}

int
rconn_room(const struct rconn *c)
{
	return c != NULL && c->state == UP ? RCONN_QUEUE_MAX - c->n : 0;
}

svip_ms
rconn_oldest(const struct rconn *c)
{
	return c != NULL && c->state == UP && c->n > 0 ? c->first->queued : SVIP_NEVER;
}

/* ---- connecting ---- */

static void
begin(struct rconn *c)
{
	c->state = UP;
	c->owner->up(c->ctx);
}

static void
on_auth(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	/* The connection comes in the tag, because ctx is the owner's pointer. */
	struct rconn *c = (struct rconn *)(uintptr_t)tag;

	if (reply == NULL)
		return;
	if (reply->type == REDIS_REPLY_ERROR)
		end(c, RCONN_AUTH_REFUSED, reply->str);
	else if (reply->type != REDIS_REPLY_STATUS)
		end(c, RCONN_PROTOCOL, "unexpected reply to AUTH");
	else
		begin(c);
}

static void
on_ping(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	/* Any reply counts, even an error such as NOAUTH: the owner's commands will get it too. */
	if (reply != NULL)
		begin((struct rconn *)(uintptr_t)tag);
}

/*
 * Queues AUTH if there is a password, or else PING with TLS. In TLS 1.3 the server checks the
 * client's certificate after the client's handshake has ended, so only a reply shows acceptance.
 */
static int
queue_first(struct rconn *c, const struct set_auth *auth)
{
	uint64_t tag = (uintptr_t)c;

	if (auth->password[0] == '\0')
		return c->tls != NULL ? queue_command(c, RCONN_WORDS("PING"), on_ping, tag) : 0;
	if (auth->user[0] == '\0')
		return queue_command(c, RCONN_WORDS("AUTH", auth->password), on_auth, tag);
	return queue_command(c, RCONN_WORDS("AUTH", auth->user, auth->password), on_auth, tag);
}

/*
 * Returns true if another TLS handshake step may run in this loop iteration. Each takes up to 1 ms,
 * so a thousand connections would otherwise block the loop for a second.
 */
static bool
may_shake_hands(const struct rconn *c)
{
	static unsigned turn;
	static int steps;

	if (turn != ev_iteration(c->loop))
		steps = 0;
	turn = ev_iteration(c->loop);
	return steps++ < STEPS_IN_A_TURN;
}

static void
on_connected(struct rconn *c)
{
	int rc = c->state == REACHING ? tcp_connected(c->fd) : 0;

	if (rc == 0 && c->tls != NULL) {
		if (!may_shake_hands(c))
			return;
		c->state = SHAKING;
		rc = tls_handshake(c->tls);
	}
	if (rc < 0) {
		end_errno(c, -rc);
		return;
	}
	watch(c, rc == POLLOUT ? EV_WRITE : EV_READ);
	if (rc != 0)
		return;
	c->state = GREETING;
	if (c->n > 0) /* the first command's timeout starts now */
		c->first->queued = clock_ms();
	arm(c);
	if (c->n > 0)
		send_out(c);
	else
		begin(c);
}

/* ---- reading ---- */

static void
one_reply(struct rconn *c, const struct redisReply *reply)
{
	if (reply->type == REDIS_REPLY_ERROR && turned_away(reply->str) != RCONN_FINE)
		end(c, turned_away(reply->str), reply->str);
	else if (c->owner->message != NULL && sentinel_reply_is_message(reply))
		c->owner->message(c->ctx, reply);
	else if (c->n == 0)
		end(c, RCONN_UNASKED, "a reply without a command");
	else if (c->first == c->unsent)
		end(c, RCONN_UNASKED, "a reply before its command");
	else
		answer_first(c, reply);
}

static bool
start_reader(struct rconn *c)
{
	resp_reader_fini(&c->reader);
	if (!resp_reader_init(&c->reader))
		return false;
	c->reader.discard = replication_reply_is_dead;
	return true;
}

/* The bytes belong to one reply. */
static void
parse_part(struct rconn *c, const char *bytes, size_t len)
{
	struct redisReply *reply;
	const char *why;

	if (!resp_reader_feed(&c->reader, bytes, len)) {
		end(c, RCONN_SYSTEM, "no memory for a reply");
		return;
	}
	switch (resp_reader_next(&c->reader, &reply, &why)) {
	case RESP_REPLY:
		one_reply(c, reply);
		resp_free(reply);
		break;
	case RESP_MORE:
		break;
	case RESP_TOO_LARGE:
		c->skipping = why;
		if (!start_reader(c))
			end(c, RCONN_SYSTEM, "no memory for a reply");
		break;
	case RESP_PROTOCOL:
		end(c, RCONN_PROTOCOL, why);
		break;
	}
}

static void
answer_skipped(struct rconn *c)
{
	char text[RCONN_TEXT_MAX];
	redisReply error = { .type = REDIS_REPLY_ERROR, .integer = REPLY_SKIPPED, .str = text };

	error.len = strlen(svip_clean(c->skipping, strlen(c->skipping), text, sizeof(text)));
	c->skipping = NULL;
	one_reply(c, &error);
}

static void
read_replies(struct rconn *c, const char *bytes, size_t len)
{
	for (size_t at = 0, n; at < len && c->state < ENDED; at += n) {
		n = resp_frame_scan(&c->frame, bytes + at, len - at);
		if (c->skipping == NULL)
			parse_part(c, bytes + at, n);
		if (c->skipping == NULL || c->state >= ENDED)
			continue;
		/* Only the reply to a command is skipped, because its timeout limits the work. */
		if (c->frame.absurd || c->n == 0 || c->owner->message != NULL)
			end(c, RCONN_TOO_LARGE, c->skipping);
		else if (c->frame.values == 0)
			answer_skipped(c);
	}
}

static void
read_some(struct rconn *c)
{
	char bytes[RCONN_READ_MAX];
	ssize_t n = c->tls != NULL ? tls_read(c->tls, bytes, sizeof(bytes))
	                           : or_errno(recv(c->fd, bytes, sizeof(bytes), 0));

	if (n == -EINTR || n == -EAGAIN)
		return;
	if (n < 0)
		end_errno(c, (int)-n);
	else if (n == 0)
		end(c, RCONN_EOF, "closed by the other side");
	else
		read_replies(c, bytes, (size_t)n);
	if (c->had_secret && n > 0)
		explicit_bzero(bytes, (size_t)n);
}

static void
on_io(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct rconn *c = w->data;

	c->callback_depth++;
	if (c->state < GREETING) {
		on_connected(c);
	} else {
		if ((revents & EV_READ) != 0)
			read_some(c);
		if ((revents & EV_WRITE) != 0 && c->state < ENDED)
			send_out(c);
		if (c->state < ENDED)
			arm(c);
	}
	tell_end(c);
	leave(c);
}

/* ---- opening ---- */

struct rconn *
rconn_open(
    struct ev_loop *loop, const struct rconn_conf *conf, const struct rconn_owner *owner, void *ctx)
{
	struct rconn *c = calloc(1, sizeof(*c));
	int rc;

	if (c == NULL)
		return NULL;
	*c = (struct rconn){ .loop = loop, .owner = owner, .ctx = ctx, .fd = -1 };
	c->last = &c->first;
	c->connect_by = clock_ms() + conf->connect_ms;
	c->command_ms = conf->command_ms;
	ev_init(&c->io, on_io);
	ev_init(&c->timer, on_check_timeouts);
	c->io.data = c->timer.data = c;
	if (owner->message != NULL)
		/*
		 * Give subscribers a higher priority, so that events are read before replies to
		 * polls.
		 */
		ev_set_priority(&c->io, 1);
	if (!start_reader(c)) {
		free(c);
		return NULL;
	}
	rc = tcp_connect(NULL, conf->vrf, &conf->addr, conf->port, 2 * c->command_ms, &c->fd);
	if (rc == 0 && conf->auth != NULL && conf->auth->tls != NULL) {
		c->tls = tls_open(conf->auth->tls, c->fd,
		    conf->host != NULL ? conf->host : svip_addr_shown(&conf->addr));
		rc = c->tls != NULL ? 0 : -ENOMEM;
	}
	if (rc == 0 && conf->auth != NULL)
		rc = queue_first(c, conf->auth);
	if (rc == 0)
		watch(c, EV_WRITE);
	else if (tcp_failed_locally(rc))
		end(c, RCONN_SYSTEM, strerror(-rc));
	else if (rc == -EINVAL)
		end(c, RCONN_BLACKHOLE, "a blackhole route on this host discards the packets");
	else
		end_errno(c, -rc);
	arm(c);
	return c;
}

struct tls_expiry
rconn_expiry(const struct rconn *c)
{
	return tls_peer_expiry(c->tls);
}
