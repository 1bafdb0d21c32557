# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Finds out how this machine can make the hosts of a test cluster, and runs a command that way. It must not go by the user id: root in a
# container may lack what an ordinary user has in a user namespace. $privileges is the directory of this file.
: "${privileges:?}"

# An ordinary user's PATH lacks nft.
PATH=$PATH:/usr/sbin:/sbin

# The first condition of find_namespaces, and the only one that can be tried without ip and nft.
may_unshare()
{
	unshare --net --mount true 2>/dev/null || unshare --map-root-user --net --mount true 2>/dev/null
}

# Sets SVIP_NAMESPACES, unless a calling script has done so:
#   root   network namespaces work, and there are two users, root and nobody
#   user   they work in a user namespace, whose only user is nobody
#   none   neither works, and SVIP_NAMESPACES_ERROR says why
find_namespaces()
{
	export SVIP_NAMESPACES SVIP_NAMESPACES_ERROR
	[ -z "${SVIP_NAMESPACES:-}" ] || return 0
	if "$privileges/probe" root >/dev/null 2>&1; then
		SVIP_NAMESPACES=root
	elif error=$("$privileges/user-namespace" "$privileges/probe" 2>&1); then
		SVIP_NAMESPACES=user
	else
		SVIP_NAMESPACES=none
		SVIP_NAMESPACES_ERROR=$(printf '%s\n' "$error" | tail -n 1)
	fi
}

# Prints what must precede a command that makes network namespaces.
namespace_wrapper()
{
	if [ "$SVIP_NAMESPACES" = user ]; then echo "$privileges/user-namespace"; else echo env; fi
}
