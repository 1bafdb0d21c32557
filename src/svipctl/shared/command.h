/* SPDX-License-Identifier: BSD-2-Clause */
/* The frame of a command that works on the servers by itself, with svipd's logins. */
#ifndef SHARED_COMMAND_H
#define SHARED_COMMAND_H

#include <svip/settings.h>

#include "svipctl/commands.h"

/* The exit status if work is left, or was only planned. */
enum { UNFINISHED = 3 };

/* Prints the message on stderr, or as a reply with -j. */
void command_report_failure(const struct given *, const char *message);
/*
 * Loads the file that was given, or else that of the running svipd, or else the service's. This
 * host must be a node. Returns NULL after a message.
 */
struct settings *command_load_settings(const struct given *);
/* Returns the master with this name, or NULL. */
const struct set_instance *command_find_master(const struct settings *, const char *name);
/* Returns true if the answer is yes. Without a terminal, it asks for --yes instead. */
bool command_ask(const char *question);

#endif
