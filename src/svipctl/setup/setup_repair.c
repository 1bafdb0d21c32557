/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Prints the commands that repair or undo what `setup` has written, because a second run replaces
 * no file. Every line of them must be a comment or a command, so that the user can paste it.
 */
#include "setup_in.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "util/charset.h"
#include "util/text.h"

/* ---- a file that svipd can't use ---- */

void
setup_repair_print_chmod(const char *path)
{
	const char *file = text_shell(path);

	fprintf(stderr,
	    "# on each node that has this file, as root\nchmod 0600 %s && chown " SETUP_USER
	    ": %s\n",
	    file, file);
}

/* Escapes the replacement of a sed command s#...#...#. A path in svipd.conf has no backslash. */
static const char *
escape_replacement(const char *path)
{
	char escaped[TEXT_MAX];
	size_t n = 0;

	for (; *path != '\0' && n + 2 < sizeof(escaped); path++) {
		if (*path == '#' || *path == '&')
			escaped[n++] = '\\';
		escaped[n++] = *path;
	}
	return text_of("%.*s", (int)n, escaped);
}

/* With -b, install keeps any file that has the copy's name already. */
static void
print_copy(const struct setup_files *all, const char *where, const char *path, const char *copy,
    const char *edit)
{
	fprintf(stderr,
	    "# on %s, as root: give svipd a copy, because another service may need the file\n"
	    "install -bD -o " SETUP_USER " -m 600 %s %s\n"
	    "# on this host, as root: name the copy in svipd.conf\n"
	    "sed -i %s %s\n",
	    where, text_shell(path), text_shell(copy), text_shell(edit),
	    text_shell(text_of("%s/svipd.conf", all->directory)));
}

void
setup_repair_print_tls_copy(const struct setup_files *all, const char *path, const char *kind)
{
	const char *copy = text_of("%s/copy-of-tls-%s.pem", all->directory, kind);
	char quote = charset_quote(copy);

	print_copy(all, "every node", path, copy,
	    text_of("/^tls {/,/^}/s#%s-file .*#%s-file = %c%s%c#", kind, kind, quote,
	        escape_replacement(copy), quote));
}

/* The copy is beside svipd.conf, too, so that the copy step brings it to the other hosts. */
void
setup_repair_print_password_copy(const struct setup_files *all, const struct setup_file *file)
{
	print_copy(all, "this host", file->path,
	    text_of("%s/copy-of-%s", all->directory, file->name),
	    text_of("/password-file/s#/%s#/copy-of-%s#", file->name, file->name));
}

/* ---- beginning anew ---- */

/* A password's file stays if an option names it, because the next run needs it. */
static const char *
list_password(const struct setup_files *all, const char *name, const char *option)
{
	return setup_files_is_at(all, name, option) ? "" : text_of(" %s", name);
}

/*
 * The state files go too, because svipd would otherwise keep their nodes and addresses active. Only
 * svipd.conf.priorities stays: it describes the local Redis, whose priority svipd has to restore.
 */
static void
print_move(const struct setup_files *all, const struct given *g)
{
	fprintf(stderr,
	    "(cd %s && old=$(mktemp -d old-XXXXXX) &&\n"
	    "  mv $(ls -d svipd.conf svipd.conf.[!p]* key%s%s redis-*.password 2>/dev/null) $old)\n",
	    text_shell(all->directory), list_password(all, "sentinel.password", g->password_file),
	    list_password(all, "redis.password", g->redis_password_file));
}

void
setup_repair_print_undo(const struct setup_files *all, const struct given *g)
{
	fprintf(stderr,
	    "# to begin anew, leave out the steps below, paste this, and run setup again\n");
	print_move(all, g);
}

/* Any state file shows that svipd has run, so clients may depend on it. */
void
setup_repair_print_undo_if_unused(const struct setup_files *all, const struct given *g)
{
	static const char *const endings[] = { "inforce", "history", "sentinels" };

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
		if (access(text_of("%s/svipd.conf.%s", all->directory, endings[i]), F_OK) == 0 ||
		    errno != ENOENT)
			return;
	}
	fprintf(stderr,
	    "# only if svipd has not been started on any node, you can begin anew instead:\n"
	    "# paste this on every node that has the files, and run setup again\n");
	print_move(all, g);
}
