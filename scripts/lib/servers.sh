# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Finds or fetches other versions of Redis, Valkey and Ansible, and runs tests with each. It must never let this host's own stand in for one.
: "${here:?}" "${build:?}"

# The oldest and the newest servers of doc/COMPATIBILITY.md, as packages of conda-forge.
server_packages='redis-server=6.2 redis-server=8.8 valkey-server=9.1'
# A directory for each server, with links to its programs alone: its own directory may have other programs, such as openssl.
server_links=$build/servers/links
ansible_links=$build/servers/ansible-links

has_micromamba()
{
	command -v micromamba >/dev/null
}

can_get_servers()
{
	[ -n "${SVIP_SERVER_DIR:-}" ] || has_micromamba
}

# fetch_package PACKAGE PREFIX
fetch_package()
{
	step servers "installing $1 from conda-forge" micromamba create -y -r "$build/servers/cache" -p "$2" --override-channels -c conda-forge "$1"
}

# print_family DIR: prints "valkey" or "redis". Valkey may install its programs under both names.
print_family()
{
	if [ -e "$1/valkey-server" ]; then echo valkey; else echo redis; fi
}

# link_server PREFIX: adds the server in PREFIX/bin to those that are tested.
link_server()
{
	family=$(print_family "$1/bin") links=$server_links/$(basename "$1")
	mkdir -p "$links"
	for program in "$family-server" "$family-sentinel" "$family-cli"; do
		"$1/bin/$program" --version >/dev/null ||
		    die "$1/bin/$program does not run: install Redis or Valkey there, as with \"make install PREFIX=$1\""
		ln -s "$(realpath "$1/bin")/$program" "$links/"
	done
	# The checkers of Redis 6.2 have no option --version.
	for program in "$family-check-aof" "$family-check-rdb"; do
		ln -s "$(realpath "$1/bin")/$program" "$links/"
	done
}

# fetch_server PACKAGE: installs it unless it is there, and sets "prefix" to its directory.
fetch_server()
{
	prefix=$build/servers/${1%%-*}-${1#*=}
	[ -x "$prefix/bin/${1%=*}" ] || fetch_package "$1" "$prefix"
}

fetch_servers()
{
	for package in $server_packages; do
		fetch_server "$package"
		link_server "$prefix"
	done
}

prepare_servers()
{
	can_get_servers || die "soak servers has no servers: install micromamba, or set SVIP_SERVER_DIR (see the top of scripts/soak)"
	rm -rf "$server_links"
	[ -n "${SVIP_SERVER_DIR:-}" ] || { fetch_servers; return; }
	for bin in "$SVIP_SERVER_DIR"/*/bin; do
		[ -d "$bin" ] || die "SVIP_SERVER_DIR=$SVIP_SERVER_DIR has no NAME/bin: install each server into a directory of its own there"
		link_server "${bin%/bin}"
	done
}

# test_servers TEST...: runs these cluster tests with each server; adds to passed, failed and skipped.
test_servers()
{
	own_path=$PATH
	for links in "$server_links"/*; do
		family=$(print_family "$links") PATH=$links:$own_path
		say "with $("$family-server" --version) ($build/servers/${links##*/}.log)"
		integration "$family" "$@"
		cp "integration-$family.log" "$build/servers/${links##*/}.log"
	done
	PATH=$own_path
	unset SVIP_SERVER
}

# Installs ansible-core anew each time, so that it is the newest.
prepare_ansible()
{
	has_micromamba || die "soak ansible has no ansible-core: install micromamba"
	prefix=$build/servers/ansible-core
	rm -rf "$prefix" "$ansible_links"
	fetch_package ansible-core "$prefix"
	[ -x "$prefix/bin/ansible-playbook" ] || die "ansible-core has not installed $prefix/bin/ansible-playbook"
	mkdir "$ansible_links"
	ln -s "$prefix/bin/ansible-playbook" "$ansible_links/"
}

# test_ansible TEST...: runs these cluster tests with that ansible-core; adds to passed, failed and skipped.
test_ansible()
{
	own_path=$PATH PATH=$ansible_links:$PATH
	say "with $(LC_ALL=C.UTF-8 ansible-playbook --version </dev/null 2>&1 | sed -n 1p) ($build/servers/ansible-core.log)"
	integration redis "$@"
	cp integration-redis.log "$build/servers/ansible-core.log"
	PATH=$own_path
}

# The build changes the current directory.
[ -z "${SVIP_SERVER_DIR:-}" ] || SVIP_SERVER_DIR=$(realpath -m "$SVIP_SERVER_DIR")
