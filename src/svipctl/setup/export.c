/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config export`: writes svipd.conf, the key and the password files to stdout. Must write
 * all of them or nothing, and never to a terminal or to a file that other users can open.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/conf.h"
#include "export_format.h"
#include "setup_in.h"
#include "util/text.h"

#define OUTPUT "standard output"

/* The shell creates a file with the user's umask, which usually lets everybody read it. */
static void
protect_output(void)
{
	struct stat st;

	if (isatty(STDOUT_FILENO))
		generate_fail(OUTPUT,
		    "is a terminal, but the export has the key and the passwords: pipe it into ssh HOST svipctl config import, or redirect it to a file");
	if (fstat(STDOUT_FILENO, &st) == -1)
		generate_fail(OUTPUT, strerror(errno));
	if (S_ISREG(st.st_mode) && (st.st_mode & (S_IRWXG | S_IRWXO)) != 0 &&
	    fchmod(STDOUT_FILENO, 0600) == -1)
		generate_fail(OUTPUT,
		    text_of(
		        "other users may read this file, and its mode can't be changed (%s): choose another file",
		        strerror(errno)));
}

static void
add_file(json_t *export, const char *path)
{
	static char content[CONF_SIZE_MAX + 1];
	long size = conf_slurp(path, content, CONF_SIZE_MAX, NULL);

	if (size < 0)
		generate_fail(path, strerror((int)-size));
	export_format_add_file(export, path, content, (size_t)size);
	explicit_bzero(content, (size_t)size);
}

static void
warn_of_other_directory(const char *path)
{
	generate_complain(path,
	    "is not in the directory of svipd.conf, so the import will not write it: copy it to each host yourself");
}

static void
add_secrets(json_t *export, const struct settings *set)
{
	const char *password[CONF_PASSWORD_FILES_MAX];
	int n = conf_list_password_files(set, password);

	add_file(export, set->key_file);
	if (!conf_is_in_same_directory(set->key_file, set->file))
		warn_of_other_directory(set->key_file);
	for (int i = 0; i < n; i++) {
		if (conf_is_in_same_directory(password[i], set->file))
			add_file(export, password[i]);
		else
			warn_of_other_directory(password[i]);
	}
}

/* Exits unless svipd would accept the configuration on this host. */
static struct settings *
load_configuration(const char *directory)
{
	static struct conf_report report;
	char file[2 * SET_PATH_MAX];
	struct settings *set;

	snprintf(file, sizeof(file), "%s/svipd.conf", directory);
	set = host_load(file, NULL, &report);
	if (set == NULL) {
		conf_report_print(&report, stderr, stderr);
		generate_fail(file,
		    report.denied && geteuid() != 0
		        ? "nothing was exported: run the command as root"
		        : "nothing was exported: correct the errors above, or run the command on a host that is set up");
	}
	for (int i = 0; i < report.n_included; i++)
		generate_complain(report.included[i],
		    "is an included file, which is not exported: give each host its own before the import");
	return set;
}

int
config_export(const struct given *g)
{
	static struct setup_files place;
	struct settings *set;
	json_t *export;

	protect_output();
	setup_files_choose_directory(&place, g->dir ?: SERVICE_DIRECTORY);
	set = load_configuration(place.directory);
	export = export_format_create(place.directory);
	add_file(export, set->file);
	add_secrets(export, set);
	settings_free(set);
	export_format_write(export);
	json_decref(export);
	return DONE;
}
