# SPDX-License-Identifier: BSD-2-Clause
"""The branches of "The cutover by hand" in doc/MIGRATE.md. test_cutover.py has the plain case."""

import re

import pytest
from automatic import call
from keepalived import OTHER_VIP, SWITCHED, VIP, managers, start_keepalived
from migrations import (begin_dry_run, check_reboot_and_failover, install_everywhere, start_svipd,
                        start_two_masters, wait_output)
from netns import eventually
from procedures import read_section
from readme_steps import at_a_terminal
from servers import debians, needs_systemd, recipes, write

pytestmark = [pytest.mark.soak, needs_systemd]

STANDBY, HOLDER, *LAST_STEP = recipes("MIGRATE.md", "From keepalived")
FOR_KEEPALIVED = r"systemctl [a-z -]+ keepalived"
WEB_VIP = "10.77.0.80"
WEB = f"""
vrrp_instance web {{
    interface eth0
    virtual_router_id 90
    virtual_ipaddress {{
        {WEB_VIP}
    }}
}}
"""


def check_agreement(hosts):
    """Step 1."""
    for host in hosts.values():
        assert "disagrees" not in host.sh("svipctl why")


def end_maintenance(hosts):
    """Step 4, which names no order. It begins on h1."""
    for block in LAST_STEP:
        for host in hosts.values():
            at_a_terminal(host, block)


def cut_over(hosts, instead):
    """Steps 2 to 4, with another command in place of each one for keepalived."""
    for block, names in (STANDBY, ["h2", "h3"]), (HOLDER, ["h1"]):
        for name in names:
            at_a_terminal(hosts[name], re.sub(FOR_KEEPALIVED, instead, block))
    end_maintenance(hosts)


def observe_keepalived(c, hosts, masters):
    start_keepalived(c, hosts, masters)
    install_everywhere(hosts)
    start_svipd(hosts, lambda text: text + 'observe = "on"\n')
    for name in masters:
        wait_output(hosts[name], "svipctl why", "would hold")
    check_agreement(hosts)


def test_keepalived_keeps_its_other_address(make_cluster):
    c, hosts = debians(make_cluster)
    for host in hosts.values():
        write(host.path("/etc/keepalived/conf.d/web.conf"), WEB)
    start_keepalived(c, hosts, ["h1"])
    writer = c.writer(rate=50, timeout=0.3)
    begin_dry_run(c, hosts)
    check_agreement(hosts)

    def find_web():
        return [name for name, host in hosts.items() if host.sh(f"ip addr show to {WEB_VIP}")]
    web, = eventually(find_web, "keepalived has its other address")
    for host in hosts.values():
        host.sh("cp -a /etc/keepalived /root")
    cut_over(hosts, "rm -f /etc/keepalived/conf.d/mymaster.conf; systemctl reload keepalived")
    assert managers(c, hosts) == {("enabled", "active", False, False)}
    assert (find_web(), c.holders(), c.epoch()) == ([web], {"h1"}, 0)
    check_reboot_and_failover(c, hosts, writer)


def test_no_program_has_managed_the_vip(make_cluster):
    c, hosts = debians(make_cluster)
    begin_dry_run(c, hosts)
    wait_output(hosts["h1"], "svipctl why", "disagrees")
    if "leave out step 1" not in read_section("The cutover by hand"):
        check_agreement(hosts)
    cut_over(hosts, ":")
    assert (c.holders(), c.epoch()) == ({"h1"}, 0)
    check_reboot_and_failover(c, hosts, c.writer(rate=50, timeout=0.3))


def test_masters_on_different_hosts(make_cluster):
    c, hosts = start_two_masters(make_cluster, OTHER_VIP)
    h1, h2, h3 = hosts.values()
    observe_keepalived(c, hosts, ["h1", "h2"])
    writers = [c.writer(vip=i.vips[0], port=i.port, rate=50, timeout=0.3) for i in c.instances]
    for block, where in ((STANDBY, [h3]), ("systemctl stop keepalived", [h1, h2]),
                         (HOLDER, [h1, h2])):
        for host in where:
            at_a_terminal(host, block)
    end_maintenance(hosts)
    assert managers(c, hosts) == SWITCHED and [c.epoch(i) for i in c.instances] == [0, 0]
    assert (c.holders(VIP), c.holders(OTHER_VIP)) == ({"h1"}, {"h2"})
    check_reboot_and_failover(c, hosts, *writers)


def test_the_masters_host_dies_in_an_interrupted_cutover(make_cluster):
    """Step 2 leaves the hosts as cutover.yml does when it is interrupted after the standbys."""
    c, hosts = debians(make_cluster)
    h1, *others = hosts.values()
    call(c, "h1", "SET", "old", "1")
    observe_keepalived(c, hosts, ["h1"])
    for host in others:
        at_a_terminal(host, STANDBY)
    c.isolate("h1")
    h1.lose_power()
    stays_disconnected = "with its network disconnected" in read_section("The cutover with Ansible")
    if stays_disconnected:
        c.observer.excuse("h1", VIP, "no client can reach this host")
    for host in others:
        host.sh("svipctl maintenance off")
    eventually(lambda: c.holders() - {"h1"}, "a standby has the VIP", patience=120)
    writer = c.writer(rate=50, timeout=0.3)

    if not stays_disconnected:
        c.heal()
    eventually(lambda: h1.boots == 2 and "h1" in c.holders(), "keepalived adds the VIP again",
               patience=90)
    at_a_terminal(h1, STANDBY)
    assert "h1" not in c.holders()
    c.heal()
    end_maintenance(hosts)
    assert managers(c, hosts) == SWITCHED
    check_reboot_and_failover(c, hosts, writer)
    assert call(c, c.wait_settled(), "EXISTS", "old")
