/* SPDX-License-Identifier: BSD-2-Clause */
/* The command line, signals, and the order of starting and stopping. */
#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <getopt.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/conf.h"
#include "config_test.h"
#include "daemon.h"
#include "failed_starts.h"
#include "net/heartbeat_socket.h"
#include "net/rtnl.h"
#include "os/clock.h"
#include "os/daemonise.h"
#include "os/log.h"
#include "os/log_sink.h"
#include "os/priv.h"
#include "os/sdnotify.h"
#include "reconfig/file.h"
#include "reconfig/reload.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"
#include "vip/vip.h"

#define DEFAULT_FILE "/etc/svipd/svipd.conf"
#define DEFAULT_SOCKET "/run/svipd/svipd.sock"
#define DEFAULT_PIDFILE "/run/svipd/svipd.pid"

enum {
	LOOK_US = 200000,
	/*
	 * How often a reload is tried while the kernel's rtnetlink lock or the file system is busy.
	 */
	RELOAD_LOOKS = 50,
	FREE_LOOK_US = 20000,
	/* How often the heartbeat port is tried, in case a killed process still has it. */
	FREE_LOOKS = 25,
};

static void
usage(FILE *out)
{
	fputs("usage: svipd [-ntcP] [-f FILE] [-p PIDFILE] [-s SOCKET] [-l LEVEL] | -V | -h\n"
	      "\n"
	      "Keeps a virtual IP address on the host whose Redis a majority of the\n"
	      "Sentinels names as master.\n"
	      "\n"
	      "  -f, --file FILE        configuration (" DEFAULT_FILE ")\n"
	      "  -n, --foreground       stay in the foreground, log to stderr\n"
	      "  -t, --test             check the configuration and exit: 0 valid, 1 not\n"
	      "  -P, --password-files   list the password files beside FILE, and exit\n"
	      "  -c, --clean            clean up after a killed svipd and exit\n"
	      "  -p, --pidfile PIDFILE  (" DEFAULT_PIDFILE ")\n"
	      "  -s, --socket SOCKET    for svipctl (" DEFAULT_SOCKET ")\n"
	      "  -l, --log-level LEVEL  error, warning, notice, info or debug; overrides the\n"
	      "                         file's\n"
	      "  -V, --version          print the version and exit\n"
	      "  -h, --help             print this and exit\n"
	      "\n"
	      "Signals: HUP reload, TERM and INT clean stop, USR1 log the status,\n"
	      "USR2 exit and keep the addresses for a process that starts immediately.\n",
	    out);
}

/* Closes stdout and returns the exit status, which is not 0 if any output was lost. */
static int
printed(int status)
{
	bool lost = fflush(stdout) != 0 || ferror(stdout) != 0;

	if (fclose(stdout) == 0 && !lost)
		return status;
	fprintf(stderr, "svipd: stdout: %s\n", strerror(errno));
	return status != 0 ? status : 1;
}

/* Exits on -h, -V and on errors. */
static void
read_options(int argc, char **argv, struct daemon_options *o)
{
	static const struct option options[] = {
		{ "file", required_argument, NULL, 'f' },
		{ "foreground", no_argument, NULL, 'n' },
		{ "test", no_argument, NULL, 't' },
		{ "password-files", no_argument, NULL, 'P' },
		{ "clean", no_argument, NULL, 'c' },
		{ "pidfile", required_argument, NULL, 'p' },
		{ "socket", required_argument, NULL, 's' },
		{ "log-level", required_argument, NULL, 'l' },
		{ "version", no_argument, NULL, 'V' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	int c;

	*o = (struct daemon_options){
		.file = DEFAULT_FILE, .socket = DEFAULT_SOCKET, .pidfile = DEFAULT_PIDFILE
	};
	while ((c = getopt_long(argc, argv, "f:ntPcp:s:l:Vh", options, NULL)) != -1) {
		switch (c) {
		case 'f':
			o->file = optarg;
			break;
		case 'n':
			o->foreground = true;
			break;
		case 't':
			o->test = true;
			break;
		case 'P':
			o->password_files = true;
			break;
		case 'c':
			o->clean = o->foreground = true;
			break;
		case 'p':
			o->pidfile = optarg;
			break;
		case 's':
			o->socket = optarg;
			break;
		case 'l':
			o->level_given = true;
			if (log_level_read(optarg, &o->level))
				break;
			fprintf(stderr, "svipd: -l %s: not error, warning, notice, info or debug\n",
			    optarg);
			exit(2);
		case 'V':
			puts("svipd " PACKAGE_VERSION);
			exit(printed(0));
		case 'h':
			usage(stdout);
			exit(printed(0));
		default:
			usage(stderr);
			exit(2);
		}
	}
	if (optind != argc) {
		fprintf(stderr, "svipd: %s: unexpected argument; only options are accepted\n",
		    argv[optind]);
		usage(stderr);
		exit(2);
	}
}

/* Makes a relative path absolute, because the daemon changes its working directory to /. */
static void
make_absolute(const char **file)
{
	char *dir, *path;

	if ((*file)[0] == '/')
		return;
	dir = getcwd(NULL, 0);
	if (dir == NULL || asprintf(&path, "%s/%s", dir, *file) == -1) {
		fprintf(stderr, "svipd: %s: the working directory can't be determined\n", *file);
		exit(1);
	}
	free(dir);
	*file = path;
}

/* ---- signals ---- */

/*
 * Reloads after SIGHUP. It first retries while the kernel's rtnetlink lock or the file system is
 * busy, because a reload may have to remove an address, and the signal will not be repeated.
 */
static void
on_reload(struct ev_loop *loop, ev_timer *w, int revents)
{
	static int looks;
	const char *why;
	bool busy, readable = file_responds(&why);

	if ((!readable || !rtnl_free()) && ++looks < RELOAD_LOOKS) {
		clock_alarm(loop, w, LOOK_US / 1000);
		return;
	}
	looks = 0;
	if (reload_file(readable, &why, &busy))
		return;
	log_error("reload refused, nothing has changed");
	for (size_t len; (len = strcspn(why, "\n")) > 0; why += len + strspn(why + len, "\n"))
		log_error("%.*s", (int)len, why);
}

static void
on_signal(struct ev_loop *loop, ev_signal *w, int revents)
{
	static ev_timer again;

	switch (w->signum) {
	case SIGTERM:
	case SIGINT:
		daemon_stop(w->signum == SIGTERM ? "SIGTERM" : "SIGINT", w->signum == SIGTERM);
		return;
	case SIGHUP:
		if (!ev_is_active(&again)) {
			ev_init(&again, on_reload);
			on_reload(loop, &again, 0);
		}
		return;
	case SIGUSR1:
		ipc_server_status();
		return;
	case SIGUSR2:
		daemon_leave();
		return;
	}
}

/*
 * Blocks or unblocks SIGHUP and SIGUSR1. Until svipd has handlers they would kill it, so they stay
 * pending during the start.
 */
static void
hold_requests(int how)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGUSR1);
	sigprocmask(how, &set, NULL);
}

/* ---- svipd -c: what a process that was killed has left in the kernel ---- */

static bool
is_taken(uint16_t port, int family)
{
	int fd = heartbeat_socket_open(family, port);

	if (fd >= 0)
		close(fd);
	return fd == -EADDRINUSE;
}

/*
 * Returns true if the heartbeat port is in use, as by an svipd with another pid file. It retries
 * briefly, because the kernel needs a moment to free a killed process's port.
 */
static bool
another_runs(uint16_t port)
{
	for (int i = 0; i < FREE_LOOKS; i++) {
		if (!is_taken(port, 4) && !is_taken(port, 6))
			return false;
		usleep(FREE_LOOK_US);
	}
	return true;
}

/*
 * Removes leftover addresses and nftables tables. The caller must have locked the pid file. Returns
 * false if something remains, and logs what.
 */
static bool
remove_leftovers(struct ev_loop *loop, const struct settings *set, uint64_t id)
{
	static const struct vip_calls nobody;
	bool done;
	int rc;

	if (another_runs(set->port)) {
		log_error(
		    "an svipd with another pid file runs here: UDP port %u is in use", set->port);
		return false;
	}
	rc = vip_init(loop, &nobody, false, id);
	if (rc != 0) {
		log_error("netlink: %s", strerror(-rc));
		return false;
	}
	for (int i = 0; i < set->n_instances; i++) {
		const struct set_instance *in = &set->instance[i];

		vip_add(i, in->interface, in->address, in->n_addresses);
		vip_routes(i, in->route, in->n_routes);
	}
	done = vip_clean(set->cluster);
	vip_fini(false);
	return done;
}

static int
clean(struct settings *set, uint64_t id)
{
	struct ev_loop *loop = ev_default_loop(EVFLAG_AUTO);
	bool done = loop != NULL && remove_leftovers(loop, set, id);

	settings_free(set);
	daemonise_fini();
	return !done;
}

/* ---- start and exit ---- */

static int
give_up(const char *why)
{
	log_error("%s", why);
	daemonise_failed(why);
	return 1;
}

/*
 * Exits on a signal that arrives before svipd holds any VIP. As PID 1 of a container, svipd would
 * ignore the signal without a handler.
 */
static void
leave(int sig)
{
	_exit(0);
}

/*
 * Waits until this host has one of the addresses in `nodes`, which at boot may come later than
 * svipd. It reports readiness first, so that whoever started it is not blocked. Returns the new
 * settings.
 */
static struct settings *
wait_for_address(const char *file, struct settings *set)
{
	static struct conf_report report;

	log_warning("waiting: " NOT_HERE "; %s", host_advice(set));
	signal(SIGHUP, SIG_IGN);
	signal(SIGUSR1, SIG_IGN);
	signal(SIGUSR2, leave);
	signal(SIGTERM, leave);
	signal(SIGINT, leave);
	sdnotify_send("READY=1\nSTATUS=waiting: " NOT_HERE);
	daemonise_ready();
	while (set == NULL || set->self < 0) {
		struct settings *known = set;

		usleep(LOOK_US);
		sdnotify_send("WATCHDOG=1");
		set = host_load(file, known, &report);
		settings_free(known);
	}
	return set;
}

static int
run(struct daemon_options *o, struct settings *set)
{
	enum { SIGNALS = 5 };
	static const int signals[SIGNALS] = { SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2 };
	static ev_signal watch[SIGNALS];
	struct ev_loop *loop;
	const char *why;

	log_init(!o->foreground, o->level_given ? o->level : set->log_level);
	if (!o->foreground && daemonise_fork() != 0)
		return give_up("can't go into the background");
	if (!priv_directory(o->pidfile, set->user, set->group_name, &why) ||
	    daemonise_pidfile(o->pidfile, &why) != 0)
		return give_up(why);
	o->id = daemonise_id();
	if (o->clean)
		return clean(set, o->id);
	if (!o->foreground)
		(void)sdnotify_init();
	if (set->self < 0)
		set = wait_for_address(o->file, set);
	/* Set the log level again: the file may have been edited during the wait for an address. */
	log_level(o->level_given ? o->level : set->log_level);
	if (!ipc_server_start(set, &why))
		return give_up(why);
	loop = context_get()->loop = ev_default_loop(EVFLAG_AUTO);
	if (loop == NULL)
		return give_up("no event loop: does epoll work here?");
	for (int i = 0; i < SIGNALS; i++) {
		ev_signal_init(&watch[i], on_signal, signals[i]);
		ev_signal_start(loop, &watch[i]);
	}
	hold_requests(SIG_UNBLOCK);
	if (!daemon_init(set, &why))
		return give_up(why);
	log_sink_background();
	daemon_start();
	daemonise_ready();
	ev_run(loop, 0);
	daemon_fini();
	daemonise_fini();
	log_notice("stopped");
	return 0;
}

int
main(int argc, char **argv)
{
	struct daemon_options *o = &context_get()->options;
	struct settings *set;
	const char *why;
	bool managed;
	int fd, rc = 1;

	read_options(argc, argv, o);
	make_absolute(&o->file);
	make_absolute(&o->socket);
	make_absolute(&o->pidfile);
	if (o->test)
		return printed(config_test(o->file, DEFAULT_FILE));
	if (o->password_files)
		return printed(config_list_password_files(o->file));
	host_guess_server();
	umask(S_IWGRP | S_IWOTH);
	signal(SIGPIPE, SIG_IGN);
	hold_requests(SIG_BLOCK);
	/*
	 * Disable core dumps, which would contain the keys. The limit is one byte, not zero,
	 * because only that value also stops a dump that the kernel pipes to a program, such as
	 * apport (its fs/coredump.c). If the hard limit is lower already, nothing more can be done.
	 */
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 1, 1 });
	/*
	 * Open /dev/null in place of a closed stdin, stdout or stderr. Otherwise the next file that
	 * svipd opens would get that descriptor, and messages would be written into it.
	 */
	do
		fd = open("/dev/null", O_RDWR);
	while (fd >= 0 && fd <= STDERR_FILENO);
	close(fd);
	/*
	 * svipd -c logs only errors, because the daemon logged the configuration's warnings when it
	 * started.
	 */
	log_init(false, o->level_given ? o->level : o->clean ? SET_LOG_ERROR : SET_LOG_INFO);
	managed = o->foreground && !o->clean && sdnotify_init();
	if (managed)
		failed_starts_wait(o->pidfile, o->file);
	/*
	 * The configuration is accepted even if this host has none of the addresses in `nodes`. At
	 * boot the host's address may come later, and at shutdown, when svipd -c runs, it may have
	 * gone already.
	 */
	set = file_read(&why);
	if (set != NULL) {
		rc = run(o, set);
	} else {
		fputs(why, stderr);
		/*
		 * svipd -c also works without a readable configuration. The pid file identifies
		 * this svipd's leftovers, and its directory belongs to the user svipd.
		 */
		set = o->clean ? calloc(1, sizeof(*set)) : NULL;
		if (set != NULL && getpwnam("svipd") != NULL)
			strcpy(set->user, "svipd");
		if (set != NULL)
			(void)run(o, set);
	}
	if (rc != 0 && managed)
		failed_starts_add();
	return rc;
}
