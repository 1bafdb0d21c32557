/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs OpenSSL over a non-blocking socket that the caller polls. Error messages tell the operator
 * what to fix. Must not block, log, or trust the server.
 */
#include "tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "util/text.h"

/* The reason for the last failure: a few words and the longest host. */
static char text[SVIP_TEXT_MAX + 32];
static enum tls_fault fault;
static X509 *misnamed; /* the last certificate that was for another name; owned */

enum tls_fault
tls_error_fault(void)
{
	return fault;
}

enum conn_error
tls_error_code(void)
{
	if (fault == TLS_FAULT_UNSUPPORTED)
		return CONN_ERROR_TLS_UNSUPPORTED;
	return fault == TLS_FAULT_OWN_EXPIRED ? CONN_ERROR_TLS_OWN_EXPIRED : CONN_ERROR_TLS;
}

const char *
tls_error(void)
{
	return text;
}

/* ---- the socket ---- */

/*
 * How many more socket reads the current OpenSSL call may make; one record takes two. Without a
 * limit, OpenSSL skips meaningless records for as long as they keep coming. A server could then
 * stall the event loop, even before it has shown a certificate.
 */
static int reads_left;

static int
on_read(BIO *b, char *bytes, int size)
{
	ssize_t n = -1;

	BIO_clear_retry_flags(b);
	if (reads_left-- > 0)
		n = recv((int)(intptr_t)BIO_get_data(b), bytes, (size_t)size, 0);
	else
		errno = EAGAIN;
	if (n == 0)
		BIO_set_flags(b, BIO_FLAGS_IN_EOF);
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		BIO_set_retry_read(b);
	return (int)n;
}

static int
on_write(BIO *b, const char *bytes, int len)
{
	ssize_t n = send((int)(intptr_t)BIO_get_data(b), bytes, (size_t)len, MSG_NOSIGNAL);

	BIO_clear_retry_flags(b);
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		BIO_set_retry_write(b);
	return (int)n;
}

static long
on_control(BIO *b, int what, long number, void *to)
{
	if (what == BIO_CTRL_EOF)
		return BIO_test_flags(b, BIO_FLAGS_IN_EOF) != 0;
	return what == BIO_CTRL_FLUSH;
}

/* Creates a BIO for the socket. Returns NULL if out of memory. */
static BIO *
new_socket(int fd)
{
	static BIO_METHOD *m;
	BIO *b;

	if (m == NULL &&
	    (m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket")) != NULL) {
		BIO_meth_set_read(m, on_read);
		BIO_meth_set_write(m, on_write);
		BIO_meth_set_ctrl(m, on_control);
	}
	b = m != NULL ? BIO_new(m) : NULL;
	if (b != NULL) {
		BIO_set_data(b, (void *)(intptr_t)fd);
		BIO_set_init(b, 1);
	}
	return b;
}

/* ---- verifying the server ---- */

/*
 * Returns the name or address that the server's certificate must match, or NULL if none is set. The
 * caller frees it.
 */
static char *
wanted(X509_VERIFY_PARAM *p)
{
	const char *name = X509_VERIFY_PARAM_get0_host(p, 0);

	return name != NULL ? OPENSSL_strdup(name) : X509_VERIFY_PARAM_get1_ip_asc(p);
}

static bool
want(X509_VERIFY_PARAM *p, const char *host)
{
	X509_VERIFY_PARAM_set_hostflags(p, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	return X509_VERIFY_PARAM_set1_ip_asc(p, host) == 1 ||
	       X509_VERIFY_PARAM_set1_host(p, host, 0) == 1;
}

static void
print_names(BIO *to, X509 *cert)
{
	int at = X509_get_ext_by_NID(cert, NID_subject_alt_name, -1);

	if (at != -1)
		X509V3_EXT_print(to, X509_get_ext(cert, at), 0, 0);
	else
		X509_NAME_print_ex(to, X509_get_subject_name(cert), 0, XN_FLAG_ONELINE);
}

/* Returns true if the name is a DNS name or an IP address, and then copies it. */
static bool
copy_alternative_name(const GENERAL_NAME *name, char out[SVIP_HOST_MAX])
{
	int type;
	const ASN1_STRING *value = GENERAL_NAME_get0_value(name, &type);
	int len = type == GEN_DNS || type == GEN_IPADD ? ASN1_STRING_length(value) : 0;

	if (type == GEN_DNS) {
		svip_clean(
		    (const char *)ASN1_STRING_get0_data(value), (size_t)len, out, SVIP_HOST_MAX);
		return true;
	}
	return (len == 4 || len == 16) && inet_ntop(len == 4 ? AF_INET : AF_INET6,
	                                      ASN1_STRING_get0_data(value), out, SVIP_HOST_MAX);
}

/*
 * Returns true if a common name is a host name, and then copies it. OpenSSL never compares an
 * address with it: see X509_check_ip(3).
 */
static bool
copy_common_name(const X509 *cert, char out[SVIP_HOST_MAX])
{
	const X509_NAME *subject = X509_get_subject_name(cert);
	int at = -1;

	while ((at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0) {
		const ASN1_STRING *name =
		    X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));

		svip_clean((const char *)ASN1_STRING_get0_data(name),
		    (size_t)ASN1_STRING_length(name), out, SVIP_HOST_MAX);
		if (svip_name_fault(out + (out[0] == '*')) == NULL &&
		    !svip_addr_parse(out, &(struct svip_addr){ 0 }))
			return true;
	}
	return false;
}

int
tls_error_names(char names[][SVIP_HOST_MAX], int max)
{
	GENERAL_NAMES *all = X509_get_ext_d2i(misnamed, NID_subject_alt_name, NULL, NULL);
	int n = 0;

	for (int i = 0; i < sk_GENERAL_NAME_num(all) && n < max; i++)
		n += copy_alternative_name(sk_GENERAL_NAME_value(all, i), names[n]);
	GENERAL_NAMES_free(all);
	return n > 0 ? n : copy_common_name(misnamed, names[0]);
}

/*
 * OpenSSL's callback for each certificate of the server. If verification has failed, it stores an
 * error message and aborts the handshake.
 */
static int
on_verify(int fine, X509_STORE_CTX *x)
{
	int error = X509_STORE_CTX_get_error(x), n;
	X509 *cert = X509_STORE_CTX_get_current_cert(x);
	const char *whose =
	    X509_STORE_CTX_get_error_depth(x) == 0 ? "its certificate" : "its CA certificate";
	char *host, whole[sizeof(text) + 1];
	BIO *to;

	if (fine)
		return 1;
	to = BIO_new(BIO_s_mem());
	switch (error) {
	case X509_V_ERR_CERT_HAS_EXPIRED:
		fault = TLS_FAULT_EXPIRED;
		BIO_printf(to, "%s expired on ", whose);
		ASN1_TIME_print(to, X509_get0_notAfter(cert));
		break;
	case X509_V_ERR_CERT_NOT_YET_VALID:
		fault = TLS_FAULT_NOT_YET_VALID;
		BIO_printf(to, "%s isn't valid before ", whose);
		ASN1_TIME_print(to, X509_get0_notBefore(cert));
		break;
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		fault = TLS_FAULT_WRONG_NAME;
		X509_up_ref(cert);
		X509_free(misnamed);
		misnamed = cert;
		host = wanted(X509_STORE_CTX_get0_param(x));
		BIO_printf(to, "its certificate isn't for %s, but for ", host);
		OPENSSL_free(host);
		print_names(to, cert);
		break;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
		fault = TLS_FAULT_UNKNOWN_ISSUER;
		BIO_printf(to, "its certificate's issuer is not in ca-file: ");
		X509_NAME_print_ex(to, X509_get_issuer_name(cert), 0, XN_FLAG_ONELINE);
		break;
	case X509_V_ERR_CERT_SIGNATURE_FAILURE: /* OpenSSL finds an issuer by its name */
		fault = TLS_FAULT_UNKNOWN_ISSUER;
		BIO_printf(
		    to, "%s was signed by another CA than the known one of the same name: ", whose);
		X509_NAME_print_ex(to, X509_get_issuer_name(cert), 0, XN_FLAG_ONELINE);
		break;
	default:
		fault = TLS_FAULT_INVALID;
		BIO_printf(to, "%s: %s", whose, X509_verify_cert_error_string(error));
	}
	n = BIO_read(to, whole, sizeof(whole) - 1);
	whole[n > 0 ? n : 0] = '\0';
	text_fit(text, sizeof(text), whole);
	BIO_free(to);
	return 0;
}

/* ---- what all connections share ---- */

static bool
is_wrong_key(unsigned long e)
{
	int reason = ERR_GET_REASON(e);

	return (ERR_GET_LIB(e) == ERR_LIB_X509 && reason == X509_R_KEY_VALUES_MISMATCH) ||
	       (ERR_GET_LIB(e) == ERR_LIB_SSL && reason == SSL_R_NO_CERTIFICATE_ASSIGNED);
}

/* Returns a message for the first error in OpenSSL's error queue. */
static const char *
reason_text(void)
{
	unsigned long e = ERR_peek_error();
	int reason = ERR_GET_REASON(e);
	const char *t = ERR_SYSTEM_ERROR(e) ? strerror(reason) : ERR_reason_error_string(e);

	if (reason == ERR_R_INTERRUPTED_OR_CANCELLED)
		return "it has a passphrase, which svipd can't prompt for";
	if (is_wrong_key(e))
		return "it isn't the key of cert-file";
	return t != NULL ? t : "OpenSSL has failed";
}

/* Refuses to supply a private key's passphrase, because a daemon cannot prompt for one. */
static int
no_passphrase(char *buf, int size, int writing, void *ctx)
{
	return -1;
}

/*
 * Loads ca-file, and cert-file and key-file if they are set. On failure *key names the one at
 * fault; the caller must preset it to "ca-file".
 */
static bool
read_files(SSL_CTX *c, const struct set_tls *t, const char **key)
{
	if (SSL_CTX_load_verify_file(c, t->ca_file) != 1)
		return false;
	if (t->cert_file[0] == '\0')
		return true;
	*key = "cert-file";
	if (SSL_CTX_use_certificate_chain_file(c, t->cert_file) != 1)
		return false;
	*key = "key-file";
	return SSL_CTX_use_PrivateKey_file(c, t->key_file, SSL_FILETYPE_PEM) == 1 &&
	       SSL_CTX_check_private_key(c) == 1;
}

SSL_CTX *
tls_new(const struct set_tls *t, const char **key, const char **why)
{
	SSL_CTX *c = SSL_CTX_new(TLS_client_method());

	ERR_clear_error();
	*key = "ca-file";
	if (c != NULL) {
		SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION);
		SSL_CTX_set_options(c, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF |
		                           SSL_OP_CLEANSE_PLAINTEXT);
		SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE |
		                        SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
		                        SSL_MODE_RELEASE_BUFFERS);
		SSL_CTX_set_verify(c, SSL_VERIFY_PEER, on_verify);
		SSL_CTX_set_default_passwd_cb(c, no_passphrase);
		if ((t->server_name[0] == '\0' || want(SSL_CTX_get0_param(c), t->server_name)) &&
		    read_files(c, t, key))
			return c;
	}
	fault = is_wrong_key(ERR_peek_error()) ? TLS_FAULT_WRONG_KEY : TLS_FAULT_OTHER;
	*why = text_of("can't be used: %s", reason_text());
	SSL_CTX_free(c);
	return NULL;
}

void
tls_keep(SSL_CTX *c)
{
	if (c != NULL)
		SSL_CTX_up_ref(c);
}

void
tls_free(SSL_CTX *c)
{
	SSL_CTX_free(c);
}

/* ---- one connection ---- */

SSL *
tls_open(SSL_CTX *c, int fd, const char *host)
{
	BIO *b = new_socket(fd);
	SSL *s = b != NULL ? SSL_new(c) : NULL;
	X509_VERIFY_PARAM *p = s != NULL ? SSL_get0_param(s) : NULL;
	char *name = p != NULL ? wanted(p) : NULL; /* set if server-name is configured */
	bool fine = s != NULL && (name != NULL || want(p, host));

	OPENSSL_free(name);
	name = fine ? X509_VERIFY_PARAM_get0_host(p, 0) : NULL;
	if (name != NULL && name[0] != '.')
		fine = SSL_set_tlsext_host_name(s, name) == 1;
	if (!fine) {
		BIO_free(b);
		SSL_free(s);
		return NULL;
	}
	SSL_set_bio(s, b, b);
	return s;
}

void
tls_close(SSL *s)
{
	if (s != NULL)
		SSL_shutdown(s);
	SSL_free(s);
}

/*
 * Clears old errors and resets the read limit before an OpenSSL call, so that outcome() sees only
 * that call's errors.
 */
static void
begin(void)
{
	ERR_clear_error();
	errno = 0;
	reads_left = 2;
}

/* Returns the cause of an error that on_verify() has not seen. */
static enum tls_fault
classify_error(SSL *s, int reason)
{
	if (reason == SSL_R_WRONG_VERSION_NUMBER)
		return TLS_FAULT_UNSUPPORTED;
	if (reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED)
		return TLS_FAULT_OWN_MISSING;
	/* TLS 1.2 has no specific alert for that. */
	if (reason == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE && SSL_get0_peer_CA_list(s) != NULL &&
	    SSL_get_certificate(s) == NULL)
		return TLS_FAULT_OWN_MISSING;
	if (reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED)
		return TLS_FAULT_OWN_EXPIRED;
	if (reason >= SSL_R_SSLV3_ALERT_BAD_CERTIFICATE && reason <= SSL_R_TLSV1_ALERT_UNKNOWN_CA)
		return TLS_FAULT_OWN_REJECTED;
	/* OpenSSL sends this alert if its CA has only the name of the one that signed. */
	if (reason == SSL_R_TLSV1_ALERT_DECRYPT_ERROR && SSL_get_certificate(s) != NULL)
		return TLS_FAULT_OWN_REJECTED;
	return TLS_FAULT_OTHER;
}

/*
 * Interprets the result rc of an OpenSSL call that did not succeed. Returns -EAGAIN if
 * SSL_get_error() equals `wait`, 0 if the server has closed the connection, or else -errno.
 */
static int
outcome(SSL *s, int rc, int wait)
{
	int error = errno, what = SSL_get_error(s, rc), reason = ERR_GET_REASON(ERR_peek_error());

	if (what == wait)
		return -EAGAIN;
	if (what == SSL_ERROR_ZERO_RETURN || what == SSL_ERROR_SYSCALL)
		return what == SSL_ERROR_SYSCALL ? -error : 0;
	/* on_verify() has described this error. A wrong signature leaves other errors before it. */
	if (SSL_get_verify_result(s) != X509_V_OK)
		return -EPROTO;
	fault = classify_error(s, reason);
	if (fault == TLS_FAULT_UNSUPPORTED)
		snprintf(text, sizeof(text), "it does not support TLS");
	else if (fault == TLS_FAULT_OWN_MISSING)
		snprintf(text, sizeof(text),
		    "it requires a client certificate (cert-file and key-file)");
	else if (reason > SSL_AD_REASON_OFFSET)
		snprintf(text, sizeof(text), "it refuses this node%s: %s",
		    fault != TLS_FAULT_OTHER ? "'s certificate" : "",
		    SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET));
	else
		snprintf(text, sizeof(text), "%s", reason_text());
	return -EPROTO;
}

int
tls_handshake(SSL *s)
{
	int rc;

	begin();
	rc = SSL_connect(s);
	if (rc == 1)
		return 0;
	if (SSL_get_error(s, rc) == SSL_ERROR_WANT_WRITE)
		return POLLOUT;
	rc = outcome(s, rc, SSL_ERROR_WANT_READ);
	return rc == -EAGAIN ? POLLIN : rc != 0 ? rc : -ECONNRESET;
}

ssize_t
tls_read(SSL *s, void *bytes, size_t size)
{
	int rc;

	begin();
	rc = SSL_read(s, bytes, (int)size);
	return rc > 0 ? rc : outcome(s, rc, SSL_ERROR_WANT_READ);
}

/*
 * Writes at most one TLS record per call, and retries the same record after -EAGAIN. Given more,
 * OpenSSL would finish the pending record and begin the next; if that blocked, it would report
 * neither as written. The caller would then record too late a send time for a query, and the lease
 * that is counted from that time would end too late.
 */
ssize_t
tls_write(SSL *s, const void *bytes, size_t len)
{
	uintptr_t record = (uintptr_t)SSL_get_app_data(s);
	int rc;

	if (record == 0)
		record = len < TLS_RECORD_MAX ? len : TLS_RECORD_MAX;
	begin();
	rc = SSL_write(s, bytes, (int)record);
	SSL_set_app_data(s, rc > 0 ? NULL : (void *)record);
	if (rc <= 0)
		rc = outcome(s, rc, SSL_ERROR_WANT_WRITE);
	return rc != 0 ? rc : -EPIPE;
}

/* ---- expiry ---- */

/* Moves *earliest back to the expiry of this certificate, if that is earlier. */
static void
note_expiry(int64_t *earliest, const X509 *cert)
{
	ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
	int days, seconds;

	if (epoch != NULL &&
	    ASN1_TIME_diff(&days, &seconds, epoch, X509_get0_notAfter(cert)) == 1) {
		int64_t at = (int64_t)days * 86400 + seconds;

		if (*earliest == 0 || at < *earliest)
			*earliest = at;
	}
	ASN1_TIME_free(epoch);
}

struct tls_expiry
tls_own_expiry(SSL_CTX *c)
{
	X509 *cert = c != NULL ? SSL_CTX_get0_certificate(c) : NULL, *issuer = NULL;
	STACK_OF(X509) *chain = NULL;
	struct tls_expiry e = { 0 };
	X509_STORE_CTX *lookup;

	if (cert == NULL)
		return e;
	note_expiry(&e.certificate, cert);
	(void)SSL_CTX_get0_chain_certs(c, &chain);
	for (int i = 0; i < sk_X509_num(chain); i++) {
		cert = sk_X509_value(chain, i);
		note_expiry(&e.certificate, cert);
	}
	lookup = X509_STORE_CTX_new();
	if (lookup != NULL &&
	    X509_STORE_CTX_init(lookup, SSL_CTX_get_cert_store(c), cert, NULL) == 1 &&
	    X509_STORE_CTX_get1_issuer(&issuer, lookup, cert) == 1)
		note_expiry(&e.ca, issuer);
	X509_free(issuer);
	X509_STORE_CTX_free(lookup);
	return e;
}

struct tls_expiry
tls_peer_expiry(SSL *s)
{
	STACK_OF(X509) *chain = s != NULL ? SSL_get0_verified_chain(s) : NULL;
	struct tls_expiry e = { 0 };
	int n = sk_X509_num(chain);

	for (int i = 0; i < n; i++)
		note_expiry(i > 0 && i == n - 1 ? &e.ca : &e.certificate, sk_X509_value(chain, i));
	return e;
}
