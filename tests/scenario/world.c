/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the fake clock, the events and the record, and decides which process runs next. Must never
 * read a real clock. */
#include "world.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	EVENTS_MAX = 4096,
	LINES_MAX = 1 << 20,
	HEAP_BYTES = 1 << 26,
	SMALL_BYTES = 256,
	LINES_SHOWN = 25, /* after a failure */
};

struct event {
	int64_t due_us;
	uint64_t number; /* events of the same time keep their order */
	void (*run)(int);
	int arg;
};

static struct shared {
	uint64_t n_made;
	int n_events, n_lines;
	size_t used;
	struct message *unused[2]; /* small and large */
	char awaited[256];
	struct event event[EVENTS_MAX]; /* the next one is last */
	struct world world;
	struct line line[LINES_MAX];
	_Alignas(max_align_t) char heap[HEAP_BYTES];
} * shared;

struct world *world;
int this_host = STORY_TURN;
static int trace;
static void (*observer)(const char *);

void
world_create(uint64_t seed)
{
	if (shared != NULL)
		munmap(shared, sizeof(*shared));
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (shared == MAP_FAILED)
		abort();
	observer = NULL;
	world = &shared->world;
	world->now_us = world->mark_us = INT64_C(100000000000);
	world->random = seed;
	for (int i = 0; i <= STORY_TURN; i++)
		sem_init(&world->turn[i], 1, 0);
}

int64_t
world_ms(void)
{
	return world->now_us / 1000;
}

uint32_t
world_random(uint32_t below)
{
	world->random = world->random * 6364136223846793005u + 1442695040888963407u;
	return (uint32_t)(world->random >> 32) % below;
}

/* ---- memory ---- */

static void *
allocate(size_t size)
{
	void *p = shared->heap + shared->used;

	shared->used += (size + 7) & ~(size_t)7;
	if (shared->used > HEAP_BYTES)
		world_fail("the world is out of memory");
	return p;
}

struct message *
world_message(enum message_kind kind, const void *bytes, size_t len)
{
	bool large = len >= SMALL_BYTES;
	struct message *m = shared->unused[large];

	if (len >= MESSAGE_MAX)
		world_fail("a message of %zu bytes is too long", len);
	if (m != NULL)
		shared->unused[large] = m->next;
	else
		m = allocate(sizeof(*m) + (large ? MESSAGE_MAX : SMALL_BYTES));
	*m = (struct message){ .kind = kind, .len = len };
	memcpy(m->bytes, bytes, len);
	m->bytes[len] = '\0';
	return m;
}

void
world_free(struct message *m)
{
	m->next = shared->unused[m->len >= SMALL_BYTES];
	shared->unused[m->len >= SMALL_BYTES] = m;
}

/* ---- time ---- */

void
world_after(int64_t us, void (*run)(int), int arg)
{
	struct event e = { world->now_us + us, shared->n_made++, run, arg };
	int i = shared->n_events++;

	if (i == EVENTS_MAX)
		world_fail("too many events are pending");
	for (; i > 0 && shared->event[i - 1].due_us <= e.due_us; i--)
		shared->event[i] = shared->event[i - 1];
	shared->event[i] = e;
}

void
world_wake(int host)
{
	if (world->host[host].due_us > world->now_us)
		world->host[host].due_us = world->now_us;
}

/* Runs the events that come before any process is due. Returns that process. */
static int
advance(void)
{
	for (;;) {
		int64_t due = world->story_due_us;
		int next = STORY_TURN;
		struct event e;

		for (int h = 0; h < world->n_hosts; h++) {
			const struct host *host = &world->host[h];

			if (host->running && !host->frozen && host->due_us < due) {
				due = host->due_us;
				next = h;
			}
		}
		if (shared->n_events == 0 || shared->event[shared->n_events - 1].due_us >= due) {
			if (due > world->now_us)
				world->now_us = due;
			return next;
		}
		e = shared->event[--shared->n_events];
		if (e.due_us > world->now_us)
			world->now_us = e.due_us;
		e.run(e.arg);
	}
}

void
world_yield(void)
{
	int next = advance();

	if (next == this_host)
		return;
	sem_post(&world->turn[next]);
	while (sem_wait(&world->turn[this_host]) == -1 && errno == EINTR)
		continue;
}

void
world_leave(void)
{
	world->host[this_host].running = false;
	sem_post(&world->turn[advance()]);
}

/* ---- the record ---- */

static bool
changes_nothing(const char *command)
{
	static const char *const queries[] = { "INFO", "SENTINEL MASTER", "SENTINEL GET-",
		"SENTINEL REPLICAS", "SENTINEL SENTINELS", "SENTINEL CKQUORUM", "SENTINEL MYID",
		"SENTINEL INFO-CACHE", "SUBSCRIBE", "CONFIG GET", "COMMAND LIST", "CLIENT PAUSE 0 ",
		"CLIENT KILL LADDR 0.0.0.0", "ACL USERS" };

	/* Besides PING and ROLE, svipd sends commands without arguments to find renamed ones. */
	if (strchr(command, ' ') == NULL)
		return true;
	for (size_t i = 0; i < sizeof(queries) / sizeof(queries[0]); i++) {
		if (strncmp(command, queries[i], strlen(queries[i])) == 0)
			return true;
	}
	return strstr(command, "permission-check") != NULL;
}

static bool
is_poll(const char *text)
{
	if (strncmp(text, "svipd.", 6) == 0 && text[8] == '>')
		return changes_nothing(strchr(text, ':') + 2);
	return strstr(text, " connects to ") != NULL || strstr(text, " looks up ") != NULL;
}

static void
print(const struct line *l)
{
	dprintf(STDOUT_FILENO, "# %9.1f %s\n", (double)(l->at_us - world->mark_us) / 1000, l->text);
}

void
world_trace(int level)
{
	trace = level;
}

bool
world_matches(const char *pattern, const char *text)
{
	char anywhere[512];

	stpcpy(
	    stpncpy(stpcpy(anywhere, "*"), pattern, strnlen(pattern, sizeof(anywhere) - 3)), "*");
	return fnmatch(anywhere, text, 0) == 0;
}

void
world_observe(void (*each)(const char *))
{
	observer = each;
}

void
world_record(const char *fmt, ...)
{
	struct line *l = &shared->line[shared->n_lines];
	char text[2048];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (strstr(text, "«") != NULL || strstr(text, "‹") != NULL)
		world_fail("a mark of util/markup.h is in the output of svipd");
	if (shared->n_lines == LINES_MAX)
		world_fail("the record is full");
	*l = (struct line){ world->now_us, strcpy(allocate(strlen(text) + 1), text) };
	shared->n_lines++;
	if (trace > 1 || (trace == 1 && !is_poll(text)))
		print(l);
	if (observer != NULL && !is_poll(text))
		observer(text);
	if (shared->awaited[0] != '\0' && world_matches(shared->awaited, text))
		world->story_due_us = world->now_us;
}

void
world_record_command(const char *server, int host, const char *command)
{
	if (observer == NULL || trace > 1 || !changes_nothing(command))
		world_record("svipd.%c > %s.%c: %s", 'A' + this_host, server, 'A' + host, command);
}

const struct line *
world_lines(int *n)
{
	*n = shared->n_lines;
	return shared->line;
}

void
world_await(const char *pattern)
{
	snprintf(shared->awaited, sizeof(shared->awaited), "%s", pattern != NULL ? pattern : "");
}

void
world_fail(const char *fmt, ...)
{
	int from = shared->n_lines;
	va_list ap;

	for (int shown = 0; trace == 0 && from > 0 && shown < LINES_SHOWN;)
		shown += !is_poll(shared->line[--from].text);
	for (; from < shared->n_lines; from++) {
		if (!is_poll(shared->line[from].text))
			print(&shared->line[from]);
	}
	dprintf(STDOUT_FILENO, "# %9.1f FAILED: ", (double)(world->now_us - world->mark_us) / 1000);
	va_start(ap, fmt);
	vdprintf(STDOUT_FILENO, fmt, ap);
	va_end(ap);
	dprintf(STDOUT_FILENO, "\n");
	world_exit(1);
}

#ifdef SCENARIO_COVERAGE
void __gcov_dump(void);
#endif

void
world_exit(int status)
{
#ifdef SCENARIO_COVERAGE
	__gcov_dump();
#endif
	_exit(status);
}
