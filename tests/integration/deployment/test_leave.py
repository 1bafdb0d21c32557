# SPDX-License-Identifier: BSD-2-Clause
"""The two ways of "Leaving svipd" in doc/MIGRATE.md, as printed, with the Debian package."""

import re
import shutil
import time

import pytest
from automatic import call, priority
from migrations import (assert_all_written, install_everywhere, start_svipd, start_two_masters,
                        wait_ready)
from netns import eventually, now
from procedures import CONF, read_section
from readme_steps import at_a_terminal, here
from servers import REDIS_PASSWORD, built, debians, needs_systemd, recipes, write

pytestmark = [pytest.mark.soak, pytest.mark.auto_failover_off, needs_systemd]

KEEPALIVED = """
vrrp_script master {
    script "/etc/keepalived/is-master"
    interval 1
}
vrrp_instance redis {
    interface eth0
    virtual_router_id 50
    priority %d
    virtual_ipaddress {
        10.77.0.50
    }
    track_script {
        master
    }
}
"""


@pytest.mark.parametrize("way", ["static", "keepalived"])
def test_clients_pause_briefly_and_nothing_fails_over(make_cluster, record, way):
    pause, standby, static, keepalived, purge = (r.replace("10.0.0.", "10.77.0.") for r in recipes("MIGRATE.md", "Leaving svipd"))
    c, hosts = debians(make_cluster)
    for number, host in enumerate(hosts.values()):
        shutil.copy(built("deb/svipd_*.deb"), host.path("/root/svipd.deb"))
        host.sh("apt-get install -y ./svipd.deb")
        host.configure_svipd()
        host.sh("chown svipd: /etc/svipd/*; service svipd start")
        host.path("/etc/keepalived/keepalived.conf").write_text(KEEPALIVED % (100 + number))  # the master has the lowest priority
        check = host.path("/etc/keepalived/is-master")
        check.write_text(f"#!/bin/sh\nREDISCLI_AUTH={REDIS_PASSWORD} redis-cli role | grep -qx master\n")
        check.chmod(0o755)
    hosts["h1"].sh("svipctl wait-ready 90")
    writer, since = c.writer(), now()

    hosts["h2"].sh(pause)
    for name in ("h2", "h3"):
        hosts[name].sh(standby)
    hosts["h1"].sh(static if way == "static" else keepalived)
    for name in ("h2", "h3") if way == "keepalived" else ():
        hosts[name].sh("systemctl enable --now keepalived")
    for host in hosts.values():
        host.sh(purge)
    time.sleep(6)  # beyond any lifetime of the address, and keepalived's election

    writer.wait_writing()
    gap = writer.outage(since)[0]
    record("longest pause", gap * 1000)
    assert gap < 2 and (c.holders(), c.named(), c.epoch()) == ({"h1"}, "h1", 0)
    with c.redis("h1") as r:
        assert writer.lost(r) == 0
    for host in hosts.values():
        assert host.sh("ls /etc/svipd; nft list tables; ls -d /var/lib/svipd 2>/dev/null || :").split() == ["redis.password", "sentinel.password"]


VIP6, ROUTE = "fd77::51", "default via 10.77.0.99 dev eth0 table 100"


def adapt_to_ipv6(block):
    """Changes a block of step 3 as the page says."""
    section = read_section("Leaving svipd")
    block = block.replace("10.77.0.50", VIP6)
    for ours, printed in re.findall("write `(.*?)` in place of `(.*?)`", section):
        block = block.replace(printed, ours)
    options, = re.findall("append the options `(.*?)`", section)
    return re.sub(r"ip addr add \S+ dev \w+", rf"\g<0> {options}", block)


def add_hook(host):
    drop_in, line = re.search(r"(?s)```\n(.*?)```.* add `(.*?)`",
                              read_section("Sentinel's hook")).groups()
    write(host.path("/etc/systemd/system/redis-sentinel.service.d/override.conf"), drop_in)
    host.sh("systemctl daemon-reload; systemctl stop redis-sentinel\n"
            f"echo {line} >>/etc/redis/sentinel.conf; systemctl start redis-sentinel")


def configure_keepalived(c, host):
    text = ""
    for i in c.instances:
        named = (KEEPALIVED % 100).replace("master", i.name).replace("redis", f"redis_{i.port}")
        text += named.replace("id 50", f"id {i.port % 100}").replace("10.77.0.50", i.vips[0])
        write(host.path(f"/etc/keepalived/is-{i.name}"), "#!/bin/sh\n"
              f"REDISCLI_AUTH={REDIS_PASSWORD} redis-cli -p {i.port} role | grep -qx master\n",
              mode=0o755)
    write(host.path("/etc/keepalived/keepalived.conf"), text)


@pytest.mark.parametrize("way, auto_failover", [("static", "off"), ("keepalived", "on")])
def test_two_holders_leave_with_ipv6_a_route_a_hook_and_a_blocked_replica(
        make_cluster, record, way, auto_failover):
    pause, standby, static, keepalived, purge = map(here, recipes("MIGRATE.md", "Leaving svipd"))
    c, hosts = start_two_masters(make_cluster, VIP6)
    h1, h2, h3 = hosts.values()
    install_everywhere(hosts)
    add_hook(h3)
    for host in hosts.values():
        configure_keepalived(c, host)
    start_svipd(hosts, lambda text: text.replace(
        "auto-failover = on", f'auto-failover = {auto_failover}\nmax-data-loss = "2s"').replace(
        '"mymaster" {', f'"mymaster" {{\nroute = {{ "{ROUTE}" }}'))
    wait_ready(hosts)
    writers = [c.writer(vip=i.vips[0], port=i.port, rate=50, timeout=0.3) for i in c.instances]
    call(c, "h3", "CONFIG", "SET", "masterauth", "wrong")
    call(c, "h3", "CLIENT", "KILL", "TYPE", "master")
    if auto_failover == "on":  # Otherwise max-data-loss is not enforced.
        eventually(lambda: priority(c, "h3") == 0, "svipd blocks the replica", patience=60)
    subnets, since = h2.sh("ip -6 route show match fd77:0:1::1"), now()

    for host in hosts.values():
        host.sh(f"sed -i '/^max-data-loss/s/=.*/= off/' {CONF}; svipctl reload")
    at_a_terminal(h2, pause, status=int(auto_failover == "off"))
    at_a_terminal(h3, standby)
    block = static if way == "static" else keepalived
    at_a_terminal(h1, block)
    h1.sh(f"ip route add {ROUTE}")  # It fails if svipd has left its own route behind.
    at_a_terminal(h2, adapt_to_ipv6(block))
    if way == "keepalived":
        h3.sh("systemctl enable --now keepalived")
    h3.sh("systemctl stop redis-sentinel; sed -i /client-reconfig/d /etc/redis/sentinel.conf\n"
          "systemctl start redis-sentinel")
    for host in hosts.values():
        host.sh(f"{purge}systemctl restart redis-sentinel")

    assert_all_written(c, *writers)
    record("longest pause", max(writer.outage(since)[0] for writer in writers) * 1000)
    assert [(c.holders(i.vips[0]), c.epoch(i)) for i in c.instances] == [({"h1"}, 0), ({"h2"}, 0)]
    assert h2.sh("ip -6 route show match fd77:0:1::1") == subnets, "another subnet seems on-link"
    assert priority(c, "h3") == 100
    call(c, "h3", "CONFIG", "SET", "masterauth", REDIS_PASSWORD)
    h1.sh("systemctl stop redis-server")
    if way == "keepalived":
        eventually(lambda: not c.holders(), "keepalived gives the VIP up")
    c.sentinel_failover(via="h2", patience=60)
    c.wait_named("h1")
    if way == "keepalived":
        c.wait_settled(but=["h1"])
        writers[0].wait_writing(patience=60)
