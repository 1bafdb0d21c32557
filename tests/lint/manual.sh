#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Runs manual.py, which checks the manual's links and lists. Run by `make check`; srcdir is the source tree.
if ! command -v python3 >/dev/null; then
	echo "1..0 # SKIP python3 is not installed"
	exit 0
fi
exec python3 "${srcdir:-.}/tests/lint/manual.py"
