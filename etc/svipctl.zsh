#compdef svipctl svipd
# SPDX-License-Identifier: BSD-2-Clause
# Zsh completion for svipctl and svipd. It runs the bash completion, which it finds relative to this file, under any prefix.

local -a offers
offers=(${(f)"$(bash --norc --noprofile -c '
	source "$0" && COMP_CWORD=$1 && shift && COMP_WORDS=("$@") && _svip 2>/dev/null && printf "%s\n" "${COMPREPLY[@]}"
' ${${(%):-%x}:A:h}/../../bash-completion/completions/svipctl $((CURRENT - 1)) "${(@Q)words}" 2>/dev/null)"})
(( $#offers )) && compadd -f -a offers
