# SPDX-License-Identifier: BSD-2-Clause
"""Tells Sentinel's part of an outage from svipd's.

Once Sentinel has accepted a failover, it takes from a fifth of a second to several, depending on where its periods of one and two
seconds stand. A test that bounds a whole outage fails by that luck.
"""

from cluster import SENTINEL_PORT
from netns import Child, now
from resp import RespError, pairs


class FailoverWatch:
    """Notes when Sentinels are failing over: from the first that says so, until a majority names another master."""

    def __init__(self, cluster):
        self._child = Child(None, lambda child: _watch(child, cluster))

    def spans(self):
        """(from, to) of each failover that has ended with a new master."""
        return self._child.fetch()

    def outage_besides(self, writer, since):
        """The longest gap between a writer's acknowledged writes that ends after `since`, less the failovers within it."""
        times, spans = [a[2] for a in writer.acks()] + [now()], self.spans()
        return max(b - a - sum(max(0.0, min(b, end) - max(a, begin)) for begin, end in spans)
                   for a, b in zip(times, times[1:]) if b > since)

    def kill(self):
        self._child.kill()


def _watch(child, cluster, period=0.02):
    links, master, begun, due = {}, None, None, now()

    def ask(name):
        instance = cluster.instances[0].name
        try:
            if name not in links:
                links[name] = cluster.redis(name, SENTINEL_PORT)
                links[name].sock.settimeout(0.5)
            flags = pairs(links[name].call("SENTINEL", "MASTER", instance))["flags"]
            return links[name].call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", instance)[0], "failover_in_progress" in flags
        except (OSError, RespError, ValueError):
            if name in links:
                links.pop(name).close()
            return None, False
    while child.wait(due - now()) is not None:
        if now() < due:
            continue
        said = [ask(name) for name in cluster.sentinels]
        names = [address for address, _ in said]
        named = next((a for a in names if a and names.count(a) > len(names) // 2), master)
        if named != master:
            if begun:
                child.records.append((begun, now()))
            master, begun = named, None
        elif not any(busy or address not in (None, master) for address, busy in said):  # the leader may be done before others know
            begun = None
        elif begun is None and any(busy and address == master for address, busy in said):
            begun = now()
        due = now() + period
