/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `setup` share. The code of `config generate` finds the cluster and prints
 * svipd.conf. Every function here exits on an error, and leaves no new file then.
 *
 *   setup         the command
 *   setup_report  prints what was found and written, and the remaining steps
 *   setup_vips    which master gets which address
 *   setup_login   asks for the passwords of Redis, and tries them
 *   setup_owner   gives the files to svipd's user
 *   setup_repair  prints the commands that repair the files, or move them away
 *   setup_files   collects the files in memory, and then writes all or none
 */
#ifndef SETUP_IN_H
#define SETUP_IN_H

#include "generate_in.h"

/* The user as which the service runs. */
#define SETUP_USER "svipd"

/* ---- setup_files.c ---- */

/* svipd.conf, the key, Sentinel's password, the common one of Redis, and one for each master. */
enum { SETUP_FILES_MAX = 4 + SVIP_INSTANCES_MAX };

struct setup_file {
	char path[SET_PATH_MAX];
	const char *name; /* the last part of `path` */
	char *content;
	size_t size;
	mode_t mode;
	bool is_kept; /* the user has put it there, so it is not written */
};

struct setup_files {
	char directory[SET_PATH_MAX];
	bool is_new_directory;
	int n;
	struct setup_file file[SETUP_FILES_MAX];
};

void setup_files_choose_directory(struct setup_files *, const char *directory);
/* Returns the path of a configuration or a key that is in the directory (text_of()), or NULL. */
const char *setup_files_find_existing(const struct setup_files *);
/* Finds a lack of permission before the user has typed any password. */
void setup_files_check_writable(const struct setup_files *);
/* Returns true if `path`, which may be NULL, leads to the regular file `name` in the directory. */
bool setup_files_is_at(const struct setup_files *, const char *name, const char *path);
/* Adds an empty file with mode 0600. */
struct setup_file *setup_files_add(struct setup_files *, const char *name);
/* Adds a password's file, and returns its path. `source` is the user's file, or NULL. */
const char *setup_files_add_password(
    struct setup_files *, const char *name, const char *password, const char *source);
/* Adds a new key, and returns its path. */
const char *setup_files_add_key(struct setup_files *);
/* Creates the directory if needed, and writes the files in the order in which they were added. */
void setup_files_write(struct setup_files *);
/* Wipes and frees the contents. */
void setup_files_wipe(struct setup_files *);

/* ---- setup_repair.c: each function prints to stderr, after the caller's warning or error ---- */

/* For a file that only svipd uses. */
void setup_repair_print_chmod(const char *path);
/* For files that another service may use. `kind` is "ca", "cert" or "key". */
void setup_repair_print_tls_copy(const struct setup_files *, const char *path, const char *kind);
void setup_repair_print_password_copy(const struct setup_files *, const struct setup_file *);
/* For the files that have just been written. The options must be as the user has given them. */
void setup_repair_print_undo(const struct setup_files *, const struct given *);
/* For older files. Prints nothing if svipd has run with them. */
void setup_repair_print_undo_if_unused(const struct setup_files *, const struct given *);

/* ---- setup_owner.c ---- */

/*
 * Gives the files, and a new directory, to the user svipd. It only warns if it can't, or if svipd
 * can't use an existing directory, a kept password or a TLS file.
 */
void setup_owner_change(const struct setup_files *, const struct given *);
/*
 * Gives the files, and a new directory, to this user, and warns if the user can't write to an
 * existing directory. Returns 0 or -errno.
 */
struct passwd;
int setup_owner_give(const struct setup_files *, const struct passwd *);

/* ---- setup_login.c ---- */

/*
 * Finds the password of each master, adds a file for each different one, and fills in `logins`.
 * Returns the path of the first such file, or NULL if no master has a password.
 */
const char *setup_login_find(struct generate_found *, const struct given *, struct setup_files *);

/* ---- setup_vips.c ---- */

struct setup_vips {
	int n;
	struct generate_vip vip[GIVEN_VIPS_MAX];
	struct generate_masters left_out;
	bool allows_used; /* --allow-used-address */
};

/* Parses the options --vip, and checks what needs no server. */
void setup_vips_parse(struct setup_vips *, const struct given *);
/* Finds the master of each address, and moves the masters without one to `left_out`. */
void setup_vips_assign(struct setup_vips *, struct generate_masters *);
/* Refuses the addresses of the hosts and of other machines, and finds each VIP's interface. */
void setup_vips_check(struct setup_vips *, const struct generate_found *);

/* ---- setup_report.c ---- */

void setup_report_print(const struct generate_found *, const struct given *,
    const struct setup_vips *, const struct setup_files *);

#endif
