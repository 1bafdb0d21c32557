# SPDX-License-Identifier: BSD-2-Clause
"""The systemd unit as it is built, in a real systemd without D-Bus: what it grants, how it restarts, what becomes of a start that fails."""

import re
import shutil
import socket
import time
from pathlib import Path

import pytest
from clouds import Hetzner
from cluster import REPO, Instance, program
from machine import Machine, cgroups
from netns import eventually, inside
from routed import Subnets

# svipd on the master's host starts late or stays away, and the master must stay there.
pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off,
              pytest.mark.skipif(not shutil.which("systemd-nspawn") or not cgroups(), reason="needs systemd-nspawn and cgroup2")]

VIP = "10.77.0.50"
UID = 777
CAPABILITIES = "--capability=CAP_NET_ADMIN,CAP_NET_RAW"
SCRIPT = """#!/bin/sh
echo "$# $1" >/var/tmp/moved
echo "$1" >/etc/moved
"""


def with_svipd(c, *options, more=""):
    """The unit on h1, in place of the svipd that other tests start there."""
    m = Machine(c)
    unit = (Path(program("svipd")).parent / "etc/svipd.service").read_text()
    prefix = re.search("ExecStart=(.*)/sbin/svipd", unit)[1].removeprefix("/usr/")
    for name, source in (("sbin/svipd", program("svipd")), ("bin/svipctl", program("svipctl")),
                         ("libexec/svipd/stop-or-leave", REPO / "etc/stop-or-leave")):
        (m.usr / prefix / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, m.usr / prefix / name)
    for file, line in (("passwd", f"svipd:x:{UID}:{UID}::/:/usr/sbin/nologin\n"), ("group", f"svipd:x:{UID}:\n")):
        text = re.sub("^svipd:.*\n", "", (m.root / "etc" / file).read_text(), flags=re.M)
        (m.root / "etc" / file).write_text(text + line)
    (m.root / "etc/systemd/system/svipd.service").write_text(unit)
    shutil.copy(Path(program("svipd")).parent / "etc/svipd-stop.service", m.root / "etc/systemd/system")
    (m.root / "var/tmp").mkdir()
    (m.root / "var/tmp").chmod(0o1777)
    etc = m.root / "etc/svipd"
    etc.mkdir()
    (etc / "key").touch(mode=0o600)
    (etc / "key").write_text((c.dir / "key").read_text())
    (etc / "moved.sh").write_text(SCRIPT)
    (etc / "moved.sh").chmod(0o755)
    (etc / "svipd.conf").write_text(c.config(key_file='"/etc/svipd/key"', user=None, group=None) + more)
    for path in (etc, etc / "key"):
        shutil.chown(path, UID, UID)
    run = m.dir / "run"
    run.mkdir()
    m.host.socket = str(run / "svipd.sock")
    m.start("svipd.service", f"--bind={run}:/run/svipd", *options)
    return c.add(m)


@pytest.fixture
def others(make_cluster):
    c = make_cluster(start=False, lease=8.0)
    c.start(svipd=False)
    for name in ("h2", "h3"):
        c.start_svipd(name)
    return c


@pytest.mark.ci
def test_it_runs_with_what_a_container_gets_and_restarts_unnoticed(others):
    c = others
    m = with_svipd(c, CAPABILITIES, "--drop-capability=CAP_SYS_NICE,CAP_SYS_RESOURCE", more='notify-master = "/etc/svipd/moved.sh master"\n')
    c.wait_holder("h1", patience=30)
    eventually(lambda: m.says("self-test: scheduling degraded"), "it says what it lacks", every=0.2)
    eventually(lambda: m.says("[Service]: ReadWritePaths=/etc"), "the log has the remedy for a script", every=0.2)
    assert (m.root / "var/tmp/moved").read_text() == "1 master\n", "scripts write where others read"
    for order in (["restart"], ["kill", "-s", "KILL"], ["try-restart"]):
        pid = m.systemctl("show", "-p", "MainPID", "svipd")[1]
        assert m.systemctl(*order, "svipd")[0] == 0
        eventually(lambda: m.systemctl("show", "-p", "MainPID", "svipd")[1] not in (pid, "MainPID=0\n"), "another process")
        eventually(lambda: (c.instance("h1") or {}).get("holding"), c.describe)
    conf = m.root / "etc/svipd/svipd.conf"
    assert m.systemctl("reload", "svipd")[0] == 0
    conf.write_text(conf.read_text() + "nonsense = 1\n")
    assert m.systemctl("reload", "svipd")[0] == 1
    conf.write_text(conf.read_text().replace("nonsense = 1\n", "port = 8387\n"))  # valid, but needs a restart
    assert m.systemctl("reload", "svipd")[0] == 1
    conf.write_text(conf.read_text().replace("port = 8387\n", ""))
    assert len(c.observer.holds(VIP)) == 1, "nobody has noticed"
    assert m.systemctl("stop", "svipd")[0] == 0 and c.holders() == set()
    assert m.systemctl("start", "svipd")[0] == 0
    c.wait_holder("h1")


@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
def test_a_supplied_mover_works_in_the_sandbox(make_cluster):
    c = make_cluster(kind=Subnets, start=False, probe=False, lease=8.0, instances=[Instance(vips=("10.99.0.50",))])
    c.start(svipd=False)
    api = Hetzner(c)
    try:
        shutil.chown(api.file, UID)
        for name in ("h2", "h3"):
            c.start_svipd(name)
        program_, *_ = command = api.command()
        m = with_svipd(c, CAPABILITIES, "--bind-ro=/etc/alternatives",  # for awk
                       f"--bind-ro={program_}:/etc/svipd/mover", f"--bind-ro={api.file}:/etc/svipd/token",
                       more='mover = "/etc/svipd/mover %s /etc/svipd/token"\n' % " ".join(command[1:-1]))
        eventually(lambda: c.routed_to() == "h1", m.journal, patience=60)
    finally:
        api.close()


def test_a_start_that_can_not_work_is_tried_ever_more_seldom(others):
    c = others
    m = with_svipd(c, CAPABILITIES, more="nonsense = 1\n")
    conf = m.root / "etc/svipd/svipd.conf"
    eventually(lambda: m.says("nonsense: unknown key"), "it says why", every=0.2)
    time.sleep(4)
    assert m.journal().count("nonsense: unknown key") <= 4
    # Not while the next try begins.
    eventually(lambda: "failed to start" in m.systemctl("status", "svipd")[1], "the status says so", every=0.2)
    conf.write_text(conf.read_text().replace("nonsense = 1\n", ""))
    c.wait_holder("h1")


def test_a_start_that_fails_behind_the_filter_of_system_calls_backs_off_too(others):
    c = others
    with inside(c.hosts["h1"].ns):
        intruder = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with intruder:
        intruder.bind(("0.0.0.0", 8386))
        m = with_svipd(c, CAPABILITIES)
        eventually(lambda: m.says("in use"), m.journal, every=0.2)
        eventually(lambda: "failed to start" in m.systemctl("status", "svipd")[1], "it waits before the next start", every=0.2)
    c.wait_holder("h1", patience=60)


def test_without_the_capabilities_it_is_not_even_tried(others):
    m = with_svipd(others, "--drop-capability=CAP_NET_ADMIN")
    eventually(lambda: m.says("asserts failed"), "it says so", every=0.2)
    time.sleep(1)
    assert m.journal().count("asserts failed") == 1
    assert "AssertCapability=CAP_NET_ADMIN was not met" in m.systemctl("status", "svipd")[1]
