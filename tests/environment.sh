# shellcheck shell=sh
# SPDX-License-Identifier: BSD-2-Clause
# Gives the tests the same umask, locale, time zone and terminal settings on every machine. It must not be read before the
# build, whose files and messages are the user's.
umask 022
export LC_ALL=C.UTF-8 TZ=UTC0
# LANGUAGE translates messages even in that locale. redis-cli would log in with REDISCLI_AUTH.
unset LANGUAGE COLUMNS LINES NO_COLOR FORCE_COLOR PY_COLORS REDISCLI_AUTH
