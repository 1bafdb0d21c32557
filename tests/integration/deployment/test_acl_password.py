# SPDX-License-Identifier: BSD-2-Clause
"""Types the table in "Change a password by hand" of doc/OPERATE.md, for svipd's user and for the servers'."""

import re

import pytest
from automatic import call
from cluster import REPO, SENTINEL_PORT
from procedures import AclFileHost, DefaultUserHost, begin, password_steps
from resp import RespError
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, needs_systemd
from upkeep import GUIDE, check_failover, restart_cluster

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]

OLD, NEW = "the-old-password", "the-new-password"


def give_password_to_svipd(host, password):
    host.sh(f"echo {password} | tee /etc/svipd/redis.password /etc/svipd/sentinel.password")
    host.type("svipctl reload")


def create_users(c, hosts, aclfile):
    """svipd logs in as in svipd.conf(5). Replicas and Sentinels log in as "servers"."""
    rules = re.findall(r"^user (svipd .*)", (REPO / "doc/svipd.conf.5").read_text(), re.M)
    for name in c.nodes:
        for port, rule in zip((6379, SENTINEL_PORT), rules):
            with c.redis(name, port) as link:
                link.call("ACL", "SETUSER", *rule.replace("PASSWORD", OLD).split())
                link.call("ACL", "SETUSER", "servers", "on", f">{OLD}", "~*", "&*", "+@all")
                if aclfile:
                    link.call("ACL", "SAVE")
    for host in hosts:
        call(c, host.name, "CONFIG", "SET", "masteruser", "servers", "masterauth", OLD)
        call(c, host.name, "CONFIG", "REWRITE")
        with c.redis(host.name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "auth-user", "servers", "auth-pass", OLD)
            s.call("SENTINEL", "CONFIG", "SET", "sentinel-user", "servers")
            s.call("SENTINEL", "CONFIG", "SET", "sentinel-pass", OLD)
        host.sh(r"sed -i '/^cluster/a redis-user = svipd\nsentinel-user = svipd' /etc/svipd/*.conf")
        give_password_to_svipd(host, OLD)


@pytest.mark.parametrize("product, aclfile", [("redis", False), ("valkey", True)],
                         ids=["redis-inline", "valkey-aclfile"])
def test_the_passwords_of_acl_users_are_changed(make_cluster, product, aclfile):
    on_redis, on_sentinel = (password_steps(f"{server}'", server, aclfile) for server in ("Redis", "Sentinel"))
    masterauth, for_sentinel, save = password_steps("Redis' password", "Redis")[1]
    for_replica = masterauth, save
    for_other_sentinels, _ = password_steps("Sentinel's password", "Sentinel")[1]
    kind = AclFileHost if aclfile else DefaultUserHost
    c, *hosts = begin(make_cluster, product, GUIDE, kind=kind)
    create_users(c, hosts, aclfile)
    writer = c.writer(rate=20)

    def for_both_users(commands):
        change, *save = (command for command in commands if "requirepass" not in command)
        return change.replace("default", "svipd"), change.replace("default", "servers"), *save

    def change_users(step):
        for host in hosts:
            for command in for_both_users(on_redis[step]):
                host.enters(command, NEW, REDIS_PASSWORD)
            for command in for_both_users(on_sentinel[step]):
                host.enters_at_sentinel(command, NEW, SENTINEL_PASSWORD)

    change_users(0)
    for host in hosts:
        give_password_to_svipd(host, NEW)
        for command in for_replica:
            host.enters(command, NEW, REDIS_PASSWORD)
        for command in for_sentinel, for_other_sentinels:
            host.enters_at_sentinel(command, NEW, SENTINEL_PASSWORD)
    change_users(2)
    for host in hosts:  # These Sentinels have a timeout of 10 s.
        host.follows("Change a password by hand", says="OK 3 usable", own={"sleep 35": "sleep 15"})
        host.type("$R-cli CONFIG GET masterauth", f"^masterauth {NEW} ")
    assert c.epoch() == 0

    restart_cluster(c, hosts)
    for name in c.nodes:
        for port, user in (6379, "svipd"), (6379, "servers"), (SENTINEL_PORT, "svipd"):
            with c.redis(name, port) as link, pytest.raises(RespError, match="WRONGPASS"):
                link.call("AUTH", user, OLD)
    check_failover(c, hosts, writer)
