#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# A hundred simulated clusters of each kind, from the same seeds each time, unless SIM_FIRST names another first seed.
# More: tests/sim/sim -h.
seeds=${SIM_SEEDS:-100}
first=${SIM_FIRST:-1}
n=0
rc=0
for mix in all cuts lives pauses flips relapses lates traps machines confs unseen changes lags tangles olds wrecks names renames successors early early-olds early-lates early-changes rivals outages keeps keeps-olds keeps-changes single; do
	n=$((n + 1))
	if said=$(${EMULATOR:-} tests/sim/sim -q -m "$mix" -n "$seeds" "$first" 2>&1); then
		echo "ok $n - never two holders ($mix): $(printf '%s\n' "$said" | paste -sd ' ')"
	else
		echo "not ok $n - never two holders ($mix)"
		printf '%s\n' "$said" | sed 's/^/# /'
		rc=1
	fi
done
# one NAME OPTION...: a quarter of the seeds, unless these options say otherwise.
one()
{
	name=$1
	shift
	n=$((n + 1))
	if said=$(${EMULATOR:-} tests/sim/sim -q -n $(((seeds + 3) / 4)) "$@" "$first" 2>&1); then
		echo "ok $n - $name: $(printf '%s\n' "$said" | paste -sd ' ')"
	else
		echo "not ok $n - $name"
		printf '%s\n' "$said" | sed 's/^/# /'
		rc=1
	fi
}
one 'the same seed, the same trace' -d
one 'clocks worse than is assumed' -x
for mix in all cuts lives; do
	one "auto-failover: none needless, none with two leaders ($mix)" -a -m $mix
done
one 'auto-failover does no harm' -m data -n "$seeds"
one 'a requested failover is seen through, or cancelled' -m data-requests
one 'auto-failover waits for no Sentinel for ever' -m data-waits
one 'no promotion exceeds max-data-loss, and every block ends' -m data-bound
# Seeds that have found a fault, in svipd or in the simulator. Add each new one here.
while read -r options; do
	n=$((n + 1))
	# shellcheck disable=SC2086 # a list
	if said=$(${EMULATOR:-} tests/sim/sim -q $options 2>&1); then
		echo "ok $n - once found a fault: $options"
	else
		echo "not ok $n - once found a fault: $options"
		printf '%s\n' "$said" | sed 's/^/# /'
		rc=1
	fi
done <<EOF
-a -m lives 22211
-a -m cuts 100016
-m machines 201057
-m flips 101752
-m changes 572416
-m early-changes 266
-m data 322
-m data 360
-m data-requests 794238408
-m data-requests 794238426
-m data-requests 794238509
-m data 794238616
-m data 794240096
-m data 915428867
-m data-requests 915428220
-m data-requests 51000414
-m data-requests 51000518
-m data-requests 51001192
-m data-requests 52100172
-m data-requests 52103301
-m data-requests 52104104
-m data 52400357
EOF
# Searching for the mutants takes minutes (mutants.sh). This only checks that their patches still apply.
n=$((n + 1))
trap 'echo "1..$n"' EXIT
if ! command -v patch >/dev/null; then
	echo "ok $n - every mutant fits the core # SKIP there is no patch(1)"
	exit $rc
fi
broken=$(sh "${srcdir:-.}/tests/sim/mutants.sh" fit)
[ -z "$broken" ] || {
	printf '%s\n' "$broken" | sed "s/^/# doesn't fit: /"
	printf 'not '
	rc=1
}
echo "ok $n - every mutant fits the core"
exit $rc
