/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Adds the VIPs to a `bind` that names single addresses. Must keep those addresses in their order,
 * and never open Redis on a network where it does not listen yet.
 */
#include "tune_in.h"

#include <errno.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "net/listen_probe.h"
#include "svipctl/probe/interfaces.h"
#include "svipctl/redis_file.h"
#include "util/text.h"

#define BY_HAND "follow \"Add only the VIP to bind\" in COMPATIBILITY.md"
#define EFFECT "clients cannot connect to the VIP on this host"

/* ---- the words of a `bind` ---- */

/* Copies the next address, and returns false at the end. A minus sign makes it optional. */
static bool
read_address(const char **at, char word[PATH_MAX], bool *is_optional)
{
	(void)redis_file_read_word(at, word);
	*is_optional = word[0] == '-';
	if (*is_optional)
		memmove(word, word + 1, strlen(word));
	return word[0] != '\0';
}

static bool
is_host_name(const char *word)
{
	struct svip_addr addr;

	return strpbrk(word, ":*") == NULL && !svip_addr_parse(word, &addr);
}

/* For a name, Redis listens at its first IPv4 address (listenToPort() in server.c). */
static bool
resolve_address(const char *word, struct svip_addr *addr)
{
	struct addrinfo *all;
	bool found;

	if (!is_host_name(word))
		return svip_addr_parse(word, addr);
	if (getaddrinfo(word, NULL, &(struct addrinfo){ .ai_family = AF_INET }, &all) != 0)
		return false;
	found = svip_addr_from(all->ai_addr, addr);
	freeaddrinfo(all);
	return found;
}

/*
 * Returns true if this host has the address on that interface, in one subnet with `neighbour`. Any
 * interface will do if that is NULL.
 */
static bool
has_address(const char *interface, const struct svip_addr *addr, const struct svip_addr *neighbour)
{
	const struct interfaces *all = interfaces_get();

	for (int i = 0; i < all->n_addresses; i++) {
		const struct interface_address *own = &all->address[i];

		if (svip_addr_same(&own->addr, addr) &&
		    svip_addr_beside(neighbour, &own->addr, &own->mask) &&
		    (interface == NULL || strcmp(own->interface, interface) == 0))
			return true;
	}
	return false;
}

/* What a `bind` means for one VIP, from the least to the most. */
enum reach {
	REACH_OTHER_NETWORKS,
	REACH_SAME_NETWORK, /* it names an address in the VIP's subnet, on its interface */
	REACH_NAMED,
	REACH_ALL,
};

static enum reach
classify_address(const char *word, const struct set_instance *in, const struct svip_addr *vip)
{
	const struct svip_addr any = { .family = vip->family };
	struct svip_addr addr;

	if (strcmp(word, vip->family == 4 ? "*" : "::*") == 0)
		return REACH_ALL;
	if (!resolve_address(word, &addr) || addr.family != vip->family)
		return REACH_OTHER_NETWORKS;
	if (svip_addr_same(&addr, &any))
		return REACH_ALL;
	if (svip_addr_same(&addr, vip))
		return REACH_NAMED;
	return !svip_addr_loopback(&addr) && has_address(in->interface, &addr, vip)
	           ? REACH_SAME_NETWORK
	           : REACH_OTHER_NETWORKS;
}

static enum reach
classify_bind(const char *bind, const struct set_instance *in, const struct svip_addr *vip)
{
	enum reach best = REACH_OTHER_NETWORKS;
	char word[PATH_MAX];
	bool is_optional;

	/* Redis 6.2 shows an empty `bind` if it listens at all addresses. */
	if (bind[0] == '\0')
		return REACH_ALL;
	while (read_address(&bind, word, &is_optional)) {
		enum reach reach = classify_address(word, in, vip);

		best = reach > best ? reach : best;
	}
	return best;
}

/* Redis closes its sockets before it binds anew, and exits if it can restore none of them. */
static const char *
check_addresses_exist(const char *bind, const struct svip_addr *vip)
{
	const struct svip_addr any4 = { .family = 4 }, any6 = { .family = 6 };
	struct svip_addr addr;
	char word[PATH_MAX];
	bool is_optional;

	while (read_address(&bind, word, &is_optional)) {
		bool is_known = resolve_address(word, &addr);

		if (!is_known && is_host_name(word))
			return text_of("it names %s, which has no IPv4 address", word);
		/* The sysctl lets Redis bind any address of the VIP's family. */
		if (is_optional || !is_known || addr.family == vip->family)
			continue;
		if (!svip_addr_same(&addr, &any4) && !svip_addr_same(&addr, &any6) &&
		    !has_address(NULL, &addr, &addr))
			return text_of("it names %s, which this host no longer has", word);
	}
	return NULL;
}

/* ---- the sysctl ---- */

static const char *
write_sysctl(const char *path)
{
	FILE *file = fopen(path, "we");

	if (file != NULL)
		fputs("1\n", file);
	if (file != NULL && fclose(file) == 0)
		return NULL;
	return text_of("%s cannot be written: %s", path, strerror(errno));
}

/* Lets a standby's Redis listen at an address that the host lacks, now and after every boot. */
static bool
allow_nonlocal_bind(struct tune *t, int family)
{
	char name[32], path[64], file[64], line[64];
	struct tune_change change = { "the kernel", name, "0", "1",
		"Redis cannot listen at the VIP before this host has it",
		"any program may bind an address that this host does not have" };
	const char *why;

	snprintf(name, sizeof(name), "net.ipv%d.ip_nonlocal_bind", family);
	snprintf(path, sizeof(path), "/proc/sys/net/ipv%d/ip_nonlocal_bind", family);
	snprintf(file, sizeof(file), "/etc/sysctl.d/90-redis-vip-ipv%d.conf", family);
	snprintf(line, sizeof(line), "%s = 1", name);
	if (lines_read_number(path, "") != 1) {
		why = tune_file_check_writing(path);
		if (tune_begin(t, &change) && why == NULL)
			why = write_sysctl(path);
		if (!tune_end(t, why, "bind needs it, so set it from outside; " TUNE_AGAIN))
			return false;
	}
	change = (struct tune_change){ file, name, "not set", "1", "a reboot resets it", NULL };
	(void)tune_file_ensure_line(t, &change, line);
	return true;
}

/* ---- the running Redis, and its file ---- */

/* A `bind` before and after the change. */
struct bind {
	char from[TEXT_MAX], to[TEXT_MAX];
	bool is_deaf; /* it names a VIP, but Redis has started without the sysctl */
	bool has_vip; /* afterwards, it names one */
	const struct svip_addr
	    *taken; /* a VIP that it gets, but at which something listens; or NULL */
};

/*
 * The minus sign lets Redis start without the sysctl. The VIP comes last, because Redis 6.2
 * connects to its master from the first address.
 */
static void
add_vip(struct tune *t, struct tune_server *s, struct bind *b, const struct set_instance *in,
    const struct svip_addr *vip)
{
	enum reach reach = classify_bind(b->from, in, vip);
	const char *why;

	if (reach == REACH_ALL)
		return;
	if (s->pid == 0)
		why = "it names single addresses, and the sysctl for the VIP is out of reach";
	else
		why = check_addresses_exist(b->from, vip);
	if (why == NULL && reach == REACH_OTHER_NETWORKS)
		why = text_of(
		    "it has no address of %s in the subnet of %s, so adding that would open Redis to another network",
		    in->interface, text_addr(vip));
	if (why != NULL) {
		if (s->pid != 0 || reach != REACH_NAMED)
			tune_leave(t, s->name, "bind", why, BY_HAND);
		return;
	}
	if (!allow_nonlocal_bind(t, vip->family))
		return;
	b->has_vip = true;
	if (reach == REACH_NAMED) {
		b->is_deaf |= listen_probe_at(vip, in->redis.port) == 0;
		return;
	}
	if (listen_probe_at(vip, in->redis.port) == 1)
		b->taken = vip;
	snprintf(b->to, sizeof(b->to), "%s", text_of("%s -%s", b->to, text_addr(vip)));
}

/* Clients of a proxy must not be able to go around it. */
static bool
serves_clients(const struct tune *t, const struct tune_server *s, const struct set_instance *in)
{
	uint16_t port = set_client_port(t->set, in);

	return svip_host_same(&in->redis, &s->instance->redis) &&
	       (port == 0 || port == in->redis.port);
}

static void
add_vips(struct tune *t, struct tune_server *s, struct bind *b, const char *bind)
{
	b->is_deaf = b->has_vip = false;
	b->taken = NULL;
	snprintf(b->from, sizeof(b->from), "%s", bind);
	snprintf(b->to, sizeof(b->to), "%s", bind);
	for (int i = 0; i < t->set->n_instances; i++) {
		const struct set_instance *in = &t->set->instance[i];

		for (int k = 0; k < in->n_addresses && serves_clients(t, s, in); k++)
			add_vip(t, s, b, in, &in->address[k]);
	}
}

/* Returns false if the running `bind` could not be read or changed. */
static bool
change_running_bind(struct tune *t, struct tune_server *s)
{
	static struct bind b;
	const char *value, *why = tune_server_get(s, "bind", &value);

	if (why != NULL) {
		tune_leave(t, s->name, "bind", why, "correct that; " TUNE_AGAIN);
		return false;
	}
	add_vips(t, s, &b, value ?: "");
	if (strcmp(b.from, b.to) == 0 && !b.is_deaf)
		return true;
	if (b.taken != NULL) {
		tune_leave(t, s->name, "bind",
		    text_of("another program listens at port %u of %s", s->instance->redis.port,
		        text_addr(b.taken)),
		    "find it with «ss -ltnp», and stop it; " TUNE_AGAIN);
		return false;
	}
	if (!tune_server_may_set(t, s, "bind"))
		return false;
	if (tune_begin(t, &(struct tune_change){ s->name, "bind", b.from, b.to, EFFECT, NULL }))
		why = tune_server_set(s, "bind", b.to);
	return tune_end(t, why, BY_HAND);
}

static bool
save_bind(struct tune *t, struct tune_server *s, const struct bind *b)
{
	const char *why = NULL;

	if (!tune_save_is_possible(t, s, "bind"))
		return false;
	if (tune_begin(t, &(struct tune_change){ s->file, "bind", b->from, b->to,
	                      "after a restart of Redis, " EFFECT, NULL }))
		why = tune_save_setting(s, "bind", b->to);
	return tune_end(t, why, "correct that; " TUNE_AGAIN);
}

/* Another line in the main file would not last, so the overriding one itself needs the VIPs. */
static bool
check_override(struct tune *t, struct tune_server *s, const struct next_start_setting *saved)
{
	static struct bind b;

	add_vips(t, s, &b, saved->line.override);
	if (strcmp(b.from, b.to) == 0)
		return true;
	tune_save_leave_overridden(t, s, "bind", saved, b.to);
	return false;
}

/* The file's own line is extended, because it may be an edit that Redis has not loaded yet. */
static void
change_saved_bind(struct tune *t, struct tune_server *s)
{
	static struct next_start_setting saved;
	static struct bind b;

	if (tune_save_find(s, "bind", NULL, &saved) != NULL)
		return;
	if (saved.line.is_overridden && !check_override(t, s, &saved))
		return;
	add_vips(t, s, &b, saved.line.value);
	if (b.has_vip && (strcmp(b.from, b.to) == 0 || save_bind(t, s, &b)))
		tune_need_line(t, s, "bind", b.to);
}

void
tune_bind(struct tune *t, struct tune_server *s)
{
	if (change_running_bind(t, s) && s->file[0] != '\0')
		change_saved_bind(t, s);
}
