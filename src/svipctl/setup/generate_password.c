/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads a password from a file or a terminal. Must not show it, or leave a copy in memory. */
#include "generate_in.h"

#include "svipctl/password.h"
#include "util/text.h"

void
generate_read_password(const char *file, char out[SET_SECRET_MAX])
{
	const char *why = password_read_file(file, out);

	if (why != NULL)
		generate_fail(file, why);
}

void
generate_refuse_password(const char *server, const struct svip_host *host, const char *file,
    const char *user, const char *user_option)
{
	generate_fail(text_host(host),
	    text_of("%s rejects %s%s", server,
	        file != NULL ? text_of("the password in %s", file) : "this password",
	        user != NULL
	            ? text_of(" for the user %s: correct the password, or %s", user, user_option)
	            : text_of(
	                  ": try again with the right one; if it belongs to an ACL user, add %s USER",
	                  user_option)));
}

bool
generate_prompt(const char *prompt, char out[SET_SECRET_MAX])
{
	const char *why = password_prompt(prompt, out);

	if (why != NULL)
		generate_fail("the password", why);
	return out[0] != '\0';
}
