#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Heartbeats, announcements and the conflict watch on a real network.
exec "${srcdir:-.}/tests/netns/run" network.py io_driver tcpdump
