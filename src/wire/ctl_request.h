/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A request on the control socket: one line of words separated by blanks, read into a struct. Only
 * decides whether the words make a request; the caller brings the list of commands.
 */
#ifndef WIRE_CTL_REQUEST_H
#define WIRE_CTL_REQUEST_H

#include <sys/types.h>

#include <svip/types.h>

enum {
	CTL_ARGS_MAX = 7,
	CTL_ARG_MAX = SVIP_NAME_MAX, /* bytes of an argument, with the NUL */
};

enum ctl_who {
	CTL_ANYBODY, /* who can open the socket */
	CTL_NODES,   /* and the other nodes, by `svipctl --cluster` */
	CTL_OWNER,   /* only root and the daemon's own user: it changes something */
};

/* How a command is written, and who may give it. */
struct ctl_usage {
	const char *name;
	const char *arguments; /* as people read them: "[NAME]"; "" for none */
	const char *help;
	enum ctl_who who;
	int args_min, args_max;
	bool progress;   /* "progress" may follow, to poll the last such command */
	bool choice;     /* the first argument is one of those in `arguments`: "on|off" */
	int seconds_max; /* the second argument is a number of seconds, up to this; 0: it isn't */
};

/* Returns command number i, counted from 0; NULL: there are no more. */
typedef const struct ctl_usage *ctl_commands(int i);

struct ctl_request {
	const struct ctl_usage *usage; /* of its command */
	int n_args;
	char arg[CTL_ARGS_MAX][CTL_ARG_MAX]; /* printable ASCII without blanks */
	const char *name;                    /* the first argument; NULL: there is none */
	int seconds;                         /* 0: not given */
	bool now;                            /* the word "now" followed the name */
	bool force;                          /* the word "force" followed the name */
	struct svip_addr to; /* of the word "to=ADDRESS"; family 0: there was none */
	bool progress;       /* the word "progress" was there; it isn't among the arguments */
	int file;            /* descriptor that came with the line; -1: none. The caller sets it */
};

/* Why a line is no request. word is of the closed list in svipctl(8): "unknown-command",
 * "bad-request". */
struct ctl_error {
	const char *word;
	const char *message; /* printable ASCII */
};

/*
 * Parses one line without its LF. r->name points into *r. Returns false and sets *err if it is
 * invalid.
 */
bool ctl_request_parse(
    ctl_commands *, const char *line, struct ctl_request *r, struct ctl_error *err);

/* Returns true if `word` is one of the choices, which are separated by '|'. */
bool ctl_request_choice(const char *choices, const char *word);

/* Returns true if the caller may send this request. Only root and own_uid may make changes. */
bool ctl_request_permitted(const struct ctl_request *, uid_t caller, uid_t own_uid);

#endif
