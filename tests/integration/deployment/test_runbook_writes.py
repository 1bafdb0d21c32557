# SPDX-License-Identifier: BSD-2-Clause
"""The entries of doc/RUNBOOK.md for a master that runs, but takes no writes from the clients."""

from pathlib import Path

import netns
from automatic import call
from cluster import SENTINEL_PORT
from netns import eventually
from procedures import SAFE, DefaultUserHost, begin, fill, needs_hosts, served, whole_again
from runbook import Entry
from servers import REDIS_PASSWORD


@needs_hosts
def test_the_sentinels_are_started_after_a_restore(make_cluster):
    """The operator has restored a snapshot by hand, without the pause."""
    c, *hosts = begin(make_cluster, "redis", redis="")
    h1, *others = hosts
    entry = Entry("Too few Sentinels answer")
    h1.follows("Take a backup")
    unwanted = fill(c, "h1", "unwanted")
    offset = call(c, "h1", "ROLE")[1]
    eventually(lambda: all((c.instance(name)["master_offset"] or 0) >= offset for name in c.nodes),
               "all nodes know of those writes")
    for host in others:
        host.sh("systemctl stop $R-sentinel")
    h1.reports("held by consent")
    h1.sh("systemctl stop $R-server; cat backup-*.rdb >/var/lib/$R/dump.rdb;"
          "systemctl start $R-server")
    h1.reports("only 1 of 3 Sentinels answers")

    entry.type(h1, "svipctl auto-failover pause")
    entry.type(h1, "svipctl sentinels", says="refused")
    for host in others:
        entry.type(host, "systemctl start $R-sentinel")
    assert served(c) == "h1"
    entry.type(h1, "svipctl auto-failover resume")
    whole_again(c, hosts, ["old"])
    assert not any(call(c, name, "EXISTS", *unwanted) for name in c.nodes)


@needs_hosts
def test_the_master_takes_writes_again(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    h1, h2, h3 = hosts
    entry = Entry("The master refuses writes")
    for host in h2, h3:
        host.sh("systemctl stop $R-server")
    h1.reports("clients can't write")
    entry.type(h1, "svipctl members", says="redis-down")
    for host in h2, h3:
        entry.type(host, "svipctl status", says="next: [^!]*start")
        host.sh("systemctl start $R-server")
    h1.sh("svipctl wait-ready")

    entry.quote("raise `maxmemory`, or delete keys")
    for remedy in ("DEL", "large"), ("CONFIG", "SET", "maxmemory", 0):
        call(c, "h1", "CONFIG", "SET", "maxmemory", "8mb")
        call(c, "h1", "SETRANGE", "large", 16_000_000, "x")
        h1.reports("clients can't write[^!]*maxmemory")
        call(c, "h1", *remedy)
        assert served(c) == "h1"
        h1.reports("^(?!.*clients can't write)")

    for name in c.nodes:  # Sentinel would otherwise replace the master before a slow test acts.
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "SET", "mymaster", "down-after-milliseconds", 120000)
    h2.sh("systemctl kill -s STOP $R-server")
    keys = fill(c, "h1", "ahead")
    call(c, "h1", "FAILOVER", "TO", c.address("h2"), 6379)
    h1.reports("next: [^!]*FAILOVER ABORT")
    entry.quote("Run the `FAILOVER ABORT`")
    h1.enters("FAILOVER ABORT", "", REDIS_PASSWORD)
    assert served(c, *keys) == "h1"
    h2.sh("systemctl kill -s CONT $R-server")
    whole_again(c, hosts, keys)


@needs_hosts
def test_tune_opens_the_vip_to_clients_that_are_refused(make_cluster):
    c, *hosts = begin(make_cluster, "redis", kind=DefaultUserHost, auto_failover="off")
    h1, h2, h3 = hosts
    entry = Entry("Clients cannot reach the VIP")
    for name in c.nodes:
        call(c, name, "CONFIG", "SET", "bind", f"{c.address(name)} 127.0.0.1")
        call(c, name, "CONFIG", "REWRITE")
        with netns.inside(c.hosts[name].ns):  # /proc/sys is read-only in the host's container.
            Path("/proc/sys/net/ipv4/ip_nonlocal_bind").write_text("1")
    h2.reports("can't connect to 10.77.0.50")
    for host in h3, h2, h1:
        entry.type(host, "svipctl tune", own={"tune": "tune --yes"})
    assert served(c) == "h1"
    h1.type("svipctl wait-ready 300")
    entry.type(h2, "svipctl handover mymaster")
    assert served(c) != "h1"


@needs_hosts
def test_all_hosts_return_after_a_power_cut(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    entry = Entry("SvipdAllDown")
    keys = fill(c, "h1", "before")
    for host in hosts:
        host.switch_off()
    entry.quote("boot all hosts together")
    for host in hosts:
        host.switch_on()
    entry.type(hosts[1], "svipctl wait-ready 300")
    served(c, *keys)
