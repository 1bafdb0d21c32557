/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Loads the configuration file in a job, because its file system may stall. Must not call a file
 * invalid that only root can read: outside systemd, svipd reads its files before it drops root.
 */
#include "config_check.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "conf/conf.h"
#include "ipc_client.h"
#include "job.h"
#include "os/clock.h"
#include "util/text.h"

enum { LIMIT_S = 5 };

static struct check_file result;
static int text_fd = -1; /* while a job runs: the memfd to which it writes the first error */
static svip_ms began;

static const char *
find_first_error(const struct conf_report *report)
{
	for (int i = 0; i < report->n; i++) {
		if (report->message[i].kind == CONF_FAULT)
			return conf_message_text(&report->message[i]);
	}
	return "";
}

/* Returns an enum check_file_verdict. */
static int
load_file(void *arg, int fd)
{
	static struct conf_report report;
	const struct settings *active = ipc_client_settings();
	struct settings *set = host_load(active->file, active, &report);
	enum check_file_verdict verdict = CHECK_FILE_VALID;
	const char *error;

	if (set != NULL && set->self < 0)
		verdict = CHECK_FILE_OTHER_HOST;
	/* This leaves out the files that the settings name, such as the key. */
	if (set == NULL && report.denied)
		set = conf_load(active->file, NULL, &report);
	if (set != NULL) {
		settings_free(set);
		return (int)verdict;
	}
	if (report.denied)
		return CHECK_FILE_DENIED;
	error = find_first_error(&report);
	return write(fd, error, strlen(error)) > 0 ? CHECK_FILE_INVALID : CHECK_FILE_UNKNOWN;
}

static void
on_loaded(void *arg, int status)
{
	ssize_t n = pread(text_fd, result.error, sizeof(result.error) - 1, 0);

	result.error[n > 0 ? n : 0] = '\0';
	result.verdict = status == -1 ? CHECK_FILE_UNKNOWN : (enum check_file_verdict)status;
	close(text_fd);
	text_fd = -1;
}

void
config_check_begin(void)
{
	if (text_fd != -1)
		return;
	text_fd = memfd_create("error", MFD_CLOEXEC);
	result.verdict = text_fd != -1 ? CHECK_FILE_PENDING : CHECK_FILE_UNKNOWN;
	began = clock_ms();
	if (text_fd != -1)
		job_begin(load_file, on_loaded, NULL, text_fd, LIMIT_S);
}

const struct check_file *
config_check_result(void)
{
	/* No signal may be able to end a job that waits for its file system. */
	if (result.verdict == CHECK_FILE_PENDING && clock_ms() - began > LIMIT_S * 1000)
		result.verdict = CHECK_FILE_UNKNOWN;
	return &result;
}
