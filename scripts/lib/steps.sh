# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Finds the build directory, prints messages, and runs steps with a log. It writes nothing but those logs.
: "${here:?}"

build=${BUILD:-$here/build}
case $build in /*) ;; *) build=$PWD/$build ;; esac
# A script that this one calls from another directory must find the same one.
[ -z "${BUILD:-}" ] || BUILD=$build

say()
{
	echo "bootstrap: $*"
}

die()
{
	printf 'bootstrap: %s\n' "$*" >&2
	exit 1
}

need_root()
{
	[ "$(id -u)" = 0 ] || die "$1: run it as root"
}

# alive LOG: says every 15 s for how long a step has been running, and the end of its log. Ends within 15 s of this script, however that ends.
alive()
{
	seconds=0
	while sleep 15 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
		seconds=$((seconds + 15))
		say "... $seconds s: $(tail -n 1 "$1" | tr -cd '[:print:]' | sed 's/.*\(.\{70\}\)$/...\1/')"
	done
}

# watched LOG COMMAND...
watched()
{
	log=$1 rc=0
	shift
	: >"$log"
	alive "$log" &
	alive=$!
	"$@" >"$log" 2>&1 || rc=$?
	# A subshell that has only just been forked still has this shell's trap, and would lose a TERM.
	kill -KILL "$alive" 2>/dev/null || :
	wait "$alive" 2>/dev/null || :
	return $rc
}

# step NAME WHAT COMMAND...: its output goes to build/NAME.log, and is shown when it fails.
step()
{
	name=$1
	say "$2"
	shift 2
	if ! watched "$build/$name.log" "$@"; then
		echo "bootstrap: failed: $*" >&2
		tail -n 60 "$log" >&2
		die "the whole output is in $log"
	fi
}
