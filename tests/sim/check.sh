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
-m machines 201057
-m flips 101752
-m changes 572416
-m changes 827969573
-m early-changes 266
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
