# SPDX-License-Identifier: BSD-2-Clause
# Unit tests speak TAP by cmocka; what holds for the source as a whole is tested by shell scripts.

TEST_EXTENSIONS = .sh
SH_LOG_COMPILER = $(SHELL)
LOG_DRIVER = env AM_TAP_AWK='$(AWK)' CMOCKA_MESSAGE_OUTPUT=TAP $(SHELL) \
	$(top_srcdir)/build-aux/tap-driver.sh
SH_LOG_DRIVER = $(LOG_DRIVER)
dist_check_SCRIPTS = %D%/environment.sh %D%/tap.sh
LOG_COMPILER = $(SHELL) $(srcdir)/%D%/tap.sh
# Random tests have a fixed seed here. "bootstrap soak seeds" gives them a fresh one.
AM_TESTS_ENVIRONMENT = . $(srcdir)/%D%/environment.sh; NM='$(NM)'; export NM; \
	SEED=$${SEED-1}; NFT_SEED=$${NFT_SEED-$$SEED} SVIP_SEED=$${SVIP_SEED-$$SEED}; \
	export SEED NFT_SEED SVIP_SEED; \
	ASAN_OPTIONS=$${ASAN_OPTIONS-detect_leaks=1}; export ASAN_OPTIONS;

# What the tests see in place of this machine. They link the object, as nothing would pull it out of the archive.
check_LIBRARIES = %D%/unit/libfakemachine.a
%C%_unit_libfakemachine_a_SOURCES = %D%/unit/fake_machine.c
FAKE_MACHINE = %D%/unit/fake_machine.$(OBJEXT)

dist_check_SCRIPTS += %D%/lint/layers.sh
TESTS += %D%/lint/layers.sh
%D%/lint/layers.log: $(noinst_LIBRARIES)
dist_check_SCRIPTS += %D%/lint/cycles.sh
TESTS += %D%/lint/cycles.sh
%D%/lint/cycles.log: svipd svipctl
EXTRA_DIST += %D%/lint/musl.sh

# Help, completion and manual pages know the same.
dist_check_SCRIPTS += %D%/lint/help.sh
TESTS += %D%/lint/help.sh
%D%/lint/help.log: svipd svipctl

# The manual's links work, and its lists match the source.
dist_check_SCRIPTS += %D%/lint/manual.sh
EXTRA_DIST += %D%/lint/manual.py
TESTS += %D%/lint/manual.sh

# Heartbeats, announcements and the conflict watch between two namespaces.
dist_check_SCRIPTS += %D%/netns/run %D%/netns/network.sh
EXTRA_DIST += %D%/netns/network.py
check_PROGRAMS += %D%/netns/io_driver
TESTS += %D%/netns/network.sh
%D%/netns/network.log: %D%/netns/io_driver
%C%_netns_io_driver_LDADD = $(SVIPD_LIBS)

# What doc/alerts.yml must find, for promtool.
EXTRA_DIST += %D%/metrics/alerts_test.yml

# The packet filter's lease.
dist_check_SCRIPTS += %D%/netns/fence.sh
EXTRA_DIST += %D%/netns/fence.py
check_PROGRAMS += %D%/netns/fence
TESTS += %D%/netns/fence.sh
%D%/netns/fence.log: %D%/netns/fence
%C%_netns_fence_LDADD = $(SVIPD_LIBS)
EXTRA_DIST += %D%/kernels

# What this machine allows the tests, and how many were skipped because of that.
EXTRA_DIST += %D%/privileges
check-local: check-TESTS
	@$(SHELL) $(srcdir)/%D%/privileges/skipped $(TEST_SUITE_LOG)

# The core among simulated Sentinels, networks, clocks and kernels.
dist_check_SCRIPTS += %D%/sim/check.sh
EXTRA_DIST += %D%/PLATFORMS.md %D%/RULES.md
EXTRA_DIST += %D%/scenario/mutants %D%/scenario/mutants.sh %D%/sim/mutants %D%/sim/mutants.sh
check_PROGRAMS += %D%/sim/sim
%C%_sim_sim_SOURCES = \
	%D%/sim/change.c \
	%D%/sim/fault.c \
	%D%/sim/vip_io.c \
	%D%/sim/keep.c \
	%D%/sim/kernel.c \
	%D%/sim/names.c \
	%D%/sim/net.c \
	%D%/sim/node.c \
	%D%/sim/promote.c \
	%D%/sim/queue.c \
	%D%/sim/sentinel_restart.c \
	%D%/sim/sentinel.c \
	%D%/sim/sim.c \
	%D%/sim/sim.h
%C%_sim_sim_LDADD = libcore.a libwire.a libutil.a
TESTS += %D%/sim/check.sh
%D%/sim/check.log: %D%/sim/sim

include tests/rules/local.mk
include tests/scenario/local.mk

# Each deliberate mistake has to be found: in the core by the simulator, in failovers by a story or the search.
check-mutants: check-rules
	CC='$(CC)' $(SHELL) $(srcdir)/%D%/sim/mutants.sh
	MAKE='$(MAKE)' $(SHELL) $(srcdir)/%D%/scenario/mutants.sh
.PHONY: check-mutants

# The protocol's models, every run of them within small bounds, by Spin; the second: larger bounds, for hours of patience.
EXTRA_DIST += %D%/model
model:
	CC='$(CC)' $(SHELL) $(srcdir)/%D%/model/run
model-deep:
	CC='$(CC)' $(SHELL) $(srcdir)/%D%/model/run deep
.PHONY: model model-deep

# A hundred restarts of each kind under load: nobody may notice. Needs root.
soak: svipd svipctl
	SVIP_RESTARTS=100 SVIPD='$(abs_builddir)/svipd' SVIPCTL='$(abs_builddir)/svipctl' \
	    $(SHELL) $(srcdir)/%D%/integration/run test_restart.py test_successor.py \
	    -k 'noticed_by_nobody or nobody_notices'
.PHONY: soak

# Faults of every kind at random; what must hold is proved from the record. SECONDS of it in all, SEED of the first round. Needs root.
chaos: svipd svipctl
	SVIPD='$(abs_builddir)/svipd' SVIPCTL='$(abs_builddir)/svipctl' \
	    $(SHELL) $(srcdir)/%D%/chaos/run -o chaos $(if $(SECONDS),-t $(SECONDS)) $(if $(SEED),-s $(SEED))
.PHONY: chaos

# The same, mostly of upgrades from the releases and back: `bootstrap released` builds these.
upgrades: svipd svipctl
	SVIPD='$(abs_builddir)/svipd' SVIPCTL='$(abs_builddir)/svipctl' \
	    $(SHELL) $(srcdir)/%D%/chaos/run -u -o upgrades $(if $(SECONDS),-t $(SECONDS)) $(if $(SEED),-s $(SEED))
.PHONY: upgrades

# Each fuzz target on its corpus. Fuzzing itself needs clang: make fuzz SECONDS=600 TARGET='conf core'
fuzz_targets = \
	%D%/fuzz/fuzz_channel \
	%D%/fuzz/fuzz_conf \
	%D%/fuzz/fuzz_core \
	%D%/fuzz/fuzz_conn_list \
	%D%/fuzz/fuzz_ct \
	%D%/fuzz/fuzz_ctl \
	%D%/fuzz/fuzz_diag \
	%D%/fuzz/fuzz_frames \
	%D%/fuzz/fuzz_heartbeat \
	%D%/fuzz/fuzz_holds \
	%D%/fuzz/fuzz_moves \
	%D%/fuzz/fuzz_nft \
	%D%/fuzz/fuzz_priorities \
	%D%/fuzz/fuzz_doubts \
	%D%/fuzz/fuzz_rtnl \
	%D%/fuzz/fuzz_sentinel \
	%D%/fuzz/fuzz_sentinel_conf \
	%D%/fuzz/fuzz_show
check_PROGRAMS += $(fuzz_targets)
noinst_HEADERS += %D%/fuzz/fuzz.h
dist_check_SCRIPTS += %D%/fuzz/check.sh
EXTRA_DIST += %D%/fuzz/corpus %D%/fuzz/run %D%/fuzz/conf.dict %D%/fuzz/sentinel.dict %D%/fuzz/show.dict
TESTS += %D%/fuzz/check.sh
%D%/fuzz/check.log: $(fuzz_targets)
%C%_fuzz_fuzz_channel_SOURCES = %D%/fuzz/fuzz_channel.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_channel_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
%C%_fuzz_fuzz_conf_SOURCES = %D%/fuzz/fuzz_conf.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_conf_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
%C%_fuzz_fuzz_core_SOURCES = %D%/fuzz/fuzz_core.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_core_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
%C%_fuzz_fuzz_conn_list_SOURCES = %D%/fuzz/fuzz_conn_list.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_conn_list_LDADD = libwire.a libutil.a
%C%_fuzz_fuzz_ct_SOURCES = %D%/fuzz/fuzz_ct.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_ct_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_ctl_SOURCES = %D%/fuzz/fuzz_ctl.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_ctl_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
%C%_fuzz_fuzz_diag_SOURCES = %D%/fuzz/fuzz_diag.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_diag_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_frames_SOURCES = %D%/fuzz/fuzz_frames.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_frames_LDADD = libwire.a libutil.a
%C%_fuzz_fuzz_heartbeat_SOURCES = %D%/fuzz/fuzz_heartbeat.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_heartbeat_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_holds_SOURCES = %D%/fuzz/fuzz_holds.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_holds_LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS)
%C%_fuzz_fuzz_moves_SOURCES = %D%/fuzz/fuzz_moves.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_moves_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_priorities_SOURCES = %D%/fuzz/fuzz_priorities.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_priorities_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_doubts_SOURCES = %D%/fuzz/fuzz_doubts.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_doubts_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_nft_SOURCES = %D%/fuzz/fuzz_nft.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_nft_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_rtnl_SOURCES = %D%/fuzz/fuzz_rtnl.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_rtnl_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_sentinel_SOURCES = %D%/fuzz/fuzz_sentinel.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_sentinel_LDADD = $(SVIPD_LIBS)
%C%_fuzz_fuzz_sentinel_conf_SOURCES = %D%/fuzz/fuzz_sentinel_conf.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_sentinel_conf_LDADD = $(SVIPCTL_LIBS)
%C%_fuzz_fuzz_show_SOURCES = %D%/fuzz/fuzz_show.c %D%/fuzz/replay.c
%C%_fuzz_fuzz_show_LDADD = $(FAKE_MACHINE) $(SVIPCTL_LIBS)

SECONDS = 60
fuzz:
	$(SHELL) $(srcdir)/%D%/fuzz/run -s $(SECONDS) -o fuzz $(TARGET)
.PHONY: fuzz

if HAVE_CMOCKA
unit_tests = \
	%D%/unit/test_address \
	%D%/unit/test_apply \
	%D%/unit/test_edits \
	%D%/unit/test_mover \
	%D%/unit/test_priority \
	%D%/unit/test_doubt \
	%D%/unit/test_doubt_file \
	%D%/unit/test_track_status \
	%D%/unit/test_worker \
	%D%/unit/test_channel_client \
	%D%/unit/test_causes \
	%D%/unit/test_change \
	%D%/unit/test_channel_msg \
	%D%/unit/test_claim \
	%D%/unit/test_clock \
	%D%/unit/test_node_query \
	%D%/unit/test_closed_ports \
	%D%/unit/test_conf \
	%D%/unit/test_conf_compare \
	%D%/unit/test_conf_digest \
	%D%/unit/test_conf_files \
	%D%/unit/test_conf_saved \
	%D%/unit/test_consent \
	%D%/unit/test_ctl_server \
	%D%/unit/test_core \
	%D%/unit/test_conn_list \
	%D%/unit/test_ct_msg \
	%D%/unit/test_tickle_request \
	%D%/unit/test_ctl_request \
	%D%/unit/test_cursor \
	%D%/unit/test_daemonise \
	%D%/unit/test_decide \
	%D%/unit/test_diag_msg \
	%D%/unit/test_evidence \
	%D%/unit/test_channel_listen \
	%D%/unit/test_heartbeat_io \
	%D%/unit/test_difference \
	%D%/unit/test_aof_damage \
	%D%/unit/test_durability \
	%D%/unit/test_endpoint \
	%D%/unit/test_expedite \
	%D%/unit/test_listing \
	%D%/unit/test_named_master \
	%D%/unit/test_facts \
	%D%/unit/test_channel_server \
	%D%/unit/test_request \
	%D%/unit/test_handover \
	%D%/unit/test_dataset \
	%D%/unit/test_timeline \
	%D%/unit/test_max_loss \
	%D%/unit/test_pace \
	%D%/unit/test_plan \
	%D%/unit/test_protect \
	%D%/unit/test_trigger \
	%D%/unit/test_fence_cmd \
	%D%/unit/test_files \
	%D%/unit/test_arp_nd \
	%D%/unit/test_heartbeat \
	%D%/unit/test_heartbeat_socket \
	%D%/unit/test_holds \
	%D%/unit/test_sentinel_id_store \
	%D%/unit/test_identity \
	%D%/unit/test_instances \
	%D%/unit/test_joint \
	%D%/unit/test_keep \
	%D%/unit/test_keys \
	%D%/unit/test_lease \
	%D%/unit/test_sentinel_restart \
	%D%/unit/test_log \
	%D%/unit/test_loss \
	%D%/unit/test_markup \
	%D%/unit/test_metrics \
	%D%/unit/test_move_list \
	%D%/unit/test_nft_msg \
	%D%/unit/test_next_start \
	%D%/unit/test_no_memory \
	%D%/unit/test_peer \
	%D%/unit/test_charset \
	%D%/unit/test_priv \
	%D%/unit/test_rconn \
	%D%/unit/test_redis_record \
	%D%/unit/test_readiness \
	%D%/unit/test_readiness_reply \
	%D%/unit/test_records \
	%D%/unit/test_redis_conf \
	%D%/unit/test_released \
	%D%/unit/test_replication_reply \
	%D%/unit/test_status_json \
	%D%/unit/test_resolver \
	%D%/unit/test_rotate \
	%D%/unit/test_rtnl \
	%D%/unit/test_route \
	%D%/unit/test_rtnl_msg \
	%D%/unit/test_script \
	%D%/unit/test_sdnotify \
	%D%/unit/test_crypto \
	%D%/unit/test_sentinel \
	%D%/unit/test_sentinel_conf \
	%D%/unit/test_sentinel_reply \
	%D%/unit/test_realtime \
	%D%/unit/test_surplus \
	%D%/unit/test_svipctl \
	%D%/unit/test_channel_io \
	%D%/unit/test_text \
	%D%/unit/test_conf_header \
	%D%/unit/test_user_list \
	%D%/unit/test_vip \
	%D%/unit/test_vip_attrs \
	%D%/unit/test_why \
	%D%/unit/test_writes
if OPENSSL
unit_tests += %D%/unit/test_rconn_tls
endif
if HTTP
unit_tests += %D%/unit/test_http
endif
if SECCOMP
unit_tests += %D%/unit/test_sandbox
endif
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)
endif

# For a cross build: make check-emulated EMULATOR=qemu-aarch64
check-emulated:
	EMULATOR='$(EMULATOR)' $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(unit_tests) %D%/sim/check.sh %D%/lint/layers.sh %D%/lint/cycles.sh'
.PHONY: check-emulated

# A test with %D%/unit/NAME.c alone needs no more than its line above; the archives give what it uses.
LDADD = $(FAKE_MACHINE) $(SVIPD_LIBS) $(CMOCKA_LIBS)
# The tests themselves take longer to optimise than to run. What they test is in the libraries.
%D%/unit/%.o: CFLAGS := $(CFLAGS) -O0 -Wp,-U_FORTIFY_SOURCE
%D%/unit/%.o: DEFS += -DSOURCE_TREE='"$(abs_top_srcdir)"'
# The diagnoses once more, with a call in each basic block, so that test_causes can count their work.
check_LIBRARIES += %D%/unit/libcounted.a
%C%_unit_libcounted_a_SOURCES = $(libdiagnosis_a_SOURCES)
%C%_unit_libcounted_a_CFLAGS = $(AM_CFLAGS) -fsanitize-coverage=trace-pc
%C%_unit_test_causes_LDADD = $(FAKE_MACHINE) %D%/unit/libcounted.a libsvipctl.a $(SVIPD_LIBS) $(CMOCKA_LIBS)
%C%_unit_test_edits_LDADD = $(FAKE_MACHINE) libedits.a libsvipctl.a $(SVIPD_LIBS) $(CMOCKA_LIBS)
%C%_unit_test_edits_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fsync,--wrap=syscall
%C%_unit_test_next_start_LDADD = $(FAKE_MACHINE) libshared.a libsvipctl.a $(SVIPD_LIBS) $(CMOCKA_LIBS)
%C%_unit_test_redis_conf_LDADD = $(FAKE_MACHINE) libsvipctl.a $(SVIPD_LIBS) $(CMOCKA_LIBS)
%C%_unit_test_sentinel_conf_LDADD = $(FAKE_MACHINE) libsvipctl.a $(SVIPD_LIBS) $(CMOCKA_LIBS)
# This one shows that the real name service works in the sandbox.
%C%_unit_test_sandbox_LDADD = $(SVIPD_LIBS) $(CMOCKA_LIBS)
%C%_unit_test_svipctl_LDADD = $(FAKE_MACHINE) $(SVIPCTL_LIBS) $(CMOCKA_LIBS)
noinst_HEADERS += \
	%D%/unit/conf_temp.h \
	%D%/unit/core_fixture.h \
	%D%/unit/fake_clock.h \
	%D%/unit/leave_out.h \
	%D%/unit/channel_fixture.h \
	%D%/unit/report_fixture.h \
	%D%/unit/source_tree.h \
	%D%/unit/tls_pem.h %D%/unit/view_fixture.h

# How much of the code these tests run: all of core and wire. coverage-report tells of whatever has run, other tests included.
EXTRA_DIST += %D%/coverage.sh
if COVERAGE
# GCC's execve() writes the counters first. A child that has dropped root cannot, and libgcov's complaint, which
# GCOV_ERROR_FILE does not redirect, would become part of a script's output.
src/os/script_run.o: CFLAGS += -fno-builtin-execve
coverage:
	find . -name '*.gcda' -exec rm -f {} +
	$(MAKE) $(AM_MAKEFLAGS) check
	$(MAKE) $(AM_MAKEFLAGS) coverage-report
coverage-report:
	$(AM_V_at)srcdir='$(srcdir)' $(SHELL) $(srcdir)/%D%/coverage.sh
clean-local:
	find . \( -name '*.gcda' -o -name '*.gcno' \) -exec rm -f {} +
else
coverage coverage-report:
	@echo "make $@: this build doesn't count what it runs; configure with --enable-coverage" >&2; exit 1
endif
.PHONY: coverage coverage-report

# Whole folders: what the tests read, and the tests in namespaces.
EXTRA_DIST += %D%/bench %D%/chaos %D%/demo %D%/integration %D%/lib %D%/unit/released %D%/unit/svipctl
EXTRA_DIST += %D%/unit/history-0.3.0.json
dist-hook:
	find $(distdir)/tests \( -name __pycache__ -o -name .pytest_cache \) -exec rm -rf {} +
