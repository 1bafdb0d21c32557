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

# The libraries, from the lowest layer up. A feature's directory has files of two: rules and node.
layers='util wire core os net redis fence vip conf mover rules ipc diagnosis control node reconfig svipd svipctl'
features='cluster failover priority protect readiness history'
pure=$(sed -n '/^librules_a_SOURCES/,/^$/s|.*%D%/\([^ ]*\).*|\1|p' "$src/local.mk" | tr '\n' ' ')

# upward: includes of a layer that is above the file's own.
upward()
{
	includes . | sed 's|^\./||' | awk -F: -v src="$src" -v layers=" $layers " -v features=" $features " -v pure=" $pure" '
	    function directory(file) { sub(/\/.*/, "", file); return file }
	    function level(file) {
		if (index(pure, " " file " "))
			return index(layers, " rules ")
		return index(layers, index(features, " " directory(file) " ") ? " node " : " " directory(file) " ")
	    }
	    { header = $2 ~ /\// ? $2 : directory($1) "/" $2; }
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

# shellcheck disable=SC2086 # a list
verdict "every directory is a layer or a feature" "$(cd "$src" && for file in */*.c; do echo "${file%/*}"; done | sort -u |
    grep -vxF "$(printf '%s\n' $layers $features)")"
verdict "a layer includes only those below it" "$(upward)"
# shellcheck disable=SC2086 # a list
verdict "a layer calls only those below it" "$(uses $layers | awk -v all=" $layers " 'index(all, " " $2 " ") > index(all, " " $1 " ")')"
verdict "core includes the shared types, itself and pure C only" \
    "$(includes core | grep -vE ":(svip/[a-z_]+\.h|$OWN)\$";
    includes core | grep -E ':(stdio|stdlib|time|unistd|errno|ev|math)\.h$')"
# shellcheck disable=SC2086 # a list
verdict "util, wire, mover and the pure files of the features do no I/O" \
    "$(includes util wire mover $pure | grep -E ':(unistd|ev|fcntl|time|sys/time)\.h';
    uses mover rules | grep -E '^[a-z]+ (os|net|redis|fence|vip|conf) ')"
verdict "the control process does not touch Redis connections, fencing or addresses" \
    "$(uses control diagnosis ipc | grep -E '^[a-z]+ (redis|fence|vip) ')"
# shellcheck disable=SC2086 # a list
verdict "the main process uses only the entry point of the control process" \
    "$(includes node $features reconfig svipd | grep -E ':(control|diagnosis)/' | grep -v ':control/process\.h$')"
verdict "conf does not use Redis connections, fencing or addresses" "$(includes conf | grep -E ':(ev\.h|(redis|fence|vip)/)')"
verdict "svipctl uses only util and wire" \
    "$(includes svipctl | grep -E ":(ev\.h|($(echo "${layers#util wire } $features" | tr ' ' '|'))/)")"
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
    "$(only '(hiredis/)?(hiredis|read|async|sds)\.h' '(wire/[a-z_]+|redis/(rconn|sentinel|redis_server)|svipctl/generate(_in)?)\.[ch]' ;
    only '(hiredis/)?(async|adapters/.*)\.h' '-')"
verdict "libsodium is used for MACs, digests, keys and random numbers" \
    "$(only 'sodium\.h' 'os/crypto\.c|redis/rkeep\.c|conf/[a-z_]+\.c|control/keys\.c|ipc/rotate\.c|svipd/main\.c|wire/[a-z_]+\.c|svipctl/[a-z_]+\.c')"
verdict "only clock.c reads a clock" \
    "$(cd "$src" && grep -rnE '\b(clock_gettime|gettimeofday|time|ev_now|ev_time)[[:space:]]*\(' . |
    grep -E '(clock_gettime|gettimeofday|[^a-z_.>]time|ev_time)[[:space:]]*\(' |
    grep -v '^\./os/clock\.c:' | grep -vE ':[[:space:]]*(/?\*|//)')"

verdict "a reason is a const char *, which needs neither a buffer nor free()" \
    "$(cd "$src" && grep -rnE '([(,]|^ +) ?char \**(why|report)(\[[A-Z0-9_]+\])?[,)]' .)"

# A file that automake doesn't know is neither built, nor tested, nor shipped.
verdict "every source and every unit test is listed in a local.mk" "$(cd "${srcdir:-.}" &&
    for file in src/*/*.[ch] include/svip/*.h tests/unit/*.[ch]; do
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
