# SPDX-License-Identifier: BSD-2-Clause
"""What svipd says after the disk of a real Redis was full: of the append-only file, and of redis.conf."""

import json
import subprocess
from contextlib import suppress

import pytest
from automatic import call, causes, info
from cluster import server
from netns import eventually
from resp import RespError

pytestmark = [pytest.mark.root, pytest.mark.redis7]


@pytest.fixture
def c(make_cluster):
    """The replica on h3 has its directory on a small file system."""
    c = make_cluster(redis="appendonly yes\nreplica-ignore-disk-write-errors yes\n")
    directory = c.hosts["h3"].dir / "redis-6379.d"
    c.kill_redis("h3")
    conf = (directory / "redis.conf").read_text()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "none", directory], check=True)
    try:
        (directory / "redis.conf").write_text(conf)
        c.start_redis("h3")
        c.wait_replicas("h1")
        eventually(lambda: info(c, "h3")["aof_rewrite_in_progress"] == "0", "the first file is written")
        yield c
    finally:
        subprocess.run(["umount", "-l", directory], check=True)


def has_valid_files(c):
    files = list((c.hosts["h3"].dir / "redis-6379.d/appendonlydir").glob("*.incr.aof"))
    assert files
    return all(subprocess.run([server("check-aof"), file]).returncode == 0 for file in files)


def make_hole(c):
    junk = c.hosts["h3"].dir / "redis-6379.d/junk"
    call(c, "h1", "SET", "small", "1")
    eventually(lambda: call(c, "h3", "EXISTS", "small"), "the file has a page that is partly used")
    with suppress(OSError):
        junk.write_bytes(bytes(1 << 20))
    call(c, "h1", "SET", "large", "x" * 5000)
    eventually(lambda: "aof-write-error" in causes(c, "h3"), "svipd has seen the error", patience=30, every=0.2)
    junk.unlink()
    eventually(lambda: info(c, "h3")["aof_last_write_status"] == "ok", "the error has ended")


def rewrite(c):
    call(c, "h3", "BGREWRITEAOF")


def resynchronise(c):
    """Through the disk, where Valkey 9 keeps the master's snapshot as its base file, and counts no rewrite."""
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync", "no")
    with c.redis("h3") as r:
        for command in "MULTI", "REPLICAOF NO ONE", f"REPLICAOF {c.address('h1')} 6379", "EXEC":
            r.call(*command.split())


@pytest.mark.ci("rewrite")
@pytest.mark.parametrize("repair", [rewrite, resynchronise])
def test_the_warning_outlasts_the_error_and_ends_with_the_hole(c, repair):
    make_hole(c)
    call(c, "h3", "SAVE")
    assert c.svipctl("h3", "wait-ready", "30", timeout=40).returncode == 0
    assert not has_valid_files(c)
    assert ["aof-write-error" in causes(c, name) for name in c.nodes] == [False, False, True]
    repair(c)
    eventually(lambda: "aof-write-error" not in causes(c, "h3"), "the warning has ended", patience=30, every=0.2)
    assert has_valid_files(c)


def check_doubts_redis_conf(c):
    rows = json.loads(c.svipctl("h3", "-j", "check", timeout=40).stdout)["checks"]
    return any(row["name"] == "config-rewrite" for row in rows)


@pytest.mark.ci
def test_check_warns_of_redis_conf_until_an_operator_has_rewritten_it(c):
    junk = c.hosts["h3"].dir / "redis-6379.d/junk"
    call(c, "h3", "CONFIG", "SET", "replica-priority", "10")
    assert c.svipctl("h3", "wait-ready", "30", timeout=40).returncode == 0
    assert c.svipctl("h1", "handover", "mymaster", timeout=40).returncode == 0
    c.wait_holder("h3")
    assert c.svipctl("h3", "wait-ready", "30", timeout=40).returncode == 0
    call(c, "h3", "CONFIG", "REWRITE")
    with suppress(OSError):
        junk.write_bytes(bytes(1 << 20))
    assert c.svipctl("h3", "handover", "mymaster", timeout=40).returncode == 0
    eventually(lambda: check_doubts_redis_conf(c), "svipd's CONFIG REWRITE has failed")
    with pytest.raises(RespError):
        call(c, "h3", "CONFIG", "REWRITE")
    assert check_doubts_redis_conf(c)
    call(c, "h3", "CONFIG", "RESETSTAT")
    assert check_doubts_redis_conf(c)
    junk.unlink()
    call(c, "h3", "CONFIG", "REWRITE")
    assert not check_doubts_redis_conf(c)
