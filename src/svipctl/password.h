/* SPDX-License-Identifier: BSD-2-Clause */
/* Passwords that the operator gives to svipctl. An error is a clause that lacks its subject. */
#ifndef SVIPCTL_PASSWORD_H
#define SVIPCTL_PASSWORD_H

#include <svip/settings.h>

/* Reads the first line of a file. Returns NULL, or the error. */
const char *password_read_file(const char *file, char out[SET_SECRET_MAX]);

/*
 * Reads a line from the terminal without echo. Returns NULL, or the error. The password is empty if
 * standard input is no terminal. Ctrl-C ends the program.
 */
const char *password_prompt(const char *prompt, char out[SET_SECRET_MAX]);

enum { PASSWORD_HASH_SIZE = 65 };

/* Computes the hash by which Redis' ACL rules name a password: SHA-256, in hexadecimal. */
void password_hash(const char *password, char out[PASSWORD_HASH_SIZE]);

/* Wipes a password that is too long, and returns the error for that. */
const char *password_refuse_long(char password[SET_SECRET_MAX]);

#endif
