#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# A few seconds of the random search, always from the same seeds. For more: make check-random.
echo 1..4
{
	tests/scenario/scenarios search -1 -n 15 1
	tests/scenario/scenarios search -n 20 1
	tests/scenario/scenarios search -b three -x -n 10 1
	# The last master persists nothing, and the best copy is the dump of a blocked replica.
	tests/scenario/scenarios search -b three -r most-data -n 1 560
} | sed -e '/^1\.\.1$/d' -e 's/^\(\(not \)\{0,1\}ok\) 1 /\1 /'
