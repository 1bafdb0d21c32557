/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Predicts whether a running Sentinel can start again from its configuration file.
 *
 * Sentinel rewrites that file whenever its state changes, and writes names, passwords and paths
 * without quotes (rewriteConfigSentinelOption() in Redis' sentinel.c). If such a value has a space
 * or a quote, the next start fails. Redis 8.8 adds the quotes, but not for an apostrophe.
 */
#ifndef SVIPCTL_SENTINEL_CONF_H
#define SVIPCTL_SENTINEL_CONF_H

#include <stdbool.h>

struct sentinel_conf_server {
	const char *path;    /* of its main file */
	const char *id;      /* its reply to SENTINEL MYID */
	const char *version; /* such as "7.0.15"; "" if unknown */
	bool valkey;         /* `version` is Valkey's */
};

/*
 * Reads the file and those that it includes by absolute paths. Returns NULL if it has found no
 * fault, and otherwise a sentence for the operator, from text_of(). *next is then the remedy, or
 * NULL if the sentence only says why the file was not checked.
 */
const char *sentinel_conf_check(const struct sentinel_conf_server *, const char **next);

#endif
