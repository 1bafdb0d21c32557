/* SPDX-License-Identifier: BSD-2-Clause */
#ifndef SVIPD_CONFIG_TEST_H
#define SVIPD_CONFIG_TEST_H

#define NOT_HERE "none of `nodes` is an address of this host yet"

/*
 * Implements svipd -t. Prints each error in the configuration to stderr, as "FILE:LINE: key:
 * message", and then warnings and a summary to stdout. Returns the exit status. `service_file` is
 * the file with which the service starts. The process may have given up root afterwards.
 */
int config_test(const char *file, const char *service_file);

/*
 * Implements svipd -P. Prints the name of each password file that the configuration uses, and that
 * is in its own directory, on a line of its own. `file` is absolute. Returns the exit status.
 */
int config_list_password_files(const char *file);

#endif
