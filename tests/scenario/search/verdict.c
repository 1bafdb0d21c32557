/* SPDX-License-Identifier: BSD-2-Clause */
/* Collects what the rules find in each run, and adds it up over all jobs. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "search.h"

enum { CEILING_RUNS = 10000, NOTICEABLE_MS = 1000 };

static const char *const rules[SEARCH_RULES] = { "never-two", "ends-well", "most-data", "bound",
	"truth", "no-harm" };
static const struct {
	const char *name;
	unsigned rules;
	int ceiling;
} exceptions[EXCEPTIONS] = {
#define EXCEPTION(id, name, rules, ceiling) [id] = { name, rules, ceiling },
#include "exceptions.def"
#undef EXCEPTION
};

struct comparison {
	_Atomic long long with, alone;
	_Atomic int better, worse;
};

static struct totals {
	_Atomic int runs, failures, compared, broken[SEARCH_RULES], excused[EXCEPTIONS];
	struct comparison outage_ms, lost;
} * totals;

/* Of this job's present run. */
static struct findings {
	char broken[SEARCH_RULES][400], excused[EXCEPTIONS][400];
	int outage_ms, lost;
	uint32_t hash;
} * findings;

static unsigned wanted = BIT(SEARCH_RULES) - 1;
static bool shows_exceptions;

bool
verdict_init(const char *names, bool show_exceptions)
{
	totals = search_shared(sizeof(*totals));
	shows_exceptions = show_exceptions;
	if (names == NULL || strcmp(names, "all") == 0)
		return true;
	for (wanted = BIT(NEVER_TWO); *names != '\0'; names += *names == ',') {
		int len = (int)strcspn(names, ","), r = 0;

		while (r < SEARCH_RULES && strcmp(rules[r], text("%.*s", len, names)) != 0)
			r++;
		if (r == SEARCH_RULES)
			return false;
		wanted |= BIT(r);
		names += len;
	}
	return true;
}

bool
verdict_wanted(enum search_rule rule)
{
	return wanted & BIT(rule);
}

/* ---- one run ---- */

void
verdict_begin(void)
{
	if (findings == NULL)
		findings = search_shared(sizeof(*findings));
	memset(findings, 0, sizeof(*findings));
}

void
verdict_broken(enum search_rule rule, enum exception exception, const char *fmt, ...)
{
	char *to =
	    exception == NO_EXCEPTION ? findings->broken[rule] : findings->excused[exception];
	va_list ap;

	if (!verdict_wanted(rule) || *to != '\0')
		return;
	va_start(ap, fmt);
	vsnprintf(to, sizeof(findings->broken[0]), fmt, ap);
	va_end(ap);
}

void
verdict_measure(const struct outcome *o)
{
	findings->outage_ms = o->outage_ms;
	findings->lost = o->lost;
	findings->hash = o->hash;
}

void
verdict_list(int seed)
{
	printf("seed %d outage %d lost %d hash %08x", seed, findings->outage_ms, findings->lost,
	    findings->hash);
	for (int r = 0; r < SEARCH_RULES; r++) {
		if (findings->broken[r][0] != '\0')
			printf(" %s", rules[r]);
	}
	for (int e = 0; e < EXCEPTIONS; e++) {
		if (findings->excused[e][0] != '\0')
			printf(" %s", exceptions[e].name);
	}
	putchar('\n');
}

static void
compare(struct comparison *c, int with, int alone, int tolerance)
{
	c->with += with;
	c->alone += alone;
	c->better += with < alone - tolerance;
	c->worse += with > alone + tolerance;
}

void
verdict_compare(const struct outcome *with, const struct outcome *alone)
{
	totals->compared++;
	compare(&totals->outage_ms, with->outage_ms, alone->outage_ms, NOTICEABLE_MS);
	compare(&totals->lost, with->lost, alone->lost, NOTICEABLE_MS / TICK_MS);
}

void
verdict_end(const struct schedule *s, const char *replay, bool brief)
{
	bool failed = false, excused = false;

	for (int e = 0; e < EXCEPTIONS; e++) {
		if (findings->excused[e][0] == '\0')
			continue;
		totals->excused[e]++;
		excused = true;
		if (shows_exceptions)
			printf("# seed %d has the exception %s: %s\n", s->seed, exceptions[e].name,
			    findings->excused[e]);
	}
	for (int r = 0; r < SEARCH_RULES; r++) {
		if (findings->broken[r][0] == '\0')
			continue;
		totals->broken[r]++;
		failed = true;
		printf("# seed %d breaks %s: %s\n", s->seed, rules[r], findings->broken[r]);
	}
	if ((failed || (excused && shows_exceptions)) && !brief) {
		describe_schedule(stdout, s);
		printf("#   replay: %s %d\n", replay, s->seed);
	}
	fflush(stdout);
	totals->runs++;
	totals->failures += failed;
}

/* ---- all runs ---- */

int
verdict_failures(void)
{
	return totals->failures;
}

/* Adds three standard deviations, so that a short search does not fail by chance. */
static int
ceiling(int exception)
{
	int mean = (int)((long long)exceptions[exception].ceiling * totals->runs / CEILING_RUNS);
	int deviation = 1;

	while (deviation * deviation < mean)
		deviation++;
	return mean + 3 * deviation;
}

static void
print_comparison(const char *what, const struct comparison *c, int unit)
{
	printf(
	    "# %s: %lld with svipd, %lld with Sentinel alone; %d runs are better and %d worse by over a second\n",
	    what, c->with / unit, c->alone / unit, c->better, c->worse);
}

bool
verdict_summary(void)
{
	bool ok = totals->failures == 0;

	printf("# %d runs, %d failed\n", totals->runs, totals->failures);
	for (int r = 0; r < SEARCH_RULES; r++)
		printf("# rule %-10s %s\n", rules[r],
		    wanted & BIT(r) ? text("broken in %d", totals->broken[r]) : "not checked");
	for (int e = NO_EXCEPTION + 1; e < EXCEPTIONS; e++) {
		bool within = totals->excused[e] <= ceiling(e);

		if (!(wanted & exceptions[e].rules)) {
			printf("# exception %-20s not checked\n", exceptions[e].name);
			continue;
		}
		printf("# exception %-20s %5d, %s ceiling of %d\n", exceptions[e].name,
		    totals->excused[e], within ? "within its" : "ABOVE its", ceiling(e));
		ok &= within;
	}
	if (totals->compared > 0) {
		print_comparison("seconds of outage", &totals->outage_ms, 1000);
		print_comparison("lost writes", &totals->lost, 1);
	}
	return ok;
}
