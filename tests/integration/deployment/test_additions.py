# SPDX-License-Identifier: BSD-2-Clause
"""Types "Add a master" of doc/OPERATE.md, and gives Sentinel a first password by hand, while a client of the first master loses no request."""

import re
import shlex
import textwrap

import pytest
from cluster import SENTINEL_PORT, Cluster
from netns import eventually
from procedures import CONF, DefaultUserHost, begin, on_hosts, password_steps, read_section
from readme_steps import Application
from resp import Resp, RespError
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, Server
from upkeep import GUIDE, check_failover, copy_files, restart_cluster
from vips import VIP

JOBS_VIP, JOBS_PASSWORD = "10.77.0.51", "j0bs$&#`x"


def read_settings(heading):
    block, = re.findall(r"```ini\n(.*?)^ *```", read_section(heading), re.S | re.M)
    return textwrap.dedent(block).replace("10.0.0.", "10.77.0.")


def copy_and_reload(hosts):
    first, *others = hosts
    command = "svipctl config export | ssh 10.0.0.12 svipctl config import"
    for host in others:
        copy_files(first, host, lambda: first.type(command, own={"10.0.0.12": host.host.ip4}))
    for host in hosts:
        host.type("svipctl reload")


def call_jobs(c, *words):
    with Resp(JOBS_VIP, 6380, ns=c.hosts["client"].ns, timeout=5) as link:
        link.call("AUTH", JOBS_PASSWORD)
        return link.call(*words)


@on_hosts
def test_a_master_is_added_with_its_own_vip_and_password(make_cluster, product):
    c, *hosts = begin(make_cluster, product, GUIDE, kind=DefaultUserHost)
    h1, h2, h3 = hosts
    shown = h1.sh(f"svipctl setup --sentinel {h1.host.ip4} --vip jobs={JOBS_VIP} --dir /etc/svipd || :")
    assert '"Add a master" in OPERATE.md' in shown and len(shown.splitlines()) == 1

    def add_master():
        for host in hosts:
            host.follows("Add a master", password=JOBS_PASSWORD)
        for host in h2, h3:
            host.follows("Add a master", 1, password=JOBS_PASSWORD, says="OK OK")
        for host in hosts:
            host.follows("Add a master", 2, password=JOBS_PASSWORD, says="OK OK")
        h1.follows("Add a master", 3, password=JOBS_PASSWORD)
        h1.path(CONF).write_text(h1.path(CONF).read_text() + read_settings("Add a master"))
        copy_and_reload(hosts)
        for host in reversed(hosts):
            host.type("svipctl tune jobs", own={"tune": "tune --yes"}, password=JOBS_PASSWORD)
        for host in hosts:
            host.type("svipctl wait-ready 300", says="ready: jobs")
    Application(c, "h1", VIP).write_while(add_master)
    assert (c.epoch(), call_jobs(c, "KEYS", "*"), call_jobs(c, "SET", "job", "1")) == (0, [], "OK")

    h2.follows("Add a master", password="another", status=1)  # The file has its role by now, and must stay.
    h1.sh("svipctl handover jobs && svipctl wait-ready 300", timeout=400)
    for host in hosts:
        host.sh("svipctl handover --all && svipctl wait-ready 300 && systemctl restart $R-server@jobs $R-sentinel &&"
                "svipctl wait-ready 300 && systemctl is-enabled $R-server@jobs", timeout=700)
    assert call_jobs(c, "GET", "job") == "1"

    def read_pid():
        return h2.sh("systemctl show -p MainPID $R-server@jobs")
    before, variables = read_pid(), re.search("set `(UNIT=.*?)`", read_section("Upgrade Redis"))[1]
    h2.stands_in("apt-get", "")
    h2.follows("Upgrade Redis", password=JOBS_PASSWORD, variables=variables, own={"$R-cli": "$R-cli -p 6380"})
    assert read_pid() != before and call_jobs(c, "GET", "job") == "1"


class OpenHost(DefaultUserHost):
    """Its Sentinel has no password."""

    def _install_redis(self, owner, redis="", sentinel=""):
        Server._install_redis(
            self, owner, f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n{redis}",
            f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nsentinel down-after-milliseconds mymaster 10000\n")

    def _install_svipd(self, settings):
        super()._install_svipd(settings)
        conf = self.root / CONF.lstrip("/")
        conf.write_text(re.sub("^sentinel-password-file.*\n", "", conf.read_text(), flags=re.M))
        (self.root / "etc/svipd/sentinel.password").unlink()


@on_hosts
def test_sentinel_gets_its_first_password_by_hand(make_cluster, product):
    c, *hosts = begin(make_cluster, product, GUIDE, kind=OpenHost)
    h1, advice = hosts[0], "svipctl password --sentinel"
    _, use, demand = password_steps("Sentinel's password", "Sentinel")
    for name in c.nodes:  # svipd may have looked before the Sentinels had found each other.
        eventually(lambda: c.svipctl(name, "health").returncode == 0, c.describe, patience=120, every=1)
    assert advice in " ".join(h1.sh("svipctl check || :").split())

    def enter(*commands):
        """Types the commands into one session on each host."""
        lines = shlex.quote("\n".join(commands).replace("NEW", SENTINEL_PASSWORD))
        for host in hosts:
            host.type("sentinel_cli", "^" + "OK " * len(commands), sentinel_password="",
                      own={"sentinel_cli": f"echo {lines} | sentinel_cli"})

    def ask_as_client():
        for name in c.sentinels:
            with Cluster.redis(c, name, SENTINEL_PORT) as link:
                assert link.call("AUTH", "default", SENTINEL_PASSWORD) == "OK"

    def set_password():
        ask_as_client()
        enter("SENTINEL CONFIG SET sentinel-user default", *use)
        file = "/etc/svipd/sentinel.password"
        h1.sh(f"echo {SENTINEL_PASSWORD} | install -o svipd -m 600 /dev/stdin {file}")
        h1.path(CONF).write_text(f'{h1.path(CONF).read_text()}sentinel-user = "default"\nsentinel-password-file = "{file}"\n')
        copy_and_reload(hosts)
        enter(*demand)
        ask_as_client()
        for host in hosts:  # These Sentinels have a timeout of 10 s.
            host.follows("Change a password by hand", says="OK 3 usable", own={"sleep 35": "sleep 15"})
    Application(c, "h1", VIP).write_while(set_password)
    assert c.epoch() == 0 and advice not in " ".join(h1.sh("svipctl check || :").split())
    for name in c.sentinels:
        with Cluster.redis(c, name, SENTINEL_PORT) as link, pytest.raises(RespError, match="NOAUTH"):
            link.call("SENTINEL", "MASTERS")
    writer = c.writer(rate=20)
    restart_cluster(c, hosts)
    check_failover(c, hosts, writer)
