# SPDX-License-Identifier: BSD-2-Clause
# The commands of ./bootstrap, and what they share.

EXTRA_DIST += \
	%D%/bench \
	%D%/check-arm64 \
	%D%/check-compilers \
	%D%/check-debian13 \
	%D%/check-oldest \
	%D%/demo \
	%D%/lib/arm64.sh \
	%D%/lib/debian-root.sh \
	%D%/lib/prepare.sh \
	%D%/lib/servers.sh \
	%D%/lib/steps.sh \
	%D%/lib/tests.sh \
	%D%/package \
	%D%/released \
	%D%/soak \
	%D%/soak-deps
