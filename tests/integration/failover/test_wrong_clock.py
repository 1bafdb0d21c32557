# SPDX-License-Identifier: BSD-2-Clause
"""A replica whose clock is far ahead would expire the master's keys after its promotion."""

import signal
import struct

import pytest
from automatic import call, causes, make_automatic
from netns import eventually
from preload import preload

SESSIONS = 100
HOURS_8 = 8 * 3600_000


def set_clock(file, ahead_ms):
    with open(file, "r+b") as mapped:
        mapped.write(struct.pack("=q", ahead_ms))


@pytest.mark.ci
def test_a_restart_of_the_master_keeps_the_sessions(make_cluster, tmp_path_factory):
    c = make_automatic(make_cluster)
    file = c.hosts["h2"].dir / "shift"
    file.write_bytes(struct.pack("=q", HOURS_8))
    c.kill_redis("h2")
    with preload(tmp_path_factory, "clockshift")(CLOCKSHIFT=file):
        c.start_redis("h2")
    c.wait_replicas("h1")
    call(c, "h2", "CONFIG", "SET", "replica-priority", 50)
    with c.redis("h1") as r:
        for number in range(SESSIONS):
            r.call("SET", f"session{number}", "x", "EX", 1440)
        assert r.call("WAIT", 2, 10000) == 2
    eventually(lambda: all("replica-clock" in causes(c, n) for n in c.nodes), c.describe, patience=60)

    c.end("h1", "redis-6379", signal.SIGTERM)
    assert c.wait_settled(but=["h1"]) == "h3"
    assert len(call(c, "h3", "KEYS", "session*")) == SESSIONS

    eventually(lambda: "replica-clock" in causes(c, "h3"), c.describe, patience=60)
    set_clock(file, 0)
    eventually(lambda: "replica-clock" not in causes(c, "h3"), c.describe, patience=60)
