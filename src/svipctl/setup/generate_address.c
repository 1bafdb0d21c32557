/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the address by which the other Sentinels know the queried one. The address on the command
 * line must not be trusted: a VIP, a proxy or a DNS name may lead to another Sentinel later.
 */
#include "generate_in.h"

#include <stdlib.h>
#include <string.h>

/* Returns a Sentinel's reply to SENTINEL MYID, to be freed, or NULL if it gives none. */
static redisReply *
ask_id(struct generate_conn *c)
{
	redisReply *r = generate_command(c, "SENTINEL MYID");

	if (r != NULL && r->type == REDIS_REPLY_STRING)
		return r;
	freeReplyObject(r);
	return NULL;
}

/* Connects and logs in. A failure shows in the reply to the first command. */
static void
open_sentinel(
    struct generate_conn *c, const struct generate_access *access, const struct svip_host *host)
{
	struct generate_tls tls = access->tls;
	char names[GENERATE_NAMES_MAX][SVIP_HOST_MAX];

	/* The server-name is not settled yet. A password goes only to a name that is confirmed. */
	if (tls.ca_file != NULL && tls.name == NULL && access->password == NULL &&
	    generate_certificate_names(&tls, host, names) > 0)
		tls.name = names[0] + (names[0][0] == '*');
	generate_open(c, &tls, host);
	if (access->password != NULL)
		freeReplyObject(generate_auth(c, access->user, access->password));
}

/* Asks `other` where it reaches the Sentinel with this id. Returns false if it does not say. */
static bool
ask_address(const struct generate_access *access, const struct svip_host *other,
    const struct generate_masters *masters, const char *id, struct svip_host *address)
{
	struct generate_conn c;
	bool found = false;

	open_sentinel(&c, access, other);
	for (size_t m = 0; m < masters->n && !found; m++) {
		redisReply *r = generate_command(
		    &c, "SENTINEL SENTINELS %s", conn_field(masters->master[m], "name"));

		for (size_t i = 0; r != NULL && i < r->elements && !found; i++) {
			const redisReply *one = r->element[i];

			found = strcmp(conn_field(one, "runid"), id) == 0 &&
			        svip_host_parse(conn_field(one, "ip"),
			            (uint16_t)atoi(conn_field(one, "port")), address);
		}
		freeReplyObject(r);
	}
	generate_close(&c);
	return found;
}

/* A Sentinel may announce an address at which it does not answer. */
static bool
answers_at(const struct generate_access *access, const char *id, const struct svip_host *address)
{
	struct generate_conn c;
	redisReply *r;
	bool same;

	open_sentinel(&c, access, address);
	r = ask_id(&c);
	same = r != NULL && strcmp(r->str, id) == 0;
	freeReplyObject(r);
	generate_close(&c);
	return same;
}

bool
generate_address_find(struct generate_conn *sentinel, const struct generate_access *access,
    const struct generate_masters *masters, const struct svip_host *others, int n,
    struct svip_host *address)
{
	redisReply *id = ask_id(sentinel);
	bool found = false;

	for (int i = 0; id != NULL && i < n && !found; i++)
		found = ask_address(access, &others[i], masters, id->str, address);
	found = found && !svip_host_loopback(address) && answers_at(access, id->str, address);
	freeReplyObject(id);
	return found;
}
