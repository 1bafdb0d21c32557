/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs the stories, each in processes of its own, and reports in TAP. */
#include <ftw.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "scenario.h"
#include "search/search.h"

#undef main

enum { STORIES_MAX = 1024, CPU_LIMIT_S = 60, JOBS_MAX = 16 };
enum { EVERY = -1, FIRST = -2 };

static struct story stories[STORIES_MAX];
static int n_stories;
static char directory[128];
static unsigned seed;

void
story_add(const struct story *s)
{
	if (n_stories == STORIES_MAX)
		abort();
	stories[n_stories++] = *s;
}

const char *
story_directory(void)
{
	return directory;
}

unsigned
story_seed(void)
{
	return seed;
}

static int
remove_entry(const char *name, const struct stat *st, int kind, struct FTW *where)
{
	return remove(name);
}

/* Its processes take turns, which is quickest on one processor. */
static void
play(const struct story *s, int at)
{
	cpu_set_t here;

	CPU_ZERO(&here);
	CPU_SET(sched_getcpu(), &here);
	(void)sched_setaffinity(0, sizeof(here), &here);
	(void)setrlimit(RLIMIT_CPU, &(struct rlimit){ CPU_LIMIT_S, CPU_LIMIT_S });
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	s->play(at);
	story_end();
	world_exit(0);
}

bool
story_passes(const struct story *s, int at)
{
	int status = -1;
	pid_t pid;

	snprintf(directory, sizeof(directory), "%s/svipd-story-XXXXXX", getenv("TMPDIR") ?: "/tmp");
	if (mkdtemp(directory) == NULL) {
		perror(directory);
		return false;
	}
	fflush(stdout);
	pid = fork();
	if (pid == 0)
		play(s, at);
	if (pid > 0 && waitpid(pid, &status, 0) == pid && WIFSIGNALED(status))
		printf("# the story has died of signal %d\n", WTERMSIG(status));
	(void)nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
	return status == 0;
}

static bool
passes(const struct story *s, int at)
{
	if (story_passes(s, at))
		return true;
	printf("# to see all of it: scenarios -v -s %u -a %d %s\n", seed, at, s->name);
	return false;
}

static bool
all_pass(const struct story *s, int only)
{
	if (only != EVERY)
		return passes(s, only == FIRST ? s->from : only);
	for (int at = s->from; at <= s->to; at += s->step) {
		if (!passes(s, at))
			return false;
	}
	return true;
}

static bool
is_wanted(const struct story *s, char **names)
{
	for (char **name = names; *name != NULL; name++) {
		if (strstr(s->name, *name) != NULL ||
		    strstr(strrchr(s->file, '/') ?: s->file, *name) != NULL)
			return true;
	}
	return *names == NULL;
}

static int
by_place(const void *one, const void *other)
{
	const struct story *a = one, *b = other;

	return strcmp(a->file, b->file) ?: a->line - b->line;
}

/* ---- several at a time ---- */

static struct job {
	pid_t pid;
	const struct story *story;
	FILE *output; /* NULL: it writes to the standard output itself */
} jobs[JOBS_MAX];
static int n_jobs, n_ended, n_failed;

static void
begin_job(const struct story *s, int only, bool alone)
{
	struct job *j = &jobs[n_jobs++];
	bool ok;

	fflush(stdout);
	*j = (struct job){ .story = s, .output = alone ? NULL : tmpfile() };
	j->pid = fork();
	if (j->pid == -1)
		abort();
	if (j->pid > 0)
		return;
	if (j->output != NULL)
		dup2(fileno(j->output), STDOUT_FILENO);
	ok = all_pass(s, only);
	fflush(stdout);
	_exit(!ok);
}

static void
end_job(void)
{
	struct job *j = jobs;
	int status, c;
	pid_t pid = wait(&status);

	while (j < jobs + n_jobs - 1 && j->pid != pid)
		j++;
	if (j->output != NULL) {
		for (rewind(j->output); (c = getc(j->output)) != EOF;)
			putchar(c);
		fclose(j->output);
	}
	n_failed += status != 0;
	printf("%sok %d - %s\n", status == 0 ? "" : "not ", ++n_ended, j->story->name);
	*j = jobs[--n_jobs];
}

static void
usage(void)
{
	fputs("usage: scenarios [-1vx] [-a AT] [-j JOBS] [-s SEED] [NAME...]\n"
	      "       scenarios search [OPTION...] [SEED]\n"
	      "       scenarios console redis|sentinel\n"
	      "  -1       run only the first step of each sweep\n"
	      "  -a AT    run only this step of each sweep\n"
	      "  -j JOBS  run so many stories at a time; the default is one for each processor\n"
	      "  -s SEED  shift the periods of svipd, Redis and Sentinel against each other\n"
	      "  -v       print the record; twice: with the polls\n"
	      "  -x       stop at the first story that fails\n"
	      "  NAME     run the stories that have this in their own or their file's name\n",
	    stderr);
	exit(2);
}

int
main(int argc, char **argv)
{
	int c, verbose = 0, only = EVERY, most = (int)sysconf(_SC_NPROCESSORS_ONLN);
	bool stop = false;

	if (argc > 1 && strcmp(argv[1], "search") == 0)
		return search_command(argv[0], argc - 1, argv + 1);
	if (argc == 3 && strcmp(argv[1], "console") == 0)
		return !passes(&(struct story){ .name = "console", .play = console_play },
		    strcmp(argv[2], "sentinel") == 0);
	while ((c = getopt(argc, argv, "1a:j:s:vx")) != -1) {
		if (c == '1' || c == 'a')
			only = c == '1' ? FIRST : atoi(optarg);
		else if (c == 'j')
			most = atoi(optarg);
		else if (c == 's')
			seed = (unsigned)atoi(optarg);
		else if (c == 'v')
			world_trace(++verbose);
		else if (c == 'x')
			stop = true;
		else
			usage();
	}
	most = verbose > 0 || most < 1 ? 1 : most > JOBS_MAX ? JOBS_MAX : most;
	qsort(stories, (size_t)n_stories, sizeof(stories[0]), by_place);
	for (const struct story *s = stories; s < stories + n_stories && !(stop && n_failed); s++) {
		if (is_wanted(s, argv + optind))
			begin_job(s, only, most == 1);
		if (n_jobs == most)
			end_job();
	}
	while (n_jobs > 0)
		end_job();
	printf("1..%d\n", n_ended);
	if (n_ended == 0)
		fprintf(stderr, "scenarios: no story has such a name\n");
	return n_failed > 0 || n_ended == 0;
}
