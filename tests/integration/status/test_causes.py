# SPDX-License-Identifier: BSD-2-Clause
"""Everyday mistakes, made for real: each is named by its cause, with the values and a next step, and every command says the same."""

import signal

import pytest
from cluster import SENTINEL_PORT, program
from configs import password
from diagnoses import flat
from netns import PATIENCE, eventually, ip, run

HEALTH = {None: 0, "note": 0, "warning": 1, "critical": 2}


def causes(c, name):
    """{word: its entry}, the worst first."""
    return {one["cause"]: one for one in reversed((c.status(name) or {"causes": []})["causes"])}


def named(c, name, word, *values, patience=PATIENCE):
    """Waits until the cause is there with all values, and returns it. Status, why and health begin with the same one."""
    def there():
        found = causes(c, name).get(word)
        return found and all(value in found["text"] + found["next"] for value in values) and found
    found = eventually(there, lambda: f"{name} names {word}, {values}: {c.status(name)['causes']}\n{c.hosts[name].log()[-1500:]}", patience=patience)
    eventually(lambda: agrees(c, name), lambda: f"the commands agree: {said(c, name)}")
    return found


def wait_checked(c, name, word):
    """Repeats `svipctl check`, which makes svipd look at once, until it has found the cause."""
    eventually(lambda: c.svipctl(name, "check") and word in causes(c, name), lambda: f"{name} finds {word}: {causes(c, name)}", patience=40)


def said(c, name):
    return {what: c.svipctl(name, what).stdout for what in ("status", "why", "health", "metrics")}


def agrees(c, name):
    """What is told first has no ages in it here, unless it changes between two commands: so this is asked again."""
    health = c.svipctl(name, "health")
    text = {what: flat(out) for what, out in said(c, name).items()}
    first = (c.status(name)["problems"] or [{"text": "", "severity": None}])[0]
    told = flat(first["text"])
    mark = "note:" if first["severity"] == "note" else "!"
    return (health.returncode == HEALTH[first["severity"]] and told.replace("|", "/") in text["health"]
            and all(f"{mark} {told}" in text[what] if told else "! " not in text[what] for what in ("status", "why"))
            and f"svipd_health {health.returncode}" in text["metrics"])


def monitor(c, address):
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "REMOVE", "mymaster")
            s.call("SENTINEL", "MONITOR", "mymaster", address, "6379", "2")


@pytest.mark.auto_failover_off
def test_what_is_wrong_in_the_file_is_named_with_the_line_to_write(make_cluster):
    c = make_cluster(start=False)
    c.start(svipd=False)
    good, key = c.config(), password(c)
    interface = 'interface = "eth0"'
    mistakes = [
        (good.replace(interface, interface + '\n redis = "6380"'), "redis-port", "port 6379", 'redis = "6379"'),
        (good.replace('vip "mymaster"', 'vip "master"'), "unknown-master", "no master called master", "SENTINEL MASTERS"),
        (good.replace(":26379", ":6379"), "no-sentinel", "10.77.0.11:6379 is a Redis", '"10.77.0.11:26379"'),
        (good.replace(interface, 'interface = "eht0"'), "no-interface", "no interface eht0 on this host; there are eth0", interface),
        (good.replace(', "10.77.0.13" }\nkey', " }\nkey"), "stranger", "may promote 10.77.0.13:6379", '`nodes` should have "10.77.0.13"'),
        (c.config(sentinel_password_file=key), "sentinel-password", "10.77.0.11:26379 has no password", "sentinel-password-file"),
        (c.config(redis_password_file=key), "redis-password", "10.77.0.11:6379 has no password", "redis-password-file"),
    ]
    for text, word, *values in mistakes:
        for old in c.hosts["h1"].dir.glob("svipd.conf*"):
            old.unlink()
        c.write_config("h1", text)
        c.start_svipd("h1")
        named(c, "h1", word, *values)
        c.stop_svipd("h1")
    missing = c.write_config("h3", good.replace(', "10.77.0.13" }\nkey', " }\nkey"))
    assert 'this host has 10.77.0.13; if it is a new node, add "10.77.0.13" to `nodes`' in run(c.hosts["h3"].ns, program("svipd"), "-t", "-f", str(missing))
    misspelt = c.write_config("h1", good.replace(interface, 'interface = "eht0"'))
    assert 'there is eth0; did you mean "eth0"?' in run(c.hosts["h1"].ns, program("svipd"), "-t", "-f", str(misspelt))

    ip("link add br9 type bridge", "link add port9 type veth peer name end9", "link set port9 master br9", "addr add 10.88.0.1/24 dev br9", ns=c.hosts["h1"].ns)
    for text, want in ((good.replace(interface, 'interface = "port9"'), '"port9" is a port of br9'),
                       (good.replace("10.77.0.50", "10.88.0.50"), '"10.88.0.50" is in the subnet of br9, but its interface is "eth0"')):
        path = c.write_config("h1", text)
        assert want in run(None, "ip", "netns", "exec", c.hosts["h1"].ns, program("svipd"), "-t", "-f", str(path))  # with a /sys of its own


def test_a_master_that_no_node_can_be_is_named(make_cluster):
    c = make_cluster(start=False)
    c.start(svipd=False)
    for address, word in (("127.0.0.1", "master-loopback"), ("10.77.0.50", "master-virtual"), ("10.77.0.99", "master-stranger")):
        monitor(c, address)
        if not c.running("h1"):
            c.start_svipd("h1")
        found = named(c, "h1", word, address)
        assert found["severity"] == "critical"
        assert word == "master-stranger" or "in RUNBOOK.md, with the real master, 10.77.0.11" in found["next"]
    c.stop_svipd("h1")
    monitor(c, "10.77.0.11")


def test_a_password_that_redis_gets_later_costs_no_failover(make_cluster):
    c = make_cluster()
    for name in c.nodes:
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "masterauth", "secret")
            r.call("CONFIG", "SET", "requirepass", "secret")
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "auth-pass", "secret")
    c.svipctl("h1", "check")  # looks now
    named(c, "h1", "redis-password", "10.77.0.11:6379 requires a password", "redis-password-file")
    assert c.holders("10.77.0.50") == {"h1"}
    new = c.fail_over("h1")
    named(c, new, "redis-password")
    for name in c.nodes:
        c.write_config(name, c.config(redis_password_file=password(c)))
        assert c.svipctl(name, "reload").returncode == 0
    for name in c.nodes:
        eventually(lambda: not any(w.startswith("redis-") for w in causes(c, name)), lambda: f"{name}: {causes(c, name)}")


@pytest.fixture
def slow(make_cluster):
    """Sentinel does not repair a mistake while the test reads about it."""
    return make_cluster(down_after=120000, lease=3.0)


@pytest.mark.auto_failover_off
def test_a_master_that_is_made_a_replica_by_hand_is_named(slow):
    with slow.redis("h1") as r:
        r.call("REPLICAOF", "10.77.0.12", "6379")
    named(slow, "h1", "redis-replica", "READONLY", "redis-cli -h 10.77.0.11 -p 6379 REPLICAOF NO ONE")


@pytest.mark.auto_failover_off
def test_a_redis_at_maxclients_is_named(slow):
    with slow.redis("h1") as r:
        r.call("CONFIG", "SET", "maxclients", "3")  # clients that are connected stay
        wait_checked(slow, "h1", "redis-full")
        named(slow, "h1", "redis-full", "10.77.0.11:6379, has reached maxclients", "CONFIG SET maxclients")


def test_a_sentinel_that_gets_a_password_is_named(slow):
    with slow.redis("h2", SENTINEL_PORT) as s:
        s.call("ACL", "SETUSER", "default", "resetpass", ">secret")
    wait_checked(slow, "h1", "sentinel-password")
    named(slow, "h1", "sentinel-password", "10.77.0.12:26379 requires a password", "sentinel-password-file")


def test_a_sentinel_that_hangs_is_named(slow):
    slow.signal("h3", signal.SIGSTOP, "sentinel")  # its kernel still accepts connections
    named(slow, "h1", "sentinel-silent", "10.77.0.13:26379: timeout", "PING")
    slow.signal("h3", signal.SIGCONT, "sentinel")


def announce(c, name, address):
    """Has this replica announce that address, and waits until the master lists it under no other."""
    with c.redis(name) as r:
        r.call("CONFIG", "SET", "replica-announce-ip", address)
        r.call("CLIENT", "KILL", "TYPE", "master")

    def listed():
        with c.redis("h1") as r:
            return {replica[0] for replica in r.call("ROLE")[2]}
    eventually(lambda: address in listed() and c.address(name) not in listed(), lambda: f"the master lists {address}: {listed()}")


@pytest.mark.auto_failover_off
def test_a_replica_that_announces_another_address_is_named(slow):
    c = slow
    announce(c, "h3", "10.77.0.113")
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "RESET", "mymaster")
    wait_checked(c, "h3", "not-announced")
    named(c, "h3", "not-announced", "as 10.77.0.13:6379", 'announce = "10.77.0.113"')


@pytest.mark.redis7
@pytest.mark.auto_failover_off
def test_a_replica_that_announces_the_virtual_address_is_named(slow):
    c = slow
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            # A replica that says master for four PUBLISH-PERIODs is told to follow: at the virtual address that is the holder itself.
            s.call("SENTINEL", "DEBUG", "INFO-PERIOD", "300", "PUBLISH-PERIOD", "60000")
    announce(c, "h3", "10.77.0.50")
    wait_checked(c, "h1", "replica-virtual")
    named(c, "h1", "replica-virtual", "knows the virtual address 10.77.0.50:6379", "Reset the Sentinels")
    for name in c.sentinels:  # the checker at the end of every test would report that replica
        c.end(name, "sentinel")


@pytest.mark.quick
def test_a_firewall_is_named_by_the_port_that_it_drops(cluster):
    c = cluster
    run(c.hosts["h3"].ns, "nft", "-f", "-", text="""
        table inet firewall {
            chain input { type filter hook input priority 0; meta l4proto { tcp, udp } th dport 8386 drop; }
        }""")
    named(c, "h3", "peer-silent", "10.77.0.11 has sent no heartbeat for", "UDP and TCP port 8386")
    named(c, "h1", "peer-deaf", "10.77.0.13 does not receive this node's heartbeats, although its own arrive", "UDP and TCP port 8386")
    said = flat(c.svipctl("h1", "check").stdout)
    assert "10.77.0.13 can't be queried (config, --cluster): no connection within 2 s: is the host down, or does a firewall drop TCP port 8386?" in said


def test_a_switch_that_drops_large_frames_is_named(cluster):
    c = cluster
    assert c.svipctl("h1", "wait-ready", timeout=70).returncode == 0
    assert "first measurement" not in c.svipctl("h1", "status").stdout
    with c.redis("h2") as r:
        r.call("CONFIG", "SET", "repl-timeout", "60")
    c._nft("add rule bridge svt loss oifname h2 meta length > 1450 drop")
    with c.redis("h1") as r:
        r.call("SET", "big", "x" * 4000)
    eventually(lambda: "MTU" in causes(c, "h1").get("replica-stalled", {}).get("next", ""), lambda: f"{causes(c, 'h1')}")


@pytest.mark.ci
@pytest.mark.redis7
def test_a_password_for_all_sentinels_ends_protected_mode(make_cluster):
    c = make_cluster()

    def restart_sentinel(name, line):
        c.end(name, "sentinel", signal.SIGTERM)
        with open(c.hosts[name].dir / "sentinel.d/sentinel.conf", "a") as conf:
            conf.write(f"{line}\n")
        c.start_sentinel(name)
    restart_sentinel("h3", "protected-mode yes")
    named(c, "h1", "sentinel-protected", "requirepass in each sentinel.conf", "sentinel-password-file")
    file = c.write_key("s3ntinel", name="sentinel.password")
    for name in c.nodes:
        restart_sentinel(name, "requirepass s3ntinel")
    for name in c.nodes:
        c.write_config(name, c.config(sentinel_password_file=f'"{file}"'))
        assert c.svipctl(name, "reload").returncode == 0
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "60", timeout=80)
        assert done.returncode == 0 and "sentinel-protected" not in causes(c, name), done
