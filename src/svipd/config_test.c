/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipd -t`: reads the configuration as the service would at its start. Must not fail for a
 * configuration with which the service starts, because the init scripts rely on it. `svipd -P`
 * lists the password files that must be copied with it.
 */
#include "config_test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "conf/conf.h"
#include "os/priv.h"
#include "os/same_file.h"

/*
 * Returns true if the service starts as its own user, which it does under systemd. Other init
 * systems and containers start it as root, and it reads the files before it drops its privileges.
 * The directory is the one that sd_booted(3) looks for.
 */
static bool
starts_as_own_user(const struct settings *set)
{
	return access("/run/systemd/system", F_OK) == 0 && conf_has_service_user(set);
}

/*
 * Becomes the service's user, and returns true if the file is then to be read again. A draft, such
 * as one in root's home directory, need not be readable: the service will get a copy.
 */
static bool
become_service_user(const struct settings *set, const char *file, const char *service_file)
{
	bool is_draft = !is_same_file(file, service_file);
	const char *why;

	if (!priv_drop(set->user, set->group_name, false, &why)) {
		printf("%s: warning: not checked as the user %s: %s\n", file, set->user, why);
		return false;
	}
	return !is_draft || access(file, R_OK) == 0;
}

int
config_test(const char *file, const char *service_file)
{
	static struct conf_report report;
	struct settings *set = host_load(file, NULL, &report);

	if (set != NULL && geteuid() == 0 && starts_as_own_user(set) &&
	    become_service_user(set, file, service_file)) {
		struct settings *of_root = set;

		set = host_load(file, of_root, &report);
		if (set == NULL)
			fprintf(stderr,
			    "%s: svipd would not start, because systemd runs it as the user %s:\n",
			    file, of_root->user);
		settings_free(of_root);
	}
	conf_report_print(&report, stderr, stdout);
	if (set == NULL)
		return 1;
	if (set->self < 0)
		printf("%s: warning: " NOT_HERE ": svipd would wait for it; %s\n", file,
		    host_advice(set));
	conf_summary(set, stdout);
	settings_free(set);
	return 0;
}

int
config_list_password_files(const char *file)
{
	static struct conf_report report;
	struct settings *set = host_load(file, NULL, &report);
	const char *path[CONF_PASSWORD_FILES_MAX];

	if (set == NULL) {
		conf_report_print(&report, stderr, stderr);
		return 1;
	}
	for (int i = 0, n = conf_list_password_files(set, path); i < n; i++) {
		if (conf_is_in_same_directory(path[i], file))
			puts(basename(path[i]));
	}
	settings_free(set);
	return 0;
}
