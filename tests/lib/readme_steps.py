# SPDX-License-Identifier: BSD-2-Clause
"""Installs the package and sets up hosts by pasting the steps of the README into a terminal."""

import os
import pty
import re
import select
import shlex
import shutil
import subprocess
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import REPO, Cluster
from netns import eventually
from prose import unwrap_prose
from resp import Resp
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, Server, add_missing_libraries, built, write

SSH = '#!/bin/sh\nhost=$1; shift; echo "$* <input" >"/root/$host.command"; cat >"/root/$host.input"\n'  # the test delivers these
PASSWORDS = {"Redis": REDIS_PASSWORD, "Sentinel": SENTINEL_PASSWORD}


def here(text):
    return text.replace("10.0.0.", "10.77.0.")


def at_a_terminal(host, block, *prompts, passwords=PASSWORDS, status=0, login="", confirmations=0):
    """Pastes a block into an interactive bash, and types each password once its prompt is there. The terminal must not
    show them. `login` is an ssh command that starts that bash. After the passwords, it answers so many
    questions with yes. Returns what the terminal has shown."""
    ours, its = pty.openpty()
    shown = b""

    def shows(pattern):
        nonlocal shown
        while select.select([ours], [], [], 0)[0]:
            shown += os.read(ours, 4096)
        return re.search(pattern.encode(), shown[seen:])

    def waits_for(pattern):
        return eventually(lambda: shows(pattern), lambda: f"{pattern} in: {shown.decode()}", patience=300, every=0.1)
    bash = "env -u R TERM=xterm PS1='ready> ' bash --norc -i"
    command = f"exec setsid -wc {login} {shlex.quote(bash) if login else bash}"
    with subprocess.Popen(host.shell(command), stdin=its, stdout=its, stderr=its) as process:
        try:
            seen = 0
            seen += waits_for("ready> ").end()
            os.write(ours, f"\033[200~{block.strip()}\necho status $?\033[201~\n".encode())  # as terminals paste
            for what in prompts:
                seen += waits_for(f"(?<!')Password of {what}.*: ").end()
                os.write(ours, passwords[what].encode() + b"\n")
            for _ in range(confirmations):
                seen += waits_for(r"\[y/N\] ").end()
                os.write(ours, b"y\n")
            assert int(waits_for(r"status (\d+)\s")[1]) == status, shown.decode()
            assert not any(password and password.encode() in shown for password in passwords.values()), shown
            os.write(ours, b"exit\n")
            process.wait(30)
            return shown.decode()
        finally:
            process.kill()
            os.close(ours)
            os.close(its)


def read_setup() -> str:
    """Returns the README's section on the set-up, with the addresses of the test hosts."""
    readme = unwrap_prose((REPO / "README.md").read_text())
    return here(readme.split("## Set up three hosts\n")[1].split("\n## ")[0])


def read_steps() -> list[str]:
    """Returns the commands of the seven steps: install, setup, copy, tune, start, wait, handover."""
    steps = re.split(r"^\d\. ", read_setup().split("\n### ")[0], flags=re.M)[1:]
    return ["\n".join(textwrap.dedent(block).strip() for block in re.findall("```sh\n(.*?)```", step, re.S))
            for step in steps]


def read_sudo_commands() -> list[str]:
    """Returns the commands that replace step 3 under "With sudo"."""
    return re.findall("run `(.*?)`", read_setup().split("### With sudo")[1])


class Application:
    """Writes at a master's own address, or at a VIP, over one connection. Any error or timeout is a failure."""

    def __init__(self, c, name, vip=None):
        self.link = Resp(vip or c.address(name), 6379, ns=c.hosts["client"].ns, timeout=10)
        self.link.call("AUTH", REDIS_PASSWORD)
        self.requests = 0

    def write_while(self, action, *args):
        with self.link, ThreadPoolExecutor(1) as pool:
            running = pool.submit(action, *args)
            while not running.done():
                self.requests += 1
                assert self.link.call("INCR", "requests") == self.requests
                time.sleep(0.05)
            return running.result()


def install_package(hosts: dict[str, Server], package: str | os.PathLike) -> None:
    """Step 1. `package` is a file, or a pattern in the build directory."""
    for host in hosts.values():
        shutil.copy(built(package) if isinstance(package, str) else package, host.path("/root"))
        at_a_terminal(host, read_steps()[0])
        host.sh("cd /usr/share/doc/svipd; ls alerts.yml grafana.json svip.lua RUNBOOK.md /etc/needrestart/conf.d/svipd.conf")


def copy_to_others(c: Cluster, hosts: dict[str, Server], step: str) -> None:
    """Pastes a step on h1, and delivers what it sends with ssh to h2 and h3."""
    first = hosts["h1"]
    write(first.path("/usr/local/bin/ssh"), SSH, mode=0o755)
    at_a_terminal(first, step)
    for name in ("h2", "h3"):
        shutil.copy(first.path(f"/root/{c.address(name)}.input"), hosts[name].path("/root/input"))
        hosts[name].sh(first.path(f"/root/{c.address(name)}.command").read_text())


def allow_ssh(c: Cluster, hosts: dict[str, Server], user: str) -> None:
    """Lets that user on h1 log in to every host with a key. The hosts need an sshd."""
    def run_as_user(host: Server, script: str) -> str:
        return host.sh(f"runuser -l {user} -c {shlex.quote(script)}")
    first = hosts["h1"]
    key = run_as_user(first, "mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519;"
                             "cat .ssh/*.pub")
    for name, host in hosts.items():
        run_as_user(host, f"mkdir -p .ssh; echo {key.strip()} >.ssh/authorized_keys")
        known = host.path("/etc/ssh/ssh_host_ed25519_key.pub").read_text().strip()
        run_as_user(first, f"echo {c.address(name)} {known} >>.ssh/known_hosts")
        eventually(lambda: "inside" in run_as_user(first, f"ssh {c.address(name)} echo inside || :"),
                   f"{user} can log in on {name}", patience=60, every=0.5)


def set_up_first_host(hosts: dict[str, Server], passwords: dict[str, str] = PASSWORDS) -> str:
    """Step 2, on h1. Returns what the terminal has shown."""
    prompts = [server for server in ("Sentinel", "Redis") if server in passwords]
    return at_a_terminal(hosts["h1"], read_steps()[1], *prompts, passwords=passwords)


def copy_and_start(c: Cluster, hosts: dict[str, Server], tune: bool = False) -> None:
    """Copies the files, and starts svipd."""
    copy, tuning, start = read_steps()[2:5]
    copy_to_others(c, hosts, copy)
    for host in reversed(hosts.values()) if tune else ():
        at_a_terminal(host, tuning, confirmations=1)
    for host in hosts.values():
        at_a_terminal(host, start)


def follow_the_readme(c, hosts, package, passwords=PASSWORDS, tune=False):
    """Steps 1 to 6, of which step 4 is optional; returns the command for a handover.
    `package` is as for install_package()."""
    wait, handover = read_steps()[5:]
    install_package(hosts, package)
    set_up_first_host(hosts, passwords)
    copy_and_start(c, hosts, tune)
    at_a_terminal(hosts["h1"], wait)
    return handover


def package_for(system, directory):
    """This release's package, with the libraries that another Debian lacks in place of its dependencies."""
    package = built("deb/svipd_*.deb")
    subprocess.run(["dpkg-deb", "-R", package, directory / "unpacked"], check=True)
    subprocess.run(["sed", "-i", "/^Depends:/d", directory / "unpacked/DEBIAN/control"], check=True)
    add_missing_libraries(system, directory / "unpacked/usr")
    subprocess.run(["dpkg-deb", "-Znone", "-b", directory / "unpacked", directory / package.name], check=True)
    return directory / package.name
