/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The two steps: the first only adds the new password, and the second removes all others. Each
 * phase must be saved on every server before the next begins.
 */
#include "password_in.h"

#include <stdlib.h>
#include <unistd.h>

#include "os/clock.h"
#include "util/text.h"

/* How long and how often the logins are watched, after the clients have been disconnected. */
enum { WATCH_MS = 4000, LOOK_MS = 200 };

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static void __attribute__((noreturn))
fail_as_changed(struct password *p, const struct password_server *s)
{
	password_fail(
	    p, text_of("somebody else has changed the passwords of %s meanwhile", s->name));
}

/* ---- accepting the new password ---- */

/* Returns true if every node that is present has a Redis of this master at its own address. */
static bool
are_nodes_known(const struct password *p, const struct set_instance *master)
{
	for (const struct svip_addr *node = p->set->node; node < p->set->node + p->set->n_nodes;
	     node++) {
		bool is_known = node == &p->set->node[p->set->self] ||
		                password_scope_is_absent(p, text_addr(node));

		PASSWORD_EACH(s, p)
			is_known |= s->master == master && svip_addr_same(&s->address, node);
		if (!is_known)
			return false;
	}
	return true;
}

static bool
is_at_node_address(const struct password *p, const struct password_server *s)
{
	return svip_addr_find(&s->address, p->set->node, p->set->n_nodes) != -1;
}

/*
 * A rewrite can leave a Redis unable to start. So the first step leaves another node's Redis to
 * that node, which checks its files. A Sentinel rewrites its file all the time anyway.
 */
bool
password_steps_would_save(const struct password *p, const struct password_server *s)
{
	if (p->given->finish || s->master == NULL || s->is_local)
		return true;
	return !is_at_node_address(p, s) && are_nodes_known(p, s->master);
}

/* If the nodes have other addresses than their servers, this Redis may belong to no node. */
bool
password_steps_would_save_last(const struct password *p, const struct password_server *s)
{
	return !password_steps_would_save(p, s) && !is_at_node_address(p, s);
}

static void
save_all(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (password_steps_would_save(p, s))
			password_server_save(p, s);
	}
}

/*
 * The first saving shows that all can save, before any password changes. A server without a
 * password accepts the new one already, and adding it would make that server demand it.
 */
static void
accept_new(struct password *p)
{
	p->progress = PASSWORD_SAVING;
	save_all(p);
	p->progress = PASSWORD_CHANGING;
	PASSWORD_EACH(s, p) {
		if (password_server_changes(p, s) && !s->is_open)
			(void)password_server_ask(p, s, "ACL SETUSER default #%s", p->hash);
	}
	save_all(p);
}

static bool
has_new(struct password *p, struct password_server *s)
{
	const redisReply *hashes = password_server_list_hashes(p, s);

	for (size_t i = 0; i < hashes->elements; i++) {
		if (strcmp(hashes->element[i]->str ?: "", p->hash) == 0)
			return true;
	}
	return hashes->elements == 0;
}

/* A --finish on another node may have removed it, and this node's svipd would be locked out. */
static void
check_all_accept_new(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (password_server_changes(p, s) && !has_new(p, s))
			fail_as_changed(p, s);
	}
}

void
password_steps_add(struct password *p)
{
	accept_new(p);
	check_all_accept_new(p);
	password_node_write_files(p);
	password_node_reload(p);
	check_all_accept_new(p);
	password_node_compare(p);
	PASSWORD_EACH(s, p) {
		if (json_array_size(p->waiting) == 0 && password_steps_would_save_last(p, s))
			password_server_save(p, s);
	}
}

/* ---- using it ---- */

/*
 * Each login names its user first. A server without a password accepts only such a login, and an
 * ACL user that this host could not see must not be given the wrong password.
 */
static void
use_on_redis(struct password *p, struct password_server *s)
{
	(void)password_server_ask(p, s, "CONFIG SET masteruser default");
	password_server_send_new(p, s, WORDS("CONFIG", "SET", "masterauth"));
}

static void
use_on_sentinel(struct password *p, struct password_server *s)
{
	for (int i = 0; i < p->set->n_instances; i++) {
		const struct set_instance *in = &p->set->instance[i];

		if (password_scope_has_master(p, in) && password_server_monitors(s, in->name))
			password_server_send_new(p, s,
			    WORDS(
			        "SENTINEL", "SET", in->name, "auth-user", "default", "auth-pass"));
	}
	if (!password_scope_has_sentinels(p))
		return;
	(void)password_server_ask(p, s, "SENTINEL CONFIG SET sentinel-user default");
	password_server_send_new(p, s, WORDS("SENTINEL", "CONFIG", "SET", "sentinel-pass"));
}

static void
use_new(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (s->master != NULL)
			use_on_redis(p, s);
		else
			use_on_sentinel(p, s);
		password_server_save(p, s);
	}
}

/* Setting requirepass to the value that it has does nothing, so the user is reset, too. */
static void
remove_others(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (!password_server_changes(p, s))
			continue;
		if (s->master != NULL)
			password_server_send_new(p, s, WORDS("CONFIG", "SET", "requirepass"));
		(void)password_server_ask(p, s, "ACL SETUSER default resetpass #%s", p->hash);
		password_server_save(p, s);
	}
}

/* ---- the proof ---- */

/* An open connection stays logged in. The replicas' links are of another type, and stay open. */
static void
disconnect_clients(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (!password_server_changes(p, s))
			continue;
		(void)password_server_ask(p, s, "CLIENT KILL USER default TYPE normal");
		(void)password_server_ask(p, s, "CLIENT KILL USER default TYPE pubsub");
	}
}

/* Returns the address in the client-info of ACL LOG, without its port. */
static const char *
name_client(const char *info)
{
	const char *address = strstr(info, " addr=");
	const char *end;

	if (address == NULL)
		return "an unknown client";
	address += strlen(" addr=");
	end = memrchr(address, ':', strcspn(address, " ")) ?: address;
	return markup_escape(text_of("%.*s", (int)(end - address), address));
}

/* strtod(3) would expect the decimal point of the operator's locale. */
static svip_ms
parse_ms(const char *seconds)
{
	char *fraction;
	svip_ms ms = 1000 * strtoll(seconds, &fraction, 10);

	if (*fraction == '.')
		ms += strtol(text_of("%.3s", text_of("%s00", fraction + 1)), NULL, 10);
	return ms;
}

/* One entry stands for all failed logins of a user, and names only the latest client. */
static void
read_failed_logins(struct password *p, struct password_server *s, svip_ms since)
{
	svip_ms age_ms = clock_ms() - since;
	const redisReply *log = password_server_ask(p, s, "ACL LOG");

	for (size_t i = 0; i < log->elements; i++) {
		const redisReply *entry = log->element[i];

		if (strcmp(conn_field(entry, "reason"), "auth") == 0 &&
		    strcmp(conn_field(entry, "username"), "default") == 0 &&
		    parse_ms(conn_field(entry, "age-seconds")) <= age_ms)
			password_note(p->rejected, name_client(conn_field(entry, "client-info")));
	}
}

/* A client that has never needed a password tries no login, and so is not in ACL LOG. */
static long long
count_anonymous(struct password *p)
{
	long long sum = 0;

	PASSWORD_EACH(s, p) {
		const char *field;

		if (s->master == NULL || !s->is_open)
			continue;
		field = server_info_text(
		    password_server_ask(p, s, "INFO errorstats"), "errorstat_NOAUTH");
		if (strncmp(field, "count=", strlen("count=")) == 0)
			sum += strtoll(field + strlen("count="), NULL, 10);
	}
	return sum;
}

static void
watch_logins(struct password *p)
{
	svip_ms since = clock_ms();
	long long before = count_anonymous(p);

	disconnect_clients(p);
	while (clock_ms() - since < WATCH_MS) {
		usleep(LOOK_MS * 1000);
		PASSWORD_EACH(s, p) {
			if (password_server_changes(p, s))
				read_failed_logins(p, s, since);
		}
	}
	p->anonymous = count_anonymous(p) - before;
}

static bool
has_only_new(struct password *p, struct password_server *s)
{
	const redisReply *hashes = password_server_list_hashes(p, s);

	if (hashes->elements != 1 || strcmp(hashes->element[0]->str ?: "", p->hash) != 0)
		return false;
	return strcmp(password_server_get(p, s, s->master != NULL ? "masterauth" : "sentinel-pass"),
	           p->secret) == 0;
}

static void
read_back(struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (password_server_changes(p, s) && !has_only_new(p, s))
			fail_as_changed(p, s);
	}
}

/* This node's file has the new password, but only a reload proves that its svipd has it. */
void
password_steps_finish(struct password *p)
{
	p->progress = PASSWORD_SAVING;
	password_node_reload(p);
	password_node_check_all(p);
	accept_new(p);
	use_new(p);
	remove_others(p);
	watch_logins(p);
	read_back(p);
	password_node_check_all(p);
}
