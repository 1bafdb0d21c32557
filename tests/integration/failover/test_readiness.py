# SPDX-License-Identifier: BSD-2-Clause
"""The permanent readiness verdict: setups in which the next failover would fail are reported beforehand, and healthy ones never."""

import os
import random
import re
import signal
import struct
import time

import pytest

from cluster import SENTINEL_PORT
from hostnames import HOSTNAMES, by_names, monitor_by_name, start_announced
from netns import eventually, run, within
from preload import preload
from resp import RespError

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key


def failover(c, name):
    return c.instance(name)["failover"]


def causes(c, name):
    return {one["cause"]: one for one in c.status(name)["causes"]}


def wait_ready(c, patience=60):
    eventually(lambda: all(failover(c, n)["state"] == "ready" and not causes(c, n) for n in c.nodes),
               lambda: f"all are ready: {[(failover(c, n), causes(c, n)) for n in c.nodes]}", every=0.5, patience=patience)


def reported(c, cause, *values, on=None, patience=45, severity="warning"):
    """Waits until these nodes report the cause. Returns the verdict of the first."""
    on = on or c.nodes
    eventually(lambda: all(cause in causes(c, n) for n in on),
               lambda: f"{cause} is reported: {[(failover(c, n), list(causes(c, n))) for n in on]}", every=0.5, patience=patience)
    found = causes(c, on[0])[cause]
    assert found["severity"] == severity and found["next"] and all(v in found["text"] + found["next"] for v in values), found
    return failover(c, on[0])


def answers(verdict):
    return verdict["takeover"], verdict["handover"], verdict["writable"]


def redis(c, name, *words):
    with c.redis(name) as r:
        return r.call(*words)


def sentinels(c, *words, only=None):
    for name in only or c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", *(word.format(n=name[1:]) for word in words))


def flat(done):
    return " ".join(done.stdout.split())


@pytest.mark.parametrize("auto, seconds, metric", [("off", 11, 11.2), ("on", 5, 4.7)])
def test_a_healthy_cluster_is_ready_and_takes_about_as_long_as_it_says(make_cluster, auto, seconds, metric):
    c = make_cluster(down_after=8000, settings={"auto-failover": auto})
    wait_ready(c)
    assert f"failover: ready, 2 replicas in sync, about {seconds} s if this host dies" in flat(c.svipctl("h1", "status"))
    assert "if the master's host dies" in flat(c.svipctl("h2", "status", "mymaster"))
    assert answers(failover(c, "h2")) == (True, True, True)
    metrics = c.svipctl("h3", "metrics").stdout
    for name, value in (("failover_ready", 1), ("writable", 1), ("replicas_in_sync", 2), ("takeover_seconds", metric)):
        assert f'svipd_vip_{name}{{vip="mymaster"}} {value}' in metrics
    began = time.monotonic()
    c.power_off("h1")
    within(2 * seconds + 5, lambda: c.holders() - {"h1"}, "another node holds")  # a split vote costs Sentinel 8 s more
    assert c.requested_failovers() == (auto == "on")
    print(f"said {seconds} s, took {time.monotonic() - began:.1f} s")
    assert time.monotonic() - began > seconds / 3


def test_a_quorum_of_all_sentinels(cluster):
    c = cluster
    sentinels(c, "SET", "mymaster", "quorum", "3")
    assert answers(reported(c, "sentinel-quorum", "SENTINEL SET mymaster quorum 2"))[:2] in ((False, True), (False, None))
    said = flat(c.svipctl("h2", "status"))
    assert said.count("if the master's host failed, Sentinel could not fail over") == 1 and "failover: NOT READY: see above" in said
    assert 'svipd_vip_failover_ready{vip="mymaster"} 0' in c.svipctl("h1", "metrics").stdout
    sentinels(c, "SET", "mymaster", "quorum", "2")
    wait_ready(c)
    sentinels(c, "SET", "mymaster", "quorum", "3")
    reported(c, "sentinel-quorum")
    c.power_off("h1")
    eventually(lambda: not c.instance("h2")["confirmations"], "the master is down")
    time.sleep(7)  # two more checks
    assert "sentinel-quorum" in causes(c, "h2"), "it explains why no failover follows"


def test_sentinels_that_announce_a_wrong_address(cluster):
    sentinels(cluster, "CONFIG", "SET", "announce-ip", "10.77.0.20{n}")
    assert answers(reported(cluster, "sentinel-votes", "10.77.0.20", "announce-ip"))[:2] == (False, False)


def test_two_hosts_with_two_sentinels(make_cluster):
    assert reported(make_cluster(hosts=2), "sentinel-placement", "three hosts")["takeover"] is False


def test_a_witness_makes_two_hosts_ready(make_cluster):
    wait_ready(make_cluster(hosts=2, extra=["witness"], sentinels=["h1", "h2", "witness"]))


def test_a_sentinel_that_names_another_master(cluster):
    sentinels(cluster, "REMOVE", "mymaster", only=["h3"])
    sentinels(cluster, "MONITOR", "mymaster", cluster.address("h3"), "6390", "2", only=["h3"])
    assert reported(cluster, "sentinel-disagrees", "10.77.0.13:26379 names 10.77.0.13:6390")["takeover"] is False


def test_a_sentinel_at_maxclients(make_cluster):
    c = make_cluster(sentinel="maxclients 30\n")
    links = []
    try:
        with pytest.raises((RespError, OSError)):
            for _ in range(40):
                links.append(c.redis("h3", SENTINEL_PORT))
                links[-1].call("PING")
        links += [c.redis("h3", SENTINEL_PORT) for _ in range(3)]
        reported(c, "sentinel-full", "10.77.0.13:26379", on=["h1"])
    finally:
        for link in links:
            link.close()


@pytest.mark.redis7
@pytest.mark.parametrize("how", ["no masterauth", "cut"])
def test_a_replica_without_the_data(make_cluster, how):
    """With these timeouts, Sentinel keeps the replica as a candidate, and both ends call the cut link up."""
    c = make_cluster(down_after=120000, redis="repl-timeout 120\n")
    if how == "cut":
        port = re.search(r" addr=10.77.0.12:(\d+)", redis(c, "h1", "CLIENT", "LIST", "TYPE", "replica"))[1]
        run(c.hosts["h2"].ns, "nft", f"table inet cut {{ chain in {{ type filter hook input priority 0; tcp dport {port} drop; }}; }}")
    else:
        redis(c, "h2", "CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        redis(c, "h2", "CLIENT", "KILL", "TYPE", "master")
    verdict = reported(c, "replica-behind", "10.77.0.12:6379", "offset" if how == "cut" else "masterauth")
    assert (verdict["state"], verdict["replicas_in_sync"], answers(verdict)) == ("degraded", 1, (True, True, True))
    assert ("master_link_status:up" in redis(c, "h2", "INFO", "replication")) == (how == "cut")
    c.kill_redis("h3")
    eventually(lambda: failover(c, "h1")["takeover"] is False, "only the stale replica is left", patience=30)


def test_a_disabled_command_and_the_failover_that_hangs_on_it(make_cluster):
    c = make_cluster(redis='rename-command CONFIG ""\n', down_after=30000, failover_timeout=180000)
    assert reported(c, "redis-command", "CONFIG", "rename-command")["takeover"] is False
    sentinels(c, "FAILOVER", "mymaster", only=["h2"])
    reported(c, "failover-stuck", "10.77.0.12:26379", "wait_promotion", on=["h3"])


def test_a_renamed_command_is_no_reason_for_a_warning(make_cluster):
    c = make_cluster(redis="rename-command CONFIG hidden\n", sentinel="sentinel rename-command mymaster CONFIG hidden\n")
    assert reported(c, "redis-command", "sentinel rename-command", severity="note")["state"] == "unknown"
    assert c.svipctl("h1", "health").returncode == 0


def test_sentinel_waits_after_an_aborted_failover(make_cluster):
    c = make_cluster(failover_timeout=180000, redis="replica-priority 0\n")
    eventually(lambda: all(failover(c, n)["checked_ms"] is not None for n in c.nodes), "all have checked")
    c.signal("h1", signal.SIGSTOP, "redis-6379")
    eventually(lambda: any("-failover-abort" in c.hosts[n].log("sentinel") for n in c.sentinels), "Sentinel gives up", patience=40)
    c.signal("h1", signal.SIGCONT, "redis-6379")
    for name in c.nodes:
        redis(c, name, "CONFIG", "SET", "replica-priority", "100")
    reported(c, "failover-delayed", "will not start another one", "svipctl status", on=["h2"])
    eventually(lambda: (failover(c, "h2")["takeover_ms"] or 0) > 200000, "the estimate includes the delay", patience=40)


def test_sentinels_in_tilt(make_cluster):
    c = make_cluster()
    c.signal("h2", signal.SIGSTOP, "sentinel")
    time.sleep(2.5)
    c.signal("h2", signal.SIGCONT, "sentinel")
    assert reported(c, "sentinel-tilt", "10.77.0.12:26379", on=["h1"])["takeover"] is False


def restart_sentinel(c, name):
    c.end(name, "sentinel", signal.SIGTERM)
    c.start_sentinel(name)


@pytest.mark.ci
def test_a_sentinel_whose_clock_was_set_back_is_reported_until_it_restarts(make_cluster, tmp_path_factory):
    c = make_cluster()
    shift = c.hosts["h2"].dir / "shift"
    shift.write_bytes(bytes(8))
    wrong_clock = preload(tmp_path_factory, "clockshift")
    with wrong_clock(CLOCKSHIFT=shift):
        restart_sentinel(c, "h2")
    wait_ready(c)
    with shift.open("r+b") as file:
        file.write(struct.pack("=q", -600_000))
    reported(c, "sentinel-clock", "10.77.0.12:26379", "clock", "restart")
    eventually(lambda: "-tilt" in c.hosts["h2"].log("sentinel"), "TILT has ended", patience=60, every=0.5)
    eventually(lambda: failover(c, "h1")["state"] == "degraded", lambda: failover(c, "h1"), patience=30, every=0.5)
    assert reported(c, "sentinel-clock")["takeover_ms"] is None
    for name in c.nodes:
        assert c.svipctl(name, "wait-ready", "30", timeout=40).returncode == 0
    with wrong_clock(CLOCKSHIFT=shift):
        restart_sentinel(c, "h2")
    wait_ready(c)


def test_a_master_that_is_out_of_memory(cluster):
    c = cluster
    redis(c, "h1", "SETRANGE", "big", "5000000", "x")
    redis(c, "h1", "CONFIG", "SET", "maxmemory", "3mb")
    assert reported(c, "writes-oom", "noeviction", severity="critical")["writable"] is False
    redis(c, "h1", "DEL", "big")
    redis(c, "h1", "CONFIG", "SET", "maxmemory", "0")
    wait_ready(c)


def test_a_full_master_is_handed_over_as_advised(cluster):
    c = cluster
    redis(c, "h1", "SETRANGE", "big", "5000000", "x")
    for name in "h2", "h1":
        redis(c, name, "CONFIG", "SET", "maxmemory", "3mb")
    command = f"handover mymaster --to {c.address('h3')}"
    eventually(lambda: command in causes(c, "h1").get("writes-oom", {}).get("next", ""), "a handover is advised", every=0.5, patience=45)
    done = c.svipctl("h1", *command.split(), timeout=60)
    assert done.returncode == 0, done.stdout
    assert redis(c, "h3", "SET", "more", "x") == "OK"


def test_the_advice_for_a_redis_that_hangs_shows_its_state(cluster):
    c = cluster
    c.signal("h3", signal.SIGSTOP, "redis-6379")
    reported(c, "redis-error", "kill -CONT", on=["h3"])
    command, = causes(c, "h3")["redis-error"]["next_commands"]
    assert re.search(rf"\b{c.hosts['h3'].procs['redis-6379'].pid} T", run(None, "sh", "-c", command))
    c.signal("h3", signal.SIGCONT, "redis-6379")


@pytest.mark.parametrize("options", [(), ("TIMEOUT", 100, "FORCE")], ids=["waiting", "forced"])
def test_a_failover_command_whose_target_hangs(make_cluster, options):
    """With FORCE, the master is a replica already, but REPLICAOF NO ONE would be refused."""
    c = make_cluster(down_after=120000)
    wait_ready(c)
    c.signal("h2", signal.SIGSTOP, "redis-6379")
    redis(c, "h1", "SET", "kept", "yes")
    redis(c, "h1", "FAILOVER", "TO", c.address("h2"), 6379, *options)
    reported(c, "failover-command", "FAILOVER ABORT", on=["h1", "h3"], severity="critical")
    command, = {tuple(c.status(name)["problems"][0]["next_commands"]) for name in ("h1", "h3")}
    assert "OK" in run(c.hosts["h3"].ns, "sh", "-c", *command)
    c.signal("h2", signal.SIGCONT, "redis-6379")
    wait_ready(c)
    assert redis(c, "h1", "GETSET", "kept", "written") == "yes"


@pytest.mark.parametrize("setting, wrong, right", [("replica-announce-ip", "10.77.0.77", ""), ("replica-announce-port", "6400", "0")])
def test_a_replica_that_announces_a_wrong_address(cluster, setting, wrong, right):
    c = cluster

    def announce(value):
        redis(c, "h3", "CONFIG", "SET", setting, value)
        redis(c, "h3", "CLIENT", "KILL", "TYPE", "master")

    announce(wrong)
    reported(c, "replica-behind", "announces itself as", wrong, setting)
    for name in c.sentinels:  # as if it had never announced the right one
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "RESET", "mymaster")
    reported(c, "not-announced", setting, on=["h3"], patience=90)
    eventually(lambda: setting in c.svipctl("h3", "wait-ready", "3").stdout, "wait-ready names the setting", patience=45)
    announce(right)
    wait_ready(c)


def test_a_master_that_lacks_the_user_of_its_clients(cluster):
    c = cluster
    for name in "h2", "h3":
        redis(c, name, "ACL", "SETUSER", "shop", "on", ">secret")

    def login_is_reported():
        with pytest.raises(RespError, match="WRONGPASS"):
            redis(c, "h1", "AUTH", "shop", "secret")
        return causes(c, "h1").get("replica-users")

    assert "ACL SETUSER shop" in eventually(login_is_reported, "the user is reported", every=0.5, patience=45)["next"]
    redis(c, "h1", "ACL", "SETUSER", "shop", "on", ">secret")
    wait_ready(c)


def test_a_master_that_cannot_save(make_cluster):
    c = make_cluster(down_after=120000)
    (c.hosts["h1"].dir / "redis-6379.d" / "dump.rdb").unlink(missing_ok=True)
    (c.hosts["h1"].dir / "redis-6379.d" / "dump.rdb").mkdir()
    redis(c, "h1", "CONFIG", "SET", "save", "3600 1")
    redis(c, "h1", "BGSAVE")
    assert reported(c, "writes-misconf", "RDB", severity="critical")["writable"] is False
    redis(c, "h1", "CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
    wait_ready(c)


def test_min_replicas_to_write(cluster):
    c = cluster
    redis(c, "h1", "CONFIG", "SET", "min-replicas-to-write", "2")
    assert answers(reported(c, "min-replicas", "is 2")) == (False, True, True)
    c.kill_redis("h3")
    assert reported(c, "writes-min-replicas", "min-replicas-to-write 1", on=["h1", "h2"], severity="critical")["writable"] is False


@pytest.mark.soak
@pytest.mark.watch
def test_a_healthy_cluster_never_gets_a_readiness_warning(make_cluster):
    """Sentinel's and Redis' default timings, a writer, and a handover or a restart every 45 s. SVIP_SOAK_SECONDS sets the duration,
    and SEED repeats a run. Health must be OK, except in the 10 s after a step: then a stopped program may be reported as such."""
    seed = int(os.environ.get("SEED", random.randrange(1 << 32)))
    rng = random.Random(seed)
    print(f"SEED={seed}")
    c = make_cluster(down_after=30000, failover_timeout=180000, lease=3.0, log_level="info",
                     redis="repl-diskless-sync-delay 5\nrepl-timeout 60\nrepl-ping-replica-period 10\n")
    sentinels(c, "SET", "mymaster", "parallel-syncs", "1")
    c.writer()
    wait_ready(c)

    def handover(holder, other):
        done = c.svipctl(holder, "handover", "mymaster", timeout=70)
        assert done.returncode == 0, done.stdout + done.stderr

    def sentinel_failover(holder, other):
        sentinels(c, "FAILOVER", "mymaster", only=[other])

    def restart_redis(holder, other):
        c.end(other, "redis-6379", signal.SIGTERM)
        c.start_redis(other)

    def restart_sentinel(holder, other):
        c.end(other, "sentinel", signal.SIGTERM)
        c.start_sentinel(other)

    def restart_svipd(holder, other):
        c.stop_svipd(other)
        c.start_svipd(other)

    def reboot(holder, other):
        c.power_off(other)
        time.sleep(3)
        c.boot(other)
        eventually(lambda: c.status(other), "svipd is up")

    end = time.monotonic() + float(os.environ.get("SVIP_SOAK_SECONDS", 600))
    steps = []
    while time.monotonic() < end:
        steps = steps or rng.sample([handover, handover, sentinel_failover, restart_redis, restart_sentinel, restart_svipd, reboot], 7)
        step, holder = steps.pop(), c.wait_settled()
        other = rng.choice([n for n in c.nodes if n != holder])
        print(time.strftime("%T"), step.__name__, holder, other, flush=True)
        step(holder, other)
        began = time.monotonic()
        while (age := time.monotonic() - began) < 45:
            for name in c.nodes:
                found, verdict = causes(c, name), failover(c, name)
                assert verdict["cause"] is None and (age < 10 or not found), (step.__name__, name, age, found, verdict)
            time.sleep(1)
        wait_ready(c)


def test_sentinels_that_announce_the_port_of_redis_cannot_vote(make_cluster):
    c = make_cluster(start=False, sentinel="sentinel announce-port 6379\n")
    c.start()
    assert answers(reported(c, "sentinel-votes", ":6379 as its address", "announce-port")) == (False, True, True)
    refuses_to_be_ready(c)


def refuses_to_be_ready(c):
    for name in c.nodes:
        told = c.svipctl(name, "wait-ready", "0")
        assert told.returncode == 1 and "announce-port" in told.stdout, told


def test_sentinels_that_announce_the_name_and_port_of_redis_cannot_vote(make_cluster, monkeypatch, tmp_path):
    c = make_cluster(start=False, sentinel=HOSTNAMES + "sentinel announce-port 6379\n")
    by_names(c, monkeypatch, tmp_path)
    c.start(svipd=False)
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "CONFIG", "SET", "announce-ip", f"{name}.example")
    monitor_by_name(c)
    start_announced(c)
    reported(c, "sentinel-votes", ":6379 as its address", "announce-port")
    refuses_to_be_ready(c)


@pytest.mark.ci
def test_no_nodes_status_is_still_checking_when_wait_ready_ends_after_a_handover(make_cluster):
    c = make_cluster()
    for name in c.nodes:
        for command in ("wait-ready", "90"), ("handover",), ("wait-ready", "90"):
            done = c.svipctl(name, *command, timeout=120)
            assert done.returncode == 0, done
        assert [(verdict["state"], verdict["text"]) for verdict in (failover(c, n) for n in c.nodes)] == [("ready", None)] * 3
