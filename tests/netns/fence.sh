#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# The packet filter's lease on the real kernel.
exec "${srcdir:-.}/tests/netns/run" fence.py fence ping
