#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Compares two builds in the seeds of the random search that both have played.
# Exits with 0 if outage, lost writes, commands and reports are the same in all, 1 if not, and 2
# after an error.
set -u

if [ $# -lt 2 ]; then
	cat >&2 <<-END
	usage: $0 OLD NEW [OPTION...] [SEED]
	OLD and NEW are "scenarios" programs, or files with the output of "scenarios search -l".
	The options are those of "scenarios search". The default is 200 runs without the rule no-harm.
	END
	exit 2
fi

# results SIDE OPTION...
results()
{
	side=$1
	shift
	if [ -x "$side" ]; then
		"$(realpath "$side")" search -lq -n 200 -r ends-well,most-data,bound,truth,paused "$@"
	else
		cat "$side"
	fi | sort -k 2,2n
}

old=$1 new=$2
shift 2
{ results "$old" "$@"; echo NEW; results "$new" "$@"; } | awk '
function add(side, line,    field, n, i) {
	n = split(line, field)
	outage[side] += field[4] / 1000
	lost[side] += field[6]
	for (i = 11; i <= n; i++) {
		names[field[i]]
		found[side, field[i]]++
	}
}
function row(name, before, after) {
	printf "%-20s %10d %10d %+10d\n", name, before, after, int(after) - int(before)
}
$0 == "NEW" { is_new = 1 }
/^# (rule|exception) .* not checked$/ { unchecked[$3] }
$1 != "seed" || NF < 10 { next }
!is_new { old[$2] = $0; next }
$2 in old {
	seeds++
	add("old", old[$2])
	add("new", $0)
	split(old[$2], was)
	reported = was[10] "" != $10 ""
	if (was[4] != $4 || was[6] != $6 || was[8] "" != $8 "" || reported) {
		differ++
		hashes += was[8] "" != $8 ""
		reports += reported
		print "- " old[$2] "\n+ " $0
	}
}
END {
	if (seeds == 0) {
		print "compare.sh: the two sides list no common seed; was the output saved with -l?" >"/dev/stderr"
		exit 2
	}
	printf "%d of %d seeds differ, %d of them in their commands and %d in their reports\n", differ,
	    seeds, hashes, reports
	printf "%-20s %10s %10s %10s\n", "", "old", "new", "change"
	row("seconds of outage", outage["old"], outage["new"])
	row("lost writes", lost["old"], lost["new"])
	for (name in names)
		if (!(name in unchecked))
			row(name, found["old", name], found["new", name])
	exit differ > 0
}'
