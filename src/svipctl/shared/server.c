/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs in to a Redis or a Sentinel, and reads its replies. Must put no password into a message.
 */
#include "server.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"
#include "wire/config_reply.h"
#include "wire/replication_reply.h"

const char *
server_check_reply(const struct conn *c, const redisReply *reply)
{
	if (reply == NULL)
		return text_of("%s", c->why);
	return reply->type == REDIS_REPLY_ERROR ? text_of("it answers \"%.200s\"", reply->str)
	                                        : NULL;
}

const char *
server_connect(struct conn *c, const struct set_auth *auth, const struct svip_host *host)
{
	redisReply *reply;
	const char *why;

	conn_open(c, auth->tls, host);
	if (auth->password[0] == '\0')
		return c->failure == CONN_FINE ? NULL : text_of("%s", c->why);
	reply = conn_auth(c, auth->user[0] != '\0' ? auth->user : NULL, auth->password);
	why = server_check_reply(c, reply);
	freeReplyObject(reply);
	/* That error repeats the arguments, and so the password. */
	if (why != NULL && strstr(why, "unknown command") != NULL)
		return "it does not know the command AUTH";
	return why;
}

/* The longest value is a replica's line, which has its host name. */
enum { INFO_VALUE_MAX = 512 };

const char *
server_info_text(const redisReply *info, const char *name)
{
	char value[INFO_VALUE_MAX];

	return config_reply_field(info, name, value, sizeof(value)) ? text_of("%s", value) : "";
}

long long
server_info_number(const redisReply *info, const char *name)
{
	const char *text = server_info_text(info, name);

	return text[0] != '\0' ? strtoll(text, NULL, 10) : -1;
}

/* The server tests the permission before it rejects these arguments. */
const char *
server_check_permission(struct conn *c, const char *word)
{
	redisReply *reply = conn_command(c, "%s SET svipctl-tune dry run", word);
	bool may = reply != NULL && strncmp(reply->str ?: "", "NOPERM", strlen("NOPERM")) != 0;
	const char *why = may ? NULL : server_check_reply(c, reply);

	freeReplyObject(reply);
	return why;
}

const char *
server_get_setting(struct conn *c, const char *name, const char **value)
{
	redisReply *reply = conn_command(c, "CONFIG GET %s", name);
	const char *why = server_check_reply(c, reply);

	*value = NULL;
	if (why == NULL && reply->type == REDIS_REPLY_ARRAY && reply->elements == 2)
		*value = text_of("%s", reply->element[1]->str ?: "");
	freeReplyObject(reply);
	return why;
}

bool
server_info_is(const redisReply *info, const char *name, const char *value)
{
	return strcmp(server_info_text(info, name), value) == 0;
}

struct svip_host
server_info_master(const redisReply *reply)
{
	struct replication_info info;

	(void)replication_reply_info(reply, &info);
	return info.upstream;
}
