# SPDX-License-Identifier: BSD-2-Clause
"""Runs `svipctl setup` on a host of a cluster, from a script or at a terminal."""

import fcntl
import os
import pty
import re
import select
import shlex
import shutil
import subprocess
import termios
from collections.abc import Callable
from pathlib import Path

from cluster import SENTINEL_PORT, Cluster, program
from netns import eventually
from resp import pairs

VIP = "10.77.0.50"
UID = 777
PROMPT = r"Password of [^\r\n]*: "


class Setup:
    """The commands see a user svipd only if `has_user` is set, whatever this machine has."""

    def __init__(self, c: Cluster, host: str = "h1", has_user: bool = True) -> None:
        self.c, self.host, self.runs = c, host, 0
        self.sentinel = "10.77.0.11:26379"
        for name, line in ("passwd", f"x:{UID}:{UID}::/:/bin/false"), ("group", f"x:{UID}:"):
            others = re.sub("^svipd:.*\n", "", Path("/etc", name).read_text(), flags=re.M)
            (c.dir / name).write_text(others + f"svipd:{line}\n" * has_user)
        self.choose_new_directory()

    def choose_new_directory(self) -> None:
        """Two levels of it do not exist yet."""
        self.runs += 1
        self.dir = self.c.dir / f"setup {self.runs}" / "svipd"

    def wrap(self, script: str) -> list[str]:
        """`ip netns exec` gives the script its own mounts."""
        mounts = "".join(f"mount --bind {self.c.dir}/{name} /etc/{name} || exit 9\n"
                         for name in ("passwd", "group"))
        return ["ip", "netns", "exec", self.c.hosts[self.host].ns, "bash", "-c", mounts + script]

    def format_command(self, *args: object) -> str:
        vip = [] if "--vip" in args else ["--vip", VIP]
        words = [program("svipctl"), "setup", "--sentinel", self.sentinel, "--dir", self.dir]
        return shlex.join(map(str, [*words, *vip, *args]))

    def run_script(self, script: str) -> subprocess.CompletedProcess:
        return subprocess.run(self.wrap(script), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=120)

    def run(self, *args: object) -> subprocess.CompletedProcess:
        return self.run_script(self.format_command(*args))

    def type_answers(self, answers: list[str], *args: object) -> subprocess.CompletedProcess:
        """Types an answer at each prompt. None may be shown, no part of one may be left for the
        shell, and the echo must return."""
        keyboard, terminal = pty.openpty()
        shown = b""

        def count_prompts() -> int:
            nonlocal shown
            while select.select([keyboard], [], [], 0)[0]:
                shown += os.read(keyboard, 4096)
            return len(re.findall(PROMPT, shown.decode()))
        argv = self.wrap(f"exec setsid -c {self.format_command(*args)}")
        with subprocess.Popen(argv, stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as process:
            try:
                for n, answer in enumerate(answers):
                    eventually(lambda: count_prompts() > n, lambda: f"a prompt after {shown}")
                    os.write(keyboard, answer.encode())
                out, errors = process.communicate(timeout=60)
                assert count_prompts() == len(answers), shown
                assert not any(fcntl.ioctl(terminal, termios.FIONREAD, bytes(4))), "input is left"
                assert termios.tcgetattr(terminal)[3] & termios.ECHO
            finally:
                process.kill()
                os.close(keyboard)
                os.close(terminal)
        for secret in filter(None, (answer[:-1] for answer in answers)):
            assert secret not in shown.decode() + out + errors
        return subprocess.CompletedProcess(argv, process.returncode, out, errors)

    def locate_copy(self, address: str) -> Path:
        """Returns where paste_copy_step() keeps that host's directory."""
        return self.c.dir / address / self.dir.name

    def paste_copy_step(self, done: subprocess.CompletedProcess) -> subprocess.CompletedProcess:
        """Runs the commands that setup has printed, and returns the status of the last that has
        failed. Here, ssh runs its command with the other host's directory mounted, and reaches
        only the cluster's nodes."""
        commands = re.findall("^svipctl config export.*", done.stdout, re.M)
        assert commands, done
        return self.run_script(f"""
            PATH={shlex.quote(str(Path(program("svipctl")).parent))}:$PATH status=0
            ssh() {{
                case $1 in {"|".join(map(self.c.address, self.c.nodes))}) ;; *) return 255 ;; esac
                mkdir -p {self.c.dir}/$1
                unshare -m sh -c 'mount --bind "$0" "$1" && eval "$2"' \\
                    {self.c.dir}/$1 {shlex.quote(str(self.dir.parent))} "${{*:2}}"
            }}\n""" + "".join(f"{command} || status=$?\n" for command in commands) + "exit $status")

    def paste_advice(self, done: subprocess.CompletedProcess) -> None:
        """Runs the commands among setup's warnings. Each must succeed."""
        commands = re.sub("^svipctl: .*", "", done.stderr, flags=re.M)
        assert commands.strip(), done
        pasted = self.run_script(f"set -e\n{commands}")
        assert pasted.returncode == 0, pasted

    def check_as_service(self) -> subprocess.CompletedProcess:
        """Runs `svipd -t` as the user svipd, who gets a copy of the program within reach."""
        svipd = shutil.copy(program("svipd"), self.c.dir)
        return self.run_script(shlex.join(map(str, [
            "setpriv", "--reuid", UID, "--regid", UID, "--clear-groups", svipd, "-t", "-f",
            self.dir / "svipd.conf"])))

    def read_files(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.dir.iterdir() if path.is_file()}

    def assert_accepted(self, done: subprocess.CompletedProcess) -> dict[str, str]:
        """`svipd -t` must accept the files, which are returned. The next run starts afresh."""
        assert done.returncode == 0, done
        test = [program("svipd"), "-t", "-f", str(self.dir / "svipd.conf")]
        tested = self.run_script(shlex.join(test))
        assert tested.returncode == 0, tested
        files = self.read_files()
        self.choose_new_directory()
        return files

    def assert_refused(self, done: subprocess.CompletedProcess, words: str,
                       status: int = 1) -> None:
        """There must be one error, and not even a directory."""
        assert (done.returncode, done.stdout) == (status, ""), done
        assert words in done.stderr and len(done.stderr.strip().splitlines()) == 1, done
        assert not self.dir.parent.exists()


def wait_for_run_ids(c: Cluster) -> None:
    """Waits until the first Sentinel has read the INFO of each master, as setup requires."""
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        eventually(lambda: all(pairs(m)["runid"] for m in sentinel.call("SENTINEL", "MASTERS")),
                   "Sentinel knows the masters' run ids", patience=30)


def start_servers(make_cluster: Callable[..., Cluster], has_user: bool = True,
                  **options: object) -> tuple[Cluster, Setup]:
    c = make_cluster(start=False, probe=False, down_after=30000, **options)
    c.start(svipd=False)
    wait_for_run_ids(c)
    return c, Setup(c, has_user=has_user)


def set_user(c: Cluster, port: int, *rules: str) -> None:
    """Sentinel's connections to Redis stay logged in."""
    for name in c.nodes:
        with c.redis(name, port) as server:
            server.call("ACL", "SETUSER", *rules)


def list_settings(conf: str) -> list[str]:
    """Returns the lines of a svipd.conf without comments, and with single spaces."""
    lines = (" ".join(line.partition("#")[0].split()) for line in conf.splitlines())
    return [line for line in lines if line]
