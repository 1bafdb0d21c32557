#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# A few seconds of the random search, always from the same seeds. For more: make check-random.
exec tests/scenario/scenarios search -n 30 1
