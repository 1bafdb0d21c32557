# SPDX-License-Identifier: BSD-2-Clause
"""The playbooks of etc/ansible, run as doc/DEPLOY.md says, on Debian hosts whose Redis and Sentinel have passwords."""

import os
import re
import shutil
import subprocess

import netns
import pytest
from cluster import REPO
from netns import now
from outages import FailoverWatch
from servers import PATH, REDIS_PASSWORD, SENTINEL_PASSWORD, built, debians, needs_systemd, recipes, write

pytestmark = [pytest.mark.soak, pytest.mark.auto_failover_off, needs_systemd,
              pytest.mark.skipif(not shutil.which("ansible-playbook"), reason="needs Ansible")]

VIP = "10.77.0.50"

# Stands in for ssh: runs its last argument on the host. 255 means that the host is unreachable. A shell waits for the command,
# because nsenter would stop for good when a shutdown stops its child.
SSH = """#!/bin/sh
for word; do host=$command; command=$word; done
read -r pid <"%s/$host.pid" && [ -d "/proc/$pid" ] || exit 255
exec nsenter --no-fork -t "$pid" -a env -i PATH=%s HOME=/root sh -c 'sh -c "$1"; exit $?' sh "$command"
"""


class Ansible:
    def __init__(self, c, package):
        self.c, self.dir = c, c.dir / "ansible"
        shutil.copytree(REPO / "etc/ansible", self.dir)
        self.package = shutil.copy(package, self.dir / f"svipd{package.suffix}")
        inventory = self.dir / "inventory.yml"
        inventory.write_text(inventory.read_text().replace("10.0.0.", "10.77.0.").replace(".deb", package.suffix))
        secrets, = recipes("DEPLOY.md", "Ansible", "yaml")
        for word, value in (("KEY", c.key), ("REDIS", REDIS_PASSWORD), ("SENTINEL", SENTINEL_PASSWORD)):
            secrets = secrets.replace(f'"{word}"', f'"{value}"')
        write(self.dir / "secrets.yml", secrets)
        write(self.dir / "ssh", SSH % (c.dir, PATH), mode=0o755)
        write(self.dir / "ansible.cfg", f"[defaults]\nlocal_tmp = {self.dir}/tmp\nremote_user = root\ninterpreter_python = /usr/bin/python3\n"
              f"[ssh_connection]\nssh_executable = {self.dir}/ssh\nssh_args =\npipelining = true\ntransfer_method = piped\n")

    def play(self, name, *options, fails=False):
        """Returns the number of changes, or the output if it is meant to fail."""
        command, = recipes("DEPLOY.md", "Ansible")
        done = subprocess.run([*command.replace("install.yml", name).split(), "--diff", *options], cwd=self.dir, input="vault\n",
                              capture_output=True, text=True, timeout=1200, start_new_session=True,
                              env={**os.environ, "LC_ALL": "C.UTF-8", "ANSIBLE_HOME": str(self.dir)})
        assert (done.returncode != 0) == fails, done.stdout + done.stderr
        assert not [s for s in (self.c.key, REDIS_PASSWORD, SENTINEL_PASSWORD) if s in done.stdout + done.stderr]
        return done.stdout if fails else sum(map(int, re.findall(r" changed=(\d+)", done.stdout)))

    def newer_deb(self):
        """Gives the same files a higher version."""
        tree = self.dir / "unpacked"
        netns.run(None, "dpkg-deb", "-R", self.package, tree)
        control = tree / "DEBIAN/control"
        control.write_text(re.sub("^Version: .*", r"\g<0>+1", control.read_text(), flags=re.M))
        netns.run(None, "dpkg-deb", "-Znone", "-b", tree, self.package)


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
    ansible = Ansible(c, built("deb/svipd_*.deb"))
    assert ansible.play("install.yml") > 0
    c.wait_holder("h1")
    assert ansible.play("install.yml") == 0

    writer, before = c.writer(), pids(c)
    ansible.newer_deb()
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


def test_rpm_package_and_a_forgotten_password(make_cluster, record):
    """With Debian's dnf. A package without files tells it that the libraries are there."""
    package = built("rpm/RPMS/*/svipd-[0-9]*.rpm")
    c, hosts = debians(make_cluster)
    needed = {line.split()[0] for line in netns.run(None, "rpm", "-qpR", package).splitlines() if not line.startswith("rpmlib")}
    write(c.dir / "rpm/base.spec", "Name: base\nVersion: 1\nRelease: 1\nSummary: base\nLicense: none\n"
          + "".join(f"Provides: {name}\n" for name in needed | {"system-release(releasever) = 9"}) + "%description\n%files\n")
    netns.run(None, "rpmbuild", "--define", f"_topdir {c.dir}/rpm", "-bb", c.dir / "rpm/base.spec")
    for host in hosts.values():
        shutil.copy(next(c.dir.glob("rpm/RPMS/*/base-*.rpm")), host.path("/root/base.rpm"))
        host.sh("rpm -i base.rpm")
    ansible = Ansible(c, package)
    assert "password" in ansible.play("install.yml", "-e", '{"svipd_redis_password": "", "svipd_ready_timeout": 10}', fails=True)
    assert ansible.play("install.yml") > 0
    assert ansible.play("install.yml") == 0
    c.handover("h1")
    removed(c, hosts, ansible, record)
