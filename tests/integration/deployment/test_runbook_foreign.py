# SPDX-License-Identifier: BSD-2-Clause
"""The entry "A foreign Redis has joined" of doc/RUNBOOK.md, for each role of that Redis."""

import pytest
from automatic import break_replication, call, info, mend_replication
from cluster import SENTINEL_PORT
from netns import eventually
from procedures import begin, fill, needs_hosts, on_hosts, read_section, served, whole_again
from runbook import REPLICAOF, Entry, bring_back, export_copy, read_kept_keys, restore
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, write
from upkeep import reset_sentinels

FOREIGN = Entry("A foreign Redis has joined")


def start_staging(c, redis, with_sentinel=True, sentinel=""):
    """Starts an empty Redis and its Sentinel on the client's host, with production's master name and passwords, and lets it copy the VIP."""
    common = f"bind *\nprotected-mode no\nrequirepass {REDIS_PASSWORD}\n"
    for path, text in (("redis-6379.d/redis.conf", f"masterauth {REDIS_PASSWORD}\nuser sentinel on >its-own &* ~* +@all\n{redis}"),
                       ("sentinel.d/sentinel.conf", f"sentinel monitor mymaster {c.address('client')} 6379 1\n"
                        f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nsentinel config-epoch mymaster 3\nsentinel current-epoch 3\n{sentinel}")):
        conf = c.hosts["client"].dir / path
        write(conf, f"{common}dir {conf.parent}\n{text}")
    c.start_redis("client")
    if with_sentinel:
        c.start_sentinel("client")
    # svipd takes a younger master for restarted, and may then keep the replicas from copying it.
    eventually(lambda: int(info(c, "client")["uptime_in_seconds"]) > 10, "staging has run for a while", every=1)
    eventually(lambda: call(c, "client", "REPLICAOF", c.all_vips()[0], 6379), "staging copies production")


def stop_staging(c):
    for program in "redis-6379", "sentinel":
        c.end("client", program)


def let_staging_take_over(c, h1, redis="", sentinel=""):
    """Its Sentinel has the higher epoch. The operator of staging then ends the copying, and deletes what has arrived."""
    start_staging(c, redis, sentinel=sentinel)
    h1.reports("the master, 10.77.0.99:6379, is not in `nodes`[^!]*A foreign Redis has joined")
    assert call(c, "h1", "EXISTS", "old"), "the data is intact while staging is a replica"
    call(c, "client", "REPLICAOF", "NO", "ONE")
    call(c, "client", "FLUSHALL")


def shorten_failover_timeout(c, names):
    """Sentinel waits that long, by default 3 minutes, before it points the replicas at staging."""
    for name in names:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "SET", "mymaster", "failover-timeout", 10000)


def wait_until_empty(c, names):
    eventually(lambda: not any(info(c, name).get("db0") or info(c, name)["loading"] == "1" for name in names),
               "these hosts are empty", patience=70, every=1)


def take_the_master_back(c, master, *replicas):
    """Steps 1 to 4 of "A foreign Redis has joined". Returns the number of keys that step 3 has shown on each host."""
    hosts, own = (master, *replicas), {"10.0.0.12": c.address(master.name)}
    for host in hosts:
        host.type("systemctl stop $R-sentinel")
    stop_staging(c)
    sizes = [int(host.type("$R-cli DBSIZE").split()[0]) for host in hosts]
    master.type("svipctl history")
    for host, copy in FOREIGN.keep_copies(replicas, master).items():
        assert ("old" in read_kept_keys(host, copy)) == bool(sizes[hosts.index(host)])
    for _ in range(2):
        master.type("$R-cli -e REPLICAOF NO ONE && $R-cli -e CONFIG REWRITE")
        for host in replicas:
            host.type(REPLICAOF, own=own)
    for host in hosts:
        host.follows("Point the Sentinels at the master", own=own)
    return sizes


def forget_staging(c, hosts):
    reset_sentinels(hosts)
    assert [(view["replicas"], view["sentinels"]) for view in c.views().values()] == [(2, 3)] * 3


@needs_hosts
def test_a_foreign_redis_is_only_a_replica(make_cluster):
    c, *hosts = begin(make_cluster, "redis")
    keys = fill(c, "h1", "before")
    start_staging(c, "", with_sentinel=False)
    hosts[0].reports("Sentinel may promote 10.77.0.99")
    eventually(lambda: all(view["replicas"] == 3 for view in c.views().values()), c.views)

    c.end("client", "redis-6379")
    assert all(int(FOREIGN.type(host, "$R-cli DBSIZE").split()[0]) > len(keys) for host in hosts)
    FOREIGN.quote("Skip this step unless you have stopped your Sentinels")
    forget_staging(c, hosts)
    assert served(c, *keys) == "h1"
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_foreign_redis_is_named_as_the_master_but_is_still_a_replica(make_cluster):
    c, *hosts = begin(make_cluster, "valkey", auto_failover="off")
    keys = fill(c, "h1", "before")
    start_staging(c, "")
    hosts[0].reports("the master, 10.77.0.99:6379, is not in `nodes`")
    eventually(lambda: not c.holders(), "the VIP is down")

    assert min(take_the_master_back(c, *hosts)) > len(keys)
    assert served(c, *keys) == "h1"
    forget_staging(c, hosts)
    whole_again(c, hosts, keys)


@needs_hosts
def test_only_a_replica_has_escaped_the_foreign_master_while_a_host_is_off(make_cluster):
    c, *hosts = begin(make_cluster, "redis", "appendonly yes\nappendfsync always\n",
                      auto_failover="off")
    h1, h2, h3 = hosts
    keys = fill(c, "h1", "before")
    eventually(lambda: all(call(c, name, "EXISTS", keys[-1]) for name in c.nodes),
               "the replicas have all writes")
    break_replication(c, "h2")
    newest = fill(c, "h1", "newest")
    eventually(lambda: call(c, "h3", "EXISTS", newest[-1]), "h3 has all writes")
    h3.switch_off()
    let_staging_take_over(c, h1)
    eventually(lambda: "db0" not in (facts := info(c, "h1")) and facts["loading"] == "0",
               "h1 is empty", patience=70, every=1)

    FOREIGN.quote("unless only another host still has the data")
    kept, lost = take_the_master_back(c, h2, h1)
    assert kept > len(keys) and lost == 0 and served(c, *keys) == "h2"
    mend_replication(c, "h2", REDIS_PASSWORD)
    call(c, "h2", "CONFIG", "REWRITE")
    FOREIGN.quote("(#bring-back-a-host-that-was-off)")
    assert bring_back(c, hosts, h3, h2, slowly=True) >= set(newest)
    forget_staging(c, hosts)
    whole_again(c, hosts, keys)


@needs_hosts
def test_only_a_host_that_was_off_has_escaped_the_foreign_master(make_cluster):
    """svipd has moved the master back, so steps 1 and 4 do not apply."""
    c, *hosts = begin(make_cluster, "redis", "appendonly yes\nappendfsync always\n")
    h1, h2, h3 = hosts
    keys = fill(c, "h1", "before")
    eventually(lambda: call(c, "h3", "EXISTS", keys[-1]), "h3 has all writes")
    h3.switch_off()
    shorten_failover_timeout(c, ["h1", "h2"])
    let_staging_take_over(c, h1, sentinel=f"requirepass {SENTINEL_PASSWORD}\n")  # A failover needs its vote.
    wait_until_empty(c, ["h1", "h2"])
    eventually(c.holders, "svipd has moved the master back", patience=90)
    stop_staging(c)
    master, = (host for host in hosts if host.name in c.holders())

    third_step = read_section(FOREIGN.heading).split("\n3. ")[1].split("\n4. ")[0]
    assert "(#bring-back-a-host-that-was-off)" in third_step
    assert bring_back(c, hosts, h3, master, slowly=True) >= set(keys)
    forget_staging(c, hosts)
    FOREIGN.quote("[restore the whole copy](#keep-a-copy-of-the-data) from a host that was off")
    restore(master, export_copy(h3, h3.sh("echo /root/rescue-*").strip()))
    whole_again(c, hosts, keys)


@on_hosts
def test_a_foreign_master_is_stopped_before_its_data_has_arrived(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, auto_failover="off")
    keys = fill(c, "h1", "before")
    let_staging_take_over(c, h1, "repl-diskless-sync-delay 300\n")  # as long as the transfer of much data
    eventually(lambda: info(c, "h1").get("master_host") == c.address("client"), "h1 follows staging", patience=60, every=0.5)
    assert min(take_the_master_back(c, h1, h2, h3)) > len(keys)
    assert served(c, *keys) == "h1"
    forget_staging(c, (h1, h2, h3))
    whole_again(c, (h1, h2, h3), keys)


@on_hosts
@pytest.mark.parametrize("auto_failover", ["on", "off"])
def test_a_foreign_master_has_overwritten_the_data(make_cluster, product, auto_failover):
    c, *hosts = begin(make_cluster, product, auto_failover=auto_failover)
    h1, h2, _ = hosts
    keys = fill(c, "h1", "before")
    eventually(lambda: call(c, "h2", "EXISTS", keys[-1]), "h2 has all writes")
    h2.follows("Take a backup")
    backup, = h2.path("/root").glob("backup-*.rdb")
    shorten_failover_timeout(c, c.nodes)
    let_staging_take_over(c, h1)
    wait_until_empty(c, c.nodes)

    if auto_failover == "on":
        eventually(c.holders, "svipd has moved the master back", patience=60)
        stop_staging(c)
        assert [host.type("$R-cli DBSIZE") for host in hosts] == ["0 exit 0"] * 3
    else:
        eventually(lambda: all(info(c, name).get("master_host") == c.address("client") for name in c.nodes), "all hosts follow staging",
                   patience=70, every=1)
        assert take_the_master_back(c, *hosts) == [0] * 3
    for host in hosts:  # Redis removes the old append-only file only when it has written the new one.
        eventually(lambda: not host.sh("grep -rla before /var/lib/$R || true").strip(),
                   f"no file on {host.name} has the old keys", every=1)
    eventually(c.holders, c.describe, patience=40)
    forget_staging(c, hosts)
    master, = (host for host in hosts if host.name in c.holders())
    restore(master, backup)
    whole_again(c, hosts, keys)
