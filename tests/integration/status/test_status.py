# SPDX-License-Identifier: BSD-2-Clause
"""Real faults, read as someone would who knows only Redis: the first three lines of `status` give the effect, one root
cause and the remedy."""

import json
import re
import signal
import subprocess
import sys
import time

import pytest
from cluster import SENTINEL_PORT, Instance, program
from configs import password
from diagnoses import causes, flat, verdict
from netns import eventually, ip, run
from tuning import tune

VIP, H1, H2, H3 = "10.77.0.50", "10.77.0.11", "10.77.0.12", "10.77.0.13"
SLOW = {"down_after": 60000, "failover_timeout": 180000}  # Sentinel doesn't repair it while the test reads


def top(c, name):
    """The first three lines of status, and the rest of a next step that begins in them."""
    return flat(re.match(r"(.*\n){0,3}( {8}.*\n)*", c.svipctl(name, "status").stdout)[0])


def reads(c, names, headline, remedy, patience=25, alone=True):
    """Waits until status on these hosts begins so (regular expressions), and health with the same words."""
    for name in names:
        def right():
            problems = c.status(name)["problems"]
            return (re.match(f"! {headline}.* next: .*{remedy}", top(c, name)) and (len(problems) == 1 or not alone)
                    and re.match(f"SVIPD [A-Z]+: {headline}", c.svipctl(name, "health").stdout))
        eventually(right, lambda: f"{name}: {headline} / {remedy}:\n{c.svipctl(name, 'status').stdout}", patience=patience)
        print(f"--- {name}", *c.svipctl(name, "status").stdout.splitlines()[:3], sep="\n")
        status = c.status(name)
        assert [x["severity"] for x in status["problems"][:1]] == [x["severity"] for x in status["causes"][:1]]


@pytest.mark.auto_failover_off
def test_a_dead_master_host_is_one_line_that_says_when_the_failover_comes(make_cluster):
    c = make_cluster(down_after=15000)
    c.power_off("h1")
    reads(c, ["h2", "h3"], rf"{VIP} is DOWN: host {H1} unreachable for [\d.]+ s; Sentinel fails over in about \d+ s", "power and network")
    promised, begun = int(re.search(r"about (\d+) s", top(c, "h2"))[1]), c.status("h2")["uptime_ms"]
    c.wait_settled(but=["h1"], patience=60)
    assert (c.status("h2")["uptime_ms"] - begun) / 1000 > promised - 4  # under load it may well be later
    reads(c, ["h2", "h3"], rf"{VIP} is up; host {H1} unreachable for", "power and network")
    assert {"host-down", "peer-silent", "sentinel-silent"} <= {x["cause"] for x in c.status("h2")["causes"]}
    metrics = c.svipctl("h2", "metrics").stdout
    assert re.findall(r"^svipd_problems(.*)", metrics, re.M) == ['{cause="host-down",severity="warning"} 1']
    assert f'svipd_peer_host_down{{peer="{H1}"}} 1' in metrics and f'svipd_sentinel_host_down{{sentinel="{H1}:26379"}} 1' in metrics


def test_with_auto_failover_the_promised_time_is_not_sentinels(make_cluster):
    c = make_cluster(settings={"auto-failover": "on", "auto-failover-after": '"8s"'}, **SLOW)
    eventually(lambda: all(c.instance(n)["master_offset"] is not None for n in c.nodes), "all know the master's offset")
    c.power_off("h1")
    reads(c, ["h2"], rf"{VIP} is DOWN: host {H1} unreachable for [\d.]+ s; svipd fails over in about \d s", "power and network")
    promised, begun = int(re.search(r"about (\d+) s", top(c, "h2"))[1]), time.monotonic()
    c.wait_settled(but=["h1"], patience=40)
    print(f"promised {promised} s, took {time.monotonic() - begun:.1f} s")
    assert time.monotonic() - begun > promised - 4


@pytest.mark.auto_failover_off
def test_a_dead_host_without_a_sentinel_is_one_line_for_all_its_vips(make_cluster):
    c = make_cluster(sentinels=["h2", "h3", "w"], extra=["w"], instances=[Instance(), Instance("other", 6380, ["10.77.0.51"])], **SLOW)
    c.power_off("h1")
    reads(c, ["h2"], rf"{VIP} and 1 more VIP are DOWN: host {H1} unreachable", "power and network")


def test_a_failover_that_cannot_happen_is_not_promised(make_cluster):
    c = make_cluster()
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "quorum", "3")
    c.power_off("h1")
    reads(c, ["h2"], f"{VIP} is DOWN: host {H1} unreachable .*no failover is possible: Sentinel's quorum is 3", "SENTINEL SET mymaster quorum 2")


@pytest.mark.parametrize("loss, effect", [("release", f"nobody holds {VIP}"), ("consent", f"{VIP} is held by consent; no failover is possible now")])
def test_too_few_sentinels(make_cluster, loss, effect):
    c = make_cluster(settings={"on-quorum-loss": f'"{loss}"'})
    c.end("h2", "sentinel")
    c.end("h3", "sentinel")
    reads(c, ["h1", "h2"], f"{effect}: only 1 of 3 Sentinels answers; Sentinel {H2}:26379 is not running", f"on {H2}: start it")


@pytest.mark.auto_failover_off
def test_every_node_knows_what_is_wrong_with_the_masters_redis(make_cluster):
    c = make_cluster(**SLOW)
    c.signal("h1", signal.SIGSTOP, "redis-6379")
    reads(c, ["h1", "h2"], f"{VIP} is DOWN: Redis on {H1} does not answer; Sentinel fails over in", "suspended, swapping")
    look, force = c.status("h2")["problems"][0]["next_commands"]
    shown = subprocess.check_output(look, shell=True, text=True)
    assert re.search(rf"^ *{c.hosts['h1'].procs['redis-6379'].pid} T", shown, re.M) and force.endswith("--force"), shown
    c.kill_redis("h1")
    reads(c, ["h1", "h2"], f"{VIP} is DOWN: Redis on {H1} is not running; Sentinel fails over in", f"start Redis on {H1}")
    eventually(lambda: "clients" in {x["cause"] for x in c.status("h2")["causes"]}, "the probe fails", patience=25)
    assert "svipctl tune" not in c.svipctl("h2", "-j", "status").stdout


@pytest.mark.auto_failover_off
def test_a_stopped_svipd_is_not_a_firewall(cluster):
    c = cluster
    c.stop_svipd("h3")
    reads(c, ["h2"], f"{VIP} is up; svipd was stopped on {H3}", f"on {H3}: systemctl start svipd")
    assert "without a handover" not in c.hosts["h3"].log()
    c.stop_svipd("h1")
    reads(c, ["h2"], f"{VIP} is DOWN: svipd was stopped on {H1}.*the master still runs there", "start svipd or .*svipctl handover", alone=False)
    assert re.search(rf"warning.*mymaster: stopping without a handover: no host has {VIP} now", c.hosts["h1"].log())


def test_advice_changes_when_the_sentinels_go_on_disagreeing(make_cluster):
    c = make_cluster(**SLOW)
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "REMOVE", "mymaster")
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "MONITOR", "mymaster", c.address(name), "6379", "2")
    headline = f"{VIP} is DOWN: the Sentinels disagree about the master"
    reads(c, ["h2"], headline, "within seconds", alone=False)
    reads(c, ["h2", "h1"], headline, f"Point the Sentinels at the master.*the real master, {H1}", alone=False)
    for name in "h2", "h3":
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "REMOVE", "mymaster")
            s.call("SENTINEL", "MONITOR", "mymaster", H1, "6379", "2")
    c.writer()


def test_sentinels_without_the_masters_password_are_told_auth_pass(make_cluster):
    c = make_cluster(start=False, redis="requirepass secret\nmasterauth secret\n")
    c.settings["redis-password-file"] = password(c)
    for name in c.nodes:
        c.start_redis(name)
        c.start_sentinel(name)
        c.start_svipd(name)
    reads(c, ["h1", "h2"], f"{VIP} is .*auth-pass is missing or wrong", "SENTINEL SET mymaster auth-pass", alone=False)
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "auth-pass", "secret")
    c.writer(password="secret")


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_what_the_test_of_the_file_warns_of_is_repeated_until_it_is_corrected(make_cluster):
    c = make_cluster(start=False, probe=False, instances=[Instance(vips=["10.88.0.50"])], settings={"auto-failover-after": '"3s"'})
    ip("link add br1 type bridge", "link set br1 up", ns=c.switch)
    for name in c.nodes:
        ip(f"link add {name}b type veth peer name eth1 netns {c.hosts[name].ns}", f"link set {name}b master br1 up", ns=c.switch)
        ip("link set eth1 up", f"addr add 10.88.0.1{name[1:]}/24 dev eth1", ns=c.hosts[name].ns)
    c.start()
    eventually(lambda: verdict(c, "h1") == verdict(c, "h2") == "wrong-interface", "wait-ready refuses", patience=60)
    for command in ("status", "check"):
        said = flat(c.svipctl("h2", command, timeout=30).stdout)
        assert "10.88.0.50 is in the subnet of eth1" in said and 'interface = "eth1"' in said, said
        assert "auto-failover-after: has no effect" in said, said
    assert c.instance("h1")["failover"]["ready"] is False
    del c.settings["auto-failover-after"]
    for name in c.nodes:
        c.write_config(name, c.config().replace('"eth0"', '"eth1"'))
        assert c.svipctl(name, "reload").returncode == 0
    assert verdict(c, "h1", 60) is None
    assert not {"wrong-interface", "config-warning"} & set(causes(c, "h2"))


@pytest.mark.auto_failover_off
def test_a_vip_that_no_client_reaches_is_not_ready(make_cluster):
    c = make_cluster(start=False, probe=False)
    run(c.hosts["h1"].ns, "nft", f"add table ip t; add chain ip t in {{ type filter hook input priority 0; }}; add rule ip t in ip daddr {VIP} drop")
    c.start()
    assert verdict(c, "h1", 25) == verdict(c, "h2") == "clients"
    run(c.hosts["h1"].ns, "nft", "delete table ip t")
    assert verdict(c, "h1", 60) is None


@pytest.mark.ci
@pytest.mark.root
def test_check_notes_what_differs_from_the_recommended_settings_with_commands_that_correct_it(make_cluster):
    c = make_cluster(down_after=3000, failover_timeout=180000, redis="repl-diskless-sync no\nrepl-diskless-sync-delay 0\n")

    def notes():
        rows = [row for row in json.loads(c.svipctl("h1", "-j", "check", timeout=30).stdout)["checks"]
                if row.get("note") and not row["name"].endswith("-exposed")]
        assert all(row["verdict"] == "ok" and row["remedy"] for row in rows), rows
        return {row["name"]: row for row in rows}

    def correct(found):
        for command in (command for row in found.values() for command in row["remedy_commands"]):
            if command.startswith("svipctl tune"):
                for name in reversed(c.nodes):
                    tune(c, name, *command.split()[2:])
            else:
                assert run(c.hosts["h1"].ns, "sh", "-c", command).strip() == "OK", command

    with c.redis("h1") as redis:
        ignore_errors = set(redis.call("CONFIG", "GET", "replica-ignore-disk-write-errors")[:1])  # Redis 6.2 lacks it
    found = notes()
    assert set(found) == {"appendonly", "min-replicas-to-write", "repl-diskless-sync", "repl-diskless-sync-delay", "down-after",
                          "crash-memcheck-enabled", "failover-timeout", "fence"} | ignore_errors
    assert "is yes on each host, and not no:" in found["crash-memcheck-enabled"]["detail"]
    assert all(row["remedy_commands"] == ["svipctl tune"] for name, row in found.items() if name not in ("fence", "appendonly"))
    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "SET", "mymaster", "quorum", 3)
    text = c.svipctl("h1", "check", timeout=30).stdout
    print(text)
    assert max(map(len, text.splitlines())) <= 80 and all(line.startswith("ok ") for line in text.split("\n\n")[0].splitlines()), text
    once, = re.findall(r"for each host:\s+(.* -h HOST .* quorum 2)\n", text)
    for name in c.nodes:
        assert run(c.hosts["h1"].ns, "sh", "-c", once.replace("HOST", c.address(name))).strip() == "OK", once
    correct({"appendonly": found["appendonly"]})
    with c.redis("h3") as redis, c.redis("h2") as locked, c.redis("h2", SENTINEL_PORT) as sentinel:
        assert set(notes()) == {"fence"}
        redis.call("CONFIG", "SET", "min-replicas-to-write", 0)
        sentinel.call("SENTINEL", "SET", "mymaster", "failover-timeout", 3600000, "down-after-milliseconds", 9000, "quorum", 1)
        locked.call("CONFIG", "SET", "appendonly", "no")
        locked.call("ACL", "SETUSER", "default", "-config")  # what can't be read is no difference
        found = notes()
    assert set(found) == {"min-replicas-to-write", "failover-timeout", "down-after", "quorum", "fence"}
    assert f"is 0 on {H3}:6379, and not 1:" in found["min-replicas-to-write"]["detail"]
    assert f"is 9000 on {H2}:26379, and not 10000:" in found["down-after"]["detail"]
    assert re.search(r"^note +mymaster: failover-timeout .*3600000", c.svipctl("h1", "check", timeout=30).stdout, re.M)
    correct(found)
    assert set(notes()) == {"fence"}


def test_a_sentinel_that_the_configuration_lacks_is_one_problem(make_cluster):
    c = make_cluster(extra=["witness"], sentinels=["h1", "h2", "h3", "witness"], start=False)
    c.start(svipd=False)
    c.sentinels.remove("witness")
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_holder("h1")
    eventually(lambda: [p["cause"] for p in c.status("h2")["problems"]] == ["sentinel-unknown"] * 3, c.describe, patience=40)
    for command in "status", "members", "health":
        said = flat(c.svipctl("h2", command, timeout=30).stdout)
        assert said.count("make the others forget it") == said.count("! ") == 1, said


@pytest.mark.auto_failover_off
def test_disabled_ipv6_is_named_before_and_after_it_matters(make_cluster):
    c = make_cluster(instances=[Instance(vips=[VIP, "fd77::50"])])
    for name in ("h2", "h3"):
        run(c.hosts[name].ns, "sysctl", "-qw", "net.ipv6.conf.eth0.disable_ipv6=1")
    reads(c, ["h2"], f"{VIP} .*IPv6 is disabled on eth0", "sysctl 'net/ipv6/conf/eth0/disable_ipv6=0'", alone=False)
    assert "IPv6 is disabled on eth0" in run(c.hosts["h2"].ns, program("svipd"), "-t", "-f", str(c.hosts["h2"].dir / "svipd.conf"))
    for _ in range(8):  # nodes without IPv6 must not report that clients can't connect
        c.svipctl("h3", "check")
        assert "clients" not in {x["cause"] for x in c.status("h3")["causes"]}
        time.sleep(1)
    c.sentinel_failover()
    new = c.wait_named("h1")
    reads(c, [new], f"{VIP} is DOWN: IPv6 is disabled on eth0", "disable_ipv6=0", alone=False)
    reads(c, ["h1"], f"{VIP} is DOWN: IPv6 is disabled on the master's host, {c.address(new)}", "disable_ipv6=0", alone=False)
    assert "CAP_NET_ADMIN" not in c.svipctl(new, "-j", "status").stdout
    run(c.hosts[new].ns, "sysctl", "net/ipv6/conf/eth0/disable_ipv6=0")
    c.writer()


def test_a_node_that_is_cut_off_does_not_claim_that_the_vip_is_down(make_cluster):
    c = make_cluster(**SLOW)
    c.cut("h1", "h3")
    reads(c, ["h3"], f"{VIP} may be DOWN: host {H1} unreachable .* but the Sentinels reach its Redis", "network between")
    c.isolate("h3")
    reads(c, ["h3"], f"{VIP} may be DOWN: only 1 of 3 Sentinels answers; no other node is reachable", "this host's network")


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_a_crashed_svipd_on_a_live_master_is_not_a_dead_host(cluster):
    c = cluster
    c.end("h1", "svipd")
    reads(c, ["h2"], f"{VIP} may be DOWN: {H1} has sent no heartbeat .*the master still runs there", "check that svipd runs there.*svipctl handover mymaster")
    assert not c.peer("h2", "h1")["host_down"]
    done = c.svipctl("h2", "handover", "mymaster", timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    c.writer()


@pytest.mark.ci
def test_members_has_a_row_for_each_host_and_master(make_cluster):
    c = make_cluster(family=6, instances=[Instance(vips=["fd77::50"]), Instance("a-master-with-a-long-name", 6380, ["fd77::51", "fd77::52"])])
    c.kill_redis("h3", c.instances[1])
    h1, h2, h3 = map(c.address, c.nodes)
    rows = [rf"mymaster {h1} fd77::50 master - up \S+ -", rf"mymaster {h2} - replica 0 s up \S+ yes", rf"mymaster {h3} - replica 0 s up \S+ yes",
            rf"a-master-with-a-long-name {h1} fd77::51 \+1 master - up \S+ -", rf"\S+ {h2} - replica 0 s up \S+ yes", rf"\S+ {h3} - down .* no: redis-down$"]
    for name in c.nodes:
        eventually(lambda: re.search(" ".join(rows), flat(c.svipctl(name, "members").stdout)), lambda: c.svipctl(name, "members").stdout)
    assert "long-name" not in c.svipctl("h2", "members", "mymaster").stdout


PROXY = """
import socket
with socket.create_server(("", 6400)) as s:
    for _ in range(1000):
        with s.accept()[0] as client:
            if b"PING" in client.recv(100):  # like twemproxy, it hangs up on ROLE
                client.sendall(b"+PONG\\r\\n")
                client.recv(100)
"""


@pytest.mark.auto_failover_off
def test_client_check_can_be_pointed_at_a_proxy(make_cluster):
    c = make_cluster()
    for name in c.nodes:
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "bind", f"127.0.0.1 {c.address(name)}")
    c.svipctl("h1", "check")
    reads(c, ["h1"], f"clients are refused at {VIP}", "svipctl tune.*client-check = PORT", alone=False)
    for name in c.nodes:
        in_block = c.config(client_check=1).replace("\tinterface", "\tclient-check = 6400\n\tinterface")
        c.write_config(name, in_block if name == "h3" else c.config(client_check=6400))
        assert c.svipctl(name, "reload").returncode == 0
        c.svipctl(name, "check")
    reads(c, ["h1", "h2"], rf"10.77.0.1\d can't connect to {VIP} port 6400 as a client", "start the proxy", alone=False)
    c._spawn(c.hosts["h1"], "proxy", [sys.executable, "-c", PROXY])
    eventually(lambda: all(c.svipctl(n, "check") and set(c.instance(n)["clients"]["nodes"].values()) == {"reachable"} for n in c.nodes), c.describe, patience=25)
    assert not {"clients", "standby"} & {x["cause"] for n in c.nodes for x in c.status(n)["causes"]}


@pytest.mark.ci
def test_health_as_a_monitoring_plugin(cluster):
    c = cluster
    for wrong in (["health", "--bogus"], ["-w", "5", "health"], ["health", "extra"], ["--cluster", "health"], ["health", "-s"]):
        done = c.svipctl("h3", *wrong)
        assert done.returncode == 3 and done.stdout.startswith("SVIPD UNKNOWN: usage"), wrong
    assert c.svipctl("h3", "status", "health", "--bogus").returncode == 2
    eventually(lambda: c.svipctl("h3", "health", "--must-run").returncode == 0, c.describe)
    c.signal("h3", signal.SIGSTOP)
    assert c.svipctl("h3", "health", "--must-run").returncode == 2
    c.end("h3", "svipd")
    assert c.svipctl("h3", "health").returncode == 3
    done = c.svipctl("h3", "health", "--must-run")
    assert done.returncode == 2 and done.stdout.startswith("SVIPD CRITICAL: ") and "svipd isn't running" in done.stdout


@pytest.mark.auto_failover_off
def test_a_holder_that_came_back_with_another_key_is_not_called_down(make_cluster):
    c = make_cluster(**SLOW)
    c.stop_svipd("h1")
    c.write_config("h1", c.config(key_file=f'"{c.write_key("ab" * 32, name="other")}"'))
    c.start_svipd("h1")
    c.wait_holder("h1")
    eventually(lambda: "key mismatch" in top(c, "h2"), lambda: top(c, "h2"))
    assert f"{VIP} may be DOWN" in top(c, "h2")


def test_a_connection_that_redis_closes_is_no_warning(cluster):
    """Sentinel does that to every Redis that it reconfigures."""
    for _ in range(5):
        eventually(lambda: not cluster.instance("h2")["redis_error"], "svipd is connected")
        with cluster.redis("h2") as r:
            r.call("CLIENT", "KILL", "TYPE", "normal")
        assert "redis-error" not in {x["cause"] for x in cluster.status("h2")["causes"]}


def test_a_connection_that_keeps_breaking_is_a_warning(cluster):
    def breaks_and_warns():
        with cluster.redis("h2") as r:
            r.call("CLIENT", "KILL", "TYPE", "normal")
        eventually(lambda: not cluster.instance("h2")["redis_error"], "svipd is connected")
        return any(x["cause"] == "redis-error" and "keeps breaking" in x["text"] for x in cluster.status("h2")["causes"])
    eventually(breaks_and_warns, "it is reported", patience=40)
