/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads the configuration file and its companion files, such as FILE.inforce. Must not apply any of
 * them.
 */
#include "file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conf/conf.h"
#include "conf/state_files.h"
#include "os/clock.h"
#include "os/log.h"
#include "os/worker.h"
#include "runtime/context.h"
#include "util/text.h"
#include "vip/vip.h"

static struct conf_report found; /* the last file_look()'s report; too large for the stack */
static char state_directory[SET_PATH_MAX];

struct settings *
file_look(const char *file, const char **why)
{
	static struct svip_addr address[1024];
	const struct conf_host host = { .address = address,
		.n_addresses = vip_locals(address, sizeof(address) / sizeof(address[0])),
		.known = context_get()->set };
	struct settings *set;

	/*
	 * At startup, ask the kernel for this host's addresses. Later that could block the loop, so
	 * use the cached ones.
	 */
	set = host.n_addresses == 0 ? host_load(file, host.known, &found)
	                            : conf_load(file, &host, &found);
	*why = set == NULL ? conf_report_text(&found) : NULL;
	return set;
}

struct settings *
file_read(const char **why)
{
	struct settings *set = file_look(context_get()->options.file, why);

	for (int i = 0; set != NULL && i < found.n; i++)
		log_warning("%s", conf_message_text(&found.message[i]));
	return set;
}

void
file_state_directory(const char *directory)
{
	snprintf(state_directory, sizeof(state_directory), "%s", directory);
}

bool
file_beside(const char *end, char *out, size_t size)
{
	bool is_state = strcmp(end, ".new") != 0 && strcmp(end, ".old") != 0;
	struct state_files s;

	if (!state_files_find(context_get()->options.file, is_state ? state_directory : "", &s))
		return false;
	snprintf(out, size, "%s%s", s.now, end);
	return access(out, F_OK) == 0;
}

const char *
file_beside_name(const char *end)
{
	char path[PATH_MAX + 16] = "";

	(void)file_beside(end, path, sizeof(path));
	return text_of("%.*s", TEXT_MAX - 1, path);
}

struct settings *
file_read_beside(const char *end)
{
	char path[PATH_MAX + 16];
	const char *why;
	struct settings *set;

	if (!file_beside(end, path, sizeof(path)))
		return NULL;
	set = file_look(path, &why);
	if (set == NULL)
		log_warning("%s: ignored: %.*s", path, (int)strcspn(why, "\n"), why);
	return set;
}

/* ---- a stalled file system ---- */

enum {
	PROBE_WAIT_MS = 20,
	/* How long a late result of probe_read() counts. Callers ask again sooner than this. */
	PROBE_VALID_MS = 300,
	PROBE_BYTES = 1 << 20,
};

static struct {
	struct aside *thread;
	char path[2][SET_PATH_MAX];
	atomic_int at; /* index of the path being read */
	/*
	 * If a read finished after its caller gave up, the files count as readable until this time.
	 */
	svip_ms valid_until;
} probe;

/*
 * Reads the configuration file and the key file in the worker thread. It ignores errors, because
 * the parser reports them.
 */
static int
probe_read(void *arg)
{
	static char sink[4096];

	for (int i = 0; i < 2; i++) {
		int fd;

		probe.at = i;
		fd = open(probe.path[i], O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
		if (fd == -1)
			continue;
		for (off_t at = 0; at < PROBE_BYTES && pread(fd, sink, sizeof(sink), at) > 0;)
			at += (off_t)sizeof(sink);
		close(fd);
	}
	explicit_bzero(sink, sizeof(sink));
	return 0;
}

static void
on_probed(void *ctx, int result)
{
	probe.valid_until = clock_ms() + PROBE_VALID_MS;
}

bool
file_responds(const char **why)
{
	const struct context *d = context_get();
	int result;

	if (probe.thread == NULL)
		probe.thread = worker_start(d->loop, on_probed, NULL);
	if (probe.thread == NULL || clock_ms() < probe.valid_until)
		return true;
	if (!worker_busy(probe.thread)) {
		snprintf(probe.path[0], SET_PATH_MAX, "%s", d->options.file);
		snprintf(probe.path[1], SET_PATH_MAX, "%s", d->set->key_file);
		(void)worker_do(probe.thread, probe_read, NULL);
		if (worker_wait(probe.thread, PROBE_WAIT_MS, &result) == 0)
			return true;
	}
	return text_refuse(why, "%s: the file system does not respond; reload again when it does",
	    probe.path[probe.at]);
}
