# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Finds or fetches other versions of Redis and Valkey, and runs tests with each. It must never let this host's own Redis stand in for one.
: "${here:?}" "${build:?}"

# The oldest and the newest servers of doc/COMPATIBILITY.md, as packages of conda-forge.
server_packages='redis-server=6.2 redis-server=8.8 valkey-server=9.1'
# A directory for each server, with links to its programs alone: its own directory may have other programs, such as openssl.
server_links=$build/servers/links

can_get_servers()
{
	[ -n "${SVIP_SERVER_DIR:-}" ] || command -v micromamba >/dev/null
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
}

fetch_servers()
{
	for package in $server_packages; do
		prefix=$build/servers/${package%%-*}-${package#*=}
		[ -x "$prefix/bin/${package%=*}" ] ||
		    step servers "installing $package from conda-forge" \
		    micromamba create -y -r "$build/servers/cache" -p "$prefix" --override-channels -c conda-forge "$package"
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

# The build changes the current directory.
[ -z "${SVIP_SERVER_DIR:-}" ] || SVIP_SERVER_DIR=$(realpath -m "$SVIP_SERVER_DIR")
