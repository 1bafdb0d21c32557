/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads the options --vip of `setup` and `config generate`, and gives each address to its master.
 * Must refuse any machine's own address, but not a VIP that keepalived still manages.
 */
#include "setup_in.h"

#include <err.h>
#include <string.h>

#include "svipctl/probe/address_use.h"
#include "svipctl/probe/interfaces.h"
#include "util/host_address.h"
#include "util/text.h"

static void __attribute__((noreturn)) refuse_address(const struct generate_vip *v, const char *why)
{
	generate_fail(text_of("--vip %s", v->text),
	    text_of("%s; give each master an unused address of its own", why));
}

/* ---- the options ---- */

static void
parse_vip(struct generate_vip *v, const char *option)
{
	const char *equals = strchr(option, '='), *why;

	v->text = equals != NULL ? equals + 1 : option;
	if (equals != NULL)
		snprintf(v->master, sizeof(v->master), "%.*s", (int)(equals - option), option);
	if (equals == option || !svip_addr_parse(v->text, &v->addr))
		generate_fail(text_of("--vip \"%s\"", option),
		    "is not an IP address: write one address without a port or brackets, as in --vip 10.0.0.50 or --vip mymaster=fd00::50");
	why = host_address_check_vip(&v->addr);
	if (why != NULL)
		refuse_address(v, why);
}

void
setup_vips_parse(struct setup_vips *all, const struct given *g)
{
	all->n = g->n_vips;
	all->allows_used = g->allow_used_address;
	for (int i = 0; i < all->n; i++) {
		parse_vip(&all->vip[i], g->vip[i]);
		for (int k = 0; k < i; k++) {
			if (svip_addr_same(&all->vip[k].addr, &all->vip[i].addr))
				refuse_address(
				    &all->vip[i], text_of("is given twice, as %s and as %s",
				                      g->vip[k], g->vip[i]));
		}
	}
}

/* ---- the masters ---- */

static const char *
list_masters(const struct generate_masters *masters)
{
	static char list[TEXT_MAX / 2];
	const char *text = "";

	for (size_t i = 0; i < masters->n; i++)
		text = text_of(
		    "%s%s%s", text, i > 0 ? ", " : "", conn_field(masters->master[i], "name"));
	text_fit(list, sizeof(list), text);
	return list;
}

/* Checks the name in an option, or fills in that of the only master. */
static void
find_master(struct generate_vip *v, const struct generate_masters *masters)
{
	const char *names;

	if (v->master[0] == '\0' && masters->n == 1)
		text_fit(v->master, sizeof(v->master), conn_field(masters->master[0], "name"));
	for (size_t i = 0; i < masters->n; i++) {
		if (strcmp(v->master, conn_field(masters->master[i], "name")) == 0)
			return;
	}
	names = list_masters(masters);
	if (v->master[0] == '\0')
		generate_fail(text_of("--vip %s", v->text),
		    text_of(
		        "Sentinel monitors several masters, so write --vip NAME=%s, with one of these names: %s",
		        v->text, names));
	generate_fail(text_of("--vip %s=%s", v->master, v->text),
	    text_of(
	        "Sentinel has no master \"%s\" that svipd could follow, so use one of these names: %s",
	        v->master, names));
}

void
setup_vips_assign(struct setup_vips *all, struct generate_masters *masters)
{
	size_t kept = 0;

	for (int k = 0; k < all->n; k++)
		find_master(&all->vip[k], masters);
	for (size_t i = 0; i < masters->n; i++) {
		const char *name = conn_field(masters->master[i], "name");
		int n = 0;

		for (int k = 0; k < all->n; k++)
			n += strcmp(all->vip[k].master, name) == 0;
		if (n > SVIP_ADDRESSES_MAX)
			generate_fail(name, text_of("has %d addresses: give a master at most %d", n,
			                        SVIP_ADDRESSES_MAX));
		if (n > 0)
			masters->master[kept++] = masters->master[i];
		else
			all->left_out.master[all->left_out.n++] = masters->master[i];
	}
	masters->n = kept;
}

/* ---- the hosts ---- */

/* Sentinel never forgets a server, even one that it has only seen through the present VIP. */
static void __attribute__((noreturn))
refuse_known_address(const struct generate_vip *v, const char *because)
{
	generate_fail(text_of("--vip %s", v->text),
	    text_of(
	        "is a host's own address, because %s; give each master an unused address of its own. If that host is gone, or this is your present VIP, " GENERATE_FORGET
	        ", and run the command again",
	        because));
}

/* A reset would not help, because it keeps the address of the master. */
static void
refuse_address_of_master(const struct generate_vip *v, const struct generate_found *f,
    const struct generate_masters *masters)
{
	for (size_t i = 0; i < masters->n; i++) {
		if (!generate_runs_at(f, masters->master[i], &v->addr))
			continue;
		generate_fail(text_of("--vip %s", v->text),
		    text_of(
		        "is a host's own address, because Sentinel monitors the master %s there; give each master an unused address of its own. If it is only a second address of that host, or your present VIP, the Sentinels and replicas must stop using it: follow \"Point the Sentinels at the master\" in RUNBOOK.md, with the host's main address, and run the command again",
		        conn_field(masters->master[i], "name")));
	}
}

static bool
has_redis_at(const struct generate_found *f, const struct svip_addr *a)
{
	for (int i = 0; i < f->n_readers; i++) {
		if (svip_addr_same(a, &f->reader[i].addr))
			return true;
	}
	return svip_addr_find(a, f->node, f->n_nodes) != -1;
}

static uint8_t
count_prefix_bits(const struct svip_addr *mask)
{
	int bits = 0;

	for (size_t i = 0; i < svip_addr_len(mask); i++)
		bits += __builtin_popcount(mask->bytes[i]);
	return (uint8_t)bits;
}

/* If several interfaces are in the subnet, the one with the node's address wins. */
static void
note_interface(struct generate_vip *v, const struct generate_found *f, const char *interface)
{
	if (f->own == -1 || strcmp(v->interface, f->interface) == 0)
		return;
	snprintf(v->interface, sizeof(v->interface), "%s", interface);
	generate_check_interface(v->interface);
}

/*
 * Checks an address against the subnets of this host. The host's only address in a subnet is its
 * own. A second one there, or one without a subnet (/32), may be the VIP of another program.
 */
static void
check_subnets(struct generate_vip *v, const struct generate_found *f)
{
	const struct interfaces *all = interfaces_get();
	const char *interface = NULL;
	bool has_another = false;

	for (int i = 0; i < all->n_addresses; i++) {
		const struct interface_address *own = &all->address[i];
		struct svip_addr in_subnet = v->addr;

		if (!svip_addr_beside(&v->addr, &own->addr, &own->mask))
			continue;
		in_subnet.prefix = count_prefix_bits(&own->mask);
		if (in_subnet.prefix > 0 && host_address_check_vip(&in_subnet) != NULL)
			refuse_address(v, host_address_check_vip(&in_subnet));
		if (!svip_addr_same(&v->addr, &own->addr)) {
			has_another = true;
			note_interface(v, f, own->interface);
		} else if (in_subnet.prefix < 8 * svip_addr_len(&own->addr)) {
			interface = own->interface;
		}
	}
	if (interface != NULL && !has_another)
		generate_fail(text_of("--vip %s", v->text),
		    text_of(
		        "is this host's own address on %s: choose an unused one; if it is the VIP of another program, run setup on a host that does not have it",
		        interface));
}

static void
refuse_used_addresses(const struct setup_vips *all, const struct generate_found *f)
{
	static struct address_use use[GIVEN_VIPS_MAX];
	const char *refusal;

	for (int i = 0; i < all->n; i++) {
		const struct generate_vip *v = &all->vip[i];
		const char *interface = generate_choose_interface(f, all->vip, all->n, v->master);

		use[i].addr = v->addr;
		text_fit(use[i].interface, sizeof(use[i].interface),
		    v->interface[0] != '\0' ? v->interface : interface ?: "");
	}
	refusal = address_use_find_refusal(use, all->n, f->node, f->n_nodes);
	if (refusal != NULL)
		errx(FAILED, "%s", refusal);
}

void
setup_vips_check(struct setup_vips *all, const struct generate_found *f)
{
	for (struct generate_vip *v = all->vip; v < all->vip + all->n; v++) {
		refuse_address_of_master(v, f, &f->masters);
		refuse_address_of_master(v, f, &all->left_out);
		if (has_redis_at(f, &v->addr))
			refuse_known_address(v, "Sentinel knows a Redis there");
		if (generate_has_sentinel_at(f, &v->addr))
			refuse_known_address(v, "a Sentinel has it");
		check_subnets(v, f);
	}
	if (!all->allows_used)
		refuse_used_addresses(all, f);
}
