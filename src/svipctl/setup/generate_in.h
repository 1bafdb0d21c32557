/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `config generate` share, also with `setup`. Each needs only those below it:
 *
 *   generate          the command
 *   generate_print    prints the file
 *   generate_find     asks a Sentinel what there is
 *   generate_missing  warns of hosts that may be missing
 *   generate_sentinel logs in to that Sentinel
 *   generate_masters  which masters svipd can follow
 *   generate_address  the address by which the other Sentinels know the queried one
 *   generate_includes whether the local redis.conf survives a failover
 *   generate_login    which masters take which password
 *   generate_tls      which server-name fits all certificates
 *   generate_check    refuses what svipd would reject
 *   generate_password reads a password from a file or a terminal
 *   generate_conn     connections, plain or with TLS, and why they fail
 */
#ifndef SETUP_GENERATE_IN_H
#define SETUP_GENERATE_IN_H

#include <hiredis/hiredis.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/types.h>

#include <svip/settings.h>

#include "svipctl/commands.h"
#include "svipctl/conn.h"
#include "svipctl/redis_conf.h"

/* Part of all advice to reset. OPERATE.md has the same time under "Reset the Sentinels". */
#define GENERATE_RESET_WAIT "wait 30 s after each"

/* The advice for a server that Sentinel only remembers. */
#define GENERATE_FORGET "follow \"Reset the Sentinels\" in OPERATE.md (SENTINEL RESET)"

/* The advice for a certificate that no server-name can match. */
#define GENERATE_NEEDS_NAME                                                                        \
	"svipd needs each server's address in its certificate, or one name or domain in all of them: issue certificates that have this in their subjectAltName"

/* ---- generate_conn.c ---- */

/* How to connect. */
struct generate_tls {
	const char *ca_file;              /* NULL: without TLS */
	const char *cert_file, *key_file; /* NULL: no client certificate */
	const char *name;                 /* what the certificate must match; NULL: the host */
};

struct generate_conn {
	struct conn conn;
	struct svip_host host;
	/* The connection offers a client certificate. */
	bool has_cert;
	bool logged_in; /* a password has been sent */
};

enum generate_fault {
	GENERATE_FINE,
	GENERATE_SILENT,     /* no connection, or no answer */
	GENERATE_WRONG_NAME, /* the certificate is not for that name */
	GENERATE_REFUSED,    /* one side does not accept the other's certificate */
};

/*
 * Prints "about: why" as a warning. Both texts are sanitised, because they may come from a server.
 */
void generate_complain(const char *about, const char *why);
/*
 * Prints a warning like generate_complain(), and exits. Call it only before any of the
 * configuration is printed, so that the output is a whole file or nothing.
 */
void generate_fail(const char *about, const char *why) __attribute__((noreturn));

/* Prints a key with a quoted text, unless the text is NULL or empty. */
void generate_print_text(FILE *, const char *key, const char *text);

/* Connects. A failure shows as a missing reply to the first command. */
void generate_open(struct generate_conn *, const struct generate_tls *, const struct svip_host *);
void generate_close(struct generate_conn *);
/* Sends a command, formatted as for redisCommand(). Returns the reply, to be freed, or NULL. */
redisReply *generate_command(struct generate_conn *, const char *format, ...);
/* Sends AUTH; `user` may be NULL. Returns the reply, to be freed, or NULL. */
redisReply *generate_auth(struct generate_conn *, const char *user, const char *password);
/* Finds out why a reply is missing. Returns the kind of fault; *why is a text for people. */
enum generate_fault generate_fault(struct generate_conn *, const char **why);
/*
 * Connects, sends PING and closes. Returns GENERATE_FINE for any reply, and otherwise the result of
 * generate_fault().
 */
enum generate_fault generate_try(
    const struct generate_tls *, const struct svip_host *, const char **why);
/* Returns true if the reply is an error that begins with this text. The reply may be NULL. */
bool generate_is_error(const redisReply *, const char *begin);

enum { GENERATE_NAMES_MAX = 16 };

/*
 * Reads the DNS names and addresses in the certificate of a server, if that is for another name. If
 * it has none, its common name counts. Returns how many there are.
 */
int generate_certificate_names(const struct generate_tls *, const struct svip_host *,
    char names[GENERATE_NAMES_MAX][SVIP_HOST_MAX]);

/* ---- generate_password.c ---- */

/*
 * Reads the first line of a file, without the line ending. Exits if it can't, or if svipd would
 * reject the file's content.
 */
void generate_read_password(const char *file, char out[SET_SECRET_MAX]);
/*
 * Prompts for a password. Returns false if there is no terminal, or nothing is typed. Exits if the
 * password is too long for svipd, and on Ctrl-C.
 */
bool generate_prompt(const char *prompt, char out[SET_SECRET_MAX]);
/* Exits because a server has rejected a password. `file` and `user` may be NULL. */
void generate_refuse_password(const char *server, const struct svip_host *, const char *file,
    const char *user, const char *user_option) __attribute__((noreturn));

/* ---- generate_check.c: each check exits if `svipd -t` would reject the result ---- */

/* Checks the users and the server name, and that the options for TLS fit together. */
void generate_check_options(const struct given *);
/* Check the files that the options name, and make their paths absolute. */
void generate_check_password_files(struct given *);
void generate_check_tls_files(struct given *);
/*
 * Returns the path made absolute, because svipd runs in another directory. Symbolic links are kept,
 * as they may lead elsewhere later. Exits if the path cannot be written in svipd.conf.
 * The caller may free the result.
 */
char *generate_make_absolute(const char *file);
/* Checks the nodes' addresses. The first is a master's. */
void generate_check_nodes(const struct svip_addr *node, int n);
void generate_check_sentinels(const struct svip_host *sentinel, int n, int n_nodes);
void generate_check_interface(const char *name);
/* Returns why svipd would reject a secret's file with this owner and mode, or NULL. */
const char *generate_explain_exposure(const struct stat *);
/* Returns true if only svipd can be using this file, so that its owner and mode may change. */
bool generate_is_exclusive(const char *file, const struct stat *);
/*
 * Warns of a secret's file whose owner or mode svipd would reject. That is no reason to fail,
 * because the cure does not change the configuration. `file` may be NULL.
 */
void generate_warn_if_exposed(const char *file);

/* ---- generate_tls.c ---- */

enum { GENERATE_SERVERS_MAX = SVIP_SENTINELS_MAX + SVIP_NODES_MAX };

/* The servers whose certificates are checked, as svipd will address them. The Sentinels come
 * first. */
struct generate_servers {
	int n, n_sentinels;
	struct svip_host host[GENERATE_SERVERS_MAX];
};

/*
 * Checks the first Sentinel's certificate. If no server name was given and the certificate does not
 * match the Sentinel's host, sets tls->name to a name from the certificate. Exits if TLS can't
 * work.
 */
void generate_tls_begin(struct generate_tls *, const struct svip_host *sentinel);

/*
 * Sets tls->name to a server-name that fits every server which answers, or to NULL if none is
 * needed. Exits if there is no such name, or if `given` (from --server-name) does not fit. Returns
 * false if Redis does not use TLS.
 */
bool generate_tls_settle(struct generate_tls *, const char *given, const struct generate_servers *);

/* Ends the program if tls->name was only read from a certificate: no password may be sent to a
 * server whose name nobody has confirmed. */
void generate_tls_confirm(const struct generate_tls *, const char *given, const struct svip_host *);

/* ---- generate_login.c ---- */

enum generate_login {
	LOGIN_UNKNOWN, /* the master does not answer */
	LOGIN_OPEN,    /* it requires no password */
	/* The master accepts the given password or, if none was given, requires a password. */
	LOGIN_COMMON,
	/* The master requires a password other than the given one. */
	LOGIN_OWN,
};

struct generate_logins {
	enum generate_login master[SVIP_INSTANCES_MAX];
	int count[LOGIN_OWN + 1];
	bool tried; /* a password was given or typed */
	/* For LOGIN_OWN: the file with that password, or NULL if the user has to create one. */
	const char *own_file[SVIP_INSTANCES_MAX];
};

/* Tries a password, or none if it is empty. With LOGIN_UNKNOWN, *why is the cause (text_of()). */
enum generate_login generate_login_try(const struct generate_tls *, const struct svip_host *master,
    const char *user, const char *password, const char **why);
/* Returns why this login may not block a replica, and the remedy; NULL if it may, or is unknown. */
const char *generate_login_find_config_refusal(const struct generate_tls *,
    const struct svip_host *master, const char *user, const char *password);

/* Asks each of n masters whether it requires a password, and tries the one that is given. Ends the
 * program if all that require one reject it. */
void generate_login_find(struct generate_logins *, const struct given *,
    const struct generate_tls *, const struct svip_host *master, int n);
/*
 * Prints the configuration keys for the Redis login that go outside the vip blocks, and tells the
 * user on stderr which password file to create.
 */
void generate_login_print(FILE *, const struct generate_logins *, const struct given *);
/* Like generate_login_print(), but for the keys inside the vip block of master i. */
void generate_login_print_own(
    FILE *, const struct generate_logins *, const struct given *, int i, const char *name);

/* ---- generate_includes.c ---- */

/* The Redis servers on this host. */
struct generate_includes {
	int n;
	struct redis_conf_server server[SVIP_INSTANCES_MAX];
	char path[SVIP_INSTANCES_MAX][SET_PATH_MAX];
	char run_id[SVIP_INSTANCES_MAX][SVIP_NAME_MAX];
};

/* Adds a local Redis. `redis` is its element of the reply to SENTINEL MASTERS or REPLICAS. */
void generate_includes_add(struct generate_includes *, struct generate_conn *sentinel,
    const char *name, const redisReply *redis);
/* Warns of their files that would not survive a failover. */
void generate_includes_check(const struct generate_includes *);

/* ---- generate_masters.c ---- */

struct generate_masters {
	size_t n;
	const redisReply
	    *master[SVIP_INSTANCES_MAX]; /* elements of the reply to SENTINEL MASTERS */
};

/*
 * Keeps the masters that svipd can follow, sorted by name, and warns of the others. Exits if one is
 * monitored at a loopback address.
 */
void generate_masters_choose(struct generate_masters *, const redisReply *masters,
    struct generate_conn *sentinel, const struct given *);

/* Returns the start of a command that the user can send to this Sentinel (text_of()). */
const char *generate_masters_cli(struct generate_conn *sentinel, const struct given *);

/* ---- generate_address.c ---- */

/* How to connect to any Sentinel. */
struct generate_access {
	struct generate_tls tls;     /* as the options give it */
	const char *user, *password; /* each may be NULL */
};

/*
 * Asks n other Sentinels for the address of the connected one, and checks that it answers there.
 * Returns false if that fails; *address is then undefined.
 */
bool generate_address_find(struct generate_conn *sentinel, const struct generate_access *,
    const struct generate_masters *, const struct svip_host *others, int n,
    struct svip_host *address);

/* ---- generate_find.c ---- */

enum { GENERATE_DOWN_MAX = 32, GENERATE_READERS_MAX = 256 };

#define GENERATE_SENTINEL_FILE "/etc/svipd/sentinel.password"

/* A host with a REPLICA_READER. It becomes a node only if it has another role, too. */
struct generate_reader {
	struct svip_addr addr;
	struct svip_host host;
	bool of_master[SVIP_INSTANCES_MAX];
};

struct generate_found {
	bool is_setup; /* the command is `setup`, which stores the passwords itself */
	struct generate_conn sentinel;
	struct generate_tls tls;
	struct generate_tls redis_tls; /* the same, or empty if only the Sentinels use TLS */
	/* The Sentinel that is queried, at an address that other hosts can reach. */
	struct svip_host asked;
	int own;                  /* this host's index among the nodes, or -1 */
	char interface[IFNAMSIZ]; /* the interface that has this node's address */
	struct svip_addr mask;    /* that address's netmask; family 0 if unknown */
	int n_sentinels, n_down, n_nodes;
	struct svip_host sentinels[SVIP_SENTINELS_MAX];
	/* Sentinels that are down for one of the masters at least. */
	struct svip_host down[GENERATE_DOWN_MAX];
	bool by_name;           /* Sentinel knows a Redis by a host name */
	const char *incomplete; /* a master with replicas that were not found, or NULL */
	const char *learning;   /* a master whose servers Sentinel may not know yet, or NULL */
	/* A master for which Sentinel knows fewer Sentinels than the quorum, or NULL. */
	const redisReply *below_quorum;
	struct generate_logins logins;
	struct generate_includes includes;
	struct svip_addr node[SVIP_NODES_MAX];
	bool node_up[SVIP_NODES_MAX];       /* at least one Redis on that node is up */
	uint16_t node_port[SVIP_NODES_MAX]; /* the port of such a Redis */
	redisReply *reply;                  /* to SENTINEL MASTERS; the caller frees it */
	struct generate_masters masters;
	/* For each master, the set of nodes that have its Redis. */
	uint32_t hosts[SVIP_INSTANCES_MAX];
	uint32_t added;  /* the set of nodes that add_node() has been given */
	uint32_t unsure; /* the set of nodes with a REPLICA_UNSURE */
	size_t current;  /* the master that is being looked at */
	int n_readers;
	struct generate_reader reader[GENERATE_READERS_MAX];
};

/* Finds the nodes and Sentinels of `masters`, and checks them. Closes the connection. */
void generate_find_hosts(struct generate_found *, const struct given *);
/* Returns the numeric address and the port of master i. */
struct svip_host generate_locate_master(const struct generate_found *, size_t i);
/* Returns true if this element of a Sentinel's reply is a server with that address. */
bool generate_runs_at(
    const struct generate_found *, const redisReply *server, const struct svip_addr *);
/* Returns true if a Sentinel, up or down, has this address. */
bool generate_has_sentinel_at(const struct generate_found *, const struct svip_addr *);

/* ---- generate_missing.c ---- */

/* Returns how many Sentinels the queried one knows for a master, including itself. */
long long generate_count_sentinels(const redisReply *master);
/* Returns true if it has warned. */
bool generate_warn_of_missing_servers(const struct generate_found *);
/* Returns true if Sentinel reaches no Redis on one of the nodes. */
bool generate_has_node_down(const struct generate_found *);
/* Returns the words for repeating this command with a new result. */
const char *generate_advise_redo(const struct generate_found *);

/* ---- generate_sentinel.c ---- */

/* Parses the value of --sentinel, or exits. */
struct svip_host generate_parse_sentinel(const char *text);
/* Logs in to the Sentinel `asked`, and fills in `masters`. Exits if there is none. */
void generate_find_masters(struct generate_found *, const struct given *);
/* Returns the password of that login, or "". */
const char *generate_get_sentinel_password(void);

/* Sends a command and returns the reply, which the caller frees. Exits on an error or no reply. */
#define generate_ask(c, about, ...) generate_need_answer(c, about, generate_command(c, __VA_ARGS__))
redisReply *generate_need_answer(struct generate_conn *, const char *about, redisReply *);

/* ---- generate_print.c ---- */

struct generate_vip {
	char master[SVIP_HOST_MAX];
	const char *text; /* the address as the user has written it */
	struct svip_addr addr;
	char interface[IFNAMSIZ]; /* this node's interface in that subnet, or empty */
};

/*
 * Returns the interface for a master: that of its first address which has one, or else the one with
 * this node's address. Returns NULL if this host is not a node.
 */
const char *generate_choose_interface(
    const struct generate_found *, const struct generate_vip *, int n, const char *master);

/* Where svipd.conf goes. With only `out`, it is a draft that the user has to finish. */
struct generate_target {
	FILE *out;
	const char *path, *key_file;
	int n_vips;
	const struct generate_vip *vip;
};

/* Prints svipd.conf. It sorts the nodes and Sentinels, so no index of one stays valid. */
void generate_print_file(
    const struct generate_target *, struct generate_found *, const struct given *);

#endif
