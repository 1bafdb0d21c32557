#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Breaks the rules of failovers in known ways (mutants/*.patch), and checks that a test notices each.
# A patch changes one C file. Its line "story: NAME" or "seed: N" names the story, or the seed of the
# random search, that fails with it. Run this in the build directory.
#
# usage: mutants.sh [replay] [NAME...]
#   replay  try only that line. Otherwise go on with all stories and RUNS seeds, and print a new line.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
patches=$top/tests/scenario/mutants
mutant=tests/scenario/mutant
replay=false
missed=0

build()
{
	file=$(sed -n 's|^+++ b/||p' "$1")
	rm -f $mutant $mutant.c
	patch -s -f -r - -o $mutant.c "$top/$file" "$1" && ${MAKE:-make} -s $mutant MUTATED="$file"
}

# fails ARGUMENT...: runs the mutant, and prints the line for the first test that fails only with it.
fails()
{
	$mutant "$@" >$mutant.log 2>&1
	if [ "$1" = search ]; then
		# Some seeds break a rule without the mutant, too.
		sed -n 's/^# seed \([0-9]*\) breaks.*/\1/p' $mutant.log | while read -r seed; do
			tests/scenario/scenarios search "$seed" >/dev/null && echo "seed: $seed" && break
		done | grep .
	else
		story=$(sed -n 's/^not ok [0-9]* - //p' $mutant.log | head -n 1)
		[ -n "$story" ] && tests/scenario/scenarios "$story" >/dev/null && echo "story: $story"
	fi
}

detect()
{
	story=$(sed -n 's/^story: //p' "$1")
	seed=$(sed -n 's/^seed: //p' "$1")
	[ -n "$story" ] && fails -x "$story" && return
	[ -n "$seed" ] && fails search "$seed" && return
	$replay && return 1
	fails -x -1 || fails -x || fails search -n "${RUNS:-1000}"
}

if [ "${1:-}" = replay ]; then
	replay=true
	shift
fi
# shellcheck disable=SC2046 # no name has a blank
[ $# -gt 0 ] || set -- $(basename -s .patch "$patches"/*.patch)
${MAKE:-make} -s tests/scenario/scenarios || exit 2
for name; do
	if ! build "$patches/$name.patch"; then
		echo "BROKEN  $name: it does not apply or compile"
	elif line=$(detect "$patches/$name.patch"); then
		echo "found   $name by $line"
		continue
	else
		echo "MISSED  $name: $(head -n 1 "$patches/$name.patch")"
		! $replay || echo "        to look for another test, run: $0 $name"
	fi
	missed=$((missed + 1))
done
echo "$missed of $# not found"
[ "$missed" -eq 0 ]
