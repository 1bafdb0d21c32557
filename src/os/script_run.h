/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The helper process behind script.c: takes one run, carries it out, answers, takes the next.
 * A run that comes with a socket of its own is a call: a child carries it out beside the others,
 * answers on that socket, and kills the program when the daemon shuts the socket down.
 * Both ends are the same program, so plain structs go over a SOCK_SEQPACKET pair.
 */
#ifndef OS_SCRIPT_RUN_H
#define OS_SCRIPT_RUN_H

#include <sys/types.h>

#include "script.h"

enum {
	RUN_TEXT_MAX = 10240, /* path, arguments, environment: 128 addresses take 6,400 */
	RUN_ARGS = 5,         /* of a notify script, with its path */
	RUN_CALL_ARGS = 3,    /* the same for a call */
	RUN_ENV = 11,
	RUN_WORDS_MAX = 32, /* of a script with its own arguments */
};

/* Where scripts, and env(1) for them, look for programs. */
#define RUN_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Strings one after the other, each with its NUL: the script, what it is told by arguments, then
 * the environment. Only `used` bytes of text are sent. */
struct run {
	svip_ms limit_ms;
	bool own_only; /* a script that is given arguments of its own gets no others */
	bool bare;     /* it gets no others in any case */
	uint32_t used;
	char text[RUN_TEXT_MAX];
};

enum run_end { RUN_EXITED, RUN_SIGNALLED, RUN_TIMED_OUT, RUN_REFUSED };

struct run_result {
	enum run_end end;
	int number;    /* exit status, signal, or for RUN_REFUSED nothing */
	uint32_t used; /* bytes of output, or why it was refused */
	char output[SCRIPT_OUTPUT_MAX];
};

/* NULL, or why a script must not be run: "is …". It, its folder, and the folder of a link to it
 * must belong to root or to this user, script-user, and nobody else may write them: else somebody
 * could put other commands there. */
const char *script_run_fault(const char *script, uid_t user);

/* NULL, or why a script without a fault probably can't run as this user, for its mode, its line
 * ends or its first line: "can't be run: …". */
const char *script_run_doubt(const char *script, const char *user);

/* Serves the socket until its other end is closed. Never returns. */
_Noreturn void script_run_serve(int fd);

#endif
