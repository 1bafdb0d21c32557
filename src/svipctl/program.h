/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs another program, and collects its output. */
#ifndef SVIPCTL_PROGRAM_H
#define SVIPCTL_PROGRAM_H

#include <stdbool.h>

#define PROGRAM_FILE "/dev/fd/3" /* the name under which a program finds its `file` */

struct program {
	const char *const *argv;
	const char *path; /* NULL: argv[0] is looked up in PATH */
	int file;         /* 0: none */
	int limit_s;      /* 0: none */
	bool drops_stderr;
	/* Called a few times a second. A failure ends the program. It may be NULL. */
	const char *(*on_wait)(void *ctx);
	void *ctx;
	/* The results: the exit status, and all that it has printed, which the caller frees. */
	int status;
	char *output;
};

/* Runs a program. Returns NULL, or why that has failed. A status other than 0 is no failure. */
const char *program_run(struct program *);
/* Returns the first line of the text, without marks, from text_of(). */
const char *program_quote_line(const char *text);

#endif
