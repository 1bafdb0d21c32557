# SPDX-License-Identifier: BSD-2-Clause
"""The clusters on which "What happens when" of doc/FAILOVER.md is played. This file sets them up, and measures
nothing."""

import errno
import subprocess
from typing import NamedTuple

import scenes
from cluster import SENTINEL_PORT, Cluster
from servers import Server
from ways import Svipd

DISK_MB = 16


class Kind(NamedTuple):
    title: str
    redis: str  # lines of redis.conf
    down_after: int = 30000
    failover_timeout: int = 180000
    svipd: dict[str, str] = {}


# Those settings of doc/OPERATE.md that are not the defaults, and that matter to one cluster with few writes.
RECOMMENDED = Kind(
    "hosts with the recommended settings",
    "appendonly yes\nmin-replicas-to-write 1\nreplica-ignore-disk-write-errors yes\n" + scenes.NO_MEMCHECK,
    failover_timeout=10000, svipd={"fence": '"nftables"'})
KINDS = {"table": Kind("the table's hosts", "appendonly yes\n"),
         "typical": Kind("hosts with only snapshots", "repl-diskless-sync no\n", down_after=5000),
         "recommended": RECOMMENDED}


class Hosts(Svipd):
    """`setting` is a line of svipd.conf or redis.conf, Sentinel's timeout, or empty. `redis` has further lines of
    redis.conf."""

    def __init__(self, kind: str, setting: str, redis: str) -> None:
        hosts = KINDS[kind]
        self.redis_conf, self.svipd_conf, down_after = hosts.redis + redis, dict(hosts.svipd), hosts.down_after
        if setting.startswith("down-after-milliseconds "):
            down_after = int(setting.split()[1])
        elif " = " in setting:
            key, value = setting.split(" = ")
            self.svipd_conf[key] = f'"{value}"'
        elif setting:
            self.redis_conf += setting + "\n"
        super().__init__(redis=self.redis_conf, keys=self.svipd_conf, hurry=False)
        self.down_after, self.failover_timeout = down_after, hosts.failover_timeout

    def collect_logs(self) -> None:
        """Brings the logs in the hosts' directories up to date."""


class Booted(Hosts):
    """Each host has a real systemd, with svipd's units and Debian's for Redis and Sentinel."""

    def __init__(self, kind: str, setting: str, redis: str) -> None:
        super().__init__(kind, setting, redis)
        self.servers: dict[str, Server] = {}

    def start(self) -> None:
        self.up()
        for name in self.nodes:
            server = self.servers[name] = self.add(Server(self, name, self.svipd_conf, self.redis_conf))
            server.off_seconds = self.down_after / 1000 + scenes.AWAY
        self.wait_replicas("h1", 60)
        self.wait_sentinels()
        for name in self.nodes:
            with self.redis(name, SENTINEL_PORT) as sentinel:
                sentinel.call("SENTINEL", "SET", self.instances[0].name, "down-after-milliseconds", self.down_after,
                              "failover-timeout", self.failover_timeout)

    def boot(self, name: str, programs: bool = False) -> None:
        """systemd starts the programs."""
        Cluster.boot(self, name, programs=False)

    def running(self, name: str, key: str = "svipd") -> bool:
        return name in self.servers and self.hosts[name].on

    def collect_logs(self) -> None:
        for name, server in self.servers.items():
            for log, unit in (("svipd", "svipd"), ("sentinel", "redis-sentinel"), ("redis-6379", "redis-server")):
                (self.hosts[name].dir / f"{log}.log").write_text(server.journal("-o", "short-precise", "-u", unit))


class Tuned(Booted):
    """Plain `svipctl tune` has run on each host, so the units have the recommended settings, too."""

    def start(self) -> None:
        super().start()
        for server in self.servers.values():
            server.sh("svipctl wait-ready 90; svipctl tune --yes")


class SmallDisk(Hosts):
    """All files of h1 but its logs are on a file system that can be filled."""

    def start(self) -> None:
        disk = self.hosts["h1"].dir
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MB}m,mode=755", "none", disk], check=True)
        for log in ("svipd.log", "sentinel.log", "redis-6379.log"):
            (self.dir / log).touch()
            (disk / log).symlink_to(self.dir / log)
        super().start()

    def fill_disk(self) -> None:
        try:
            (self.hosts["h1"].dir / "filler").write_bytes(bytes(DISK_MB << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise

    def ailments(self) -> list[str]:
        """A replica that cannot write its files aborts, as the manual says."""
        return [text for text in super().ailments() if not text.startswith("redis-6379 on h1 ")]

    def close(self) -> None:
        if self.hosts["h1"].dir.is_mount():
            subprocess.run(["umount", "-l", self.hosts["h1"].dir], check=False)
        super().close()
