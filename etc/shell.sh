# shellcheck shell=bash disable=SC2034,SC2086 # the manual's blocks use these variables; options are words
# SPDX-License-Identifier: BSD-2-Clause
# Prepares an operator's bash for the commands in RUNBOOK.md and OPERATE.md. Read it with ".".
# It must not change an option of that shell, and only find_files may need another file of svipd.
#
# It asks for the passwords of Redis and of Sentinel, and sets $R to "redis" or "valkey".
# For an ACL user or TLS, the operator sets these variables, before or afterwards:
#         REDIS_OPTIONS     the options with which find_files asks Redis
#         SENTINEL_OPTIONS  the options with which sentinel_cli asks Sentinel

if [ -d /etc/valkey ]; then R=valkey; else R=redis; fi
svipd_scripts=$(dirname "$(realpath "${BASH_SOURCE[0]}")")

# Runs the client against this host's Sentinel, with Sentinel's password.
sentinel_cli()
(
	export REDISCLI_AUTH=$SENTINEL_AUTH
	[[ $REDISCLI_AUTH ]] || unset REDISCLI_AUTH
	$R-cli -p 26379 ${SENTINEL_OPTIONS-} "$@"
)

# Finds the files of this host's Redis. redis-files.sh lists the variables and functions that it leaves.
find_files()
{
	local live script=$svipd_scripts/redis-files.sh

	if [[ ! -e $script ]]; then
		echo "$script is missing: install svipd on this host, or copy that file from a host that has it"
		return 1
	fi
	live=$(timeout 5 $R-cli ${REDIS_OPTIONS-} CONFIG GET '*' 2>&1) || :
	# shellcheck source=/dev/null
	. "$script"
}

IFS= read -rsp 'Password of Redis (Enter if none): ' REDISCLI_AUTH && echo &&
    IFS= read -rsp 'Password of Sentinel (Enter if none): ' SENTINEL_AUTH && echo &&
    if [[ $REDISCLI_AUTH ]]; then export REDISCLI_AUTH; else unset REDISCLI_AUTH; fi
