/* SPDX-License-Identifier: BSD-2-Clause */
/* The names of a Redis' ACL users, sorted so that two long lists can be compared quickly. */
#ifndef CLUSTER_USER_LIST_H
#define CLUSTER_USER_LIST_H

struct redisReply;
struct user_list;

/* Reads a reply to ACL USERS into a list, for free(). Returns NULL for any other reply. */
struct user_list *user_list_read(const struct redisReply *);

/*
 * Counts the users of `all` that `some` lacks, and points *first at one of those names in `all`.
 * Returns 0 if either list is NULL.
 */
int user_list_missing(
    const struct user_list *all, const struct user_list *some, const char **first);

#endif
