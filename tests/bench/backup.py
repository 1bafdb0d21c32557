# SPDX-License-Identifier: BSD-2-Clause
"""Measures `svipctl backup` and `svipctl restore` beside the plain tools, on three hosts with systemd.

    run backup --megabytes 1000

The values are random, so they cannot be compressed. The two ways take turns. Needs root, an idle machine, and about five times the
size in memory and twelve times on the disk.
"""

import argparse
import os
import shlex
import statistics
from collections import defaultdict

from cluster import SENTINEL_PORT
from netns import eventually, now
from procedures import DefaultUserHost
from servers import REDIS_PASSWORD, Protected

VALUE_BYTES, BATCH = 1024, 1024  # so one batch is a megabyte
PATIENCE = 900
WAYS = {
    "backup": {
        "svipctl": "svipctl backup backup.rdb",
        "plain": "redis-cli --rdb backup.part; redis-check-rdb backup.part; mv backup.part backup.rdb",
    },
    "restore": {
        "svipctl": "svipctl restore --yes backup.rdb",
        "plain": """redis-check-rdb backup.rdb; cd /var/lib/redis; install -o redis -m 0660 ~/backup.rdb restore.part
            svipctl auto-failover pause; systemctl stop redis-server
            mv dump.rdb $(mktemp -d before-restore-XXXX); mv restore.part dump.rdb; systemctl start redis-server
            svipctl wait-ready 300; svipctl auto-failover resume""",
    },
}


def fill(c: Protected, megabytes: int) -> None:
    for name in c.nodes:  # The master must be able to save within this time.
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "SET", "mymaster", "down-after-milliseconds", 120000)
    with c.redis("h1") as master:
        master.sock.settimeout(120)
        for first in range(0, megabytes * BATCH, BATCH):
            master.call("MSET", *(word for n in range(first, first + BATCH) for word in (f"key{n}", os.urandom(VALUE_BYTES))))
            master.call("WAIT", 2, 1000)


def ask_all(c: Protected, *command: str) -> list:
    answers = []
    for name in c.nodes:
        with c.redis(name) as server:
            server.sock.settimeout(120)
            answers.append(server.call(*command))
    return answers


def measure_seconds(c: Protected, host: DefaultUserHost, commands: str) -> float:
    host.sh("svipctl wait-ready 300", timeout=PATIENCE)
    eventually(lambda: all("rdb_bgsave_in_progress:0" in info for info in ask_all(c, "INFO", "persistence")),
               "no Redis is saving", patience=PATIENCE, every=0.5)
    host.sh("sync -f /var/lib/redis", timeout=PATIENCE)
    began = now()
    host.sh(f"REDISCLI_AUTH={REDIS_PASSWORD} sh -ec {shlex.quote(commands)}", timeout=PATIENCE)
    # On the master, wait-ready needs only one replica, but a restore is finished when all have loaded the data.
    eventually(lambda: all("master_link_status:down" not in info for info in ask_all(c, "INFO", "replication")),
               "all replicas have the data", patience=PATIENCE, every=0.1)
    return now() - began


def measure(c: Protected, megabytes: int, rounds: int) -> dict[tuple[str, str], list[float]]:
    hosts = [c.add(DefaultUserHost(c, name, {}, "")) for name in c.nodes]
    master, seconds = hosts[0], defaultdict(list)
    master.sh("svipctl wait-ready 90")
    fill(c, megabytes)
    for turn in range(rounds):
        for job, ways in WAYS.items():
            for way in sorted(ways, reverse=turn % 2 == 0):
                master.sh("rm -f backup.rdb" if job == "backup" else "rm -rf /var/lib/redis/before-restore-*")
                seconds[job, way].append(measure_seconds(c, master, ways[way]))
                print(f"{job} by {way}: {seconds[job, way][-1]:.1f} s", flush=True)
                assert ask_all(c, "DBSIZE") == [megabytes * BATCH] * len(hosts)
    return seconds


def print_table(megabytes: int, seconds: dict[tuple[str, str], list[float]]) -> None:
    print(f"\n| {megabytes} MB, median | svipctl, s | plain tools, s | ratio |\n|---|---:|---:|---:|")
    for job in WAYS:
        own, plain = (statistics.median(seconds[job, way]) for way in ("svipctl", "plain"))
        print(f"| {job} | {own:.1f} | {plain:.1f} | {own / plain:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=1000, metavar="N", help="of data (1000)")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="of each command and way (3)")
    args = parser.parse_args()
    if args.megabytes < 1 or args.rounds < 1:
        parser.error("--megabytes and --rounds must be positive")
    c = Protected()
    c.settings["auto-failover"] = '"on"'
    try:
        c.up()
        seconds = measure(c, args.megabytes, args.rounds)
    finally:
        c.close()
    print_table(args.megabytes, seconds)


if __name__ == "__main__":
    main()
