/* SPDX-License-Identifier: BSD-2-Clause */
/* The row `requirepass` of `svipctl check`. */
#ifndef SVIPCTL_CHECK_PASSWORD_H
#define SVIPCTL_CHECK_PASSWORD_H

#include <jansson.h>

/* They add the row if a `user default` line overrides the requirepass of this main file. */
void check_password_of_redis(json_t *answer, const char *path);
void check_password_of_sentinel(json_t *answer, const char *path);

#endif
