#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# A few seconds of the random search, always from the same seeds. For more: make check-random.
echo 1..3
{
	tests/scenario/scenarios search -1 -n 15 1
	tests/scenario/scenarios search -n 20 1
	tests/scenario/scenarios search -b three -n 10 1
} | sed -e '/^1\.\.1$/d' -e 's/^\(\(not \)\{0,1\}ok\) 1 /\1 /'
