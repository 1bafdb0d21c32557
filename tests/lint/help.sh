#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# What the programs' help lists is what they take, what bash completes, and what the manual pages tell. Speaks TAP. Run by
# `make check` in the build folder; srcdir is the source tree.
set -u
top=$(cd "${srcdir:-.}" && pwd)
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

# "config diff", one a line, without their arguments.
commands=$(./svipctl -h | sed -n 's/^  \([a-z].*\)/\1/p' | sed 's/   *.*//; s/ [[A-Z].*//; s/ [a-z]*|.*//')

options()
{
	{
		"$1" -h
		# shellcheck disable=SC2086 # words
		[ "$1" = ./svipd ] || echo "$commands" | while read -r command; do "$1" $command -h; done
	} | grep -E '^ +-' | sort -u | grep -oE -- '(^|[ ,])--?[A-Za-z][a-z-]*' | tr -d ' ,'
}

# taken PROGRAM: what it looks for, one a line.
taken()
{
	sed -n 's/^\t\t{ "\([a-z-]*\)", [a-z]*_argument.*/--\1/p' "$top/src/$1/main.c"
	sed -n 's/.*getopt_long(argc, argv, "\([^"]*\)".*/\1/p' "$top/src/$1/main.c" | tr -d ':' | fold -w 1 | sed 's/^/-/'
}

# completed WORD...: what bash offers for the last one.
completed()
{
	bash -c '. "$0" && COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) && _svip && printf "%s\n" "${COMPREPLY[@]}"' \
	    "$top/etc/svipctl.bash" "$@"
}

echo 1..11
verdict "svipctl's help has headings, a line for each command, and no command's own options" "$(
    [ "$(./svipctl -h | grep -c '^[A-Z].*:$')" -gt 3 ] || echo "too few headings"
    ./svipctl -h | grep -E '^ +-' | grep -vE '^  -[sjVh], '
    [ "$(./svipctl -h | grep -c '^   ')" -le 1 ] || echo "wrapped lines")"
verdict "help fits into 80 columns" "$({ ./svipctl -h; ./svipd -h; } | grep -E '.{81}')"
verdict "svipctl's help lists every option that it takes" "$(
    taken svipctl | grep -vxFe "$(options ./svipctl)"
    [ "$(options ./svipctl | wc -l)" -gt 8 ] && [ "$(echo "$commands" | wc -l)" -gt 12 ] || echo "too few")"
verdict "svipd's help lists every option that it takes" "$(
    taken svipd | grep -vxFe "$(options ./svipd)"
    [ "$(options ./svipd | wc -l)" -gt 6 ] || echo "too few")"
verdict "every command has its own help" "$(echo "$commands" | while read -r command; do
	# shellcheck disable=SC2086 # words
	own=$(./svipctl $command --help) && echo "$own" | head -n 1 | grep -qF "] $command" || echo "$command"
	echo "$own" | grep -E '.{81}'
    done
    ./svipctl handover --help | grep -qe --all || echo "handover lacks --all"
    ./svipctl handover --help | tr '\n' ' ' | grep -q 'can lose writes if' || echo "handover promises too much"
    ./svipctl status --help | grep -e --all)"
verdict "svipctl(8) tells of every command" "$(echo "$commands" | while read -r command; do
	grep -qE "^\.It Ic $command( |\$)" "$top/doc/svipctl.8" || echo "$command"
    done)"
verdict "svipctl(8) and svipd(8) tell of every option" "$(for program in svipctl svipd; do
	options ./$program | while read -r option; do
		flag=${option#-}
		grep -qE "^\.(It|Op|Nm|Fl).* ?Fl ([A-Za-z] [|] )*$flag( |\$)|Fl $flag( |\$)" "$top/doc/$program.8" || echo "$program $option"
	done
    done)"
verdict "the manual pages tell of no other command, and of no other key than svipd takes" "$(
    sed -n 's/^\.It Ic \([a-z -]*[a-z]\).*/\1/p' "$top/doc/svipctl.8" | grep -vxF "$commands"
    sed -n 's/^\.It Ic \([a-z-]*\) No =.*/\1/p' "$top/doc/svipd.conf.5" | while read -r key; do
	grep -q "^[[:space:]]*{ \"$key\"," "$top/src/conf/conf_keys.c" || echo "$key"
    done)"
if command -v bash >/dev/null; then
	verdict "every command is completed" "$(echo "$commands" | while read -r command; do
		# shellcheck disable=SC2086 # words
		set -- $command
		eval "last=\${$#}"
		before=${command%"$last"}
		# shellcheck disable=SC2086
		completed ./svipctl $before "${last%?}" | grep -qxF "$last" || echo "$command"
	    done; completed ./svipctl -s x maintenance o | tr '\n' ' ' | grep -qx 'off on ' || echo "maintenance o")"
	verdict "every option is completed" "$(for program in ./svipctl ./svipd; do
		options $program | while read -r option; do
			completed $program "${option%?}" | grep -qxFe "$option" || echo "$program $option"
		done
	    done)"
	verdict "values are completed where they are known" "$(
	    completed ./svipd -l n | grep -qx notice || echo "svipd -l"
	    completed ./svipctl setup --fence n | grep -qx nftables || echo "--fence"
	    completed ./svipctl password --sentinel --fin | grep -qxe --finish || echo "--sentinel without a value"
	    completed ./svipctl check-vip l | grep -qx lo || echo "an interface"
	    completed ./svipctl setup --dir /et | grep -qx /etc || echo "--dir"
	    (cd "$top" && completed "$OLDPWD/svipctl" config apply READ) 2>/dev/null | grep -qx README.md || echo "a file"
	    (cd "$top" && completed "$OLDPWD/svipctl" -s /nonexistent restore READ) 2>/dev/null | grep -qx README.md || echo "a file without a name"
	    completed ./svipctl -s /nonexistent status '' | grep . && echo "instances without a daemon"
	    completed ./svipctl nonsense '' | grep .)"
else
	for name in commands options values; do
		n=$((n + 1))
		echo "ok $n - $name # SKIP no bash"
	done
fi
exit $((bad != 0))
