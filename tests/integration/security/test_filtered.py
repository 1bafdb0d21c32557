# SPDX-License-Identifier: BSD-2-Clause
"""A cluster works under the system call filter. `soak arm64` runs this in an emulator, because each architecture has other calls.
The cluster's last check reports every call that the filter has refused."""

from pathlib import Path

import pytest
from drills import fenced, hand_over, wait_ready
from netns import eventually


@pytest.mark.root
def test_a_handover_a_crash_and_the_fence_work_with_the_filter_on(cluster):
    c = cluster
    for name in c.nodes:
        assert "Seccomp:\t2" in Path(f"/proc/{c.hosts[name].procs['svipd'].pid}/status").read_text()
        assert c.status(name)["fence"] == "nftables"
    writer = c.writer(rate=10, timeout=0.5)
    holder = hand_over(c, "h1", writer)
    for command in (["reload"], ["history"], ["--cluster", "status"]):
        done = c.svipctl(holder, *command)
        assert done.returncode == 0, done.stdout + done.stderr

    wait_ready(c, holder)
    requests = c.requested_failovers()
    c.kill_redis(holder)
    holder = c.wait_settled(but=[holder])
    writer.wait_writing()
    eventually(lambda: c.requested_failovers() > requests, "svipd has requested the failover")

    with fenced(c, holder):
        pass
    writer.wait_writing()
