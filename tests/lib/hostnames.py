# SPDX-License-Identifier: BSD-2-Clause
"""Clusters whose programs know each other by host name."""

import netns
from cluster import SENTINEL_PORT, program
from netns import eventually
from resp import pairs

HOSTNAMES = "sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\n"


def own_names(monkeypatch, tmp_path):
    """svipd reads host names from this file."""
    hosts, wrapper = tmp_path / "hosts", tmp_path / "svipd"
    tmp_path.chmod(0o755)
    hosts.write_text("127.0.0.1 localhost\n")
    wrapper.write_text(f'#!/bin/sh\nexec unshare -m sh -c \'mount --bind "{hosts}" /etc/hosts && exec "{program("svipd")}" "$@"\' sh "$@"\n')
    wrapper.chmod(0o755)
    monkeypatch.setenv("SVIPD", str(wrapper))
    return hosts


def by_names(c, monkeypatch, tmp_path):
    """Everybody reads names from one file, and Sentinel knows and tells masters and replicas by these."""
    hosts, spawn = tmp_path / "hosts", netns.spawn
    tmp_path.chmod(0o755)
    hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{c.address(n)} {n}.example\n" for n in c.nodes))
    monkeypatch.setattr(netns, "spawn", lambda ns, argv, *more, **options: spawn(
        ns, ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts), *argv], *more, **options))


def start_announced(c):
    for name in c.nodes:
        c.write_config(name, c.config().replace("\tinterface", f'\tannounce = "{name}.example:6379"\n\tinterface'))
        c.start_svipd(name)
    eventually(lambda: c.instance("h1")["holding"], "h1 holds")


def monitor_by_name(c):
    """The Sentinels know every Redis by name alone, and would choose h2."""
    for name in c.nodes:
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "replica-announce-ip", f"{name}.example")
            r.call("CONFIG", "SET", "replica-priority", "10" if name == "h2" else "100")
            if name != "h1":
                r.call("REPLICAOF", "h1.example", "6379")
    with c.redis("h1") as r:
        eventually(lambda: r.call("INFO", "replication").count("example") == 2, "replicas announce their names")
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "REMOVE", "mymaster")
            s.call("SENTINEL", "MONITOR", "mymaster", "h1.example", "6379", "2")
            s.call("SENTINEL", "SET", "mymaster", "down-after-milliseconds", "1000", "failover-timeout", "4000")

    def known(name):
        with c.redis(name, SENTINEL_PORT) as s:
            told = [pairs(r) for r in s.call("SENTINEL", "REPLICAS", "mymaster")]
            return (sorted(r["ip"] for r in told) == ["h2.example", "h3.example"] and all(r["master-link-status"] == "ok" for r in told)
                    and len(s.call("SENTINEL", "SENTINELS", "mymaster")) == 2)
    eventually(lambda: all(map(known, c.sentinels)), "Sentinels know all by name", every=0.2, patience=30)
