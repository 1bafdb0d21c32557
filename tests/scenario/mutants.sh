#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Breaks the rules of failovers in known ways (mutants/*.patch), and checks that a test notices each.
# A patch changes one C file. Its lines "story: NAME" and "seed: N" name the story, and the seed of the
# random search, that fail with it; "seed: -1 N" is a seed with one fault. If it has both lines, both
# must fail. Run this in the build directory.
#
# usage: mutants.sh [replay] [NAME...]
#   replay  try only these lines. Otherwise go on with all stories and RUNS seeds, and print a new line.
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
		level=
		[ "$2" != -1 ] || level='-1 '
		# Some seeds break a rule without the mutant, too.
		sed -n 's/^# seed \([0-9]*\) breaks.*/\1/p' $mutant.log | while read -r seed; do
			# shellcheck disable=SC2086 # the level is a word or none
			tests/scenario/scenarios search $level "$seed" >/dev/null && echo "seed: $level$seed" && break
		done | grep .
	else
		story=$(sed -n 's/^not ok [0-9]* - //p' $mutant.log | head -n 1)
		[ -n "$story" ] && tests/scenario/scenarios "$story" >/dev/null && echo "story: $story"
	fi
}

find_story()
{
	[ -n "$1" ] && fails -x "$1" && return
	! $replay && { fails -x -1 || fails -x; }
}

find_seed()
{
	# shellcheck disable=SC2086 # it may begin with the level
	[ -n "$1" ] && fails search $1 && return
	! $replay && { fails search -1 -x -n "${RUNS:-1000}" || fails search -n "${RUNS:-1000}"; }
}

detect()
{
	its_story=$(sed -n 's/^story: //p' "$1")
	its_seed=$(sed -n 's/^seed: //p' "$1")
	if [ -z "$its_seed" ]; then
		find_story "$its_story" || find_seed ''
	else
		{ [ -z "$its_story" ] || find_story "$its_story"; } && find_seed "$its_seed"
	fi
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
		echo "found   $name by $(echo "$line" | paste -s -d ' ')"
		continue
	else
		echo "MISSED  $name: $(head -n 1 "$patches/$name.patch")"
		! $replay || echo "        to look for another test, run: $0 $name"
	fi
	missed=$((missed + 1))
done
echo "$missed of $# not found"
[ "$missed" -eq 0 ]
