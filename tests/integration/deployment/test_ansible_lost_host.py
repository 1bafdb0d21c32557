# SPDX-License-Identifier: BSD-2-Clause
"""How doc/DEPLOY.md removes a host that is permanently lost from a cluster that Ansible manages."""

import re

import pytest
from automatic import call
from cluster import REPO, SENTINEL_PORT
from netns import eventually
from playbooks import Ansible, needs_ansible
from procedures import served
from prose import unwrap_prose
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, built, debians, needs_systemd

pytestmark = [pytest.mark.soak, pytest.mark.heavy, pytest.mark.auto_failover_off, needs_systemd, needs_ansible]

PASSWORDS = f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nrequirepass {SENTINEL_PASSWORD}\n"


def lose_for_good(host):
    host.ended.set()
    host.thread.join()
    host.lose_power()


def reset_sentinels(c):
    """Resets one at a time. Each must then find the one replica and the Sentinels that are left."""
    def count_known(name):
        view = c.sentinel_view(name)
        return view["replicas"], view["sentinels"]
    eventually(lambda: len(call(c, "h1", "ROLE")[2]) == 1, "the master no longer lists h3",
               patience=90, every=1)
    assert count_known("h1") == (2, 4), "without a reset, a Sentinel still counts h3"
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "RESET", "*")
        eventually(lambda: count_known(name) == (1, 3), c.views, patience=60, every=1)


def test_two_hosts_survive_a_failure_after_the_lost_one_is_removed(make_cluster):
    page = unwrap_prose((REPO / "doc/DEPLOY.md").read_text())
    section, = re.findall(r"The one exception is the removal.*?(?=\n#)", page, re.S)
    prepare, edit, play, declare, play_again, reset = re.findall(r"^\d\. (.*)", section, re.M)
    c, hosts = debians(make_cluster, extra=["h4"], sentinel=PASSWORDS)
    for name in c.nodes:
        call(c, name, "CONFIG", "SET", "min-replicas-to-write", 1)  # as in the guide for bare hosts
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml")
    call(c, "h1", "SET", "old", "1")
    lose_for_good(hosts["h3"])

    assert "(OPERATE.md#remove-a-host)" in prepare and "`min-replicas-to-write 0`" in prepare
    c.nodes, c.sentinels = ["h1", "h2"], ["h1", "h2", "h4"]
    c.start_sentinel("h4")
    for name in c.nodes:
        call(c, name, "CONFIG", "SET", "min-replicas-to-write", 0)
        call(c, name, "CONFIG", "REWRITE")

    assert "`inventory.yml`" in edit and "`svipd_sentinels`" in edit
    inventory = ansible.dir / "inventory.yml"
    inventory.write_text(re.sub(r" *h3: .*\n", "", inventory.read_text())
                         + f"    svipd_sentinels: {[c.address(name) for name in c.sentinels]}\n")

    output = ansible.play(*" ".join(re.findall("`(.*?)`", play)).split(), fails=True)
    assert re.findall(r"^TASK \[svipd : (.*?)]", output, re.M)[-1] == "Wait until a failover would work"

    command, = re.findall("`(svipctl config apply /.*?)`", declare)
    hosts["h1"].sh(command.replace("10.0.0.", "10.77.0."))
    eventually(lambda: not any(c.status(name)["change"] for name in c.nodes),
               "the change has ended", patience=90, every=1)

    ansible.play(*re.findall("`(.*?)`", play_again))

    assert "`ROLE`" in reset and "(OPERATE.md#reset-the-sentinels)" in reset
    reset_sentinels(c)

    for name in "h2", "h1":
        hosts[name].sh("svipctl handover --all; systemctl restart $R-server $R-sentinel svipd")
        hosts[name].sh("svipctl wait-ready 100")
    master = served(c)
    hosts[master].sh("svipctl wait-ready 100")
    lose_for_good(hosts[master])
    c.wait_settled(but=[master], patience=90)
    served(c)
