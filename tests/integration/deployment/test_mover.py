# SPDX-License-Identifier: BSD-2-Clause
"""svipd supervises a mover, against providers whose API changes the router's real route (tests/lib/clouds.py)."""

import shutil
import signal
import subprocess
import threading
import time

import netns
import pytest
from clouds import Aws, Hetzner, Plain
from cluster import SENTINEL_PORT, Instance
from connections import PORT, SHARED, idle, wait_reset
from netns import eventually, within
from resp import Resp
from routed import VIP, VIP6, Subnets

pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off, pytest.mark.ports(PORT),
              pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")]


@pytest.fixture
def cloud(make_cluster):
    """cloud(...) -> (cluster, provider), with h1 holding and attached unless settle is False."""
    made = []

    def make(kind=Plain, args=(), vips=(VIP,), settings=None, settle=True, fault=None, **options):
        c = make_cluster(kind=Subnets, start=False, probe=False, lease=2.0, down_after=2000, settings=settings,
                         instances=[Instance(vips=vips)], **options)
        api = kind(c)
        made.append(api)
        api.fault = fault or api.fault
        c.settings["mover"] = '"%s"' % " ".join(api.command(*args))
        c.start()
        if settle:
            c.wait_holder("h1")
            c.wait_peers()
            wait_mover(c, h1="attached", h2="ready", h3="ready")
        return c, api

    yield make
    for api in made:
        api.close()


def wait_mover(c, patience=30, **states):
    eventually(lambda: all(c.instance(name).get("mover") == state for name, state in states.items()),
               lambda: f"movers are {states}\n{c.describe()}", patience=patience)


def causes(c, name):
    return {cause["cause"]: cause for cause in c.status(name)["causes"]}


def wait_cause(c, name, word):
    return eventually(lambda: causes(c, name).get(word), lambda: f"{word} on {name}: {causes(c, name)}", patience=30)


def curls(c, name):
    return [pid for pid in netns.run(None, "ip", "netns", "pids", c.hosts[name].ns).split()
            if netns.run(None, "cat", f"/proc/{pid}/comm", check=False) == "curl\n"]


@pytest.mark.parametrize("kind, args", [(Plain, ()), (Aws, ("route", "rtb-a")), (Hetzner, ())], ids=["plain", "aws", "hetzner"])
def test_clients_follow_a_handover_and_a_crash(cloud, kind, args):
    c, _ = cloud(kind, args, vips=(VIP, VIP6))
    writer = c.writer()
    c.handover("h1")
    second, = c.holders()
    assert (c.routed_to(), c.routed_to(VIP6)) == (second, second)
    writer.wait_writing()
    c.wait_sentinels()
    c.power_off(second)
    third = c.wait_settled(but=[second])
    eventually(lambda: (c.routed_to(), c.routed_to(VIP6)) == (third, third), "the routes follow", patience=30)
    writer.wait_writing()
    for vip in VIP, VIP6:
        with pytest.raises(ConnectionRefusedError):
            Resp(vip, SENTINEL_PORT, ns=c.hosts["client"].ns)


def test_idle_clients_of_a_dead_host_are_reset_after_a_slow_attach(cloud):
    c, api = cloud(settings={"mover-timeout": '"120s"'})
    client = idle(c, VIP)
    time.sleep(SHARED)
    api.fault = lambda host, what: what == "attach" and time.sleep(32)  # beyond all rounds, and their time limit
    c.power_off("h1")
    wait_mover(c, 60, **{c.wait_settled(but=["h1"]): "attached"})
    wait_reset(client)


def test_failing_attach_is_shown_everywhere_and_retried_without_touching_the_lease(cloud):
    c, api = cloud(settle=False, fault=lambda host, what: what == "attach" and (2, "first line\nthe API is down"))
    c.wait_holder("h1")
    cause = wait_cause(c, "h1", "mover")
    assert cause["severity"] == "critical" and f"attach {VIP}: the API is down" in cause["text"]
    assert "on 10.0.1.11: svipctl why" == wait_cause(c, "h2", "mover")["next"]
    eventually(lambda: c.instance("h1")["reachable"] is False, "the peers' client checks fail", patience=30)
    assert "clients" not in {**causes(c, "h1"), **causes(c, "h2")}
    assert "the API is down" in c.instance("h1")["why"] and "the API is down" in c.svipctl("h1", "status", "mymaster").stdout
    assert c.svipctl("h1", "health").returncode == 2
    metrics = c.svipctl("h1", "metrics").stdout
    assert 'svipd_vip_mover_detached{vip="mymaster"} 1' in metrics and 'svipd_vip_mover_failing{vip="mymaster"} 1' in metrics
    api.fault = lambda host, what: None
    wait_mover(c, 40, h1="attached")
    assert c.routed_to() == "h1" and c.instance("h1")["released"] == {}
    eventually(lambda: c.svipctl("h1", "health").returncode == 0, lambda: f"healthy: {causes(c, 'h1')}", patience=30)


def test_failing_client_check_finds_a_foreign_change(cloud):
    c, api = cloud(settings={"mover-interval": '"3600s"'})
    # The fifth check comes 31 s after the attach, the sixth 32 s later.
    eventually(lambda: api.calls[api.calls.index(("h1", "attach")):].count(("h1", "check")) == 5, "five checks", patience=60)
    api.route("h2")
    within(28, lambda: c.routed_to() == "h1", "repaired before the next scheduled check")
    assert [host for host, what in api.calls if what == "attach"] == ["h1", "h1"]


def test_the_holder_hears_of_failing_client_checks_although_heartbeats_are_crowded(cloud):
    """Five Sentinels' ids and the pause leave room for one more word."""
    c, _ = cloud(settings={"auto-failover": "on"}, extra=("s1", "s2"), sentinels=("h1", "h2", "h3", "s1", "s2"))
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 0
    eventually(lambda: all("auto-failover is paused" in c.hosts[name].log() for name in c.nodes), "all have paused")
    netns.run(c.hosts["h1"].ns, "nft", "-f", "-",
              text=f"table ip wall {{ chain in {{ type filter hook input priority 0; ip daddr {VIP} drop; }}; }}\n")
    eventually(lambda: c.instance("h1")["reachable"] is False, lambda: c.instance("h1")["clients"], every=0.5, patience=60)


def test_periodic_check_repairs_without_client_checks_and_a_failing_one_is_no_outage(cloud):
    c, api = cloud(settings={"client-check": "off", "mover-interval": '"1s"', "auto-failover": "on"})
    api.route("h2")
    eventually(lambda: c.routed_to() == "h1", "repaired")
    wait_mover(c, h1="attached")
    api.fault = lambda host, what: host == "h1" and (2, "throttled")
    assert wait_cause(c, "h1", "mover-check")["severity"] == "warning"
    eventually(lambda: c.instance("h1")["mover_runs"]["unknown"] >= 4, "four failures", patience=30)
    assert "mover" not in causes(c, "h1") and "cannot serve" not in c.hosts["h1"].log() and c.holders() == {"h1"}


def test_mover_is_killed_at_its_timeout_and_when_the_hold_ends(cloud):
    hang = threading.Event()
    c, api = cloud(settle=False, settings={"mover-timeout": '"2s"'},
                   fault=lambda host, what: (host, what) == ("h1", "attach") and (hang.wait(120), (2, "late"))[1])
    try:
        wait_mover(c, h1="failing")
        assert "timed out" in c.instance("h1")["mover_message"]
        for name in c.nodes:
            c.write_config(name, c.config(mover_timeout='"600s"'))
            assert c.svipctl(name, "reload").returncode == 0
        before = api.calls.count(("h1", "attach"))
        eventually(lambda: api.calls.count(("h1", "attach")) > before, "another attach", patience=40)
        assert curls(c, "h1")
        new = c.fail_over("h1")
        wait_mover(c, **{"h1": "ready", new: "attached"})
        assert not curls(c, "h1")
    finally:
        hang.set()


@pytest.mark.ci
def test_restart_checks_first_and_a_reload_removes_the_mover(cloud):
    c, api = cloud()
    c.end("h1", "svipd", signal.SIGUSR2)
    c.start_svipd("h1")
    wait_mover(c, h1="attached")
    assert api.calls.count(("h1", "attach")) == 1
    c.write_config("h1", c.config(mover=None))
    assert c.svipctl("h1", "reload").returncode == 0
    wait_mover(c, h1=None)
    assert c.instance("h1")["released"] == {}


def test_no_mover_runs_in_observe_mode(cloud):
    c, api = cloud(settings={"observe": "on"}, settle=False)
    eventually(lambda: c.instance("h1")["state"] == "master", "h1 would hold")
    c.wait_peers()
    assert api.calls == []


def test_handover_checks_the_standbys_first_and_is_done_only_after_the_attach(cloud):
    c, api = cloud()
    c.wait_sentinels()
    api.fault = lambda host, what: host != "h1" and (3, "the token has expired")
    done = c.svipctl("h1", "handover", "mymaster", timeout=70)
    assert done.returncode != 0 and "its mover is failing" in " ".join(done.stdout.split()) and c.holders() == {"h1"}
    assert "the token has expired" in wait_cause(c, "h2", "mover-check")["text"]

    attach = threading.Event()
    api.fault = lambda host, what: what == "attach" and not attach.wait(60)
    with c.begin_svipctl("h1", "handover", "mymaster", stdout=subprocess.PIPE) as handover:
        eventually(lambda: "waiting for the mover" in c.hosts["h1"].log(), lambda: c.hosts["h1"].log()[-2000:], patience=50)
        time.sleep(11)  # beyond the handover's own limit
        assert handover.poll() is None
        attach.set()
        assert handover.wait(30) == 0, handover.stdout.read()
    assert {c.routed_to()} == c.holders() != {"h1"}


def test_handover_fails_if_the_attach_does(cloud):
    c, api = cloud(settings={"mover-timeout": '"2s"'})
    c.wait_sentinels()
    api.fault = lambda host, what: what == "attach" and (2, "locked")
    done = c.svipctl("h1", "handover", "mymaster", timeout=70)
    assert done.returncode != 0 and "clients may not reach it: its mover is failing" in " ".join(done.stdout.split())


def test_auto_failover_leaves_a_holder_that_cannot_attach(cloud):
    c, api = cloud(settle=False, settings={"auto-failover": "on"}, fault=lambda host, what: host == "h1" and (2, "no route to the API"))
    new = eventually(c.routed_to, c.describe, patience=90)
    assert new != "h1" and c.holders() == {new} and "trigger=cannot-serve" in c.hosts["h1"].log()
    c.writer()


def test_auto_failover_waits_for_a_slow_attach(cloud):
    c, api = cloud(settings={"auto-failover": "on"})
    eventually(lambda: list(c.instance("h1")["clients"]["nodes"].values()) == ["reachable"] * 2, "both peers have connected", patience=30)
    api.fault = lambda host, what: what == "attach" and time.sleep(18)
    new = c.fail_over("h1")
    wait_mover(c, 40, **{new: "attached"})
    eventually(lambda: c.instance(new)["reachable"], "clients are served", patience=30)
    assert c.holders() == {new} and not [name for name in c.nodes if "replacing the master" in c.hosts[name].log()]


def test_five_seconds_of_maintenance_cause_no_second_failover(cloud, record):
    c, api = cloud(Hetzner, settings={"auto-failover": "on"})
    eventually(lambda: list(c.instance("h1")["clients"]["nodes"].values()) == ["reachable"] * 2, "both peers have connected", patience=30)
    writer, began = c.writer(), []

    def maintenance(host, what):
        if what == "assign":
            began.append(netns.now())
            return began[-1] < began[0] + 5 and api.error("maintenance", 403)
    api.fault = maintenance
    new = c.fail_over("h1")
    eventually(lambda: c.routed_to() != "h1", c.describe, patience=90)
    writer.wait_writing()
    record("outage of a writer", writer.outage(began[0])[0] * 1000)
    assert {host for host, what in api.calls if what == "assign"} == {"h1", new} and began[-1] < began[0] + 30
    assert c.holders() == {new} and "cannot serve" not in c.hosts[new].log()


@pytest.mark.soak
def test_stale_answers_after_an_attach_cause_no_failover(cloud):
    c, api = cloud(Aws, ("route", "rtb-a"), settings={"auto-failover": "on"})
    api.stale = 3600
    new = c.fail_over("h1")
    eventually(lambda: api.calls.count((new, "ReplaceRoute")) >= 4, "the holder no longer believes its attaches", patience=90)
    eventually(lambda: c.instance(new)["reachable"], "clients are served", patience=30)
    api.replaced.clear()
    wait_mover(c, 60, **{new: "attached"})
    assert c.holders() == {new} and c.epoch() == 1
