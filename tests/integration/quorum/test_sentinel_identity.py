# SPDX-License-Identifier: BSD-2-Clause
"""Entries of `sentinels` that don't lead every node to the same Sentinel."""

import re

import netns
import pytest
from automatic import causes
from configs import apply, sentinels
from hostnames import own_names
from netns import eventually
from resp import pairs
from restarts import restart


def entry(c, node, of):
    address = f"{c.address(of)}:26379"
    return next(s for s in c.status(node)["sentinels"] if s["address"] == address)


def lead(c, node, entry_of, to):
    """A forwarded port: what this node sends to one Sentinel reaches another one."""
    rule = f"add rule ip lead out ip daddr {c.address(entry_of)} tcp dport 26379 dnat to {c.address(to)}:26379"
    for line in ("add table ip lead", "add chain ip lead out { type nat hook output priority -100; }", rule):
        netns.run(c.hosts[node].ns, "nft", line)


def test_a_sentinel_counts_only_where_all_nodes_find_the_same(make_cluster):
    c = make_cluster(extra=("s1",), sentinels=("h1", "h2", "h3", "s1"), start=False, lease=3.0)  # two count: none may be late
    for name in c.nodes:
        c.write_config(name, c.config(sentinels=sentinels(c, *c.nodes)))
    c.start(svipd=False)
    lead(c, "h3", "h2", "s1")
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_holder("h1")
    eventually(lambda: entry(c, "h1", "h2")["waits_for"] == [c.address("h3")], c.describe)
    assert "doesn't count" in c.svipctl("h1", "status").stdout
    netns.run(c.hosts["h3"].ns, "nft", "delete table ip lead")
    eventually(lambda: not any(entry(c, n, "h2")["waits_for"] for n in c.nodes), c.describe, patience=30)
    assert c.observer.moves("10.77.0.50") == ["h1"]


def give_new_id(c, name):
    conf = c.hosts[name].dir / "sentinel.d/sentinel.conf"
    restart(c, [name], {name: re.sub(r"(?m)^sentinel myid .*\n", "", conf.read_text())})


@pytest.mark.auto_failover_off
def test_a_sentinel_made_anew_waits_for_every_node(cluster):
    c = cluster
    c.stop_svipd("h2")
    give_new_id(c, "h3")
    eventually(lambda: entry(c, "h1", "h3")["waits_for"] == [c.address("h2")], c.describe)
    eventually(lambda: "13:26379 answers, but does not count yet" in (c.instance("h1")["failover"]["text"] or ""), c.describe, patience=30)
    c.start_svipd("h2")
    eventually(lambda: not any(entry(c, n, "h3")["waits_for"] for n in c.nodes), c.describe)
    path = c.hosts["h1"].dir / "svipd.conf.sentinels"
    eventually(lambda: path.read_text().count(" counts\n") == 3, path.read_text)
    c.stop_svipd("h1")
    c.start_svipd("h1")
    assert not entry(c, "h1", "h3")["waits_for"]
    assert c.holders() <= {"h1"}
    c.fail_over("h1")


@pytest.mark.ci
def test_a_new_id_beside_a_dead_host_counts_once_that_host_is_declared_absent(cluster):
    c = cluster
    absent = "--absent-ok", c.address("h3")
    give_new_id(c, "h2")
    eventually(lambda: all("new id" in c.hosts[n].log() and not entry(c, n, "h2")["waits_for"] for n in c.nodes), c.describe)
    c.power_off("h3")
    eventually(lambda: "host-down" in causes(c, "h1"), c.describe)
    apply(c, "h1", c.config(), *absent)  # While all ids count, this asserts nothing.
    give_new_id(c, "h2")
    eventually(lambda: not c.holders() and entry(c, "h1", "h2")["waits_for"] == [c.address("h3")], c.describe)

    edited = c.config(log_level='"info"')
    assert apply(c, "h1", edited, *absent)[0] == 0  # Nor does an edit, or a reload after it.
    assert c.svipctl("h1", "reload").returncode == 0
    assert entry(c, "h1", "h2")["waits_for"] == [c.address("h3")]

    problem, = (x for x in c.status("h1")["problems"] if x["cause"] == "no-quorum")
    assert re.search("only 1 of 3 Sentinels counts; .* has a new id", problem["text"]), problem
    command = re.search("certainly off.*svipctl (config apply .*)", problem["next"])[1]
    assert c.svipctl("h1", *command.split()).returncode == 0
    c.wait_holder("h1")


def test_a_sentinel_that_announces_another_address_is_known_by_its_id(cluster):
    """As behind NAT, or with a second port for TLS."""
    c = cluster
    for name in c.nodes:
        with c.redis(name, 26379) as s:
            s.call("SENTINEL", "CONFIG", "SET", "announce-ip", c.hosts[name].ip6)

    def told():
        with c.redis("h1", 26379) as s:
            return {pairs(x)["ip"] for x in s.call("SENTINEL", "SENTINELS", "mymaster")}
    eventually(lambda: told() == {c.hosts[n].ip6 for n in ("h2", "h3")}, "the others' new addresses are known")
    c.stop_svipd("h2")
    c.start_svipd("h2")  # looks after 10 s
    eventually(lambda: all(s["state"] == "connected" for s in c.status("h2")["sentinels"]), lambda: c.status("h2"))
    eventually(lambda: c.status("h2")["uptime_ms"] > 13000, "it has looked")
    assert not any(s["unknown"] or s["missing"] for s in c.status("h2")["sentinels"]), c.status("h2")


def test_a_name_that_leads_to_several_sentinels_is_refused(make_cluster, monkeypatch, tmp_path):
    hosts = own_names(monkeypatch, tmp_path)
    c = make_cluster(start=False)
    one, two, three = (c.address(n) for n in c.nodes)
    hosts.write_text(f"{one} all.example\n{two} all.example\n{three} three.example\n{three} three.example\n")
    for name in c.nodes:
        c.write_config(name, c.config(sentinels=f'{{ "all.example", "{two}", "three.example" }}'))
    c.start()
    row = eventually(lambda: next((s for s in c.status("h1")["sentinels"] if "several" in (s["error"] or "")), None), c.describe)
    assert row["address"] == "all.example:26379" and row["state"] != "connected"
    assert f"resolves to several Sentinels: list {one} and {two} instead" in row["error"]
    c.wait_holder("h1")


@pytest.mark.parametrize("text", ["", "# svipd 1: of another kind\n", "# svipd 1: which Sentinel is at each entry of `sentinels`\nnonsense\n\n1 2 3\n"])
def test_a_damaged_record_is_begun_anew(make_cluster, text):
    c = make_cluster(start=False)
    c.write_config("h1")
    path = c.hosts["h1"].dir / "svipd.conf.sentinels"
    path.write_text(text)
    c.start()
    c.wait_holder("h1")
    eventually(lambda: path.read_text().count(" counts\n") == 3, path.read_text)
