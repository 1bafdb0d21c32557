# SPDX-License-Identifier: BSD-2-Clause
"""Some sections of INFO grow without limit. That may cost svipd a fact, but never the VIP or the data."""
import json

import pytest
from automatic import call, info, make_automatic, wait_streaming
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


@pytest.mark.parametrize("section, fill", [pytest.param("keyspace", fill_keyspace, marks=pytest.mark.ci), ("errorstats", fill_errorstats)])
def test_a_master_with_a_large_info_is_replaced_after_a_crash(make_cluster, section, fill):
    c = make_automatic(make_cluster, redis=f"databases {DATABASES + 1}\n")
    fill(c)
    if len(call(c, "h1", "INFO", section)) <= LIMIT:
        assert section == "errorstats"
        pytest.skip("this server limits the number of error codes")
    wait_streaming(c)
    for node in c.nodes:
        ready = c.svipctl(node, "wait-ready", timeout=90)
        assert ready.returncode == 0, ready.stdout + ready.stderr
    files = json.loads(c.svipctl("h1", "-j", "check").stdout)
    assert files["redis_without_file"] == [] and len(files["redis_files"] + files["redis6_files"]) == 1
    databases = {name for name in info(c, "h1") if name.startswith("db")}

    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    eventually(lambda: "trigger=redis-down" in c.hosts["h1"].log(), "svipd has requested the failover")
    assert databases <= set(info(c, new))
    assert not any("exceeds svipd" in c.hosts[node].log() for node in c.nodes)
