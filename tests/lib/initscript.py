# SPDX-License-Identifier: BSD-2-Clause
"""The LSB init script on a host of a cluster."""

import contextlib
import os
import shlex
import signal
import subprocess
from pathlib import Path

from cluster import REPO, program

ETC = Path(program("svipd")).parent / "etc"


class Init:
    """The built script on h1, with its own /etc/default/svipd."""

    def __init__(self, c):
        self.c, self.host, self.dir = c, c.hosts["h1"], c.dir / "init"
        self.dir.mkdir()
        self.pidfile = self.host.dir / "svipd.pid"
        self.default(END=str(REPO / "etc" / "stop-or-leave"))

    def default(self, **more):
        values = {"DAEMON": program("svipd"), "CTL": program("svipctl"), "CONFIG": str(self.host.dir / "svipd.conf"),
                  "PIDFILE": str(self.pidfile), "DAEMON_ARGS": f"-s {self.host.socket}", **more}
        self.values = getattr(self, "values", {}) | values
        (self.dir / "svipd").write_text("".join(f"{k}={shlex.quote(str(v))}\n" for k, v in self.values.items()))

    def __call__(self, *args):
        done = subprocess.run(["ip", "netns", "exec", self.host.ns, "sh", "-c",
                               f"mount --bind {self.dir} /etc/default && exec \"$@\"", "sh", ETC / "svipd", *args],
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, timeout=60)
        self.said = done.stdout
        return done.returncode

    def pid(self):
        return int(self.pidfile.read_text())

    def kill(self):
        """close() of the cluster."""
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, ValueError):
            os.kill(self.pid(), signal.SIGKILL)
