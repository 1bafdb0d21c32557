# SPDX-License-Identifier: BSD-2-Clause
"""The messages and alerts of doc/RUNBOOK.md that have a second cause, for which the obvious remedy
is useless or does harm."""

import copy
import re
import secrets

import pytest
from cluster import SENTINEL_PORT, Cluster
from diagnoses import flat
from nat import container, publish
from netns import eventually
from procedures import CONF, begin, needs_hosts, read_section
from resp import Resp, pairs
from runbook import Entry
from servers import write
from upkeep import GUIDE, check_failover, restart_cluster

VIP = "10.77.0.50"


@pytest.mark.ci
def test_no_entry_forbids_what_the_entry_to_which_it_leads_demands():
    assert "REPLICAOF" in read_section("Point the Sentinels at the master")
    line, = (line for line in read_section("The VIP is down").splitlines()
             if "(#point-the-sentinels-at-the-master)" in line)
    assert "not change any Redis" not in line


def count_bad_keys(c, name):
    metrics = c.svipctl(name, "metrics").stdout
    return float(re.search(r'refused_total\{reason="bad-tag"\} (\S+)', metrics)[1])


def start_namesake(c, name):
    """Starts a cluster of one node, with the same name, and a key and a VIP of its own."""
    key = c.write_key(secrets.token_hex(32), name="other-key")
    own = f'{{ "{c.address(name)}" }}'
    text = c.config(nodes=own, sentinels=own, key_file=f'"{key}"')
    c.write_config(name, text.replace(VIP, "10.77.0.60"))
    c.start_svipd(name)


@needs_hosts
def test_another_multicast_group_ends_the_bad_keys_of_a_cluster_with_the_same_name(make_cluster):
    entry = Entry("SvipdBadKey")
    entry.quote("another cluster")
    line, = re.findall("`(multicast = .*?)`", read_section(entry.heading))
    c, *hosts = begin(make_cluster, "redis", GUIDE, extra=["h4"])
    writer = c.writer(rate=20, timeout=3)
    start_namesake(c, "h4")
    for host in hosts:
        eventually(lambda: count_bad_keys(c, host.name) > 0, f"{host.name} hears the other cluster")
        assert "10.77.0.14" not in entry.type(host, "svipctl status")
        entry.type(host, "journalctl -u svipd | grep 'wrong key'", says=r"from 10\.77\.0\.14 ")

    for host in hosts:
        host.sh(f"sed -i '/^vip /i {line}' {CONF}")
        # These hosts lack the distribution's rules for PAM, which runuser needs.
        write(host.path("/etc/pam.d/runuser"),
              "auth sufficient pam_rootok.so\nsession required pam_permit.so\n")
    for host in hosts:
        entry.type(host, "runuser -u svipd -- svipd -t && systemctl restart svipd")
        host.type("svipctl wait-ready 300")
    sent = c.status("h4")["heartbeats"]["sent"]
    eventually(lambda: c.status("h4")["heartbeats"]["sent"] > sent + 5, "the other cluster sends")
    assert [count_bad_keys(c, name) for name in c.nodes] == [0, 0, 0]
    assert len(c.observer.holds(VIP)) == 1 and c.epoch() == 0
    restart_cluster(c, hosts)
    check_failover(c, hosts, writer)


def apply_file(c, text):
    new = c.dir / "new.conf"
    new.write_text(text)
    done = c.svipctl("h1", "config", "apply", str(new), timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.ci("defend")
@pytest.mark.parametrize("on_conflict", ["defend", "yield-and-fault"])
def test_a_mistyped_vip_is_corrected_and_its_owner_keeps_the_address(make_cluster, on_conflict):
    c = make_cluster(extra=["owner"], start=False, probe=False,
                     settings={"on-conflict": f'"{on_conflict}"'})
    owner, right = c.hosts["owner"], "10.77.0.60"
    c.observer.excuse("owner", VIP, "its rightful owner")
    c.add_vip("owner")
    c.start()
    state = "master" if on_conflict == "defend" else "fault"
    eventually(lambda: (i := c.instance("h1"))["conflicts"] and i["state"] == state, c.describe,
               patience=40)
    for command in ["status"] + ["why"] * (state == "fault"):
        said = flat(c.svipctl("h1", command).stdout)
        assert owner.mac in said and re.search("next: .*VIP is wrong.*svipctl config apply", said)
    Entry("SvipdConflict").quote("the VIP is wrong")

    apply_file(c, c.config().replace(VIP, right))
    for restart in False, True:
        for name in c.nodes if restart else ():
            c.end(name, "svipd")
            c.start_svipd(name)
        c.writer(vip=right, wait=False).wait_writing(patience=60)
        assert c.holders() == {"owner"}


class Contained(Cluster):
    """On each host, Redis and Sentinel run in a container, and their ports are published."""

    PORTS = "fib daddr type local ip daddr != 127.0.0.0/8 tcp dport { 6379, 26379 }"

    def up(self):
        super().up()
        chains = "".join(f"chain {hook} {{\ntype nat hook {hook} priority -100;\n"
                         f"{self.PORTS} dnat to 172.17.0.2\n}}\n"
                         for hook in ("prerouting", "output"))
        # A container can also reach its own host's published ports.
        chains += ("chain postrouting {\ntype nat hook postrouting priority 100;\n"
                   "ip saddr 172.17.0.2 ip daddr 172.17.0.2 masquerade\n}\n")
        for name in self.nodes:
            publish(self, name, f"table ip servers {{\n{chains}}}\n")

    def _spawn(self, host, key, argv, **options):
        if key != "svipd":
            host = copy.copy(host)
            host.ns = container(self, host.name)
        super()._spawn(host, key, argv, **options)

    def redis(self, name, port=6379):
        return Resp(self.address(name), port, ns=self.hosts[name].ns)


def list_other_sentinels(c, name):
    with c.redis(name, SENTINEL_PORT) as sentinel:
        return {pairs(other)["ip"] for other in sentinel.call("SENTINEL", "SENTINELS", "mymaster")}


def reset_sentinel(c, name):
    with c.redis(name, SENTINEL_PORT) as sentinel:
        sentinel.call("SENTINEL", "RESET", "*")


def test_sentinels_in_containers_announce_their_hosts_addresses(make_cluster):
    entry = Entry("Two Sentinels have the same id")
    command = "sentinel_cli -e SENTINEL CONFIG SET announce-ip 10.0.0.11"
    entry.quote(f"`{command}`")
    c = make_cluster(kind=Contained, start=False)
    for name in c.nodes:
        c.start_redis(name)
        c.start_sentinel(name)
    c.wait_replicas("h1")
    for name in c.nodes:
        reset_sentinel(c, name)  # The harness has told it of the others.
    eventually(lambda: all("172.17.0.2" in list_other_sentinels(c, name) for name in c.nodes),
               "the Sentinels have learned a container's address")
    generated = c.config(sentinels='{ "10.77.0.11:26379", "172.17.0.2:26379" }')
    for name in c.nodes:
        c.write_config(name, generated)
        c.start_svipd(name)
    eventually(lambda: entry.heading in flat(c.svipctl("h1", "status").stdout), c.describe)

    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            words = command.replace("10.0.0.11", c.address(name)).split()[2:]
            assert sentinel.call(*words) == "OK"
    apply_file(c, c.config())
    c.wait_holder("h1", patience=60)
    entry.quote("(OPERATE.md#reset-the-sentinels)")
    for name in c.nodes:
        reset_sentinel(c, name)
        others = {c.address(other) for other in c.nodes if other != name}
        eventually(lambda: list_other_sentinels(c, name) == others, f"{name} lists only the others")
    c.wait_sentinels()

    for key in "sentinel", "svipd":
        for name in c.nodes:
            c.end(name, key)
            (c.start_svipd if key == "svipd" else c.start_sentinel)(name)
    c.wait_sentinels()
    holder = c.wait_settled()
    assert c.svipctl(holder, "wait-ready", "60", timeout=70).returncode == 0
    c.power_off(holder)
    c.wait_settled(but=[holder], patience=60)
    c.writer()
