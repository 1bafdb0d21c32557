# SPDX-License-Identifier: BSD-2-Clause
# The random search, which is part of the scenario program.

scenario_search = \
	%D%/blackout.h \
	%D%/command.c \
	%D%/describe.c \
	%D%/draw.c \
	%D%/draw.h \
	%D%/draw_blackout.c \
	%D%/draw_rare.c \
	%D%/draw_variations.c \
	%D%/events.c \
	%D%/exceptions.def \
	%D%/ledger.c \
	%D%/play.c \
	%D%/play_blackout.c \
	%D%/reports.c \
	%D%/rule_blackout.c \
	%D%/rule_data.c \
	%D%/rule_ends_well.c \
	%D%/rule_no_harm.c \
	%D%/rule_paused.c \
	%D%/rule_ready.c \
	%D%/rule_truth.c \
	%D%/search.h \
	%D%/test_exceptions.c \
	%D%/unlike.c \
	%D%/verdict.c

EXTRA_DIST += %D%/blackouts.known %D%/blackouts.sh %D%/compare.sh
dist_check_SCRIPTS += %D%/check.sh
TESTS += %D%/check.sh
%D%/check.log: tests/scenario/scenarios$(EXEEXT)

# Both levels, or one of them: make check-random SEED=1 RUNS=1000 RULES=bound,truth
search_options = $(if $(RULES),-r $(RULES)) -n $(or $(RUNS),1000) $(SEED)
check-random: check-one-fault check-several-faults
check-one-fault: tests/scenario/scenarios$(EXEEXT)
	tests/scenario/scenarios$(EXEEXT) search -1 $(search_options)
check-several-faults: tests/scenario/scenarios$(EXEEXT)
	tests/scenario/scenarios$(EXEEXT) search $(search_options)
# The blackouts of each layout: make check-blackouts SEED=1 RUNS=2000
check-blackouts: tests/scenario/scenarios$(EXEEXT)
	status=0; for layout in three five two apart; do \
		tests/scenario/scenarios$(EXEEXT) search -b $$layout $(search_options) || status=1; \
	done; exit $$status
.PHONY: check-blackouts check-random check-one-fault check-several-faults
