# SPDX-License-Identifier: BSD-2-Clause
dist_man_MANS += \
	%D%/svipctl.8 \
	%D%/svipd.8 \
	%D%/svipd.conf.5
dist_doc_DATA += \
	%D%/CLIENTS.md \
	%D%/COMPATIBILITY.md \
	%D%/DEPLOY.md \
	%D%/FAILOVER.md \
	%D%/GLOSSARY.md \
	%D%/LIMITS.md \
	%D%/MIGRATE.md \
	%D%/NETWORKS.md \
	%D%/OPERATE.md \
	%D%/RARE.md \
	%D%/RESULTS.md \
	%D%/RUNBOOK.md \
	%D%/SAFETY.md \
	%D%/SCRIPTING.md \
	%D%/SECURITY.md \
	%D%/TOUR.md \
	%D%/UPGRADE.md \
	%D%/alerts.yml \
	%D%/grafana.json \
	%D%/svip.lua

# For developers. They are installed because the manual links to them.
internalsdir = $(docdir)/internals
dist_internals_DATA = \
	%D%/internals/ARCHITECTURE.md \
	%D%/internals/BENCHMARK.md \
	%D%/internals/PROOF.md \
	%D%/internals/PROTOCOL.md \
	%D%/internals/RACES.md

# Timelines of RESULTS.md.
plotsdir = $(docdir)/bench
dist_plots_DATA = \
	%D%/bench/away-empty.svg \
	%D%/bench/cold-start.svg \
	%D%/bench/cut.svg \
	%D%/bench/kill-saving.svg \
	%D%/bench/kill.svg \
	%D%/bench/manager-kill.svg \
	%D%/bench/network.svg \
	%D%/bench/partition-old.svg \
	%D%/bench/partition.svg \
	%D%/bench/planned-saving.svg \
	%D%/bench/planned.svg \
	%D%/bench/power-loading.svg \
	%D%/bench/power-stall.svg \
	%D%/bench/power.svg \
	%D%/bench/reboot.svg \
	%D%/bench/reset.svg \
	%D%/bench/restart-all.svg \
	%D%/bench/restart-behind.svg \
	%D%/bench/restart-clean.svg \
	%D%/bench/restart-empty.svg \
	%D%/bench/restart.svg \
	%D%/bench/segfault-untested.svg \
	%D%/bench/segfault.svg \
	%D%/bench/sentinels-down.svg

# README.md is installed beside the other pages, so links need other paths than in the source.
# The pages also get this prefix's path of shell.sh.
EXTRA_DIST += %D%/installed-links.sed
install-data-hook:
	for page in $(notdir $(filter %.md,$(dist_doc_DATA))) $(addprefix internals/,$(notdir $(dist_internals_DATA))); do \
		$(SED) -E -i -f $(srcdir)/%D%/installed-links.sed -e 's|/usr/share/svipd|$(pkgdatadir)|g' \
		    "$(DESTDIR)$(docdir)/$$page" || exit 1; \
	done
