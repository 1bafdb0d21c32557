/* SPDX-License-Identifier: BSD-2-Clause */
/* Hands log lines to stderr, syslog or the journal. Must never wait for them. */
#include "log_sink.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "clock.h"
#include "realtime.h"

/* The size limit of one log record, including its journal fields. */
enum { RECORD_MAX = 2 * LOG_SINK_LINE_MAX + 1024 };
enum { QUEUE_BYTES = 1 << 20, DRAIN_MS = 500 };

static struct {
	enum log_sink kind;
	struct sockaddr_un to;
	/*
	 * The log socket; for stderr, the write end of the pipe to copy_to_file(). -1 if there is
	 * none.
	 */
	int fd;
	int queue;          /* the read end of that pipe */
	atomic_long queued; /* bytes that have not reached the file yet */
} sink = { .kind = LOG_SINK_STDERR, .fd = -1 };

void
log_sink_open(enum log_sink kind, const char *path)
{
	if (sink.fd != -1)
		close(sink.fd);
	sink.kind = kind;
	sink.fd = -1;
	if (path == NULL)
		return;
	sink.to = (struct sockaddr_un){ .sun_family = AF_UNIX };
	snprintf(sink.to.sun_path, sizeof(sink.to.sun_path), "%s", path);
	sink.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
}

int
log_sink_fd(void)
{
	return sink.fd;
}

/*
 * Sends a record as one datagram, and fails if the receiver's queue is full. It is addressed to the
 * socket's path each time, because the log daemon may have been restarted.
 */
static bool
send_record(const char *record, int len)
{
	return sendto(sink.fd, record, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL,
	           (const struct sockaddr *)&sink.to, sizeof(sink.to)) == len;
}

/* Sends a line in the format of RFC 3164, section 4.1, without the host name, as syslog(3) does. */
static bool
put_syslog(int priority, const char *line)
{
	char record[RECORD_MAX], when[32] = "";
	time_t seconds = (time_t)(clock_wall_us() / 1000000);
	struct tm tm;
	int len;

	if (localtime_r(&seconds, &tm) != NULL)
		strftime(when, sizeof(when), "%b %e %T ", &tm);
	len = snprintf(record, sizeof(record), "<%d>%ssvipd[%d]: %s", LOG_DAEMON | priority, when,
	    (int)getpid(), line);
	return send_record(record, len);
}

/*
 * Sends a line and its fields to the journal. The simple NAME=value format is enough, because no
 * value contains a newline.
 */
static bool
put_journal(int priority, const char *line, const struct log_field *field, int n)
{
	char record[RECORD_MAX];
	int len = snprintf(record, sizeof(record),
	    "PRIORITY=%d\nSYSLOG_FACILITY=%d\nSYSLOG_IDENTIFIER=svipd\nMESSAGE=%s\n", priority,
	    LOG_DAEMON >> 3, line);

	for (int i = 0; i < n; i++) {
		int more = snprintf(record + len, sizeof(record) - (size_t)len, "%s=%s\n",
		    field[i].name, field[i].value);

		if (more >= (int)sizeof(record) - len)
			break; /* send only the fields that fit */
		len += more;
	}
	return send_record(record, len);
}

/* The thread that writes to stderr when that is a file. Writes whole lines only, as other
 * processes share the file. */
static void *
copy_to_file(void *arg)
{
	static char text[16 * LOG_SINK_LINE_MAX];
	size_t have = 0;
	ssize_t n;

	while ((n = read(sink.queue, text + have, sizeof(text) - have)) > 0) {
		const char *end = memrchr(text, '\n', have += (size_t)n);
		size_t len = end != NULL ? (size_t)(end + 1 - text) : 0;

		(void)!write(STDERR_FILENO, text, len);
		memmove(text, text + len, have -= len);
		sink.queued -= (long)len;
	}
	return NULL;
}

static void
drain(void)
{
	for (int ms = 0; sink.queued > 0 && ms < DRAIN_MS; ms++)
		(void)poll(NULL, 0, 1);
}

void
log_sink_background(void)
{
	pthread_t thread;
	struct stat st;
	int fd[2];

	if (sink.kind != LOG_SINK_STDERR || fstat(STDERR_FILENO, &st) != 0 ||
	    !S_ISREG(st.st_mode) || pipe2(fd, O_CLOEXEC) != 0)
		return;
	(void)fcntl(fd[1], F_SETPIPE_SZ, QUEUE_BYTES);
	sink.queue = fd[0];
	if (fcntl(fd[1], F_SETFL, O_NONBLOCK) != 0 ||
	    realtime_start(&thread, copy_to_file, NULL) != 0) {
		close(fd[0]);
		close(fd[1]);
		return;
	}
	pthread_detach(thread);
	sink.fd = fd[1];
	atexit(drain);
}

/*
 * Passes a record to the thread that writes the log file. A pipe write of at most PIPE_BUF bytes is
 * atomic, so no partial line is queued.
 */
static bool
enqueue(const char *record, int len)
{
	if (write(sink.fd, record, (size_t)len) != len)
		return false;
	sink.queued += len;
	return true;
}

/*
 * Writes a line to stderr without blocking. A writable pipe or terminal has room for a whole line.
 */
static bool
put_stderr(const char *word, const char *line)
{
	struct pollfd p = { .fd = STDERR_FILENO, .events = POLLOUT };
	char record[LOG_SINK_LINE_MAX + 64];
	int len = snprintf(record, sizeof(record), "svipd: %s: %s\n", word, line);
	ssize_t sent;

	if (sink.fd != -1)
		return enqueue(record, len);
	sent = send(STDERR_FILENO, record, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (sent == -1 && errno == ENOTSOCK) {
		if (poll(&p, 1, 0) != 1 || (p.revents & POLLOUT) == 0)
			return false;
		sent = write(STDERR_FILENO, record, (size_t)len);
	}
	return sent == len;
}

bool
log_sink_put(int priority, const char *word, const char *line, const struct log_field *field, int n)
{
	if (sink.kind == LOG_SINK_SYSLOG)
		return put_syslog(priority, line);
	if (sink.kind == LOG_SINK_JOURNAL)
		return put_journal(priority, line, field, n);
	return put_stderr(word, line);
}

bool
log_sink_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	unsigned long long device, inode;
	struct stat st;

	return stream != NULL && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
	       fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}
