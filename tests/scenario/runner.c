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

#undef main

enum { STORIES_MAX = 1024, CPU_LIMIT_S = 60, EVERY = -1 };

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

static bool
passes(const struct story *s, int at)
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
	if (status != 0)
		printf("# to see all of it: scenarios -v -s %u -a %d %s\n", seed, at, s->name);
	return status == 0;
}

static bool
all_pass(const struct story *s, int only)
{
	if (only != EVERY)
		return passes(s, only);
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

static void
usage(void)
{
	fputs("usage: scenarios [-vx] [-a AT] [-s SEED] [NAME...]\n"
	      "  -v       print the record; twice: with the polls\n"
	      "  -x       stop at the first story that fails\n"
	      "  -a AT    run only this step of a sweep\n"
	      "  -s SEED  shift the periods of svipd, Redis and Sentinel against each other\n"
	      "  NAME     run the stories that have this in their own or their file's name\n",
	    stderr);
	exit(2);
}

int
main(int argc, char **argv)
{
	int c, verbose = 0, only = EVERY, n = 0, failed = 0;
	bool stop = false;

	while ((c = getopt(argc, argv, "a:s:vx")) != -1) {
		if (c == 'a')
			only = atoi(optarg);
		else if (c == 's')
			seed = (unsigned)atoi(optarg);
		else if (c == 'v')
			world_trace(++verbose);
		else if (c == 'x')
			stop = true;
		else
			usage();
	}
	qsort(stories, (size_t)n_stories, sizeof(stories[0]), by_place);
	for (const struct story *s = stories; s < stories + n_stories && !(stop && failed); s++) {
		bool ok;

		if (!is_wanted(s, argv + optind))
			continue;
		ok = all_pass(s, only);
		failed += !ok;
		printf("%sok %d - %s\n", ok ? "" : "not ", ++n, s->name);
	}
	printf("1..%d\n", n);
	if (n == 0)
		fprintf(stderr, "scenarios: no story has such a name\n");
	return failed > 0 || n == 0;
}
