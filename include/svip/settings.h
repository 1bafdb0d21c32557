/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A valid configuration as plain data. The parser makes it whole or not at all. Once it is active,
 * only its keys and its serial may still change.
 */
#ifndef SVIP_SETTINGS_H
#define SVIP_SETTINGS_H

#include <svip/types.h>

enum {
	SET_ARP_STEPS_MAX = 16, /* announcements in one burst */
	SET_PATH_MAX = 256,
	SET_SECRET_MAX = 256,
	SET_KEYS_MAX = 2,
	SET_FENCED_PORTS_MAX = 128, /* their rules must fit into one transaction with the fence */
};

enum set_loglevel { SET_LOG_ERROR, SET_LOG_WARNING, SET_LOG_NOTICE, SET_LOG_INFO, SET_LOG_DEBUG };

struct ssl_ctx_st; /* OpenSSL's SSL_CTX: net/tls.h */

enum set_tls_with { SET_TLS_BOTH, SET_TLS_SENTINEL, SET_TLS_REDIS };

struct set_tls {
	char ca_file[SET_PATH_MAX];   /* empty: no TLS, and nothing below */
	char cert_file[SET_PATH_MAX]; /* empty: no certificate of its own, and no key */
	char key_file[SET_PATH_MAX];
	/* Expected in the servers' certificates; empty: the host's name. */
	char server_name[SVIP_NAME_MAX];
	enum set_tls_with with;
	struct ssl_ctx_st *files; /* those files, loaded; owned. NULL: not read */
};

struct set_auth {
	char user[SVIP_NAME_MAX];      /* empty: the default user */
	char file[SET_PATH_MAX];       /* where the password was read; empty: none */
	char password[SET_SECRET_MAX]; /* empty: no AUTH; never printed */
	struct ssl_ctx_st *tls;        /* of struct set_tls, which owns it; NULL: without TLS */
};

/* When to announce after acquiring: at these offsets, and then at a regular interval. */
struct set_arp {
	int n_steps;
	svip_ms step_ms[SET_ARP_STEPS_MAX]; /* ascending, the first is 0 */
	svip_ms refresh_ms;                 /* 0: no refresh; jitter of up to 10 % is added */
};

struct set_scripts {               /* absolute paths; empty: none */
	char any[SET_PATH_MAX];    /* notify */
	char master[SET_PATH_MAX]; /* notify-master */
	char backup[SET_PATH_MAX];
	char fault[SET_PATH_MAX];
};

struct set_instance {
	char name[SVIP_NAME_MAX]; /* [A-Za-z0-9_.-]+, as in "sentinel monitor" */
	uint64_t id;              /* keyless BLAKE2b of the name, 8 bytes, read big-endian */
	char interface[16];
	int n_addresses;
	struct svip_addr *address; /* within struct settings' `address` */
	int n_routes;
	struct svip_route route[SVIP_ROUTES_MAX]; /* in the order of the file */
	/* the local Redis: numeric address (this node's unless written) and port */
	struct svip_host redis;
	/* `redis` was written as "IP:PORT", not of loopback: only this endpoint is this node's */
	bool redis_given;
	/* the name or address under which Sentinel knows this node; port 0: none */
	struct svip_host announce;
	/* the block's own login, complete; without a file: see set_redis_auth() */
	struct set_auth redis_auth;
	/* release if another host uses an address; the block's setting, else the file's */
	bool yield_on_conflict;
	/* resets clients' connections before the addresses go: the block's own, else the file's */
	bool reset_connections;
	uint16_t fenced_port;       /* forwarded to the Redis port of a virtual address; 0: none */
	uint16_t client_port;       /* `client-check` in the block; 0: see set_client_port() */
	struct set_scripts scripts; /* the block's own, else the file's */
	char mover[SET_PATH_MAX];   /* the same; empty: none */
	char track_script[SET_PATH_MAX]; /* likewise */
	svip_ms max_loss_ms;             /* max-data-loss, likewise; 0: off */
	bool kept; /* the addresses are unchanged from the configuration of digest_kept */
};

/*
 * Returns true if `nodes` shows which node a Redis address belongs to. With `redis` or `announce`,
 * each node can identify only its own.
 */
static inline bool
set_nodes_tell(const struct set_instance *in)
{
	return in->announce.port == 0 && !in->redis_given;
}

/* What a holder does when no majority of the Sentinels confirms it. */
enum set_loss { SET_LOSS_RELEASE, SET_LOSS_HOLD, SET_LOSS_CONSENT };

/* What ends a hold when the process can't: `auto` takes what this kernel has. */
enum set_fence { SET_FENCE_AUTO, SET_FENCE_NFTABLES, SET_FENCE_REQUIRED, SET_FENCE_LIFETIME };

enum {
	/* with nftables: an update may be 20 ms old, and its time-out a tick late */
	SET_GUARD_MS = 60,
	/* without: an address's lifetime is in whole seconds, so it may be longer than the lease,
	 * and the kernel removes the address up to 1.08 s late. With a large clock-drift more is
	 * needed: conf_guard_lifetime_ms() */
	SET_GUARD_LIFETIME_MS = 2200,
	SET_LATE_LIFETIME_MS = 2140, /* how late such a hold ends, by the holder's clock */
};

/* This node sends with the first, and accepts both. */
struct set_keys {
	int n;
	struct set_key {
		uint32_t number; /* "# key N" behind it, by `svipctl key rotate`; 0: none */
		uint8_t bytes[SVIP_KEY_LEN];
	} key[SET_KEYS_MAX];
};

struct settings {
	char file[SET_PATH_MAX];
	char cluster[SVIP_NAME_MAX];
	uint64_t cluster_id; /* keyless BLAKE2b of the name, 8 bytes */

	int n_sentinels;
	struct svip_host sentinel[SVIP_SENTINELS_MAX]; /* sorted until they change at run time */
	int n_nodes;
	struct svip_addr node[SVIP_NODES_MAX]; /* sorted until they change at run time */
	int self; /* index in node[]; -1: this host isn't there, as in a file that takes it out */

	char state_directory[SET_PATH_MAX]; /* empty: state files are beside `file` */
	char key_file[SET_PATH_MAX];
	struct set_keys keys;

	svip_ms lease_ms;
	svip_ms poll_ms;
	/* how late a hold may end, with the fence that is asked for */
	svip_ms guard_ms;
	enum set_fence fence;
	bool fence_resets; /* fence-action = "reset" */
	int drift_ppm;
	svip_ms heartbeat_ms;
	enum set_loss on_quorum_loss;
	bool observe;
	bool client_check;    /* probe the virtual addresses as a client would */
	uint16_t client_port; /* at this port; 0: at that of the master */

	bool multicast;
	struct svip_addr group;
	uint16_t port;          /* heartbeats by UDP, the nodes' channel by TCP */
	bool take_at_promotion; /* acquire before a majority confirms, if all peers consent */
	bool hold_writes;       /* pause writes on the local Redis during its failover */
	bool handover_on_stop;
	svip_ms expedite_ms; /* a hold ends if Redis refuses connections for so long; 0: never */
	bool auto_failover;  /* requests a failover when the VIP is not served */
	bool auto_failover_given; /* the file has the key, on or off */
	svip_ms auto_failover_after_ms;
	bool unicast;
	int ttl_min; /* least TTL accepted; 255 by default */

	struct set_auth sentinel_auth;
	struct set_auth redis_auth;
	struct set_tls tls;
	struct set_arp arp;

	svip_ms script_timeout_ms;
	svip_ms mover_timeout_ms, mover_interval_ms;
	svip_ms track_timeout_ms, track_interval_ms;
	int track_fall, track_rise;
	char script_user[SVIP_NAME_MAX];
	char user[SVIP_NAME_MAX];
	char group_name[SVIP_NAME_MAX];
	/*
	 * The numeric ids of user, group and script_user. `asked` has the three names from the
	 * file, and is empty if they were not looked up on this host.
	 */
	struct set_ids {
		unsigned user, group, script;
		char asked[3 * SVIP_NAME_MAX];
	} ids;
	enum set_loglevel log_level;
	/* the numeric address of the HTTP listener; port 0: none */
	struct svip_host metrics;

	uint64_t serial; /* of the file's first line: wire/conf_header.h */
	bool edited;     /* the file has been edited since that line was written */
	/* nodes declared absent for this change (--absent-ok); also from the first line */
	int n_absent;
	struct svip_addr absent[SVIP_NODES_MAX];
	uint8_t digest_safety[SVIP_DIGEST_LEN];
	uint8_t digest_all[SVIP_DIGEST_LEN];
	/* At startup: digest_safety of the previously active configuration. */
	uint8_t digest_kept[SVIP_DIGEST_LEN];

	int n_instances;
	struct set_instance *instance; /* in the order of the file; owned, see settings_free */
	struct svip_addr *address;     /* of all instances; owned, too */
};

/*
 * Returns the port of the proxy that serves the instance's clients, or 0 if they connect to Redis.
 */
static inline uint16_t
set_client_port(const struct settings *set, const struct set_instance *in)
{
	return in->client_port != 0 ? in->client_port : set->client_port;
}

/* Finds the login for every Redis server of an instance: its own, or else the file's. */
static inline const struct set_auth *
set_redis_auth(const struct settings *set, const struct set_instance *in)
{
	return in->redis_auth.file[0] != '\0' ? &in->redis_auth : &set->redis_auth;
}

void settings_free(struct settings *); /* wipes secrets; accepts NULL */

/* Copies n instances, and their addresses one after another into `address`. */
void settings_instances(
    struct set_instance *to, struct svip_addr *address, const struct set_instance *from, int n);

#endif
