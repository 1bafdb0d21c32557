# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Makes a Debian system in a directory, with mmdebstrap.
: "${here:?}" "${build:?}"

# Where this host's apt gets Debian.
debian_mirror()
{
	# shellcheck disable=SC2016 # apt's
	apt-get indextargets --format '$(REPO_URI)' 'Identifier: Packages' 'Origin: Debian' 2>/dev/null |
	    grep -v security | head -n 1
}

# make_root DIRECTORY SUITE PACKAGES MMDEBSTRAP-OPTION...: a Debian with these packages. It is made whole or not at all, and once.
make_root()
{
	root=$1 suite=$2
	[ ! -d "$root" ] || return 0
	mirror=${DEBIAN_MIRROR:-$(debian_mirror)}
	# shellcheck disable=SC2086 # a list
	packages=$(echo $3 | tr ' ' ,)
	shift 3
	rm -rf "$root.new"
	mkdir -p "${root%/*}"
	step "root-${root##*/}" "making a Debian $suite in $root" mmdebstrap --variant=apt --include="$packages" "$@" \
	    "$suite" "$root.new" "${mirror:-http://deb.debian.org/debian}"
	mv "$root.new" "$root"
}

# make_sysroot DIRECTORY SUITE PACKAGES MMDEBSTRAP-OPTION...: only unpacks these packages and their dependencies, to compile against them.
make_sysroot()
{
	make_root "$@" --variant=extract
	# Absolute links would lead to this machine's files.
	find "$root" -lname '/*' -exec sh -c 'for link; do ln -sfnr "$0$(readlink "$link")" "$link"; done' "$root" {} +
}

# in_root ROOT BUILD VARIABLE=VALUE... COMMAND...: runs the command in that Debian, where this tree and the build directory BUILD have the
# same paths. The mounts are in a namespace of their own, and end with the command.
in_root()
{
	mkdir -p "$2"
	# shellcheck disable=SC2016 # for the shell that is in the new namespace
	unshare -m --propagation private sh -eu -c '
		here=$0 root=$1 build=$2
		shift 2
		mount --bind "$root" "$root" # ip netns exec wants a mount at /
		cd "$root"
		mount -t proc proc "$root/proc"
		mount --rbind /sys "$root/sys"
		mount --rbind /dev "$root/dev"
		mount -t tmpfs tmpfs "$root/run"
		mount -t tmpfs tmpfs "$root/tmp"
		mkdir -p "$root$here" "$root$build"
		mount --bind "$here" "$root$here"
		mount --bind "$build" "$root$build"
		exec chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 BUILD="$build" "$@"
	' "$here" "$@"
}

# This machine's release, because what is built here must run there.
debian_suite()
{
	grep -qx ID=debian /etc/os-release || die "$1 needs Debian"
	sed -n 's/^VERSION_CODENAME=//p' /etc/os-release
}
