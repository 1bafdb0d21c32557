# shellcheck shell=sh disable=SC2119,SC2120 # further packages are optional
# SPDX-License-Identifier: BSD-2-Clause
# Installs missing packages with apt, and builds svipd. It must not start or enable a service.
set -eu
: "${here:?}" "${build:?}"

# What the build needs, and what the tests and the demonstration need.
build_packages='gcc make autoconf automake pkg-config libc6-dev libev-dev libhiredis-dev libjansson-dev
	libsodium-dev libmnl-dev libnftnl-dev libcap-ng-dev libmicrohttpd-dev libssl-dev libseccomp-dev'
unit_packages='libcmocka-dev python3'
test_packages='python3 python3-pytest python3-redis iproute2 nftables iputils-ping procps tcpdump tmux systemd-container redis-server redis-sentinel redis-tools curl openssl patch xz-utils'

# Prints the packages of the list that are not installed.
missing()
{
	for package in "$@"; do
		# a line for each architecture
		dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed || printf '%s ' "$package"
	done
}

# With sudo in a user's own tree: new files there are given to the user, who can then go on without sudo.
give_back()
{
	[ "$(id -u)" = 0 ] && [ "$(stat -c %u "$here")" != 0 ] || return 0
	find "$here" -xdev \( -path "$build/debian13" -o -path "$build/soak" -o -path "$build/*/sysroot" \) -prune -o -uid 0 -exec chown -h --reference="$here" {} +
}

# Packages of daemons start them at once. This policy forbids it while packages are installed; one
# that is there already stays.
policy=/usr/sbin/policy-rc.d
policy_ours=
remove_policy()
{
	[ -z "$policy_ours" ] || rm -f "$policy"
	policy_ours=
}
trap 'remove_policy; give_back' EXIT
trap 'exit 130' INT TERM HUP

forbid_services()
{
	[ ! -e "$policy" ] || return 0
	printf '#!/bin/sh\nexit 101\n' >"$policy"
	policy_ours=yes
	chmod 755 "$policy"
}

# Nor shall they start at the next boot of a host that had no Redis before.
keep_disabled()
{
	for service in "$@"; do
		if [ -d /run/systemd/system ]; then
			systemctl disable "$service" >/dev/null 2>&1 || :
		else
			update-rc.d "$service" disable >/dev/null 2>&1 || :
		fi
	done
}

# apt_waiting ARGUMENT...: runs apt-get, and repeats that for up to half an hour while another program has one of its locks, as unattended
# upgrades do after a first boot. It names that program on descriptor 9. apt's own DPkg::Lock::Timeout covers only one of the locks.
apt_waiting()
{
	apt_holder='' apt_deadline=$(($(date +%s) + 1800))
	until apt_said=$(LC_ALL=C apt-get "$@" 2>&1 9>&-); do
		apt_before=$apt_holder
		apt_holder=$(printf '%s\n' "$apt_said" | sed -n 's/^E: Could not get lock //p')
		if [ -z "$apt_holder" ] || [ "$(date +%s)" -ge "$apt_deadline" ]; then
			printf '%s\n' "$apt_said"
			return 1
		fi
		[ "$apt_holder" = "$apt_before" ] || say "waiting for another apt to release $apt_holder" >&9
		echo "waiting for $apt_holder"
		sleep 2
	done
}

# Services are forbidden only after the wait, because the policy applies to the other apt, too.
install_packages()
{
	export DEBIAN_FRONTEND=noninteractive
	apt_waiting update || : # one of others' repositories may have gone
	echo downloading
	apt_waiting install -y --no-install-recommends --download-only "$@" && apt_waiting check && forbid_services &&
	    apt-get install -y --no-install-recommends -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=1800 "$@" 9>&-
}

# Extracts prometheus, promtool and prometheus.yml to build/tools, because their package would start a service.
# Without them, the tests that need them are skipped.
fetch_promtool()
{
	tools=$build/tools
	[ -f "$tools/prometheus.yml" ] && return 0
	mkdir -p "$tools"
	(cd "$tools" && apt-get download prometheus && dpkg-deb --fsys-tarfile prometheus_*.deb |
	    tar -x ./usr/bin ./etc && mv usr/bin/promtool usr/bin/prometheus etc/prometheus/prometheus.yml .) \
	    >"$build/promtool.log" 2>&1 || say "no promtool: what needs it is not tested (build/promtool.log)"
	rm -rf "$tools"/prometheus_*.deb "${tools:?}/usr" "${tools:?}/etc"
}

need_apt()
{
	! command -v apt-get >/dev/null 2>&1 || return 0
	commands='./configure && make'
	[ -f "$here/configure" ] || commands="autoreconf -fi && $commands"
	die "this is neither Debian nor Ubuntu: install the tools and libraries named in doc/DEPLOY.md," \
	    "then run: $commands"
}

# refuse_old_redis PROGRAM: before 6.2, Redis cannot pause writes, and does not understand the test clusters' "bind".
refuse_old_redis()
{
	redis_version=$("$1" --version 2>/dev/null | sed -n 's/.* v=\([0-9.]*\).*/\1/p')
	case $redis_version in
	[0-5].* | 6.0.*)
		die "$(command -v "$1") is version $redis_version, but the demo and the cluster tests need Redis and" \
		    "Sentinel 6.2.6 or later: upgrade both, or run this on Debian 12 or 13"
		;;
	esac
}

# Automake's configure refuses these characters (AM_SANITY_CHECK), but only after the packages have been installed.
refuse_unbuildable_path()
{
	unsafe='\"#$&'\''`'
	case $build in
	*["$unsafe"]* | *'
'*)
		if [ -z "${BUILD:-}" ]; then remedy="move or rename $here"; else remedy="set BUILD to another directory"; fi
		die "autotools cannot build in $build, because the path has a line break or one of $unsafe: $remedy"
		;;
	esac
	source_path=$(realpath -m --relative-to="$build" "$here")
	case $source_path in
	*["$unsafe"]* | *[[:space:]]*)
		die "autotools cannot build in $build, because the path from there to the source, $source_path, has white" \
		    "space or one of $unsafe: move or rename $here"
		;;
	esac
}

refuse_untestable_path()
{
	refuse_unbuildable_path
	case $here in
	*:*) die "the demo and the tests cannot run in $here, because PYTHONPATH cannot hold a colon: move or rename it" ;;
	esac
}

# need_packages PACKAGE...: installs those that aren't there yet.
need_packages()
{
	mkdir -p "$build"
	need_apt
	wanted=$(missing "$@")
	[ -n "$wanted" ] || return 0
	[ "$(id -u)" = 0 ] || die "packages are missing. Install them as root: apt-get update && apt-get install --no-install-recommends ${wanted% }"
	services=
	for package in redis-server redis-sentinel keepalived haproxy bird2 frr; do
		case " $wanted " in *" $package "*) services="$services ${package%2}" ;; esac
	done
	# shellcheck disable=SC2086 # a list
	step deps "installing $wanted" install_packages $wanted 9>&1
	remove_policy
	# shellcheck disable=SC2086
	keep_disabled $services
}

# do_deps PACKAGE...: what build and tests need, and these packages.
do_deps()
{
	# shellcheck disable=SC2086 # lists
	need_packages $build_packages $unit_packages $test_packages "$@"
	fetch_promtool
}

# configured PACKAGE...: installs what the build needs and these, and runs configure in $build. It refuses an absolute path with spaces, so
# it gets a relative one.
configured()
{
	refuse_unbuildable_path
	# shellcheck disable=SC2086 # a list
	need_packages $build_packages "$@"
	cd "$here"
	if [ ! -f configure ] || [ -n "$(find configure.ac Makefile.am build-aux/*.m4 ./*/local.mk -newer configure)" ]; then
		step autoreconf "generating configure" autoreconf -fi
	fi
	cd "$build"
	# Again when cmocka has come since: without it configure leaves the unit tests out.
	if [ ! -f config.status ] || [ -n "$(find "$here/configure" -newer config.status)" ] || [ -n "${CONFIGURE_ARGS:-}" ] ||
	    { grep -q "HAVE_CMOCKA_TRUE.*#" config.status && [ -z "$(missing libcmocka-dev)" ]; }; then
		# shellcheck disable=SC2086
		step configure "configuring" "$(realpath --relative-to=. "$here")/configure" ${CONFIGURE_ARGS:-}
	fi
}

do_build()
{
	configured
	step make "compiling" make -j "$(nproc)" all
	say "built $build/svipd and $build/svipctl"
}

# For what runs svipd in namespaces.
build_to_test()
{
	do_deps "$@"
	do_build
}
