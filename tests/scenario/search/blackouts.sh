#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# usage: blackouts.sh [SCENARIOS]
# Plays the first seeds of the blackouts in each layout, and fails unless their broken rules and exceptions are exactly those in
# blackouts.known. These seeds are fixed, so a difference is never chance. Run it in the build directory, or name the program.
set -u
scenarios=${1:-tests/scenario/scenarios}
known=$(dirname "$0")/blackouts.known
found=blackouts.found
seeds=100
rc=0

# list_findings LAYOUT: prints a line for each seed that has a finding in the output of "scenarios search -l".
list_findings()
{
	awk -v layout="$1" '$1 == "seed" && NF > 10 {
		line = layout " " $2
		for (i = 11; i <= NF; i++)
			line = line " " $i
		print line
	}' | sort -k 2,2n
}

: >$found
for layout in three five two apart; do
	"$scenarios" search -b $layout -lq -n $seeds 1 >blackouts.log || rc=1
	grep -v '^seed ' blackouts.log
	list_findings $layout <blackouts.log >>$found
done
if ! grep -v '^#' "$known" | diff -U 0 - $found; then
	echo "FAILED: the findings differ from those in $known."
	echo "A line with + is new. To see what happens in it, run: $scenarios search -b LAYOUT -v SEED"
	rc=1
fi
exit $rc
