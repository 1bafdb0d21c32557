# SPDX-License-Identifier: BSD-2-Clause
"""A real systemd on a host: the first process of a container that shares the host's network. Its /usr is this machine's or that
of `system`, under the files that are put into `usr`."""

import contextlib
import os
import shutil
import signal
from pathlib import Path

import netns
from netns import eventually


def cgroups():
    """Where the unified hierarchy is; None: not here."""
    return next((Path(line.split()[1]) for line in open("/proc/mounts") if line.split()[2] == "cgroup2"), None)


class Machine:
    """Fill `root` and `usr`, then start(). It has no D-Bus."""

    def __init__(self, c, name="h1", system=Path("/")):
        self.system = system
        self.c, self.name, self.host, self.dir = c, name, c.hosts[name], c.dir / f"machine-{name}"
        self.root, self.usr = self.dir / "root", self.dir / "usr"
        for directory in (self.root / "etc/systemd/system", self.root / "usr", self.root / "var/log/journal", self.usr):
            directory.mkdir(parents=True)
        for link in ("bin", "sbin", "lib", "lib64"):
            (self.root / link).symlink_to(f"usr/{link}")
        for file in ("os-release", "passwd", "group"):
            shutil.copy(system / "etc" / file, self.root / "etc")
        self.group = cgroups() / (c.prefix + name)

    def _nspawn(self):
        return ["systemd-nspawn", "-D", str(self.root), f"--overlay-ro={self.system / 'usr'}:{self.usr}:/usr"]

    def start(self, unit, *options):
        self.group.mkdir()
        start = f'echo $$ >{self.group}/cgroup.procs; exec "$@"'
        self.proc = netns.spawn(None, [
            "sh", "-c", start, "sh", *self._nspawn(), "--quiet",
            f"--network-namespace-path=/run/netns/{self.host.ns}", "--boot", "--register=no", "--keep-unit", "--console=pipe", "-M", self.group.name,
            *options, f"systemd.unit={unit}"], self.dir / "log", env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"})

    def journal(self, *args):
        return netns.run(None, "journalctl", "-q", "-o", "cat", "-D", str(self.root / "var/log/journal"), *args, check=False)

    def says(self, words):
        return words in self.journal()

    def init_pid(self):
        """The process id of its systemd, as this machine counts; None: it isn't running."""
        for procs in self.group.rglob("cgroup.procs"):
            with contextlib.suppress(OSError):
                for pid in procs.read_text().split():
                    with contextlib.suppress(OSError):
                        if f"\nNSpid:\t{pid}\t1\n" in Path(f"/proc/{pid}/status").read_text():
                            return pid
        return None

    def systemctl(self, *args):
        """Runs systemctl in the container, as root; returns (exit status, output)."""
        done = netns.run(None, "nsenter", "-t", self.init_pid(), "-a", "sh", "-c", 'systemctl "$@" 2>&1; echo " $?"', "sh", *args, timeout=60)
        text, _, rc = done.rpartition(" ")
        return int(rc), text

    def kill(self):
        (self.group / "cgroup.kill").write_text("1")
        netns.end_process(self.proc, signal.SIGKILL)
        eventually(lambda: "populated 0" in (self.group / "cgroup.events").read_text(), "all there has ended")
        for path, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(path)
