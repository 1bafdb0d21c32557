# SPDX-License-Identifier: BSD-2-Clause
"""The users that the manual page recommends: they may do all that svipd does, and no more."""

import re
import shutil
import time

import pytest

from automatic import assert_nothing_lost, call, wait_demoted_by_svipd
from cluster import REPO, SENTINEL_PORT
from netns import eventually, now
from resp import RespError
from web import wait_passing

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

PASSWORD = "a-password-of-this-test"


def documented():
    """The two lines of svipd.conf(5): for redis.conf and for sentinel.conf."""
    lines = re.findall(r"^user svipd .*$", (REPO / "doc/svipd.conf.5").read_text(), re.M)
    assert len(lines) == 2, lines
    return [line.replace("PASSWORD", PASSWORD) + "\n" for line in lines]


def logs(c):
    """What was denied to anybody, by ACL LOG of each Redis and Sentinel."""
    found = []
    for name in c.nodes:
        for port in (6379, SENTINEL_PORT):
            with c.redis(name, port) as r:
                found += [(name, port, *entry) for entry in r.call("ACL", "LOG")]
    return found


def use_own_user(c):
    password = c.dir / "password"
    password.touch(mode=0o600)
    password.write_text(PASSWORD + "\n")
    shutil.chown(password, "nobody", "nogroup")
    for service in ("sentinel", "redis"):
        c.settings[f"{service}-user"] = '"svipd"'
        c.settings[f"{service}-password-file"] = f'"{password}"'


@pytest.fixture
def limited(make_cluster):
    redis, sentinel = documented()
    c = make_cluster(start=False, redis=redis, sentinel=sentinel)
    use_own_user(c)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    return c


@pytest.mark.quick
def test_every_command_in_the_source_is_in_the_documented_users():
    redis, sentinel = (set(line.split()) for line in documented())
    sent = {words for path in (REPO / "src").rglob("*.c")
            for words in re.findall(r'RCONN_WORDS\(\s*"([A-Z]+)"(?:,\s*"([A-Z-]+)")?', path.read_text())}
    assert len(sent) > 10
    # Only the user "default" asks ACL GETUSER, because an ACL user should not read the hashes of passwords.
    for command, sub in sent - {("AUTH", ""), ("SENTINEL", ""), ("ACL", "GETUSER")}:
        allowed = sentinel if command in ("SENTINEL", "SUBSCRIBE") else redis
        assert allowed & {f"+{command}".lower(), f"+{command}|{sub}".lower()}, (command, sub)


def test_the_documented_users_suffice_for_every_feature(make_cluster):
    redis, sentinel = documented()
    c = make_cluster(start=False, redis=redis + "min-replicas-to-write 1\n", sentinel=sentinel, lease=2.0, down_after=30000, settings={
        "auto-failover": "on", "client-check": "6379", "take-at": "promotion", "metrics-listen": '"0.0.0.0:9478"'})
    use_own_user(c)
    c.start()

    def settle(but=()):
        """Returns the holder. A Redis forgets its ACL LOG when it is killed, so that is read at every step."""
        holder = c.wait_settled(but=but, patience=60)
        assert logs(c) == []
        return holder

    def ready():
        c.wait_sentinels()
        for name in c.nodes:
            done = c.svipctl(name, "wait-ready", "60", timeout=80)
            assert done.returncode == 0, done.stdout + done.stderr
        return settle()

    def logins(name):
        with c.redis(name, SENTINEL_PORT) as s:
            return s.call("CLIENT", "LIST").count(" user=svipd ")
    eventually(lambda: all(logins(n) >= 2 * len(c.nodes) for n in c.nodes), "each svipd polls and listens as that user")
    holder = ready()
    eventually(lambda: c.instance(holder)["reachable"], "a client check has passed", patience=30)
    wait_passing(c, "/replica/mymaster", {"h2", "h3"}, patience=30)
    for command in ("check", "health", "why"):
        c.svipctl(holder, command, timeout=60)
    done = c.svipctl("h2", "handover", "mymaster", "--to", c.address("h3"), timeout=70)  # forwarded, and steered
    assert done.returncode == 0, done.stdout + done.stderr
    holder = ready()
    c.fail_over(holder)

    holder = ready()
    c.end(holder, "svipd")  # another node conducts the handover
    settle(but=[holder])
    c.start_svipd(holder)

    holder = ready()
    c.kill_redis(holder)
    c.wait_settled(but=[holder], patience=60)
    c.start_redis(holder)
    ready()


# The users of an earlier manual, which have fewer rights than today's. They are still in the files of those who have followed it.
EARLIER_REDIS_USER = (
    f"user svipd on >{PASSWORD} resetkeys resetchannels -@all +ping +role +info +client|pause +client|unpause +client|kill "
    "+replicaof +config|get +config|set +config|rewrite +command|list\n")
EARLIER_SENTINEL_USER = (
    f"user svipd on >{PASSWORD} resetkeys resetchannels &+* &-* -@all +ping +subscribe +sentinel|myid +sentinel|master "
    "+sentinel|get-master-addr-by-name +sentinel|sentinels +sentinel|replicas +sentinel|ckquorum +sentinel|failover "
    "+sentinel|info-cache +info\n")


@pytest.mark.ci
@pytest.mark.parametrize("event", ["handover", "crash"])
def test_the_users_of_an_earlier_manual_keep_their_features(make_cluster, event):
    """An upgrade of svipd does not change the ACLs."""
    redis, sentinel = EARLIER_REDIS_USER, EARLIER_SENTINEL_USER
    c = make_cluster(start=False, redis=redis, sentinel=sentinel, lease=2.0, down_after=30000, settings={"auto-failover": "on"})
    use_own_user(c)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    call(c, "h2", "CONFIG", "SET", "replica-priority", 50)
    writer = c.writer()
    if event == "handover":
        done = c.svipctl("h2", "handover", "mymaster", "--to", c.address("h3"), timeout=70)  # forwarded, and steered
        assert done.returncode == 0 and c.holders() == {"h3"}, done.stdout + done.stderr
        assert_nothing_lost(c, writer, "h3")
    else:
        eventually(lambda: all(c.instance(n)["master_offset"] is not None for n in c.nodes), "all know the master's offset")
        c.kill_redis("h1")
        c.wait_settled(but=["h1"])
        c.start_redis("h1")
    assert c.requested_failovers() == 1
    wait_demoted_by_svipd(c)


@pytest.mark.redis7
def test_the_documented_user_can_tell_a_renamed_command(make_cluster):
    redis, sentinel = documented()
    c = make_cluster(start=False, redis=redis + "rename-command SLAVEOF other\n", sentinel=sentinel, settings={"auto-failover": "on"})
    use_own_user(c)
    c.start()

    def listed():
        with c.redis("h2") as r:
            return "cmdstat_command|list" in r.call("INFO", "commandstats")
    eventually(lambda: listed() or logs(c), "svipd has asked", patience=60)
    assert logs(c) == []


@pytest.mark.ci
def test_the_documented_users_may_do_nothing_else(limited):
    c = limited
    redis = ("SET a b", "GET a", "CONFIG RESETSTAT", "ACL LIST", "CLIENT LIST", "FLUSHALL", "SHUTDOWN", "PUBLISH a b", "KEYS *")
    sentinel = ("SENTINEL REMOVE mymaster", "SENTINEL MONITOR other 127.0.0.1 1 1", "SENTINEL FLUSHCONFIG",
                "SUBSCRIBE __sentinel__:hello", "PUBLISH +a b", "SENTINEL CONFIG GET *", "ACL LIST", "SHUTDOWN")
    for port, commands in ((6379, redis), (SENTINEL_PORT, sentinel)):
        for command in commands:
            with c.redis("h1", port) as r:
                assert r.call("AUTH", "svipd", PASSWORD) == "OK"
                with pytest.raises(RespError, match="NOPERM"):
                    r.call(*command.split())


def test_the_documented_right_to_end_connections_suffices(limited):
    """It is used where the kernel resets nothing."""
    with limited.redis("h1") as r:
        assert r.call("AUTH", "svipd", PASSWORD) == "OK"
        assert r.call("CLIENT", "KILL", "LADDR", "10.77.0.50:6379") == 0


@pytest.mark.redis7
def test_a_right_that_a_reload_makes_necessary_is_missed_at_once(make_cluster):
    """Not only at the first failover."""
    c = make_cluster(hosts=1, settings={"hold-writes": '"off"'})
    with c.redis("h1") as r:
        r.call("ACL", "SETUSER", "default", "-client|pause")
    c.write_config("h1", c.config(hold_writes='"on"'))
    assert c.svipctl("h1", "reload").returncode == 0
    eventually(lambda: "client|pause" in c.svipctl("h1", "check").stdout, c.describe)


@pytest.mark.redis7
def test_the_user_that_a_reload_has_brought_asks_once_the_old_one_may_not(make_cluster):
    """A connection keeps the user that it was made as."""
    redis, sentinel = documented()
    c = make_cluster(redis=redis, sentinel=sentinel)
    use_own_user(c)
    for name in c.nodes:
        c.write_config(name)
        assert c.svipctl(name, "reload").returncode == 0
    since = now()
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("ACL", "SETUSER", "default", "-sentinel|master")
    time.sleep(3 * c.lease)
    assert c.holders("10.77.0.50") == {"h1"}
    assert [s["state"] for s in c.status("h1")["sentinels"]] == ["connected"] * 3
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("ACL", "SETUSER", "default", "+sentinel|master")
    assert not [h for h in c.observer.holds("10.77.0.50") if h.end and h.end > since]
