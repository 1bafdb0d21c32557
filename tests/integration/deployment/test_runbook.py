# SPDX-License-Identifier: BSD-2-Clause
"""The commands of doc/RUNBOOK.md, as printed and each in its situation, on Redis and on Valkey. Each procedure is typed twice."""

import json
import re
import shutil
import time
from pathlib import Path

import pytest
from automatic import break_replication, call, causes, firewall, info
from certificates import Authority
from cluster import REPO, SENTINEL_PORT
from netns import eventually
from procedures import (CONF, SAFE, DefaultUserHost, Host, begin, fill, needs_hosts, on_hosts,
                        password_steps, read_section, served, start_again, untyped, whole_again)
from readme_steps import at_a_terminal, follow_the_readme, here, package_for
from resp import pairs
from runbook import (WITHOUT_PAUSE, WITHOUT_SAVE, Entry, Redis62Host, append_zeros, copy_for_rescue,
                     export_copy, read_copy, read_kept_keys, restore)
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, Bare, Protected, Server, recipes, write
from upkeep import copy_files, forget_address, reinstall, reset_sentinels


@pytest.mark.ci
def test_every_command_of_the_runbook_is_typed_by_a_test():
    inline = r"(?:svipctl|svipd(?= -)|systemctl|journalctl|\$R-cli|sentinel_cli|tail|ip|ping|arping|env|timeout|cp|nft) [^`]+"
    files = [*Path(__file__).parent.glob("test_runbook*.py"), REPO / "tests/lib/runbook.py"]
    assert untyped("RUNBOOK.md", "".join(map(Path.read_text, files)), inline) == []


@on_hosts
def test_svipd_is_dead_on_the_masters_host(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, auto_failover="off")
    eventually(lambda: not any(causes(c, name) for name in c.nodes), "the new Sentinels have discovered each other", patience=60)
    eventually(lambda: "?" not in c.svipctl("h2", "members").stdout, "h2 has measured both replicas", patience=60)
    h2.type("svipctl members", r"11 10.77.0.50 master - up \S+ -( \S+ - replica 0 s up \S+ yes){2}")
    h2.type("svipctl health", "^SVIPD OK")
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
    h3.type("timeout 5 $R-cli -h 10.0.0.50 ping", "Could not connect|^exit 124", status="1|124")
    h2.type("svipctl handover mymaster")
    assert served(c) != "h1"
    h1.sh("systemctl start svipd")
    h2.reports("2 of 2 peers")
    h2.type("svipctl --cluster history", "10.77.0.11")
    h2.type("svipctl --cluster history mymaster", "WHY")


@on_hosts
def test_the_sentinels_are_gone_and_the_vip_is_added_by_hand(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product)
    for host in h2, h3:
        host.sh("systemctl stop $R-sentinel")
    h1.reports("held by consent")
    h1.type("svipctl sentinels", "refused")
    h3.type("systemctl stop svipd")
    h1.reports("nobody holds.*only 1 of 3 Sentinels answers")
    h1.type("svipctl why", "1 of 3")
    for _ in range(2):
        for host in h3, h2, h1:
            host.type("systemctl stop svipd")
            host.type("svipd -c")
        h1.type("$R-cli ROLE", "^master")
        h1.type("ip addr replace 10.0.0.50/32 dev eth0")
        h1.type("arping -U -c 3 -I eth0 10.0.0.50")
        h2.type("timeout 5 $R-cli -h 10.0.0.50 ping", "PONG")
    h1.type("ip addr del 10.0.0.50/32 dev eth0")
    for host in h1, h2, h3:
        host.type("systemctl start svipd")
        host.type("systemctl start $R-sentinel")
    served(c)


@on_hosts
def test_no_replica_runs(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product)
    for host in h3, h2, h1:
        host.sh("systemctl stop $R-server")
    h2.reports("no replica to promote.*next: start Redis on 10.77.0.11 now")
    h2.type("svipctl members", "redis-down")
    h1.type("systemctl start $R-server")
    assert served(c) == "h1"

    h1.sh("systemctl stop $R-server")
    eventually(lambda: any("no-good-slave" in host.journal() for host in (h1, h2, h3)), "Sentinel gives up", patience=40, every=2)
    h2.type("systemctl start $R-server")
    h2.reports("overdue")
    h2.type("svipctl handover mymaster --force")
    assert served(c) == "h2"


@on_hosts
def test_the_replicas_have_priority_0_and_one_misses_the_failover(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="", auto_failover="off")
    for name in "h2", "h3":
        call(c, name, "CONFIG", "SET", "replica-priority", "0")
    call(c, "h3", "ACL", "SETUSER", "sentinel", "-slaveof")
    h1.sh("systemctl stop $R-server")
    eventually(lambda: any("no-good-slave" in host.journal() for host in (h1, h2, h3)), "Sentinel gives up", patience=40, every=2)
    h2.reports("no replica to promote.*replica-priority 100")
    h2.type("svipctl members", "priority-0")
    h2.type("$R-cli CONFIG SET replica-priority 100", "OK")
    h2.reports("overdue.*--force")
    h2.type("svipctl handover mymaster --force")
    assert served(c) == "h2"
    h3.reports("still follows a former master")
    assert "old" in read_kept_keys(h3, Entry("A replica follows a former master").keep_copy(h3))
    h3.repeats("A replica follows a former master", says="^OK.* OK exit")
    eventually(lambda: call(c, "h3", "GET", "probe") and "replica-stranded" not in causes(c, "h3"), "h3 follows h2")
    call(c, "h3", "ACL", "SETUSER", "sentinel", "+@all")
    call(c, "h3", "CONFIG", "REWRITE")
    Entry("No replica can be promoted").quote("(#rescue-writes-from-a-former-master)")
    copy = copy_for_rescue(h1)
    h1.sh("systemctl start $R-server")
    assert "old" in read_copy(h1, copy)
    start_again(c, (h1, h2, h3))


@on_hosts
def test_a_failover_is_pending_and_then_overdue(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="")
    for name in c.nodes:
        call(c, name, "ACL", "SETUSER", "sentinel", "-slaveof")
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("ACL", "SETUSER", "svipd", "-sentinel|set", "-sentinel|reset")
    c.svipctl("h1", "handover", "--now", timeout=60)
    h1.reports("^! svipd has paused writes[^!]*next: cancel it: follow .A failover is pending.*failover-timeout 180000")
    leader = re.search(r"pending on Sentinel (\S+):", h1.sh("svipctl -j status || :"))[1]
    host, = (host for host in (h1, h2, h3) if c.address(host.name) == leader)
    host.repeats("A failover is pending", says="OK.*OK")
    assert served(c) == "h1"

    h1.type("svipctl auto-failover pause")
    h1.sh("systemctl stop $R-server")
    h2.reports("overdue.*SLAVEOF")
    assert "slaveof" in h2.type("$R-cli ACL LOG") + h3.type("$R-cli ACL LOG")
    for host in h2, h3:
        host.follows("The failover is overdue", says="OK OK")
    h2.obeys()
    assert served(c) != "h1"
    h2.reports("auto-failover is paused")
    h2.type("svipctl auto-failover resume", "resumed")

    Entry("The failover is overdue").quote("(#rescue-writes-from-a-former-master)")
    copy = copy_for_rescue(h1)
    h1.sh("systemctl start $R-server")
    assert "old" in read_copy(h1, copy)
    eventually(lambda: call(c, "h1", "ROLE")[0] == "slave", "h1 is demoted, which disconnects its clients", patience=60)
    for host in h1, h2, h3:
        host.follows("The failover is overdue", says="OK OK")
        host.enters("CONFIG REWRITE", "", REDIS_PASSWORD)
        for command in "ACL SETUSER svipd +@all", "SENTINEL FLUSHCONFIG":
            host.enters_at_sentinel(command, "", SENTINEL_PASSWORD)
    start_again(c, (h1, h2, h3))


@on_hosts
def test_max_data_loss_and_the_rescue_of_lost_writes(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="", max_data_loss='"6s"')
    assert "old" in read_copy(h1, copy_for_rescue(h1)), "an earlier incident has left a copy"
    c.writer(rate=20)
    for name in "h2", "h3":
        break_replication(c, name)
    call(c, "h1", "SET", "precious", "1")
    h2.reports("no replica is within max-data-loss")
    h1.sh("systemctl stop $R-server")
    h2.reports("forbids a failover.*next: start Redis on 10.77.0.11 now")
    h1.type("systemctl start $R-server")
    assert served(c, "precious") == "h1"

    time.sleep(4)
    h1.sh("systemctl stop $R-server")
    h2.reports("forbids a failover")
    h2.type("svipctl handover mymaster --force")
    assert not call(c, served(c), "EXISTS", "precious")
    h2.type("svipctl history mymaster", "LOST")
    copy = copy_for_rescue(h1)
    h1.type("systemctl start $R-server")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=60)
    assert "precious" in read_copy(h1, copy)


@on_hosts
def test_a_stalled_replica_a_wrong_bind_and_a_master_that_hangs(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, auto_failover="off")
    c._nft("add rule bridge svt loss oifname h3 meta length > 1450 drop")
    call(c, "h1", "SET", "big", "x" * 4000)
    h1.reports("replication makes no progress")
    h1.type("ping -c 3 -M do -s 1472 10.0.0.13", "100% packet loss", status=1)
    c._nft("flush chain bridge svt loss")
    h3.follows("A replica has stalled", says="NOAUTH", status=1, password="wrong")
    h3.repeats("A replica has stalled", says="OK OK exit", own={"10.0.0.12": "10.0.0.11"})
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

    master.sh("systemctl kill -s STOP $R-server")
    h1.reports("is DOWN.*does not answer")
    master.follows("Keep a copy of the data", says="use save=no if it hangs", status=1)
    Entry("The VIP is down").quote("with `save=no`")
    copy = Entry("The VIP is down").keep_copy(master, own=WITHOUT_SAVE)
    h1.type("svipctl handover mymaster --force")
    assert served(c, "big") != master.name
    assert "big" in read_kept_keys(master, copy)


@on_hosts
def test_the_alerts_about_one_node(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, notify='"/usr/bin/false"', fence='"lifetime"')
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

    directory = h2.path(f"/var/lib/{product}")
    authority = Authority(directory, "ca")
    authority.sign("redis", days=1)
    h2.sh("chown -R $R /var/lib/$R")
    for key, value in ("cert-file", "redis.crt"), ("key-file", "redis.key"), ("ca-cert-file", "ca.crt"), ("port", "6380"):
        call(c, "h2", "CONFIG", "SET", f"tls-{key}", value)
    authority.sign("redis")
    h2.sh("chown -R $R /var/lib/$R")
    h2.type("$R-cli CONFIG SET tls-cert-file PATH", "OK", own={"PATH": "/var/lib/$R/redis.crt"})
    h2.sh("openssl s_client -connect 127.0.0.1:6380 2>/dev/null | openssl x509 -checkend 1209600")


@on_hosts
@pytest.mark.parametrize("how", ["old master first", "old master last", "new machines"])
def test_two_hosts_are_lost_and_come_back(make_cluster, product, how):
    c, h1, h2, h3 = begin(make_cluster, product, redis=SAFE)
    h3.switch_off()
    keys = fill(c, "h1", "before")
    eventually(lambda: call(c, "h2", "EXISTS", keys[-1]), "h2 has all writes")
    h1.switch_off()
    h2.reports("Most hosts are lost for good")
    h2.type("svipctl handover mymaster --force", "Most hosts are lost for good", status=1)

    h2.follows("Most hosts are lost for good", says="NOAUTH", status=1, password="wrong")
    assert h2.sh("systemctl is-active svipd $R-sentinel; ip route show type blackhole").split() == ["active"] * 2
    for repeated in False, True:
        if repeated and how == "old master last":
            Entry("Most hosts are lost for good").quote("2 and 3 if the survivor reboots")
            h2.reboot()
            eventually(lambda: h2.systemctl("is-active", "test.target")[0] == 0, "its services run")
        h2.follows("Most hosts are lost for good")
        for command in "svipd -c", "ip addr replace 10.0.0.50/32 dev eth0", "arping -U -c 3 -I eth0 10.0.0.50":
            h2.type(command)
        assert served(c, *keys) == "h2"
    keys += fill(c, "h2", "alone")

    back = []
    for host in (h1, h3) if how == "old master first" else (h3, h1):
        own = {"10.0.0.11": c.address(host.name)}
        for other in back:
            other.type("ip route replace blackhole 10.0.0.11", own=own)
        if how == "new machines":
            for directory in f"var/lib/{product}", "etc/svipd":
                shutil.rmtree(host.root / directory)
            (host.root / "etc/svipd").mkdir()
            host._install_redis(host.owner, SAFE)
        host.switch_on()
        time.sleep(25)  # The operator is slow, so Sentinel and svipd have time to do harm.
        kept = read_kept_keys(host, Entry("Most hosts are lost for good").keep_copy(host))
        assert ("before0" in kept) == (host is h1 and how != "new machines")
        host.repeats("Most hosts are lost for good", 1)
        for other in h2, *back:
            other.type("ip route del blackhole 10.0.0.11", own=own)
        back.append(host)
        eventually(lambda: "connected" in host.type("$R-cli ROLE"), "it has copied the survivor", patience=90, every=2)
        if how == "new machines":
            copy_files(h2, host, lambda: h2.repeats("Replace a host", 3, variables=f"NEW={c.address(host.name)}"))
        assert served(c, *keys) == "h2"
    h2.type("ip addr del 10.0.0.50/32 dev eth0")
    for host in h2, h1, h3:
        host.type("systemctl start svipd")
    assert served(c, *keys) == "h2"
    call(c, "h2", "CONFIG", "SET", "min-replicas-to-write", "1")
    h2.type("$R-cli -e CONFIG REWRITE", "^OK")
    for name in c.nodes if how == "new machines" else ():
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "RESET", "*")
        time.sleep(12)
    whole_again(c, (h1, h2, h3), keys)


@on_hosts
def test_a_playbook_overwrites_sentinel_conf(make_cluster, product):
    c, *hosts = begin(make_cluster, product)
    hosts[0].sh(f"svipctl handover --to {c.address('h2')}; svipctl wait-ready")
    keys = fill(c, "h2", "key")
    for wrong, message in (((c.address("h1"),) * 3, "the Sentinels have lost their state.*is on 10.77.0.12"),
                           (map(c.address, c.nodes), "the Sentinels disagree"), (("127.0.0.1",) * 3, "Sentinel monitors 127.0.0.1")):
        for host in hosts:
            host.sh("systemctl stop $R-sentinel")
        for host, address in zip(hosts, wrong):
            host.sh(f"sed -i -E '/^sentinel (known|myid|.*-epoch)/d; s/{c.address('h2')}/{address}/' /etc/$R/sentinel.conf\n"
                    "systemctl start $R-sentinel")
        hosts[1].reports(f"^! [^!]*{message}[^!]*Point the Sentinels at the master[^!]*the real master, 10.77.0.12")
        assert ["master" in host.type("$R-cli ROLE") for host in hosts] == [False, True, False]
        Entry("Point the Sentinels at the master").keep_copies([hosts[0], hosts[2]], hosts[1])
        for host in hosts:
            host.type("systemctl stop $R-sentinel")
        for host in hosts[0], hosts[2]:
            host.type("$R-cli -e REPLICAOF 10.0.0.12 6379 && $R-cli -e CONFIG REWRITE")
        for host in hosts:
            host.follows("Point the Sentinels at the master")
        assert served(c, *keys) == "h2"
        for host in hosts:  # Once more, although the cluster has been repaired.
            host.sh("svipctl wait-ready 300")
            host.follows("Point the Sentinels at the master")
    whole_again(c, hosts, keys)


@on_hosts
def test_a_sentinel_with_a_copied_id_gets_its_own(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product)
    copied = h2.sh("grep '^sentinel myid' /etc/$R/sentinel.conf").strip()
    h3.sh(f"systemctl stop $R-sentinel; sed -i 's/^sentinel myid.*/{copied}/' /etc/$R/sentinel.conf; systemctl start $R-sentinel")
    h1.reports("next: on 10.77.0.13, follow .Two Sentinels have the same id")
    h3.repeats("Two Sentinels have the same id")
    eventually(lambda: "sentinel-twin" not in causes(c, "h1"), "the ids differ", patience=30)
    whole_again(c, (h1, h2, h3), ["old"])


@on_hosts
@pytest.mark.parametrize("sentinels", ["running", "failed"])
def test_sentinels_that_cannot_read_their_files_get_plain_passwords(make_cluster, product, sentinels):
    c, *hosts = begin(make_cluster, product, kind=DefaultUserHost)
    unreadable, plain = 'it\'s a "b\\c" $d', "0123456789abcdef" * 2
    for name in c.nodes:
        with c.redis(name) as r, c.redis(name, SENTINEL_PORT) as s:
            for link in r, s:
                link.call("ACL", "SETUSER", "default", f">{unreadable}")
            r.call("CONFIG", "REWRITE")
    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "auth-pass", unreadable)
            s.call("SENTINEL", "CONFIG", "SET", "sentinel-pass", unreadable)
    for host in hosts if sentinels == "failed" else ():
        host.sh("systemctl restart $R-sentinel || :")
        eventually(lambda: host.says("Start request repeated too quickly"), host.journal, patience=30, every=0.5)
    for host in hosts if sentinels == "failed" else ():
        host.repeats("Sentinel cannot read its own file")
    for name in c.nodes:  # Both passwords have survived the quoting.
        with c.redis(name, SENTINEL_PORT) as s:
            assert s.call("SENTINEL", "CONFIG", "GET", "sentinel-pass") == ["sentinel-pass", unreadable]
        eventually(lambda: c.sentinel_view(name)["flags"] == ["master"], c.describe)
    hosts[0].type("svipctl wait-ready 300")

    for host in hosts:
        for command in password_steps("Redis' password", "Redis")[0]:
            host.enters(command, plain, REDIS_PASSWORD)
        for command in password_steps("Sentinel's password", "Sentinel")[0]:
            host.enters_at_sentinel(command, plain, SENTINEL_PASSWORD)
    for host in hosts:
        for command in "sentinel_cli -e SENTINEL SET mymaster auth-pass NEW", "sentinel_cli -e SENTINEL CONFIG SET sentinel-pass NEW":
            host.type(command, "^OK", own={"NEW": plain})
    assert (served(c), c.epoch()) == ("h1", 0)
    whole_again(c, hosts, ["old"])


@on_hosts
def test_the_sentinels_forget_the_replicas_and_the_master_dies(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product)
    for target in h2, h1:  # The Sentinel on h1 will return with a higher epoch than the others' templates have.
        h1.sh(f"svipctl wait-ready && svipctl handover --to {c.address(target.name)}")
    h1.type("svipctl wait-ready")
    for host in h2, h3:
        host.sh("systemctl stop $R-sentinel")
    h1.switch_off()
    for host in h2, h3:
        host.sh("sed -i -E '/^sentinel (known|.*-epoch)/d' /etc/$R/sentinel.conf; systemctl start $R-sentinel")
    h2.reports("do not know the running replicas.*RUNBOOK.md")
    h2.type("svipctl handover mymaster --force", "RUNBOOK.md", status=1)
    for host in h2, h3:
        host.follows("The Sentinels do not know the replicas")
    time.sleep(15)
    if not c.holders():
        h2.type("svipctl handover mymaster --force")
    master = served(c)
    keys = fill(c, master, "after")
    for host in h2, h3:  # Once more, although the cluster has been repaired.
        host.follows("The Sentinels do not know the replicas", says="its file is unchanged")
    h1.switch_on()
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=90, every=2)
    assert served(c, *keys) == master
    whole_again(c, (h1, h2, h3), keys)


@on_hosts
def test_a_second_name_for_the_master_is_removed(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product)
    for name in "h2", "h3":
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "MONITOR", "spare", c.address("h1"), 6379, 2)
    h1.reports("under the name spare.*A Redis is monitored twice")
    own = {"OTHER-NAME": "spare"}
    for host in h2, h3:
        host.follows("A Redis is monitored twice", says="OK", own=own)
    for host in h1, h2, h3:
        host.follows("A Redis is monitored twice", says="No such master", status=1, own=own)
    eventually(lambda: c.svipctl("h1", "health").returncode == 0, lambda: causes(c, "h1"), patience=40, every=1)
    whole_again(c, (h1, h2, h3), ["old"])


@on_hosts
@pytest.mark.parametrize("redis", ["", SAFE], ids=["snapshot", "append-only file"])
def test_replicas_that_have_rejected_commands_copy_the_data_again(make_cluster, product, redis):
    c, h1, h2, h3 = begin(make_cluster, product, redis)
    for host in h2, h3:
        host.sh("echo rename-command LPUSH hidden >>/etc/$R/$R.conf")
        host.follows("Restart Redis everywhere")
    h1.type("svipctl wait-ready")
    call(c, "h1", "LPUSH", "rejected", "1")
    h1.reports("A replica has rejected commands")
    h1.follows("A replica has rejected commands", says="^not a connected replica", status=1)
    for host in h2, h3:
        assert not call(c, host.name, "EXISTS", "rejected")
        host.sh("sed -i /^rename-command/d /etc/$R/$R.conf")
        host.repeats("A replica has rejected commands")
    eventually(lambda: c.svipctl("h1", "health").returncode == 0, lambda: causes(c, "h1"), patience=40, every=1)
    assert c.epoch() == 0
    whole_again(c, (h1, h2, h3), ["rejected"])


@needs_hosts
@pytest.mark.parametrize("server, address", [("redis", "old address"), ("valkey", "old address"), ("6.2", "old address"),
                                             ("redis", "new address"), ("valkey", "new address")])
def test_a_host_is_replaced_from_top_to_bottom(make_cluster, server, address):
    product, kind = ("redis", Redis62Host) if server == "6.2" else (server, Host)
    c, h1, h2, h3 = begin(make_cluster, product, redis=SAFE, extra=["h4"], kind=kind)
    keys = fill(c, "h1", "before")
    h3.type("svipctl handover --all")
    h3.switch_off()
    new = h3
    if address == "new address":
        c.isolate("h4")  # until it has the files of a new machine
        new = c.add(Host(c, "h4", {}, SAFE, product))
        new.switch_off()
        c.heal()
        c.nodes[2] = c.sentinels[2] = "h4"
    variables = f"NEW={c.address(new.name)}"
    reinstall(new)
    new.switch_on()

    new.repeats("Replace a host")
    h1.follows("Replace a host", 1, says="not a connected replica", status=1)
    copy_files(h2, new, lambda: h2.repeats("Replace a host", 1, variables=variables))
    unpack = f"touch input; ({h2.path('/root/command').read_text()}) || :"
    assert "Redis runs there" in h1.sh(unpack)
    with new.hold_redis_starting():
        assert "Redis runs there" in new.sh(unpack)
    new.repeats("Replace a host", 2)
    if new is not h3:
        h2.sh(f"sed s/10.77.0.13/10.77.0.14/ {CONF} >new.conf")
        h2.type("svipctl config apply new.conf --absent-ok 10.0.0.13 --absent-ok $NEW", variables=variables)
        eventually(lambda: not c.status("h2")["change"], "the change is complete", patience=60, every=0.5)
    copy_files(h2, new, lambda: h2.repeats("Replace a host", 3, variables=variables))
    new.repeats("Replace a host", 4)
    if server == "6.2":
        eventually(lambda: c.views()["h1"]["sentinels"] == 4, "the old Sentinel is still counted")
        assert "6.2 and the old address,** now [reset" in read_section("Replace a host")
        reset_sentinels([h1, h2])
    new.follows("Replace a host", 5, says=rf"{c.address(new.name)} - replica 0 s up \S+ yes")
    if new is not h3:
        forget_address(h1, c.address("h3"), [h1, h2, new])
    assert [(view["replicas"], view["sentinels"]) for view in c.views().values()] == [(2, 3)] * 3
    assert (served(c, *keys), c.epoch()) == ("h1", 0)
    whole_again(c, (h1, h2, new), keys)


@on_hosts
def test_lost_writes_are_rescued_from_a_host_that_boots(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="appendonly yes\nappendfsync always\n", max_data_loss='"6s"')
    assert "old" in read_copy(h1, copy_for_rescue(h1)), "an earlier incident has left a copy"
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
        for _ in range(2):
            host.type("ip route replace blackhole 10.0.0.11")
    h1.switch_on()
    time.sleep(30)  # Without the routes, its files would now have been replaced.
    rescued = " ".join(read_copy(h1, copy_for_rescue(h1)))
    for host in h2, h3:
        host.type("ip route del blackhole 10.0.0.11")
    h1.type("systemctl start $R-server")
    for key in re.findall(r"precious\d+", rescued):
        call(c, master, "SET", key, "1")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=60)
    assert served(c, *keys) == master and "lost-writes" not in causes(c, master)


@needs_hosts
@pytest.mark.parametrize("product, mode", [("redis", "on"), ("valkey", "on"), ("redis", "off")])
def test_a_flushall_is_undone(make_cluster, product, mode):
    c, h1, h2, h3 = begin(make_cluster, product, redis=SAFE, auto_failover=mode)
    left_out = WITHOUT_PAUSE if mode == "off" else {}
    keys = []
    h1.follows("Undo an accidental FLUSHALL", says="no append-only file has a FLUSHALL", status=1)
    for incident in "first", "second":
        keys += fill(c, "h1", incident)
        call(c, "h1", "FLUSHALL")
        fill(c, "h1", "later")
        (file, offset), = re.findall(r"(\S+):(\d+):flushall", h1.repeats("Undo an accidental FLUSHALL"), re.I)
        call(c, "h1", "SET", f"since-the-{incident}-copy", "1")
        own = {"FILE": file, "OFFSET": offset, **left_out}
        h1.follows("Undo an accidental FLUSHALL", 1, own=own)
        h1.sh(f"grep -qa since-the-{incident}-copy /root/cut-off-*")
        assert served(c, *keys) == "h1"
        keys += fill(c, "h1", f"after the {incident} repair")
        h1.follows("Undo an accidental FLUSHALL", 1, says="^no FLUSHALL", status=1, own={"FILE": file, "OFFSET": offset})
    whole_again(c, (h1, h2, h3), keys)


@needs_hosts
@pytest.mark.parametrize("undone", [0, 1], ids=["older", "newer"])
def test_one_of_two_flushalls_is_undone(make_cluster, undone):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    erased = []
    for prefix in "older", "newer":
        call(c, "h1", "SET", "old", "1")
        erased.append(fill(c, "h1", prefix))
        call(c, "h1", "FLUSHALL")
    said = hosts[0].follows("Undo an accidental FLUSHALL")
    file, offset = re.findall(r"(\S+):(\d+):flushall", said, re.I)[undone]
    hosts[0].follows("Undo an accidental FLUSHALL", 1, own={"FILE": file, "OFFSET": offset})
    assert not call(c, served(c), "EXISTS", *erased[1 - undone])
    whole_again(c, hosts, erased[undone])


@on_hosts
def test_a_replica_with_more_data_than_the_master_is_saved(make_cluster, product):
    """The master restarts from an old snapshot. It cannot write another, so the replicas cannot copy it. It must go on answering
    PING: after MISCONF, Sentinel would promote a replica, which ends the situation before an operator can act."""
    c, h1, h2, h3 = begin(make_cluster, product, redis="repl-diskless-sync no\nstop-writes-on-bgsave-error no\n", auto_failover="off")
    call(c, "h1", "SAVE")
    keys = fill(c, "h1", "precious")
    eventually(lambda: all(call(c, name, "EXISTS", keys[-1]) for name in c.nodes), "the replicas have all writes")
    time.sleep(3)  # svipd samples the offsets.
    for host in h1, h2:
        host.sh("chmod a-w /var/lib/$R")
    h1.sh("systemctl kill -s KILL $R-server")
    h3.reports("^! [^!]*more data than the master[^!]*follow .A replica has more data than the master")
    assert not call(c, "h1", "EXISTS", *keys)

    entry = Entry("A replica has more data than the master")
    entry.type(h2, "ip route replace blackhole 10.0.0.11")
    h2.follows("Keep a copy of the data", says="^ERR", status=1)
    assert not list(h2.path("/root").glob("rescue-*"))
    h2.sh("chmod u+w /var/lib/$R")
    copy = entry.keep_copy(h2)
    h2.type("ip route del blackhole 10.0.0.11")
    h1.sh("chmod u+w /var/lib/$R")
    h1.type("$R-cli BGSAVE")
    eventually(lambda: all(info(c, name)["master_link_status"] == "up" for name in ("h2", "h3")), "the replicas have copied h1", patience=60)
    assert not any(call(c, name, "EXISTS", *keys) for name in c.nodes), "only the copy has the writes now"
    restore(h1, export_copy(h2, copy))
    whole_again(c, (h1, h2, h3), keys)


@on_hosts
def test_redis_starts_again_when_the_included_user_is_removed(make_cluster, product):
    c, *hosts = begin(make_cluster, product)
    h1, h2, h3 = hosts
    keys = fill(c, "h1", "before")
    for host in hosts:  # The user is added without a restart, and the file is meant to keep it.
        call(c, host.name, "ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all")
        host.sh("echo 'user app on >secret ~* +@all' >/etc/$R/users.conf; echo include /etc/$R/users.conf >>/etc/$R/$R.conf")
    h1.sh(f"svipctl handover --to {c.address('h2')} && svipctl wait-ready")
    h1.sh("systemctl restart $R-server || :")
    eventually(lambda: h1.says("Duplicate user found") and h1.says("Start request repeated too quickly"), h1.journal, patience=30, every=0.5)

    for host in h2, h3:
        host.type("$R-cli -e CONFIG REWRITE")
    for host in hosts:
        host.sh("sed -i /^user/d /etc/$R/users.conf")
    for _ in range(2):
        h1.type("systemctl reset-failed $R-server && systemctl start $R-server")
    h1.type("svipctl wait-ready")
    for host in h3, h2:
        host.follows("Restart Redis everywhere")
    assert all("app" in call(c, name, "ACL", "USERS") for name in c.nodes)
    whole_again(c, hosts, keys)


class SmallDiskHost(Host):
    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(owner, redis, sentinel)
        write(self.root / "etc/fstab", f"none /var/lib/{self.product} tmpfs size=4m,uid={owner[0]},gid={owner[1]}\n")

    def leave_tmpfs(self) -> None:
        """Makes the next boot find Redis' present files, which a power cut would otherwise erase."""
        self.sh("rm /etc/fstab; mkdir /below; mount --bind /var/lib /below; cp -a /var/lib/$R /below")


# It is longer than a page, so that its write is cut short. Parts of it look like a hole and like the file's syntax.
BINARY = "\r\n\0\0$3\r\n\0*1\r\n" * 400


def overflow_disks(c, hosts, key):
    """Writes the key while these disks are full, and keeps them so until svipd has noticed."""
    holder = served(c)
    for host in hosts:
        host.sh("! cat /dev/zero >/var/lib/$R/junk")
    call(c, holder, "SET", key, BINARY)
    for host in hosts:
        host.reports("unable to start again")


def damage_all_files(make_cluster, product):
    """Leaves a hole on each host, and a failover that no file has recorded. Returns the new master's host first."""
    settings = "appendonly yes\nreplica-ignore-disk-write-errors yes\n"
    c, *hosts = begin(make_cluster, product, settings, kind=SmallDiskHost)
    for host in hosts:
        eventually(lambda: info(c, host.name)["aof_rewrite_in_progress"] == "0", "the first file is written")
        call(c, host.name, "BGREWRITEAOF")
        eventually(lambda: info(c, host.name)["aof_rewrite_in_progress"] == "0", "the file is rewritten")
        host.sh("chmod -R a-w /etc/$R")
    overflow_disks(c, hosts[:1], "first")
    eventually(lambda: c.holders() - {"h1"}, "the master has moved", patience=40)
    hosts[0].sh("rm /var/lib/$R/junk")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up", "h1 is a replica", patience=60, every=0.5)
    overflow_disks(c, hosts[1:], "second")
    for host in hosts:
        host.sh("rm -f /var/lib/$R/junk; chmod -R u+w /etc/$R")
    for host in hosts:
        host.type("svipctl wait-ready 300")
    holder = served(c)
    return c, sorted(hosts, key=lambda host: host.name != holder), ["first", "second", *fill(c, holder, "later")]


def read_epochs(c):
    epochs = set()
    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as s:
            epochs.add(pairs(s.call("SENTINEL", "MASTER", "mymaster"))["config-epoch"])
    return epochs


def warnings_of_check(host):
    rows = json.loads(host.sh("svipctl -j check || true"))["checks"]
    return {row["name"] for row in rows if row["verdict"] != "ok"} & {"aof-write-error", "config-rewrite"}


@on_hosts
def test_the_files_are_written_again_after_a_full_disk(make_cluster, product):
    c, hosts, keys = damage_all_files(make_cluster, product)
    assert "aof-write-error" in warnings_of_check(hosts[0])
    assert any("config-rewrite" in warnings_of_check(host) for host in hosts)
    for host in hosts * 2:
        eventually(lambda: info(c, host.name)["aof_rewrite_in_progress"] == "0", "no rewrite is running")
        host.follows("A disk was full")
        eventually(lambda: c.svipctl(host.name, "health").returncode == 0, lambda: causes(c, host.name), patience=40)
        assert not warnings_of_check(host)
    whole_again(c, hosts, keys)


@on_hosts
def test_redis_starts_again_after_a_full_disk_and_a_power_cut(make_cluster, product):
    c, hosts, keys = damage_all_files(make_cluster, product)
    master, *others = hosts
    for host in hosts:
        host.leave_tmpfs()
    for host in hosts:
        host.switch_off()
    for host in hosts:
        host.switch_on()
    for host in hosts:
        eventually(lambda: "Bad file format" in host.journal(), f"Redis fails on {host.name}", every=0.5)
    master.follows("Redis does not start", says="no master answers at the VIP", status=1)
    master.sh("test -d /var/lib/$R/appendonlydir")

    master.follows("Redis does not start", 1)
    master.follows("Redis does not start", 1, says="^Redis runs here", status=1)
    assert info(c, master.name)["role"] == "slave"
    for host in hosts:
        Entry("No Redis is a master").keep_copy(host)
    for host in hosts:
        host.type("systemctl stop $R-sentinel")
    master.type("$R-cli -e REPLICAOF NO ONE && $R-cli -e CONFIG REWRITE")
    own = {"10.0.0.12": c.address(master.name)}
    for host in hosts:
        host.follows("No Redis is a master", own=own)
    eventually(lambda: len(read_epochs(c)) == 1, "the Sentinels, which were started in turn, agree on the epoch")
    assert served(c, *keys) == master.name
    for host in others:
        host.repeats("Redis does not start")
        host.type("$R-cli -e REPLICAOF 10.0.0.12 6379 && $R-cli -e CONFIG REWRITE", own=own)
    whole_again(c, hosts, keys)
    assert [call(c, host.name, "GET", "second") for host in hosts] == [BINARY] * 3


class GuideHost(Bare, Host):
    """A Debian that gets Redis and Sentinel from the guide for bare hosts, and svipd from the README."""

    def switch_on(self):
        self.c.boot(self.name, programs=False)
        self._power_on(*self.arguments)
        eventually(lambda: self.systemctl("is-active", "svipd")[0] == 0, "svipd runs", every=0.5, patience=120)


def follow_the_guide(make_cluster, product, small_disk=None):
    """`small_disk` names a host whose Redis gets a file system of 4 MB."""
    c = make_cluster(kind=Protected, start=False)
    hosts = {name: c.add(GuideHost(c, name, product)) for name in c.nodes}
    guide = here(recipes("DEPLOY.md", "Redis and Sentinel on bare hosts")[0]).replace("R=redis", f"R={product}")
    if small_disk:
        hosts[small_disk].sh("mkdir -p /var/lib/$R; mount -t tmpfs -o size=4m none /var/lib/$R")
    for host in hosts.values():
        at_a_terminal(host, guide, "Redis", "Sentinel")
    h1 = hosts["h1"]
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()] == [(2, 3)] * 3, c.views, patience=90)
    follow_the_readme(c, hosts, "deb/svipd_*.deb" if product == "redis" else package_for(h1.base, c.dir), tune=True)
    for name, host in hosts.items():
        if name == small_disk:  # `svipctl tune` would not put an append-only file there
            call(c, name, "CONFIG", "SET", "appendonly", "yes")
            call(c, name, "CONFIG", "REWRITE")
        else:
            host.sh("svipctl tune --yes --append-only")
    for host in hosts.values():
        host.type("svipctl wait-ready 300")
    call(c, "h1", "SET", "old", "1")
    return c, *hosts.values()


def fails_to_load(host):
    eventually(lambda: "Bad file format" in host.type("tail -n 30 /var/log/$R/$R-server.log"), f"Redis fails on {host.name}",
               every=2, patience=60)


@on_hosts
def test_a_full_disk_is_repaired_on_hosts_from_the_guide(make_cluster, product):
    c, *hosts = follow_the_guide(make_cluster, product, small_disk="h3")
    h3 = hosts[2]
    for key in "in time", "too late":
        eventually(lambda: info(c, "h3")["aof_rewrite_in_progress"] == "0", "no rewrite is running")
        call(c, "h3", "BGREWRITEAOF")
        eventually(lambda: info(c, "h3")["aof_rewrite_in_progress"] == "0", "the file is rewritten")
        call(c, "h1", "SET", "short", "1")  # Only a write that fits in part leaves a hole, so the file needs a page with some room.
        eventually(lambda: h3.sh("find /var/lib/$R/appendonlydir -name '*.incr.aof' -size +0"), "the file has a page")
        overflow_disks(c, [h3], key)
        h3.sh("rm /var/lib/$R/junk")
        eventually(lambda: info(c, "h3")["aof_last_write_status"] == "ok", "Redis writes again")
        if key == "in time":
            for host in hosts:
                host.follows("A disk was full", says="OK OK exit")
            eventually(lambda: "aof-write-error" not in causes(c, "h3"), "the warning has ended", patience=40)
            h3.sh("systemctl restart $R-server")
        else:
            h3.sh("systemctl restart $R-server || :")
            fails_to_load(h3)
            h3.repeats("Redis does not start")
        h3.type("svipctl wait-ready 300")
    whole_again(c, hosts, ["in time", "too late"])


@on_hosts
def test_zeros_from_a_power_cut_are_removed_on_hosts_from_the_guide(make_cluster, product):
    c, *hosts = follow_the_guide(make_cluster, product)
    h1, h2, h3 = hosts
    keys = fill(c, "h1", "before")
    for host in hosts:
        host.switch_off()
    append_zeros(h1, after=b"*3\r\n$3\r\nSET\r\n$4\r\nto")  # They can begin within a command.
    for host in h2, h3:
        append_zeros(host)
    for host in hosts:
        host.switch_on()
    for host in hosts:
        fails_to_load(host)
    h1.type("journalctl -u $R-server", "Failed")
    h2.follows("Redis does not start", says="no master answers at the VIP", status=1)
    h2.sh("test -d /var/lib/$R/appendonlydir")

    h1.follows("Redis does not start", 1)
    h1.follows("Redis does not start", 1, says="^Redis runs here", status=1)
    h1.type("$R-cli ROLE", "^master")
    eventually(lambda: c.holders() == {"h1"}, c.describe, patience=60)
    for host in h2, h3:
        host.follows("Redis does not start")
    for host in hosts:
        host.type("svipctl wait-ready 300")

    h1.sh(": >/var/log/$R/$R-server.log")
    h1.switch_off()  # Now only the master's host loses power. Its redis.conf still makes it a master.
    append_zeros(h1)
    keys += fill(c, served(c, *keys), "after")
    h1.switch_on()
    fails_to_load(h1)
    h1.follows("Redis does not start")
    whole_again(c, hosts, keys)


class OpenHost(Host):
    """Neither Redis nor Sentinel has a password."""

    _install_redis, _install_svipd = Server._install_redis, Server._install_svipd


@on_hosts
def test_the_blocks_for_sentinel_work_without_passwords(make_cluster, product):
    c = make_cluster(start=False)
    h1, *_ = [c.add(OpenHost(c, name, {}, "appendonly yes\n", product)) for name in c.nodes]
    h1.sh("svipctl wait-ready")
    none = {"password": "", "sentinel_password": ""}
    h1.follows("A disk was full", says=r"^Background [\w ]+ OK OK exit", **none)
    h1.follows("A failover is pending", says="^OK OK exit", **none)
    h1.follows("A Redis is monitored twice", says="^ERR No such master", status=1, **none)
    h1.type("sentinel_cli -e SENTINEL SET mymaster auth-pass NEW", "^OK exit", own={"NEW": '""'}, **none)
    h1.type("sentinel_cli -e SENTINEL CONFIG SET sentinel-pass NEW", "^OK exit", own={"NEW": '""'}, **none)

    for heading in "Point the Sentinels at the master", "No Redis is a master", "Most hosts are lost for good":
        h1.follows(heading, says="^sentinel.conf has no master of that name", status=1, own={"mymaster": "mistyped"}, **none)
    h1.sh("systemctl restart $R-sentinel; svipctl wait-ready")
