/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Bytes from a Sentinel or a Redis: hiredis' reader behind its limits, then everything that reads a
 * reply. The first byte says in pieces of which size the bytes come.
 */
#include <string.h>

#include "fuzz.h"
#include "wire/config_reply.h"
#include "wire/hiredis_codec.h"
#include "wire/readiness_reply.h"
#include "wire/replication_reply.h"
#include "wire/resp_frame.h"
#include "wire/resp_reader.h"
#include "wire/sentinel_reply.h"

static void
check_text(const char *text, size_t size)
{
	MUST(memchr(text, '\0', size) != NULL);
	for (const char *p = text; *p != '\0'; p++)
		MUST(*p >= ' ' && *p <= '~');
}

static void
check_host(const struct svip_host *h)
{
	char text[SVIP_TEXT_MAX];
	struct svip_host again;

	MUST(h->port != 0);
	MUST(h->name[0] != '\0' && memchr(h->name, '\0', sizeof(h->name)) != NULL);
	svip_host_text(h, text);
	for (const char *p = text; *p != '\0'; p++)
		MUST(*p > ' ' && *p <= '~');
	MUST(svip_host_parse(text, 1, &again) && svip_host_same(&again, h));
}

static void
check_master(const struct redisReply *r)
{
	struct sentinel_master m;

	(void)sentinel_reply_promoted(r);
	if (sentinel_reply_master(r, &m) != REPLY_FINE)
		return;
	check_host(&m.host);
	MUST(m.epoch <= INT64_MAX);
}

static void
check_sentinels(const struct redisReply *r)
{
	struct sentinel_other other[REPLY_SENTINELS_MAX];
	int n;

	sentinel_reply_sentinels(r, other, &n);
	MUST(n >= 0 && n <= REPLY_SENTINELS_MAX);
	for (int i = 0; i < n; i++)
		check_host(&other[i].host);
}

static void
check_message(const struct redisReply *r)
{
	struct sentinel_message m;

	if (!sentinel_reply_message(r, &m))
		return;
	MUST(sentinel_reply_is_message(r));
	MUST(memchr(m.name, '\0', sizeof(m.name)) != NULL);
	if (m.news == NEWS_SWITCH)
		check_host(&m.to);
}

static void
check_setting(const struct redisReply *r)
{
	char text[8], version[8];
	int length = config_reply_text(r, text, sizeof(text)), number = config_reply_number(r);

	MUST(length >= SETTING_UNKNOWN && number >= SETTING_UNKNOWN);
	MUST(config_reply_text(r, NULL, 0) == length);
	MUST(!config_reply_field(r, "redis_version", version, sizeof(version)) ||
	     strlen(version) < sizeof(version));
	MUST(config_reply_modules_at_start(config_reply_modules(r), r) >= 0);
	MUST(config_reply_rewrites(r) >= -1);
	MUST(!config_reply_lacks_password(r, ""));
	if (length == SETTING_UNKNOWN) {
		MUST(number == SETTING_UNKNOWN);
		return;
	}
	MUST(r->type == REDIS_REPLY_ARRAY);
	check_text(text, sizeof(text));
	if (length < (int)sizeof(text))
		MUST(strlen(text) == (size_t)length && config_value_number(text) == number);
}

static void
check_users(const struct redisReply *r)
{
	char text[16];
	int length = readiness_reply_words(r, text, sizeof(text));

	if (length >= 0 && length < (int)sizeof(text)) {
		check_text(text, sizeof(text));
		MUST(strlen(text) == (size_t)length);
	}
}

static void
check_upstream(const struct reply_upstream *u)
{
	check_text(u->text, sizeof(u->text));
	MUST(u->id != 0 || !u->numeric);
}

/* Accepts none, so that all masters of the reply are checked. */
static bool
check_other_master(const struct replication_master *m)
{
	check_text(m->name, sizeof(m->name));
	check_host(&m->host);
	return false;
}

static void
check_info(const struct replication_info *info)
{
	MUST(info->offset <= INT64_MAX && info->n >= 0);
	check_text(info->run_id, sizeof(info->run_id));
	for (int i = 0; i < info->n && i < REPLICATION_MAX; i++) {
		check_host(&info->replica[i].host);
		MUST(info->replica[i].offset <= INT64_MAX);
	}
}

static void
check_server(const struct redisReply *r)
{
	struct reply_upstream upstream = sentinel_reply_upstream(r);
	struct replication_info info;
	struct readiness_writes writes;

	if (replication_reply_info(r, &info) == REPLY_FINE)
		check_info(&info);
	if (replication_reply_cached_master(r, &info) == REPLY_FINE)
		check_info(&info);
	readiness_reply_writes(r, &writes);
	check_text(writes.policy, sizeof(writes.policy));
	check_upstream(&upstream);
	if (replication_reply_loading(r) || replication_reply_aof(r) != AOF_UNKNOWN ||
	    replication_reply_lonely(r))
		MUST(r->type == REDIS_REPLY_STATUS || r->type == REDIS_REPLY_STRING);
	MUST(replication_reply_forbidden(r) || !readiness_reply_unknown_command(r));
	if (r != NULL && r->type == REDIS_REPLY_ERROR)
		MUST(reply_error_fault(r) != REPLY_FINE);
}

static void
check_replicas(const struct redisReply *r)
{
	struct replication_candidate candidate[REPLICATION_MAX];
	int n;

	if (replication_reply_candidates(r, candidate, &n) == REPLY_FINE) {
		MUST(n >= 0 && n <= RESP_ELEMENTS_MAX);
		for (int i = 0; i < n && i < REPLICATION_MAX; i++) {
			check_host(&candidate[i].host);
			check_upstream(&candidate[i].follows);
			MUST(candidate[i].priority >= 0);
		}
	}
	(void)readiness_reply_monitor(r, &(struct readiness_monitor){ 0 });
	(void)readiness_reply_voters(r, &(struct readiness_voters){ 0 });
	(void)replication_reply_sentinel(r, "mymaster", &(struct replication_sentinel){ 0 });
	MUST(!replication_reply_other_master(
	    r, 0, check_other_master, &(struct replication_master){ 0 }));
	if (replication_reply_hidden(r, &n) == REPLY_FINE)
		MUST(n >= 0 && n <= RESP_ELEMENTS_MAX);
	/* Only an error says that a failover runs, or that nobody can be promoted. */
	switch (replication_reply_verdict(r)) {
	case REPLICATION_IN_PROGRESS:
	case REPLICATION_NO_REPLICA:
		MUST(r->type == REDIS_REPLY_ERROR);
		return;
	case REPLICATION_YES:
		MUST(r->type == REDIS_REPLY_STATUS || r->type == REDIS_REPLY_STRING);
		return;
	case REPLICATION_NO:
		return;
	}
	MUST(false); /* there is no other verdict */
}

static void
check_reply(const struct redisReply *r)
{
	char text[REPLY_TEXT_MAX];
	struct svip_host host;
	bool master;

	check_master(r);
	check_sentinels(r);
	check_message(r);
	check_replicas(r);
	check_server(r);
	check_setting(r);
	check_users(r);
	if (sentinel_reply_addr(r, &host) == REPLY_FINE)
		check_host(&host);
	if (sentinel_reply_role(r, &master) != REPLY_FINE)
		MUST(!master);
	if (sentinel_reply_subscribed(r, "+switch-master"))
		MUST(!sentinel_reply_is_message(r));
	for (int fault = REPLY_FINE; fault < REPLY_FAULTS; fault++) {
		reply_text(r, (enum reply_fault)fault, text);
		check_text(text, sizeof(text));
	}
}

/* False: nothing more comes of this stream. */
static bool
read_replies(struct resp_reader *r)
{
	struct redisReply *reply = NULL;
	const char *why = NULL;

	for (;;) {
		switch (resp_reader_next(r, &reply, &why)) {
		case RESP_REPLY:
			check_reply(reply);
			if (config_reply_text(reply, NULL, 0) != SETTING_UNKNOWN)
				resp_reader_wipe(r, reply); /* as for masterauth */
			resp_free(reply);
			break;
		case RESP_MORE:
			return true;
		case RESP_TOO_LARGE:
		case RESP_PROTOCOL:
			MUST(why != NULL && why[0] != '\0');
			return false;
		}
	}
}

/* Replies end at the same places, however the stream is cut into pieces. */
static void
check_frames(const char *bytes, size_t len)
{
	struct resp_frame whole = { 0 }, bytewise = { 0 };

	for (size_t at = 0, n; at < len; at += n) {
		n = resp_frame_scan(&whole, bytes + at, len - at);
		MUST(n > 0 && n <= len - at);
		for (size_t i = 0; i < n; i++) {
			MUST(resp_frame_scan(&bytewise, bytes + at + i, 1) == 1);
			MUST((bytewise.values == 0) == (i == n - 1 && whole.values == 0));
		}
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	size_t piece, at = 1;
	struct resp_reader r;

	if (len == 0)
		return 0;
	piece = in[0] == 0 ? len : in[0];
	MUST(resp_reader_init(&r));
	r.discard = replication_reply_is_dead;
	check_reply(NULL);
	check_frames((const char *)in + 1, len - 1);
	while (at < len) {
		size_t n = len - at < piece ? len - at : piece;

		MUST(resp_reader_feed(&r, (const char *)in + at, n));
		at += n;
		if (!read_replies(&r))
			break;
	}
	resp_reader_fini(&r);
	return 0;
}
