# SPDX-License-Identifier: BSD-2-Clause
"""The entries of doc/RUNBOOK.md for a host that is cut off, and whose return discards writes."""

import os
import re
import shutil
import signal
import time
from collections import Counter

from automatic import call
from cluster import SENTINEL_PORT
from netns import eventually
from procedures import SAFE, begin, fill, needs_hosts, on_hosts, served, whole_again
from runbook import Entry, read_kept_keys
from upkeep import (check_failover, check_new_member, copy_files, reinstall,
                    start_new_svipd)

PENDING = Entry("A failover is pending")
TWO_HOLDERS = Entry("SvipdTwoHolders")


def freeze_the_leader(c, h1, h3, event):
    """Moves the master to h2, and begins a handover back to h1. svipd asks the Sentinel there,
    because h3 has no svipd just then. That Sentinel is frozen at this event. Returns its process
    id, and the running svipctl."""
    h1.sh(f"svipctl handover --to {c.address('h2')} && svipctl wait-ready")
    eventually(lambda: all(view["flags"] == ["master"] for view in c.views().values()), c.views)
    h3.sh("systemctl stop svipd")
    pid = int(next(h1.group.rglob("*-sentinel.service/cgroup.procs")).read_text())
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        sentinel.call("SUBSCRIBE", event)
        sentinel.sock.settimeout(60)
        handover = c.begin_svipctl("h2", "handover", "--to", c.address("h1"))
        sentinel.read()
        os.kill(pid, signal.SIGSTOP)
    h3.sh("systemctl start --no-block svipd")
    return pid, handover


def cut_off_the_leader(c, h1, h2, h3):
    """The Sentinel on h1 promotes its own Redis, and cannot tell the others. h2 resumes writes."""
    pid, handover = freeze_the_leader(c, h1, h3, "+selected-slave")
    c.isolate("h1")
    os.kill(pid, signal.SIGCONT)
    handover.communicate(timeout=90)
    h2.reports("may still move the master")
    assert served(c) == "h2"


def bring_the_leader_back(hosts, holder, repair):
    """Steps 2 to 5. No client is writing. Returns the master that the history shows."""
    PENDING.quote("[Take a backup](OPERATE.md#take-a-backup) on the holder")
    holder.follows("Take a backup")
    repair()
    PENDING.quote("Wait a minute")
    time.sleep(60)
    _, name = PENDING.read_last_move(holder)
    master, = (host for host in hosts if host.name == name)
    if master is not holder:
        assert not any(call(host.c, host.name, "KEYS", "at-risk*") for host in hosts)
        PENDING.quote("[restore it](OPERATE.md#restore-a-backup)")
        shutil.copy(*holder.path("/root").glob("backup-*.rdb"), master.path("/root/backup.rdb"))
        master.follows("Take a backup")
        master.restores()
    return master


@on_hosts
def test_a_silent_leader_completes_its_failover(make_cluster, product):
    c, *hosts = begin(make_cluster, product, redis=SAFE)
    h1, h2, _ = hosts
    cut_off_the_leader(c, *hosts)
    for alert in "SvipdHostDown", "SvipdSentinelDown":
        Entry(alert).quote("says `may still move the master`, follow [A failover is pending]")
    keys = fill(c, "h2", "at-risk")

    assert bring_the_leader_back(hosts, h2, c.heal) is h1
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_silent_leader_has_promoted_nobody(make_cluster):
    """The operator begins while writes are still paused."""
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    h1, h2, h3 = hosts
    keys = fill(c, "h1", "before")
    _, handover = freeze_the_leader(c, h1, h3, "+try-failover")
    h1.switch_off()
    h2.reports("svipd has paused writes")

    assert bring_the_leader_back(hosts, h2, h1.switch_on) is h2
    handover.communicate(timeout=90)
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_silent_leader_is_brought_back_at_once_in_a_cache(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    keys = fill(c, "h1", "before")
    cut_off_the_leader(c, *hosts)

    PENDING.quote("as in a cache, do only step 3")
    c.heal()
    c.wait_holder("h1", patience=90)
    whole_again(c, hosts, keys)


@needs_hosts
def test_a_silent_leader_is_lost_for_good(make_cluster):
    c, *hosts = begin(make_cluster, "redis", redis=SAFE)
    h1, h2, h3 = hosts
    cut_off_the_leader(c, *hosts)
    keys = fill(c, "h2", "at-risk")

    h2.follows("Take a backup")
    PENDING.quote("If its host is lost for good, power it off")
    h1.switch_off()
    c.heal()
    PENDING.quote("[replace that host](OPERATE.md#replace-a-host)")
    writer = c.writer(rate=20)
    reinstall(h1)
    h1.switch_on()
    h1.follows("Replace a host")
    copy_files(h3, h1, lambda: h3.follows("Replace a host", 1, variables=f"NEW={h1.host.ip4}"))
    h1.follows("Replace a host", 2)
    start_new_svipd(h3, h1)
    check_new_member(h1)
    eventually(lambda: "may still move" not in h2.sh("svipctl status || :"), "the warning ends")
    assert served(c, *keys) == "h2"
    check_failover(c, hosts, writer)


def count_votes(c, host):
    """The masters in those rows of `svipctl sentinels` that say `connected`."""
    TWO_HOLDERS.quote("Count only the rows that say `connected`")
    said = TWO_HOLDERS.type(host, "svipctl sentinels").replace("this node", c.address(host.name))
    return Counter(map(c.host_of, re.findall(r":26379 connected .*?(10\.77\.0\.\d+)", said)))


@on_hosts
def test_one_of_two_holders_is_stopped(make_cluster, product):
    c, *hosts = begin(make_cluster, product, on_quorum_loss='"hold"')
    h1, real, _ = hosts
    for command in ("SET", "replica-priority", 50), ("REWRITE",):
        call(c, real.name, "CONFIG", *command)
    c.observer.excuse(real.name, c.all_vips()[0], "on-quorum-loss = hold")
    c.cut("h1", ["h2", "h3"])
    eventually(lambda: c.holders() == {"h1", real.name}, c.describe, patience=60)
    stray, keys = fill(c, "h1", "stray"), fill(c, real.name, "real")

    assert (count_votes(c, h1), count_votes(c, real)) == ({"h1": 1}, {real.name: 2})
    TWO_HOLDERS.type(h1, "systemctl kill --kill-who=main -s INT svipd; systemctl stop svipd")
    assert c.holders() == {real.name}
    stop = eventually(lambda: re.search("stopping: (.*)", h1.journal("-u", "svipd")), h1.journal)
    assert stop[1] == "SIGINT", "svipd has first tried a handover"
    assert served(c, *keys) == real.name
    copy = TWO_HOLDERS.keep_copy(h1)
    c.heal()
    TWO_HOLDERS.type(h1, "systemctl start svipd")

    whole_again(c, hosts, keys)
    assert not call(c, "h1", "EXISTS", *stray) and read_kept_keys(h1, copy) >= set(stray)
    check_failover(c, hosts, c.writer(rate=20))
