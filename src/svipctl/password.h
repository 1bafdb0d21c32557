/* SPDX-License-Identifier: BSD-2-Clause */
/* Passwords that the operator gives to svipctl. An error is a clause whose subject is the file. */
#ifndef SVIPCTL_PASSWORD_H
#define SVIPCTL_PASSWORD_H

#include <svip/settings.h>

/* Reads the first line of a file. Returns NULL, or the error. */
const char *password_read_file(const char *file, char out[SET_SECRET_MAX]);

/* Wipes a password that is too long, and returns the error for that. */
const char *password_refuse_long(char password[SET_SECRET_MAX]);

#endif
