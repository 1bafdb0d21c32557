# SPDX-License-Identifier: BSD-2-Clause
"""Some sections of INFO grow without limit. That may cost svipd a fact, but never the VIP or the data.

With many databases, Redis 8 needs about 0.1 s for the plain INFO that Sentinel sends. Sentinel repeats that in each tick until it has a
reply, so on a busy machine Redis stalls for seconds. The test therefore repeats its own queries after a timeout.
"""
import json
import re

import pytest
from automatic import call, make_automatic, wait_streaming
from netns import eventually
from resp import RespError

LIMIT = 256 * 1024
DATABASES = 10000


def fill_keyspace(c):
    call(c, "h1", "EVAL", "for db = 1, ARGV[1] do redis.call('SELECT', db) redis.call('SET', 'k', 1) end", 0, DATABASES)


def fill_errorstats(c):
    """A script that puts an id into the code of its errors."""
    for node in c.nodes:
        with c.redis(node) as r:
            for i in range(7000):
                with pytest.raises(RespError):
                    r.call("EVAL", "return {err = ARGV[1] .. ' failed'}", 0, f"ORDER{i:024}")


def read_section(c, node, section):
    return eventually(lambda: call(c, node, "INFO", section), f"Redis on {node} answers")


def list_databases(c, node):
    return set(re.findall(r"^db\d+", read_section(c, node, "keyspace"), re.M))


def read_checked_files(c):
    """Returns the files that `check` has found, and the servers that name none; or None if Redis has not answered."""
    reply = json.loads(c.svipctl("h1", "-j", "check").stdout)
    files, without_file = reply["redis_files"] + reply["redis6_files"], reply["redis_without_file"]
    return (files, without_file) if files or without_file else None


@pytest.mark.parametrize("section, fill", [pytest.param("keyspace", fill_keyspace, marks=pytest.mark.ci), ("errorstats", fill_errorstats)])
def test_a_master_with_a_large_info_is_replaced_after_a_crash(make_cluster, section, fill):
    c = make_automatic(make_cluster, redis=f"databases {DATABASES + 1}\n")
    fill(c)
    if len(read_section(c, "h1", section)) <= LIMIT:
        assert section == "errorstats"
        pytest.skip("this server limits the number of error codes")
    eventually(lambda: wait_streaming(c) is None, "all Redis answer")
    for node in c.nodes:
        ready = c.svipctl(node, "wait-ready", timeout=90)
        assert ready.returncode == 0, ready.stdout + ready.stderr
    files, without_file = eventually(lambda: read_checked_files(c), "Redis on h1 answers the check")
    assert without_file == [] and len(files) == 1
    databases = list_databases(c, "h1")

    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    eventually(lambda: "trigger=redis-down" in c.hosts["h1"].log(), "svipd has requested the failover")
    assert databases <= list_databases(c, new)
    assert not any("exceeds svipd" in c.hosts[node].log() for node in c.nodes)
