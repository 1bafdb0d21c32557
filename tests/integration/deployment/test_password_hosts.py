# SPDX-License-Identifier: BSD-2-Clause
"""Follows "Passwords" of doc/OPERATE.md on hosts with systemd, beside a client that keeps its connection and one that does not."""

import re
import shlex

import pytest
from cluster import SENTINEL_PORT, Cluster
from netns import eventually
from passwords import assert_never_rejected, hash_password, start_clients
from procedures import CONF, DefaultUserHost, needs_hosts, read_section, served
from resp import pairs
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, Protected, Server, write
from upkeep import restart_cluster

NEW = {6379: "k7$Qx&/w#9z!p", SENTINEL_PORT: "#an0ther;one"}


class OpenHost(DefaultUserHost):
    """Neither Redis nor Sentinel has a password."""

    def _install_redis(self, owner, redis="", sentinel=""):
        Server._install_redis(self, owner, redis, "sentinel down-after-milliseconds mymaster 10000\n")

    def _install_svipd(self, settings):
        super()._install_svipd(settings)
        conf = self.root / CONF.lstrip("/")
        conf.write_text(re.sub(r"^\w+-password-file.*\n", "", conf.read_text(), flags=re.M))
        for file in conf.parent.glob("*.password"):
            file.unlink()


def refuses_a_password_in_the_unit(host):
    drop_in = host.path(f"/etc/systemd/system/{host.product}-server.service.d/password.conf")
    write(drop_in, f"[Service]\nExecStart=\nExecStart=/usr/bin/{host.product}-server /etc/{host.product}/{host.product}.conf"
                   f" --supervised systemd --daemonize no --masterauth {REDIS_PASSWORD}\n")
    shown = host.sh("systemctl daemon-reload; ! echo unused | svipctl password --yes")
    assert "--masterauth in the command line of its unit" in shown and "Nothing was changed" in shown
    drop_in.unlink()
    host.sh("systemctl daemon-reload")


@needs_hosts
@pytest.mark.parametrize("product, kind", [("redis", DefaultUserHost), ("valkey", OpenHost), ("redis", OpenHost)],
                         ids=["redis-changed", "valkey-first", "redis-first"])
def test_both_passwords_are_set_and_survive_a_crash_and_restarts(make_cluster, product, kind):
    add, finish = re.findall("run `(svipctl password.*?)`", read_section("Passwords"))
    passwords = {} if kind is OpenHost else {6379: REDIS_PASSWORD, SENTINEL_PORT: SENTINEL_PASSWORD}
    c = make_cluster(kind=Protected, start=False)
    if kind is OpenHost:
        c.redis = lambda name, port=6379: Cluster.redis(c, name, port)
    hosts = [c.add(kind(c, name, {}, "appendonly yes\n", product)) for name in c.nodes]
    for host in hosts:
        host.sh("svipctl wait-ready 300 && { svipctl tune --yes || [ $? = 3 ]; }", timeout=400)
    with c.redis("h1") as link:
        link.call("SET", "old", "1")
    clients = start_clients(c, passwords)
    refuses_a_password_in_the_unit(hosts[1])

    for port, option in (6379, ""), (SENTINEL_PORT, "--sentinel"):
        for host in hosts:
            print(host.sh(f"echo {shlex.quote(NEW[port])} | {add} {option} --yes"))
        passwords[port] = NEW[port]
        assert_never_rejected(clients)
        print(hosts[1].sh(f"echo {shlex.quote(NEW[port])} | {finish} {option} --yes"))
    vars(c).pop("redis", None)
    c.redis_password, c.sentinel_password = NEW.values()

    def assert_only_new():
        for host in hosts:
            for port, password in NEW.items():
                with c.redis(host.name, port) as link:
                    assert pairs(link.call("ACL", "GETUSER", "default"))["passwords"] == [hash_password(password)]
    assert_only_new()
    assert_never_rejected(clients)
    assert (served(c), c.epoch()) == ("h1", 0)

    for host in hosts:
        host.sh("svipctl wait-ready 300", timeout=400)
    hosts[0].sh("systemctl kill -s KILL $R-server")
    c.wait_settled(but=["h1"], patience=90)
    for host in hosts:
        host.sh("svipctl wait-ready 300", timeout=400)
    restart_cluster(c, hosts)
    assert_only_new()
    served(c)
    assert_never_rejected(clients)
    for host in hosts:
        eventually(lambda: c.svipctl(host.name, "health").returncode == 0, lambda: c.svipctl(host.name, "status").stdout, patience=90, every=1)
        shown = host.sh("svipctl check || :; journalctl; cat /var/log/$R/*.log || :")
        assert "requirepass in" not in shown and not any(password in shown for password in NEW.values())
