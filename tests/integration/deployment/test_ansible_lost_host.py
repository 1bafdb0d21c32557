# SPDX-License-Identifier: BSD-2-Clause
"""How doc/DEPLOY.md removes a host that is permanently lost from a cluster that Ansible manages."""

import re

import pytest
from automatic import call
from cluster import REPO
from netns import eventually
from playbooks import Ansible, needs_ansible
from procedures import served
from prose import unwrap_prose
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, built, debians, needs_systemd

pytestmark = [pytest.mark.soak, pytest.mark.auto_failover_off, needs_systemd, needs_ansible]

PASSWORDS = f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nrequirepass {SENTINEL_PASSWORD}\n"


def lose_for_good(host):
    host.ended.set()
    host.thread.join()
    host.lose_power()


def test_two_hosts_survive_a_failure_after_the_lost_one_is_removed(make_cluster):
    page = unwrap_prose((REPO / "doc/DEPLOY.md").read_text())
    steps, = re.findall(r"The one exception is the removal.*?(?=\n#)", page, re.S)
    for words in "(OPERATE.md#remove-a-host)", "`min-replicas-to-write 0`", "`svipd_sentinels`":
        assert words in steps
    c, hosts = debians(make_cluster, extra=["h4"], sentinel=PASSWORDS)
    for name in c.nodes:
        call(c, name, "CONFIG", "SET", "min-replicas-to-write", 1)  # as in the guide for bare hosts
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml")
    call(c, "h1", "SET", "old", "1")
    lose_for_good(hosts["h3"])

    c.nodes, c.sentinels = ["h1", "h2"], ["h1", "h2", "h4"]
    c.start_sentinel("h4")
    for name in c.nodes:
        call(c, name, "CONFIG", "SET", "min-replicas-to-write", 0)
        call(c, name, "CONFIG", "REWRITE")
    inventory = ansible.dir / "inventory.yml"
    inventory.write_text(re.sub(r" *h3: .*\n", "", inventory.read_text())
                         + f"    svipd_sentinels: {[c.address(name) for name in c.sentinels]}\n")
    ansible.play("install.yml", "-e", "svipd_ready_timeout=5", fails=True)  # It waits for h3.
    command, = re.findall("`(svipctl config apply /.*?)`", steps)
    hosts["h1"].sh(command.replace("10.0.0.", "10.77.0."))
    eventually(lambda: not any(c.status(name)["change"] for name in c.nodes),
               "the change has ended", patience=90, every=1)
    ansible.play("install.yml")

    for name in "h2", "h1":
        hosts[name].sh("svipctl handover --all; systemctl restart $R-server $R-sentinel svipd")
        hosts[name].sh("svipctl wait-ready 100")
    master = served(c)
    hosts[master].sh("svipctl wait-ready 100")
    lose_for_good(hosts[master])
    c.wait_settled(but=[master], patience=90)
    served(c)
