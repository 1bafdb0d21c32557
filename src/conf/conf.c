/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs the steps that turn a file into settings; any error fails the whole load. The rules for the
 * values are in the other files.
 */
#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "conf_in.h"
#include "net/tls.h"
#include "os/crypto.h"
#include "wire/conf_header.h"

/* ---- storing each key's values ---- */

/* Stores a key's default, by parsing it as if it had been written in the file. */
static void
take_standard(struct conf_loader *l, const struct conf_key *key, void *to)
{
	char text[128], *rest = text;

	snprintf(text, sizeof(text), "%s", key->standard == NULL ? "" : key->standard);
	for (const char *word; (word = strsep(&rest, "{}\", ")) != NULL;) {
		const struct conf_value v = { .key = key, .text = word };

		if (*word != '\0' && key->judge(l, &v, to) != NULL)
			assert(!"a default is refused");
	}
}

static void
take_entry(struct conf_loader *l, struct conf_entry *e, void *to)
{
	if (e->state == CONF_SPOILT)
		return;
	if (e->n == 0)
		conf_fault(l, e->at, "the list is empty%s%s", e->key->example == NULL ? "" : ": ",
		    e->key->example ?: "");
	for (int i = 0; i < e->n; i++) {
		const struct conf_value *v = &e->value[i];
		int said = l->report->n;
		const char *why = e->key->judge(l, v, to);

		if (why != NULL)
			conf_wrong(l, v, why);
		else if (l->report->n == said && charset_odd(v->text))
			conf_say(l, CONF_WARNING, v->at,
			    "\"%s\" contains a Unicode character that only looks like ASCII: retype it",
			    v->text);
		if (why != NULL)
			e->state = CONF_SPOILT;
	}
}

static void
missing(struct conf_loader *l, const struct conf_block *b, const struct conf_key *key)
{
	if (b == &l->global)
		conf_fault(l, (struct conf_at){ key->name, 0, 1 }, "is missing: %s", key->example);
	else if (b->at.line > 0)
		conf_fault(l, (struct conf_at){ key->name, b->at.file, b->at.line },
		    "is missing in %s: %s", conf_block_words(b), key->example);
}

/*
 * Stores the values of a block in `to`, which is the settings or an instance. A missing key gets
 * its default, except in a vip block: there it keeps the value from outside the blocks.
 */
static void
take(struct conf_loader *l, struct conf_block *b, void *to)
{
	struct conf_entry *e = b->entry; /* the entries are in the order of the key table */
	int n;

	for (const struct conf_key *key = conf_keys(&n); n > 0; n--, key++, e++) {
		void *at = (char *)to + key->to;
		bool given = e->state >= CONF_GIVEN, of_vip = (key->where & CONF_VIP) != 0;

		if ((key->where & b->where) == 0 || of_vip != (to != l->set) || key->judge == NULL)
			continue;
		/* A list that is given replaces the default: nothing is added to it. */
		if (b->where != CONF_VIP && !(given && key->list > 0))
			take_standard(l, key, at);
		if (given)
			take_entry(l, e, at);
		else if (key->example != NULL && e->state == CONF_MISSING)
			missing(l, b, key);
	}
}

static void
read_vips(struct conf_loader *l)
{
	struct settings *s = l->set;
	struct set_instance common = { .n_addresses = 0 }; /* values set outside the blocks */
	int n_addresses = 0;

	take(l, &l->global, &common);
	if (l->n_vips == 0 && l->n_refused == 0)
		conf_fault(l, (struct conf_at){ "vip", 0, 1 },
		    "there is no vip block: no virtual address is configured");
	s->instance = calloc((size_t)l->n_vips + 1, sizeof(*s->instance));
	s->address = calloc((size_t)l->n_vips + 1, SVIP_ADDRESSES_MAX * sizeof(*s->address));
	if (s->instance == NULL || s->address == NULL) {
		conf_fault(l, (struct conf_at){ NULL, 0, 0 }, "out of memory");
		return;
	}
	for (struct conf_block *b = l->vip; b != NULL; b = b->next) {
		struct set_instance *in = &s->instance[s->n_instances++];
		const char *why = svip_name_fault(b->title);

		*in = common;
		in->address = s->address + n_addresses;
		if (why != NULL)
			conf_fault(l, b->at, "\"%s\" %s", b->title, why);
		snprintf(in->name, sizeof(in->name), "%s", b->title);
		in->id = crypto_id64(in->name);
		take(l, b, in);
		in->max_loss_default = conf_get(b, "max-data-loss") == NULL &&
		                       conf_get(&l->global, "max-data-loss") == NULL;
		conf_secrets_read_vip(l, b, in);
		n_addresses += in->n_addresses;
		/* By default use this node's own address, where Redis must listen anyway. */
		if (in->redis.name[0] == '\0' && s->self >= 0)
			snprintf(in->redis.name, sizeof(in->redis.name), "%s",
			    svip_addr_shown(&s->node[s->self]));
		if (in->announce.name[0] != '\0' && in->announce.port == 0)
			in->announce.port = in->redis.port;
	}
}

/* ---- from file to settings ---- */

/* Turns the parsed blocks into settings. The order matters: later steps use earlier results. */
static void
read_settings(struct conf_loader *l)
{
	const struct conf_file *f = &l->file[0];
	struct settings *s = l->set;
	struct conf_header version; /* from the file's first line */
	char *words = version.absent;

	conf_header_read(f->text, f->size, &version);
	s->serial = version.serial;
	s->edited = version.edited;
	for (char *w; (w = strsep(&words, " ")) != NULL && s->n_absent < SVIP_NODES_MAX;)
		s->n_absent += svip_addr_parse(w, &s->absent[s->n_absent]);
	snprintf(s->file, sizeof(s->file), "%s", f->name);
	take(l, &l->global, s);
	take(l, &l->arp, s);
	take(l, &l->tls, s);
	s->cluster_id = crypto_id64(s->cluster);
	conf_settings_check(l);
	conf_users_read(l);
	conf_secrets_read(l);
	conf_nodes_check(l);
	read_vips(l);
	conf_iface_check(l);
	conf_check(l);
	if (l->report->n_faults > 0)
		return;
	conf_settings_sort(s);
	if (!conf_digests(s))
		conf_fault(l, (struct conf_at){ NULL, 0, 0 }, "out of memory");
}

static void
free_block(struct conf_block *b)
{
	for (int i = 0; i < CONF_KEYS_MAX; i++)
		free(b->entry[i].value);
}

static bool
needs_restart(const char *name)
{
	int n, key = conf_key_find(name, CONF_GLOBAL);

	return key != -1 && conf_keys(&n)[key].restart;
}

static void
keep_warnings(struct settings *s, const struct conf_report *report)
{
	for (const struct conf_message *m = report->message; m < report->message + report->n; m++) {
		if (m->kind != CONF_WARNING || s->n_warnings++ >= SET_WARNINGS_MAX)
			continue;
		text_fit(s->warning[s->n_warnings - 1], SET_WARNING_MAX, conf_message_text(m));
		s->warning_needs_restart[s->n_warnings - 1] = needs_restart(m->key);
	}
}

static struct settings *
load(const char *file, const int *draft, const struct conf_host *host, struct conf_report *report)
{
	struct conf_loader l = {
		.report = report,
		.host = host,
		.draft = draft,
		.global = { .where = CONF_GLOBAL, .title = "" },
		.arp = { .where = CONF_ARP, .title = "" },
		.tls = { .where = CONF_TLS, .title = "" },
		.set = calloc(1, sizeof(*l.set)),
	};

	/* Leave the messages alone, so that their memory pages stay unallocated. */
	report->n = report->n_faults = report->n_left_out = report->n_included = 0;
	report->denied = false;
	if (l.set == NULL)
		conf_fault(&l, (struct conf_at){ NULL, 0, 0 }, "out of memory");
	else
		conf_file_add(&l, file, (struct conf_at){ NULL, 0, 0 });
	/* An included file comes after those named before it. */
	for (int i = 0; i < l.n_files && !conf_report_full(report); i++) {
		conf_parse(&l, i);
		conf_file_includes(&l);
	}
	for (int i = 1; i < l.n_files; i++)
		memcpy(report->included[report->n_included++], l.file[i].name, SET_PATH_MAX);
	if (l.n_files > 0 && !conf_report_full(report))
		read_settings(&l);
	free_block(&l.global);
	free_block(&l.arp);
	free_block(&l.tls);
	for (struct conf_block *b = l.vip, *next; b != NULL; b = next) {
		next = b->next;
		free_block(b);
		free(b);
	}
	for (int i = 0; i < l.n_files; i++)
		free(l.file[i].text);
	if (report->n_faults > 0) {
		settings_free(l.set);
		return NULL;
	}
	keep_warnings(l.set, report);
	return l.set;
}

struct settings *
conf_load(const char *file, const struct conf_host *host, struct conf_report *report)
{
	return load(file, NULL, host, report);
}

struct settings *
conf_load_draft(const char *file, int fd, struct conf_report *report)
{
	return load(file, &fd, NULL, report);
}

void
conf_instances_free(struct settings *s)
{
	for (int i = 0; s->instance != NULL && i < s->n_instances; i++)
		sodium_memzero(&s->instance[i].redis_auth, sizeof(s->instance[i].redis_auth));
	free(s->instance);
	free(s->address);
	s->instance = NULL;
	s->address = NULL;
	s->n_instances = 0;
}

void
settings_free(struct settings *s)
{
	if (s == NULL)
		return;
	conf_instances_free(s);
	tls_free(s->tls.files);
	sodium_memzero(s, sizeof(*s));
	free(s);
}

void
settings_instances(
    struct set_instance *to, struct svip_addr *address, const struct set_instance *from, int n)
{
	for (int i = 0; i < n; i++) {
		/*
		 * Set the pointer in a local copy, because `to` may be memory that another process
		 * can write (ipc/ipc.h).
		 */
		struct set_instance in = from[i];

		in.address = memcpy(address, in.address, (size_t)in.n_addresses * sizeof(*address));
		address += in.n_addresses;
		to[i] = in;
		sodium_memzero(&in.redis_auth, sizeof(in.redis_auth));
	}
}

/* ---- output for users ---- */

void
conf_summary(const struct settings *s, FILE *to)
{
	static const char *const unless[] = {
		[SET_LOSS_RELEASE] = "",
		[SET_LOSS_HOLD] = " only if a Sentinel contradicts it",
		[SET_LOSS_CONSENT] = ", unless all other nodes consent",
	};
	const struct set_instance *in = &s->instance[0];
	svip_ms wait = conf_wait_ms(s);
	int majority = s->n_sentinels / 2 + 1, n = 0;

	for (int i = 0; i < s->n_instances; i++)
		n += s->instance[i].n_addresses;
	fprintf(to, "cluster:    %s, %d node%s; this host is %s\n", s->cluster, s->n_nodes,
	    s->n_nodes == 1 ? "" : "s",
	    s->self >= 0 ? text_addr(&s->node[s->self]) : "not one of them");
	if (s->n_instances == 1)
		fprintf(to, "VIP:        %s: %s/%d%s on %s\n", in->name, text_addr(&in->address[0]),
		    in->address[0].prefix, n > 1 ? text_of(" and %d more", n - 1) : "",
		    in->interface);
	else
		fprintf(to, "VIPs:       %d instances with %d addresses\n", s->n_instances, n);
	fprintf(to, "Sentinels:  %d, a majority is %d; polled every %s\n", s->n_sentinels, majority,
	    conf_duration_text(s->poll_ms));
	fprintf(to, "no quorum:  the VIP is released within %s%s\n",
	    conf_duration_text(s->lease_ms), unless[s->on_quorum_loss]);
	if (s->n_nodes > 1)
		fprintf(to, "failover:   %s\n",
		    s->auto_failover ? "requested by svipd within seconds (auto-failover is on)"
		                     : "after Sentinel's timeout (auto-failover is off)");
	fprintf(to, "dead host:  the next holder waits at most %lld.%lld s for its lease to end\n",
	    (long long)(wait / 1000), (long long)(wait % 1000 / 100));
	fprintf(to, "heartbeats: every %s by %s\n", conf_duration_text(s->heartbeat_ms),
	    !s->multicast ? "unicast"
	    : s->unicast  ? "multicast and unicast"
	                  : "multicast");
	if (s->observe)
		fputs("dry run:    no address is changed\n", to);
}
