# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Runs tests in the current build directory, and adds up their results.
: "${here:?}" "${build:?}"

passed=0 failed=0 skipped=0
# Their output, in the current directory.
test_logs=

# The sums of automake's test-suite.log as "passed failed skipped".
unit_sums()
{
	awk '/^# (PASS|XFAIL|FAIL|XPASS|ERROR|SKIP):/ { n[$2] += $3 }
	    END { print n["PASS:"] + n["XFAIL:"], n["FAIL:"] + n["XPASS:"] + n["ERROR:"], n["SKIP:"] + 0 }' test-suite.log
}

# The same of pytest's last line, or of the line that sums up several of its processes.
integration_sums()
{
	awk '/^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$/ { p = $1; f = $3; s = $5 }
	    /[0-9]+ (passed|failed|skipped|errors?).* in [0-9.]+s/ {
		n = split($0, w, /[ ,=]+/)
		for (i = 2; i <= n; i++) {
			if (w[i] ~ /^passed/) p += w[i - 1]
			if (w[i] ~ /^(failed|errors?)/) f += w[i - 1]
			if (w[i] ~ /^skipped/) s += w[i - 1]
		}
	    }
	    END { print p + 0, f + 0, s + 0 }' "$1"
}

# integration SERVER TEST...: adds to passed, failed and skipped.
integration()
{
	SVIP_SERVER=$1
	export SVIP_SERVER
	shift
	# A pipe would hide the exit status.
	{ SVIPD=$build/svipd SVIPCTL=$build/svipctl "$here/tests/integration/run" "$@" 2>&1 &&
	    echo 0 >integration.rc || echo 1 >integration.rc; } | tee "integration-$SVIP_SERVER.log"
	case $test_logs in *"-$SVIP_SERVER.log"*) ;; *) test_logs="$test_logs integration-$SVIP_SERVER.log" ;; esac
	# shellcheck disable=SC2046
	set -- $(integration_sums "integration-$SVIP_SERVER.log")
	passed=$((passed + $1)) failed=$((failed + $2)) skipped=$((skipped + $3))
	# Failed without naming a test, or found none at all: that counts, too.
	[ "$(cat integration.rc)" = 0 ] && [ $(($1 + $3)) -gt 0 ] || [ "$2" -gt 0 ] || failed=$((failed + 1))
}

# units: runs what "make check" has; adds to passed, failed and skipped.
units()
{
	step make-tests "compiling the tests" make -j "$(nproc)" check TESTS=
	say "unit tests, scenario tests and simulator"
	rm -f test-suite.log
	unit_rc=0
	# Many of them wait more than they work.
	watched check.log make -k -j $(($(nproc) * 2)) check || unit_rc=$?
	[ -f test-suite.log ] || { tail -n 60 check.log >&2; die "the tests did not run: see $build/check.log"; }
	test_logs="$test_logs test-suite.log"
	grep -E '^(FAIL|ERROR|XPASS)' check.log || :
	# shellcheck disable=SC2046
	set -- $(unit_sums)
	say "of these, $1 passed, $2 failed, $3 skipped (build/test-suite.log)"
	passed=$((passed + $1)) failed=$((failed + $2)) skipped=$((skipped + $3))
	[ "$unit_rc" = 0 ] || [ "$2" -gt 0 ] || failed=$((failed + 1))
}

# Prints the last line, and returns whether all tests have passed.
totals()
{
	# shellcheck disable=SC2086 # a list
	"$here/tests/privileges/skipped" /dev/null $test_logs
	echo "$passed passed, $failed failed, $skipped skipped"
	[ "$failed" = 0 ]
}
