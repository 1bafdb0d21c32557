/* SPDX-License-Identifier: BSD-2-Clause */
/* Collects what the rules find in each run, and adds it up over all jobs. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "search.h"

enum { RATE_RUNS = 10000, NOTICEABLE_MS = 1000 };
/* The exceptions that a run with one fault may have. */
enum {
	LATE_MASTER_EXCEPTIONS = BIT(LEADER_STUCK) | BIT(SENTINEL_DELAYED) | BIT(LOST_AT_BOOT),
	ONE_FAULT_EXCEPTIONS = BIT(SENTINEL_CHANCE) | BIT(VIP_UNATTENDED) | BIT(THREE_DISKS) |
	                       BIT(RESTART_UNSEEN) | BIT(COPIED_FIRST) | BIT(ODD_TIMEOUT) |
	                       LATE_MASTER_EXCEPTIONS
};
static const unsigned exceptions_of[] = {
	[SEVERAL_FAULTS] = BIT(UNBLOCKABLE) - 1 - BIT(NO_EXCEPTION),
	[ONE_FAULT] = ONE_FAULT_EXCEPTIONS,
	[BLACKOUTS] = BIT(EXCEPTIONS) - BIT(UNBLOCKABLE),
};

/*
 * So many of RATE_RUNS were measured to break a rule, with several faults and in the blackouts of
 * the worst layout. Only a change of the search may raise a rate; see tests/RULES.md.
 */
static const struct {
	const char *name;
	int rate, blackout_rate;
} rules[SEARCH_RULES] = {
	[NEVER_TWO] = { "never-two", 0, 0 },
	[ENDS_WELL] = { "ends-well", 13, 160 },
	[MOST_DATA] = { "most-data", 2, 120 },
	[BOUND] = { "bound", 3, 0 },
	[TRUTH] = { "truth", 24, 40 },
	[PAUSED] = { "paused", 0, 0 },
	[NO_HARM] = { "no-harm", 45, 80 },
};
static const struct {
	const char *name;
	unsigned rules;
	int ceiling;
} exceptions[EXCEPTIONS] = {
#define EXCEPTION(id, name, rules, ceiling) [id] = { name, rules, ceiling },
#include "exceptions.def"
#undef EXCEPTION
};

static struct totals {
	_Atomic int runs, failures, compared, broken[SEARCH_RULES], excused[EXCEPTIONS];
	_Atomic int better, worse; /* runs, than with Sentinel alone */
	struct {
		_Atomic long long outage_ms, lost;
	} with, alone;
} * totals;

/* Of this job's present run. */
static struct findings {
	char broken[SEARCH_RULES][400], excused[EXCEPTIONS][400];
	int outage_ms, lost;
	uint32_t hash;
} * findings;

static unsigned wanted = BIT(SEARCH_RULES) - 1;
static unsigned allowed; /* the exceptions of the present run */
static bool shows_exceptions;
static enum level level;

bool
verdict_init(const char *names, bool show_exceptions, enum level its_level)
{
	totals = search_shared(sizeof(*totals));
	shows_exceptions = show_exceptions;
	level = its_level;
	if (names == NULL || strcmp(names, "all") == 0)
		return true;
	for (wanted = BIT(NEVER_TWO); *names != '\0'; names += *names == ',') {
		int len = (int)strcspn(names, ","), r = 0;

		while (r < SEARCH_RULES && strcmp(rules[r].name, text("%.*s", len, names)) != 0)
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

static bool
stops_every_svipd(const struct schedule *s, const struct scheduled_event *e)
{
	if (s->stops_in_turn)
		return true;
	for (int h = 0; h < s->hosts && has_redis(s, h); h++) {
		if (!(e->hosts & BIT(h)))
			return false;
	}
	return BIT(e->kind) & SVIPD_DOWN;
}

/* If all hosts boot, and the master or its network is late, Sentinel may fail over by itself. */
static bool
is_master_late_at_boot(const struct schedule *s)
{
	if (s->stops_in_turn)
		return true;
	return stops_every_svipd(s, s->event) && BIT(s->event[0].kind) & HOST_DOWN &&
	       s->boot[A].network_ms > s->down_after_ms / 2;
}

void
verdict_begin(const struct schedule *s)
{
	if (s->one_fault)
		allowed = ONE_FAULT_EXCEPTIONS &
		          ~(stops_every_svipd(s, s->event) ? 0 : BIT(VIP_UNATTENDED));
	else
		allowed = exceptions_of[level];
	if (s->one_fault && !is_master_late_at_boot(s))
		allowed &= ~LATE_MASTER_EXCEPTIONS;
	if (s->stops_in_turn)
		allowed |= BIT(REPLICA_CHAINED);
	if (findings == NULL)
		findings = search_shared(sizeof(*findings));
	memset(findings, 0, sizeof(*findings));
}

void
verdict_broken(enum search_rule rule, enum exception exception, const char *fmt, ...)
{
	bool is_excused = allowed & BIT(exception) && exceptions[exception].rules & BIT(rule);
	char *to = is_excused ? findings->excused[exception] : findings->broken[rule];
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
	printf("seed %d outage %d lost %d hash %08x reports %08x", seed, findings->outage_ms,
	    findings->lost, findings->hash, reports_hash());
	for (int r = 0; r < SEARCH_RULES; r++) {
		if (findings->broken[r][0] != '\0')
			printf(" %s", rules[r].name);
	}
	for (int e = 0; e < EXCEPTIONS; e++) {
		if (findings->excused[e][0] != '\0')
			printf(" %s", exceptions[e].name);
	}
	putchar('\n');
}

/* Data comes first: a client whose writes are acknowledged and then discarded was not served. */
void
verdict_compare(const struct outcome *with, const struct outcome *alone)
{
	int lost_ms = (with->lost - alone->lost) * TICK_MS;
	int worse_ms = abs(lost_ms) > NOTICEABLE_MS ? lost_ms : with->outage_ms - alone->outage_ms;

	totals->compared++;
	totals->better += worse_ms < -NOTICEABLE_MS;
	totals->worse += worse_ms > NOTICEABLE_MS;
	totals->with.outage_ms += with->outage_ms;
	totals->with.lost += with->lost;
	totals->alone.outage_ms += alone->outage_ms;
	totals->alone.lost += alone->lost;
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
		printf("# seed %d breaks %s: %s\n", s->seed, rules[r].name, findings->broken[r]);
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

int
verdict_exceptions(enum exception exception)
{
	return totals->excused[exception];
}

/*
 * Returns the highest count that a rate explains: its mean, three standard deviations, and two more
 * for the long tail of a small mean. Chance exceeds that in about one of a thousand searches.
 */
static int
limit(int rate)
{
	double mean = (double)rate * totals->runs / RATE_RUNS;
	int n = (int)mean;

	while ((n + 1 - mean) * (n + 1 - mean) <= 9 * mean)
		n++;
	return n + 2;
}

static int
find_rule_limit(enum search_rule rule)
{
	if (level == ONE_FAULT || rule == NEVER_TWO)
		return 0;
	return limit(level == BLACKOUTS ? rules[rule].blackout_rate : rules[rule].rate);
}

static bool
check_count(const char *kind, const char *name, unsigned its_rules, int n, int most)
{
	bool ok = n <= most;

	printf("# %-9s %-20s ", kind, name);
	if (wanted & its_rules)
		printf("%5d (%.0f in 10,000), %s the limit of %d\n", n,
		    (double)n * RATE_RUNS / MAX(totals->runs, 1), ok ? "within" : "ABOVE", most);
	else
		puts("not checked");
	return ok;
}

static void
print_comparison(void)
{
	printf("# seconds of outage: %lld with svipd, %lld with Sentinel alone\n",
	    totals->with.outage_ms / 1000, totals->alone.outage_ms / 1000);
	printf("# lost writes: %lld with svipd, %lld with Sentinel alone\n", totals->with.lost,
	    totals->alone.lost);
	printf("# %d runs end better and %d worse, by over a second of writes or else of outage\n",
	    totals->better, totals->worse);
}

bool
verdict_summary(void)
{
	bool ok = true;

	printf("# %d runs, of which %d broke a rule\n", totals->runs, totals->failures);
	for (int r = 0; r < SEARCH_RULES; r++)
		ok &= check_count(
		    "rule", rules[r].name, BIT(r), totals->broken[r], find_rule_limit(r));
	for (int e = NO_EXCEPTION + 1; e < EXCEPTIONS; e++) {
		if (exceptions_of[level] & BIT(e))
			ok &= check_count("exception", exceptions[e].name, exceptions[e].rules,
			    totals->excused[e], limit(exceptions[e].ceiling));
	}
	if (totals->compared > 0)
		print_comparison();
	return ok;
}
