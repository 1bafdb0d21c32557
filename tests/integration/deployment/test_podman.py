# SPDX-License-Identifier: BSD-2-Clause
"""A Redis in a real container, behind the port that Podman publishes for it. What else can be translated, and how: test_nat.py."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

import netns
import pytest
from cluster import Cluster, server
from handovers import handover
from nat import SOON, TICK, wait_fenced
from netns import eventually, now, within
from restarts import lease_end
from vips import VIP

pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off,
              pytest.mark.skipif(not (shutil.which("podman") and shutil.which("crun")), reason="podman and crun aren't installed")]

# The container's own cgroups and network namespace must be found, and none of it be left behind on this machine.
RUN = """
while umount /sys/fs/cgroup 2>/dev/null; do :; done
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /run/netns
mkdir -p /var/lib/cni && mount -t tmpfs none /var/lib/cni
exec podman --root $1/root --runroot $1/run --tmpdir $1/tmp --network-config-dir $1/net --storage-driver vfs --runtime crun \
    run --cgroups=disabled --ulimit nofile=1024:1024 --ulimit nproc=1024:1024 --log-driver=k8s-file \
    --pidfile $1/pid --conmon-pidfile $1/conmon -p 6379:6379 -v $2:$2 --rootfs $1/image /server $3
"""


class Podman(Cluster):
    """The Redis of h1 is in a container."""

    def _spawn(self, host, key, argv, **kw):
        if host.name != "h1" or not key.startswith("redis"):
            super()._spawn(host, key, argv, **kw)
            return
        self.place = host.dir / "podman"
        image(self.place / "image")
        (self.place / "net").mkdir()
        host.procs[key] = netns.spawn(host.ns, ["unshare", "-m", "--propagation", "slave", "sh", "-c", RUN, "sh", str(self.place),
                                                str(host.dir), argv[1]], host.dir / "podman.log")
        try:
            eventually(lambda: self.redis("h1").call("PING") == "PONG" or host.procs[key].poll() is not None, "it runs", patience=30)
        except AssertionError:
            pytest.skip(f"podman can't run a container here: {host.log('podman')[-500:]}")

    def close(self):
        for name in ("pid", "conmon"):
            with contextlib.suppress(OSError, ValueError, AttributeError):
                os.kill(int((self.place / name).read_text()), signal.SIGKILL)
        super().close()


def image(root):
    """The machine's own Redis and its libraries."""
    program = shutil.which(server("server"))
    libraries = re.findall(r"(/\S+) \(", subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout)
    for path in libraries:
        to = root / path[1:]
        to.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, to)
    shutil.copy(program, root / "server")
    for name in ("tmp", "etc", "proc", "sys", "dev"):
        Path(root, name).mkdir(exist_ok=True)


def test_its_clients_leave_with_the_address_and_lose_nothing(make_cluster, record):
    c = make_cluster(kind=Podman)
    wait_fenced(c, "h1")
    writer, idle = c.writer(), c.subscriber()
    c.wait_sentinels(patience=60)
    asked = now()
    status, answer = handover(c, "h1")
    assert (status, answer["ok"]) == (0, True), answer
    new = c.wait_settled(but=["h1"])
    within(SOON, idle.ended, "who is subscribed hears of it")
    writer.wait_writing()
    record("outage of a writer", writer.outage(asked)[0] * 1000)
    with c.redis(new) as r:
        assert writer.lost(r) == 0


def test_it_doesnt_serve_on_when_svipd_is_dead(make_cluster):
    c = make_cluster(kind=Podman)
    wait_fenced(c, "h1")
    writer = c.writer()
    c.isolate("h1", keep=["client"])
    c.end("h1", "svipd", signal.SIGKILL)
    end = lease_end(c, "h1")
    time.sleep(end + 1.5 - now())
    last = max(asked for _, asked, _ in writer.acks())
    assert end - 0.5 < last < end + TICK, f"{(last - end) * 1000:.0f} ms after the lease's end; {VIP} is nobody's here"
