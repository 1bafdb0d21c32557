/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads a password from a file. Must not show it, or leave a copy in memory. */
#include "password.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/charset.h"
#include "util/text.h"

const char *
password_refuse_long(char password[SET_SECRET_MAX])
{
	explicit_bzero(password, SET_SECRET_MAX);
	return text_of(
	    "is too long: svipd reads a password file of at most %d bytes, including the line ending; give svipd an ACL user with a shorter password",
	    SET_SECRET_MAX - 1);
}

const char *
password_read_file(const char *file, char out[SET_SECRET_MAX])
{
	FILE *f = fopen(file, "re");
	const char *why;
	size_t n = 0;

	if (f == NULL)
		return strerror(errno);
	/* Read without a stdio buffer, which would keep a copy of the password. */
	if (setvbuf(f, NULL, _IONBF, 0) == 0)
		n = fread(out, 1, SET_SECRET_MAX, f);
	why = ferror(f) != 0 ? strerror(errno) : "is empty";
	fclose(f);
	if (n == 0)
		return why;
	if (n == SET_SECRET_MAX)
		return password_refuse_long(out);
	out[n] = '\0';
	why = charset_fault(file, out, n);
	if (why != NULL)
		return why;
	charset_text(out, n);
	out[strcspn(out, "\r\n")] = '\0';
	if (out[0] != '\0')
		return NULL;
	explicit_bzero(out, SET_SECRET_MAX);
	return "has an empty first line: the password must be on the first line";
}
