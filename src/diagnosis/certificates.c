/* SPDX-License-Identifier: BSD-2-Clause */
/* Lists the TLS certificates in use, and warns before one expires. Open connections outlive a
 * certificate, so nothing else shows its expiry until a failover needs new ones. */
#include "certificates.h"

#include <jansson.h>

#include "cause_in.h"

enum { DAY_S = 86400, WARN_S = 14 * DAY_S };

struct certificate {
	enum { OWN, CA, SENTINEL, REDIS } kind;
	const struct svip_host *server; /* NULL for svipd's own cert-file or ca-file */
	int64_t expires;                /* in seconds since 1970 */
};

struct certificates {
	int n;
	struct certificate one[2 + SVIP_SENTINELS_MAX + SVIP_INSTANCES_MAX];
	int64_t ca; /* the earliest expiry among the issuing CAs; 0: none */
};

static void
add(struct certificates *all, struct certificate c, struct tls_expiry expiry)
{
	c.expires = expiry.certificate;
	if (c.expires != 0)
		all->one[all->n++] = c;
	if (expiry.ca != 0 && (all->ca == 0 || expiry.ca < all->ca))
		all->ca = expiry.ca;
}

/* Lists the certificates in use. The result is valid until the next call. */
static const struct certificates *
list(const struct report *r)
{
	static struct certificates all;
	const struct snapshot *from = r->snapshot;

	all.n = 0;
	all.ca = 0;
	add(&all, (struct certificate){ .kind = OWN }, from->own_expiry);
	for (int k = 0; k < r->set->n_sentinels; k++)
		add(&all, (struct certificate){ .kind = SENTINEL, .server = &r->set->sentinel[k] },
		    from->sentinel_expiry[k]);
	CORE_EACH(i, r->core)
		add(&all, (struct certificate){ .kind = REDIS, .server = &r->slot[i].conf->redis },
		    from->redis_expiry[i]);
	if (all.ca != 0)
		all.one[all.n++] = (struct certificate){ .kind = CA, .expires = all.ca };
	return &all;
}

json_t *
certificates_json(const struct report *r)
{
	const struct certificates *all = list(r);
	json_t *array = json_array(), *seen = json_object();

	for (const struct certificate *c = all->one; c < all->one + all->n; c++) {
		const char *name = c->server != NULL ? text_host(c->server)
		                   : c->kind == OWN  ? "cert-file"
		                                     : "ca-file";

		if (json_object_get(seen, name) != NULL) /* several instances may name one Redis */
			continue;
		json_object_set_new(seen, name, json_true());
		json_array_append_new(array, json_pack("{s:s, s:I}", "name", name, "expires_us",
		                                 (json_int_t)c->expires * 1000000));
	}
	json_decref(seen);
	return array;
}

/* Writes the next step. Returns the certificate's description. */
static const char *
advise(struct cause *c, const struct certificate *one)
{
	switch (one->kind) {
	case OWN:
		cause_next(c,
		    "renew that file, then run «svipctl reload»; svipd does not read a renewed file by itself");
		return text_of("svipd's TLS certificate, %s,", c->set->tls.cert_file);
	case CA:
		cause_next(c,
		    "add the new CA to that file and to the servers' tls-ca-cert-file, run «svipctl reload», then renew all certificates");
		return text_of("the CA certificate in %s", c->set->tls.ca_file);
	case SENTINEL:
		cause_next(c, "renew the tls-cert-file of that Sentinel, then restart it");
		return text_of("the TLS certificate of Sentinel %s", text_host(one->server));
	case REDIS:
		break;
	}
	cause_next(
	    c, "renew its tls-cert-file, then make Redis load it: «CONFIG SET tls-cert-file PATH»");
	return text_of("the TLS certificate of the local Redis, %s,", text_host(one->server));
}

static const char *
duration(int64_t seconds)
{
	return seconds >= 2 * DAY_S ? text_of("%lld days", (long long)(seconds / DAY_S))
	                            : text_age(seconds * 1000);
}

/*
 * Warns of certificates that expire within WARN_S. They are often issued together, so only the
 * first one to expire is named.
 */
bool
cause_certificate_expiry(struct cause *c)
{
	const struct certificates *all = list(c->report);
	const struct certificate *first = NULL;
	int64_t now = c->report->wall_ms / 1000;
	int due = 0;

	for (const struct certificate *one = all->one; one < all->one + all->n; one++) {
		if (one->expires - now >= WARN_S)
			continue;
		due++;
		if (first == NULL || one->expires < first->expires)
			first = one;
	}
	if (first == NULL)
		return false;
	return cause_say(c, "%s %s%s", advise(c, first),
	    first->expires > now ? text_of("expires in %s; new connections will fail then",
	                               duration(first->expires - now))
	                         : text_of("expired %s ago, so new connections fail",
	                               duration(now - first->expires)),
	    due > 1
	        ? text_of(" (and %d more within two weeks: svipctl -j status lists them)", due - 1)
	        : "");
}
