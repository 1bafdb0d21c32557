/* SPDX-License-Identifier: BSD-2-Clause */
/* A child drops its privileges for good; the kernel says what is left. Without root only the
 * refusals can be seen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include <cap-ng.h>
#include <pwd.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "leave_out.h"
#include "os/priv.h"

enum { NET_ADMIN_AND_RAW = 1 << 12 | 1 << 13 };

/* A line of /proc/self/status, without its name. */
static const char *
status(const char *name)
{
	static char line[256];
	FILE *f = fopen("/proc/self/status", "r");
	size_t len = strlen(name);
	const char *found = "";

	while (f != NULL && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, name, len) == 0 && line[len] == ':') {
			line[strcspn(line, "\n")] = '\0';
			found = line + len + 1;
			while (*found == '\t' || *found == ' ')
				found++;
			break;
		}
	if (f != NULL)
		fclose(f);
	return found;
}

static bool
caps_are(const char *set, unsigned long long wanted)
{
	return strtoull(status(set), NULL, 16) == wanted;
}

/* Runs f in a child; it returns 0 or the line that failed. */
static int
in_child(int (*f)(void))
{
	int st;
	pid_t child = fork();

	if (child == 0)
		_exit(f());
	assert_true(child > 0);
	assert_int_equal(waitpid(child, &st, 0), child);
	return WIFEXITED(st) ? WEXITSTATUS(st) : -1;
}

#define NEED(x)                                                                                    \
	do {                                                                                       \
		if (!(x))                                                                          \
			return __LINE__ % 250 + 1;                                                 \
	} while (0)

static int
change_user(void)
{
	return setuid(0) != 0 || setuid(65534) != 0;
}

static void
need_root(void)
{
	if (in_child(change_user) != 0)
		LEAVE_OUT_FOR_PRIVILEGE("root");
}

static void
need_network_root(void)
{
	need_root();
	if ((strtoull(status("CapEff"), NULL, 16) & NET_ADMIN_AND_RAW) != NET_ADMIN_AND_RAW)
		LEAVE_OUT_FOR_PRIVILEGE("network capabilities");
}

static int
drop_and_look(void)
{
	const char *why = "";
	struct passwd *pw = getpwnam("nobody");

	NEED(pw != NULL);
	NEED(priv_drop("nobody", NULL, true, &why));
	NEED(getuid() == pw->pw_uid && geteuid() == pw->pw_uid && getgid() == pw->pw_gid);
	NEED(caps_are("CapEff", NET_ADMIN_AND_RAW) && caps_are("CapPrm", NET_ADMIN_AND_RAW));
	NEED(caps_are("CapInh", 0) && caps_are("CapAmb", 0) && caps_are("CapBnd", 0));
	NEED(strcmp(status("NoNewPrivs"), "1") == 0);
	NEED(strcmp(status("Groups"), "") == 0);
	NEED(setuid(0) < 0);
	NEED(socket(AF_PACKET, SOCK_RAW, 0) >= 0);
	return 0;
}

static int
drop_twice(void)
{
	const char *why = "";

	NEED(priv_drop("nobody", NULL, true, &why));
	NEED(priv_drop("nobody", NULL, true, &why)); /* as systemd starts it: User= and both */
	NEED(caps_are("CapEff", NET_ADMIN_AND_RAW));
	NEED(!priv_drop("root", NULL, true, &why));
	NEED(strstr(why, "only root can become user \"root\"") != NULL);
	return 0;
}

static int
drop_all_and_look(void)
{
	const char *why = "";

	NEED(priv_drop("nobody", NULL, false, &why));
	NEED(caps_are("CapEff", 0) && caps_are("CapPrm", 0) && caps_are("CapBnd", 0));
	NEED(strcmp(status("NoNewPrivs"), "1") == 0);
	NEED(socket(AF_PACKET, SOCK_RAW, 0) < 0);
	/* What is gone can't be kept. */
	NEED(!priv_drop("nobody", NULL, true, &why));
	NEED(strstr(why, "CAP_NET_ADMIN and CAP_NET_RAW are needed") != NULL);
	return 0;
}

static int
stay_root(void)
{
	const char *why = "";

	NEED(priv_drop("root", "root", true, &why));
	NEED(getuid() == 0 && caps_are("CapEff", NET_ADMIN_AND_RAW) && caps_are("CapBnd", 0));
	/* Not even a program that root runs gets anything back. */
	NEED(system("grep -q '^CapEff:.0000000000000000$' /proc/self/status") == 0);
	return 0;
}

static void
the_daemon_keeps_two_capabilities_and_nothing_else(void **state)
{
	need_network_root();
	assert_int_equal(in_child(drop_and_look), 0);
}

static void
a_daemon_that_is_not_root_keeps_what_it_needs_or_fails(void **state)
{
	need_network_root();
	assert_int_equal(in_child(drop_twice), 0);
}

static void
scripts_get_nothing_and_cannot_get_it_back(void **state)
{
	need_root();
	assert_int_equal(in_child(drop_all_and_look), 0);
}

static void
even_root_keeps_two_capabilities_only(void **state)
{
	need_network_root();
	assert_int_equal(in_child(stay_root), 0);
}

static int
drop_with_less(void)
{
	const char *why = "";

	capng_get_caps_process();
	capng_update(CAPNG_DROP, CAPNG_EFFECTIVE | CAPNG_PERMITTED, CAP_NET_ADMIN);
	NEED(capng_apply(CAPNG_SELECT_CAPS) == 0);
	NEED(!priv_drop("nobody", NULL, true, &why));
	NEED(strstr(why, "the capability net_admin is missing") != NULL);
	return 0;
}

static void
a_container_without_a_capability_is_told_which(void **state)
{
	need_root();
	assert_int_equal(in_child(drop_with_less), 0);
}

static int
mount_empty_run(void)
{
	NEED(unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	NEED(mount("none", "/run", "tmpfs", 0, NULL) == 0);
	return 0;
}

static int
take_a_volume(void)
{
	const char *why = "";
	struct stat st;

	NEED(mount_empty_run() == 0);
	NEED(mkdir(PRIV_DIRECTORY, 0755) == 0);
	NEED(priv_directory(PRIV_DIRECTORY "/svipd.sock", "nobody", NULL, &why));
	NEED(stat(PRIV_DIRECTORY, &st) == 0 && st.st_uid == getpwnam("nobody")->pw_uid);
	/* in the next image the user has another number */
	NEED(chown(PRIV_DIRECTORY, 12345, 12345) == 0);
	NEED(priv_directory(PRIV_DIRECTORY "/svipd.sock", "nobody", NULL, &why));
	NEED(stat(PRIV_DIRECTORY, &st) == 0 && st.st_uid == getpwnam("nobody")->pw_uid);
	return 0;
}

static void
a_volume_that_root_has_made_is_taken_over(void **state)
{
	need_root();
	if (in_child(mount_empty_run) != 0)
		LEAVE_OUT_FOR_PRIVILEGE("mount namespaces");
	assert_int_equal(in_child(take_a_volume), 0);
}

static void
names_that_do_not_exist_are_named(void **state)
{
	const char *why = "";

	assert_false(priv_drop("no-such-user-here", NULL, true, &why));
	assert_string_equal(why, "user \"no-such-user-here\" does not exist");
	assert_false(priv_drop("nobody", "no-such-group-here", true, &why));
	assert_string_equal(why, "group \"no-such-group-here\" does not exist");
}

static void
the_run_directory_is_made_once(void **state)
{
	char dir[] = "/tmp/svipd-priv.XXXXXX", file[96], made[64];
	const char *why = "";
	struct stat st;

	assert_non_null(mkdtemp(dir));
	snprintf(made, sizeof(made), "%s/run", dir);
	snprintf(file, sizeof(file), "%s/svipd.sock", made);
	assert_true(priv_directory(file, NULL, NULL, &why));
	assert_true(priv_directory(file, NULL, NULL, &why));
	assert_int_equal(stat(made, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0755);
	assert_int_equal(rmdir(made), 0);
	assert_int_equal(rmdir(dir), 0);
	assert_false(priv_directory("/nowhere/at/all", NULL, NULL, &why));
	assert_string_equal(why, "directory /nowhere/at: No such file or directory");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_daemon_keeps_two_capabilities_and_nothing_else),
		cmocka_unit_test(a_daemon_that_is_not_root_keeps_what_it_needs_or_fails),
		cmocka_unit_test(scripts_get_nothing_and_cannot_get_it_back),
		cmocka_unit_test(even_root_keeps_two_capabilities_only),
		cmocka_unit_test(a_container_without_a_capability_is_told_which),
		cmocka_unit_test(a_volume_that_root_has_made_is_taken_over),
		cmocka_unit_test(names_that_do_not_exist_are_named),
		cmocka_unit_test(the_run_directory_is_made_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
