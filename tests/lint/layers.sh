#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Checks the layering: which directory may use which, and what libcore.a may need.
# Prints TAP. Run by `make check`; srcdir is the source tree, NM the symbol lister.
set -u
src=${srcdir:-.}/src
n=0
bad=0

# verdict NAME FINDINGS: one TAP line; any finding is a failure.
verdict()
{
	n=$((n + 1))
	if [ -z "$2" ]; then
		echo "ok $n - $1"
	else
		bad=$((bad + 1))
		echo "not ok $n - $1"
		echo "$2" | sed 's/^/# /'
	fi
}

# includes DIR...: "file:header" for every include, without brackets and quotes.
includes()
{
	(cd "$src" && grep -rHoE '^[[:space:]]*#[[:space:]]*include[[:space:]]*[<"][^>"]+' "$@" |
	    sed -E 's/:.*[<"]/:/' | grep -vE ':net/(if|if_arp|ethernet|route)\.h$') # these are the system's
}

# only PATTERN FILES: includes whose header matches PATTERN, in files that don't match FILES.
only()
{
	includes . | sed 's|^\./||' | grep -E ":($1)\$" | grep -vE "^($2):"
}

C='(assert|ctype|errno|inttypes|limits|stdarg|stdbool|stddef|stdint|stdio|stdlib|string|strings)\.h'
OWN='[a-z_]+\.h'

# The libraries, from the lowest layer up. The directories in `features` share two of them: rules has their pure files, and node the others.
daemon='util wire core os net redis fence vip conf mover rules status ipc diagnosis control node reconfig svipd'
# svipctl has directories of its own, below src/svipctl. Each of them is a layer, too.
layers="$daemon probe svipctl shared edits setup password tune backup"
# Those directories, from the lowest up. cluster/master.h and status/slot.h hold the state of every feature, so they must know every
# feature's types. That is why this order is checked for calls, and not for includes.
features='runtime cluster priority history failover protect readiness node'
# The files that call upwards in that order: caller, callee, reason. Do not add to them; let node call the feature instead.
upward_calls='
runtime/context             cluster/master_view      gives all features the same view of the master
runtime/context             cluster/tracker          gives them the same answer on whether it is being replaced
cluster/survey_read         priority/steering        a survey says whether this node can steer
cluster/survey_read         node/movers              a failing mover makes a node unfit for a handover
cluster/survey_read         node/track               a failing track-script makes a node unfit
cluster/tracker             failover/request         a failover that svipd has requested is one kind of running failover
failover/expedite_failover  node/events              has the core release the VIP before the request
failover/failover           node/events              tells the core of a handover
failover/failover           node/movers              has the movers checked before a handover
failover/failover           node/notify              records the steps of a handover
failover/failover_facts     node/movers              a handover waits for those checks, and for the new holder'"'"'s mover
failover/request_watch      node/heartbeat_send      reports a request to the peers at once
protect/restart_sentinels   node/events              a master that waits for the Sentinels must lose the VIP
protect/restart_step        node/events              a master that has lost its data must lose the VIP at once
'
pure=$(sed -n '/^librules_a_SOURCES/,/^$/s|.*%D%/\([^ ]*\).*|\1|p' "$src/local.mk" | tr '\n' ' ')

# upward: includes of a layer that is above the file's own.
upward()
{
	includes . | sed 's|^\./||' | awk -F: -v src="$src" -v layers=" $layers " -v features=" $features " -v pure=" $pure" '
	    function parent(file) { sub(/\/[^\/]*$/, "", file); return file }
	    function directory(file) { file = parent(file); sub(/.*\//, "", file); return file }
	    function level(file) {
		if (index(pure, " " file " "))
			return index(layers, " rules ")
		return index(layers, index(features, " " directory(file) " ") ? " node " : " " directory(file) " ")
	    }
	    { header = $2 ~ /\// ? $2 : parent($1) "/" $2; }
	    header ~ /^\.\./ || (level(header) > level($1) && (getline line <(src "/" header)) >= 0)'
}

# uses LAYER...: the symbols that these libraries need and that other libraries define, as "USER PROVIDER SYMBOL".
uses()
{
	for layer in $layers; do
		[ "$layer" != svipd ] || continue # the program itself
		${NM:-nm} -P -g "lib$layer.a" | sed "s/^/$layer /"
	done | awk -v users=" $* " '
	    $3 == "U" { if (index(users, " " $1 " ")) needs[$1 " " $2]; next }
	    NF > 2 { owner[$2] = $1; has[$1 " " $2] }
	    END { for (n in needs) { split(n, w, " "); if (w[2] in owner && !(n in has)) print w[1], owner[w[2]], w[2] } }'
}

# calls_upwards: the pairs "CALLER CALLEE" of files in `features` that call against that order.
calls_upwards()
{
	for dir in $features; do
		for file in "$src/$dir"/*.c; do
			file=$dir/$(basename "$file" .c)
			${NM:-nm} -P -g "src/$file.o" | sed "s|^|$file |"
		done
	done | awk -v order=" $features " '
	    function level(file) { sub(/\/.*/, "", file); return index(order, " " file " ") }
	    $3 == "U" { needs[$1 " " $2]; next }
	    { owner[$2] = $1 }
	    END { for (n in needs) { split(n, w, " "); if (w[2] in owner && level(owner[w[2]]) > level(w[1])) print w[1], owner[w[2]] } }' |
	    sort -u
}

# shellcheck disable=SC2086 # a list
verdict "every directory is a layer or a feature" "$(cd "$src" && find . -name '*.c' | awk -F/ '{ print $(NF - 1) }' | sort -u |
    grep -vxF "$(printf '%s\n' $layers $features)")"
verdict "a layer includes only those below it" "$(upward)"
# shellcheck disable=SC2086 # a list
verdict "a layer calls only those below it" "$(uses $layers | awk -v all=" $layers " 'index(all, " " $2 " ") > index(all, " " $1 " ")')"
found=$(calls_upwards)
listed=$(echo "$upward_calls" | awk 'NF > 0 { print $1, $2 }')
verdict "a feature calls only those below it, except as listed" "$(echo "$found" | grep -vxF "$listed")"
verdict "every listed upward call still exists" "$(echo "$listed" | grep -vxF "$found")"
verdict "core includes the shared types, itself and pure C only" \
    "$(includes core | grep -vE ":(svip/[a-z_]+\.h|$OWN)\$";
    includes core | grep -E ':(stdio|stdlib|time|unistd|errno|ev|math)\.h$')"
# shellcheck disable=SC2086 # a list
verdict "util, wire, mover, status and the pure files of the features do no I/O" \
    "$(includes util wire mover status $pure | grep -E ':(unistd|ev|fcntl|time|sys/time)\.h';
    uses mover rules status | grep -E '^[a-z]+ (os|net|redis|fence|vip|conf) ')"
verdict "the control process does not touch Redis connections, fencing or addresses" \
    "$(uses control diagnosis ipc status | grep -E '^[a-z]+ (redis|fence|vip) ')"
# shellcheck disable=SC2086 # a list
verdict "the main process uses only the entry point of the control process" \
    "$(includes $features reconfig svipd | grep -E ':(control|diagnosis)/' | grep -v ':control/process\.h$')"
verdict "conf does not use Redis connections, fencing or addresses" "$(includes conf | grep -E ':(ev\.h|(redis|fence|vip)/)')"
verdict "svipctl uses only util, wire, and what setup and tune need without a daemon" \
    "$(includes svipctl | grep -E ":(ev\.h|($(echo "${daemon#util wire } $features" | tr ' ' '|'))/)" |
    grep -vE ':(net/tls|net/listen_probe|os/same_file|os/clock|os/sdnotify|conf/conf|cluster/recommendation)\.h$')"
verdict "password does not use setup" "$(includes svipctl/password | grep ':svipctl/setup/'; uses password | grep '^password setup ')"
verdict "tune does not use setup" "$(includes svipctl/tune | grep ':svipctl/setup/'; uses tune | grep '^tune setup ')"
verdict "backup does not use tune" "$(includes svipctl/backup | grep ':svipctl/tune/'; uses backup | grep '^backup tune ')"
verdict "only core includes its own headers" "$(includes . | grep -E ':core/')"
verdict "private headers (*_in.h) stay in their directory" "$(includes . | grep -E '/[a-z_]+_in\.h$')"
verdict "the shared types include the C library and netinet/in.h only" \
    "$(cd "${srcdir:-.}/include" && grep -rHoE '#[[:space:]]*include[[:space:]]*[<"][^>"]+' svip |
    sed -E 's/:.*[<"]/:/' | grep -vE ":($C|netinet/in\.h|svip/[a-z_]+\.h)\$")"
verdict "libmicrohttpd is http's" "$(only 'microhttpd\.h' 'control/http\.c')"
verdict "OpenSSL is tls's" "$(only 'openssl/.*' 'net/tls\.c')"
verdict "libseccomp is sandbox's" "$(only 'seccomp\.h' 'os/sandbox\.c')"
verdict "libcap-ng is priv's" "$(only 'cap-ng\.h|sys/capability\.h' 'os/priv\.c')"
verdict "hiredis is used as a codec, in wire and in the Redis connection, and by svipctl" \
    "$(only '(hiredis/)?(hiredis|read|async|sds)\.h' '(wire/[a-z_]+|redis/(rconn|sentinel|redis_server)|svipctl/(conn|setup/generate_in))\.[ch]' ;
    only '(hiredis/)?(async|adapters/.*)\.h' '-')"
verdict "libsodium is used for MACs, digests, keys and random numbers" \
    "$(only 'sodium\.h' 'os/crypto\.c|redis/rkeep\.c|conf/[a-z_]+\.c|control/keys\.c|svipd/main\.c|wire/[a-z_]+\.c|svipctl/(setup/|tune/)?[a-z_]+\.c')"
verdict "only clock.c reads a clock" \
    "$(cd "$src" && grep -rnE '\b(clock_gettime|gettimeofday|time|ev_now|ev_time)[[:space:]]*\(' . |
    grep -E '(clock_gettime|gettimeofday|[^a-z_.>]time|ev_time)[[:space:]]*\(' |
    grep -v '^\./os/clock\.c:' | grep -vE ':[[:space:]]*(/?\*|//)')"

verdict "a reason is a const char *, which needs neither a buffer nor free()" \
    "$(cd "$src" && grep -rnE '([(,]|^ +) ?char \**(why|report)(\[[A-Z0-9_]+\])?[,)]' .)"

verdict "only discard.c gives the commands of diagnoses and readiness checks that can discard data" \
    "$(cd "$src" && grep -rnE '«[^»]*(REPLICAOF|SENTINEL (FAILOVER|MONITOR|REMOVE|RESET)|--force|replica-priority [1-9])' cluster diagnosis readiness |
    grep -v '^diagnosis/discard\.c:')"

# A file that automake doesn't know is neither built, nor tested, nor shipped.
verdict "every source and every unit test is listed in a local.mk" "$(cd "${srcdir:-.}" &&
    for file in src/*/*.[ch] src/svipctl/*/*.[ch] include/svip/*.h tests/unit/*.[ch]; do
	case $file in
	tests/unit/test_*.c) name=${file%.c} ;;
	*) name=$file ;;
	esac
	grep -qE "%D%/${name#*/}( |\$)" "${file%%/*}/local.mk" || echo "$file"
    done)"

# Whatever core needs from outside: comparing and copying bytes, its own assertions, the compiler's guards,
# and pure functions of the vocabulary.
allowed='hb_instances_fit svip_host_id
	memcpy memset memcmp memmove strcmp strncmp strlen strnlen
	__memcpy_chk __memset_chk __memmove_chk __stack_chk_fail __stack_chk_fail_local __stack_chk_guard
	__assert_fail _GLOBAL_OFFSET_TABLE_'
lib=libcore.a
if [ ! -f "$lib" ]; then
	verdict "libcore.a needs nothing that could see the world" "$lib has not been built"
else
	own=$(${NM:-nm} --defined-only "$lib" | awk 'NF == 3 { print $3 }')
	verdict "libcore.a needs nothing that could see the world" "$(
	    ${NM:-nm} -u "$lib" | awk '$1 == "U" { print $2 }' | sort -u |
		grep -vE '^__(asan|ubsan|gcov|sanitizer|llvm)' | while read -r symbol; do
		printf '%s\n' "$allowed" "$own" | tr -s ' \t' '\n' | grep -qxF "$symbol" || echo "$symbol"
	done)"
fi
echo "1..$n"
exit $((bad != 0))
