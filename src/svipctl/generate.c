/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks a Sentinel what there is, and writes it down as a configuration. Changes nothing
 * anywhere. */
#include "commands.h"

#include <err.h>
#include <errno.h>
#include <hiredis/hiredis.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <svip/settings.h>

#include "util/charset.h"
#include "util/text.h"

enum { LIMIT_S = 5, SENTINEL_PORT = 26379, REDIS_PORT = 6379, DOWN_MAX = 32, REDIS_TRIES = 2 };

enum { SILENT_MS = 3000 }; /* a Sentinel that has answered since is only reconnecting, or busy */

/* What `svipctl check` advises with the default of auto-failover-after. */
enum { ADVISED_DOWN_AFTER_MS = 5000 };

#define SENTINEL_PASSWORD_FILE "/etc/svipd/sentinel.password"
#define REDIS_PASSWORD_FILE "/etc/svipd/redis.password"

struct found {
	redisContext *sentinel;
	struct svip_host asked;   /* the Sentinel, at an address that others can reach */
	int own;                  /* this host among the nodes; -1: it is none of them */
	char interface[IFNAMSIZ]; /* this host's, with that address */
	struct svip_addr mask;    /* of that address; family 0: not known */
	int n_sentinels, n_down, n_nodes;
	struct svip_host sentinels[SVIP_SENTINELS_MAX];
	struct svip_host
	    down[DOWN_MAX];  /* Sentinels that are down for one of the masters at least */
	bool password_typed; /* Sentinel's */
	bool redis_password; /* Redis requires one */
	struct svip_addr node[SVIP_NODES_MAX];
	bool node_up[SVIP_NODES_MAX]; /* for one of the masters at least */
	size_t n_masters;             /* those that svipd can follow */
	const redisReply *master[SVIP_INSTANCES_MAX];
};

/* ---- asking ---- */

/* Both texts may come from a server. */
static void
complain(const char *about, const char *why)
{
	char text[2][TEXT_MAX];

	warnx("%s: %s", charset_shown(about, text[0], sizeof(text[0])),
	    charset_shown(why, text[1], sizeof(text[1])));
}

/* Only before anything is printed: there is a whole file or none. */
static void __attribute__((noreturn)) fail(const char *about, const char *why)
{
	complain(about, why);
	exit(FAILED);
}

/* What a command is answered, to be freed. Ends the program if that is an error, or nothing. */
#define ask(c, about, ...) need_answer(c, about, redisCommand(c, __VA_ARGS__))
static redisReply *
need_answer(redisContext *c, const char *about, redisReply *r)
{
	if (r == NULL)
		fail(about,
		    c->err == REDIS_ERR_IO && errno == EAGAIN ? "no answer in time" : c->errstr);
	if (r->type == REDIS_REPLY_ERROR)
		fail(about, r->str);
	return r;
}

/* The value of a field in a flat array of names and values; "" when it isn't there. */
static const char *
field(const redisReply *r, const char *name)
{
	for (size_t i = 0; r->type == REDIS_REPLY_ARRAY && i + 1 < r->elements; i += 2) {
		if (r->element[i]->type == REDIS_REPLY_STRING &&
		    r->element[i + 1]->type == REDIS_REPLY_STRING &&
		    strcmp(r->element[i]->str, name) == 0)
			return r->element[i + 1]->str;
	}
	return "";
}

/* The first line of a file, without its end. */
static void
read_password(const char *file, char out[SET_SECRET_MAX])
{
	FILE *f = fopen(file, "re");
	const char *why;
	size_t n = 0;

	if (f != NULL && setvbuf(f, NULL, _IONBF, 0) == 0) /* a buffer would keep a copy */
		n = fread(out, 1, SET_SECRET_MAX - 1, f);
	if (n == 0)
		fail(file, f == NULL || ferror(f) != 0 ? strerror(errno) : "is empty");
	fclose(f);
	out[n] = '\0';
	why = charset_fault(file, out, n);
	if (why != NULL)
		fail(file, why);
	charset_text(out, n);
	out[strcspn(out, "\r\n")] = '\0';
}

/*
 * Leaves TLS to openssl(1): linked in, its library would double the time of every call of svipctl.
 * The program tells people itself what is wrong, and ends with the connection.
 */
static redisContext *
connect_by_tls(const struct given *g, const struct svip_host *host)
{
	struct svip_addr a;
	const char *argv[] = { "openssl", "s_client", "-quiet", "-no_ign_eof", "-verify_quiet",
		"-verify_return_error", "-CAfile", g->ca_file,
		svip_host_addr(host, &a) ? "-verify_ip" : "-verify_hostname", host->name,
		"-connect", text_host(host), g->cert_file != NULL ? "-cert" : NULL, g->cert_file,
		"-key", g->key_file, NULL };
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == -1)
		return NULL;
	if (fork() == 0) {
		dup2(pair[1], STDIN_FILENO);
		dup2(pair[1], STDOUT_FILENO);
		execvp(argv[0], (char *const *)argv);
		complain(argv[0], strerror(errno));
		_exit(1);
	}
	close(pair[1]);
	return redisConnectFd(pair[0]);
}

/* Writes the command itself: hiredis would free its copies of the password without wiping them. */
static void
send_auth(redisContext *c, const char *about, const char *user, const char *password)
{
	void *reply = NULL;
	size_t len = strlen(password);

	if ((user == NULL ? dprintf(c->fd, "*2\r\n$4\r\nAUTH\r\n$%zu\r\n", len)
	                  : dprintf(c->fd, "*3\r\n$4\r\nAUTH\r\n$%zu\r\n%s\r\n$%zu\r\n",
	                        strlen(user), user, len)) < 0 ||
	    write(c->fd, password, len) != (ssize_t)len || write(c->fd, "\r\n", 2) != 2)
		fail(about, strerror(errno));
	(void)redisGetReply(c, &reply);
	freeReplyObject(need_answer(c, about, reply));
}

/* NULL, or a context with an error, if it fails. */
static redisContext *
open_connection(const struct given *g, const struct svip_host *host)
{
	struct timeval limit = { .tv_sec = LIMIT_S };
	redisContext *c = g->ca_file != NULL
	                      ? connect_by_tls(g, host)
	                      : redisConnectWithTimeout(host->name, host->port, limit);

	if (c != NULL && c->err == 0)
		(void)redisSetTimeout(c, limit); /* sets c->err */
	return c;
}

static redisContext *
connect_to(const struct given *g, const struct svip_host *host)
{
	const char *about = text_host(host);
	char password[SET_SECRET_MAX] = "";
	redisContext *c;

	if (g->password_file != NULL)
		read_password(g->password_file, password);
	c = open_connection(g, host);
	if (c == NULL || c->err != 0)
		fail(about, c == NULL ? "out of memory" : c->errstr);
	if (password[0] != '\0')
		send_auth(c, about, g->user, password);
	explicit_bzero(password, sizeof(password));
	return c;
}

static bool
is_noauth(const redisReply *r)
{
	return r != NULL && r->type == REDIS_REPLY_ERROR && strncmp(r->str, "NOAUTH", 6) == 0;
}

/* SENTINEL MASTERS. Prompts for the password if Sentinel requires one and no file was given. */
static redisReply *
ask_masters(struct found *f, const struct given *g)
{
	redisReply *r = redisCommand(f->sentinel, "SENTINEL MASTERS");
	char *password;

	if (!is_noauth(r) || g->password_file != NULL)
		return need_answer(f->sentinel, g->sentinel, r);
	freeReplyObject(r);
	password = isatty(STDIN_FILENO)
	               ? getpass(text_of("Password of Sentinel %s: ", text_host(&f->asked)))
	               : NULL;
	if (password == NULL || password[0] == '\0')
		fail(g->sentinel,
		    "requires a password (NOAUTH): put it into a file, and add --sentinel-password-file " SENTINEL_PASSWORD_FILE);
	send_auth(f->sentinel, g->sentinel, g->user, password);
	explicit_bzero(password, strlen(password));
	f->password_typed = true;
	return ask(f->sentinel, g->sentinel, "SENTINEL MASTERS");
}

/* ---- what there is ---- */

static bool
is_down(const redisReply *r)
{
	return strstr(field(r, "flags"), "s_down") != NULL ||
	       strstr(field(r, "flags"), "disconnected") != NULL;
}

/* Sends PING, without a password, to the first master that answers. */
static void
ask_redis(struct found *f, const struct given *g)
{
	bool answered = false;
	int tries = 0;

	for (size_t i = 0; i < f->n_masters && !answered && tries < REDIS_TRIES; i++) {
		const redisReply *master = f->master[i];
		struct svip_host host;
		redisContext *c;
		redisReply *r;

		if (!svip_host_parse(
		        field(master, "ip"), (uint16_t)atoi(field(master, "port")), &host))
			continue;
		tries++;
		c = open_connection(g, &host);
		r = c != NULL && c->err == 0 ? redisCommand(c, "PING") : NULL;
		answered = r != NULL;
		f->redis_password = is_noauth(r);
		freeReplyObject(r);
		redisFree(c);
	}
}

static struct svip_addr
resolve(const char *name)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *list;
	struct svip_addr a;
	int rc;

	if (svip_addr_parse(name, &a))
		return a;
	rc = getaddrinfo(name, NULL, &hints, &list);
	if (rc != 0)
		fail(name, gai_strerror(rc));
	svip_addr_from(list->ai_addr, &a);
	freeaddrinfo(list);
	return a;
}

static void
add_node(struct found *f, const redisReply *r)
{
	struct svip_addr a = resolve(field(r, "ip"));
	int i = svip_addr_find(&a, f->node, f->n_nodes);

	if (svip_addr_loopback(&a))
		fail(field(r, "ip"),
		    "Sentinel monitors it at a loopback address, which other hosts can't reach: \"sentinel monitor\" must use the host's network address");
	if (i == -1 && f->n_nodes == SVIP_NODES_MAX)
		fail(field(r, "ip"), "more nodes than svipd supports");
	if (i == -1)
		i = f->n_nodes++;
	f->node[i] = a;
	f->node_up[i] = f->node_up[i] || !is_down(r);
}

static void
add_sentinel(struct found *f, const struct svip_host *h)
{
	if (svip_host_find(h, f->sentinels, f->n_sentinels) != -1)
		return;
	if (f->n_sentinels == SVIP_SENTINELS_MAX)
		fail(h->name, "more Sentinels than svipd supports");
	f->sentinels[f->n_sentinels++] = *h;
}

static void
look_at_master(struct found *f, const redisReply *master)
{
	/* They go into the file as Sentinel tells them, so they are checked like names. */
	static const char *const told[] = { "port", "quorum", "down-after-milliseconds" };
	const char *name = field(master, "name");
	redisReply *r;

	for (size_t i = 0; i < sizeof(told) / sizeof(told[0]); i++) {
		if (svip_name_fault(field(master, told[i])) != NULL)
			fail(text_host(&f->asked),
			    text_of("a master's %s is not valid for svipd", told[i]));
	}
	r = ask(f->sentinel, name, "SENTINEL REPLICAS %s", name);
	add_node(f, master);
	for (size_t i = 0; i < r->elements; i++) {
		/* Port 0: it was a backup (redis-cli --rdb), which Sentinel remembers. */
		if (atoi(field(r->element[i], "port")) != 0)
			add_node(f, r->element[i]);
	}
	freeReplyObject(r);
	r = ask(f->sentinel, name, "SENTINEL SENTINELS %s", name); /* the others that it knows */
	for (size_t i = 0; i < r->elements; i++) {
		uint16_t port = (uint16_t)atoi(field(r->element[i], "port"));
		struct svip_host h;

		if (port == 0 || !svip_host_parse(field(r->element[i], "ip"), port, &h))
			continue;
		if (!is_down(r->element[i]) ||
		    atoll(field(r->element[i], "last-ok-ping-reply")) < SILENT_MS)
			add_sentinel(f, &h);
		else if (f->n_down < DOWN_MAX && svip_host_find(&h, f->down, f->n_down) == -1)
			f->down[f->n_down++] = h;
	}
	freeReplyObject(r);
}

/* This host among the nodes, and its interface. */
static void
find_own(struct found *f)
{
	struct ifaddrs *list;

	f->own = -1;
	if (getifaddrs(&list) == -1)
		return;
	for (const struct ifaddrs *a = list; a != NULL && f->own == -1; a = a->ifa_next) {
		struct svip_addr own;

		if (a->ifa_addr != NULL && svip_addr_from(a->ifa_addr, &own))
			f->own = svip_addr_find(&own, f->node, f->n_nodes);
		if (f->own != -1 && a->ifa_netmask != NULL)
			svip_addr_from(a->ifa_netmask, &f->mask);
		snprintf(f->interface, IFNAMSIZ, "%.*s", (int)strcspn(a->ifa_name, ":"),
		    a->ifa_name); /* a label, "eth0:1", is no interface */
	}
	freeifaddrs(list);
}

/* Heartbeats will cross a router. A host that is not a node has to assume the usual prefixes. */
static bool
is_routed(const struct found *f)
{
	const struct svip_addr *one = &f->node[f->own != -1 ? f->own : 0];
	struct svip_addr mask = f->mask;

	if (mask.family == 0)
		svip_addr_parse(
		    one->family == 4 ? "255.255.255.0" : "ffff:ffff:ffff:ffff::", &mask);
	for (int i = 0; i < f->n_nodes; i++) {
		if (!svip_addr_beside(&f->node[i], one, &mask))
			return true;
	}
	return false;
}

/* Adds the Sentinel itself, which tells only of the others. A loopback address is this host's. */
static void
add_asked(struct found *f)
{
	struct svip_addr a = resolve(f->asked.name);

	if (svip_addr_loopback(&a) && f->own == -1)
		fail(text_host(&f->asked),
		    "a loopback address, and this host is not a node: give the Sentinel's network address");
	if (svip_addr_loopback(&a))
		snprintf(f->asked.name, sizeof(f->asked.name), "%s", text_addr(&f->node[f->own]));
	add_sentinel(f, &f->asked);
}

static int
name_order(const void *a, const void *b)
{
	const redisReply *const *x = a, *const *y = b;

	return strcmp(field(*x, "name"), field(*y, "name"));
}

/* Keeps the masters that svipd can follow, sorted by name, and warns of the others. */
static void
choose_masters(struct found *f, const redisReply *masters)
{
	for (size_t i = 0; masters->type == REDIS_REPLY_ARRAY && i < masters->elements; i++) {
		const char *name = field(masters->element[i], "name");

		/* A Sentinel's word must not become lines of a configuration. */
		if (svip_name_fault(name) == NULL && f->n_masters < SVIP_INSTANCES_MAX)
			f->master[f->n_masters++] = masters->element[i];
		else
			complain(name,
			    "this master is skipped: svipd supports up to 1024, with names of at most 63 letters, digits, '_', '.' and '-'");
	}
	qsort(f->master, f->n_masters, sizeof(f->master[0]), name_order);
}

/* ---- writing it down ---- */

/* svipd reads the file from another folder, so a relative path gets the current folder in front.
 * Links in it stay, as they may lead elsewhere later. */
static const char *
full_path(const char *file)
{
	char *dir = file != NULL && file[0] != '\0' && file[0] != '/' ? getcwd(NULL, 0) : NULL;
	char *full;

	if (file == NULL)
		return NULL;
	if (asprintf(&full, "%s%s%s", dir != NULL ? dir : "", dir != NULL ? "/" : "", file) == -1 ||
	    strlen(full) >= SET_PATH_MAX || charset_quote(full) == '\0')
		fail(file,
		    "this path can't be written in svipd.conf: it is too long, or has a character that can't be quoted");
	free(dir);
	return full;
}

/* The same, with its files by their full paths. */
static struct given
checked(const struct given *g)
{
	struct given full = *g;

	if (g->user != NULL && (charset_quote(g->user) == '\0' || strpbrk(g->user, " \t") != NULL ||
	                           strlen(g->user) >= SVIP_NAME_MAX))
		fail(g->user,
		    "this user can't be written in svipd.conf: it is too long, or has a space or a character that can't be quoted");
	full.password_file = full_path(g->password_file);
	full.ca_file = full_path(g->ca_file);
	full.cert_file = full_path(g->cert_file);
	full.key_file = full_path(g->key_file);
	return full;
}

/* A line, unless there is no such text. */
static void
print_text(const char *key, const char *text)
{
	if (text != NULL && text[0] != '\0')
		printf("%s = %c%s%c\n", key, charset_quote(text), text, charset_quote(text));
}

static void
print_lists(struct found *f)
{
	qsort(f->sentinels, (size_t)f->n_sentinels, sizeof(f->sentinels[0]), svip_host_order);
	for (int i = 0; i < f->n_down; i++) {
		if (svip_host_find(&f->down[i], f->sentinels, f->n_sentinels) == -1)
			printf(
			    "# Sentinel %s is down, and left out. Add it if it will return; otherwise run SENTINEL RESET on the others.\n",
			    text_host(&f->down[i]));
	}
	printf("sentinels = {");
	for (int i = 0; i < f->n_sentinels; i++)
		printf("%s \"%s\"", i == 0 ? "" : ",", text_host(&f->sentinels[i]));
	printf(" }\n");
	for (int i = 0; i < f->n_nodes; i++) {
		if (!f->node_up[i])
			printf(
			    "# %s: Sentinel can't reach its Redis now. Is it still one of these hosts?\n",
			    text_addr(&f->node[i]));
	}
	qsort(f->node, (size_t)f->n_nodes, sizeof(f->node[0]), svip_addr_order);
	printf("nodes     = {");
	for (int i = 0; i < f->n_nodes; i++)
		printf("%s \"%s\"", i == 0 ? "" : ",", text_addr(&f->node[i]));
	printf(" }\n");
}

static void
print_passwords(const struct found *f, const struct given *g)
{
	print_text("sentinel-user", g->user);
	print_text("sentinel-password-file",
	    f->password_typed ? SENTINEL_PASSWORD_FILE : g->password_file);
	if (f->password_typed)
		warnx("put Sentinel's password into %s on every node (owner svipd, mode 0600)",
		    SENTINEL_PASSWORD_FILE);
	if (!f->redis_password) {
		printf("#redis-password-file = \"%s\" # if Redis requires a password\n",
		    REDIS_PASSWORD_FILE);
		return;
	}
	print_text("redis-password-file", REDIS_PASSWORD_FILE);
	printf("#redis-user = \"svipd\" # if that is the password of an ACL user\n");
	warnx("Redis requires a password: put it into %s on every node (owner svipd, mode 0600)",
	    REDIS_PASSWORD_FILE);
}

static void
print_routed(const struct found *f)
{
	printf(
	    "# The nodes %s in different subnets, so ARP can't move the address: see NETWORKS.md.\n"
	    "multicast = \"off\"\n"
	    "ttl-min   = 250 # heartbeats may cross up to 5 routers\n",
	    f->own != -1 ? "are" : "seem to be");
}

static void
print_tls(const struct given *g)
{
	if (g->ca_file == NULL)
		return;
	printf("tls { # also used for Redis, unless you set  with = \"sentinel\"\n");
	print_text("\tca-file  ", g->ca_file);
	print_text("\tcert-file", g->cert_file);
	print_text("\tkey-file ", g->key_file);
	printf("}\n");
}

static void
print_instance(const redisReply *master, const char *interface, bool routed)
{
	const char *name = field(master, "name"), *port = field(master, "port"),
	           *quorum = field(master, "quorum");

	printf("\n# Now at %s, port %s; down after %s ms, quorum %s.\n", field(master, "ip"), port,
	    field(master, "down-after-milliseconds"), quorum);
	if (strtol(field(master, "down-after-milliseconds"), NULL, 10) < ADVISED_DOWN_AFTER_MS)
		printf(
		    "# With so short a timeout svipd leaves some failovers to Sentinel, which can take longer.\n"
		    "# Better, on every Sentinel: SENTINEL SET %s down-after-milliseconds %d\n",
		    name, ADVISED_DOWN_AFTER_MS);
	printf("vip \"%s\" {\n\tinterface = \"%s\"%s\n", name,
	    interface == NULL ? "eth0" : interface,
	    interface == NULL ? " # a guess: this host is not a node" : "");
	printf("\taddress   = { \"CHANGE-ME\" } # the virtual address: %s\n",
	    routed ? "one that the network routes to its holder"
	           : "an unused one in the interface's subnet");
	if (strtol(port, NULL, 10) != REDIS_PORT)
		printf("\tredis     = \"%s\"\n", port);
	printf("}\n");
}

static void
print_file(struct found *f, const struct given *g)
{
	bool routed = is_routed(f); /* before the nodes are sorted */

	printf(
	    "# /etc/svipd/svipd.conf, generated from the Sentinel at %s.\n"
	    "# Review it, fill in the addresses, check it with svipd -t, and copy it to every node. svipd.conf(5) describes every key.\n",
	    text_host(&f->asked));
	printf(
	    "cluster   = \"%s\" # a unique name for this cluster\n", field(f->master[0], "name"));
	print_lists(f);
	if (routed)
		print_routed(f);
	printf(
	    "key-file  = \"/etc/svipd/key\" # svipctl keygen /etc/svipd/key, once; chown it to svipd, and copy it to every node\n");
	printf("auto-failover = \"on\" # do not wait for Sentinel's down-after-milliseconds\n");
	printf(
	    "#max-data-loss = \"10s\" # rather stay down than promote a replica that lacks more; not for a cache\n");
	print_passwords(f, g);
	print_tls(g);
	for (size_t i = 0; i < f->n_masters; i++)
		print_instance(f->master[i], f->own != -1 ? f->interface : NULL, routed);
}

int
config_generate(const struct given *g)
{
	static struct found f;
	struct given given;
	redisReply *masters;

	if (!svip_host_parse(g->sentinel, SENTINEL_PORT, &f.asked))
		fail(g->sentinel, "not HOST:PORT");
	given = checked(g);
	f.sentinel = connect_to(&given, &f.asked);
	masters = ask_masters(&f, &given);
	choose_masters(&f, masters);
	if (f.n_masters == 0)
		fail(text_host(&f.asked), "monitors no master that svipd could follow");
	for (size_t i = 0; i < f.n_masters; i++)
		look_at_master(&f, f.master[i]);
	find_own(&f);
	add_asked(&f);
	ask_redis(&f, &given);
	print_file(&f, &given);
	freeReplyObject(masters);
	redisFree(f.sentinel);
	return DONE;
}
