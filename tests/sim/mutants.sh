#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Breaks the core in known ways (mutants/*.patch), one copy at a time, and the
# daemon's hands (mutants/*.switch), and says which of these the simulator finds.
# A line "sound: WHY" in its file: it breaks nothing, and must not be found.
# The lines "mix: NAME" and "seed: N" say which run finds it. When a change outdates them, a search prints new ones.
# What a plain mutant hides behind a courtesy (letting go for a newer epoch) is tried again without courtesies.
# usage: mutants.sh [SEEDS [NAME...]]   SEEDS: about twice the most that is tried of each mix
#        mutants.sh replay              tries only the known seed of each
#        mutants.sh fit                 prints those that don't fit the core any more: quick
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
patches=$top/tests/sim/mutants
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
mixes=$(sed -n 's/^for mix in \(.*\); do$/\1/p' "$top/tests/sim/check.sh")
missed=0
replay=false

compile()
{
	${CC:-cc} -std=gnu11 -D_GNU_SOURCE= -I"$top/include" -I"$top/src" "$@"
}

copy_core()
{
	rm -rf "$work/src" && mkdir "$work/src" &&
	    cp -r "$top/src/core" "$work/src" && chmod -R u+w "$work/src"
}

# Whether each can be applied, and what it changes be compiled.
fit()
{
	cd "$work" || exit 1
	for patch in "$patches"/*.patch; do
		# shellcheck disable=SC2046 # names of files without blanks
		copy_core && patch -s -f -p1 <"$patch" >/dev/null &&
		    compile -fsyntax-only -Werror=implicit-function-declaration $(sed -n 's|^+++ b/||p' "$patch") 2>/dev/null ||
		    echo "${patch##*/}"
	done
}

# object FILE [DEFINE]: compiles a file, unless one with the same name and contents has been. Prints the object's path.
object()
{
	sum=$({ echo "$@" && cat "$1" "$work"/src/core/*.h; } | cksum)
	path=$work/objects/${1##*/}.${sum% *}.o
	[ -f "$path" ] || compile -O2 -c -o "$path" "$@" || return 1
	echo "$path"
}

# build NAME...: the simulator around the core with these patches.
build()
{
	copy_core && mkdir -p "$work/objects" || return 1
	define='' objects=''
	for name in "$@"; do
		if [ -f "$patches/$name.switch" ]; then
			define=$(tail -n 1 "$patches/$name.switch")
			continue
		fi
		patch -s -p1 -d "$work" <"$patches/$name.patch" || return 1
	done
	for file in "$work"/src/core/*.c "$top"/src/util/address.c "$top"/src/util/state_names.c "$top"/src/wire/heartbeat.c \
	    "$top"/src/wire/cursor.c "$top"/src/util/text.c "$top"/src/util/markup.c; do
		objects="$objects $(object "$file")" || return 1
	done
	for file in "$top"/tests/sim/*.c; do
		objects="$objects $(object "$file" ${define:+"$define"})" || return 1
	done
	# shellcheck disable=SC2086
	compile -o "$work/sim" $objects
}

# hunt_in PROGRAM MIX FIRST LAST: these seeds, with a quick and a slow kernel. 1: not found.
hunt_in()
{
	for kernel in '' -k; do
		# shellcheck disable=SC2086
		answer=$("$work/$1" -q $kernel -m "$2" -n $(($4 - $3 + 1)) "$3" 2>&1) || {
			echo "found   $mutant ($1, $2$kernel): $(printf '%s\n' "$answer" | head -n 1)"
			return 0
		}
	done
	return 1
}

# hunt PROGRAM FIRST LAST: in the mix that the mutant's file names ("mix: NAME") with 16 times as many seeds, then in every mix.
hunt()
{
	hunt_in "$1" "${own:-all}" $(($2 * 16 - 15)) $(($3 * 16)) && return
	for mix in $mixes; do
		hunt_in "$1" "$mix" "$2" "$3" && return
	done
	return 1
}

# Builds the mutant without courtesies, if that isn't done yet.
discourteous()
{
	[ -f "$work/no-courtesy" ] || { build "$mutant" no-courtesy >/dev/null && mv "$work/sim" "$work/no-courtesy"; }
}

# Tries the seed that the mutant's file names.
hunt_known()
{
	seed=$(sed -n 's/^seed: //p' "$patches/$mutant".[ps]*)
	[ -n "$seed" ] || return 1
	hunt_in plain "${own:-all}" "$seed" "$seed" || { discourteous && hunt_in no-courtesy "${own:-all}" "$seed" "$seed"; }
}

# judge NAME: searches in rounds of growing size, with and without courtesies in turn, so that the cost follows the difficulty.
judge()
{
	mutant=$1 first=1 last=1
	own=$(sed -n 's/^mix: //p' "$patches/$mutant".[ps]*)
	rm -f "$work/no-courtesy"
	if ! build "$mutant" || ! mv "$work/sim" "$work/plain"; then
		echo "BROKEN  $mutant: doesn't apply or compile"
	elif grep -q '^sound: ' "$patches/$mutant".[ps]*; then
		hunt plain 1 $((seeds / 32 + 1)) || { echo "fine    $mutant: not found, as it should be"; return; }
	elif $replay; then
		hunt_known && return
		echo "MISSED  $mutant: its seed no longer finds it; for a new one, run: $0 2000 $mutant"
	else
		hunt_known && return
		while [ "$first" -le $((seeds / 2)) ]; do
			hunt plain "$first" "$last" && return
			discourteous && hunt no-courtesy "$first" "$last" && return
			first=$((last + 1)) last=$((last * 2))
		done
		echo "MISSED  $mutant: $(head -n 1 "$patches/$mutant".[ps]*)"
	fi
	missed=$((missed + 1))
}

main()
{
	if [ "${1:-}" = fit ]; then
		fit
		return
	fi
	seeds=${1:-2000}
	[ "$seeds" != replay ] || replay=true seeds=0
	[ $# -gt 0 ] && shift
	if [ $# -gt 0 ]; then
		for name in "$@"; do
			judge "$name"
		done
	else
		for patch in "$patches"/*; do
			patch=${patch##*/}
			judge "${patch%.*}"
		done
	fi
	echo "$missed not found"
	[ "$missed" -eq 0 ]
}

main "$@"
exit
