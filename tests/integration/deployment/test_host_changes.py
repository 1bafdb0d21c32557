# SPDX-License-Identifier: BSD-2-Clause
"""The procedures of doc/OPERATE.md that remove, add, replace and renumber hosts, typed whole.

Each takes minutes, so the branches of a procedure are shared out between Redis and Valkey.
"""

import re
import shutil

import pytest
from automatic import call, info
from check_notes import cure, notes
from netns import eventually, ip
from procedures import CONF, DefaultUserHost, Host, begin, read_section, served
from readme_steps import package_for
from runbook import keep_copy, read_kept_keys
from servers import Bare, Debian, Protected, needs_systemd
from upkeep import (GUIDE, NewHost, apply_members, check_failover, check_new_member, copy_files,
                    forget_address, restart_cluster, sort_holder_first,
                    start_cluster, start_new_svipd, stop_servers, stop_svipd, wait_ready)

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]


class BareHost(Bare, Host):
    """A Debian without Redis, on which the manual can be typed."""


class DebianHost(Debian, Host):
    """A Debian with Redis but without svipd, on which the manual can be typed."""


def begin_with_guide(make_cluster, product):
    return begin(make_cluster, product, GUIDE, extra=["h4"], kind=DefaultUserHost)


def add_sentinel(c, source):
    """Returns the host h4, which runs only a Sentinel."""
    new = c.add(NewHost(c, "h4", {}, product=source.product))
    new.sh("systemctl stop svipd $R-sentinel $R-server")
    conf = source.sh("grep -vE '^sentinel (myid|known-)' /etc/$R/sentinel.conf")
    new.path(f"/etc/{new.product}/sentinel.conf").write_text(conf)
    new.sh("systemctl start $R-sentinel")
    return new


def disable_services(host, keeps_sentinel=False):
    host.sh("systemctl enable svipd $R-server $R-sentinel")  # as the packages do
    host.type("systemctl disable --now svipd $R-server $R-sentinel",
              own={" $R-sentinel": ""} if keeps_sentinel else {})
    states = host.sh("systemctl is-enabled svipd $R-server $R-sentinel || :").split()
    assert states == ["disabled", "disabled", "enabled" if keeps_sentinel else "disabled"]


@pytest.mark.parametrize("product, how", [("redis", "running"), ("valkey", "its Sentinel stays"),
                                          ("redis", "dead")])
def test_two_hosts_survive_a_failure_after_the_third_is_removed(make_cluster, product, how):
    assert "three Sentinels must remain" in read_section("Remove a host")
    c, h1, h2, h3 = begin_with_guide(make_cluster, product)
    if how == "dead":
        wait_ready(c, [h1])
        h1.switch_off()
        c.wait_settled(but=["h1"], patience=90)
        served(c)
    writer = c.writer(rate=20)
    third = h1 if how == "its Sentinel stays" else add_sentinel(c, h2)
    for host in h2, h3:
        host.follows("Remove a host", says="^OK OK")
    hosts = [h2, h3, third]
    c.nodes, c.sentinels = ["h2", "h3"], [host.name for host in hosts]
    if how == "dead":
        apply_members(c, h2, "svipctl config apply new.conf --absent-ok 10.0.0.13",
                      own={"10.0.0.13": "10.0.0.11"})
        c.isolate("h1")  # It has been repaired.
        h1.switch_on()
        disable_services(h1)
        c.heal()
    else:
        h1.follows("Remove a host", 1)
        apply_members(c, h2, "svipctl config apply new.conf")
        disable_services(h1, keeps_sentinel=third is h1)
        h1.sh(f"rm {CONF}.before")
    forget_address(sort_holder_first(c, hosts)[0], c.address("h1"), hosts)
    restart_cluster(c, hosts)

    master, standby = sort_holder_first(c, [h2, h3])
    standby.sh("systemctl stop svipd $R-sentinel $R-server")
    eventually(lambda: call(c, master.name, "ROLE")[2] == [], "the master has no replica")
    assert served(c) == master.name
    start_cluster(c, hosts)
    check_failover(c, hosts, writer)


def recognise_product(host):
    """What the first block of the page puts into $R, if it is pasted now."""
    return host.type("$R", own={"$R": "echo $R"}).split()[0]


def set_up_servers(source, new, recognised, own=None):
    """Steps 2 to 4 of "Replace a host", after the installation.

    `recognised` is the value of $R in the shell that the operator has opened before.
    """
    step = re.search("Install the packages(.*?)```", read_section("Replace a host"), re.S)[1]
    if "#how-to-use-the-commands-on-this-page" in step:
        recognised = recognise_product(new)
    new.follows("Replace a host", variables=f"R={recognised}")
    variables = f"NEW={new.host.ip4}"
    copy_files(source, new, lambda: source.follows("Replace a host", 1, variables=variables))
    new.follows("Replace a host", 2, own=own)


def test_a_bare_machine_replaces_a_host_with_valkey(make_cluster):
    c, h1, h2, h3 = begin_with_guide(make_cluster, "valkey")
    writer = c.writer(rate=20)
    new = c.add(BareHost(c, "h4", "valkey"))
    new.sh("rm -rf /etc/valkey")
    recognised = recognise_product(new)
    h3.type("svipctl handover --all")
    h3.switch_off()
    shutil.copy(package_for(new.base, c.dir), new.path("/root"))
    new.sh("apt-get update; apt-get install -y $R-server $R-sentinel ./svipd_*.deb", timeout=300)
    set_up_servers(h2, new, recognised)
    c.nodes[2] = c.sentinels[2] = "h4"
    apply_members(c, h2, "svipctl config apply new.conf --absent-ok 10.0.0.13 --absent-ok $NEW",
                  variables=f"NEW={c.address('h4')}")
    start_new_svipd(h2, new)
    assert new.sh("systemctl is-active svipd-edits@valkey-server") == "active\n"
    cure(new, notes(new))
    check_new_member(new)
    forget_address(h1, c.address("h3"), [h1, h2, new])
    restart_cluster(c, [h1, h2, new])
    check_failover(c, [h1, h2, new], writer)


@pytest.mark.parametrize("product, sentinel", [("redis", False), ("valkey", True)],
                         ids=["redis-without a Sentinel", "valkey-with a Sentinel"])
def test_an_added_host_takes_over_and_keeps_a_copy_of_its_old_data(make_cluster, product, sentinel):
    c, h1, h2, h3 = begin_with_guide(make_cluster, product)
    writer = c.writer(rate=20)
    new = c.add(NewHost(c, "h4", {}, product=product))
    new.sh("systemctl start $R-server; $R-cli -e SET former-use 1")
    assert "(RUNBOOK.md#keep-a-copy" in read_section("Replace a host").split("Install the")[0]
    new.follows("Keep a copy of the data")
    without_sentinel = {"start $R-server $R-sentinel": "start $R-server"}
    set_up_servers(h2, new, product, own={} if sentinel else without_sentinel)
    assert not call(c, "h4", "EXISTS", "former-use")
    new.sh("grep -q former-use rescue-*/dump.rdb")
    c.nodes.append("h4")
    if sentinel:
        c.sentinels.append("h4")
    else:
        new.sh("systemctl disable $R-sentinel")
    apply_members(c, h2, "svipctl config apply new.conf --absent-ok 10.0.0.14")
    start_new_svipd(h2, new)
    cure(new, notes(new))
    check_new_member(new)

    hosts = h1, h2, h3, new
    restart_cluster(c, hosts)
    h1.sh(f"svipctl handover --to {c.address('h4')}")
    wait_ready(c, hosts)
    assert served(c) == "h4"
    check_failover(c, hosts, writer)


def test_a_used_machine_keeps_a_copy_before_the_packages_of_redis_are_touched(make_cluster):
    """The beginning of step 2 of "Replace a host", in its order, on a machine without svipd."""
    c = make_cluster(kind=Protected, start=False, hosts=1)
    used = c.add(DebianHost(c, "h1"))
    eventually(lambda: call(c, "h1", "SET", "former-use", "1"), "Redis runs", patience=60, every=0.5)
    started = info(c, "h1")["run_id"]
    before_the_copy = read_section("Replace a host").split("\n2. ")[1].split("#keep-a-copy")[0]
    if re.search("install [^.]*svipd", before_the_copy):
        shutil.copy(package_for(used.base, c.dir), used.path("/root"))
        used.sh("dpkg -i svipd_*.deb")
    assert read_kept_keys(used, keep_copy(used)) == {"former-use"}
    assert info(c, "h1")["run_id"] == started


def test_a_running_replica_is_removed_from_four_hosts(make_cluster):
    """Three Redis servers and three Sentinels remain, so neither condition asks for a change."""
    c, h1, h2, h3 = begin_with_guide(make_cluster, "redis")
    writer = c.writer(rate=20)
    new = c.add(NewHost(c, "h4", {}, product="redis"))
    set_up_servers(h2, new, "redis")
    c.nodes, c.sentinels = [*c.nodes, "h4"], [*c.sentinels, "h4"]
    apply_members(c, h2, "svipctl config apply new.conf --absent-ok 10.0.0.14")
    start_new_svipd(h2, new)
    wait_ready(c, (h1, h2, h3, new))

    h3.follows("Remove a host", 1)
    hosts = h1, h2, new
    c.nodes, c.sentinels = ["h1", "h2", "h4"], ["h1", "h2", "h4"]
    apply_members(c, h2, "svipctl config apply new.conf")
    disable_services(h3)
    h3.sh(f"rm {CONF}.before")
    forget_address(h1, c.address("h3"), hosts)
    assert (served(c), c.epoch()) == ("h1", 0)
    restart_cluster(c, hosts)
    check_failover(c, hosts, writer)


def change_address(host):
    """Moves a host from 10.77.0.1x to 10.77.0.2x."""
    old, host.host.ip4 = host.host.ip4, host.host.ip4.replace(".0.1", ".0.2")
    ip(f"addr del {old}/24 dev eth0", f"addr add {host.host.ip4}/24 dev eth0", ns=host.host.ns)


def test_the_address_of_the_masters_host_is_changed(make_cluster):
    c, h1, h2, h3 = begin_with_guide(make_cluster, "redis")
    writer, old = c.writer(rate=20), c.address("h1")
    call(c, "h1", "CONFIG", "SET", "replica-announce-ip", old)
    call(c, "h1", "CONFIG", "REWRITE")
    h1.follows("Remove a host", 1)
    h1.type("systemctl stop svipd $R-sentinel")
    assert "shows this host as `silent`" in read_section("Change addresses")
    eventually(lambda: all(f"{old} silent" in host.type("svipctl peers") for host in (h2, h3)),
               "the others miss h1", patience=30, every=0.5)
    change_address(h1)
    h1.sh(f"sed -i '/^replica-announce-ip/s/{old}/{c.address('h1')}/' /etc/$R/$R.conf")
    h1.type("systemctl start $R-server $R-sentinel")
    master, replica = sort_holder_first(c, [h2, h3])
    apply_members(c, replica,
                  "svipctl config apply new.conf --absent-ok 10.0.0.13 --absent-ok $NEW",
                  own={"10.0.0.13": old}, variables=f"NEW={c.address('h1')}")
    start_new_svipd(replica, h1)
    cure(h1, notes(h1))
    check_new_member(h1)
    forget_address(master, old, [h2, h3, h1])
    restart_cluster(c, [h1, h2, h3])
    check_failover(c, [h1, h2, h3], writer)


@pytest.mark.parametrize("product", ["redis", "valkey"])
def test_the_addresses_of_all_hosts_are_changed(make_cluster, product):
    section = read_section("Change addresses")
    assert "plan an outage" in section and "1. Stop the cluster as in" in section
    files = re.findall(r"\w+\.conf", re.search(r"throughout (.*?)\. ", section)[1])
    paths = {"redis.conf": "/etc/$R/$R.conf", "sentinel.conf": "/etc/$R/sentinel.conf",
             "svipd.conf": CONF}
    c, *hosts = begin_with_guide(make_cluster, product)
    writer = c.writer(rate=20)
    hosts[0].sh("svipctl handover")  # so that the servers have rewritten their files
    wait_ready(c, hosts)
    hosts = sort_holder_first(c, hosts)
    stop_svipd(c, hosts)
    stop_servers(hosts)
    for host in hosts:
        host.sh(r"sed -i 's/10\.77\.0\.1/10.77.0.2/g' " + " ".join(paths[file] for file in files))
    for host in hosts:
        change_address(host)
    start_cluster(c, hosts)
    assert served(c) == hosts[0].name
    check_failover(c, hosts, writer)
