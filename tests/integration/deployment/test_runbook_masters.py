# SPDX-License-Identifier: BSD-2-Clause
"""The entries of doc/RUNBOOK.md in which the operator chooses the master: of several, or none."""

import re

import netns
import pytest
from automatic import break_replication, call, info, mend_replication, priority
from cluster import SENTINEL_PORT
from netns import eventually
from procedures import (SAFE, DefaultUserHost, begin, fill, needs_hosts, on_hosts, read_section,
                        served, whole_again)
from runbook import REPLICAOF, Entry, bring_back, read_kept_keys
from servers import REDIS_PASSWORD, Protected, write

POINT = Entry("Point the Sentinels at the master")
NO_MASTER = Entry("No Redis is a master")
TABLE = Entry("What svipctl status says")
SYNCED = "appendonly yes\nappendfsync always\n"


def overwrite_sentinel_conf(c, host, master):
    conf = host.root / f"etc/{host.product}/sentinel.conf"
    text = re.sub(r"sentinel (known-|myid|\w+-epoch).*\n", "", conf.read_text())
    conf.write_text(re.sub(r"(sentinel monitor mymaster) \S+", rf"\1 {c.address(master)}", text))


def stop_waiting_for_absent_host(c, master):
    """Runs the `next:` line if the VIP stays down because of a new id, while a host is off."""
    POINT.quote("`svipctl status` says `has a new id`")

    def has_new_id():
        status = " ".join(c.svipctl(master.name, "status").stdout.split())
        return re.match("! [^!]*has a new id[^!]*--absent-ok", status)
    eventually(lambda: c.holders() == {master.name} or has_new_id(), c.describe, patience=70,
               every=0.5)
    if has_new_id():
        advice = c.status(master.name)["problems"][0]["next"]
        master.sh(re.search(r"svipctl config apply .*", advice)[0])


def look_up(host, words):
    """Follows "Start here" for a problem whose advice would overwrite this host's Redis.
    Returns the problem's row in the first table."""
    host.reports(f"{words}[^!]*next: [^!]*REPLICAOF")
    Entry("Start here").quote("if that line has `REPLICAOF`")
    row, = (row for row in read_section(TABLE.heading).splitlines()
            if f"`{words}`" in row.partition(" | ")[0])
    return row


def point_the_sentinels(c, up, keys, down=None, svipd_runs=True, several=True):
    """Follows the entry. Redis does not run on the host `down`.
    Returns the chosen host, and the copy of each host that needs one."""
    running = [host for host in up if host is not down]
    masters = [host for host in running if POINT.type(host, "$R-cli ROLE").startswith("master")]
    assert (len(masters) > 1) == several
    copies = {host: POINT.keep_copy(host) for host in masters if several}
    POINT.quote("choose the one that lacks the fewest")
    real = max(masters, key=lambda host: call(c, host.name, "EXISTS", *keys))
    copies |= POINT.keep_copies([host for host in up if host not in masters], real)
    own = {"10.0.0.12": c.address(real.name)}
    POINT.type(real, "svipctl sentinels", status=0 if svipd_runs else 1)
    if svipd_runs:
        wrong = [host for host in up if c.sentinel_view(host.name)["addr"] != real.name]
    else:
        POINT.quote("so stop every Sentinel")
        wrong = up
    for host in wrong:
        POINT.type(host, "systemctl stop $R-sentinel")
    for host in running:
        if host is not real:
            POINT.type(host, REPLICAOF, own=own)
    for host in wrong:
        host.follows("Point the Sentinels at the master", own=own)
    if not svipd_runs:
        for host in up:
            host.sh("systemctl start svipd")
    if len(up) < len(c.nodes):
        stop_waiting_for_absent_host(c, real)
    assert served(c, *keys) == real.name
    if down:
        down.sh("systemctl start $R-server")
        POINT.type(down, REPLICAOF, own=own)
    return real, copies


class HostBeforeSetup(DefaultUserHost):
    """Sentinel and the replicas know the master at the future VIP, and svipd is not started."""

    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(owner, redis, sentinel)
        for conf in (self.root / f"etc/{self.product}").glob("*.conf"):
            conf.write_text(conf.read_text().replace(self.c.address("h1"), self.c.all_vips()[0]))
        write(self.root / "etc/systemd/system/svipd.service.d/later.conf",
              "[Unit]\nConditionPathExists=/root/may-start\n")


@needs_hosts
def test_setup_accepts_the_masters_second_address_once_its_advice_is_followed(make_cluster):
    c = make_cluster(kind=Protected, start=False)
    vip = c.all_vips()[0]
    netns.run(c.hosts["h1"].ns, "ip", "addr", "add", f"{vip}/24", "dev", "eth0")
    hosts = [c.add(HostBeforeSetup(c, name, {}, SAFE, "redis")) for name in c.nodes]
    setup = (f"svipctl setup --dir /root/new --sentinel {c.address('h2')}:26379 --vip {vip}"
             " --redis-password-file /etc/svipd/redis.password"
             " --sentinel-password-file /etc/svipd/sentinel.password")

    def wait_for_setup(words):
        eventually(lambda: words in hosts[1].sh(f"{setup} || :"), f"setup says: {words}",
                   patience=60, every=1)
    wait_for_setup(f'follow "{POINT.heading}" in RUNBOOK.md')
    eventually(lambda: info(c, "h1").get("min_slaves_good_slaves") == "2",
               "the replicas follow the master", patience=60, every=0.5)
    call(c, "h1", "SET", "old", "1")
    keys = fill(c, "h1", "before")
    real, _ = point_the_sentinels(c, hosts, keys, svipd_runs=False, several=False)
    assert real.name == "h1"
    wait_for_setup("Wrote:")
    for host in hosts:
        host.sh("touch /root/may-start; systemctl start svipd")
    whole_again(c, hosts, keys)


@needs_hosts
@pytest.mark.parametrize("product, third", [("redis", "down"), ("valkey", "off")])
def test_a_playbook_has_made_every_redis_a_master(make_cluster, product, third):
    c, *hosts = begin(make_cluster, product, redis=SAFE)
    h1, h2, h3 = hosts
    for host in hosts:
        host.sh("systemctl stop $R-sentinel")
        overwrite_sentinel_conf(c, host, host.name)
    for host in h2, h3:
        host.sh("sed -i /^replicaof/d /etc/$R/$R.conf; systemctl restart $R-server")
    written = {}
    for host in hosts:
        call(c, host.name, "CONFIG", "SET", "min-replicas-to-write", 0)
        written[host] = fill(c, host.name, f"only-{host.name}-")
        call(c, host.name, "CONFIG", "SET", "min-replicas-to-write", 1)
        host.sh("systemctl start $R-sentinel")
    h1.reports("Point the Sentinels at the master")

    if third == "down":
        h3.sh("systemctl stop $R-server")
        _, copies = point_the_sentinels(c, hosts, written[h1], down=h3)
        kept = read_kept_keys(h3, copies[h3])
    else:
        h3.switch_off()
        _, copies = point_the_sentinels(c, (h1, h2), written[h1])
        POINT.quote("(#bring-back-a-host-that-was-off)")
        kept = bring_back(c, hosts, h3, h1)
    assert kept >= set(written[h3]) and read_kept_keys(h2, copies[h2]) >= set(written[h2])
    whole_again(c, hosts, written[h1])


@needs_hosts
@pytest.mark.parametrize("svipd", ["runs", "stopped"])
def test_the_last_holder_is_a_stale_master(make_cluster, svipd):
    c, *hosts = begin(make_cluster, "redis", redis=SYNCED)
    h1, *others = hosts
    h1.switch_off()
    keys = fill(c, served(c), "since-the-failover")
    for host in others:
        host.sh("systemctl stop $R-sentinel")
    for host in hosts:
        overwrite_sentinel_conf(c, host, "h1")
    for host in others:
        host.sh("systemctl start $R-sentinel")
    h1.switch_on()
    c.wait_holder("h1", patience=60)
    call(c, "h1", "SET", "stray", "1")
    if svipd == "stopped":  # as for "Add the VIP by hand"
        for host in reversed(hosts):
            host.sh("systemctl stop svipd")
    else:
        for host in others:
            is_master = TABLE.type(host, "$R-cli ROLE").startswith("master")
            words = "is not a replica of the master" if is_master else "the local Redis follows"
            assert re.search("If several hosts answer `master`, do not paste .*#point-the-sentinels",
                             look_up(host, words))

    real, copies = point_the_sentinels(c, hosts, keys, svipd_runs=svipd == "runs")
    assert real is not h1 and "stray" in read_kept_keys(h1, copies[h1])
    whole_again(c, hosts, keys)


@needs_hosts
@pytest.mark.parametrize("product, former", [("valkey", "down"), ("redis", "off")])
def test_one_master_runs_and_the_sentinels_name_a_former_one(make_cluster, product, former):
    c, *hosts = begin(make_cluster, product, redis=SYNCED)
    h1, *others = hosts
    c.isolate("h1")
    stray = fill(c, "h1", "stray")
    if former == "down":
        h1.sh("systemctl stop $R-server $R-sentinel")
    else:
        h1.switch_off()
    c.heal()
    keys = fill(c, served(c), "since-the-failover")
    eventually(lambda: all(call(c, host.name, "EXISTS", keys[-1]) for host in others),
               "the replica follows the new master", patience=60)
    up = hosts if former == "down" else others
    for host in others:
        host.sh("systemctl stop $R-sentinel")
        overwrite_sentinel_conf(c, host, "h1")
    for host in up:
        host.sh("systemctl start $R-sentinel")

    if former == "down":
        _, copies = point_the_sentinels(c, up, keys, down=h1, several=False)
        assert list(copies) == [h1], "the connected replica needs no copy"
        kept = read_kept_keys(h1, copies[h1])
    else:
        real, _ = point_the_sentinels(c, up, keys, several=False)
        kept = bring_back(c, hosts, h1, real, slowly=True)
    assert kept >= set(stray)
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_replica_follows_a_dead_host_and_has_writes_that_the_only_master_lacks(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SYNCED, extra=["h4"])
    h3 = hosts[2]
    call(c, "h3", "REPLICAOF", "NO", "ONE")
    stray = fill(c, "h3", "stray")
    call(c, "h3", "REPLICAOF", c.address("h4"), 6379)
    assert "Otherwise [keep a copy of the data]" in look_up(h3, "the local Redis follows")
    assert [TABLE.type(host, "$R-cli ROLE").split()[0] for host in hosts].count("master") == 1

    copy = TABLE.keep_copy(h3)
    advice, = (problem["next"] for problem in c.status("h3")["problems"]
               if "the local Redis follows" in problem["text"])
    commands = re.findall(r"redis-cli .*? (?:REPLICAOF \S+ 6379|CONFIG REWRITE)", advice)
    assert len(commands) == 2
    for command in commands:
        assert "OK" in h3.sh(f"echo {REDIS_PASSWORD} | {command}")
    eventually(lambda: not call(c, "h3", "EXISTS", *stray), "h3 has copied the master", patience=60)
    assert read_kept_keys(h3, copy) >= set(stray)
    whole_again(c, hosts, ["old"])


def name_its_own_redis(c, host):
    """Leaves a stopped Sentinel as two failovers in a row do: with a master of its own, at the
    same epoch as the others."""
    conf = host.root / f"etc/{host.product}/sentinel.conf"
    text = re.sub(r"sentinel known-replica .*\n", "", conf.read_text())
    text = re.sub(r"(sentinel monitor mymaster) \S+", rf"\1 {c.address(host.name)}", text)
    text = re.sub(r"(sentinel (config-epoch mymaster|current-epoch)) \d+", r"\1 5", text)
    conf.write_text(text + "".join(f"sentinel known-replica mymaster {c.address(n)} 6379\n"
                                   for n in c.nodes if n != host.name))


def make_replicas_of_each_other(c, master, other, boots):
    """`other` follows the master, or is off and then `boots` as its replica.
    It receives no more writes."""
    running = (master,) if boots else (master, other)
    for host in running:
        host.sh("systemctl stop $R-sentinel")
    for host in master, other:
        name_its_own_redis(c, host)
    eventually(lambda: not c.holders(), "the VIP is down")
    call(c, master.name, "REPLICAOF", c.address(other.name), 6379)
    if boots:
        with open(other.root / f"etc/{other.product}/{other.product}.conf", "a") as conf:
            print(f"\nreplicaof {c.address(master.name)} 6379", file=conf)
        other.switch_on()
    for host in running:
        mend_replication(c, host.name, REDIS_PASSWORD)
        call(c, host.name, "CONFIG", "REWRITE")
        host.sh("systemctl start $R-sentinel")


def read_offset(host):
    said = NO_MASTER.type(host, "$R-cli INFO replication | grep master_repl_offset")
    return int(re.search(r"offset:(\d+)", said)[1])


def choose_as_printed(up, replicas, lost_data):
    """Step 2, for an operator who knows the last holder's replicas, and who has lost data."""
    NO_MASTER.quote("Choose the host that had the VIP last, unless it is gone or has lost data")
    last, = {NO_MASTER.read_last_move(host)[1] for host in up}  # on whichever host one asks
    for host in up:
        if host.name == last and host is not lost_data:
            host.sh("systemctl start $R-server")
            return host
    NO_MASTER.quote("the greatest offset among the hosts that were its replicas")
    return max(replicas, key=read_offset)


def appoint_a_master(c, up, keys, replicas=(), lost_data=None, down=None):
    """Steps 1 to 5 on two hosts, of which only one has the keys. Redis is stopped on `down`.
    Returns the new master's host, and the keys in the other host's copy."""
    for host in up:
        host.reports("^! [^!]*follow .No Redis is a master")
    assert sorted(call(c, host.name, "EXISTS", *keys) for host in up) == [0, len(keys)]
    if down:
        down.sh("systemctl stop $R-server")
    copies = {host: NO_MASTER.keep_copy(host) for host in up}
    if down:
        assert read_kept_keys(down, copies[down]) >= set(keys)
    chosen = choose_as_printed(up, replicas, lost_data)
    replica, = (host for host in up if host is not chosen)
    own = {"10.0.0.12": c.address(chosen.name)}
    for _ in range(2):
        for host in up:
            NO_MASTER.type(host, "systemctl stop $R-sentinel")
        NO_MASTER.type(chosen, "$R-cli -e REPLICAOF NO ONE && $R-cli -e CONFIG REWRITE")
        NO_MASTER.type(replica, REPLICAOF, own=own)
        for host in up:
            host.follows("No Redis is a master", own=own)
        # Until svipd has seen the new epoch, the lease of the previous round can still serve a client.
        epoch = c.epoch()
        eventually(lambda: c.instance(chosen.name)["epoch"] >= epoch, "svipd sees the new epoch")
        assert served(c, *keys) == chosen.name
    NO_MASTER.quote("(#bring-back-a-host-that-was-off)")
    return chosen, read_kept_keys(replica, copies[replica])


@on_hosts
@pytest.mark.parametrize("past", ["no restart", "both restarted", "missed a failover",
                                  "offset began anew"])
def test_the_last_holder_becomes_the_master(make_cluster, product, past):
    """Unless neither Redis has restarted, the offsets do not show which has all keys."""
    c, *hosts = begin(make_cluster, product, redis=SYNCED)
    master, other, off = hosts
    if past == "missed a failover":
        other = hosts[0]
        other.switch_off()
        master, off = hosts[1:] if served(c) == "h2" else reversed(hosts[1:])
    else:
        call(c, "h1", "SET", "large", "x" * 500000)
        eventually(lambda: call(c, "h2", "EXISTS", "large"), "h2 has a great offset")
        break_replication(c, "h2")
    if past == "offset began anew":
        master.sh("svipctl auto-failover pause; systemctl restart $R-server")
        assert served(c) == "h1"
        master.sh("svipctl auto-failover resume")
    keys = fill(c, master.name, "key")
    off.switch_off()
    make_replicas_of_each_other(c, master, other, boots=past == "missed a failover")
    up = [host for host in hosts if host is not off]
    if past == "both restarted":
        other.sh("systemctl restart $R-server")

    appoint_a_master(c, up, keys, down=master if past == "both restarted" else None)
    bring_back(c, hosts, off, master)
    whole_again(c, hosts, keys)


@needs_hosts
@pytest.mark.parametrize("product, file", [("redis", "*.incr.aof"), ("valkey", "*.incr.aof"),
                                           ("valkey", "dump.rdb")])
def test_the_last_holder_has_lost_data(make_cluster, product, file):
    c, *hosts = begin(make_cluster, product, redis="" if file == "dump.rdb" else SYNCED)
    h1, h2, h3 = hosts
    call(c, "h1", "SAVE")
    path, = (h1.root / f"var/lib/{product}").rglob(file)
    synced = path.read_bytes()
    keys = fill(c, "h1", "key")
    h3.switch_off()
    make_replicas_of_each_other(c, h1, h2, boots=False)
    h1.sh("systemctl stop $R-server")
    path.write_bytes(synced)
    h1.sh("systemctl start $R-server")

    appoint_a_master(c, (h1, h2), keys, replicas=[h2], lost_data=h1)
    bring_back(c, hosts, h3, h2)
    whole_again(c, hosts, keys)


@needs_hosts
def test_the_last_holder_is_gone_with_the_newest_writes(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SYNCED)
    h1, h2, h3 = hosts
    break_replication(c, "h2")
    keys = fill(c, "h1", "key")
    eventually(lambda: call(c, "h3", "EXISTS", keys[-1]), "h3 has the keys")
    break_replication(c, "h3")
    newest = fill(c, "h1", "newest")
    for host in h2, h3:
        host.sh("systemctl stop $R-sentinel")
    h1.sh(f"echo replicaof {c.address('h3')} 6379 >>/etc/$R/$R.conf")  # A boot will overwrite it.
    h1.switch_off()
    call(c, "h2", "REPLICAOF", c.address("h3"), 6379)
    make_replicas_of_each_other(c, h3, h2, boots=False)

    appoint_a_master(c, (h2, h3), keys, replicas=[h2, h3])
    assert bring_back(c, hosts, h1, h3, slowly=True) >= set(newest)
    whole_again(c, hosts, keys)


@needs_hosts
@pytest.mark.parametrize("product, holder_is", [("redis", "up"), ("valkey", "gone")])
def test_a_former_master_has_the_greatest_offset(make_cluster, product, holder_is):
    """h1 takes a large write while it is cut off, so the history of writes forks."""
    c, *hosts = begin(make_cluster, product, redis=SYNCED, hold_writes="off")
    h1, *others = hosts
    c.isolate("h1")
    call(c, "h1", "SET", "forked", "x" * 500000)
    holder, replica = others if served(c) == "h2" else reversed(others)
    keys = fill(c, holder.name, "since-the-failover")
    eventually(lambda: call(c, replica.name, "EXISTS", keys[-1]), "the replica has the keys",
               patience=40)
    best, off = (holder, replica) if holder_is == "up" else (replica, holder)
    best.sh("systemctl stop $R-sentinel")
    off.switch_off()
    call(c, "h1", "REPLICAOF", c.address(best.name), 6379)
    make_replicas_of_each_other(c, best, h1, boots=False)
    c.heal()
    former, newer = info(c, "h1"), info(c, best.name)
    assert former["master_replid"] == newer["master_replid2"]
    assert int(former["master_repl_offset"]) > int(newer["master_repl_offset"])

    _, kept = appoint_a_master(c, (h1, best), keys, replicas=[replica])
    assert "forked" in kept
    bring_back(c, hosts, off, best)
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_blocked_replica_catches_up(make_cluster):
    c, h1, h2, h3 = begin(make_cluster, "redis", kind=DefaultUserHost)
    entry = Entry("A replica is blocked")
    c.writer(rate=20)
    call(c, "h3", "CONFIG", "SET", "masterauth", "outdated")
    call(c, "h3", "CLIENT", "KILL", "TYPE", "master")
    h1.reports("because of max-data-loss")
    TABLE.quote("`because of max-data-loss`")
    entry.type(h3, "$R-cli INFO replication", says="link_status:down.*sync_in_progress:0")
    assert priority(c, "h3") == 0
    mend_replication(c, "h3", REDIS_PASSWORD)
    entry.type(h3, "svipctl wait-ready 300")
    eventually(lambda: priority(c, "h3") == 100, "svipd has restored the priority")


@needs_hosts
def test_a_promotion_by_hand_survives_the_return_of_the_old_master(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SYNCED, kind=DefaultUserHost)
    h1, h2, h3 = hosts
    h1.sh("svipctl handover --to 10.77.0.12 && svipctl wait-ready 300")  # raises the epoch
    for name in "h1", "h3":
        call(c, name, "CONFIG", "SET", "replica-priority", "0")
    h2.switch_off()
    for name in "h1", "h3":
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "REMOVE", "mymaster")
    call(c, "h1", "REPLICAOF", "NO", "ONE")
    call(c, "h3", "REPLICAOF", c.address("h1"), 6379)
    for name in "h1", "h3":
        call(c, name, "CONFIG", "SET", "replica-priority", "100")
        call(c, name, "CONFIG", "REWRITE")
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "MONITOR", "mymaster", c.address("h1"), 6379, 2)
            sentinel.call("SENTINEL", "SET", "mymaster", "auth-pass", REDIS_PASSWORD)
    assert served(c) == "h1"
    keys = fill(c, "h1", "since")

    Entry("max-data-loss forbids a failover").quote("(#bring-back-a-host-that-was-off)")
    bring_back(c, hosts, h2, h1, slowly=True)
    whole_again(c, hosts, keys)
