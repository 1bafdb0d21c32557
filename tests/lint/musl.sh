#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Compiles every C file against the headers of musl, Alpine's C library. Warnings are errors. Nothing is linked or run.
# Needs Debian's musl-tools. .ci/run calls it.
set -eu
cd "$(dirname "$0")/../.."

# The headers of the kernel and of the other libraries are among those of glibc, which the compiler must not find.
headers=$(mktemp -d)
trap 'rm -r "$headers"' EXIT
for name in linux asm-generic cap-ng.h cmocka.h ev.h hiredis jansson.h jansson_config.h libmnl libnftnl microhttpd.h openssl \
    seccomp.h seccomp-syscalls.h sodium sodium.h; do
	ln -s "/usr/include/$name" "$headers"
done
mkdir "$headers/machine"
for name in asm openssl; do
	ln -s "/usr/include/$(gcc -print-multiarch)/$name" "$headers/machine"
done

# compile FLAG...: compiles the files that standard input names.
compile()
{
	xargs -n 20 -P "$(nproc)" musl-gcc -fsyntax-only -std=gnu11 -Wall -Werror -Iinclude -Isrc -D_GNU_SOURCE= \
	    -isystem "$headers" -isystem "$headers/machine" -isystem "$headers/hiredis" \
	    -DPACKAGE_VERSION='"0"' -DSVIPD_VERSION_NUMBER=0 -DSOURCE_TREE='"."' "$@"
}

# The preloads replace functions of glibc in the cluster tests. "make check" does not build them.
find src tests -name '*.c' ! -path 'tests/lib/preloads/*' ! -path 'tests/scenario/*' | compile
find tests/scenario -name '*.c' | compile -include tests/scenario/redirect.h
