# SPDX-License-Identifier: BSD-2-Clause
"""A real cluster with two masters, whose addresses and names are as long as they can be, or look like options."""

import json
import re
import shlex
from pathlib import Path

import netns
import pytest
from cluster import SENTINEL_PORT, Cluster, Instance
from hostnames import HOSTNAMES
from netns import eventually

NETWORK = "2001:db8:1234:5678:9abc:def0:1234"
MASTERS = [Instance(f"payments-sessions-{n}".rjust(63, "x"), 16378 + n, [f"{NETWORK}:105{n}"]) for n in (1, 2)]


class LongNames(Cluster):
    """The nodes have long IPv6 addresses. Redis and Sentinel use host names that differ only at their ends."""

    def __init__(self, **options):
        super().__init__(family=6, instances=MASTERS, **options)
        for n, host in enumerate(self.hosts.values()):
            host.ip6 = f"{NETWORK}:101{n + 1}"
        self.hosts_file = self.dir / "hosts"
        self.hosts_file.write_text(
            "127.0.0.1 localhost\n" + "".join(f"{self.address(n)} {self.known_as(n)}\n" for n in self.nodes))
        self.settings["sentinels"] = "{ %s }" % ", ".join(f'"{self.known_as(n)}:{SENTINEL_PORT}"' for n in self.nodes)

    def known_as(self, name):
        return ".".join(["a" * 63, "b" * 63, "c" * 63, name.rjust(61, "d")])

    def _addresses(self, name):
        return (*super()._addresses(name), self.known_as(name))

    def _spawn(self, host, key, argv, **options):
        name = self.known_as(host.name)
        if key == "sentinel":
            conf = Path(argv[1])
            conf.write_text(f"{HOSTNAMES}sentinel announce-ip {name}\n{conf.read_text()}")
        elif key != "svipd":
            argv = [*argv, "--replica-announce-ip", name]
        mount = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(self.hosts_file)]
        super()._spawn(host, key, mount + argv, **options)


def read(c, host, command, *values):
    """Runs svipctl. Its output must have the values, and no part of any value."""
    done = c.svipctl(host, *command.split(), timeout=70)
    text = done.stdout + done.stderr
    assert [value for value in values if value not in text] == [], f"{command}:\n{text}"
    rest = text
    for whole in *map(c.known_as, c.nodes), *map(c.address, c.nodes), *c.all_vips(), *(m.name for m in MASTERS):
        rest = rest.replace(whole, "")
    assert not re.search(r"aaaa|xxxx|2001:|\S…|\S\.\.\.|command omitted", rest), f"{command}:\n{text}"
    return done


@pytest.mark.quick
def test_long_addresses_and_names_of_two_masters_are_shown_whole(make_cluster):
    c = make_cluster(kind=LongNames, failover_timeout=180000)  # Sentinel waits that long before it corrects a replica.
    first, second = MASTERS
    names, hosts, nodes = [m.name for m in MASTERS], [c.known_as(n) for n in c.nodes], [c.address(n) for n in c.nodes]
    assert read(c, "h1", f"wait-ready {netns.PATIENCE:.0f}", *names).returncode == 0
    assert set(c.replicas(first)["h1"]) == {f"{host}:{first.port}" for host in hosts[1:]}, "Sentinel uses the names"
    read(c, "h2", "status", *names, *c.all_vips(), nodes[0], hosts[0])
    read(c, "h2", "sentinels", *names, *hosts)
    read(c, "h2", "peers", *names, nodes[0], nodes[2])
    read(c, "h2", "members", *names, *c.all_vips(), *nodes)
    read(c, "h2", "why", *names)
    read(c, "h2", "check")

    assert read(c, "h3", f"handover {first.name} 60 --now --to {nodes[1]}", nodes[1]).returncode == 0
    assert c.wait_settled(instance=first) == "h2" and c.wait_settled(instance=second) == "h1"
    eventually(lambda: nodes[1] in read(c, "h3", "history").stdout, "h3 has recorded the move")
    read(c, "h3", "--cluster history -v", *names, *nodes)

    # This problem names two hosts in one sentence, one of them from the replica's reply to ROLE.
    with c.redis("h3", second.port) as r:
        r.call("REPLICAOF", hosts[2], "65535")
    problem = f"the local Redis follows {hosts[2]}:65535, but the master is {hosts[0]}:{second.port}"
    eventually(lambda: problem in " ".join(read(c, "h3", "status").stdout.split()), lambda: c.svipctl("h3", "status").stdout, patience=60)
    for command in "status", "why", "members", "health", "wait-ready 0", f"handover {second.name} 1 --to {nodes[2]}":
        read(c, "h1", command)


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_masters_that_are_called_like_an_option_or_a_keyword_keep_their_names(make_cluster):
    option, keyword = Instance("--force", 6379, ["10.77.0.50"]), Instance("progress", 6380, ["10.77.0.51"])
    c = make_cluster(instances=[option, keyword])

    def run(host, *words):
        done = c.svipctl(host, *words, timeout=130)
        assert done.returncode == 0, done
        return done.stdout
    run("h1", "wait-ready", "120")
    for master in option, keyword:
        nodes = json.loads(run("h2", "-j", "--cluster", "status", "--", master.name))["nodes"]
        assert [[vip["name"] for vip in node["answer"]["instances"]] for node in nodes] == [[master.name]] * 3

    run("h3", "handover", "progress", "--to", c.address("h2"))
    assert "done" in run("h3", "handover", "progress", "progress")
    assert c.holders(keyword.vips[0]) == {"h2"} and c.holders(option.vips[0]) == {"h1"}

    def find_advised_handover():
        commands = (command for problem in c.status("h2")["problems"] for command in problem["next_commands"])
        return next((command for command in commands if "handover" in command), None)
    c.end("h1", "svipd")
    advised = eventually(find_advised_handover, lambda: c.status("h2")["problems"], patience=60, every=0.5)
    run("h2", *shlex.split(advised)[1:])
    assert c.holders(keyword.vips[0]) == {"h2"} and c.holders(option.vips[0]) in ({"h2"}, {"h3"})
