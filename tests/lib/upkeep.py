# SPDX-License-Identifier: BSD-2-Clause
"""Steps that several procedures of doc/OPERATE.md share, and the checks that follow a procedure."""

import shutil
from collections.abc import Callable, Sequence

from cluster import Cluster
from netns import eventually, run
from observer import Writer
from procedures import CONF, DefaultUserHost, Host, served
from servers import write

# The lines of the guide for bare hosts that matter when hosts come and go.
GUIDE = "appendonly yes\nmin-replicas-to-write 1\n"


def write_packaged_files(host: Host) -> None:
    r = host.product
    common = f"bind 127.0.0.1\ndir /var/lib/{r}\n"
    write(host.root / f"etc/{r}/{r}.conf", common, *host.owner)
    write(host.root / f"etc/{r}/sentinel.conf",
          common + "sentinel monitor mymaster 127.0.0.1 6379 2\n", *host.owner)
    write(host.root / f"var/lib/{r}/.keep", "", *host.owner)


def reinstall(host: Host) -> None:
    """Gives a host that is off the files of a new machine. That has none of the old one's sockets, which could still send what
    its Sentinel has said last."""
    run(host.host.ns, "ss", "--kill", "--tcp", "--all")
    for directory in f"var/lib/{host.product}", f"etc/{host.product}", "etc/svipd":
        shutil.rmtree(host.root / directory)
    (host.root / "etc/svipd").mkdir()
    write_packaged_files(host)


class NewHost(DefaultUserHost):
    """A machine as the packages leave it: its servers belong to no cluster."""

    def _install_redis(self, owner: tuple[int, int], redis: str = "", sentinel: str = "") -> None:
        write_packaged_files(self)

    def _install_svipd(self, settings: dict[str, str]) -> None:
        super()._install_svipd(settings)
        for file in (self.root / "etc/svipd").iterdir():
            file.unlink()


def apply_members(c: Cluster, host: Host, command: str, **options: object) -> None:
    """Puts c.nodes and c.sentinels into new.conf, types `command`, and waits for the change."""
    members = "nodes ", "sentinels "
    lines = [line for line in c.config().splitlines() if line.startswith(members)]
    rest = host.path(CONF).read_text().splitlines()
    lines += [line for line in rest if not line.startswith(members)]
    host.path("/root/new.conf").write_text("\n".join(lines) + "\n")
    host.type(command, **options)
    eventually(lambda: not c.status(host.name)["change"], lambda: host.sh("svipctl status"),
               patience=90, every=1)


def copy_files(source: Host, target: Host, command: Callable[[], object]) -> None:
    """In place of ssh, a script checks that the right host is reached. This delivers the rest."""
    # A host that has just been switched on can be unreachable for another second. If the source
    # sent its last ARP request while the host was off, the lookup fails and drops queued packets.
    eventually(lambda: " 1 received" in source.sh(f"ping -qc 1 -W 1 {target.host.ip4} || :"),
               f"{source.name} reaches {target.name}", every=0.5)
    source.stands_in("ssh", f"[ $1 = {target.host.ip4} ]; ping -qc 1 $1; shift\n"
                            'echo "$* <input" >command; cat >input\n')
    command()
    shutil.copy(source.path("/root/input"), target.path("/root/input"))
    target.sh(source.path("/root/command").read_text())


def start_new_svipd(source: Host, new: Host) -> None:
    """Steps 5 and 6 of "Replace a host"."""
    variables = f"NEW={new.host.ip4}"
    copy_files(source, new, lambda: source.follows("Replace a host", 3, variables=variables))
    new.type("svipctl tune", own={"tune": "tune --yes"}, status="0|3")
    new.follows("Replace a host", 4)


def check_new_member(new: Host) -> None:
    """The command in step 7 of "Replace a host"."""
    sentinel = "up" if new.name in new.c.sentinels else "-"
    new.follows("Replace a host", 5, says=rf"{new.host.ip4} - replica \S+ s {sentinel} \S+ yes")


def reset_sentinels(hosts: Sequence[Host]) -> None:
    """Follows "Reset the Sentinels" on these hosts."""
    list_masters = "sentinel_cli -e SENTINEL MASTERS"
    for host in hosts:
        eventually(lambda: "failover_in_progress" not in host.type(list_masters, says="flags"),
                   f"the Sentinel on {host.name} has ended its failover", patience=200, every=1)
    for host in hosts:
        host.follows("Reset the Sentinels")


def forget_address(master: Host, address: str, sentinels: Sequence[Host]) -> None:
    """Waits until the master has dropped a replica, and then resets these Sentinels."""
    eventually(lambda: address not in master.type("$R-cli ROLE"),
               f"the master has dropped {address}", patience=90, every=5)
    reset_sentinels(sentinels)


def sort_holder_first(c: Cluster, hosts: Sequence[Host]) -> list[Host]:
    holder = served(c)
    return sorted(hosts, key=lambda host: host.name != holder)


def stop_svipd(c: Cluster, holder_first: Sequence[Host]) -> None:
    """Step 1 of "Stop and start everything"."""
    for host in reversed(holder_first):
        if host.name in c.nodes:
            host.type("systemctl stop svipd")


def stop_servers(holder_first: Sequence[Host]) -> None:
    """Steps 2 and 3 of "Stop and start everything"."""
    for command in "systemctl stop $R-sentinel", "systemctl stop $R-server":
        for host in holder_first:
            host.type(command)


def start_cluster(c: Cluster, holder_first: Sequence[Host]) -> None:
    """Starts on each host only what it runs according to c.nodes and c.sentinels."""
    for host in holder_first:
        host.sh("systemctl start" + " $R-server svipd" * (host.name in c.nodes)
                + " $R-sentinel" * (host.name in c.sentinels))
    wait_ready(c, holder_first)


def wait_ready(c: Cluster, hosts: Sequence[Host]) -> None:
    for host in hosts:
        if host.name in c.nodes:
            host.type("svipctl wait-ready 300")


def restart_cluster(c: Cluster, hosts: Sequence[Host]) -> None:
    """Shows that all programs start from the files that a procedure has left."""
    hosts = sort_holder_first(c, hosts)
    stop_svipd(c, hosts)
    stop_servers(hosts)
    start_cluster(c, hosts)


def check_failover(c: Cluster, hosts: Sequence[Host], writer: Writer) -> None:
    """The Sentinels know exactly the members, and all writes so far survive the master's death."""
    counts = [(len(c.nodes) - 1, len(c.sentinels))] * len(c.sentinels)
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()] == counts,
               c.views, patience=40, every=1)
    master = sort_holder_first(c, hosts)[0]
    writer.wait_writing()
    last = writer.acks()[-1][0]
    with c.redis(master.name) as r:
        r.call("SET", "mark", "1")
        eventually(lambda: r.call("WAIT", len(c.nodes) - 1, 200) == len(c.nodes) - 1,
                   "the replicas have all writes so far")
    master.switch_off()
    c.wait_settled(but=[master.name], patience=90)
    with c.redis(served(c)) as r:
        assert [number for number in writer.missing(r) if number <= last] == []
