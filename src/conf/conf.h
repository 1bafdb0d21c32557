/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The configuration file: read whole, judged whole, and made into settings or into a list of
 * faults. Must not act on anything it reads, and never gives half of a configuration.
 */
#ifndef CONF_CONF_H
#define CONF_CONF_H

#include <stdio.h>
#include <svip/settings.h>

enum {
	CONF_FAULTS_MAX = 50,    /* in one report; the parser stops at the next */
	CONF_MESSAGES_MAX = 100, /* faults, warnings and notes */
	CONF_TEXT_MAX = 400,     /* bytes of one message, with the NUL */
};

enum conf_kind {
	CONF_FAULT,   /* the configuration is refused */
	CONF_WARNING, /* accepted, but most likely not what was wanted */
	CONF_NOTE,    /* a consequence worth knowing */
};

struct conf_message {
	enum conf_kind kind;
	int order; /* of the files, as they were read */
	int line;  /* 0: about no line */
	char file[SET_PATH_MAX];
	char text[CONF_TEXT_MAX]; /* "key: what is wrong"; printable ASCII, else <U+00A0> */
};

/* What was found, sorted by file and line. Large: not for the stack of a deep call. */
struct conf_report {
	int n;
	struct conf_message message[CONF_MESSAGES_MAX];
	int n_faults, n_left_out; /* n_faults includes those left out */
};

static inline bool
conf_report_full(const struct conf_report *r)
{
	return r->n_faults > CONF_FAULTS_MAX;
}

/* What the caller knows of this host. */
struct conf_host {
	const struct svip_addr *address; /* all local addresses; VIPs among them do no harm */
	int n_addresses;
	/* the kernel may be asked for all interfaces, which can take seconds when another program
	 * keeps it busy */
	bool may_wait;
	/* settings read before, whose users aren't looked up again, and which say who this host is
	 * while it has no node's address; NULL: none */
	const struct settings *known;
};

/*
 * Reads and judges a file with what it includes. Returns settings, to be given to settings_free(),
 * or NULL when the report holds a fault. With host NULL nothing about this host is looked at:
 * neither addresses, interfaces, users, scripts, nor files with secrets; then there are no keys and
 * `self` is -1, as it is when no node is this host. Writes nothing, prints nothing. Whatever a file
 * holds, the report says what is wrong.
 */
struct settings *conf_load(
    const char *file, const struct conf_host *host, struct conf_report *report);

/* ---- host.c: this host as it is now, with its addresses, interfaces, users and files ---- */

/* conf_load() for this host. known: as in struct conf_host. */
struct settings *host_load(const char *file, const struct settings *known, struct conf_report *);

/* Where self is -1: which addresses this host has, and what belongs into `nodes`; by text_of(). */
const char *host_advice(const struct settings *);

/* ---- for people ---- */

/* "FILE:LINE: key: what is wrong", by text_of(); warnings and notes say so. */
const char *conf_message_text(const struct conf_message *);

/* All messages, one a line: the faults, with how many were left out, then warnings and notes. */
void conf_report_print(const struct conf_report *, FILE *faults, FILE *others);
/* The same as one text, good until the next call. */
const char *conf_report_text(const struct conf_report *);

/* One paragraph: what this node is, in which company, and how long things may take. */
void conf_summary(const struct settings *, FILE *);

/* How late a hold may end where an address's lifetime is all that ends it: `guard`, or more if that
 * is too short for `clock-drift`. Digests leave it out, as 0.1.0 has no such rule; heartbeats tell
 * it. */
svip_ms conf_guard_lifetime_ms(const struct settings *);

/* Who must have the same value of a key. */
enum conf_part {
	CONF_SAFETY = -1, /* every node, before one of them may take: digest_safety is of these */
	CONF_SHARED,      /* every node, for order's sake: digest_all is of these and the above */
	CONF_OWN,         /* nobody: it is a host's own */
};

/*
 * The configuration in its canonical form: every value up to this part written out, in one order
 * and spelling. With CONF_OWN it is a file that conf_load() reads again. No secrets.
 */
void conf_write(const struct settings *, enum conf_part, FILE *);

/* Wipes the passwords of the instances and frees them. The settings then have none. */
void conf_instances_free(struct settings *);

/* Puts the lists into the canonical order. */
void conf_settings_sort(struct settings *);

/* Computes digest_safety and digest_all. False: out of memory. */
bool conf_digests(struct settings *);

/* The first key that differs and that a running daemon can't take over. NULL: none. */
const char *conf_needs_restart(const struct settings *, const struct settings *);

/* One thing that differs between two texts of conf_write(). NULL: not there. */
struct conf_difference {
	const char *key; /* "lease", "sentinels" or, in a block, "vip \"mymaster\": interface" */
	const char *here, *there;
};

/*
 * Calls each() for everything that differs, sorted by block and key. Of a list it tells only the
 * elements that one text lacks, and of a block that one text lacks only that. Overwrites both
 * texts. False: one of them is no such text, or there is no memory.
 */
bool conf_compare(
    char *here, char *there, void (*each)(void *ctx, const struct conf_difference *), void *ctx);

enum { CONF_SIZE_MAX = 1024 * 1024 }; /* bytes of one file */

/*
 * Reads at most max bytes of a regular file into buf, which is then NUL-terminated (max + 1 bytes),
 * and fills *stat unless NULL. Bytes read, or -errno; -EFBIG: longer; -EINVAL: not a regular file.
 */
struct stat;
long conf_slurp(const char *name, char *buf, size_t max, struct stat *);

#endif
