# SPDX-License-Identifier: BSD-2-Clause
# The random search, which is part of the scenario program.

scenario_search = \
	%D%/command.c \
	%D%/describe.c \
	%D%/draw.c \
	%D%/draw.h \
	%D%/draw_rare.c \
	%D%/draw_variations.c \
	%D%/events.c \
	%D%/exceptions.def \
	%D%/ledger.c \
	%D%/play.c \
	%D%/reports.c \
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

EXTRA_DIST += %D%/compare.sh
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
.PHONY: check-random check-one-fault check-several-faults
