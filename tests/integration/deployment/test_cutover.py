# SPDX-License-Identifier: BSD-2-Clause
"""From a real keepalived to svipd and back, with Ansible over ssh and by hand, while a client writes. The cluster's own checks find
two hosts that have a VIP or answer for it."""

import json
import re
import subprocess

import pytest
from cluster import REPO
from keepalived import DRY_RUN, OTHER_VIP, SWITCHED, VIP, check_script, managers, start_keepalived
from migrations import install_everywhere, start_two_masters
from netns import eventually, now
from playbooks import Ansible, needs_ansible
from servers import debians, needs_systemd, recipes, write

pytestmark = pytest.mark.auto_failover_off

SWITCH = REPO / "etc/ansible/roles/svipd/files/keepalived-switch"
OBSERVE = "-e", '{"svipd_settings": {"observe": "on"}}'

# svipd starts only while it observes.
BROKEN = "[Service]\nRestart=no\nExecStartPre=grep -q ^observe /etc/svipd/svipd.conf\n"


def with_hosts(test):
    return pytest.mark.soak(pytest.mark.heavy(needs_systemd(needs_ansible(test))))


def pause(writer, since):
    writer.wait_writing()
    return writer.outage(since)[0]


def with_package(c, hosts):
    """Installs the package on all hosts at once, which is much quicker than install.yml. Returns the control node."""
    return c.add(Ansible(c, hosts, install_everywhere(hosts)))


def configure(ansible, *options, **expected):
    """Runs install.yml without its first play."""
    return ansible.play("install.yml", "--start-at-task", "Check the variables", *options, **expected)


def dry_run(make_cluster):
    c, hosts = debians(make_cluster)
    start_keepalived(c, hosts, ["h1"])
    return c, hosts, with_package(c, hosts), c.writer(rate=50, timeout=0.3)


@with_hosts
def test_dry_run_cutover_and_rollback(make_cluster, record):
    c, hosts, ansible, writer = dry_run(make_cluster)
    assert "keepalived is running here and manages " + VIP in configure(ansible, fails=True)
    assert "svipd is not running here" in ansible.play("cutover.yml", fails=True)
    assert configure(ansible, *OBSERVE) > 0
    assert ansible.play("cutover.yml", "--check") == 0
    assert managers(c, hosts) == DRY_RUN and len(c.observer.holds(VIP)) == 1

    since = now()
    assert ansible.play("cutover.yml", *OBSERVE) > 0
    gap = pause(writer, since)
    record("pause at the cutover", gap * 1000)
    assert gap < 2 and managers(c, hosts) == SWITCHED and c.instance("h1")["holding"]
    assert ansible.play("cutover.yml") == 0
    assert "svipd is active here" in configure(ansible, *OBSERVE, fails=True)
    assert configure(ansible) == 0

    c.handover("h1")
    master = c.wait_settled(but=["h1"])
    writer.wait_writing()
    since = now()
    assert ansible.play("rollback.yml") > 0
    gap = pause(writer, since)
    record("pause at the rollback", gap * 1000)
    assert gap < 2 and managers(c, hosts) == DRY_RUN and VIP not in hosts[master].sh("ip addr show dev lo")
    assert configure(ansible, *OBSERVE) == 0

    since = now()
    standby, holder, finish, check = recipes("MIGRATE.md", "From keepalived")
    for script, names in ((standby, hosts.keys() - {master}), (holder, [master]), (finish, hosts),
                          (check, hosts)):
        for name in names:
            hosts[name].sh(script)
    gap = pause(writer, since)
    record("pause at the cutover by hand", gap * 1000)
    assert gap < 3 and managers(c, hosts) == SWITCHED and c.instance(master)["reason"] == "all-yielded", "it has not waited for a lease"
    assert c.epoch() == 1 and {h.host for h in c.observer.holds(VIP)} == {"h1", master}
    with c.redis(master) as r:
        assert writer.lost(r) == 0


@with_hosts
def test_refusals_and_failures(make_cluster, record):
    c, hosts, ansible, writer = dry_run(make_cluster)
    forgotten = '{"svipd_redis_password": "", "svipd_ready_timeout": 3}'
    assert "NOAUTH" in configure(ansible, *OBSERVE, "-e", forgotten, fails=True)
    configure(ansible, *OBSERVE)
    assert "cannot hand over" in ansible.play("reboot.yml", fails=True)
    assert "all hosts in one run" in ansible.play("cutover.yml", "--limit", "h1", fails=True)

    # keepalived has the VIP on a replica, and another address on one host.
    web = hosts["h2"].path("/etc/keepalived/conf.d/web.conf")
    write(web, "vrrp_instance web {\n virtual_ipaddress { 10.77.0.80/24 dev eth0 }\n}\n")
    c.observer.excuse("h3", VIP, "keepalived preempts")
    check_script(hosts["h3"], "slave")
    eventually(lambda: c.holders() == {"h3"}, "keepalived has moved the VIP", patience=60)
    output = ansible.play("cutover.yml", fails=True)
    assert re.findall(r"^fatal: \[(\w+)\].*the dry run disagrees", output, re.M) in (["h1", "h3"], ["h3", "h1"])
    assert "also manages 10.77.0.80" in output and ansible.changes() == 0
    web.unlink()
    c.observer.excuse("h1", VIP, "keepalived preempts")
    check_script(hosts["h3"])
    eventually(lambda: c.holders() == {"h1"}, "keepalived has moved the VIP back", patience=60)

    for name in ("h2", "h1"):
        writer.wait_writing()
        since, holds = now(), len(c.observer.holds(VIP))
        write(hosts[name].path("/etc/systemd/system/svipd.service.d/broken.conf"), BROKEN)
        hosts[name].sh("systemctl daemon-reload")
        assert f"The switch failed on {name}, so keepalived manages the VIP again" in ansible.play("cutover.yml", fails=True)
        record(f"pause when svipd does not start on {name}", pause(writer, since) * 1000)
        assert managers(c, hosts) == DRY_RUN and c.holders() == {"h1"}
        assert [h.host for h in c.observer.holds(VIP)[holds:]] == ["h1"] * (name == "h1"), "the VIP has not been on another host"
        hosts[name].sh("rm /etc/systemd/system/svipd.service.d/broken.conf; systemctl daemon-reload")

    # A run is interrupted after the standbys, and Sentinel fails over. Nothing takes the VIP from the last keepalived.
    with c.redis("h1") as r:
        assert writer.lost(r) == 0
    for name in ("h2", "h3"):
        write(hosts[name].path("/root/switch"), SWITCH.read_text())
        hosts[name].sh("sh switch standby")
    c.sentinel_failover(via="h2")
    master = c.wait_named("h1")
    eventually(lambda: c.instance(master)["reason"] == "maintenance", "the new master's node leaves the VIP alone")
    assert "not on one" in ansible.play("cutover.yml", fails=True) and c.holders() == {"h1"}
    c.observer.excuse(master, VIP, "keepalived preempts")
    ansible.play("rollback.yml")
    assert managers(c, hosts) == DRY_RUN and c.holders() == {master}

    # This interrupted run is finished by the next one.
    hosts["h1"].path("/root/switch").write_text(SWITCH.read_text())
    hosts["h1"].sh("sh switch standby")
    ansible.play("cutover.yml")
    assert managers(c, hosts) == SWITCHED

    # keepalived does not start, so svipd keeps the VIP.
    write(hosts[master].path("/etc/systemd/system/keepalived.service.d/broken.conf"), "[Service]\nExecStartPre=false\n")
    hosts[master].sh("systemctl daemon-reload")
    assert "so svipd manages the VIP again" in ansible.play("rollback.yml", fails=True)
    eventually(lambda: c.instance(master)["holding"], "svipd has the VIP again")
    ansible.play("cutover.yml")
    writer.wait_writing()
    assert not [name for name in hosts if c.status(name)["observe"]]

    # The other way out of that failure: keepalived is repaired, and the rollback is repeated.
    since = now()
    assert "so svipd manages the VIP again" in ansible.play("rollback.yml", fails=True)
    eventually(lambda: c.instance(master)["holding"], "svipd has the VIP again")
    hosts[master].sh("rm -r /etc/systemd/system/keepalived.service.d; systemctl daemon-reload")
    ansible.play("rollback.yml")
    writer.wait_writing()
    assert managers(c, hosts) == DRY_RUN and c.holders() == {master}
    with c.redis(master) as r:
        assert writer.lost(r, since) == 0


@with_hosts
def test_two_masters_on_different_hosts(make_cluster, record):
    c, hosts = start_two_masters(make_cluster, OTHER_VIP)
    start_keepalived(c, hosts, ["h1", "h2"])
    ansible = with_package(c, hosts)
    with open(ansible.dir / "inventory.yml", "a") as inventory:
        inventory.write(f"      other:\n        interface: eth0\n        redis: 6380\n        address: [{OTHER_VIP}]\n")
    writers = {"h1": c.writer(rate=50, timeout=0.3), "h2": c.writer(vip=OTHER_VIP, port=6380, rate=50, timeout=0.3)}
    configure(ansible, *OBSERVE)
    for playbook, state in (("cutover.yml", SWITCHED), ("rollback.yml", DRY_RUN)):
        if playbook == "rollback.yml":
            c.observer.excuse("h1", VIP, "keepalived may preempt")
            c.observer.excuse("h2", OTHER_VIP, "keepalived may preempt")
        since = now()
        ansible.play(playbook)
        record(f"pause in {playbook}", max(pause(writer, since) for writer in writers.values()) * 1000)
        assert managers(c, hosts) == state and (c.holders(VIP), c.holders(OTHER_VIP)) == ({"h1"}, {"h2"})
    for (name, writer), instance in zip(writers.items(), c.instances):
        with c.redis(name, instance.port) as r:
            assert writer.lost(r) == 0


@pytest.mark.ci
def test_every_address_of_keepalived_is_found(tmp_path):
    write(tmp_path / "keepalived.conf", """
        ! virtual_ipaddress { 10.0.0.1 }
        include "more/*.conf"
        static_ipaddress {
            10.0.0.2/24 dev eth0 # a comment { }
        }
        virtual_server 10.0.0.3 80 {
            real_server 10.0.0.4 80 { weight 1 }
        }""")
    write(tmp_path / "more/a.conf", "vrrp_instance a {\r\n unicast_peer {\r\n 10.0.0.5\r\n }\r\n virtual_ipaddress\r\n {\r\n 10.0.0.6\r\n"
          " @h1 10.0.0.7\r\n }\r\n}\nincluder deeper/b")
    write(tmp_path / "more/deeper/b", "vrrp_instance b { virtual_ipaddress_excluded { FD00::8/64 } }")
    for program in ("systemctl", "svipctl"):
        write(tmp_path / "bin" / program, "#!/bin/sh\nexit 1\n", mode=0o755)

    def show(name):
        return json.loads(subprocess.check_output(["sh", SWITCH, "show", tmp_path / name], env={"PATH": f"{tmp_path}/bin:/usr/bin:/bin"}))
    assert show("keepalived.conf")["addresses"] == ["10.0.0.6", "10.0.0.7", "fd00::8", "10.0.0.2", "virtual_server 10.0.0.3"]
    assert show("missing.conf") == {"keepalived": False, "addresses": [], "svipd": None}


@pytest.mark.ci
def test_every_file_of_the_role_is_installed():
    listed = set(re.findall(r"%D%/(ansible/\S+)", (REPO / "etc/local.mk").read_text()))
    assert listed == {str(path.relative_to(REPO / "etc")) for path in (REPO / "etc/ansible").rglob("*") if path.is_file()}
