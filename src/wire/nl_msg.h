/* SPDX-License-Identifier: BSD-2-Clause */
/* Helpers for the messages of all netlink families, built on libmnl. No I/O. Source: netlink(7). */
#ifndef WIRE_NL_MSG_H
#define WIRE_NL_MSG_H

#include <linux/netlink.h>
#include <svip/types.h>

enum { NL_TYPES = 32 }; /* attribute types from this number up are ignored */

/*
 * Starts a request with a family header of len bytes, and returns it. Attributes may be appended.
 */
struct nlmsghdr *nl_put(
    void *out, uint16_t type, uint16_t flags, uint32_t seq, const void *head, size_t len);

/*
 * Returns the message at *in, and advances *in and *left. Returns NULL at the end; if *left is not
 * 0 then, the rest is malformed.
 */
const struct nlmsghdr *nl_next(const void **in, size_t *left);

/*
 * Returns a message's family header of len bytes and fills attr, or returns NULL if it is too
 * short.
 */
const void *nl_read(const struct nlmsghdr *, size_t len, const struct nlattr *attr[NL_TYPES]);

/* Indexes attributes by type, with NULL for missing ones. Of duplicates the last counts. */
void nl_attrs(const void *in, size_t len, const struct nlattr *attr[NL_TYPES]);

/* Returns the attribute of this type nested in `outer`, or NULL if either is missing. */
const struct nlattr *nl_inside(const struct nlattr *outer, int type);

/* Copies an attribute's value. Returns false if the attribute is NULL or has another length. */
bool nl_get(const struct nlattr *, void *to, size_t len);

/* Like nl_get(), for an address whose length gives its family. */
bool nl_get_addr(const struct nlattr *, struct svip_addr *);

/*
 * Sets *error to 0 or the positive errno in NLMSG_ERROR or NLMSG_DONE. Returns false if malformed.
 */
bool nl_error(const struct nlmsghdr *, int *error);

#endif
