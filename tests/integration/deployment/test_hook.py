# SPDX-License-Identifier: BSD-2-Clause
"""Sentinel's client-reconfig-script under the distribution's own hardened unit, in a real systemd that shares a host's network, with
the drop-in that doc/MIGRATE.md tells."""

import grp
import re
import shutil
from pathlib import Path

import pytest
from cluster import REPO, program
from machine import Machine, cgroups
from netns import eventually

UNIT = Path("/usr/lib/systemd/system/redis-sentinel.service")
DROP_IN = re.search(r"```\n(\[Service\]\n.*?)```", (REPO / "doc" / "MIGRATE.md").read_text(), re.S)[1]
GROUP = "games"  # stands for svipd's; one that this host has and Sentinel's user isn't in
HOOK = "sentinel client-reconfig-script mymaster /usr/libexec/svipd/client-reconfig\n"


# svipd on the master's host starts late or stays away, and the master must stay there.
pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off,
              pytest.mark.skipif(not shutil.which("systemd-nspawn") or not UNIT.exists() or not cgroups(),
                                 reason="needs systemd-nspawn, redis-sentinel and cgroup2")]


def with_sentinel(c, drop_in):
    """Sentinel's unit on h1, and svipctl beside it."""
    m = Machine(c)
    for directory in (m.root / "etc/redis", m.root / "etc/systemd/system/redis-sentinel.service.d", m.root / "var/lib/redis", m.usr / "bin",
                      m.usr / "libexec/svipd"):
        directory.mkdir(parents=True)
    shutil.copy(program("svipctl"), m.usr / "bin")
    (m.usr / "libexec/svipd/client-reconfig").symlink_to("/usr/bin/svipctl")
    with open(m.root / "etc/group", "a") as groups:
        groups.write(f"svipd:x:{grp.getgrnam(GROUP).gr_gid}:\n")
    (m.root / "etc/systemd/system/redis-sentinel.service.d/svipd.conf").write_text(drop_in)
    conf = m.root / "etc/redis/sentinel.conf"
    conf.write_text(re.sub("^dir .*", "dir /var/lib/redis", (m.host.dir / "sentinel.d/sentinel.conf").read_text(), flags=re.M) + HOOK)
    for path in (conf, conf.parent, m.root / "var/lib/redis"):
        shutil.chown(path, "redis", "redis")
    m.start("redis-sentinel.service", f"--bind={m.host.dir}:/run/svipd")
    return m


def heard(c):
    return "client-reconfig: querying the Sentinels" in c.hosts["h1"].log()


@pytest.fixture
def boot(make_cluster):
    def start(drop_in):
        c = make_cluster(settings={"group": f'"{GROUP}"'})
        c.end("h1", "sentinel")
        return c, c.add(with_sentinel(c, drop_in))
    return start


def test_svipctl_is_sentinels_hook_with_the_drop_in_that_is_told(boot):
    c, machine = boot(DROP_IN)
    c.wait_sentinels()
    c.sentinel_failover(via="h2")
    c.wait_settled(but=["h1"])
    eventually(lambda: heard(c), "the hook has reached svipd")
    assert not machine.says("-script-error")


def test_without_the_group_the_hook_does_not_reach_svipd(boot):
    c, machine = boot(re.sub("Supplementary.*\n", "", DROP_IN))
    c.wait_sentinels()
    c.sentinel_failover(via="h2")
    c.wait_settled(but=["h1"])
    eventually(lambda: machine.says("-script-error /usr/libexec/svipd/client-reconfig 0 2"), "the hook has failed", every=0.5)
    assert not heard(c)


def test_without_the_path_sentinel_does_not_even_start(boot):
    c, machine = boot(re.sub("ExecPaths.*\n", "", DROP_IN))
    eventually(lambda: machine.says("Client reconfiguration script seems non existing or non executable"), "it says why", every=0.5)
    assert c.sentinel_view("h1") is None
