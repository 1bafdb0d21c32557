# SPDX-License-Identifier: BSD-2-Clause
"""The HTTP health checks, on their own and behind a real HAProxy with the configuration of doc/NETWORKS.md."""

import contextlib
import re
import shutil
import signal
import time
from pathlib import Path

import netns
import pytest
from balancer import fronted
from cluster import REPO
from netns import PATIENCE, eventually, now
from resp import Resp, RespError
from web import LISTEN, MASTER, REPLICA, Web, ask, served, wait_passing


def wait_answer(c, name, path, status, words, patience=PATIENCE):
    eventually(lambda: (a := ask(c, name, path))[0] == status and words in a[1],
               lambda: f"{status} {words}: {ask(c, name, path)}", every=0.1, patience=patience)


@pytest.mark.quick
def test_each_method_gets_the_verdict_and_a_bad_request_the_reason(make_cluster):
    c = served(make_cluster, probe=False, lease=2.0, down_after=3000)
    wait_passing(c, MASTER, ["h1"])
    wait_passing(c, REPLICA, ["h2", "h3"])
    wait_passing(c, REPLICA + "?lag=5&fallback=master", ["h2", "h3"])
    wait_passing(c, "/health", c.nodes)
    for method in ("GET", "HEAD", "OPTIONS"):
        assert [ask(c, n, p, method)[0] for n in ("h1", "h2") for p in (MASTER, REPLICA, "/health")] == [200, 503, 200, 503, 200, 200]
    assert ask(c, "h2", MASTER) == (503, "this node does not hold mymaster: other-named\n")
    assert ask(c, "h1", MASTER, "POST")[0] == 405
    for path in ("/master/", "/master/other", "/replica/other", "/master/mymaster/", "/master/" + "x" * 2000):
        assert ask(c, "h1", path)[0] == 404, path
    for query in ("lag", "lag=", "lag=0", "lag=-1", "lag=5s", "lag=nan", "lag=1e99", "lag=1.2.3", "fallback=x", "lags=1"):
        assert ask(c, "h2", f"{REPLICA}?{query}")[0] == 400, query


def test_health_mirrors_svipctl(make_cluster):
    c = served(make_cluster, probe=False)

    def same(word, status):
        line = c.svipctl("h2", "health").stdout.split(" | ")[0]
        return word in line and ask(c, "h2", "/health") == (status, line + "\n")
    eventually(lambda: same("OK", 200), "both say OK", every=0.3)
    assert c.svipctl("h2", "maintenance", "on").returncode == 0
    eventually(lambda: same("WARNING", 200), "both warn", every=0.3)
    for name in c.nodes:
        c.end(name, "sentinel")
    c.end("h1", "svipd")
    eventually(lambda: c.svipctl("h2", "health").returncode == 2, "svipctl says CRITICAL", every=0.3)
    wait_answer(c, "h2", "/health", 503, "SVIPD CRITICAL: ")


@pytest.mark.auto_failover_off
def test_the_checks_fail_and_keep_answering_while_the_main_process_hangs(make_cluster):
    c = served(make_cluster, probe=False)
    wait_passing(c, REPLICA, ["h2", "h3"])
    for name in ("h1", "h2"):
        c.signal(name, signal.SIGSTOP)
    time.sleep(c.lease)
    with c.begin_svipctl("h1", "status"):  # it makes the control process wait for 4 s
        for _ in range(30):
            status, text = ask(c, "h1", MASTER, limit=2)
            assert status == 503 and "expired" in text, text
            ask(c, "h1", "/metrics", limit=2)
            time.sleep(0.1)
    for path in (REPLICA + "?lag=3600", "/health"):
        wait_answer(c, "h2", path, 503, "main process does not answer")
    for name in ("h1", "h2"):
        c.signal(name, signal.SIGCONT)
    wait_passing(c, MASTER, ["h1"])


def test_many_probers_are_served_at_once_without_waking_the_main_process(make_cluster):
    c = served(make_cluster, probe=False, lease=4.0, down_after=5000, log_level="info")
    wait_passing(c, MASTER, ["h1"])

    def wakeups():
        status = Path(f"/proc/{c.hosts['h1'].procs['svipd'].pid}/status").read_text()
        return int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", status, re.M)[1])
    before, begun = wakeups(), now()
    for _ in range(10):
        probers = [Web(c, "h1", source).open() for source in ("client", "h2", "h3") for _ in range(50)]
        for s in reversed(probers):  # the last one is served while all others are silent
            s.sendall(f"GET {MASTER} HTTP/1.0\r\n\r\n".encode())
            if s is probers[-1]:
                assert b" 200 " in s.recv(4096)
        assert all(b" 200 " in s.recv(4096) for s in probers[:-1])
        for s in probers:
            s.close()
    assert wakeups() - before < 100 * (now() - begun) + 100  # with one for each request: 1500 more


def test_a_replica_that_lags_fails_although_its_link_is_up_and_recovers_slowly(make_cluster):
    c = served(make_cluster, probe=False, lease=2.0, down_after=3000, redis="repl-timeout 60\n")
    c.writer(rate=50)
    tight, fallback = REPLICA + "?lag=2", REPLICA + "?lag=2&fallback=master"
    wait_passing(c, tight, ["h2", "h3"])

    def stall(name):
        """Only the replication stream: svipd still reaches the master."""
        with c.redis("h1") as r:
            port = re.search(rf"addr={c.address(name)}:(\d+) .* flags=S ", r.call("CLIENT", "LIST"))[1]
        netns.run(c.hosts[name].ns, "nft", "-f", "-",
                  text=f"table ip stall {{ chain in {{ type filter hook input priority 0; tcp dport {port} drop; }}; }}\n")
    stall("h2")
    wait_passing(c, fallback, ["h3"])
    with c.redis("h2") as r:
        assert "master_link_status:up" in r.call("INFO", "replication")
    assert ask(c, "h2", REPLICA + "?lag=60")[0] == 200
    stall("h3")
    wait_passing(c, fallback, ["h1"])
    wait_passing(c, tight, [])
    netns.run(c.hosts["h2"].ns, "nft", "delete", "table", "ip", "stall")
    healed = now()
    wait_answer(c, "h2", tight, 503, "recovering")
    wait_passing(c, fallback, ["h2"])
    assert now() - healed >= 10


def test_a_replica_of_another_master_fails_whatever_its_offset(make_cluster):
    c = served(make_cluster, probe=False, lease=2.0, down_after=3000)
    wait_passing(c, REPLICA, ["h2", "h3"])
    with c.redis("h3") as r:
        r.call("REPLICAOF", "NO", "ONE")
    with c.redis("h2") as r:
        r.call("REPLICAOF", c.address("h3"), 6379)
    wait_answer(c, "h3", REPLICA, 503, "is a master")
    wait_answer(c, "h2", REPLICA + "?lag=3600", 503, "does not replicate the master")
    c.kill_redis("h2")
    wait_answer(c, "h2", REPLICA + "?lag=3600", 503, "does not answer")


# ---- HAProxy ----

WRITES, READS = 6379, 6380


def haproxy(c):
    """Runs the manual's configuration on the client."""
    program = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")
    if not program:
        pytest.skip("haproxy is not installed")
    recipe = re.search(r"```haproxy\n(.*?)```", (REPO / "doc" / "NETWORKS.md").read_text(), re.S)[1]
    (c.dir / "haproxy.cfg").write_text(recipe.replace("10.0.0.", "10.77.0.").replace("/cache", "/mymaster"))
    c._spawn(c.hosts["client"], "haproxy", [program, "-db", "-f", str(c.dir / "haproxy.cfg")])


def wait_proxied(c, port, names, patience=30):
    """Waits until new connections to HAProxy's port reach all of these hosts, and no other."""
    def reached():
        found = set()
        for _ in range(6):
            host = None
            with contextlib.suppress(OSError, RespError, ValueError), Resp("127.0.0.1", port, ns=c.hosts["client"].ns, timeout=PATIENCE) as r:
                host = Path(r.call("CONFIG", "GET", "dir")[1]).parent.name
            found.add(host)
        return found
    eventually(lambda: reached() == set(names), lambda: f"port {port} leads to {names}: {reached()}", every=0.3, patience=patience)


def test_haproxy_follows_master_and_replicas_through_a_handover_and_crashes(make_cluster, record):
    c = fronted(make_cluster, lease=2.0, down_after=2000, settings=LISTEN)
    haproxy(c)
    wait_proxied(c, WRITES, ["h1"])
    wait_proxied(c, READS, ["h2", "h3"])
    writer, begun = c.writer("127.0.0.1", WRITES, rate=50, timeout=0.5), now()
    c.handover("h1")
    second = c.wait_settled(but=["h1"])
    wait_proxied(c, WRITES, [second])
    writer.wait_writing()
    record("pause of writes through HAProxy, handover", 1000 * writer.outage(begun)[0])
    with c.redis(second) as r:
        assert writer.lost(r) == 0
    wait_proxied(c, READS, set(c.nodes) - {second})

    c.wait_sentinels()
    begun = c.power_off(second)
    third = c.wait_settled(but=[second])
    wait_proxied(c, WRITES, [third])
    writer.wait_writing()
    record("pause of writes through HAProxy, crash", 1000 * writer.outage(begun)[0])
    last, = set(c.nodes) - {second, third}
    wait_proxied(c, READS, [last])
    c.kill_redis(last)
    wait_proxied(c, READS, [third])


def test_haproxy_loses_no_write_after_the_lease_of_a_master_that_is_cut_off(make_cluster, record):
    settings = {**LISTEN, "hold-writes": "off"}  # Only the health check stops the writes.
    c = fronted(make_cluster, lease=2.0, down_after=2000, settings=settings)
    haproxy(c)
    wait_proxied(c, WRITES, ["h1"])
    writer = c.writer("127.0.0.1", WRITES, rate=50, timeout=0.5)
    c.cut("h1", ["h2", "h3"])
    cut = now()
    new = c.wait_settled(but=["h1"])
    wait_proxied(c, WRITES, [new])
    writer.wait_writing()
    with c.redis(new) as r:
        lost = set(writer.missing(r))
    last = max(asked for number, asked, _ in writer.acks() if number in lost) - cut
    record("last lost write after the cut", 1000 * last)
    assert last < c.lease + 0.06


def test_a_connection_through_haproxy_survives_a_restart_of_the_holders_svipd(make_cluster):
    c = fronted(make_cluster, lease=4.0, down_after=5000, settings=LISTEN)
    haproxy(c)
    wait_proxied(c, WRITES, ["h1"])
    with Resp("127.0.0.1", WRITES, ns=c.hosts["client"].ns, timeout=2) as r:
        assert r.call("PING") == "PONG"
        c.end("h1", "svipd", signal.SIGUSR2)
        c.start_svipd("h1")
        time.sleep(2)  # more than three checks
        assert r.call("PING") == "PONG"
