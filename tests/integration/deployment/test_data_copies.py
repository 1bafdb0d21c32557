# SPDX-License-Identifier: BSD-2-Clause
"""The procedures that stop, save or overwrite a Redis must not lose its data."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from automatic import call
from netns import eventually
from procedures import begin, fill, read_section, served
from runbook import Entry, read_copy, read_kept_keys, start_private_redis
from servers import needs_systemd
from upkeep import GUIDE, check_failover, stop_servers, stop_svipd, wait_ready

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]

ONLY_IN_MEMORY = 'save ""\n'


def take_advised_backup(heading, replica):
    """Takes the backup that a section asks for, and returns its contents."""
    assert "(#take-a-backup)" in read_section(heading)
    replica.follows("Take a backup")
    return max(replica.path("/root").glob("backup-*.rdb")).read_bytes()


def test_data_that_is_only_in_memory_survives_a_stop_of_everything(make_cluster):
    c, *hosts = begin(make_cluster, "valkey", ONLY_IN_MEMORY)
    h1, h2, h3 = hosts
    writer = c.writer(rate=20)
    stop_svipd(c, hosts)
    h1.path("/root/backup.rdb").write_bytes(take_advised_backup("Stop and start everything", h2))
    stop_servers(hosts)
    h1.type("systemctl start $R-sentinel svipd")
    with ThreadPoolExecutor() as pool:
        typing = pool.submit(h1.restores)
        eventually(lambda: typing.done() or h1.systemctl("is-active", "valkey-server")[0] == 0,
                   "Redis runs", patience=60, every=0.5)
        for host in h2, h3:
            host.sh("systemctl start $R-server $R-sentinel svipd")
        typing.result()
    wait_ready(c, hosts)
    check_failover(c, hosts, writer)


def test_a_mistaken_restore_is_undone_without_data_files_or_auto_failover(make_cluster):
    c, *hosts = begin(make_cluster, "redis", ONLY_IN_MEMORY, auto_failover="off")
    h1, h2, h3 = hosts
    call(c, "h1", "SAVE")
    h1.sh("install -m 0600 /var/lib/$R/dump.rdb backup.rdb")
    newer = fill(c, "h1", "newer")
    h1.restores()
    wait_ready(c, hosts)
    assert [call(c, name, "EXISTS", *newer) for name in c.nodes] == [0] * 3

    h1.sh("cp /var/lib/$R/before-restore-*/dump.rdb backup.rdb")
    h1.restores()
    wait_ready(c, hosts)
    h1.type("svipctl handover mymaster")
    assert served(c, *newer) != "h1"


def test_a_tool_restarts_every_redis_at_once_during_a_pause(make_cluster):
    c, *hosts = begin(make_cluster, "redis", GUIDE)
    writer = c.writer(rate=20)
    hosts[1].type("svipctl auto-failover pause")
    hosts[0].sh("systemctl stop $R-server; sleep 3")  # The tool reaches the master first.
    for host in hosts[1:]:
        host.sh("systemctl --no-block restart $R-server")
    for host in hosts:
        host.sh("systemctl start $R-server")
    hosts[1].type("svipctl wait-ready 300 && svipctl auto-failover resume")
    wait_ready(c, hosts)
    assert (served(c), c.epoch()) == ("h1", 0)
    check_failover(c, hosts, writer)


@pytest.mark.parametrize("product, file", [("redis", "dump.rdb"), ("valkey", "6379.rdb")])
def test_a_copy_keeps_a_snapshot_that_redis_has_not_loaded(make_cluster, product, file):
    """After `appendonly yes` in redis.conf, Redis starts empty beside its snapshot."""
    c, *hosts = begin(make_cluster, product, f"dbfilename {file}\n")
    h1 = hosts[0]
    keys = fill(c, "h1", "key")
    stop_svipd(c, hosts)
    stop_servers(hosts)
    h1.sh("echo appendonly yes >>/etc/$R/$R.conf; systemctl start $R-server")
    assert not call(c, "h1", "EXISTS", *keys)
    call(c, "h1", "SET", "since-the-start", "1")

    copy = Entry("No Redis is a master").keep_copy(h1)
    assert "since-the-start" in read_kept_keys(h1, copy)
    h1.sh(f"grep -q since-the-start {copy}/{file}")
    options = "--appendonly no --dbfilename dump.rdb~"
    Entry("Keep a copy of the data").quote(options)
    start_private_redis(h1, copy, options.replace("dump.rdb", file))
    assert set(read_copy(h1, copy)) >= set(keys)
