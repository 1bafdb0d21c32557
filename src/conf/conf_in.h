/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Declarations shared within src/conf: the parsed text as blocks, keys and values with their
 * positions, and the table of keys. A "judge" is a function that validates and stores one value.
 *
 * Each file needs only those below it, but conf_hosts also needs conf_get() of conf_keys:
 *
 *   conf          runs all steps in order; prints a summary
 *   conf_check    checks values against each other
 *   conf_iface    checks interfaces and addresses against this host
 *   conf_secret   reads users, keys, passwords and certificates
 *   conf_digest   canonical form, digests, differences
 *   conf_parse    tokens -> blocks, keys, values
 *   conf_token    text -> tokens
 *   conf_file     files and includes -> text
 *   conf_keys     the table of keys
 *   conf_hosts    judges for hosts and addresses
 *   conf_value    judges for durations, numbers, keywords and paths
 *   conf_access   why svipd's own user has no access to a file
 *   conf_report   error messages
 */
#ifndef CONF_CONF_IN_H
#define CONF_CONF_IN_H

#include "conf.h"
#include "util/charset.h"
#include "util/text.h"

enum {
	CONF_WORD_MAX = SVIP_TEXT_MAX - 1, /* the maximum length of one word, in bytes */
	CONF_KEYS_MAX = 72,
};

/* ---- keys (conf_keys.c) ---- */

/* Where a key may stand: outside of all blocks, or in one of these. */
enum { CONF_GLOBAL = 1, CONF_VIP = 2, CONF_ARP = 4, CONF_TLS = 8 };

struct conf_loader;
struct conf_value;

/*
 * Validates one value and stores it at `to`. That is key->to bytes into struct set_instance for a
 * key that is allowed in a vip block, and otherwise into struct settings. Returns NULL, or an error
 * that completes a sentence about the value ("is not …"). value_text() in conf_digest.c formats
 * stored values, so it must know every judge.
 */
typedef const char *conf_judge(struct conf_loader *, const struct conf_value *, void *to);

struct conf_key {
	const char *name;
	unsigned where;
	conf_judge *judge; /* validates and stores each value */
	size_t to;
	/* The default, written as in a file. NULL if there is none, or it depends on other keys. */
	const char *standard;
	svip_ms least, most;      /* the range of a number or a duration */
	const char *const *words; /* the allowed keywords, by value; ends with NULL */
	int list;                 /* maximum length of a list; 0 if no list is allowed */
	enum conf_part part;
	/* A new value needs a restart of svipd, and cannot come from another node. */
	bool restart;
	/*
	 * conf_write() omits the key while it has its default, so that svipd versions that lack the
	 * key compute the same digest, and can read what is stored.
	 */
	bool omit_default;
	const char *example; /* shown if the key is missing; NULL for an optional key */
};

/* Returns the table of keys, and sets *n to its length. */
const struct conf_key *conf_keys(int *n);
/*
 * Returns the index of the key with this name, preferring one that is allowed in `where`; -1 if
 * there is none.
 */
int conf_key_find(const char *name, unsigned where);
/* Returns the key or block name that a misspelt name most resembles, or NULL. */
const char *conf_key_guess(const char *name);
/*
 * Returns svipd's key for a keepalived keyword, "" if it has no equivalent, or NULL if the name is
 * not a keepalived keyword.
 */
const char *conf_key_instead(const char *name);
/*
 * Convert between a block's name and its kind, such as "vip" and CONF_VIP. An unknown name gives 0.
 */
unsigned conf_block_kind(const char *name);
const char *conf_block_name(unsigned kind);

/* ---- the text as it was written ---- */

/* A position in the configuration, for messages. */
struct conf_at {
	const char *name; /* the key's or block's name, or NULL */
	int file, line;   /* line is 0 if there is no position */
};

struct conf_value {
	struct conf_at at;
	const struct conf_key *key;
	const char *text;
};

/*
 * The state of a key in a block. CONF_MISSPELT: a faulty line most likely means this key, so it is
 * not reported as missing. CONF_SPOILT: the key is given but invalid, and that has been reported.
 */
enum conf_state { CONF_MISSING, CONF_MISSPELT, CONF_GIVEN, CONF_SPOILT };

struct conf_entry {
	enum conf_state state;
	struct conf_at at;
	const struct conf_key *key;
	int n;
	struct conf_value *value;
};

struct conf_block {
	struct conf_block *next; /* the next vip block, in the order written */
	unsigned where;
	struct conf_at at;
	const char *title; /* the NAME of vip "NAME"; "" for other blocks */
	struct conf_entry entry[CONF_KEYS_MAX];
};

struct conf_file {
	char name[SET_PATH_MAX];
	uint64_t device, inode; /* to detect a file that is included twice */
	/* The file's content and a NUL, followed by as much room again for copies of its words. */
	char *text;
	size_t size;
};

/* A configuration while it is read. */
struct conf_loader {
	struct conf_report *report;
	const struct conf_host *host; /* NULL: nothing about this host is looked at */
	const int *draft;             /* a descriptor to read in place of the first file, or NULL */
	int n_files;
	struct conf_file file[CONF_FILES_MAX];
	struct conf_block global, arp, tls, *vip;
	int n_vips;
	int n_refused; /* number of blocks that were rejected with an error */
	struct settings *set;
	/* Where each Sentinel and each node is written, for messages. */
	const struct conf_value *sentinel[SVIP_SENTINELS_MAX], *node[SVIP_NODES_MAX];
};

/* Returns the block's entry for a key, or NULL if the key is not given. */
const struct conf_entry *conf_get(const struct conf_block *, const char *key);
/* Returns the key's value if it has exactly one and that is valid; otherwise NULL. */
const struct conf_value *conf_one(const struct conf_block *, const char *key);
/* True when a key is not there, not even misspelt. */
bool conf_missing(const struct conf_block *, const char *key);

/* ---- messages (conf_report.c); unprintable characters in them are escaped ---- */

void conf_say(struct conf_loader *, enum conf_kind, struct conf_at, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
#define conf_fault(l, ...) conf_say(l, CONF_FAULT, __VA_ARGS__)
/* Reports an error of the form: "VALUE" why. */
void conf_wrong(struct conf_loader *, const struct conf_value *, const char *why);

/*
 * Formats a position as "line 3", or as "FILE:3" if it is in another file than `from`. The text is
 * temporary (text_of()), like the others that this header's functions return.
 */
const char *conf_place(const struct conf_loader *, struct conf_at from, struct conf_at);

/* ---- permissions (conf_access.c) ---- */

/*
 * If this process runs as svipd's own user and lacks the permission `mode` (R_OK or F_OK) for the
 * path, returns an error that completes a sentence about the path and says what to type. Otherwise
 * returns NULL. Sets `denied` in the report if the permission is lacking, whoever the user is.
 */
const char *conf_access_fault(const struct conf_loader *, const char *path, int mode);
/* Returns true if advice may change the owner or mode of this file (util/own_file.h). */
bool conf_access_may_change(const struct conf_loader *, const char *path, const struct stat *);

/* ---- files (conf_file.c) ---- */

/* Reads a file into the loader's list. `by` is where it is included; line 0 for the main file. */
void conf_file_add(struct conf_loader *, const char *name, struct conf_at by);
/* Reads the files named by `include` in the file that was parsed last. */
void conf_file_includes(struct conf_loader *);

/* ---- tokens (conf_token.c) ---- */

/* The kinds of tokens. For punctuation, such as '=', the kind is the character itself. */
enum {
	TOKEN_END = '\0',
	TOKEN_WORD = 'a',
	TOKEN_QUOTED = '"',
	TOKEN_BAD = '!', /* invalid, and already reported */
};

/* A file while it is read. */
struct conf_parse {
	struct conf_loader *l;
	int file;
	const char *at; /* the text after the current token */
	int at_line;
	char *words; /* room for the text of the next word */

	int kind; /* the current token's kind */
	int line;
	const char *text; /* the current word, without its quotes */
	bool spoilt;      /* the current word has an error that was already reported */

	struct conf_block *block;  /* the block being read */
	struct conf_entry nowhere; /* dummy entry for keys that were rejected */
};

/* Returns the position of `name` at this line of the file being parsed. */
struct conf_at conf_token_at(const struct conf_parse *, const char *name, int line);
/* Advances to the next token. */
void conf_token_next(struct conf_parse *);
bool conf_token_is_text(const struct conf_parse *);
/* Skips the rest of `line` after an error, unless the parser is already past it. */
void conf_token_recover(struct conf_parse *, int line);

/* ---- structure (conf_parse.c) ---- */

/* Reads the statements of one file into the blocks. */
void conf_parse(struct conf_loader *, int file);

/* Returns the block's name for messages, such as: arp, or: vip "NAME". */
const char *conf_block_words(const struct conf_block *);

/* ---- values ---- */

/* Returns true for "off", "no" and "false". */
bool conf_off(const char *);
/* Formats a duration, such as "2s" or "500ms". */
const char *conf_duration_text(svip_ms);

/*
 * The functions that validate and store one value. Each comment names the type that `to` points to.
 */
conf_judge conf_duration, conf_expedite, conf_refresh; /* svip_ms; expedite: 0 is off */
/* int; conf_drift stores ppm, and conf_word the index in key->words */
conf_judge conf_number, conf_drift, conf_word;
conf_judge conf_port;                              /* uint16_t */
conf_judge conf_open_port;                         /* struct svip_ports */
conf_judge conf_switch, conf_client_check;         /* bool: odd indexes in key->words are true */
conf_judge conf_name, conf_login;                  /* char[SVIP_NAME_MAX] */
conf_judge conf_path, conf_directory, conf_script; /* char[SET_PATH_MAX] */
conf_judge conf_interface;                         /* char[IF_NAMESIZE] */
conf_judge conf_metrics, conf_announce;            /* struct svip_host */
conf_judge conf_step;                              /* struct set_arp */
conf_judge conf_group, conf_sentinel, conf_node;   /* struct settings */
conf_judge conf_redis, conf_address, conf_route;   /* struct set_instance */

/* ---- settings ---- */

void conf_users_read(struct conf_loader *);   /* conf_secret.c: user, group, script-user */
void conf_secrets_read(struct conf_loader *); /* conf_secret.c: keys, passwords, certificates */
/*
 * conf_secret.c: reads a vip block's Redis password. A user or password that the block lacks is
 * taken from outside the blocks.
 */
void conf_secrets_read_vip(struct conf_loader *, const struct conf_block *, struct set_instance *);
/* conf_iface.c: interfaces and addresses as they are on this host */
void conf_iface_check(struct conf_loader *);
/* conf_hosts.c: nodes, Sentinels, which of them this host is */
void conf_nodes_check(struct conf_loader *);
void conf_settings_check(struct conf_loader *); /* conf_check.c: values that depend on others */
void conf_check(struct conf_loader *);          /* conf_check.c: everything together */
/*
 * conf_check.c: returns how long a new holder waits for a dead one's lease to end: lease * (1 +
 * drift) / (1 - drift) + guard, rounded up.
 */
svip_ms conf_wait_ms(const struct settings *);

#endif
