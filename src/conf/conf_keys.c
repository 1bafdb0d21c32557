/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The table of all keys: the blocks in which each is allowed, its valid values, where it is stored,
 * and its default. Also finds a key's values in a block.
 */
#include <string.h>

#include "conf_in.h"
#include "util/nearest.h"

#define SET(field) offsetof(struct settings, field)
#define VIP(field) offsetof(struct set_instance, field)

enum { ANYWHERE = CONF_GLOBAL | CONF_VIP };

static const char *const on_off[] = { "off", "on", "no", "yes", "false", "true", NULL };
static const char *const quorum[] = {
	[SET_LOSS_RELEASE] = "release",
	[SET_LOSS_HOLD] = "hold",
	[SET_LOSS_CONSENT] = "consent",
	NULL,
};
static const char *const take_at[] = { "majority", "promotion", NULL };
static const char *const conflict[] = { "defend", "yield-and-fault", NULL };
static const char *const fence_actions[] = { "drop", "reset", NULL };
static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };
static const char *const tls_with[] = { "both", "sentinel", "redis", NULL };
static const char *const fences[] = {
	[SET_FENCE_AUTO] = "auto",
	[SET_FENCE_NFTABLES] = "nftables",
	[SET_FENCE_REQUIRED] = "required",
	[SET_FENCE_LIFETIME] = "lifetime",
	NULL,
};

#define HOSTS "{ \"10.0.0.11\", \"10.0.0.12\", \"10.0.0.13\" }"

/*
 * Every key is described in doc/svipd.conf.5: a test checks that. A new key must be CONF_OWN, have
 * omit_default, or be a text that is empty by default. Otherwise it changes digest_all, and in the
 * middle of an upgrade all nodes report that their files differ.
 */
static const struct conf_key keys[] = {
	{ "cluster", CONF_GLOBAL, conf_name, .to = SET(cluster),
	    .example = "a unique name for the cluster, the same on all nodes", .restart = true },
	{ "sentinels", CONF_GLOBAL, conf_sentinel, .list = SVIP_SENTINELS_MAX,
	    .example = " sentinels = " HOSTS, .part = CONF_SAFETY },
	{ "nodes", CONF_GLOBAL, conf_node, .list = SVIP_NODES_MAX, .example = " nodes = " HOSTS,
	    .part = CONF_SAFETY },
	{ "key-file", CONF_GLOBAL, conf_path, .to = SET(key_file),
	    .example = " key-file = \"/etc/svipd/key\"  (create it with svipctl keygen)" },
	{ "lease", CONF_GLOBAL, conf_duration, .to = SET(lease_ms), "2s", 500, 60000,
	    .part = CONF_SAFETY },
	{ "poll", CONF_GLOBAL, conf_duration, .to = SET(poll_ms), NULL, 20, 60000 },
	{ "fence", CONF_GLOBAL, conf_word, .to = SET(fence), "auto", .words = fences,
	    .part = CONF_SAFETY, .restart = true },
	{ "fence-action", CONF_GLOBAL, conf_switch, .to = SET(fence_resets), "drop",
	    .words = fence_actions, .omit_default = true },
	{ "guard", CONF_GLOBAL, conf_duration, .to = SET(guard_ms), "60ms", 0, 60000,
	    .part = CONF_SAFETY },
	{ "clock-drift", CONF_GLOBAL, conf_drift, .to = SET(drift_ppm), "1%", .part = CONF_SAFETY },
	{ "on-quorum-loss", CONF_GLOBAL, conf_word, .to = SET(on_quorum_loss), "consent",
	    .words = quorum, .restart = true },
	{ "take-at", CONF_GLOBAL, conf_switch, .to = SET(take_at_promotion), "majority",
	    .words = take_at, .part = CONF_OWN },
	{ "on-conflict", ANYWHERE, conf_switch, .to = VIP(yield_on_conflict), "defend",
	    .words = conflict },
	{ "hold-writes", CONF_GLOBAL, conf_switch, .to = SET(hold_writes), "on", .words = on_off },
	{ "handover-on-stop", CONF_GLOBAL, conf_switch, .to = SET(handover_on_stop), "on",
	    .words = on_off },
	/*
	 * The default is longer than a supervisor needs to restart Redis, and short enough for a
	 * failover within 2.5 s.
	 */
	{ "expedite-failover", CONF_GLOBAL, conf_expedite, .to = SET(expedite_ms), "300ms", 100,
	    60000 },
	{ "auto-failover", CONF_GLOBAL, conf_switch, .to = SET(auto_failover), "on",
	    .words = on_off },
	{ "auto-failover-after", CONF_GLOBAL, conf_duration, .to = SET(auto_failover_after_ms),
	    "2s", 1000, 600000, .omit_default = true },
	{ "max-data-loss", ANYWHERE, conf_expedite, .to = VIP(max_loss_ms), NULL, 2000, 3600000 },
	{ "reset-connections", ANYWHERE, conf_switch, .to = VIP(reset_connections), "on",
	    .words = on_off },
	{ "observe", CONF_GLOBAL, conf_switch, .to = SET(observe), "off", .words = on_off,
	    .restart = true },
	/* client-check is in no digest, for the reason above. */
	{ "client-check", CONF_GLOBAL, conf_client_check, .to = 0, "on", 1, UINT16_MAX,
	    .words = on_off, .part = CONF_OWN },
	{ "client-check", CONF_VIP, conf_port, .to = VIP(client_port), NULL, 1, UINT16_MAX,
	    .part = CONF_OWN },
	{ "heartbeat", CONF_GLOBAL, conf_duration, .to = SET(heartbeat_ms), "500ms", 50, 10000,
	    .restart = true },
	{ "port", CONF_GLOBAL, conf_port, .to = SET(port), "8386", 1, UINT16_MAX, .restart = true },
	{ "multicast", CONF_GLOBAL, conf_group, .to = 0, "239.192.83.86:8386", .restart = true },
	{ "unicast", CONF_GLOBAL, conf_switch, .to = SET(unicast), "on", .words = on_off,
	    .restart = true },
	{ "ttl-min", CONF_GLOBAL, conf_number, .to = SET(ttl_min), "255", 1, 255, .restart = true },
	{ "sentinel-user", CONF_GLOBAL, conf_login, .to = SET(sentinel_auth.user) },
	{ "sentinel-password-file", CONF_GLOBAL, conf_path, .to = SET(sentinel_auth.file) },
	{ "redis-user", CONF_GLOBAL, conf_login, .to = SET(redis_auth.user) },
	{ "redis-password-file", CONF_GLOBAL, conf_path, .to = SET(redis_auth.file) },
	/*
	 * In vip blocks these two keys have rows of their own, so that a file that sets them only
	 * outside the blocks keeps its digest.
	 */
	{ "redis-user", CONF_VIP, conf_login, .to = VIP(redis_auth.user) },
	{ "redis-password-file", CONF_VIP, conf_path, .to = VIP(redis_auth.file) },
	{ "redis", ANYWHERE, conf_redis, .to = 0, "6379", 1, UINT16_MAX },
	/* The address by which Sentinel knows the local Redis; unrelated to ARP announcements. */
	{ "announce", ANYWHERE, conf_announce, .to = VIP(announce), .part = CONF_OWN },
	{ "notify", ANYWHERE, conf_script, .to = VIP(scripts.any) },
	{ "notify-master", ANYWHERE, conf_script, .to = VIP(scripts.master) },
	{ "notify-backup", ANYWHERE, conf_script, .to = VIP(scripts.backup) },
	{ "notify-fault", ANYWHERE, conf_script, .to = VIP(scripts.fault) },
	{ "notify-timeout", CONF_GLOBAL, conf_duration, .to = SET(script_timeout_ms), "30s", 1000,
	    600000 },
	{ "mover", ANYWHERE, conf_script, .to = VIP(mover) },
	{ "mover-timeout", CONF_GLOBAL, conf_duration, .to = SET(mover_timeout_ms), "30s", 1000,
	    600000, .omit_default = true },
	{ "mover-interval", CONF_GLOBAL, conf_duration, .to = SET(mover_interval_ms), "60s", 1000,
	    3600000, .omit_default = true },
	{ "track-script", ANYWHERE, conf_script, .to = VIP(track_script) },
	{ "track-interval", CONF_GLOBAL, conf_duration, .to = SET(track_interval_ms), "2s", 200,
	    3600000, .omit_default = true },
	{ "track-timeout", CONF_GLOBAL, conf_duration, .to = SET(track_timeout_ms), "5s", 1000,
	    600000, .omit_default = true },
	{ "track-fall", CONF_GLOBAL, conf_number, .to = SET(track_fall), "3", 2, 100,
	    .omit_default = true },
	{ "track-rise", CONF_GLOBAL, conf_number, .to = SET(track_rise), "3", 2, 100,
	    .omit_default = true },
	{ "script-user", CONF_GLOBAL, conf_name, .to = SET(script_user), .part = CONF_OWN,
	    .restart = true },
	{ "user", CONF_GLOBAL, conf_name, .to = SET(user), .part = CONF_OWN, .restart = true },
	{ "group", CONF_GLOBAL, conf_name, .to = SET(group_name), .part = CONF_OWN,
	    .restart = true },
	{ "log-level", CONF_GLOBAL, conf_word, .to = SET(log_level), "info", .words = levels },
	{ "metrics-listen", CONF_GLOBAL, conf_metrics, .to = SET(metrics), NULL, 1, UINT16_MAX,
	    .part = CONF_OWN },
	{ "state-directory", CONF_GLOBAL, conf_directory, .to = SET(state_directory),
	    .part = CONF_OWN, .restart = true },
	{ "include", CONF_GLOBAL, NULL, .list = CONF_FILES_MAX },
	{ "interface", CONF_VIP, conf_interface, .to = VIP(interface),
	    .example = " interface = \"eth0\"" },
	{ "address", CONF_VIP, conf_address, .list = SVIP_ADDRESSES_MAX,
	    .example = " address = { \"10.0.0.50\" }", .part = CONF_SAFETY },
	{ "fenced-port", CONF_VIP, conf_port, .to = VIP(fenced_port), NULL, 1, UINT16_MAX },
	{ "ports", CONF_VIP, conf_open_port, .to = VIP(ports), NULL, 1, UINT16_MAX,
	    .list = SET_PORTS_MAX, .part = CONF_OWN },
	{ "route", CONF_VIP, conf_route, .list = SVIP_ROUTES_MAX },
	/*
	 * The default times of gratuitous ARP span more than a second, because a neighbour's kernel
	 * ignores one that comes within a second of the last change to its ARP entry.
	 */
	{ "at", CONF_ARP, conf_step, .to = SET(arp),
	    "{ \"0s\", \"100ms\", \"300ms\", \"1100ms\", \"2200ms\", \"5s\", \"10s\" }",
	    .list = SET_ARP_STEPS_MAX },
	{ "refresh", CONF_ARP, conf_refresh, .to = SET(arp.refresh_ms), "60s", 0, 3600000 },
	{ "ca-file", CONF_TLS, conf_path, .to = SET(tls.ca_file),
	    .example = " ca-file = \"/etc/svipd/ca.crt\"" },
	{ "cert-file", CONF_TLS, conf_path, .to = SET(tls.cert_file), .part = CONF_OWN },
	{ "key-file", CONF_TLS, conf_path, .to = SET(tls.key_file), .part = CONF_OWN },
	{ "server-name", CONF_TLS, conf_name, .to = SET(tls.server_name) },
	{ "with", CONF_TLS, conf_word, .to = SET(tls.with), .words = tls_with },
};

enum { N_KEYS = sizeof(keys) / sizeof(keys[0]) };
_Static_assert(N_KEYS <= (int)CONF_KEYS_MAX, "room for each key in a block");

static const char *const blocks[] = { [CONF_VIP] = "vip", [CONF_ARP] = "arp", [CONF_TLS] = "tls" };

const struct conf_key *
conf_keys(int *n)
{
	*n = N_KEYS;
	return keys;
}

int
conf_key_find(const char *name, unsigned where)
{
	int found = -1;

	for (int i = 0; i < N_KEYS; i++) {
		if (strcasecmp(keys[i].name, name) != 0)
			continue;
		found = i;
		if ((keys[i].where & where) != 0)
			break;
	}
	return found;
}

unsigned
conf_block_kind(const char *name)
{
	for (unsigned kind = CONF_VIP; kind <= CONF_TLS; kind <<= 1) {
		if (strcasecmp(blocks[kind], name) == 0)
			return kind;
	}
	return 0;
}

const char *
conf_block_name(unsigned kind)
{
	return blocks[kind];
}

const char *
conf_key_guess(const char *name)
{
	const char *best = NULL;

	for (int i = 0; i < N_KEYS; i++)
		best = nearest_word(name, best, keys[i].name);
	for (unsigned kind = CONF_VIP; kind <= CONF_TLS; kind <<= 1)
		best = nearest_word(name, best, blocks[kind]);
	return best;
}

const char *
conf_key_instead(const char *name)
{
	static const struct {
		const char *here, *there[15];
	} words[] = {
		{ "vip", { "vrrp_instance" } },
		{ "address", { "virtual_ipaddress", "virtual_ipaddress_excluded" } },
		{ "route", { "virtual_routes" } },
		{ "cluster", { "virtual_router_id" } },
		{ "nodes", { "unicast_peer", "unicast_src_ip", "mcast_src_ip" } },
		{ "multicast", { "vrrp_mcast_group4", "vrrp_mcast_group6" } },
		{ "key-file", { "authentication", "auth_type", "auth_pass" } },
		{ "heartbeat", { "advert_int" } },
		{ "at", { "garp_master_delay", "garp_master_repeat" } },
		{ "refresh", { "garp_master_refresh" } },
		{ "notify", { "notify_stop" } },
		{ "notify-master", { "notify_master" } },
		{ "notify-backup", { "notify_backup" } },
		{ "notify-fault", { "notify_fault" } },
		{ "script-user", { "script_user" } },
		{ "track-script", { "vrrp_script", "track_script" } },
		{ "", { "state", "priority", "preempt", "nopreempt", "preempt_delay",
		          "track_interface", "track_file", "vrrp_track_file", "vrrp_sync_group",
		          "global_defs", "router_id", "enable_script_security" } },
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		for (const char *const *word = words[i].there; *word != NULL; word++) {
			if (strcasecmp(*word, name) == 0)
				return words[i].here;
		}
	}
	return NULL;
}

const struct conf_entry *
conf_get(const struct conf_block *b, const char *key)
{
	const struct conf_entry *e = &b->entry[conf_key_find(key, b->where)];

	return e->state >= CONF_GIVEN ? e : NULL;
}

const struct conf_value *
conf_one(const struct conf_block *b, const char *key)
{
	const struct conf_entry *e = conf_get(b, key);

	return e == NULL || e->state == CONF_SPOILT || e->n != 1 ? NULL : &e->value[0];
}

bool
conf_missing(const struct conf_block *b, const char *key)
{
	return b->entry[conf_key_find(key, b->where)].state == CONF_MISSING;
}
