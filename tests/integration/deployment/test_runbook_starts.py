# SPDX-License-Identifier: BSD-2-Clause
"""The entries of doc/RUNBOOK.md for a Redis that does not start, also with Redis 6.2."""

import re

import pytest
from automatic import call, info
from netns import eventually
from preload import build
from procedures import SAFE, Host, begin, fill, needs_hosts, served, start_again, whole_again
from runbook import Entry, Redis62Host, append_zeros, wait_for_files
from servers import write

NO_START = Entry("Redis does not start")
REFUSES = Entry("Redis refuses to start after a failover")
SERVERS = {"redis": ("redis", Host), "valkey": ("valkey", Host), "6.2": ("redis", Redis62Host)}
BINARY = "1\n\0line\n"  # The `perl` line would remove this zero from a snapshot.


def wait_until_failed(host):
    eventually(lambda: host.systemctl("is-failed", f"{host.product}-server")[0] == 0,
               f"systemd gives up Redis on {host.name}", every=1, patience=60)


def repair_as_printed(hosts, damaged):
    """Returns the host that has got the second repair, or None if the first has worked."""
    NO_START.quote("Try this repair first")
    if damaged.follows("Redis does not start", status="0|1").endswith("exit 0"):
        return None
    NO_START.quote("Only if the first repair says that no master answers")
    _, name = NO_START.read_last_move(damaged)
    last, = (host for host in hosts if host.name == name)
    last.follows("Redis does not start", 1)
    return last


@needs_hosts
def test_both_repairs_work_with_the_single_file_of_redis_6_2(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE, kind=Redis62Host)
    h1, h2, h3 = hosts
    assert info(c, "h1")["redis_version"].startswith("6.2.")
    call(c, "h1", "SET", "binary", BINARY)
    call(c, "h1", "BGREWRITEAOF")
    for host in hosts:
        wait_for_files(host)
    keys = fill(c, "h1", "before")
    for host in h3, h2, h1:
        host.switch_off()
        append_zeros(host)
    for host in hosts:
        host.switch_on()
    for host in hosts:
        wait_until_failed(host)
        assert host.says("Bad file format")

    assert repair_as_printed(hosts, h2) is h1
    NO_START.type(h1, "$R-cli ROLE", says="^master")
    c.wait_holder("h1", patience=60)
    for host in h2, h3:
        assert repair_as_printed(hosts, host) is None
        host.sh("test -s /var/lib/redis/damaged-*/appendonly.aof")
    h1.sh("test -s /root/damaged-*/appendonly.aof")
    whole_again(c, hosts, keys)
    assert [call(c, name, "GET", "binary") for name in c.nodes] == [BINARY] * 3


@needs_hosts
def test_the_repairs_leave_a_running_master_alone(make_cluster):
    """The damaged file has writes that the promoted replica lacks."""
    c, *hosts = begin(make_cluster, "redis", redis="appendonly yes\nappendfsync always\n")
    h1, *others = hosts
    c.isolate("h1")
    call(c, "h1", "SET", "unreplicated", "1")
    h1.switch_off()
    c.heal()
    append_zeros(h1)
    master, replica = others if served(c) == "h2" else reversed(others)
    keys, run_id = fill(c, master.name, "after"), info(c, master.name)["run_id"]
    h1.switch_on()
    wait_until_failed(h1)

    master.sh("svipctl auto-failover pause; systemctl kill --kill-who=main -s INT svipd;"
              "systemctl stop svipd")
    h1.follows("Redis does not start", says="no master answers", status=1)
    assert NO_START.read_last_move(replica)[1] == master.name
    master.follows("Redis does not start", 1, says="^Redis runs here", status=1)
    h1.reports("the master still runs there")
    master.sh("systemctl start svipd")
    assert served(c, *keys) == master.name
    master.sh("svipctl auto-failover resume")

    assert repair_as_printed(hosts, h1) is None
    assert info(c, master.name)["run_id"] == run_id
    h1.sh("grep -rqa unreplicated /var/lib/$R/damaged-*")
    whole_again(c, hosts, keys)


def put_outside(kind, place):
    """A kind of host whose user, module and role stand in this place, and not in redis.conf."""
    class Outside(kind):
        def _install_redis(self, owner, redis="", sentinel=""):
            super()._install_redis(owner, redis, sentinel)
            (self.usr / "lib").mkdir(exist_ok=True)
            build(self.usr / "lib/empty_module.so")
            r = self.product
            self.conf = self.root / f"etc/{r}/{r}.conf"
            self.drop_in = self.root / f"etc/systemd/system/{r}-server.service.d/options.conf"
            self.lines = ["user app on >secret ~* +@all", "loadmodule /usr/lib/empty_module.so"]
            text = self.conf.read_text()
            outside = self.lines + re.findall("replicaof .*", text)
            text = re.sub("replicaof .*\n", "", text)
            if place == "command line":
                write(self.drop_in, f"[Service]\nExecStart=\nExecStart=/usr/bin/{r}-server "
                      f"/etc/{r}/{r}.conf --supervised systemd --{' --'.join(outside)}\n")
            else:
                write(self.conf.with_name("other.conf"), "\n".join(outside) + "\n", *owner)
                text = f"include /etc/{r}/other.conf\n{text}"
            self.conf.write_text(text)
    return Outside


def add_missing_lines(host):
    text = host.conf.read_text()
    missing = [line for line in host.lines if " ".join(line.split()[:2]) not in text]
    host.conf.write_text(text + "".join(f"{line}\n" for line in missing))
    return missing


@needs_hosts
@pytest.mark.parametrize("server, place", [*((server, "command line") for server in SERVERS),
                                           ("redis", "file of another server")])
def test_users_modules_and_roles_move_into_redis_conf(make_cluster, server, place):
    product, kind = SERVERS[server]
    # One save point, because Redis 7.0 keeps only the last of several that follow an `include`.
    c, *hosts = begin(make_cluster, product, f"{SAFE}save 3600 1\n", kind=put_outside(kind, place))
    keys = fill(c, "h1", "before")
    for host in hosts:
        REFUSES.type(host, "$R-cli -e CONFIG REWRITE")
        assert add_missing_lines(host) == (host.lines[1:] if server == "6.2" else [])
        if place == "command line":
            REFUSES.quote("Do the same for each `--user` and `--loadmodule` option")
            host.drop_in.unlink()
            REFUSES.type(host, "systemctl daemon-reload")
        else:
            REFUSES.quote("make a copy of that file, and include the copy instead")
            host.sh("cd /etc/$R; sed -E '/^(user|loadmodule|replicaof) /d' other.conf >copy.conf;"
                    "sed -i s/other.conf/copy.conf/ $R.conf")

    whole_again(c, hosts, keys)
    start_again(c, hosts, *keys)  # The promoted replica must start as the master.
    for name in c.nodes:
        assert "app" in call(c, name, "ACL", "USERS")
        assert "module:name=empty," in call(c, name, "INFO")
