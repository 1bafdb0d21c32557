# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Makes the Debian that an emulated arm64 machine runs. Its packages are only unpacked, so this machine needs no second architecture.
: "${build_packages:?}"

# The tests' harness and the emulator's first process need these.
arm64_cluster_packages='base-passwd dash coreutils grep sed util-linux mount kmod netbase procps iproute2 nftables
	python3 python3-pytest redis-server redis-sentinel'

# make_arm64_system DIRECTORY: no package's script can run here, so this does the part of their work that the tests need.
make_arm64_system()
{
	debian=$(debian_suite "soak arm64")
	# shellcheck disable=SC2086 # a list
	make_sysroot "$1" "$debian" "$(printf '%s\n' $build_packages | grep -e -dev) $arm64_cluster_packages" --arch=arm64
	cp "$1/usr/share/base-passwd/passwd.master" "$1/etc/passwd"
	cp "$1/usr/share/base-passwd/group.master" "$1/etc/group"
	ln -sfn ../run "$1/var/run"
	step arm64-python "compiling Python's modules" /usr/bin/python3 -m compileall -q "$1"/usr/lib/python3*
}
