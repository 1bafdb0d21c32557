# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Makes a Debian system in a directory, with mmdebstrap.
: "${build:?}"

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

# This machine's release, because what is built here must run there.
debian_suite()
{
	grep -qx ID=debian /etc/os-release || die "$1 needs Debian"
	sed -n 's/^VERSION_CODENAME=//p' /etc/os-release
}
