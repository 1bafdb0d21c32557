# SPDX-License-Identifier: BSD-2-Clause
"""Files that configuration management has pushed, or people have edited, and a restart of svipd."""

import signal
import time

import pytest
from configs import in_force, sentinels, wait_in_force, without_h4
from handovers import set_priority
from netns import eventually
from vips import VIP


def restart(c, name, sig=signal.SIGKILL):
    c.end(name, "svipd", sig)
    c.start_svipd(name)


def asked(c, name):
    return {s["address"].partition(":")[0] for s in c.status(name)["sentinels"]}


def push(c, names, text):
    for name in names:
        c.write_config(name, text)
        restart(c, name)


@pytest.fixture
def four(make_cluster):
    """svipd on three hosts asks the first three of four Sentinels."""
    c = make_cluster(extra=("s1",), sentinels=("h1", "h2", "h3", "s1"), start=False, lease=4.0)
    c.old = c.config(sentinels=sentinels(c, "h1", "h2", "h3"))
    c.new = c.config(sentinels=sentinels(c, "h2", "h3", "s1"))
    for name in c.nodes:
        c.write_config(name, c.old)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    eventually(lambda: all((c.hosts[n].dir / "svipd.conf.inforce").exists() for n in c.nodes), "it is kept")
    return c


@pytest.mark.ci
def test_an_edited_file_waits_until_all_nodes_have_it_and_can_be_taken_back(four):
    c = four
    push(c, ["h1"], c.new)
    eventually(lambda: c.status("h1")["file"], c.describe)
    assert c.status("h1")["file"] == {"differs": "sentinels", "waits_for": [c.address("h2"), c.address("h3")]}
    assert asked(c, "h1") == {c.address(n) for n in ("h1", "h2", "h3")}, "those of before count"
    assert "sentinels in the file differs from the active configuration" in c.svipctl("h1", "status").stdout
    push(c, ["h1"], c.old)
    assert c.status("h1")["file"] is None
    assert c.observer.moves(VIP) == ["h1"]


def test_a_file_that_waits_may_get_other_addresses_and_many_other_sentinels(four):
    c = four
    push(c, ["h1"], c.config(sentinels="{ " + ", ".join(f'"10.77.0.{100 + i}"' for i in range(15)) + " }"))
    eventually(lambda: c.status("h1")["file"], c.describe)
    push(c, ["h1"], c.new)
    text = c.new + 'vip "more" { interface = "eth0" address = "10.77.0.59" }\n'
    c.write_config("h1", text)
    assert c.svipctl("h1", "reload").returncode == 0 and c.status("h1")["file"]
    push(c, ["h2", "h3"], text)
    eventually(lambda: in_force(c, c.nodes, 1) and not any(c.status(n)["file"] for n in c.nodes), c.describe)
    assert asked(c, "h1") == {c.address(n) for n in ("h2", "h3", "s1")}


def test_a_file_that_waits_is_applied_as_status_says(four):
    c = four
    push(c, ["h1"], c.new)
    eventually(lambda: c.status("h1")["file"], c.describe)
    c.wait_peers()
    done = c.svipctl("h1", "config", "apply", str(c.hosts["h1"].dir / "svipd.conf"), timeout=60)
    assert done.returncode == 0 and "configuration 1 is taking effect" in done.stdout, done
    wait_in_force(c, c.nodes, 1)
    assert "can't begin" not in c.hosts["h1"].log()


def test_a_word_about_an_absent_node_counts_for_its_own_text_alone(four):
    c = four
    c.end("h3", "svipd")
    eventually(lambda: all(c.peer(n, "h3")["state"] == "silent" for n in ("h1", "h2")), c.describe)
    path = c.dir / "new.conf"
    path.write_text(c.old + "# applied\n")
    assert c.svipctl("h1", "config", "apply", str(path), "--absent-ok", c.address("h3"), timeout=60).returncode == 0
    c.start_svipd("h3")
    eventually(lambda: "# applied" in (c.hosts["h3"].dir / "svipd.conf").read_text(), c.describe)
    c.wait_peers()
    c.isolate("h3")
    push(c, ["h1", "h2"], (c.hosts["h1"].dir / "svipd.conf").read_text().replace(c.old, c.new))
    time.sleep(4 * c.lease)
    assert all(c.status(n)["file"] and not c.status(n)["change"] for n in ("h1", "h2")), c.describe()


def test_a_file_pushed_to_all_comes_into_force_in_any_order_and_so_does_the_one_before(four):
    c = four
    for text, names in ((c.new, ("h2", "h3", "s1")), (c.old, ("h1", "h2", "h3"))):
        push(c, ["h3", "h1", "h2"], text)
        eventually(lambda: in_force(c, c.nodes) and all(asked(c, n) == {c.address(x) for x in names} for n in c.nodes), c.describe)
        assert not any(c.status(n)["file"] for n in c.nodes)
    assert c.observer.moves(VIP) == ["h1"]
    for name in c.nodes:
        restart(c, name)
    time.sleep(1)
    assert in_force(c, c.nodes) and c.observer.moves(VIP) == ["h1"]


def test_what_the_disk_refuses_is_stored_once_it_can_be(make_cluster):
    """Else a pushed file never comes into force: the change begins with what is stored."""
    c = make_cluster(hosts=1, start=False)
    kept = [c.write_config("h1").with_name(f"svipd.conf.{end}") for end in ("inforce", "sentinels")]
    for path in kept:
        path.mkdir()
    c.start()
    c.wait_holder("h1")
    eventually(lambda: all(f"{path}: " in c.hosts["h1"].log() for path in kept), c.describe)
    for path in kept:
        path.rmdir()
    eventually(lambda: all(path.is_file() for path in kept), c.describe)


def test_cut_off_with_other_sentinels_nobody_holds_beside_the_others(four):
    """The Sentinels that can't be reached are replaced in one host's file."""
    c = four
    c.isolate("h1")
    new = c.wait_settled(but=["h1"])
    push(c, ["h1"], c.config(sentinels=sentinels(c, "h1")))
    time.sleep(3 * c.lease)
    assert c.holders() == {new}
    c.heal()


def test_who_is_killed_while_it_comes_into_force_goes_on(four):
    c = four
    push(c, c.nodes, c.new)
    for i in range(6):
        time.sleep(0.3)
        restart(c, c.nodes[i % 3])
        if i == 2:  # pushed once more, or another one
            c.write_config("h2", c.old)
    c.write_config("h2", c.new)
    restart(c, "h2")
    eventually(lambda: in_force(c, c.nodes) and all(asked(c, n) == {c.address(x) for x in ("h2", "h3", "s1")} for n in c.nodes), c.describe, patience=30)
    assert c.observer.moves(VIP) == ["h1"]


@pytest.fixture
def newcomer(make_cluster):
    """Three hosts don't know h4. Sentinel does."""
    return without_h4(make_cluster, sentinels=("h1", "h2", "h3"), lease=4.0)


@pytest.mark.auto_failover_off
def test_a_node_that_the_others_do_not_list_takes_nothing(newcomer):
    """They would not wait for it. It has no multicast, either."""
    c = newcomer
    c.write_config("h4", c.config(multicast='"239.192.83.99:8386"'))
    c.start_svipd("h4")
    eventually(lambda: c.instance("h4")["reason"] == "config-mismatch" or c.status("h4")["causes"], c.describe)
    set_priority(c, 0, "h2", "h3")
    c.sentinel_failover(via="h1")
    assert c.wait_named("h1") == "h4"
    time.sleep(2 * c.lease)
    assert c.holders() == set() and c.instance("h4")["reason"] == "config-mismatch", c.describe()


def test_a_node_and_its_file_can_be_added_in_any_order(newcomer):
    c = newcomer
    for name in ("h4", "h1", "h2", "h3"):
        c.write_config(name, c.config())
        if name != "h4":
            c.end(name, "svipd")
        c.start_svipd(name)
    wait_in_force(c, c.nodes, 1, patience=40)
    assert c.observer.moves(VIP) == ["h1"]
