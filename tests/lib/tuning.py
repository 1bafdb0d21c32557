# SPDX-License-Identifier: BSD-2-Clause
"""Runs `svipctl tune` on a host of a cluster in namespaces. Each host gets an /etc of its own, and
sees no systemd, so that the command cannot change this machine."""

import json
import os
import pty
import select
import shlex
import subprocess
from pathlib import Path

from cluster import Cluster, program
from netns import eventually


def own_etc(c: Cluster, name: str) -> Path:
    """The directory that receives all that is written to /etc on that host."""
    return c.dir / f"etc-{name}"


def isolate(c: Cluster, name: str, script: str) -> list[str]:
    """The command line that runs a script there. `ip netns exec` gives it its own mounts."""
    upper, work = own_etc(c, name), c.dir / f"etc-work-{name}"
    for directory in upper, work:
        directory.mkdir(exist_ok=True)
    mounts = (f"mount -t overlay -o lowerdir=/etc,upperdir={upper},workdir={work} overlay /etc\n"
              "[ ! -d /run/systemd ] || mount -t tmpfs none /run/systemd\n")
    return ["ip", "netns", "exec", c.hosts[name].ns, "bash", "-ec", mounts + script]


def format_tune(c: Cluster, name: str, *args: str) -> str:
    """Without svipd, the command is given the host's configuration, which is written if needed."""
    host = c.hosts[name]
    if not (host.dir / "svipd.conf").exists():
        c.write_config(name)
    file = [] if c.running(name) else ["-f", str(host.dir / "svipd.conf")]
    return shlex.join([program("svipctl"), "-s", host.socket, "tune", *file, *args])


def run_tune(c: Cluster, name: str, *args: str, before: str = "") -> subprocess.CompletedProcess:
    """`before` is the text in front of the command: other commands, or one that starts it."""
    return subprocess.run(isolate(c, name, before + format_tune(c, name, *args)), text=True,
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=120)


def tune(c: Cluster, name: str, *args: str, before: str = "") -> dict:
    """Returns the result in JSON. Without --dry-run, the changes are made."""
    consent = [] if "--dry-run" in args else ["--yes"]
    done = run_tune(c, name, "-j", *consent, *args, before=before)
    assert done.returncode in (0, 3) and not done.stderr, done
    result = json.loads(done.stdout)
    assert result["tuned"] == (done.returncode == 0), done
    return result


def list_changed(result: dict) -> set[str]:
    return {change["setting"] for change in result["changes"]}


def list_left(result: dict) -> dict[str | None, str]:
    return {row["setting"]: row["detail"] for row in result["left"]}


def answer_prompt(c: Cluster, name: str, answer, *args: str) -> tuple[int, str]:
    """Calls answer() at the prompt, and types the result. Returns the status and the output."""
    keyboard, terminal = pty.openpty()
    shown = b""

    def read():
        nonlocal shown
        while select.select([keyboard], [], [], 0)[0]:
            shown += os.read(keyboard, 4096)
        return shown.decode()
    with subprocess.Popen(isolate(c, name, "exec " + format_tune(c, name, *args)), stdin=terminal,
                          stdout=terminal, stderr=terminal) as process:
        try:
            eventually(lambda: read().endswith("[y/N] "), read, patience=60)
            os.write(keyboard, answer().encode() + b"\n")
            eventually(lambda: read() and process.poll() is not None, read, patience=60)
            return process.returncode, read()
        finally:
            process.kill()
            os.close(keyboard)
            os.close(terminal)


def start_servers(make_cluster, **options):
    c = make_cluster(start=False, probe=False, **options)
    c.start(svipd=False)
    return c


def conf(c, name, port=6379) -> Path:
    return c.hosts[name].dir / f"redis-{port}.d/redis.conf"


def append(path, text):
    path.write_text(path.read_text() + text)


def call(c, name, *words, port=6379):
    with c.redis(name, port) as redis:
        return redis.call(*words)


def get(c, name, *settings, port=6379):
    return {key: call(c, name, "CONFIG", "GET", key, port=port)[1] for key in settings}


def restart(c, name):
    c.kill_redis(name)
    c.start_redis(name)
    wait_loaded(c, name)


def wait_loaded(c: Cluster, name: str, port: int = 6379) -> None:
    eventually(lambda: "\nloading:0" in call(c, name, "INFO", "persistence", port=port), "Redis has loaded")
