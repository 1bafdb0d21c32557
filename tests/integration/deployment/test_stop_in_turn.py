# SPDX-License-Identifier: BSD-2-Clause
"""All hosts are shut down by systemd, one after the other, and boot in the worst order."""

from machine import Machine
from netns import eventually
from procedures import begin, fill, on_hosts, served


def shut_down(host):
    host.ended.set()  # so that it does not boot again by itself
    host.thread.join()
    host.systemctl("--no-block", "poweroff")
    events = host.group / "cgroup.events"
    eventually(lambda: "populated 0" in events.read_text(), "it is off", every=0.3, patience=180)
    host.c.power_off(host.name)
    Machine.kill(host)


@on_hosts
def test_the_hosts_wait_for_the_one_that_had_the_master_last(make_cluster, product):
    c, h1, *standbys = begin(make_cluster, product)
    shut_down(h1)
    holder = served(c)
    keys = fill(c, holder, "late")
    last, other = sorted(standbys, key=lambda host: host.name != holder)
    shut_down(other)
    shut_down(last)
    h1.switch_on()
    other.switch_on()
    h1.reports("forbids a failover.*was stopped while the master went on")
    log = "journalctl -q -u $R-sentinel"
    eventually(
        lambda: any("no-good-slave" in host.sh(log) for host in (h1, other)),
        "Sentinel finds no replica",
        every=1,
        patience=60,
    )
    last.switch_on()
    assert served(c, *keys) == holder
