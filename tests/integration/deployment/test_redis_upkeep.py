# SPDX-License-Identifier: BSD-2-Clause
"""Restoring a backup and upgrading Redis with auto-failover on, by the commands of doc/OPERATE.md as printed."""

import time

import pytest
from cluster import REPO
from netns import now
from outages import FailoverWatch
from resp import RespError
from servers import needs_systemd, recipes, servers

pytestmark = [pytest.mark.root, needs_systemd]


def with_backup(make_cluster, redis=""):
    """h1 has a backup with one key of two."""
    c, hosts = servers(make_cluster, redis=redis, auto_failover="on")
    hosts["h1"].sh("redis-cli set old 1; redis-cli save; cp /var/lib/redis/dump.rdb backup.rdb; redis-cli set new 1")
    return c, hosts


def keys(c):
    found = []
    for name in c.nodes:
        with c.redis(name) as r:
            found.append(sorted(r.call("KEYS", "*")))
    return found


@pytest.mark.parametrize("redis", ["", pytest.param("appendonly yes\n", marks=pytest.mark.soak)], ids=["snapshot", "append-only file"])
def test_a_restored_backup_stays(make_cluster, record, redis):
    c, hosts = with_backup(make_cluster, redis)
    writer, since = c.writer(rate=20), now()
    hosts["h1"].sh(*recipes("OPERATE.md", "Restore a backup"))
    time.sleep(4)  # auto-failover would have acted
    writer.wait_writing()
    record("outage of a writer", writer.outage(since)[0] * 1000)
    assert [[key for key in found if not key.startswith("w:")] for found in keys(c)] == [["old"]] * 3
    assert (c.holders(), c.epoch()) == ({"h1"}, 0)
    assert "paused" not in hosts["h1"].sh("svipctl status")


def test_writes_are_refused_after_a_restore_until_a_replica_has_the_backup(make_cluster, record):
    """With the recommended settings, as the manual says."""
    c, hosts = with_backup(make_cluster, "min-replicas-to-write 1\nrepl-diskless-sync yes\nrepl-diskless-sync-delay 5\n")
    restore, resume = recipes("OPERATE.md", "Restore a backup")[0].split("svipctl wait-ready")
    hosts["h1"].sh(restore)
    started = now()
    with c.redis("h1") as r:
        with pytest.raises(RespError, match="NOREPLICAS"):
            r.call("SET", "late", "1")
        assert r.call("GET", "old") == "1"
    c.writer()
    refused = now() - started
    record("writes refused after the start", refused * 1000)
    assert refused > 3 and "NOREPLICAS" in (REPO / "doc/OPERATE.md").read_text().split("## Restore a backup")[1].split("\n## ")[0]
    hosts["h1"].sh("svipctl wait-ready" + resume)
    assert (c.holders(), c.epoch()) == ({"h1"}, 0)


@pytest.mark.soak
def test_without_the_pause_the_restore_is_undone(make_cluster):
    c, hosts = with_backup(make_cluster)
    restore, = recipes("OPERATE.md", "Restore a backup")
    hosts["h1"].sh(restore.replace("svipctl auto-failover pause", ""))
    c.wait_settled(but=["h1"])
    assert keys(c) == [["new", "old"]] * 3


@pytest.mark.soak
def test_an_upgrade_of_all_hosts_costs_one_handover(make_cluster, record):
    """The restarts are real, the new version is not: these hosts share this machine's /usr."""
    c, hosts = servers(make_cluster, auto_failover="on")
    upgrade, = recipes("OPERATE.md", "Upgrade Redis")
    failovers, writer, since = c.add(FailoverWatch(c)), c.writer(), now()
    for name in ("h3", "h2", "h1"):
        hosts[name].sh(upgrade.replace("apt-get", ":"), timeout=400)
    writer.wait_writing()
    record("longest pause", writer.outage(since)[0] * 1000)
    with c.redis(c.wait_settled(but=["h1"])) as r:
        assert writer.lost(r) == 0 and c.epoch() == 1 and failovers.outage_besides(writer, since) < 2
