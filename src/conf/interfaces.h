/* SPDX-License-Identifier: BSD-2-Clause */
/* Lists this host's interfaces, for messages about an interface that does not exist. */
#ifndef CONF_INTERFACES_H
#define CONF_INTERFACES_H

#include <net/if.h>
#include <stddef.h>

/*
 * Writes the interfaces other than loopback to `list`, as "eth0, eth1" or "none". Writes the one
 * that most resembles `word` to `near`, or "" if none does.
 */
void interfaces_list(const char *word, char near[IF_NAMESIZE], char *list, size_t size);

#endif
