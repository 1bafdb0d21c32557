/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The helper process behind script.c. It runs notify scripts one after another, and replies with
 * each result. A run that comes with its own socket is a "call": a child process executes it
 * concurrently, replies on that socket, and kills the program if the daemon shuts the socket down.
 * Both ends are the same program, so they exchange plain structs over a SOCK_SEQPACKET pair.
 */
#ifndef OS_SCRIPT_RUN_H
#define OS_SCRIPT_RUN_H

#include <sys/types.h>

#include "script.h"

enum {
	/*
	 * The size limit for a script's path, arguments and environment. 128 addresses take 6,400
	 * bytes of it.
	 */
	RUN_TEXT_MAX = 10240,
	RUN_ARGS = 5,      /* argv entries of a notify script, with its path */
	RUN_CALL_ARGS = 3, /* argv entries of a call, with its path */
	RUN_ENV = 11,
	RUN_WORDS_MAX = 32, /* the most words in a configured command line */
};

/* The PATH that scripts run with. */
#define RUN_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/*
 * A request to run a script. `text` has NUL-terminated strings: the script, svipd's arguments for
 * it, then the environment. Only `used` bytes of it are sent.
 */
struct run {
	svip_ms limit_ms;
	bool own_only; /* omit svipd's arguments if the script has its own */
	bool bare;     /* always omit svipd's arguments */
	uint32_t used;
	char text[RUN_TEXT_MAX];
};

enum run_end { RUN_EXITED, RUN_SIGNALLED, RUN_TIMED_OUT, RUN_REFUSED };

struct run_result {
	enum run_end end;
	int number; /* the exit status or signal; unused for RUN_REFUSED */
	/*
	 * The length of `output`, which holds the script's output or, for RUN_REFUSED, the reason.
	 */
	uint32_t used;
	char output[SCRIPT_OUTPUT_MAX];
};

/*
 * Splits a script and its arguments into words in place, as keepalived does: at spaces, except
 * within quotes or after a backslash. If a file has the whole text as its name, that is one word.
 * Returns the number of words, or 0 for an unclosed quote or too many words.
 */
int script_run_words(char *script, char *word[RUN_WORDS_MAX]);

/*
 * Checks that a script is safe to run. The script, its directory, and the directory of a link to it
 * must belong to root or to `user`, and be writable by nobody else. Returns NULL if it is safe, or
 * else a message to follow the path, such as "is not a file".
 */
const char *script_run_fault(const char *script, uid_t user);

/*
 * Checks whether a script is likely to run as this user, from its mode, line endings and first
 * line. Returns NULL if so, or else a message such as "can't be run: …".
 */
const char *script_run_doubt(const char *script, const char *user);

/* Serves the socket until its other end is closed. Never returns. */
_Noreturn void script_run_serve(int fd);

#endif
