# SPDX-License-Identifier: BSD-2-Clause
"""The commands of "Fill a new cluster" in doc/MIGRATE.md, as printed, on Redis and on Valkey."""

import re
import time
from pathlib import Path

import pytest
from automatic import call
from cluster import Cluster
from netns import eventually
from procedures import PAGES, SAFE, begin, on_hosts, whole_again
from servers import REDIS_PASSWORD

SENTINEL_WOULD_ACT = 45  # seconds: down-after-milliseconds, three periods of INFO, and an election


@pytest.mark.ci
def test_every_command_that_fills_a_cluster_is_typed_here():
    section = PAGES["MIGRATE.md"].split("## Fill a new cluster\n")[1].split("\n## ")[0]
    commands = re.findall(r"`((?:svipctl|systemctl|\$R-cli) [^`]+)`", section)
    assert commands and [command for command in commands if f'"{command}"' not in Path(__file__).read_text()] == []


def on_old_server(c, *words):
    with Cluster.redis(c, "old") as old:
        old.call("AUTH", "another")
        return old.call(*words)


@on_hosts
def test_a_new_cluster_gets_every_write_of_a_running_server(make_cluster, product):
    c, *hosts = begin(make_cluster, product, redis=SAFE, extra=["old"])
    h1, directory = hosts[0], c.hosts["old"].dir / "redis-6379.d"
    directory.mkdir()
    (directory / "redis.conf").write_text(f"bind *\nrequirepass another\ndir {directory}\n")
    c.start_redis("old")
    eventually(lambda: on_old_server(c, "SET", "old", "1"), "the old server runs")

    for host in hosts:
        host.type("systemctl stop $R-sentinel")
    call(c, "h1", "CONFIG", "SET", "masterauth", "another")
    h1.type("$R-cli -e REPLICAOF 10.0.0.9 6379", "OK", own={"10.0.0.9": c.address("old")})
    keys = [f"meanwhile{second}" for second in range(SENTINEL_WOULD_ACT)]
    for key in keys:
        on_old_server(c, "SET", key, "1")
        time.sleep(1)
    for host in hosts:
        host.reports('next: if the master is copying another server, first finish "Fill a new cluster"')
    eventually(lambda: f" connected {on_old_server(c, 'ROLE')[1]} " in h1.type("$R-cli ROLE"), "the copy is complete")

    h1.type("$R-cli -e REPLICAOF NO ONE", "OK")
    call(c, "h1", "CONFIG", "SET", "masterauth", REDIS_PASSWORD)
    for host in hosts:
        host.type("systemctl start $R-sentinel")
    h1.type("svipctl wait-ready")
    whole_again(c, hosts, keys)
