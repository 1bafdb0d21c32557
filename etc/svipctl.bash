# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=bash
# Bash completion for svipctl and svipd. Commands and options come from the programs' help, and the names of
# instances and nodes from the running svipd, so this file needs no list of them.

# _svip_value HELP OPTION: prints the option's placeholder, such as FILE, or nothing if it takes no value.
_svip_value()
{
	local help=$1 option=$2

	[[ $help =~ (^|[[:space:],])$option(,\ --[a-z-]+)?\ ([A-Z][A-Z:]*) ]] && printf '%s\n' "${BASH_REMATCH[3]}"
}

# _svip_known PROGRAM LABEL [-s SOCKET]: prints the values of this label in the metrics of the running svipd.
_svip_known()
{
	local program=$1 label=$2

	shift 2
	"$program" "$@" metrics 2>/dev/null | sed -n "s/^svipd_${label}_[a-z]*{$label=\"\\([^\"]*\\)\"} .*/\\1/p" | sort -u
}

# _svip_offer WORD PREFIX PROGRAM [-s SOCKET]: prints the completions for a keyword or placeholder of the help.
_svip_offer()
{
	local word=$1 cur=$2 program=$3

	shift 3
	word=${word#\[} word=${word%\]}
	case $word in
	FILE | SOCKET | PIDFILE)
		compopt -o filenames 2>/dev/null
		compgen -f -- "$cur"
		;;
	DIRECTORY) compgen -d -- "$cur" ;;
	DEV) (cd /sys/class/net 2>/dev/null && compgen -d -- "$cur") ;;
	MODE) compgen -W "auto nftables required lifetime" -- "$cur" ;;
	# svipctl would take a name that begins with "-" for an option.
	NAME) compgen -W "$(_svip_known "$program" vip "$@" | grep -v ^-)" -- "$cur" ;;
	NODE) compgen -W "$(_svip_known "$program" peer "$@")" -- "$cur" ;;
	LEVEL) compgen -W "error warning notice info debug" -- "$cur" ;;
	[a-z]*) compgen -W "${word//|/ }" -- "$cur" ;;
	esac
}

# _svip_fits LINE WORD...: if the line of help begins with these words, prints its next word. A placeholder matches any word.
_svip_fits()
{
	local -a line
	local word i=0

	read -r -a line <<<"$1"
	shift
	for word in "$@"; do
		case ${line[i]-} in
		'') return 1 ;;
		\[* | [A-Z]*) ;;
		*'|'*) [[ "|${line[i]}|" == *"|$word|"* ]] || return 1 ;;
		*) [ "${line[i]}" = "$word" ] || return 1 ;;
		esac
		i=$((i + 1))
	done
	printf '%s\n' "${line[i]-}"
}

# Prints the commands in the program's help, each with its arguments.
_svip_commands()
{
	"$1" -h 2>/dev/null | sed -n 's/^  \([a-z].*\)/\1/p' | sed 's/   *.*//'
}

# Prints the lines that describe options, from the program's help and from that of each command.
_svip_options()
{
	local first second

	{
		"$1" -h
		_svip_commands "$1" | while read -r first second _; do "$1" -h "$first" "$second"; done
	} 2>/dev/null | grep -E '^ +-' | sort -u
}

_svip()
{
	local program=${COMP_WORDS[0]} cur=${COMP_WORDS[COMP_CWORD]} help line next value i
	local -a words=() socket=()

	COMPREPLY=()
	[[ " ${COMP_WORDS[*]}" != *' -'* ]] || help=$(_svip_options "$program")
	for ((i = 1; i < COMP_CWORD; i++)); do
		case ${COMP_WORDS[i]} in
		-*)
			value=$(_svip_value "$help" "${COMP_WORDS[i]}")
			# For this one command, --sentinel takes no value.
			[[ ${words[0]-} != password || ${COMP_WORDS[i]} != --sentinel ]] || value=
			[ -n "$value" ] || continue
			if [ $((i + 1)) -eq "$COMP_CWORD" ]; then
				mapfile -t COMPREPLY < <(_svip_offer "$value" "$cur" "$program" "${socket[@]}")
				[[ $value != *FILE && $value != SOCKET && $value != DIRECTORY ]] || compopt -o filenames 2>/dev/null
				return 0
			fi
			i=$((i + 1))
			[ "$value" != SOCKET ] || socket=(-s "${COMP_WORDS[i]}")
			;;
		*) words+=("${COMP_WORDS[i]}") ;;
		esac
	done
	if [[ $cur == -* ]]; then
		mapfile -t COMPREPLY < <(compgen -W "$(grep -oE -- '(^|[ ,])--?[A-Za-z][a-z-]*' <<<"$help" | tr -d ' ,')" -- "$cur")
		return 0
	fi
	while IFS= read -r line; do
		next=$(_svip_fits "$line" "${words[@]}") || continue
		# An optional NAME can be left out before a FILE.
		if [[ $next == '[NAME]' && $line == *'[NAME] FILE' ]]; then
			mapfile -t -O "${#COMPREPLY[@]}" COMPREPLY < <(_svip_offer "$next" "$cur" "$program" "${socket[@]}")
			next=FILE
		fi
		mapfile -t -O "${#COMPREPLY[@]}" COMPREPLY < <(_svip_offer "$next" "$cur" "$program" "${socket[@]}")
		case $next in *FILE*) compopt -o filenames 2>/dev/null ;; esac
	done < <(_svip_commands "$program")
	mapfile -t COMPREPLY < <(printf '%s\n' "${COMPREPLY[@]}" | sort -u | sed '/^$/d')
	return 0
}

complete -F _svip svipctl svipd
