# SPDX-License-Identifier: BSD-2-Clause
# The real main process among fake servers, on a fake clock. scenario.h tells how to write a story.

scenario_stories = \
	%D%/test_addresses.c \
	%D%/test_advice.c \
	%D%/test_blackout.c \
	%D%/test_boot.c \
	%D%/test_bound.c \
	%D%/test_checks.c \
	%D%/test_clock.c \
	%D%/test_consent.c \
	%D%/test_default_limit.c \
	%D%/test_demotion.c \
	%D%/test_differences.c \
	%D%/test_disk_sync.c \
	%D%/test_durability.c \
	%D%/test_everyday.c \
	%D%/test_expedite.c \
	%D%/test_final_save.c \
	%D%/test_first_start.c \
	%D%/test_following.c \
	%D%/test_full_disk.c \
	%D%/test_forced.c \
	%D%/test_request.c \
	%D%/test_max_loss.c \
	%D%/test_history.c \
	%D%/test_protect.c \
	%D%/test_handover.c \
	%D%/test_holding.c \
	%D%/test_leader.c \
	%D%/test_lingering_leader.c \
	%D%/test_loss.c \
	%D%/test_members.c \
	%D%/test_moment.c \
	%D%/test_most_data.c \
	%D%/test_old_snapshot.c \
	%D%/test_operator.c \
	%D%/test_outage_log.c \
	%D%/test_pings.c \
	%D%/test_readiness.c \
	%D%/test_recovery.c \
	%D%/test_redis_record.c \
	%D%/test_refusals.c \
	%D%/test_restart.c \
	%D%/test_restart_unnoticed.c \
	%D%/test_root_causes.c \
	%D%/test_second_fault.c \
	%D%/test_settings.c \
	%D%/test_slow_servers.c \
	%D%/test_stale_replicas.c \
	%D%/test_status.c \
	%D%/test_steering.c \
	%D%/test_triggers.c \
	%D%/test_verdict.c

include tests/scenario/search/local.mk

# The objects below take the place of those in the archives that define the same functions. The
# sources from src are compiled once more, with the system calls that redirect.h gives them.
check_PROGRAMS += %D%/scenarios
TESTS += %D%/scenarios
%C%_scenarios_SOURCES = \
	$(scenario_stories) \
	$(scenario_search) \
	%D%/channel.c \
	%D%/client.c \
	%D%/cluster.c \
	%D%/console.c \
	%D%/control.c \
	%D%/expiry.c \
	%D%/kernel.c \
	%D%/loop.c \
	%D%/net.c \
	%D%/node.c \
	%D%/node.h \
	%D%/persistence.c \
	%D%/redirect.h \
	%D%/redis.c \
	%D%/redis_info.c \
	%D%/replication.c \
	%D%/resp.c \
	%D%/runner.c \
	%D%/scenario.h \
	%D%/sentinel.c \
	%D%/sentinel_commands.c \
	%D%/sentinel_failover.c \
	%D%/sockets.c \
	%D%/story.c \
	%D%/unused.c \
	%D%/world.c \
	%D%/world.h \
	$(svipd_SOURCES) \
	src/control/ipc_client.c \
	src/net/heartbeat_io.c \
	src/net/tcp_probe.c \
	src/node/events.c \
	src/node/script_runs.c \
	src/os/clock.c \
	src/redis/rconn.c
%C%_scenarios_CPPFLAGS = $(AM_CPPFLAGS) -include $(srcdir)/%D%/redirect.h
if COVERAGE
%C%_scenarios_CPPFLAGS += -DSCENARIO_COVERAGE
endif
%C%_scenarios_LDADD = $(FAKE_MACHINE) libsvipctl.a $(SVIPD_LIBS)
# This story reads a page of the manual.
%D%/%-test_everyday.o: DEFS += -DSOURCE_TREE='"$(abs_top_srcdir)"'

check-scenarios: %D%/scenarios$(EXEEXT)
	%D%/scenarios$(EXEEXT)
.PHONY: check-scenarios

# How many random mistakes the stories find: make check-scenario-mutants SAMPLES=50 SEED=1
EXTRA_DIST += %D%/mutate
check-scenario-mutants:
	MAKE='$(MAKE)' $(SHELL) $(srcdir)/%D%/mutate $(if $(SAMPLES),-n $(SAMPLES)) $(if $(SEED),-s $(SEED))
.PHONY: check-scenario-mutants

# For that script: the program with mutant.c in the place of the source MUTATED.
%D%/mutant: %D%/mutant.c %D%/scenarios$(EXEEXT)
	$(CC) $(DEFS) $(%C%_scenarios_CPPFLAGS) -I$(srcdir)/$(dir $(MUTATED)) $(AM_CFLAGS) $(CFLAGS) -w -O0 -c -o $@.o $<
	$(CCLD) $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS) -o $@ $@.o \
	    $(filter-out $(dir $(MUTATED))%-$(notdir $(MUTATED:.c=.o)),$(%C%_scenarios_OBJECTS)) \
	    $(%C%_scenarios_LDADD) $(LIBS)
CLEANFILES += %D%/mutant %D%/mutant.c %D%/mutant.log %D%/mutant.o
