# SPDX-License-Identifier: BSD-2-Clause
"""The entry "Clients fail, but status is clean" of doc/RUNBOOK.md, with each of its faults."""

import netns
import pytest
from automatic import call, firewall
from netns import eventually
from procedures import AclFileHost, Host, begin, needs_hosts, whole_again
from runbook import Entry
from servers import REDIS_PASSWORD

ENTRY = Entry("Clients fail, but status is clean")
APPLICATION = "10.78.0.2"


def write_as_application(c, key):
    return "OK" in netns.run(
        c.hosts["client"].ns, "timeout", "3", "redis-cli", "--no-auth-warning", "--user", "app",
        "--pass", "new", "-h", c.all_vips()[0], "SET", key, "1", check=False)


def set_password(host, password):
    call(host.c, host.name, "ACL", "SETUSER", "app", "reset", "on", f">{password}", "~*", "+@all")
    if isinstance(host, AclFileHost):
        host.enters("ACL SAVE", "", REDIS_PASSWORD)
    else:
        ENTRY.type(host, "$R-cli -e CONFIG REWRITE")


def compare_hosts(good, bad):
    """Step 2. Returns the rows of its table that show a difference."""
    def inspect(host):
        route = ENTRY.type(host, "ip route get CLIENT", own={"CLIENT": APPLICATION}, status="0|2")
        return {"route": " via " in route,
                "firewall": f"{APPLICATION} drop" in ENTRY.type(host, "nft list ruleset"),
                "user": ENTRY.type(host, "$R-cli ACL GETUSER USER", own={" USER": " app"})}
    return {row for row, _ in inspect(good).items() ^ inspect(bad).items()}


@needs_hosts
@pytest.mark.parametrize("product, kind", [("redis", Host), ("valkey", AclFileHost)])
def test_only_the_application_fails_on_the_new_master(make_cluster, product, kind):
    c, *hosts = begin(make_cluster, product, kind=kind)
    h1, h2, _ = hosts
    netns.ip(f"addr add {APPLICATION}/32 dev eth0",
             f"route add {c.all_vips()[0]} dev eth0 src {APPLICATION}", ns=c.hosts["client"].ns)
    route = f"{APPLICATION} via {c.address('client')}"
    for host in hosts:
        host.sh(f"ip route add {route}")
        set_password(host, "new")
    faults = {
        "route": (lambda: h2.sh(f"ip route del {route}"), lambda: h2.sh(f"ip route add {route}")),
        "firewall": (lambda: firewall(c, "h2", f"ip saddr {APPLICATION} drop"),
                     lambda: h2.sh("nft delete table inet admin")),
        "user": (lambda: set_password(h2, "old"), lambda: set_password(h2, "new"))}
    move_to_h2 = f"svipctl wait-ready && svipctl handover --to {c.address('h2')}"

    for name, (cause_fault, correct_fault) in faults.items():
        cause_fault()
        h1.sh(move_to_h2)
        h2.reports("^[^!]*failover: ready")
        assert not write_as_application(c, name)
        assert ENTRY.read_last_move(h2) == ("h1", "h2")
        ENTRY.type(h2, "svipctl handover mymaster --to 10.0.0.11")
        eventually(lambda: write_as_application(c, name), "the application is served by h1")
        assert compare_hosts(h1, h2) == {name}
        correct_fault()
    h1.sh(move_to_h2)
    eventually(lambda: write_as_application(c, "corrected"), "the application is served by h2")
    whole_again(c, hosts, [*faults, "corrected"])
