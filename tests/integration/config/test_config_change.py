# SPDX-License-Identifier: BSD-2-Clause
"""Another list of Sentinels or nodes, another lease or guard, while everything runs: both are in force for a while, and never two hold.

SVIP_CHANGES: how many are disturbed by kill -9 (6).
"""

import json
import os
import random
import signal
import time

import pytest
from cluster import SENTINEL_PORT, Instance
from configs import apply, nodes, quoted, sentinels, wait_in_force, without_h4
from netns import eventually, ip
from restarts import GOES_ON
from vips import VIP

CHANGES = int(os.environ.get("SVIP_CHANGES", "6"))


def reports(c, answer):
    return {c.host_of(n["node"]): n["report"] for n in answer["nodes"]}


def five_hosts(make_cluster, **options):
    """With Redis, Sentinel and svipd; svipd asks the first three Sentinels."""
    c = make_cluster(hosts=5, start=False, **options)
    c.sentinels_first = sentinels(c, "h1", "h2", "h3")
    for name in c.nodes:
        c.write_config(name, c.config(sentinels=c.sentinels_first))
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    return c


@pytest.fixture
def five(make_cluster):
    return five_hosts(make_cluster)


def test_a_holder_goes_from_one_list_of_sentinels_to_another(make_cluster):
    c = five_hosts(make_cluster, settings={"on-quorum-loss": '"release"'})
    status, answer = apply(c, "h2", c.config(sentinels=sentinels(c, "h3", "h4", "h5")))
    assert status == 0, json.dumps(answer)
    wait_in_force(c, c.nodes, 1)
    assert c.observer.moves(VIP) == ["h1"], "it was never let go"
    assert {s["address"] for s in c.status("h1")["sentinels"]} == {f"{c.address(n)}:{SENTINEL_PORT}" for n in ("h3", "h4", "h5")}
    # The old ones are not needed any more: without two of them the holder holds, and a failover by the others is followed.
    for name in ("h1", "h2"):
        c.end(name, "sentinel")
    time.sleep(2 * c.lease)
    assert c.observer.moves(VIP) == ["h1"]
    c.kill_redis("h1")
    master = c.wait_named("h1")
    c.wait_holder(master)
    status, answer = apply(c, "h4", c.config(sentinels=c.sentinels_first))
    assert status == 0, json.dumps(answer)
    # Only one of the first three runs: with a majority of both lists needed nobody can hold.
    eventually(lambda: not c.holders(), c.describe)
    for name in ("h1", "h2"):
        c.start_sentinel(name)
    wait_in_force(c, c.nodes, 2)
    c.wait_holder(master)


@pytest.mark.ci
def test_a_file_that_was_pushed_to_all_waits_after_one_reload_and_is_taken_by_apply(five):
    c = five
    for name in c.nodes:
        c.write_config(name, c.config())
    said = c.svipctl("h3", "reload")
    assert said.returncode == 0 and c.status("h3")["file"] and not c.status("h3")["change"], said
    done = c.svipctl("h3", "config", "apply", str(c.hosts["h3"].dir / "svipd.conf"), timeout=60)
    assert done.returncode == 0 and "is taking effect" in done.stdout, done
    c.end("h4", "svipd")  # FILE.before is what was in force, not the file that was there
    c.start_svipd("h4")
    wait_in_force(c, c.nodes, 1)
    assert len(c.status("h4")["sentinels"]) == 5
    assert c.observer.moves(VIP) == ["h1"]


def test_lease_and_guard_grow_and_shrink(five):
    c = five
    for serial, (lease, guard) in enumerate([("3s", "60ms"), ("3s", "500ms"), ("1s", "60ms")], 1):
        status, answer = apply(c, "h1", c.config(sentinels=c.sentinels_first, lease=f'"{lease}"', guard=f'"{guard}"'))
        assert status == 0, json.dumps(answer)
        status, answer = apply(c, "h2", c.config(sentinels=c.sentinels_first, lease='"2s"'))
        assert status == 1 and any("not over yet" in r for r in reports(c, answer).values()), answer
        wait_in_force(c, c.nodes, serial)
        assert all(p["lease_ms"] == int(lease[0]) * 1000 and p["config"] == "same" for n in c.nodes for p in c.status(n)["peers"])
        if guard == "500ms":
            c.end("h1", "svipd", signal.SIGKILL)
            c.start_svipd("h1")
            eventually(lambda: GOES_ON in c.hosts["h1"].log(), c.describe)
    assert c.observer.moves(VIP) == ["h1"]
    status, answer = apply(c, "h1", c.config(sentinels=c.sentinels_first, lease='"2s"').replace(VIP, "10.77.0.51"))
    assert status == 1 and all("together with the virtual addresses" in r for r in reports(c, answer).values()), answer


def test_nodes_come_and_go(make_cluster):
    c = make_cluster(hosts=4, start=False)
    three = c.nodes[:3]
    for name in c.nodes:
        c.write_config(name, c.config(nodes=nodes(c, *three)))
    c.start(svipd=False)
    for name in three:
        c.start_svipd(name)
    c.wait_holder("h1")
    status, answer = apply(c, "h1", c.config())
    assert status == 1 and all(f"--absent-ok {c.address('h4')}" in r for r in reports(c, answer).values()), answer
    status, answer = apply(c, "h1", c.config(), "--absent-ok", "10.77.0.99", "--absent-ok", c.address("h4"))
    assert status == 1 and all("10.77.0.99: there is no such node" in r for r in reports(c, answer).values()), answer
    status, answer = apply(c, "h1", c.config(), "--absent-ok", c.address("h4"))
    assert status == 0, json.dumps(answer)
    wait_in_force(c, three, 1)
    (c.hosts["h4"].dir / "svipd.conf").write_bytes((c.hosts["h1"].dir / "svipd.conf").read_bytes())
    c.start_svipd("h4")
    c.wait_peers()
    assert c.observer.moves(VIP) == ["h1"]

    status, answer = apply(c, "h2", c.config(nodes=nodes(c, "h2", "h3", "h4")))
    said = reports(c, answer)
    assert status == 1 and "svipctl handover mymaster" in said["h1"] and not any("hand" in said[n] for n in ("h2", "h3", "h4")), answer
    c.sentinel_failover()
    master = c.wait_named("h1")
    c.wait_holder(master)
    status, answer = apply(c, "h1", c.config(nodes=nodes(c, "h2", "h3", "h4")))
    assert status == 0, json.dumps(answer)
    wait_in_force(c, ["h2", "h3", "h4"], 2)
    assert c.status("h1")["change"]["removed"]
    said = " ".join(c.svipctl("h1", "status").stdout.split())
    assert "removes this node" in said and "stop svipd here" in said and "apply" not in said, said
    c.end("h1", "svipd", signal.SIGTERM)
    said = c.svipctl("h2", "peers").stdout.partition("NODE")[2]
    assert c.address("h1") not in said and c.address("h4") in said, said
    assert c.observer.moves(VIP) == ["h1", master]
    # It doesn't come back by itself.
    c.start_svipd("h1", wait=False)
    eventually(lambda: "waiting: none of `nodes` is an address of this host" in c.hosts["h1"].log(), lambda: c.hosts["h1"].log()[-500:])


def test_who_is_killed_meanwhile_goes_on_where_it_was(five):
    c = five
    lists = [c.sentinels_first, sentinels(c, "h2", "h3", "h4"), sentinels(c, "h1", "h4", "h5")]
    rng = random.Random(7)
    for i in range(CHANGES):
        text = c.config(sentinels=lists[(i + 1) % 3])
        status, answer = apply(c, rng.choice(["h2", "h4"]), text)
        assert status == 0, json.dumps(answer)
        victim = rng.choice(c.nodes)
        time.sleep(rng.random() * 1.5)
        c.signal(victim, signal.SIGKILL)
        c.hosts[victim].procs["svipd"].wait(5)
        if rng.random() < 0.5:
            time.sleep(rng.random())
        c.start_svipd(victim)
        wait_in_force(c, c.nodes)
        c.wait_holder("h1")
        c.wait_peers()


def test_a_successor_takes_a_hold_over_in_the_middle_of_a_change(make_cluster):
    c = five_hosts(make_cluster, lease=3.0)
    c.signal("h5", signal.SIGSTOP)  # it must be waited for
    time.sleep(0.2)
    status, answer = apply(c, "h1", c.config(sentinels=sentinels(c, "h3", "h4", "h5")))
    assert status == 1, "it doesn't answer"
    c.signal("h5", signal.SIGCONT)
    c.wait_holder("h1")
    c.wait_peers()
    status, answer = apply(c, "h1", c.config(sentinels=sentinels(c, "h3", "h4", "h5")))
    assert status == 0, json.dumps(answer)
    c.signal("h5", signal.SIGSTOP)
    c.signal("h1", signal.SIGKILL)
    c.hosts["h1"].procs["svipd"].wait(5)
    c.start_svipd("h1")
    assert c.status("h1")["change"]["serial"] == 1
    c.wait_holder("h1")
    # What was told to the others isn't changed by an editor.
    path = c.hosts["h4"].dir / "svipd.conf"
    text = path.read_text()
    path.write_text(text.replace(f"{c.address('h5')}:{SENTINEL_PORT}", f"{c.address('h1')}:{SENTINEL_PORT}"))
    c.end("h4", "svipd", signal.SIGTERM)
    c.start_svipd("h4")
    assert c.status("h4")["change"]["serial"] == 1 and len(c.status("h4")["sentinels"]) == 5
    path.write_text(text)
    c.signal("h5", signal.SIGCONT)
    wait_in_force(c, c.nodes, 1)
    assert c.observer.moves(VIP) == ["h1"]


def test_a_start_in_the_middle_of_a_change_goes_on_whatever_addresses_the_file_has_by_now(make_cluster):
    c = five_hosts(make_cluster, lease=3.0)  # long enough for a restart in the middle
    text = c.config(sentinels=sentinels(c, "h3", "h4", "h5"))
    status, answer = apply(c, "h1", text)
    assert status == 0, json.dumps(answer)
    c.signal("h5", signal.SIGSTOP)  # it is waited for
    path = c.hosts["h1"].dir / "svipd.conf"
    path.write_text(c.config([*c.instances, Instance("second", 6380, ("10.77.0.51",))], sentinels=sentinels(c, "h3", "h4", "h5")))
    c.end("h1", "svipd")
    c.start_svipd("h1")
    c.wait_holder("h1")
    assert c.status("h1")["change"]["serial"] == 1 and c.status("h1")["file"]["differs"] == "address"
    c.signal("h5", signal.SIGCONT)
    wait_in_force(c, c.nodes, 1)
    assert c.status("h1")["file"] and [i["name"] for i in c.status("h1")["instances"]] == ["mymaster"], "the others lack the file"
    path.write_text(text)
    assert c.svipctl("h1", "reload").returncode == 0 and not c.status("h1")["file"]


def test_a_start_in_the_middle_of_a_change_does_not_mix_instances_up(make_cluster):
    """The new file may have them in another order than the old one."""
    one, two = Instance(), Instance("second", 6380, ("10.77.0.51",))
    c = make_cluster(hosts=3, instances=[one, two])
    c.wait_holder("h1")
    c.wait_peers()
    c.sentinel_failover(instance=two)
    other = c.wait_named("h1", instance=two)
    c.wait_holder(other, instance=two)
    status, answer = apply(c, "h1", c.config([two, one], lease='"4s"'))
    assert status == 0, json.dumps(answer)
    c.end("h1", "svipd", signal.SIGKILL)
    c.start_svipd("h1")
    assert c.status("h1")["change"]["serial"] == 1
    eventually(lambda: c.instance("h1")["state"] == "master" and c.instance("h1", two)["state"] == "backup", c.describe)
    wait_in_force(c, c.nodes, 1)
    c.wait_holder("h1")
    c.wait_holder(other, instance=two)


@pytest.mark.auto_failover_off
def test_a_file_that_was_pushed_to_some_nodes_is_seen_and_is_safe(five):
    """As configuration management does it: the file first, then a reload everywhere, and on the way it breaks."""
    c = five
    new = c.config(sentinels=sentinels(c, "h3", "h4", "h5"))
    for name in ("h1", "h2"):
        c.write_config(name, new)
        said = c.svipctl(name, "reload")
        assert said.returncode == 0 and c.status(name)["file"], said.stderr
    assert c.observer.moves(VIP) == ["h1"] and all(p["config"] == "same" for p in c.status("h3")["peers"])
    # What may differ for a while is taken over, and shown.
    c.write_config("h2", c.config(sentinels=c.sentinels_first, notify_timeout='"7s"'))
    assert c.svipctl("h2", "reload").returncode == 0
    eventually(lambda: c.peer("h3", "h2")["config"] == "differs", lambda: str(c.status("h3")))
    # A start with another list, and nothing that says what was in force: nobody takes anything, and everybody can see why.
    c.end("h2", "svipd", signal.SIGTERM)
    c.write_config_anew("h2", new)
    c.start_svipd("h2")
    eventually(lambda: c.peer("h3", "h2")["config"] == "unsafe", lambda: str(c.status("h3")))
    assert c.instance("h1")["state"] == "master" and c.observer.moves(VIP) == ["h1"]
    said = c.svipctl("h3", "config", "diff", timeout=20)
    assert said.returncode == 1 and c.address("h2") in said.stdout and "sentinels" in said.stdout, said.stdout
    c.sentinel_failover()
    master = c.wait_named("h1")
    eventually(lambda: not c.holders(), c.describe)
    eventually(lambda: c.instance(master)["reason"] == "config-mismatch", c.describe)
    time.sleep(2 * c.lease)
    assert not c.holders()
    # The rest of the roll-out, or its way back, ends it.
    for name in ("h1", "h2"):
        c.write_config(name, c.config(sentinels=c.sentinels_first))
    assert c.svipctl("h1", "reload").returncode == 0
    c.end("h2", "svipd", signal.SIGTERM)
    c.start_svipd("h2")
    c.wait_holder(master)


def test_what_a_broken_off_change_has_left_is_not_taken_for_the_next_ones(make_cluster):
    """FILE.before that was made and never needed: it goes with the first heartbeat, unless a change has come before."""
    c = make_cluster(hosts=3, start=False, sentinels=["h1", "h2", "h3"])
    for name in c.nodes:
        c.write_config(name, c.config(heartbeat='"1s"'))
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    path = c.hosts["h1"].dir / "svipd.conf"
    before = path.with_name("svipd.conf.before")
    old = path.read_bytes()
    c.end("h1", "svipd", signal.SIGKILL)
    before.write_bytes(old)
    c.start_svipd("h1")
    status, answer = apply(c, "h2", c.config(heartbeat='"1s"', lease='"4s"'))
    assert status == 0, answer
    time.sleep(2)  # two heartbeats
    assert c.status("h1")["change"]["left_ms"] > 0
    assert 'lease = "1000ms"' in before.read_text(), "a restart would be new while others may be old"
    wait_in_force(c, c.nodes, 1)


def test_a_node_that_is_lost_in_the_middle_of_a_change_is_named_and_the_change_ends(make_cluster):
    c = make_cluster(hosts=3)
    c.wait_holder("h1")
    c.wait_peers()
    lost, text = c.address("h3"), c.config(lease='"4s"')
    c.end("h3", "svipd")
    eventually(lambda: c.peer("h1", "h3")["state"] == "silent" and c.peer("h2", "h3")["state"] == "silent", c.describe)
    assert apply(c, "h1", text, "--absent-ok", lost)[0] == 0
    (c.hosts["h3"].dir / "svipd.conf.new").mkdir()  # it can't take over what the others have
    c.start_svipd("h3")
    eventually(lambda: c.status("h1")["change"]["waits_for"] == [lost] == c.status("h2")["change"]["waits_for"], c.describe)
    c.end("h3", "svipd")
    eventually(lambda: c.peer("h1", "h3")["state"] == "silent" and c.peer("h2", "h3")["state"] == "silent", c.describe)
    eventually(lambda: f"--absent-ok {lost}" in c.svipctl("h2", "status").stdout, c.describe)
    status, answer = apply(c, "h2", text, "--absent-ok", lost)
    assert status == 0, json.dumps(answer)
    wait_in_force(c, ["h1", "h2"])
    assert c.observer.moves(VIP) == ["h1"]


def test_who_is_absent_does_not_stand_against_a_failover(five):
    """svipd was heard on it once, with the old configuration, and doesn't run any more."""
    c = five
    text = c.config(sentinels=sentinels(c, "h2", "h3", "h4"))
    c.cut("h1", "h5")
    eventually(lambda: c.peer("h1", "h5")["state"] == "silent", c.describe)
    status, answer = apply(c, "h1", text, "--absent-ok", c.address("h5"))
    assert status == 1 and "its heartbeats arrive here" in reports(c, answer)["h2"], answer
    c.heal()
    c.power_off("h5")
    eventually(lambda: all(c.peer(n, "h5")["state"] == "silent" for n in c.nodes[:4]), c.describe)
    four = c.nodes[:4]
    status, answer = apply(c, "h1", text, "--absent-ok", c.address("h5"))
    assert status == 0, json.dumps(answer)
    wait_in_force(c, four)
    c.kill_redis("h1")
    master = c.wait_named("h1")
    c.wait_holder(master)


def test_who_was_left_behind_in_a_change_catches_up(five):
    c, four = five, five.nodes[:4]
    assert apply(c, "h1", c.config(sentinels=sentinels(c, "h2", "h3", "h4")))[0] == 0
    c.end("h5", "svipd", signal.SIGKILL)
    path = c.hosts["h5"].dir / "svipd.conf"
    before = path.with_name("svipd.conf.before")
    assert before.exists()
    wait_in_force(c, four, 1)
    eventually(lambda: all(c.peer(n, "h5")["state"] == "silent" for n in four), c.describe)
    assert apply(c, "h1", c.config(sentinels=sentinels(c, "h1", "h4", "h5")), "--absent-ok", c.address("h5"))[0] == 0
    wait_in_force(c, four)
    c.start_svipd("h5")
    wait_in_force(c, c.nodes)
    c.wait_peers()
    assert set(c.observer.moves(VIP)) == {"h1"}  # its Sentinels may have just started, and a node is missing


def test_who_was_away_finds_a_new_node_at_work(make_cluster):
    c = without_h4(make_cluster)
    eventually(lambda: all(c.peer("h1", n)["state"] == "alive" for n in ("h2", "h3")), c.describe)
    c.end("h3", "svipd")
    eventually(lambda: all(c.peer(n, "h3")["state"] == "silent" for n in ("h1", "h2")), c.describe)
    away = ("--absent-ok", c.address("h3"))
    assert apply(c, "h1", c.config(), *away, "--absent-ok", c.address("h4"))[0] == 0
    wait_in_force(c, ["h1", "h2"])
    (c.hosts["h4"].dir / "svipd.conf").write_bytes((c.hosts["h1"].dir / "svipd.conf").read_bytes())
    c.start_svipd("h4")
    eventually(lambda: c.peer("h1", "h4")["state"] == "alive", c.describe)
    assert apply(c, "h1", c.config(notify_timeout='"7s"'), *away)[0] == 0
    c.start_svipd("h3")
    wait_in_force(c, c.nodes, patience=40)


def test_who_was_away_for_two_changes_takes_one_after_the_other(five):
    c = five
    c.end("h5", "svipd")
    eventually(lambda: all(c.peer(n, "h5")["state"] == "silent" for n in c.nodes[:4]), c.describe)
    away = ("--absent-ok", c.address("h5"))
    more = c.instances + [Instance("second", 6380, ("10.77.0.51",))]
    assert apply(c, "h1", c.config(more, sentinels=c.sentinels_first), *away)[0] == 0
    assert apply(c, "h1", c.config(more), *away)[0] == 0
    wait_in_force(c, c.nodes[:4])
    c.start_svipd("h5")
    eventually(lambda: c.instance("h5", more[1]), c.describe)
    wait_in_force(c, c.nodes, patience=40)
    assert len(c.status("h5")["sentinels"]) == 5


def test_a_host_that_was_taken_out_comes_back(make_cluster):
    c = make_cluster()
    assert apply(c, "h1", c.config(nodes=nodes(c, "h1", "h2")))[0] == 0
    wait_in_force(c, ["h1", "h2"])
    c.stop_svipd("h3")
    assert apply(c, "h1", c.config(), "--absent-ok", c.address("h3"))[0] == 0
    wait_in_force(c, ["h1", "h2"])
    (c.hosts["h3"].dir / "svipd.conf").write_bytes((c.hosts["h1"].dir / "svipd.conf").read_bytes())
    c.start_svipd("h3")
    c.wait_peers()
    wait_in_force(c, c.nodes)


def test_who_waits_for_a_removed_node_can_be_freed(make_cluster):
    c = make_cluster(hosts=4)
    c.end("h3", "svipd")
    eventually(lambda: all(c.peer(n, "h3")["state"] == "silent" for n in ("h1", "h2", "h4")), c.describe)
    text, gone = c.config(nodes=nodes(c, "h1", "h2", "h3")), c.address("h4")
    assert apply(c, "h1", text, "--absent-ok", c.address("h3"))[0] == 0
    wait_in_force(c, ["h1", "h2"])
    c.stop_svipd("h4")
    c.start_svipd("h3")
    eventually(lambda: (c.status("h3")["change"] or {}).get("waits_for") == [gone], c.describe)
    eventually(lambda: c.peer("h1", "h3")["state"] == "alive", c.describe)
    assert apply(c, "h1", text, "--absent-ok", gone)[0] == 0
    wait_in_force(c, ["h1", "h2", "h3"])


def test_a_host_that_has_got_another_address_starts_with_it(make_cluster):
    """While the old one is there, too, it stays who it was: it may have told others so."""
    c, new = make_cluster(), "10.77.0.23"
    ns, old = c.hosts["h3"].ns, c.address("h3")
    ip(f"addr add {new}/32 dev eth0", ns=ns)
    text = c.config(nodes=quoted([c.address("h1"), c.address("h2"), new]))
    assert apply(c, "h1", text, "--absent-ok", new)[0] == 0
    wait_in_force(c, ["h1", "h2"])
    c.stop_svipd("h3")
    c.start_svipd("h3")
    assert (c.status("h3")["node"], c.instance("h3")["holding"]) == (old, False) and c.status("h3")["change"], c.describe()
    c.stop_svipd("h3")
    ip(f"addr del {old}/24 dev eth0", f"addr del {new}/32 dev eth0", f"addr add {new}/24 dev eth0", ns=ns)
    c.start_svipd("h3")
    wait_in_force(c, c.nodes)
    eventually(lambda: any(p["node"] == new and p["state"] == "alive" for p in c.status("h1")["peers"]), c.describe)
