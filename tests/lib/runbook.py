# SPDX-License-Identifier: BSD-2-Clause
"""What the tests of doc/RUNBOOK.md share: its entries, its copies of the data, and Redis 6.2."""

import re
import shutil
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from automatic import info
from cluster import Cluster
from netns import eventually
from procedures import DefaultUserHost, Host, read_section
from servers import built, write

WITHOUT_SAVE = {"save=yes": "save=no"}
REPLICAOF = "$R-cli -e REPLICAOF 10.0.0.12 6379 && $R-cli -e CONFIG REWRITE"
WITHOUT_PAUSE = {"svipctl auto-failover pause": "", "svipctl auto-failover resume": ""}


class Entry:
    """An entry of the runbook. A test fails if it takes a step that this entry does not print."""

    def __init__(self, heading: str) -> None:
        self.heading = heading

    def quote(self, words: str) -> None:
        """Names an instruction in prose that the test carries out in its own way."""
        assert words in read_section(self.heading), f'"{self.heading}" does not say: {words}'

    def type(self, host: Host, command: str, **options: Any) -> str:
        self.quote(f"`{command}`")
        return host.type(command, **options)

    def keep_copy(self, host: Host, **options: Any) -> str:
        """Returns the directory of the copy."""
        self.quote("(#keep-a-copy-of-the-data)")
        return keep_copy(host, **options)

    def keep_copies(self, hosts: Sequence[Host], master: Host) -> dict[Host, str]:
        """Keeps a copy on those of these hosts that are no connected replicas of the master."""
        self.quote("unless its `ROLE` shows the chosen master's address and `connected`")
        connected = f"slave {master.c.address(master.name)} 6379 connected "
        return {host: self.keep_copy(host) for host in hosts
                if not host.type("$R-cli ROLE", status="0|1").startswith(connected)}

    def read_last_move(self, host: Host) -> tuple[str, str]:
        """The hosts in the columns FROM and TO of the last row that has an address under TO."""
        rows = re.findall(r"\d\d:\d\d:\d\d (\S+) (10\.\S+)", self.type(host, "svipctl history"))
        return host.c.host_of(rows[-1][0]), host.c.host_of(rows[-1][1])


def keep_copy(host: Host, **options: Any) -> str:
    """Follows "Keep a copy of the data", and returns the directory of the copy."""
    said = host.follows("Keep a copy of the data", **options)
    return re.search(r"the copy is in (\S+) exit", said)[1]


def start_private_redis(host: Host, copy: str, options: str = "") -> None:
    log = host.path(f"{copy}/log")
    log.unlink(missing_ok=True)
    own = {"COPY": copy, "--daemonize yes": f"--daemonize yes {options}"}
    host.follows("Rescue writes from a former master", own=own)
    eventually(lambda: "eady to accept connections" in log.read_text(),
               "the private Redis has loaded the copy")


def copy_for_rescue(host: Host) -> str:
    """Step 2 of "Rescue writes from a former master"."""
    copy = Entry("Rescue writes from a former master").keep_copy(host)
    start_private_redis(host, copy)
    return copy


def read_copy(host: Host, copy: str) -> list[str]:
    """Returns the keys, and stops the private Redis."""
    own = {"$copy": copy}
    keys = host.type("env -u REDISCLI_AUTH $R-cli -s $copy/socket --scan", own=own).split()[:-2]
    host.type("env -u REDISCLI_AUTH $R-cli -s $copy/socket SHUTDOWN NOSAVE", own=own)
    return keys


def read_kept_keys(host: Host, copy: str) -> set[str]:
    """Reads a copy as "Keep a copy of the data" describes."""
    start_private_redis(host, copy)
    return set(read_copy(host, copy))


def export_copy(host: Host, copy: str) -> Path:
    """Returns the file with which "Keep a copy of the data" restores a whole copy."""
    start_private_redis(host, copy)
    host.type("env -u REDISCLI_AUTH $R-cli -s $copy/socket --rdb $copy/backup.rdb",
              own={"$copy": copy})
    read_copy(host, copy)
    return host.path(f"{copy}/backup.rdb")


def bring_back(c: Cluster, hosts: Sequence[Host], off: Host, master: Host,
               slowly: bool = False) -> set[str]:
    """Returns the keys in the copy. A slow operator gives Redis the time to copy a master."""
    entry = Entry("Bring back a host that was off")
    own = {"10.0.0.11": c.address(off.name), "10.0.0.12": c.address(master.name)}
    others = [host for host in hosts if host is not off]
    for host in others:
        entry.type(host, "ip route replace blackhole 10.0.0.11", own=own)
    off.switch_on()
    time.sleep(15 if slowly else 0)
    copy = entry.keep_copy(off)
    off.follows("Point the Sentinels at the master", own=own)
    entry.type(off, REPLICAOF, own=own)
    for host in others:
        entry.type(host, "ip route del blackhole 10.0.0.11", own=own)
    return read_kept_keys(off, copy)


def restore(master: Host, file: Path) -> None:
    shutil.copy(file, master.path("/root/backup.rdb"))
    master.restores()


def wait_for_files(host: Host) -> None:
    """Waits until Redis has written its append-only file, which it does after a full copy."""
    def is_idle() -> bool:
        facts = info(host.c, host.name)
        return facts["aof_rewrite_in_progress"] == facts["aof_rewrite_scheduled"] == "0"
    eventually(is_idle, f"no rewrite is running on {host.name}", every=0.2)


def append_zeros(host: Host, after: bytes = b"") -> None:
    """Damages the append-only file of a host that is off. A file system leaves such zeros if it
    has recorded the file's new size, but not yet its data."""
    files = (host.root / f"var/lib/{host.product}").rglob("appendonly*aof")
    aof = max(files, key=lambda file: file.stat().st_mtime)
    aof.write_bytes(aof.read_bytes() + after + bytes(1000))


class Redis62Host(DefaultUserHost):
    """Redis 6.2 under Debian's units. That build cannot tell systemd when it is ready."""

    build = "redis-6.2"

    def _install_redis(self, owner: tuple[int, int], redis: str = "", sentinel: str = "") -> None:
        super()._install_redis(owner, redis, sentinel)
        conf = self.root / "etc/redis/sentinel.conf"  # Sentinel 6.2 connects from this address.
        conf.write_text(conf.read_text().replace("bind *", "bind 0.0.0.0"))
        (self.usr / "bin").mkdir(exist_ok=True)
        for program in built(f"servers/{self.build}/bin").glob("redis-*"):
            shutil.copy(program, self.usr / "bin")
        for unit in "redis-server", "redis-sentinel":
            write(self.root / f"etc/systemd/system/{unit}.service.d/ready.conf",
                  "[Service]\nType=exec\nPIDFile=\nExecStartPost=+/bin/sleep 1\n")
