/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config import`: checks an export against this host, and then installs its files. Must
 * write only into the configuration's directory, never replace a key, and leave svipd alone.
 */
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/conf.h"
#include "export_format.h"
#include "setup_in.h"
#include "util/charset.h"
#include "util/text.h"

/* A file is written under the first suffix. The file that it replaces stays under the second. */
#define STAGED ".importing"
#define REPLACED ".replaced"

enum { WORK_IS_LEFT = 3 };

struct import {
	json_t *export;
	char conf[2 * SET_PATH_MAX]; /* the path of svipd.conf */
	struct settings *set;        /* from the export's svipd.conf */
	bool has_same_key;
	struct setup_files staged; /* the files that this host lacks, or that differ */
};

/* ---- checking ---- */

static void __attribute__((noreturn)) refuse_unreadable(const char *path, int error)
{
	export_format_refuse(
	    path, text_of("%s: %s", error == EINVAL ? "is not a regular file" : strerror(error),
	              error == EACCES ? "run the command as root" : "move it away"));
}

/* Takes a file without which the export is useless. */
static char *
take_required_file(struct import *import, const char *path, size_t max, size_t *size)
{
	char *content = export_format_take_file(import->export, path, max, size);

	if (content == NULL)
		export_format_refuse(path, "is not in the export: export and copy it again");
	return content;
}

/* The files name each other by their full paths. */
static void
check_directory(const struct import *import)
{
	const char *theirs = export_format_get_directory(import->export);

	if (strcmp(theirs, import->staged.directory) != 0)
		export_format_refuse(import->staged.directory,
		    text_of("the export is for another directory: import it with --dir %s",
		        text_shell(theirs)));
}

/* Parses the export's svipd.conf, with the files that it includes on this host. */
static struct settings *
parse_configuration(const char *path, const char *text, size_t size)
{
	static struct conf_report report;
	int fd = memfd_create("svipd.conf", MFD_CLOEXEC);
	struct settings *set;

	if (fd == -1 || pwrite(fd, text, size, 0) != (ssize_t)size)
		export_format_refuse(path, text_of("can't be checked: %s", strerror(errno)));
	set = conf_load_draft(path, fd, &report);
	close(fd);
	if (set == NULL) {
		conf_report_print(&report, stderr, stderr);
		export_format_refuse(path,
		    "the export's file has the errors above on this host: add any file that it includes, or correct it on the host that it comes from");
	}
	return set;
}

/* Returns the keys in a text of at most CONF_KEY_FILE_MAX bytes, or an error. */
static const char *
parse_keys(const char *path, const char *content, size_t size, struct set_keys *keys)
{
	char text[CONF_KEY_FILE_MAX + 1] = "";
	const char *why;

	memcpy(text, content, size);
	charset_text(text, size);
	why = conf_parse_keys(path, text, keys);
	sodium_memzero(text, sizeof(text));
	return why;
}

/* Returns how many of the keys are the same in both files, and in the same place. */
static int
count_common_keys(const struct set_keys *a, const struct set_keys *b)
{
	int n = 0;

	while (n < a->n && n < b->n &&
	       sodium_memcmp(a->key[n].bytes, b->key[n].bytes, SVIP_KEY_LEN) == 0)
		n++;
	return n;
}

static void
refuse_other_keys(const char *path, const struct set_keys *ours, const struct set_keys *theirs)
{
	int common = count_common_keys(ours, theirs);

	if (common == 0)
		export_format_refuse(path,
		    "this host has another key, so it may belong to another cluster: check the host's address, and that the export is recent; to reuse the host, stop its svipd, and move the files of its configuration away");
	if (common != ours->n || common != theirs->n)
		export_format_refuse(path,
		    "has the export's first key, but differs in a further one, and the import never changes a key file: follow \"The cluster key\" in OPERATE.md until all hosts have the same keys, and export again");
}

/*
 * Returns false if this host has no key, and true if it has the export's keys. A host with another
 * key may be a node of a running cluster, so that is refused.
 */
static bool
check_key(const char *path, const char *content, size_t size)
{
	struct set_keys theirs = { .n = 0 }, ours = { .n = 0 };
	const char *why = parse_keys(path, content, size, &theirs);
	char text[CONF_KEY_FILE_MAX + 1];
	long n;

	if (why != NULL)
		export_format_refuse("the export's key is damaged", why);
	n = conf_slurp(path, text, CONF_KEY_FILE_MAX, NULL);
	if (n < 0 && n != -ENOENT)
		refuse_unreadable(path, (int)-n);
	if (n >= 0 && parse_keys(path, text, (size_t)n, &ours) != NULL)
		ours.n = 0;
	if (n >= 0)
		refuse_other_keys(path, &ours, &theirs);
	sodium_memzero(text, sizeof(text));
	sodium_memzero(&theirs, sizeof(theirs));
	sodium_memzero(&ours, sizeof(ours));
	return n >= 0;
}

/*
 * Returns false if this host has the file already. Only a host with the same key is known to belong
 * to the cluster, so any other host keeps its files.
 */
static bool
needs_file(const struct import *import, const char *path, const char *content, size_t size)
{
	static char own[CONF_SIZE_MAX + 1];
	struct stat st;
	bool is_same;
	long n;

	if (lstat(path, &st) == -1) {
		if (errno != ENOENT)
			refuse_unreadable(path, errno);
		return true;
	}
	n = conf_slurp(path, own, CONF_SIZE_MAX, NULL);
	if (n < 0)
		refuse_unreadable(path, (int)-n);
	is_same = (size_t)n == size && memcmp(own, content, size) == 0;
	sodium_memzero(own, (size_t)n);
	if (is_same)
		return false;
	if (!import->has_same_key)
		export_format_refuse(path,
		    "differs from the export's, and this host lacks the cluster's key: if no svipd uses that file, move it away");
	if (S_ISLNK(st.st_mode))
		export_format_refuse(path,
		    "is a symbolic link to a file that differs from the export's: update that file yourself, or move the link away");
	return true;
}

static bool
is_staged(const struct import *import, const char *name)
{
	for (int i = 0; i < import->staged.n; i++) {
		if (strcmp(import->staged.file[i].name, name) == 0)
			return true;
	}
	return false;
}

static void
discard_content(char *content, size_t size)
{
	sodium_memzero(content, size);
	free(content);
}

/* Adds a file to those that will be written, if that is needed. Takes over `content`. */
static void
plan_file(struct import *import, const char *path, char *content, size_t size, mode_t mode)
{
	const char *name = text_of("%s" STAGED, basename(path));
	struct setup_file *file;

	if (!conf_is_in_same_directory(path, import->conf) || is_staged(import, name) ||
	    !needs_file(import, path, content, size)) {
		discard_content(content, size);
		return;
	}
	file = setup_files_add(&import->staged, name);
	file->content = content;
	file->size = size;
	file->mode = mode;
}

static void
plan_secrets(struct import *import)
{
	const char *password[CONF_PASSWORD_FILES_MAX], *key = import->set->key_file;
	int n = conf_list_password_files(import->set, password);
	size_t size;
	char *content = take_required_file(import, key, CONF_KEY_FILE_MAX, &size);

	import->has_same_key = check_key(key, content, size);
	if (import->has_same_key)
		discard_content(content, size);
	else
		plan_file(import, key, content, size, 0600);
	for (int i = 0; i < n; i++) {
		content =
		    export_format_take_file(import->export, password[i], SET_SECRET_MAX - 1, &size);
		if (content != NULL)
			plan_file(import, password[i], content, size, 0600);
	}
}

/* svipd.conf comes last, because the service starts at a boot as soon as that file exists. */
static void
plan_files(struct import *import)
{
	size_t size;
	char *text = take_required_file(import, import->conf, CONF_SIZE_MAX, &size);
	const char *unused;

	import->set = parse_configuration(import->conf, text, size);
	plan_secrets(import);
	plan_file(import, import->conf, text, size, 0644);
	unused = export_format_find_file_left(import->export);
	if (unused != NULL)
		export_format_refuse(unused,
		    "is in the export, but svipd.conf names no such key or password file: export and copy it again");
}

/* ---- writing ---- */

static void
remove_staged_files(const struct setup_files *staged)
{
	for (int i = 0; i < staged->n; i++)
		(void)unlink(staged->file[i].path);
}

/* If the user does not exist, the final check says what to do. */
static void
change_owner(const struct import *import)
{
	const struct passwd *user = getpwnam(import->set->user);
	int rc = user != NULL && geteuid() == 0 ? setup_owner_give(&import->staged, user) : 0;

	if (rc == 0)
		return;
	remove_staged_files(&import->staged);
	export_format_refuse(
	    import->staged.directory, text_of("the files can't be given to the user %s: %s",
	                                  import->set->user, strerror(-rc)));
}

/* Keeps a file that is in the way under a second name. Returns 0 or -errno. */
static int
move_into_place(const char *staged, const char *path)
{
	const char *kept = text_of("%s" REPLACED, path);
	bool replaces = access(path, F_OK) == 0;

	if (replaces && ((unlink(kept) == -1 && errno != ENOENT) || link(path, kept) == -1))
		return -errno;
	if (rename(staged, path) == -1)
		return -errno;
	printf("Wrote %s%s\n", path, replaces ? text_of("; the previous file is %s", kept) : "");
	return 0;
}

static void
sync_directory(const char *directory)
{
	int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd == -1 || fsync(fd) == -1 || close(fd) == -1)
		generate_fail(directory,
		    text_of(
		        "%s, so the files may not be on the disk: correct that, and import again",
		        strerror(errno)));
}

/* No file gets its name before all are on the disk, and no signal interrupts that. */
static void
write_files(struct import *import)
{
	struct setup_files *staged = &import->staged;
	sigset_t all, before;

	setup_files_check_writable(staged);
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	remove_staged_files(staged); /* A power cut may have left them. */
	setup_files_write(staged);
	change_owner(import);
	for (int i = 0; i < staged->n; i++) {
		const char *from = staged->file[i].path;
		const char *to = text_of("%.*s", (int)(strlen(from) - strlen(STAGED)), from);
		int rc = move_into_place(from, to);

		if (rc != 0) {
			remove_staged_files(staged);
			generate_fail(
			    to, text_of("can't be written (%s): correct that, and import again",
			            strerror(-rc)));
		}
	}
	sync_directory(staged->directory);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

/* Reads the files as svipd will, which names all that this host lacks. Returns the exit status. */
static int
check_result(const char *conf)
{
	static struct conf_report report;
	struct settings *set = host_load(conf, NULL, &report);

	fflush(stdout);
	conf_report_print(&report, stderr, stderr);
	if (set == NULL) {
		generate_complain(conf,
		    text_of(
		        "is in place, but svipd would not start on this host yet: correct the errors above, and check with svipd -t -f %s",
		        text_shell(conf)));
		return WORK_IS_LEFT;
	}
	if (set->self < 0)
		generate_complain(conf,
		    text_of("none of `nodes` is an address of this host: %s", host_advice(set)));
	settings_free(set);
	return DONE;
}

int
config_import(const struct given *g)
{
	static struct import import;

	if (isatty(STDIN_FILENO))
		export_format_refuse("standard input",
		    "is a terminal: pipe svipctl config export into this command, or add <FILE");
	setup_files_choose_directory(&import.staged, g->dir ?: SERVICE_DIRECTORY);
	snprintf(import.conf, sizeof(import.conf), "%s/svipd.conf", import.staged.directory);
	import.export = export_format_read();
	check_directory(&import);
	plan_files(&import);
	if (import.staged.n == 0)
		printf("%s has these files already.\n", import.staged.directory);
	else
		write_files(&import);
	setup_files_wipe(&import.staged);
	settings_free(import.set);
	json_decref(import.export);
	return check_result(import.conf);
}
