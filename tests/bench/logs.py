# SPDX-License-Identifier: BSD-2-Clause
"""Keeps the logs of a cluster, which would vanish with it."""

import contextlib
import shutil
import subprocess
import time


@contextlib.contextmanager
def kept(c, folder):
    """Copies the logs of all hosts into the folder when the block ends, also by an exception. Yields a function that notes an event
    in events.log with the time of day, as the other logs have it."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)

    def note(text):
        moment = time.time()
        with open(folder / "events.log", "a") as file:
            print(f"{time.strftime('%T', time.localtime(moment))}.{int(moment % 1 * 1000):03} {text}", file=file)
    try:
        yield note
    finally:
        for name, host in c.hosts.items():
            for log in host.dir.glob("*.log"):
                shutil.copy(log, folder / f"{name}-{log.name}")
            with contextlib.suppress(subprocess.TimeoutExpired):
                if c.running(name):
                    (folder / f"{name}-history.log").write_text(c.svipctl(name, "history", timeout=3).stdout)
