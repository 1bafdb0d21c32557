# SPDX-License-Identifier: BSD-2-Clause
"""The office answers people; the holder keeps the address. Each goes on without the other as long as it can."""

import contextlib
import os
import re
import signal
import sys
import time
from pathlib import Path

import pytest
from netns import eventually, run

VIP = "10.77.0.50"


def offices(c, name):
    """The office's processes of a host: its parent, and the one that answers."""
    holder = c.hosts[name].procs["svipd"].pid
    parent = int(run(None, "pgrep", "-P", str(holder), "-x", "svipd-office"))
    return parent, [int(p) for p in run(None, "pgrep", "-P", str(parent), check=False).split()]


@pytest.fixture
def c(make_cluster):
    c = make_cluster(hosts=2, sentinels=["h1"], lease=3.0)
    c.wait_holder("h1")
    c.wait_peers()
    return c


@pytest.mark.ci
def test_an_office_that_dies_is_followed_by_another_and_the_address_stays(c):
    for _ in range(3):
        parent, (office,) = offices(c, "h1")
        os.kill(office, signal.SIGKILL)
        eventually(lambda: offices(c, "h1")[1] not in ([], [office]), c.describe)  # noqa: B023
        eventually(lambda: c.status("h1")["instances"][0]["holding"], c.describe)
        assert offices(c, "h1")[0] == parent
    assert "control process died and was restarted" in c.hosts["h1"].log()
    assert c.observer.moves(VIP) == ["h1"]


def test_an_office_that_hangs_holds_nothing_up(c):
    _, (office,) = offices(c, "h1")
    os.kill(office, signal.SIGSTOP)
    time.sleep(3 * c.lease)
    assert c.holders() == {"h1"} and c.observer.moves(VIP) == ["h1"]
    assert c.peer("h2", "h1")["state"] == "alive"
    os.kill(office, signal.SIGCONT)
    eventually(lambda: c.status("h1")["instances"][0]["holding"], c.describe)


def children(pid):
    return [int(p) for p in run(None, "pgrep", "-P", str(pid), "-x", "svipd-office", check=False).split()]


def proc_status(pid):
    return dict(line.split(":\t", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines() if ":\t" in line)


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("both", [False, True], ids=["parent", "both"])
def test_the_control_process_comes_back_when_its_parent_is_killed(c, both):
    h1 = c.hosts["h1"]
    main = h1.procs["svipd"].pid
    for _ in range(2):
        parent, others = offices(c, "h1")
        if both:
            with contextlib.suppress(ProcessLookupError):
                os.kill(others[0], signal.SIGKILL)
        os.kill(parent, signal.SIGKILL)
        eventually(lambda: children(main) not in ([], [parent]), h1.log)  # noqa: B023
        eventually(lambda: c.status("h1")["instances"][0]["holding"], c.describe)
    assert "control process is gone" in h1.log()

    # It has none of the main process's privileges or descriptors.
    parent, others = offices(c, "h1")
    for pid in (parent, others[0]):
        status = proc_status(pid)
        assert int(status["CapPrm"], 16) == 0 and status["Seccomp"] == proc_status(main)["Seccomp"]
        assert os.sched_getscheduler(pid) == os.SCHED_OTHER
    assert len(os.listdir(f"/proc/{parent}/fd")) == 5

    # It asks peers, answers them, and stores files.
    for name in c.nodes:
        assert c.svipctl(name, "config", "diff").returncode == 0
    new = c.dir / "new.conf"
    new.write_text(c.config(lease="4s"))
    done = c.svipctl("h1", "config", "apply", str(new), timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    assert c.observer.moves(VIP) == ["h1"]
    assert c.stop_svipd("h1") == 0
    eventually(lambda: not os.path.exists(f"/proc/{parent}"), "it exits with the main process")


@pytest.mark.parametrize("victim", ["control", "parent"])
def test_a_control_process_that_keeps_dying_is_restarted_less_and_less_often(c, victim):
    h1 = c.hosts["h1"]
    above = offices(c, "h1")[0] if victim == "control" else h1.procs["svipd"].pid
    killed, end = set(), time.monotonic() + 5
    while time.monotonic() < end:
        for pid in set(children(above)) - killed:
            os.kill(pid, signal.SIGKILL)
            killed.add(pid)
        time.sleep(0.05)
    assert 2 <= len(killed) <= 6  # after 0.2, 0.6, 1.4, 3.0 s
    eventually(lambda: set(children(above)) - killed, h1.log)
    eventually(lambda: c.status("h1")["instances"][0]["holding"], c.describe)
    assert len(re.findall("control process (died|is gone)", h1.log())) <= 2
    assert c.observer.moves(VIP) == ["h1"]


CONNECT = """
import socket, sys
for _ in range(5):
    try:
        with socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=2) as s:
            s.sendall(bytes(512))
            while s.recv(512):
                pass
    except ConnectionError:
        pass
"""


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("source", ["client", "h2"])
def test_unauthenticated_connections_are_handled_without_the_main_process(c, source):
    """While the main process is stopped, a request to it would block for longer than the client waits."""
    listening = run(c.hosts["h1"].ns, "ss", "-Htlnp")
    port = re.search(r':(\d+) .*"svipd-office"', listening)[1]
    # The control process makes requests of its own, every few seconds: try again if one is in the way.
    for left in (2, 1, 0):
        c.status("h1")
        c.signal("h1", signal.SIGSTOP)
        try:
            run(c.hosts[source].ns, sys.executable, "-c", CONNECT, c.address("h1"), port)
            break
        except RuntimeError:
            if left == 0:
                raise
        finally:
            c.signal("h1", signal.SIGCONT)
    assert sum(c.status("h1")["channel"]["refused"].values()) >= 4


@pytest.mark.auto_failover_off
def test_a_holder_that_is_stopped_is_no_mystery(c):
    c.signal("h1", signal.SIGSTOP)
    said = c.svipctl("h1", "status", timeout=20)
    c.signal("h1", signal.SIGCONT)
    assert said.returncode != 0 and "does not answer" in said.stdout + said.stderr
    eventually(lambda: c.status("h1")["ok"], c.describe)


def test_the_office_ends_with_the_holder(c):
    parent, (office,) = offices(c, "h1")
    c.end("h1", "svipd", signal.SIGKILL)
    eventually(lambda: not any(os.path.exists(f"/proc/{p}") for p in (parent, office)), "they have ended")
