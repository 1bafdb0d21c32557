/* SPDX-License-Identifier: BSD-2-Clause */
/* All of test_rconn.c over TLS: a process beside each server speaks it. And other ends that can't,
 * or do it badly. */
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>

#include "net/tls.h"
#include "redis/rconn.h"
#include "tls_pem.h"

static int tls_end(int conn);
static const struct set_auth *with_tls(const struct set_auth *);

#define OVER_TLS
#define SERVER_END tls_end
#define SERVER_RESET RCONN_EOF
#define CLIENT_AUTH with_tls
#define MORE_TESTS                                                                                 \
	cmocka_unit_test(other_ends_without_good_tls_are_told_apart),                              \
	    cmocka_unit_test(a_handshake_byte_by_byte_is_put_together),                            \
	    cmocka_unit_test(the_expiry_of_the_servers_certificate_is_known),                      \
	    cmocka_unit_test(what_is_no_data_leaves_the_loop_its_turns),                           \
	    cmocka_unit_test(nothing_is_read_before_the_write_that_tells_of_it),

static void other_ends_without_good_tls_are_told_apart(void **);
static void a_handshake_byte_by_byte_is_put_together(void **);
static void the_expiry_of_the_servers_certificate_is_known(void **);
static void what_is_no_data_leaves_the_loop_its_turns(void **);
static void nothing_is_read_before_the_write_that_tells_of_it(void **);

#include "test_rconn.c"

static struct ssl_ctx_st *
trust(void)
{
	char ca[] = "/tmp/svip-ca-XXXXXX";
	struct set_tls t = { .ca_file = "" };
	struct ssl_ctx_st *files;
	const char *key, *why;
	int fd = mkstemp(ca);

	assert_int_equal(
	    write(fd, TLS_CERTIFICATE, sizeof(TLS_CERTIFICATE) - 1), sizeof(TLS_CERTIFICATE) - 1);
	close(fd);
	snprintf(t.ca_file, sizeof(t.ca_file), "%s", ca);
	files = tls_new(&t, &key, &why);
	unlink(ca);
	assert_non_null(files);
	return files;
}

static const struct set_auth *
with_tls(const struct set_auth *auth)
{
	static struct ssl_ctx_st *files;
	static struct set_auth a;

	if (files == NULL)
		files = trust();
	a = auth != NULL ? *auth : (struct set_auth){ .user = "" };
	a.tls = files;
	return &a;
}

/* ---- between a server and its client ---- */

static int key_updates; /* before the first word of the server */
static bool drips;      /* each byte alone */

static SSL *
server_tls(int conn)
{
	SSL_CTX *c = SSL_CTX_new(TLS_server_method());
	BIO *crt = BIO_new_mem_buf(TLS_CERTIFICATE, -1), *key = BIO_new_mem_buf(TLS_KEY, -1);
	X509 *certificate = PEM_read_bio_X509(crt, NULL, NULL, NULL);
	EVP_PKEY *private = PEM_read_bio_PrivateKey(key, NULL, NULL, NULL);
	SSL *s;

	if (SSL_CTX_use_certificate(c, certificate) != 1 || SSL_CTX_use_PrivateKey(c, private) != 1)
		_exit(1);
	s = SSL_new(c);
	SSL_set_fd(s, conn);
	X509_free(certificate);
	EVP_PKEY_free(private);
	BIO_free(crt);
	BIO_free(key);
	SSL_CTX_free(c);
	return s;
}

/* The PING that a connection without a password begins with is answered here: the servers don't
 * expect it. */
static void
relay_tls(int conn, int end)
{
	static const char ping[] = "*1\r\n$4\r\nPING\r\n";
	struct pollfd p[] = { { .fd = conn, .events = POLLIN }, { .fd = end, .events = POLLIN } };
	SSL *s = server_tls(conn);
	char bytes[TLS_RECORD_MAX];
	int n = SSL_accept(s) != 1 ? 0 : SSL_read(s, bytes, sizeof(bytes));

	if (n == sizeof(ping) - 1 && memcmp(bytes, ping, sizeof(ping) - 1) == 0)
		SSL_write(s, "+PONG\r\n", 7);
	else if (n > 0)
		say(end, bytes, (size_t)n);
	for (int i = 0; i < key_updates; i++)
		if (SSL_key_update(s, SSL_KEY_UPDATE_NOT_REQUESTED) != 1 ||
		    SSL_do_handshake(s) != 1)
			_exit(1);
	while (n > 0 && poll(p, 2, -1) > 0) {
		if (p[1].revents != 0) {
			n = (int)recv(end, bytes, sizeof(bytes), 0);
			if (n > 0)
				n = SSL_write(s, bytes, n);
		} else {
			n = SSL_read(s, bytes, sizeof(bytes));
			if (n > 0)
				say(end, bytes, (size_t)n);
		}
	}
}

static void
relay_bytes(int conn, int end)
{
	struct pollfd p[] = { { .fd = conn, .events = POLLIN }, { .fd = end, .events = POLLIN } };
	ssize_t n = 1;

	while (n > 0 && poll(p, 2, -1) > 0) {
		int from = p[1].revents != 0;
		char byte;

		n = recv(p[from].fd, &byte, 1, 0);
		if (n > 0)
			say(p[1 - from].fd, &byte, 1);
	}
}

/* Goes on in another process, with another end; this one relays. */
static int
put_between(int conn, void (*relay)(int, int))
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == -1)
		_exit(1);
	if (fork() == 0) {
		close(conn);
		close(pair[0]);
		return pair[1];
	}
	close(pair[1]);
	relay(conn, pair[0]);
	_exit(0);
}

static int
tls_end(int conn)
{
	if (key_updates == -1) /* the server itself breaks it */
		return conn;
	return put_between(drips ? put_between(conn, relay_bytes) : conn, relay_tls);
}

/* ---- tests ---- */

static void
serve_no_tls(int fd)
{
	hear(fd);
	say_text(fd, "-ERR Protocol error: unbalanced quotes in request\r\n");
	serve_silence(fd);
}

static void
serve_alert(int fd)
{
	hear(fd);
	say(fd, "\x15\x03\x03\x00\x02\x02\x46", 7);
	serve_silence(fd);
}

static void
serve_nonsense(int fd)
{
	static const char bytes[5 + 16384] = { 0x16, 0x03, 0x03, 0x40, 0x00, 0x02, 0x00, 0x3f,
		0x7c };

	hear(fd);
	say(fd, bytes, sizeof(bytes));
	serve_silence(fd);
}

enum { HELLOS = 200 };

/* HelloRequests, which are passed over, 4096 in a record. */
static void
serve_hellos(int fd)
{
	static const char bytes[5 + 16384] = { 0x16, 0x03, 0x03, 0x40, 0x00 };

	hear(fd);
	for (int i = 0; i < HELLOS; i++)
		say(fd, bytes, sizeof(bytes));
}

static void
serve_half_a_record(int fd)
{
	hear(fd);
	say(fd, "\x16\x03\x03\x40\x00\x02", 6);
	serve_silence(fd);
}

static void
serve_hanging_up(int fd)
{
	hear(fd);
}

static void
other_ends_without_good_tls_are_told_apart(void **state)
{
	static const struct {
		server *serve;
		svip_ms connect_ms;
		enum rconn_why why;
		const char *text;
	} cases[] = {
		{ serve_no_tls, LONG_MS, RCONN_TLS, "it does not support TLS" },
		{ serve_alert, LONG_MS, RCONN_TLS, "it refuses this node: protocol version" },
		{ serve_nonsense, LONG_MS, RCONN_TLS, "" },
		{ serve_half_a_record, LIMIT_MS, RCONN_CONNECT_TIMEOUT, "does it support TLS?" },
		{ serve_silence, LIMIT_MS, RCONN_CONNECT_TIMEOUT, "does it support TLS?" },
		{ serve_hanging_up, LONG_MS, RCONN_FULL, "ERR max number of clients reached" },
	};

	key_updates = -1;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct client c = { .connect_ms = cases[i].connect_ms };

		start(&c, cases[i].serve, NULL, LONG_MS, &plain_owner);
		client_run(&c);
		print_message("# %s: %s\n", rconn_why_word(c.why), c.text);
		assert_int_equal(c.why, cases[i].why);
		assert_non_null(strstr(c.text, cases[i].text));
		assert_int_equal(c.ups, 0);
		client_close(&c);
	}
	key_updates = 0;
}

static void
a_handshake_byte_by_byte_is_put_together(void **state)
{
	struct client c = { .at_up = DO_ASK, .enough = 1 };

	drips = true;
	start(&c, serve_pong, NULL, LONG_MS, &plain_owner);
	drips = false;
	client_run(&c);
	assert_int_equal(c.nulls, 0);
	client_close(&c);
}

static void
the_expiry_of_the_servers_certificate_is_known(void **state)
{
	struct client c = { .at_up = DO_ASK, .enough = 1 };

	start(&c, serve_pong, NULL, LONG_MS, &plain_owner);
	client_run(&c);
	assert_int_equal(rconn_expiry(c.conn).certificate, 4922899200); /* 1 January 2126 */
	assert_int_equal(rconn_expiry(c.conn).ca, 0);                   /* it has signed itself */
	assert_int_equal(tls_own_expiry(with_tls(NULL)->tls).certificate, 0);
	client_close(&c);
}

static int turns;

static void
on_any_turn(struct ev_loop *loop, struct ev_prepare *w, int revents)
{
	turns++;
}

static void
what_is_no_data_leaves_the_loop_its_turns(void **state)
{
	struct client c = { .enough_messages = 1 }, d = { 0 };
	struct ev_prepare prepare;

	key_updates = 5000;
	start(&c, serve_message, NULL, LONG_MS, &subscriber);
	ev_prepare_init(&prepare, on_any_turn);
	ev_prepare_start(c.loop, &prepare);
	client_run(&c);
	assert_int_equal(c.messages, 1);
	assert_true(turns > key_updates);
	client_close(&c);
	turns = 0;
	key_updates = -1;
	start(&d, serve_hellos, NULL, LONG_MS, &subscriber);
	client_run(&d);
	assert_int_equal(d.why, RCONN_FULL);
	assert_true(turns > HELLOS);
	ev_prepare_stop(d.loop, &prepare);
	client_close(&d);
	key_updates = 0;
}

/* The date of a command is that of the write: were it told late, a lease would end late. */
static void
nothing_is_read_before_the_write_that_tells_of_it(void **state)
{
	static const char bytes[4 * TLS_RECORD_MAX];
	char in[TLS_RECORD_MAX];
	size_t told = 0, heard = 0;
	int pair[2], small = 5000, waits = 0;
	struct ssl_st *c;
	ssize_t n;
	SSL *s;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
	setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &small, sizeof(small));
	c = tls_open(with_tls(NULL)->tls, pair[0], "127.0.0.1");
	s = server_tls(pair[1]);
	while (tls_handshake(c) != 0)
		SSL_accept(s);
	while (told < sizeof(bytes)) {
		n = tls_write(c, bytes + told, sizeof(bytes) - told);
		assert_true(n > 0 || n == -EAGAIN);
		told += n > 0 ? (size_t)n : 0;
		waits += n < 0;
		n = SSL_read(s, in, sizeof(in));
		heard += n > 0 ? (size_t)n : 0;
		assert_true(heard <= told);
	}
	assert_true(waits > 1);
	tls_close(c);
	SSL_free(s);
	close(pair[0]);
	close(pair[1]);
}
