# SPDX-License-Identifier: BSD-2-Clause
"""The default of max-data-loss with real servers.

tests/scenario/test_default_limit.c has the single rules.
"""

import pytest
from automatic import (
    assert_nothing_lost,
    break_replication,
    call,
    causes,
    make_automatic,
    mend_replication,
    saved_priority,
    shut_down,
    wait_priority,
    wait_sentinel_gives_up,
)
from netns import eventually

AOF = "appendonly yes\n"
DELAY = "repl-diskless-sync yes\nrepl-diskless-sync-delay 5\n"
REPLICAS = ("h2", "h3")


@pytest.mark.ci
def test_replicas_that_are_far_behind_wait_for_the_master(make_cluster):
    c = make_automatic(make_cluster, down_after=5000, redis=AOF)
    writer = c.writer()
    for name in REPLICAS:
        break_replication(c, name)
    wait_priority(c, REPLICAS, 0)
    call(c, "h2", "CONFIG", "REWRITE")  # saves the 0
    c.power_off("h1")
    wait_sentinel_gives_up(c, REPLICAS)
    eventually(lambda: "max-data-loss" in causes(c, "h2"), "status says why clients wait")
    for name in REPLICAS:
        mend_replication(c, name)
    c.boot("h1")
    c.wait_holder("h1", patience=60)
    wait_priority(c, REPLICAS, 100)
    eventually(lambda: saved_priority(c, "h2") == 100, "redis.conf is repaired")
    assert_nothing_lost(c, writer, "h1")


@pytest.mark.ci
def test_the_hosts_that_stopped_first_wait_for_the_last_master(make_cluster):
    c = make_automatic(make_cluster, down_after=5000, redis=AOF)
    writer = c.writer()
    shut_down(c, "h1")
    last = c.wait_settled(but=["h1"])
    writer.wait_writing()
    (other,) = set(REPLICAS) - {last}
    for name in other, last:
        shut_down(c, name)
    for name in "h1", other:
        c.boot(name)
    wait_sentinel_gives_up(c, ("h1", other))
    c.boot(last)
    c.wait_holder(last, patience=60)
    wait_priority(c, ("h1", other), 100)
    assert_nothing_lost(c, writer, last)
    eventually(lambda: not list(c.dir.glob("*/svipd.conf.stale")), "the notes are removed")


@pytest.mark.ci
def test_the_best_copy_replaces_a_master_that_returns_empty_and_without_svipd(make_cluster):
    c = make_automatic(make_cluster, down_after=5000, redis=AOF + DELAY)
    shut_down(c, "h2")
    call(c, "h1", "SET", "late", "write")
    eventually(lambda: call(c, "h3", "GET", "late") == "write", "h3 has the late write")
    for name in "h3", "h1":
        shut_down(c, name)
    for name in REPLICAS:
        c.boot(name)
    wait_sentinel_gives_up(c, REPLICAS)
    c.wipe_redis("h1")
    c.boot("h1", programs=False)
    c.start_redis("h1")
    c.start_sentinel("h1")
    c.wait_holder("h3", patience=60)
    assert call(c, "h3", "GET", "late") == "write"


@pytest.mark.ci
def test_the_return_of_a_standby_undoes_no_edit_of_redis_conf(make_cluster):
    c = make_automatic(make_cluster, redis=AOF + DELAY)
    c.writer()
    shut_down(c, "h3")
    c.boot("h3")
    eventually(lambda: "replica-priority 100 -> 0" in c.hosts["h3"].log(), "h3 is blocked")
    file = c.hosts["h3"].dir / "redis-6379.d/redis.conf"
    edited = file.read_text() + "slowlog-max-len 777\n"
    file.write_text(edited)
    assert c.svipctl("h3", "wait-ready", "60", timeout=70).returncode == 0
    assert file.read_text() == edited
    done = c.svipctl("h1", "handover", "--to", c.address("h3"), timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
