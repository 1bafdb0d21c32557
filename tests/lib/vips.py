# SPDX-License-Identifier: BSD-2-Clause
"""The virtual addresses of the test clusters."""

from cluster import Instance

VIP, VIP6, OTHER = "10.77.0.50", "fd77::50", "10.77.0.60"
BOTH = [Instance(vips=(VIP, VIP6))]
