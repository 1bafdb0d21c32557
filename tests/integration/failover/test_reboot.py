# SPDX-License-Identifier: BSD-2-Clause
"""Rolling reboots of three hosts with a real systemd, the distribution's units for Redis and Sentinel, and all default timings."""

import os
import pwd
import re
import shutil
import subprocess
import threading
import time
from pathlib import Path

import pytest
from cluster import REPO, program
from machine import Machine, cgroups
from netns import now, wait_until
from outages import FailoverWatch

UNITS = ("redis-server.service", "redis-sentinel.service", "svipd.service")
UID = 777
GAP_MAX = 2.0  # without the time that Sentinel takes. The default lease: none may have to run out

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not shutil.which("systemd-nspawn") or not cgroups() or not Path("/lib/systemd/system", UNITS[1]).exists(),
                       reason="needs systemd-nspawn, cgroup2, and Debian's units for Redis"),
]

# Stands in for ssh: runs its last argument on the host. 255 means that the host is unreachable.
SSH = """#!/bin/sh
for word; do host=$command; command=$word; done
read -r pid <"%s/$host.pid" && [ -d "/proc/$pid" ] || exit 255
exec nsenter -t "$pid" -a env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root sh -c "$command"
"""


def write(path, text, uid=0, gid=0, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    for each in (path, path.parent):
        os.chown(each, uid, gid)


class Server(Machine):
    """A host with Redis, Sentinel and svipd. When it has shut down, its link goes down and it boots again."""

    def __init__(self, c, name, settings):
        super().__init__(c, name)
        self.c, self.name, self.boots, self.ended = c, name, 0, threading.Event()
        self._install_redis()
        self._install_svipd(settings)
        write(self.root / "etc/systemd/system/test.target", f"[Unit]\nWants=basic.target {' '.join(UNITS)}\n")
        (self.root / "root").mkdir()
        self._boot()
        self.thread = threading.Thread(target=self._supervise, daemon=True)
        self.thread.start()

    def _install_redis(self):
        user, master = pwd.getpwnam("redis"), self.c.address("h1")
        common = "bind *\nprotected-mode no\ndir /var/lib/redis\n"
        for path, text in (("etc/redis/redis.conf", common + (f"replicaof {master} 6379\n" if self.name != "h1" else "")),
                           ("etc/redis/sentinel.conf", common + f"sentinel monitor mymaster {master} 6379 2\n"),
                           ("var/lib/redis/.keep", "")):
            write(self.root / path, text, user.pw_uid, user.pw_gid)

    def _install_svipd(self, settings):
        unit = (Path(program("svipd")).parent / "etc/svipd.service").read_text()
        prefix = self.usr / re.search("ExecStart=/usr/(.*)sbin/svipd", unit)[1]
        for name, source in (("sbin/svipd", program("svipd")), ("sbin/svipctl", program("svipctl")),
                             ("libexec/svipd/stop-or-leave", REPO / "etc/stop-or-leave")):
            (prefix / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, prefix / name)
        for file, line in (("passwd", f"svipd:x:{UID}:{UID}::/:/usr/sbin/nologin\n"), ("group", f"svipd:x:{UID}:\n")):
            path = self.root / "etc" / file
            path.write_text(re.sub("^svipd:.*\n", "", path.read_text(), flags=re.M) + line)
        write(self.root / "etc/systemd/system/svipd.service", unit)
        write(self.root / "etc/svipd/key", self.c.key + "\n", UID, UID, 0o600)
        text = self.c.config(key_file='"/etc/svipd/key"', user=None, group=None, lease=None, log_level=None, **settings)
        write(self.root / "etc/svipd/svipd.conf", text, UID, UID)

    def _boot(self):
        self.start("test.target", "--capability=CAP_NET_ADMIN,CAP_NET_RAW")
        pid = wait_until(self.init_pid, 30, f"systemd runs on {self.name}", every=0.1)
        wait_until(lambda: self.systemctl("is-active", "basic.target")[0] == 0, 30, "an sshd would be started", every=0.2)
        (self.c.dir / f"{self.name}.pid").write_text(pid + "\n")
        self.host.socket = f"/proc/{pid}/root/run/svipd/svipd.sock"
        self.boots += 1

    def _supervise(self):
        while not self.ended.wait(0.1):
            if self.proc.poll() is not None:
                (self.c.dir / f"{self.name}.pid").unlink()
                self.c.power_off(self.name)
                Machine.kill(self)
                time.sleep(3)
                self.c.boot(self.name, programs=False)
                self._boot()

    def kill(self):
        self.ended.set()
        self.thread.join(60)
        print(f"--- {self.name}\n" + self.journal("-o", "short-precise", "-n", "120", "-u", "svipd"))
        super().kill()


def servers(make_cluster, **settings):
    c = make_cluster(start=False)
    hosts = {name: c.add(Server(c, name, settings)) for name in c.nodes}
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "90", timeout=110)
        assert done.returncode == 0, done.stdout + done.stderr
    return c, hosts


def check_writes(c, writer, since, failovers, record):
    writer.wait_writing()
    gap = failovers.outage_besides(writer, since)
    record("longest gap between two writes", writer.outage(since)[0] * 1000)
    record("of it, besides Sentinel's failover", gap * 1000)
    with c.redis(c.wait_settled()) as r:
        assert writer.lost(r) == 0
    assert gap < GAP_MAX


@pytest.mark.soak
@pytest.mark.skipif(not shutil.which("ansible-playbook"), reason="needs Ansible")
def test_the_play_of_the_manual_loses_nothing(make_cluster, record):
    c, hosts = servers(make_cluster)
    play = re.search(r"## Rolling reboots.*?```yaml\n(.*?)```", (REPO / "doc/DEPLOY.md").read_text(), re.S)[1]
    work = c.dir / "ansible"
    write(work / "play.yml", play)
    write(work / "ssh", SSH % c.dir, mode=0o755)
    write(work / "hosts", "[redis]\n" + "".join(f"{n} ansible_user=root ansible_python_interpreter=/usr/bin/python3\n" for n in c.nodes))
    write(work / "ansible.cfg", f"[defaults]\nlocal_tmp = {work}/tmp\n[ssh_connection]\nssh_executable = {work}/ssh\nssh_args =\n"
                                "pipelining = true\ntransfer_method = piped\n")
    failovers, writer, since = c.add(FailoverWatch(c)), c.writer(), now()
    done = subprocess.run(["ansible-playbook", "-i", "hosts", "play.yml"], cwd=work, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=900, env={**os.environ, "LC_ALL": "C.UTF-8", "ANSIBLE_HOME": str(work)})
    assert done.returncode == 0, done.stdout + done.stderr
    assert all(host.boots > 1 for host in hosts.values()) and c.epoch() >= 1
    check_writes(c, writer, since, failovers, record)


def test_three_holders_in_a_row_are_rebooted_without_any_care(make_cluster, record):
    """Each is shut down 3 s after the previous one came back: only handover-on-stop and the unit's ordering protect the clients."""
    c, hosts = servers(make_cluster, handover_on_stop="on")
    failovers, writer, since = c.add(FailoverWatch(c)), c.writer(), now()
    for _ in range(3):
        name = c.wait_settled()
        host, boots = hosts[name], hosts[name].boots
        host.systemctl("--no-block", "reboot")
        wait_until(lambda: host.boots > boots and c.status(name), 150, f"{name} is back", every=0.3)
        assert c.holders() != {name}
        time.sleep(3)
    assert c.epoch() >= 3
    check_writes(c, writer, since, failovers, record)
