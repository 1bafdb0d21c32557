# SPDX-License-Identifier: BSD-2-Clause
# A table for each list of numbered rules. table.h tells how to write one.

EXTRA_DIST += %D%/mutants.py %D%/switches.py %D%/test_switches.py

# Each test includes the source that it tests, and so takes the place of its object in the archives.
check_PROGRAMS += %D%/rules
TESTS += %D%/rules
%C%_rules_SOURCES = \
	%D%/handover_fixture.h \
	%D%/restart_fixture.c \
	%D%/restart_fixture.h \
	%D%/table.c \
	%D%/table.h \
	%D%/test_consent.c \
	%D%/test_dataset.c \
	%D%/test_decide.c \
	%D%/test_doubt.c \
	%D%/test_handover_check.c \
	%D%/test_handover_leader.c \
	%D%/test_handover_plan.c \
	%D%/test_handover_request.c \
	%D%/test_master_view.c \
	%D%/test_max_loss.c \
	%D%/test_plan.c \
	%D%/test_protect.c \
	%D%/test_repoint.c \
	%D%/test_request.c \
	%D%/test_request_watch.c \
	%D%/test_restart_check.c \
	%D%/test_restart_compare.c \
	%D%/test_restart_failover.c \
	%D%/test_trigger.c \
	%D%/test_trigger_evidence.c \
	%D%/trigger_fixture.h
%C%_rules_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
rules_helpers = %D%/table.$(OBJEXT) %D%/restart_fixture.$(OBJEXT)
rules_cflags = -O0 -Wp,-U_FORTIFY_SOURCE
%D%/%.o: CFLAGS := $(CFLAGS) $(rules_cflags)

# Switches off each rule and term, and fails unless a row notices: make check-rules FILES='plan.c repoint.c'
check-rules: export RULES_COMPILE = $(COMPILE) $(rules_cflags) $(BOUNDS_CFLAGS)
check-rules: export RULES_LINK = $(CCLD) $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS)
check-rules: export RULES_LIBS = $(rules_helpers) $(%C%_rules_LDADD) $(LIBS)
check-rules: $(rules_helpers) $(FAKE_MACHINE) $(noinst_LIBRARIES)
	python3 -B $(srcdir)/%D%/test_switches.py -q
	python3 -B $(srcdir)/%D%/mutants.py $(FILES)
.PHONY: check-rules
