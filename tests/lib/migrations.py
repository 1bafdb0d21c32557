# SPDX-License-Identifier: BSD-2-Clause
"""What the tests of doc/MIGRATE.md and doc/DEPLOY.md do before and after a procedure, on the hosts
of debians()."""

import re
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import SENTINEL_PORT, Cluster, Instance
from netns import eventually
from observer import Writer
from procedures import CONF
from readme_steps import copy_and_start, set_up_first_host
from servers import REDIS_PASSWORD, Debian, built, debians, recipes, write

Hosts = dict[str, Debian]


def install_everywhere(hosts: Hosts) -> Path:
    """Installs the package on all hosts at once, and returns its file."""
    package = built("deb/svipd_*.deb")
    for host in hosts.values():
        shutil.copy(package, host.path("/root/svipd.deb"))
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: host.sh("dpkg -i svipd.deb", timeout=300), hosts.values()))
    return package


def start_two_masters(make_cluster: Callable, other_vip: str) -> tuple[Cluster, Hosts]:
    """Like debians(), with a second master, "other", on h2."""
    c, hosts = debians(make_cluster, instances=[Instance(), Instance("other", 6380, (other_vip,))])
    for name, host in hosts.items():
        write(host.path("/etc/redis/redis-other.conf"),
              "port 6380\nbind * -::*\ndir /var/lib/redis\ndbfilename other.rdb\n"
              f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n"
              + f"replicaof {c.address('h2')} 6380\n" * (name != "h2"))
        host.sh("chown -R redis: /etc/redis; systemctl enable --now redis-server@other")
    for name in hosts:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "MONITOR", "other", c.address("h2"), 6380, 2)
            s.call("SENTINEL", "SET", "other", "auth-pass", REDIS_PASSWORD)
    return c, hosts


def start_svipd(hosts: Hosts, edit: Callable[[str], str]) -> None:
    """Starts svipd with the cluster's configuration, as `edit` returns it."""
    for host in hosts.values():
        host.configure_svipd()
        host.path(CONF).write_text(edit(host.path(CONF).read_text()))
        host.sh("chown svipd: /etc/svipd/*; service svipd start")


def wait_output(host: Debian, command: str, pattern: str) -> None:
    """Repeats a command until it prints a match, whatever its exit status."""
    def run() -> str:
        return " ".join(host.sh(f"{command} || :").split())
    eventually(lambda: re.search(pattern, run()), lambda: f"{pattern} in: {run()}",
               patience=60, every=0.5)


def begin_dry_run(c: Cluster, hosts: Hosts) -> None:
    """Steps 1 to 3 of the dry run, which must leave the VIP alone. The master is on h1."""
    before = c.holders(), len(c.observer.holds())
    observe, = recipes("MIGRATE.md", "Dry run alongside keepalived or a script")
    install_everywhere(hosts)
    set_up_first_host(hosts)
    hosts["h1"].sh(observe)
    copy_and_start(c, hosts)
    wait_output(hosts["h1"], "svipctl why", "would hold")
    assert (c.holders(), len(c.observer.holds())) == before


def wait_ready(hosts: Hosts) -> None:
    for host in hosts.values():
        host.sh("svipctl wait-ready 120", timeout=140)


def assert_all_written(c: Cluster, *writers: Writer) -> None:
    """Each instance's writer is served, and has lost no write."""
    for instance, writer in zip(c.instances, writers, strict=True):
        writer.wait_writing(patience=60)
        with c.redis(c.wait_settled(instance=instance), instance.port) as r:
            assert writer.lost(r) == 0


def check_reboot_and_failover(c: Cluster, hosts: Hosts, *writers: Writer) -> None:
    """Reboots the holder, by the end of which no write may be lost. Then kills the new master."""
    wait_ready(hosts)
    first = c.wait_settled()
    hosts[first].reboot()
    eventually(lambda: c.status(first), f"svipd is back on {first}", patience=120, every=0.5)
    wait_ready(hosts)
    second = c.wait_settled(but=[first])
    assert_all_written(c, *writers)

    replicated = {number for number, _, _ in writers[0].acks()}
    with c.redis(second) as r:
        r.call("SET", "last", "1")
        eventually(lambda: r.call("WAIT", 2, 500) == 2, "both replicas have those writes")
    hosts[second].sh("systemctl mask --runtime redis-server; systemctl kill -s KILL redis-server")
    third = c.wait_settled(but=[second], patience=90)
    writers[0].wait_writing(patience=60)
    with c.redis(third) as r:
        assert replicated.isdisjoint(writers[0].missing(r))
