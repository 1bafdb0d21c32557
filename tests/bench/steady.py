# SPDX-License-Identifier: BSD-2-Clause
"""What a manager costs while nothing happens: processor, memory, wake-ups, packets. All ways at the same time, a cluster each."""

import time
from contextlib import ExitStack

import cost
from baseline import VERSION
from ways import WAYS, RedisPy, Svipd

# The script costs nothing while nothing happens, and a library is part of its client.
OF = ("svipd", "keepalived", "tuned", "haproxy")
SETTLE = 15  # seconds until the announcements of the start have ended


def measure(seconds, write, only=OF, baseline=None):
    """Hands a record for each way to write(), about the holder's manager. Its packets are those of the holder's host, less those of a
    host that runs only Redis and Sentinel. baseline: the folder of the release that runs beside svipd."""
    with ExitStack() as stack:
        clusters = {name: stack.enter_context(WAYS[name]()) for name in OF if name in only}
        if baseline:
            clusters[VERSION] = stack.enter_context(Svipd(release=baseline, keys={"auto-failover": "on"}))
        clusters["bare"] = stack.enter_context(RedisPy())
        for c in clusters.values():
            c.start()
            c.observer.kill()  # it would wake the machine 100 times a second
        time.sleep(SETTLE)
        found = cost.watch({name: c.manager_host().procs[c.manager or "sentinel"].pid for name, c in clusters.items()}, seconds)
        bare = found.pop("bare")["packets"]
        for name, figures in found.items():
            write({"bench": "steady", "who": name, **figures, "packets": round(figures["packets"] - bare * (name != "haproxy"), 1)})
