# SPDX-License-Identifier: BSD-2-Clause
"""The commands of doc/RUNBOOK.md, as printed and each in its situation, on hosts with systemd whose Redis and Sentinel have passwords."""

import json
import pwd
import re
import shlex
import time
from pathlib import Path

import netns
import pytest
from automatic import break_replication, call, causes, firewall, info
from certificates import Authority
from cluster import REPO, SENTINEL_PORT
from machine import Machine
from netns import eventually
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, UID, Protected, Server, needs_systemd, write

PAGE = (REPO / "doc/RUNBOOK.md").read_text()
LOGIN = "read -rs REDISCLI_AUTH; export REDISCLI_AUTH"
CONF = "/etc/svipd/svipd.conf"


def on_hosts(test):
    return pytest.mark.soak(needs_systemd(test))


def blocks_of(heading):
    entry = PAGE.split(f"\n### {heading}\n")[1].split("\n##")[0]
    return [[line.strip() for line in block.splitlines()] for block in re.findall(r"```sh\n(.*?)\n *```", entry, re.S)]


class Host(Server):
    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(
            owner, f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\nuser sentinel on >its-own &* ~* +@all\n{redis}",
            "sentinel auth-user mymaster sentinel\nsentinel auth-pass mymaster its-own\nsentinel down-after-milliseconds mymaster 10000\n"
            f"requirepass {SENTINEL_PASSWORD}\nuser svipd on >{SENTINEL_PASSWORD} &* +@all\n")

    def _install_svipd(self, settings):
        super()._install_svipd({**settings, "sentinel_user": '"svipd"',
                                **{f"{what}_password_file": f'"/etc/svipd/{what}.password"' for what in ("redis", "sentinel")}})
        for what, password in ("redis", REDIS_PASSWORD), ("sentinel", SENTINEL_PASSWORD):
            write(self.root / f"etc/svipd/{what}.password", password + "\n", UID, UID, 0o600)

    def switch_off(self):
        """It stays off until switch_on()."""
        self.ended.set()
        self.thread.join()
        self.lose_power()
        Machine.kill(self)

    def switch_on(self):
        self.c.boot(self.name, programs=False)
        self._power_on(*self.arguments)
        eventually(lambda: self.systemctl("is-active", "test.target")[0] == 0, "its services run", every=0.5, patience=60)

    def kill(self):
        if self.group.exists():
            super().kill()

    def follows(self, heading, block=0, own=None):
        """Types a block of commands from an entry of the runbook. Returns the last one's output."""
        return [self.type(command, own=own) for command in blocks_of(heading)[block]][-1]

    def type(self, command, says="", status=0, password=REDIS_PASSWORD, own=None):
        """Types a command of the runbook. `own` has the replacements for its addresses and placeholders."""
        assert command in PAGE
        for theirs, ours in (own or {}).items():
            command = command.replace(theirs, ours)
        script = f"{LOGIN}\n{command.replace('10.0.0.', '10.77.0.')}\necho exit $?"
        out = " ".join(self.sh(f"echo {password} | bash -c {shlex.quote(script)}").split())
        print(f"{self.name}# {command}\n{out}")
        assert re.search(f"exit ({status})$", out) and re.search(says, out), out
        return out

    def reports(self, pattern):
        """Waits for a message of `svipctl status`."""
        def status():
            return " ".join(self.c.svipctl(self.name, "status").stdout.split())
        print(eventually(lambda: re.search(pattern, status()), lambda: f"{pattern} on {self.name}: {status()}", patience=70, every=0.5).string)

    def obeys(self):
        """Types the commands for a Sentinel from the first `next:` line."""
        commands = re.findall(r"redis-cli [^;]*|sleep 1", self.c.status(self.name)["problems"][0]["next"])
        assert commands
        for command in commands:
            assert "OK" in self.sh(f"echo {SENTINEL_PASSWORD} | {command}") or command == "sleep 1"


def begin(make_cluster, redis="appendonly yes\n", **settings):
    c = make_cluster(kind=Protected, start=False)
    hosts = [c.add(Host(c, name, settings, redis)) for name in c.nodes]
    for host in hosts:
        host.type("svipctl wait-ready")
    call(c, "h1", "SET", "old", "1")
    return c, *hosts


def served(c, *keys):
    """Waits until a client can write, and checks that these keys have survived. Returns the holder."""
    def writes():
        return "OK" in netns.run(c.hosts["client"].ns, "timeout", "2", "redis-cli", "--no-auth-warning", "-a", REDIS_PASSWORD,
                                 "-h", c.all_vips()[0], "SET", "probe", "1", check=False)
    eventually(writes, c.describe, patience=40, every=0.5)
    holder, = c.holders()
    assert all(call(c, holder, "EXISTS", key) for key in ("old", *keys))
    return holder


@pytest.mark.ci
def test_every_command_of_the_runbook_is_typed_here():
    inline = re.findall(r"`((?:svipctl|svipd(?= -)|systemctl|journalctl|redis-cli|ip|ping|arping|unset) [^`]+)`", PAGE)
    blocks = [line.strip() for block in re.findall(r"```sh\n(.*?)\n *```", PAGE, re.S) for line in block.splitlines()]
    source = Path(__file__).read_text()
    followed = [command for heading, n in re.findall(r'follows\("(.*?)"(?:, (\d))?', source) for command in blocks_of(heading)[int(n or 0)]]
    assert inline and blocks and [command for command in inline + blocks if f'"{command}"' not in source and command not in followed] == []


@on_hosts
def test_svipd_is_dead_on_the_masters_host(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, auto_failover="off")
    h2.type("svipctl members", r"11 10.77.0.50 master - up \S+ -( \S+ - replica 0 s up \S+ yes){2}")
    h1.sh("systemctl stop svipd")
    h2.reports("the master still runs there")
    h1.type("systemctl status svipd", "inactive", status=3)
    h1.type("svipd -t")
    h2.type("svipctl peers", "10.77.0.11")
    h1.type("systemctl start svipd")
    assert served(c) == "h1"

    h1.type("svipctl wait-ready")
    write(h1.path("/etc/systemd/system/svipd.service.d/dead.conf"), "[Service]\nRestart=no\n")
    h1.sh("systemctl daemon-reload; systemctl kill -s KILL --kill-whom=main svipd")
    eventually(lambda: not c.holders(), "the lease has ended")
    h2.reports("may be DOWN.*the master still runs there")
    h2.type("svipctl status", "may be DOWN")
    h3.type("timeout 5 redis-cli -h 10.0.0.50 ping", "Could not connect|^exit 124", status="1|124")
    h2.type("svipctl handover mymaster")
    assert served(c) != "h1"
    h1.sh("systemctl start svipd")
    h2.reports("2 of 2 peers")
    h2.type("svipctl --cluster history", "10.77.0.11")
    h2.type("svipctl --cluster history mymaster", "WHY")


@on_hosts
def test_the_sentinels_are_gone_and_the_vip_is_added_by_hand(make_cluster):
    c, h1, h2, h3 = begin(make_cluster)
    for host in h2, h3:
        host.sh("systemctl stop redis-sentinel")
    h1.reports("held by consent")
    h1.type("svipctl sentinels", "refused")
    h3.type("systemctl stop svipd")
    h1.reports("nobody holds.*only 1 of 3 Sentinels answers")
    h1.type("svipctl why", "1 of 3")
    for host in h3, h2, h1:
        host.type("systemctl stop svipd")
        host.type("svipd -c")
    h1.type("redis-cli ROLE", "^master")
    h1.type("ip addr add 10.0.0.50/32 dev eth0")
    h1.type("arping -U -c 3 -I eth0 10.0.0.50")
    h2.type("timeout 5 redis-cli -h 10.0.0.50 ping", "PONG")
    h1.type("ip addr del 10.0.0.50/32 dev eth0")
    for host in h1, h2, h3:
        host.type("systemctl start svipd")
        host.type("systemctl start redis-sentinel")
    served(c)


@on_hosts
def test_no_replica_runs(make_cluster):
    c, h1, h2, h3 = begin(make_cluster)
    for host in h3, h2, h1:
        host.sh("systemctl stop redis-server")
    h2.reports("no replica to promote.*next: start Redis on 10.77.0.11 now")
    h2.type("svipctl members", "redis-down")
    h1.type("systemctl start redis-server")
    assert served(c) == "h1"

    h1.sh("systemctl stop redis-server")
    eventually(lambda: any("no-good-slave" in host.journal() for host in (h1, h2, h3)), "Sentinel gives up", patience=40, every=2)
    h2.type("systemctl start redis-server")
    h2.reports("overdue")
    h2.type("svipctl handover mymaster --force")
    assert served(c) == "h2"


@on_hosts
def test_the_replicas_have_priority_0_and_one_misses_the_failover(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, redis="", auto_failover="off")
    for name in "h2", "h3":
        call(c, name, "CONFIG", "SET", "replica-priority", "0")
    call(c, "h3", "ACL", "SETUSER", "sentinel", "-slaveof")
    h1.sh("systemctl stop redis-server")
    eventually(lambda: any("no-good-slave" in host.journal() for host in (h1, h2, h3)), "Sentinel gives up", patience=40, every=2)
    h2.reports("no replica to promote.*replica-priority 100")
    h2.type("svipctl members", "priority-0")
    h2.type("redis-cli CONFIG SET replica-priority 100", "OK")
    h2.reports("overdue.*--force")
    h2.type("svipctl handover mymaster --force")
    assert served(c) == "h2"
    h3.reports("still follows a former master")
    h3.type("redis-cli -e REPLICAOF 10.0.0.12 6379 && redis-cli -e CONFIG REWRITE", "OK OK")
    eventually(lambda: call(c, "h3", "GET", "probe") and "replica-stranded" not in causes(c, "h3"), "h3 follows h2")


@on_hosts
def test_a_failover_is_pending_and_then_overdue(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, redis="")
    for name in c.nodes:
        call(c, name, "ACL", "SETUSER", "sentinel", "-slaveof")
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("ACL", "SETUSER", "svipd", "-sentinel|set", "-sentinel|reset")
    c.svipctl("h1", "handover", "--now", timeout=60)
    h1.reports("^! svipd has paused writes[^!]*next: cancel it")
    h1.obeys()
    assert served(c) == "h1"

    h1.type("svipctl auto-failover pause")
    h1.sh("systemctl stop redis-server")
    h2.reports("overdue.*SLAVEOF")
    assert "slaveof" in h2.type("redis-cli ACL LOG") + h3.type("redis-cli ACL LOG")
    for host in h2, h3:
        host.type("redis-cli ACL SETUSER sentinel +slaveof", "OK")
    h2.obeys()
    assert served(c) != "h1"
    h2.reports("auto-failover is paused")
    h2.type("svipctl auto-failover resume", "resumed")


@on_hosts
def test_max_data_loss_and_the_rescue_of_lost_writes(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, max_data_loss='"6s"')
    c.writer(rate=20)
    for name in "h2", "h3":
        break_replication(c, name)
    call(c, "h1", "SET", "precious", "1")
    h2.reports("no replica is within max-data-loss")
    h1.sh("systemctl stop redis-server")
    h2.reports("forbids a failover.*next: start Redis on 10.77.0.11 now")
    h1.type("systemctl start redis-server")
    assert served(c, "precious") == "h1"

    time.sleep(4)
    h1.sh("systemctl stop redis-server")
    h2.reports("forbids a failover")
    h2.type("svipctl handover mymaster --force")
    assert not call(c, served(c), "EXISTS", "precious")
    h2.type("svipctl history mymaster", "LOST")
    h1.type("cp -a /var/lib/redis /root/rescue")
    h1.type("redis-server --dir /root/rescue --appendonly yes --port 0 --unixsocket /root/rescue/socket --pidfile pid --daemonize yes")
    h1.type("systemctl start redis-server")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=60)
    private = {"redis-cli": "unset REDISCLI_AUTH" + "; redis-cli"}
    h1.type("redis-cli -s /root/rescue/socket --scan", "precious", own=private)
    h1.type("redis-cli -s /root/rescue/socket SHUTDOWN NOSAVE", own=private)


@on_hosts
def test_a_stalled_replica_a_wrong_bind_and_a_master_that_hangs(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, auto_failover="off")
    c._nft("add rule bridge svt loss oifname h3 meta length > 1450 drop")
    call(c, "h1", "SET", "big", "x" * 4000)
    h1.reports("replication makes no progress")
    h1.type("ping -c 3 -M do -s 1472 10.0.0.13", "100% packet loss", status=1)
    c._nft("flush chain bridge svt loss")
    repair = r"redis-cli -e PING && printf '%s\n' MULTI 'REPLICAOF NO ONE' 'REPLICAOF 10.0.0.12 6379' EXEC | redis-cli"
    h3.type(repair, "NOAUTH", status=1, password="wrong")
    h3.type(repair, "OK OK exit", own={"10.0.0.12": "10.0.0.11"})
    h3.type("svipctl wait-ready")

    call(c, "h1", "CONFIG", "SET", "bind", f"127.0.0.1 {c.address('h1')}")
    h2.reports("can't connect to 10.77.0.50")
    for _ in range(20):
        assert "though Redis listens" not in json.dumps(c.status("h2"))
        time.sleep(0.5)
    h1.type("svipctl status mymaster", "only at other addresses")
    h2.type("svipctl handover mymaster")
    master = {"h2": h2, "h3": h3}[served(c, "big")]
    call(c, "h1", "CONFIG", "SET", "bind", "*")
    master.type("svipctl wait-ready")

    master.sh("systemctl kill -s STOP redis-server")
    h1.reports("is DOWN.*does not answer")
    h1.type("svipctl handover mymaster --force")
    assert served(c, "big") != master.name


@on_hosts
def test_the_alerts_about_one_node(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, notify='"/usr/bin/false"', fence='"lifetime"')
    h1.type("journalctl -u svipd", "/usr/bin/false")
    h1.type("svipctl check", "nftables|lifetime", status=1)
    h2.sh("svipctl maintenance on")
    h2.reports("maintenance")
    h2.type("svipctl maintenance off")

    h3.sh(f"echo 'auto-failover-after = 5s' >>{CONF}; svipctl reload")
    eventually(lambda: "config-differs" in causes(c, "h1"), "the files differ")
    h1.type("svipctl config diff", "auto-failover-after", status=1)
    h1.type("svipctl config apply FILE", own={"FILE": CONF})
    eventually(lambda: "config-differs" not in causes(c, "h1"), "the files agree")

    h3.sh("svipctl keygen >/etc/svipd/key; svipctl reload")
    eventually(lambda: "other-key" in causes(c, "h1"), "the keys differ")
    h1.type("svipctl status", "10.77.0.13")
    h3.path("/etc/svipd/key").write_text(h1.path("/etc/svipd/key").read_text())
    h3.type("svipctl reload")
    h1.reports("2 of 2 peers")

    firewall(c, "h3", "udp dport 8386 drop")
    h3.reports("no heartbeat")
    h3.type("svipctl peers", "silent")

    directory = h2.path("/var/lib/redis")
    authority = Authority(directory, "ca")
    authority.sign("redis", days=1)
    h2.sh("chown -R redis /var/lib/redis")
    for key, value in ("cert-file", "redis.crt"), ("key-file", "redis.key"), ("ca-cert-file", "ca.crt"), ("port", "6380"):
        call(c, "h2", "CONFIG", "SET", f"tls-{key}", value)
    authority.sign("redis")
    h2.sh("chown -R redis /var/lib/redis")
    h2.type("redis-cli CONFIG SET tls-cert-file PATH", "OK", own={"PATH": "/var/lib/redis/redis.crt"})
    h2.sh("openssl s_client -connect 127.0.0.1:6380 2>/dev/null | openssl x509 -checkend 1209600")


SAFE = "appendonly yes\nappendfsync always\nmin-replicas-to-write 1\n"


def fill(c, name, prefix):
    keys = [f"{prefix}{n}" for n in range(50)]
    for key in keys:
        call(c, name, "SET", key, "1")
    return keys


def whole_again(c, hosts, keys):
    """All hosts have all keys, and a handover works."""
    for host in hosts:
        host.type("svipctl wait-ready")
    before = served(c, *keys)
    assert [call(c, host.name, "EXISTS", *keys) for host in hosts] == [len(keys)] * 3
    hosts[0].type("svipctl handover mymaster")
    assert served(c, *keys) != before


@on_hosts
@pytest.mark.parametrize("how", ["old master first", "old master last", "new machines"])
def test_two_hosts_are_lost_and_come_back(make_cluster, how):
    c, h1, h2, h3 = begin(make_cluster, redis=SAFE)
    h3.switch_off()
    keys = fill(c, "h1", "before")
    eventually(lambda: call(c, "h2", "EXISTS", keys[-1]), "h2 has all writes")
    h1.switch_off()
    h2.reports("Most hosts are lost for good")
    h2.type("svipctl handover mymaster --force", "Most hosts are lost for good", status=1)

    h2.follows("Most hosts are lost for good")
    for command in "svipd -c", "ip addr add 10.0.0.50/32 dev eth0", "arping -U -c 3 -I eth0 10.0.0.50":
        h2.type(command)
    assert served(c, *keys) == "h2"
    keys += fill(c, "h2", "alone")

    for host in (h1, h3) if how == "old master first" else (h3, h1):
        if how == "new machines":
            for path in (*host.root.glob("var/lib/redis/*/*"), *host.root.glob("var/lib/redis/*.rdb"), *host.root.glob("etc/svipd/svipd.conf.*")):
                path.unlink()
            host._install_redis(pwd.getpwnam("redis")[2:4], SAFE)
        host.switch_on()
        time.sleep(25)  # The operator is slow, so Sentinel and svipd have time to do harm.
        host.follows("Most hosts are lost for good", 1)
        h2.type("ip route del blackhole 10.0.0.11", own={"10.0.0.11": c.address(host.name)})
        eventually(lambda: "connected" in host.type("redis-cli ROLE"), "it has copied the survivor", patience=90, every=2)
        assert served(c, *keys) == "h2"
    h2.type("ip addr del 10.0.0.50/32 dev eth0")
    for host in h2, h1, h3:
        host.type("systemctl start svipd")
    assert served(c, *keys) == "h2"
    call(c, "h2", "CONFIG", "SET", "min-replicas-to-write", "1")
    for name in c.nodes if how == "new machines" else ():
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "RESET", "*")
        time.sleep(12)
    whole_again(c, (h1, h2, h3), keys)


@on_hosts
def test_a_playbook_overwrites_sentinel_conf(make_cluster):
    c, *hosts = begin(make_cluster)
    hosts[0].sh(f"svipctl handover --to {c.address('h2')}; svipctl wait-ready")
    keys = fill(c, "h2", "key")
    for source in "runbook", "status":
        for host in hosts:
            host.sh("systemctl stop redis-sentinel")
        for host in hosts:
            host.sh(f"sed -i -E '/^sentinel (known|myid|.*-epoch)/d; s/{c.address('h2')}/{c.address('h1')}/' /etc/redis/sentinel.conf\n"
                    "systemctl start redis-sentinel")
        for host in hosts:
            host.reports("^! 10.77.0.50 is DOWN: the Sentinels have lost their state.*is on 10.77.0.12")
        printed = re.findall(r"^ +(redis-cli .*)", c.svipctl("h3", "status").stdout, re.M)
        for host in hosts:
            if source == "runbook":
                host.follows("The Sentinels have lost their state")
                continue
            for command in printed:
                command = re.sub(r"-h \S+", f"-h {c.address(host.name)}", command).replace("PASSWORD", REDIS_PASSWORD)
                assert "OK" in host.sh(f"echo {SENTINEL_PASSWORD} | {command}")
        assert served(c, *keys) == "h2"
    whole_again(c, hosts, keys)


@on_hosts
def test_lost_writes_are_rescued_from_a_host_that_boots(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, redis="appendonly yes\nappendfsync always\n", max_data_loss='"6s"')
    c.writer(rate=20)
    for name in "h2", "h3":
        break_replication(c, name)
    keys = fill(c, "h1", "precious")
    h2.reports("no replica is within max-data-loss")
    h1.switch_off()
    h2.reports("forbids a failover")
    h2.type("svipctl handover mymaster --force")
    master = served(c)
    assert not call(c, master, "EXISTS", *keys)
    for host in h2, h3:
        host.reports("^![^!]*10.77.0.11 may have the only copy[^!]*Rescue writes from a former master")
        host.type("ip route add blackhole 10.0.0.11")
    h1.switch_on()
    time.sleep(30)  # Without the routes, its files would now have been replaced.
    h1.follows("Rescue writes from a former master")
    eventually(h1.path("/root/rescue/socket").exists, "the private Redis listens")
    rescued = h1.type("redis-cli -s /root/rescue/socket --scan", own={"redis-cli": "unset REDISCLI_AUTH; redis-cli"})
    for host in h2, h3:
        host.type("ip route del blackhole 10.0.0.11")
    h1.type("systemctl start redis-server")
    for key in re.findall(r"precious\d+", rescued):
        call(c, master, "SET", key, "1")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=60)
    assert served(c, *keys) == master and "lost-writes" not in causes(c, master)


@on_hosts
def test_a_flushall_is_undone(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, redis=SAFE)
    keys = fill(c, "h1", "key")
    call(c, "h1", "FLUSHALL")
    fill(c, "h1", "later")
    file, offset, _ = h1.follows("Undo an accidental FLUSHALL").split(":")
    h1.follows("Undo an accidental FLUSHALL", 1, own={"FILE": file, "OFFSET": offset})
    assert served(c, *keys) == "h1"
    whole_again(c, (h1, h2, h3), keys)
