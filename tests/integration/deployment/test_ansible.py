# SPDX-License-Identifier: BSD-2-Clause
"""The playbooks of etc/ansible, run as doc/DEPLOY.md says, on Debian hosts whose Redis and Sentinel have passwords."""

import hashlib
import json
import re
import secrets
import shutil

import netns
import pytest
from automatic import assert_nothing_lost
from cluster import SENTINEL_PORT
from netns import eventually, now
from outages import FailoverWatch
from playbooks import Ansible, needs_ansible
from servers import built, debians, needs_systemd, write

pytestmark = [pytest.mark.soak, pytest.mark.heavy, pytest.mark.auto_failover_off, needs_systemd, needs_ansible]

VIP = "10.77.0.50"


def need_a_library(ansible):
    """Makes the package depend on another one. That is in a repository on each host, whose list apt has not read yet."""
    ansible.repack_deb("^Depends: ", r"\g<0>library, ")
    control = "Package: library\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: nothing\n"
    write(ansible.dir / "library/DEBIAN/control", control)
    for host in ansible.hosts.values():
        package = host.path("/srv/library.deb")
        netns.run(None, "dpkg-deb", "-b", ansible.dir / "library", package)
        write(host.path("/srv/Packages"), f"{control}Filename: ./library.deb\nSize: {package.stat().st_size}\n"
              f"SHA256: {hashlib.sha256(package.read_bytes()).hexdigest()}\n")
        write(host.path("/etc/apt/sources.list"), "deb [trusted=yes] file:/srv ./\n")


def pids(c):
    return {c.status(name)["pid"] for name in c.nodes}


def removed(c, hosts, ansible, record):
    holder, epoch, writer = c.wait_settled(), c.epoch(), c.writer()
    since = now()
    assert ansible.play("remove.yml") > 0
    writer.wait_writing()
    gap = writer.outage(since)[0]
    record("pause at the removal", gap * 1000)
    assert gap < 2 and (c.holders(), c.epoch()) == ({holder}, epoch)
    for host in hosts.values():
        assert host.sh("find /etc/svipd /var/lib/svipd /usr/sbin/svipd ! -type d 2>/dev/null || :; nft list tables") == ""
    assert ansible.play("remove.yml") == 0


def test_install_upgrade_reconfigure_reboot_and_remove(make_cluster, record):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    need_a_library(ansible)
    assert ansible.play("install.yml", "--check") > 0 and '+vip "mymaster" {' in ansible.output
    assert not [host for host in hosts.values() if host.path("/etc/svipd").exists() or host.path("/var/cache/svipd.deb").exists()]
    assert "library" in ansible.play("install.yml", "-e", "svipd_update_cache=false", fails=True)
    assert ansible.play("install.yml") > 0
    c.wait_holder("h1")
    assert ansible.play("install.yml") == ansible.play("install.yml", "--check") == 0

    writer, before = c.writer(), pids(c)
    ansible.repack_deb("^Version: .*", r"\g<0>+1")
    assert ansible.play("install.yml", "-e", '{"svipd_settings": {"log-level": "notice", "arp": {"refresh": "30s"}}}') > 0
    assert not pids(c) & before and all(host.sh("dpkg-query -W svipd").endswith("+1\n") for host in hosts.values())
    before = pids(c)
    assert ansible.play("install.yml", "-e", '{"svipd_settings": {"ttl-min": 254}}') > 0
    assert not pids(c) & before, "this key needs a restart"
    assert len(c.observer.holds(VIP)) == 1 and c.epoch() == 0

    failovers, since = c.add(FailoverWatch(c)), now()
    ansible.play("reboot.yml")
    assert all(host.boots > 1 for host in hosts.values()) and c.epoch() >= 1
    writer.wait_writing()
    record("longest pause in the rolling reboot", writer.outage(since)[0] * 1000)
    with c.redis(c.wait_settled()) as r:
        assert writer.lost(r) == 0 and failovers.outage_besides(writer, since) < 2

    assert "whole cluster" in ansible.play("remove.yml", "--limit", "h1", fails=True)
    removed(c, hosts, ansible, record)


def test_an_upgrade_does_not_need_sentinels_that_could_win_an_election(make_cluster):
    """With a quorum of all Sentinels, they cannot replace a host that is lost. But auto-failover can, so each standby is ready."""
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    options = "-e", "svipd_ready_timeout=60"
    ansible.play("install.yml", *options)
    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "SET", "mymaster", "quorum", 3)
    netns.eventually(lambda: all("NOT READY" in host.sh("svipctl status || :") for host in hosts.values()),
                     "every node has noticed the quorum", every=1, patience=60)

    writer, before = c.writer(), pids(c)
    ansible.repack_deb("^Version: .*", r"\g<0>+1")
    assert ansible.play("install.yml", *options) > 0
    assert not pids(c) & before and all(host.sh("dpkg-query -W svipd").endswith("+1\n") for host in hosts.values())
    assert len(c.observer.holds(VIP)) == 1 and c.epoch() == 0
    assert_nothing_lost(c, writer, "h1")


def test_an_allowed_used_address_is_loaded_without_a_restart(make_cluster):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml")
    used, show_pid = "10.77.0.61", "systemctl show -p MainPID svipd"
    c.add_vip("client", used)
    before = [host.sh(show_pid) for host in hosts.values()]
    variables = {"svipd_vips": {"mymaster": {"interface": "eth0", "address": [VIP, used]}},
                 "svipd_allow_used_address": True, "svipd_ready_timeout": 5}
    ansible.play("install.yml", "-e", json.dumps(variables), fails=True)  # The conflict keeps the hosts from being ready.
    eventually(lambda: len(c.instance("h1")["addresses"]) == 2, "the address is active", patience=60)
    assert [host.sh(show_pid) for host in hosts.values()] == before


def test_a_used_address_a_failed_run_and_a_removal_without_auto_failover(make_cluster, record):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    c.observer.excuse("client", VIP, "a stranger")
    c.add_vip("client")
    output = ansible.play("install.yml", fails=True)
    assert c.hosts["client"].mac in output and "svipd_allow_used_address" in output
    assert c.holders() == {"client"} and not [host for host in hosts.values() if host.path("/etc/svipd/key").exists()]
    ansible.play("install.yml", "--check", "-e", "svipd_allow_used_address=true")
    c.delete_vip("client")
    manual = "-e", '{"svipd_settings": {"auto-failover": false}}'
    ansible.play("install.yml", *manual)

    new_key = "-e", f"svipd_key={secrets.token_hex(32)}"
    assert "log-levle" in ansible.play("install.yml", *new_key, "-e", '{"svipd_settings": {"log-levle": "info"}}', fails=True)
    ansible.play("install.yml", *new_key, *manual)
    hosts["h2"].sh("systemctl restart svipd")
    c.wait_peers(patience=60)
    removed(c, hosts, ansible, record)


def test_the_removal_refuses_while_a_replica_is_blocked(make_cluster):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml", "-e", '{"svipd_settings": {"max-data-loss": "3s"}}')
    c.writer()
    with c.redis("h3") as redis:
        redis.call("CONFIG", "SET", "masterauth", "wrong")
        redis.call("CLIENT", "KILL", "TYPE", "master")
        netns.eventually(lambda: redis.call("CONFIG", "GET", "replica-priority")[1] == "0",
                         "the replica is blocked", patience=60)
    before = pids(c)
    assert "blocked a replica" in ansible.play("remove.yml", fails=True) and pids(c) == before


def keep_starting(host, unit):
    """Restarts a unit, which systemd then calls "activating" although its program works."""
    write(host.path(f"/etc/systemd/system/{unit}.service.d/slow.conf"),
          "[Service]\nExecStartPost=/bin/sleep infinity\nTimeoutStartSec=infinity\n")
    host.sh(f"systemctl daemon-reload; systemctl --no-block restart {unit}")
    netns.eventually(lambda: "start-post" in host.sh(f"systemctl show -p SubState {unit}"),
                     f"{unit} is starting", patience=60)


def test_the_removal_keeps_the_vip_of_an_svipd_that_is_still_starting(make_cluster, record):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml")
    c.wait_holder("h1")
    keep_starting(hosts["h1"], "svipd")
    removed(c, hosts, ansible, record)


def build_empty_rpm(c, name, provides=()):
    write(c.dir / f"rpm/{name}.spec", f"Name: {name}\nVersion: 1\nRelease: 1\nSummary: {name}\nLicense: none\nBuildArch: noarch\n"
          + "".join(f"Provides: {each}\n" for each in provides) + "%description\n%files\n")
    netns.run(None, "rpmbuild", "--define", f"_topdir {c.dir}/rpm", "-bb", c.dir / f"rpm/{name}.spec")
    return next(c.dir.glob(f"rpm/RPMS/*/{name}-*.rpm"))


def offer_unsigned_library(host, package, provides):
    """Puts the package into a repository that demands signatures."""
    def checksum(path):
        return f'<checksum type="sha256">{hashlib.sha256(path.read_bytes()).hexdigest()}</checksum>'
    primary = host.path("/srv/repodata/primary.xml")
    write(primary, '<metadata xmlns="http://linux.duke.edu/metadata/common" xmlns:rpm="http://linux.duke.edu/metadata/rpm" packages="1">'
          f'<package type="rpm"><name>library</name><arch>noarch</arch><version epoch="0" ver="1" rel="1"/>{checksum(package)}'
          f'<size package="{package.stat().st_size}"/><location href="library.rpm"/>'
          f'<format><rpm:provides><rpm:entry name="{provides}"/></rpm:provides></format></package></metadata>')
    write(host.path("/srv/repodata/repomd.xml"), '<repomd xmlns="http://linux.duke.edu/metadata/repo"><data type="primary">'
          f'{checksum(primary)}<location href="repodata/primary.xml"/></data></repomd>')
    shutil.copy(package, host.path("/srv/library.rpm"))
    write(host.path("/etc/yum.repos.d/local.repo"), "[local]\nname=local\nbaseurl=file:///srv\ngpgcheck=1\ngpgkey=file:///srv/key\n")


def test_rpm_package_an_unsigned_library_and_a_forgotten_password(make_cluster, record):
    """With Debian's dnf. A package without files tells it that the libraries are there."""
    package = built("rpm/RPMS/*/svipd-[0-9]*.rpm")
    c, hosts = debians(make_cluster)
    needed = {line.split()[0] for line in netns.run(None, "rpm", "-qpR", package).splitlines() if not line.startswith("rpmlib")}
    missing = min(name for name in needed if name.startswith("libev."))
    base = build_empty_rpm(c, "base", needed - {missing} | {"system-release(releasever) = 9"})
    library = build_empty_rpm(c, "library", [missing])
    for host in hosts.values():
        offer_unsigned_library(host, library, missing)
        shutil.copy(base, host.path("/root/base.rpm"))
        host.sh("rpm -i base.rpm")
    ansible = c.add(Ansible(c, hosts, package))
    # A newer ansible-core chooses its module for dnf by this fact, which is "apt" on these hosts.
    with open(ansible.dir / "secrets.yml", "a") as variables:
        variables.write("\nansible_facts: { pkg_mgr: dnf }\n")
    assert "library.rpm is not signed" in ansible.play("install.yml", fails=True)
    for host in hosts.values():
        host.sh("rpm -i /srv/library.rpm")
    assert "svipd.rpm is not signed" in ansible.play("install.yml", "-e", "svipd_rpm_signed=true", fails=True)
    output = ansible.play("install.yml", "-e", '{"svipd_redis_password": "", "svipd_ready_timeout": 10}', fails=True)
    assert re.search(r"^fatal: .*(password|NOAUTH)", output, re.M)
    assert ansible.play("install.yml") > 0
    assert ansible.play("install.yml") == 0
    c.handover("h1")
    removed(c, hosts, ansible, record)
