# SPDX-License-Identifier: BSD-2-Clause
"""The ways from the package to the first handover, pasted into terminals on booted hosts."""

import re

import pytest
from cluster import Cluster
from netns import eventually
from readme_steps import (at_a_terminal, copy_to_others, follow_the_readme, here, install_package,
                          package_for, read_steps)
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, Debian, Protected, needs_systemd

pytestmark = [pytest.mark.soak, needs_systemd]
PACKAGE = "deb/svipd_*.deb"

# Users have this in their own scripts and notes.
STEP_2_OF_1_5_1 = r"""
conf=$(svipctl config generate --sentinel 10.0.0.11:26379) &&
sed s/CHANGE-ME/10.0.0.50/ <<<"$conf" >/etc/svipd/svipd.conf &&
sed -i 's/^#fence/fence/' /etc/svipd/svipd.conf &&
(umask 077; IFS= read -rsp 'Password of Redis: ' p && echo &&
    printf '%s\n' "$p" >/etc/svipd/redis.password) &&
(umask 077; IFS= read -rsp 'Password of Sentinel: ' p && echo &&
    printf '%s\n' "$p" >/etc/svipd/sentinel.password) &&
svipctl keygen /etc/svipd/key && chown -h svipd: /etc/svipd/*
"""


class Host(Debian):
    """It runs Redis or Valkey, which have passwords if the cluster has."""

    def __init__(self, c, name, product):
        self.product = product
        super().__init__(c, name, system="soak/host" if product == "redis" else "soak/valkey")

    def _configure_redis(self):
        owner = (self.base / "var/lib" / self.product).stat()
        lines = (f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n",
                 f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nrequirepass {SENTINEL_PASSWORD}\n")
        self._install_redis((owner.st_uid, owner.st_gid), *lines * isinstance(self.c, Protected))


def boot_hosts(make_cluster, product="redis", kind=Protected):
    c = make_cluster(kind=kind, start=False)
    hosts = {name: c.add(Host(c, name, product)) for name in c.nodes}
    for host in hosts.values():
        host.sh("systemctl start $R-server $R-sentinel")
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()]
               == [(2, 3)] * 3, c.views, patience=90)
    return c, hosts


def hand_over_without_loss(c, hosts, step):
    c.wait_holder("h1")
    writer = c.writer()
    at_a_terminal(hosts["h3"], step)
    writer.wait_writing()
    holder, = c.holders()
    with c.redis(holder) as r:
        assert holder != "h1" and not writer.missing(r)


def follow_remaining_steps(c, hosts, copy, start, look, handover):
    copy_to_others(c, hosts, copy)
    for host in hosts.values():
        at_a_terminal(host, start)
    at_a_terminal(hosts["h2"], look)
    hand_over_without_loss(c, hosts, handover)


@pytest.mark.parametrize("kind", [Protected, Cluster], ids=["passwords", "open"])
@pytest.mark.parametrize("product", ["redis", "valkey"])
def test_the_readme_ends_in_a_handover_without_loss(make_cluster, product, kind):
    c, hosts = boot_hosts(make_cluster, product, kind)
    package = PACKAGE if product == "redis" else package_for(hosts["h1"].base, c.dir)
    options = {} if kind is Protected else {"passwords": {}}
    hand_over_without_loss(c, hosts, follow_the_readme(c, hosts, package, **options))


@pytest.mark.parametrize("option", ["", " --dir '/srv/a b/svipd'"], ids=["default", "elsewhere"])
def test_the_steps_that_setup_prints_end_in_a_handover_without_loss(make_cluster, option):
    c, hosts = boot_hosts(make_cluster)
    install_package(hosts, PACKAGE)
    shown = at_a_terminal(hosts["h1"], read_steps()[1].strip() + option, "Sentinel", "Redis")
    print(shown)
    assert "svipctl: " not in shown and "note: " not in shown
    printed = re.search(r"^# on this.*(?=^status 0)", shown.replace("\r", ""), re.S | re.M)[0]
    follow_remaining_steps(c, hosts, *printed.split("\n\n"))


def test_step_2_of_the_readme_of_1_5_1_still_works(make_cluster):
    c, hosts = boot_hosts(make_cluster)
    install_package(hosts, PACKAGE)
    at_a_terminal(hosts["h1"], here(STEP_2_OF_1_5_1), "Sentinel", "Redis", "Sentinel")
    follow_remaining_steps(c, hosts, *read_steps()[2:])
