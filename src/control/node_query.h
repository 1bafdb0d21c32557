/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks other nodes for svipctl: in what their configurations differ, and what `status`, `why` and
 * `history` say there. Changes nothing. Must not let a secret out, only its fingerprint.
 */
#ifndef CONTROL_NODE_QUERY_H
#define CONTROL_NODE_QUERY_H

#include <svip/settings.h>

struct json_t;

/*
 * The configuration as other nodes may see it: the answer to CHANNEL_CONFIG. key: the number of the
 * key that the connection uses, so that both ends make the same fingerprints. To be freed; NULL:
 * out of memory.
 */
char *node_query_own_config(const struct settings *, int key, size_t *len);

/* Finds the nodes that are meant, a bit each: one by its address, or "all" others. Returns NULL,
 * or what is wrong, as a text of text.h. */
const char *node_query_select(const struct settings *, const char *node, uint32_t *nodes);

/* These ask a node, wait, and return its row of "nodes" as in svipctl(8). */

/* Compares another node's configuration with `here`: what is in force or, while a change is under
 * way, what is to come. */
struct json_t *node_query_diff(const struct settings *, const struct settings *here, int node);

/* Asks any node, also this one: "status", "why" or "history", with an instance's name or
 * without. */
struct json_t *node_query_command(const struct settings *, const char *line, int node);

#endif
