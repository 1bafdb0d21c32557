/* SPDX-License-Identifier: BSD-2-Clause */
/* `scenarios search`: hands the seeds out to several jobs, and reports in TAP. */
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "search.h"

static struct schedule schedule;
static struct {
	int first, runs, jobs, verbose, down_after_ms;
	unsigned omitted;
	bool brief, stop, exceptions, list, one_fault;
	enum layout layout;
	const char *rules, *pattern;
} options = { .first = 1, .runs = 1 };

static const char *const layouts[LAYOUTS] = {
	[THREE_HOSTS] = "three",
	[FIVE_HOSTS] = "five",
	[TWO_HOSTS] = "two",
	[SENTINELS_APART] = "apart",
};

void *
search_shared(size_t size)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		abort();
	return p;
}

static void
play_drawn(int seed)
{
	if (options.layout != NO_BLACKOUT)
		rule_blackout(&schedule);
	else
		play_schedule(&schedule);
}

static bool
matches_pattern(void)
{
	char description[4096] = "";
	FILE *f = fmemopen(description, sizeof(description) - 1, "w");

	if (f == NULL)
		abort();
	describe_schedule(f, &schedule);
	fclose(f);
	return world_matches(options.pattern, description);
}

static void
try_seed(const char *program, int seed)
{
	char replay[PATH_MAX];

	if (options.layout != NO_BLACKOUT)
		draw_blackout(&schedule, seed, options.layout);
	else
		draw_schedule(&schedule, seed, options.one_fault);
	if (options.pattern != NULL && !matches_pattern())
		return;
	if (options.down_after_ms != 0)
		schedule.down_after_ms = options.down_after_ms;
	for (int i = 0; i < schedule.n_events; i++) {
		if (options.omitted & BIT(i + 1))
			schedule.event[i].hosts = 0;
	}
	if (options.verbose > 0)
		describe_schedule(stdout, &schedule);
	if (options.list)
		reports_open(options.verbose > 0);
	verdict_begin(&schedule);
	if (!story_passes(&(struct story){ .play = play_drawn }, seed))
		verdict_broken(
		    NEVER_TWO, NO_EXCEPTION, "two holders or a crash; see the record above");
	snprintf(replay, sizeof(replay), "%s search -v%s%s%s%s%s", program,
	    options.layout != NO_BLACKOUT ? text(" -b %s", layouts[options.layout]) : "",
	    options.one_fault ? " -1" : "",
	    options.down_after_ms != 0 ? text(" -d %d", options.down_after_ms) : "",
	    options.rules != NULL ? " -r " : "", options.rules ?: "");
	if (options.list)
		verdict_list(seed);
	verdict_end(&schedule, replay, options.brief);
}

static void
start_job(const char *program, _Atomic int *taken)
{
	pid_t pid = fork();
	int i;

	if (pid == -1)
		abort();
	if (pid > 0)
		return;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (!(options.stop && verdict_failures() > 0) && (i = (*taken)++) < options.runs)
		try_seed(program, options.first + i);
	_exit(0);
}

static void
usage(void)
{
	fputs(
	    "usage: scenarios search [-1elqvx] [-b LAYOUT] [-d MS] [-j JOBS] [-n RUNS] [-o EVENT]\n"
	    "                        [-r RULES] [-w WORDS] [SEED]\n"
	    "  -1        draw one fault and default settings; no run may then break a rule\n"
	    "  -b LAYOUT draw blackouts of the layout three, five, two or apart\n"
	    "  -d MS     give every seed this down-after-milliseconds\n"
	    "  -e        also print the runs that have an exception\n"
	    "  -j JOBS   play so many seeds at a time; the default is one for each processor\n"
	    "  -l        list each seed's outage in ms, lost writes, hashes and findings\n"
	    "  -n RUNS   play so many seeds, from SEED on; both are 1 by default\n"
	    "  -o EVENT  omit the event with this number; may be repeated\n"
	    "  -q        print no schedules\n"
	    "  -r RULES  all, or some of never-two,ends-well,most-data,bound,truth,paused,no-harm\n"
	    "  -v        print the record; twice: with the polls; with -l: and the reports\n"
	    "  -w WORDS  skip the seeds whose printed schedule lacks these words; * matches any\n"
	    "  -x        stop and fail at the first seed that breaks a rule\n",
	    stderr);
	exit(2);
}

static int
number(const char *what, const char *word, int low, int high)
{
	char *end;
	long long n = strtoll(word, &end, 10);

	if (end == word || *end != '\0' || n < low || n > high) {
		fprintf(stderr, "scenarios: %s \"%s\" is no number from %d to %d\n", what, word,
		    low, high);
		usage();
	}
	return (int)n;
}

static enum layout
read_layout(const char *word)
{
	enum layout layout = THREE_HOSTS;

	while (layout < LAYOUTS && strcmp(word, layouts[layout]) != 0)
		layout++;
	if (layout == LAYOUTS) {
		fprintf(stderr, "scenarios: there is no layout \"%s\"\n", word);
		usage();
	}
	return layout;
}

static enum level
find_level(void)
{
	if (options.layout != NO_BLACKOUT)
		return BLACKOUTS;
	return options.one_fault ? ONE_FAULT : SEVERAL_FAULTS;
}

static void
read_options(int argc, char **argv)
{
	int c;

	options.jobs = (int)MAX(sysconf(_SC_NPROCESSORS_ONLN), 1);
	while ((c = getopt(argc, argv, "1b:d:ej:ln:o:qr:vw:x")) != -1) {
		if (c == '1')
			options.one_fault = true;
		else if (c == 'b')
			options.layout = read_layout(optarg);
		else if (c == 'd')
			options.down_after_ms = number("MS", optarg, 100, 600000);
		else if (c == 'e')
			options.exceptions = true;
		else if (c == 'j')
			options.jobs = number("JOBS", optarg, 1, 1024);
		else if (c == 'l')
			options.list = true;
		else if (c == 'n')
			options.runs = number("RUNS", optarg, 1, INT_MAX / 2);
		else if (c == 'o')
			options.omitted |= BIT(number("EVENT", optarg, 1, SCHEDULE_EVENTS_MAX));
		else if (c == 'q')
			options.brief = true;
		else if (c == 'r')
			options.rules = optarg;
		else if (c == 'v')
			world_trace(++options.verbose);
		else if (c == 'w')
			options.pattern = optarg;
		else if (c == 'x')
			options.stop = true;
		else
			usage();
	}
	if (optind < argc)
		options.first = number("SEED", argv[optind++], 0, INT_MAX - options.runs);
	if (optind < argc)
		usage();
}

int
search_command(const char *program, int argc, char **argv)
{
	static const char *const levels[] = {
		[SEVERAL_FAULTS] = "several faults",
		[ONE_FAULT] = "one fault",
		[BLACKOUTS] = "a blackout",
	};
	_Atomic int *taken = search_shared(sizeof(*taken));
	bool ok = true;
	int status;

	read_options(argc, argv);
	if (!verdict_init(options.rules, options.exceptions || options.verbose > 0, find_level())) {
		fprintf(stderr, "scenarios: \"%s\" names an unknown rule\n", options.rules);
		usage();
	}
	setvbuf(stdout, NULL, _IOFBF, BUFSIZ); /* keeps the lines of a run together */
	for (int i = 0; i < (options.verbose > 0 ? 1 : options.jobs); i++)
		start_job(program, taken);
	while (wait(&status) != -1)
		ok &= status == 0;
	ok &= verdict_summary();
	if (options.stop || options.runs == 1)
		ok &= verdict_failures() == 0;
	printf("%sok 1 - schedules with %s, from seed %d on\n1..1\n", ok ? "" : "not ",
	    levels[find_level()], options.first);
	return !ok;
}
