/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses a request on the control socket, which is one line of space-separated words. Checks only
 * its syntax; the caller supplies the list of commands.
 */
#ifndef WIRE_CTL_REQUEST_H
#define WIRE_CTL_REQUEST_H

#include <sys/types.h>

#include <svip/types.h>

enum {
	CTL_ARGS_MAX = 7,
	CTL_ARG_MAX = SVIP_NAME_MAX, /* bytes of an argument, with the NUL */
};

/* Stands for the name "progress" where a name is optional. No master's name contains '='. */
#define CTL_NAME_PROGRESS "name=progress"

enum ctl_who {
	CTL_ANYBODY, /* anybody who can open the control socket */
	CTL_NODES,   /* those, and other nodes through `svipctl --cluster` */
	CTL_OWNER,   /* only root and the daemon's user, for commands that change state */
};

/* How a command is written, and who may give it. */
struct ctl_usage {
	const char *name;
	const char *arguments; /* as people read them: "[NAME]"; "" for none */
	const char *help;
	enum ctl_who who;
	int args_min, args_max;
	/* The word "progress" may follow, to poll an earlier run of this command. */
	bool progress;
	bool choice; /* the first argument is one of those in `arguments`: "on|off" */
	/* If not 0, the second argument is a number of seconds, and this is its maximum. */
	int seconds_max;
};

/* Returns command number i, counted from 0; NULL: there are no more. */
typedef const struct ctl_usage *ctl_commands(int i);

struct ctl_request {
	const struct ctl_usage *usage; /* the command that was requested */
	int n_args;
	char arg[CTL_ARGS_MAX][CTL_ARG_MAX]; /* printable ASCII without blanks */
	const char *name;                    /* the first argument; NULL: there is none */
	int seconds;                         /* 0: not given */
	bool now;                            /* the word "now" followed the name */
	bool force;                          /* the word "force" followed the name */
	struct svip_addr to;                 /* from "to=ADDRESS"; family 0 if not given */
	bool progress;                       /* "progress" was given; it is not stored in `arg` */
	int file; /* a descriptor passed with the line, or -1; set by the caller */
};

/*
 * Why a request line is invalid. `word` is an error code from SCRIPTING.md: "unknown-command" or
 * "bad-request".
 */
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
