# SPDX-License-Identifier: BSD-2-Clause
"""The fake Redis and Sentinel of tests/scenario say what the real ones say.

Each sequence is played against both, and the transcripts must be equal. It states no expectations of its own, and waits for a state
before it looks, so that it does not depend on the machine's speed. A phase that would end by itself, such as a load,
is held open until the sequence has looked: see slow_keys() and postpone_sync(). Only Sentinel's own timers cannot be
held. The shortest that a sequence must beat is the 8 s after which Sentinel demotes a second master.

The fakes imitate Redis 7.0. DIFFERENCES and UNPLAYABLE list how the other supported servers depart from that.
"""

import contextlib
import difflib
import re

import pytest
from cluster import server, server_version
from conformance import Fakes, RealServers, StalledServers
from preload import preload

SEQUENCES = []
PING_PERIOD = "repl-ping-replica-period"

VALKEY = server("server") == "valkey-server"
REDIS_6 = server_version() < (7, 0)
REDIS_8 = not VALKEY and server_version() >= (8, 0)
VALKEY_9 = VALKEY and server_version() >= (9, 0)

# Whether it applies to this server, a sequence (None: all), and the beginning of the lines that are not compared.
DIFFERENCES = [
    # INFO lacks these fields.
    (REDIS_6, None, ". rdb_last_load_keys_expired|keys loaded"),
    # A backlog that has been freed keeps its figures.
    (REDIS_6, "backlog_expires", "A backlog ends at the offset"),
    # Sentinel does not report that it has failed to write its file.
    (REDIS_6, "hellos_and_a_full_disk", "B SENTINEL SET"),
    # The snapshot has a connection of its own, and the replica's state is send_bulk_and_stream until it has been loaded.
    (REDIS_8, "full_resynchronisation_step_by_step", "A replicas"),
    # A master with an append-only file counts its writes even without a backlog.
    (not REDIS_8 and server_version() >= (7, 2), "restarts_from_append_only_files", "A master_repl_offset"),
    # SENTINEL FAILOVER marks the master as down until the next tick.
    (VALKEY_9, None, "-sdown: master"),
]

# Whether it applies to this server, the reason, and the sequences that are skipped.
UNPLAYABLE = [
    (REDIS_6, "Redis 6.2 answers nobody while it loads a small file",
     ["restarts_from_snapshots", "restarts_from_append_only_files", "backlog_outlasts_a_long_load", "full_resynchronisation_step_by_step",
      "diskless_load_breaks_off", "loading_replica_rejects_the_only_replicaof"]),
    (REDIS_6, "a master of Redis 6.2 restores no offset from its snapshot",
     ["keys_expire_only_on_a_master", "shutdown_waits_for_a_replica_and_saves"]),
    (REDIS_6, "Redis 6.2 neither reports the keys that it has loaded, nor has an append-only file in several parts",
     ["crash_during_the_first_append_only_file", "only_a_rewrite_that_succeeds_makes_a_new_base_file"]),
]


def sequence(sentinels):
    return lambda play: SEQUENCES.append(pytest.param(play, sentinels, id=play.__name__))


def lock_out(s, hosts):
    for host in hosts:
        s.do("lock_out", host, True)
    s.until_info("A", connected_slaves=2 - len(hosts))


def restart(s, host, loading_ms=0):
    s.do("crash", host)
    s.do("start", host, loading_ms)
    s.until_info(host, loading=int(loading_ms > 0))


def until_in_sync(s, replica, master):
    s.until_info(replica, master_link_status="up", master_host=s.address(master))
    s.until(lambda: s.offset(replica) == s.offset(master), f"{replica} has all that {master} has")


# ---- Redis ----

@sequence(sentinels=False)
def writes_and_refusals(s):
    s.see_call("A", "SET 2001 x;SET 1 again;DEL 2;DEL 0;WAIT 2 40000;CONFIG GET save;CONFIG GET appendonly")
    s.see_call("B", "SET 2002 x;WAIT 1 1;CONFIG SET replica-priority x;CONFIG SET replica-priority 7;CONFIG GET replica-priority")
    s.see_call("B", "REPLICAOF {A} 6379;REPLICAOF {A} x;REPLICAOF;CONFIG;CLIENT")
    s.see_call("A", "CONFIG SET min-replicas-to-write 3;SET 2003 x;DEL 0;PING")
    s.see_info("ABC")


@sequence(sentinels=False)
def pauses(s):
    s.see_call("A", "CLIENT PAUSE 60000 WRITE;CLIENT PAUSE 1 WRITE;PING")
    s.see_call("A", "SET 2001 x;PING", timeout=0.3)
    s.see_call("A", "PUBLISH channel hello", timeout=0.3)
    s.see_info("A")
    s.see_call("B", "CLIENT PAUSE 60000 WRITE")
    s.see_call("A", "CLIENT UNPAUSE;SET 2002 x;WAIT 1 40000;WAIT 2 200")
    s.see_info("ABC")
    s.see_call("B", "CLIENT PAUSE 1 ALL")
    s.see_call("B", "CLIENT UNPAUSE", timeout=0.3)


@sequence(sentinels=False)
def failover_command_waits_until_it_is_aborted(s):
    s.do("freeze", "B", True)
    s.see_call("A", "SET 2001 x;FAILOVER TO {B} 6379;PING;REPLICAOF {C} 6379")
    s.see_call("A", "DEL 0", timeout=0.3)
    s.see_info("A")
    s.see_call("A", "FAILOVER ABORT;SET 2002 x")
    s.see_info("A")


@sequence(sentinels=False)
def paused_master_pings_until_its_period_is_raised(s):
    s.see_call("A", f"CONFIG GET {PING_PERIOD};CLIENT PAUSE 60000 WRITE;CONFIG SET {PING_PERIOD} 1")
    before = s.offset("A")
    s.until(lambda: s.offset("B") > before, "a ping reaches the replica")
    s.see_call("A", f"CONFIG SET {PING_PERIOD} 123450001;CONFIG REWRITE")
    raised = s.offset("A")
    s.see("bytes that belong to no ping", (raised - before) % 14)
    s.sleep(3)
    s.see("growth of the offset", s.offset("A") - raised)
    s.see_call("A", f"CONFIG SET {PING_PERIOD} 1")
    s.until(lambda: s.offset("A") > raised, "the pings resume")
    restart(s, "A")
    s.see_call("A", f"CONFIG GET {PING_PERIOD}")


@sequence(sentinels=False)
def ping_after_a_promotion_forces_a_full_resynchronisation(s):
    s.see_call("A", f"CLIENT PAUSE 60000 WRITE;CONFIG SET {PING_PERIOD} 1")
    until_in_sync(s, "B", "A")
    s.see_call("B", "REPLICAOF NO ONE")
    s.until(lambda: s.offset("C") > s.offset("B"), "a ping reaches the other replica")
    s.see_call("C", "REPLICAOF {B} 6379")
    until_in_sync(s, "C", "B")
    s.see("has kept its history", s.info("C")["master_replid2"] == s.info("A")["master_replid"])


@sequence(sentinels=False)
def promotion_and_demotion(s):
    s.see_call("A", f"CONFIG SET {PING_PERIOD} 123450010;CLIENT PAUSE 60000 WRITE")  # as in a handover
    until_in_sync(s, "B", "A")
    s.see_call("B", "REPLICAOF NO ONE")
    s.see_info("B")
    s.see("second offset", int(s.info("B")["second_repl_offset"]) - s.offset("A"))
    s.see_call("C", "REPLICAOF {B} 6379")
    s.until_info("A", connected_slaves=0)
    s.do("lock_out", "A", True)
    s.see_call("A", "REPLICAOF {B} 6379;CLIENT UNPAUSE")
    s.see_info("A")
    s.do("lock_out", "A", False)
    until_in_sync(s, "A", "B")
    until_in_sync(s, "C", "B")
    s.see_info("ABC")


@sequence(sentinels=False)
def restarts_from_snapshots(s):
    s.see_call("A", "SET 2001 x;WAIT 2 40000")
    lock_out(s, "BC")
    s.see_info("AB")
    for host in "AB":
        with s.slow_keys(host):
            restart(s, host, 2500)
            s.see_info(host)
            s.see_call(host, "PING;SET 2002 x;REPLICAOF NO ONE;CONFIG SET replica-priority 0;"
                             "CLIENT PAUSE 1 WRITE;CLIENT UNPAUSE")
    for host in "AB":
        s.until_info(host, loading=0)
        s.see_info(host)
    s.see_call("B", "REPLICAOF NO ONE")
    s.see_info("B")


@sequence(sentinels=False)
def restarts_from_append_only_files(s):
    for host in "AB":
        s.do("use_aof", host)
    s.see_call("A", "SET 2001 x;SET 2002 x;WAIT 2 40000")
    lock_out(s, "BC")
    s.see_info("AB")
    with s.slow_keys("A"):
        restart(s, "A", 2500)
        s.see_info("A")
    restart(s, "B")
    s.until_info("A", loading=0)
    s.see_call("A", "SET 2003 x")
    s.see_info("AB")
    s.do("lock_out", "B", False)
    until_in_sync(s, "B", "A")
    s.see_call("A", "SET 2004 x;WAIT 1 40000")
    s.see_info("AB")


@sequence(sentinels=False)
def a_master_without_files_counts_no_base(s):
    s.do("use_aof", "A")
    lock_out(s, "BC")
    for is_wiped in False, True:
        s.do("crash", "A")
        if is_wiped:
            s.do("wipe", "A")
        s.do("start", "A", 0)
        s.until_info("A", loading=0)
        s.see_call("A", f"SET {2001 + is_wiped} x")
        info = s.info("A")
        s.see("it counts no base", info["aof_base_size"] == "0")
        if is_wiped:
            s.see("changes", info["rdb_changes_since_last_save"])


def see_whether_it_has_saved(s, host):
    info = s.info(host)
    started = int(info["server_time_usec"]) // 1000000 - int(info["uptime_in_seconds"])
    s.see(f"{host} has saved since its start", int(info["rdb_last_save_time"]) > started + 1)
    s.see(f"{host} changes", info["rdb_changes_since_last_save"])


@sequence(sentinels=False)
def a_restarted_master_shows_whether_it_has_taken_writes(s):
    lock_out(s, "BC")
    restart(s, "A")
    s.sleep(3)
    see_whether_it_has_saved(s, "A")
    s.see_call("A", "SET 2001 x")
    see_whether_it_has_saved(s, "A")
    s.see_call("A", "SAVE")
    see_whether_it_has_saved(s, "A")


@sequence(sentinels=False)
def shutdown_waits_for_a_replica_and_saves(s):
    s.see_call("A", "CONFIG SET shutdown-timeout 600")
    s.do("freeze", "B", True)
    s.see_call("A", "SET 2001 x")
    s.do("stop", "A")
    s.until(lambda: s.call("A", "DEL 0", timeout=1) == ["-TIMEOUT"], "writes are paused")
    s.see_info("A")
    s.do("freeze", "B", False)
    s.until_exit("A")
    s.do("start", "A")
    s.until_info("A", connected_slaves=2)
    until_in_sync(s, "B", "A")
    s.see_info("AB")


def begin_final_save(s, ms):
    s.do("final_save_ms", "A", ms)
    s.do("stop", "A")
    s.until(lambda: s.call("A", "PING", timeout=1) == ["-TIMEOUT"], "the master is silent")


@sequence(sentinels=False)
def final_save_answers_nobody(s):
    s.see_call("A", "SET 2001 x;WAIT 2 40000")
    with s.slow_keys("A"):
        begin_final_save(s, 6000)
        s.see("link", s.info("B")["master_link_status"])
    s.see_call("A", "INFO", timeout=40)
    s.do("start", "A")
    s.until_info("A", loading=0)
    s.see("keys", s.info("A")["db0"].split(",")[0])
    s.see("has restored its offset", int(s.info("A")["second_repl_offset"]) > 0)


@sequence(sentinels=False)
def final_save_that_is_killed_leaves_the_old_snapshot(s):
    s.see_call("A", "SET 2001 x;WAIT 2 40000")
    begin_final_save(s, 60000)
    restart(s, "A")
    s.see("keys", s.info("A")["db0"].split(",")[0])


@sequence(sentinels=False)
def shutdown_without_a_timeout_waits_for_no_replica(s):
    s.call("A", "CONFIG SET shutdown-timeout 0")  # Redis 6.2 refuses that, and never waits
    s.do("freeze", "B", True)
    s.see_call("A", "SET 2001 x")
    s.do("stop", "A")
    s.until(lambda: s.call("A", "DEL 0", timeout=3) != [0], "writes end")
    s.see_call("A", "PING")
    s.do("start", "A")


@sequence(sentinels=False)
def paused_replica_copies_a_master_by_disk_without_the_delay(s):
    s.do("persist_nothing", "A")
    s.do("sync_ms", "B", 600000)
    s.see_call("A", "CONFIG SET repl-diskless-sync no;CONFIG GET repl-diskless-sync")
    lock_out(s, "B")
    s.do("overflow", "A")
    s.do("freeze", "A", True)
    s.do("lock_out", "B", False)
    s.see_call("B", "CLIENT PAUSE 600000 ALL")
    s.do("freeze", "A", False)
    # A replica is "online" once the file has been sent. It answers LOADING despite the pause, and confirms an offset only after the load.
    s.until(lambda: len(re.findall("state=online,offset=[1-9]", str(s.info("A")))) == 2, "the replica has loaded the snapshot")
    s.see_call("B", "PING", timeout=0.3)
    s.see("changes since the master has saved", s.info("A")["rdb_changes_since_last_save"])
    restart(s, "A")
    s.see("keys in its dump", s.info("A")["db0"].split(",")[0])


@sequence(sentinels=False)
def replica_retries_on_a_timer_of_its_own(s):
    """Half a second after a failed attempt, the next one has sometimes been made, and sometimes not."""
    states = set()
    for attempt in range(30):
        s.until_info("B", master_link_status="up")
        s.sleep(attempt * 0.3 % 1)
        s.do("lock_out", "B", True)
        s.sleep(0.1)
        s.do("lock_out", "B", False)
        s.sleep(0.4)
        states.add(s.info("B")["master_link_status"])
        if len(states) == 2:
            break
    s.see("states of the link", sorted(states))


@sequence(sentinels=False)
def blocked_replica_applies_what_its_dead_master_sent(s):
    s.do("freeze", "B", True)
    s.see_call("A", "SET 2001 x;WAIT 1 40000;WAIT 2 200")
    s.do("crash", "A")
    s.do("freeze", "B", False)
    s.until_info("B", master_link_status="down")
    s.see_info("B")


@sequence(sentinels=False)
def backlog_expires(s):
    s.see_info("A")
    lock_out(s, "BC")
    s.see_call("A", "CONFIG SET repl-backlog-ttl 1")
    s.until_info("A", repl_backlog_active=0)
    before = s.offset("A")
    s.see_call("A", "SET 2001 x;SAVE")
    s.see("growth of the offset", s.offset("A") - before)
    s.see_info("AB")
    restart(s, "A")
    s.see_info("A")


@sequence(sentinels=False)
def backlog_outlasts_a_long_load(s):
    """A backlog with a short life may be gone before anyone looks. So a first start, with a long one, shows INFO."""
    s.see_call("A", "SAVE")
    lock_out(s, "BC")
    restart(s, "A")
    s.see_info("A")
    s.see_call("A", "CONFIG SET repl-backlog-ttl 3;CONFIG REWRITE")
    with s.slow_keys("A"):
        restart(s, "A", 6000)
        s.sleep(5)
        infos = [s.info("A")]
    s.see("loading", infos[0]["loading"])

    def is_backlog_freed():
        infos.append(s.info("A"))
        return infos[-1]["loading"] == infos[-1]["repl_backlog_active"] == "0"

    # The interval reaches from the last sight of the load to the first one without a backlog, so a stall can only lengthen it.
    s.until(is_backlog_freed, "A has freed its backlog")
    last_loading = [info for info in infos if info["loading"] == "1"][-1]
    lasted_us = int(infos[-1]["server_time_usec"]) - int(last_loading["server_time_usec"])
    s.see("the backlog has had its whole time after the load", lasted_us >= 3000000)


@sequence(sentinels=False)
def full_resynchronisation_step_by_step(s):
    s.do("use_aof", "B")
    lock_out(s, "B")
    s.do("overflow", "A")
    for step in ("sync_ms", "transfer_ms", "load_ms"):
        s.do(step, "B", 3000)
    with s.slow_keys("B"):
        with s.slow_keys("A"):
            with s.postpone_sync("A"):
                s.do("lock_out", "B", False)
                s.until_info("A", connected_slaves=2)
                s.see_info("AB")
                s.see_call("B", "ROLE")
            s.until_info("B", master_sync_in_progress=1)
            s.see_info("AB")
            s.see_call("B", "ROLE")
        s.until_info("B", loading=1)
        s.until(lambda: "wait_bgsave" not in str(s.info("A")), "the master has sent all")
        s.see_info("AB")
        s.do("crash", "A")
    s.until_info("B", loading=0, master_link_status="down")
    s.see_info("B")


@sequence(sentinels=False)
def crash_during_the_first_append_only_file(s):
    s.do("use_aof", "B")
    s.do("rewrite_ms", "B", 60000)
    lock_out(s, "B")
    before = s.info("B")
    s.do("overflow", "A")
    s.do("lock_out", "B", False)
    until_in_sync(s, "B", "A")
    s.until(lambda: int(s.info("B")["aof_current_rewrite_time_sec"]) > 0, "the rewrite has run for a second")
    during = s.info("B")
    for field in ("aof_enabled", "aof_rewrite_in_progress", "aof_last_bgrewrite_status", "aof_current_size", "rdb_last_load_keys_loaded",
                  "repl_backlog_first_byte_offset"):
        s.see(f"{field} has changed", during[field] != before[field])
    s.see_call("A", "SET 2001 x;WAIT 2 40000")
    s.until(lambda: s.info("B")["aof_current_size"] != before["aof_current_size"], "the size includes the write")
    s.do("lock_out", "B", True)  # the master does not notice, because the forked child keeps the socket open
    restart(s, "B")
    s.see("has the old file", [s.info("B")[field] == before[field] for field in ("aof_current_size", "db0")])


@sequence(sentinels=False)
def only_a_rewrite_that_succeeds_makes_a_new_base_file(s):
    s.do("use_aof", "A")
    for fails in True, False:
        s.see_call("A", f"SET {2001 + fails} x;SET 1 again;SET 1 again")
        before = s.info("A")
        s.do("fail_rewrites", "A", fails)
        s.see_call("A", "BGREWRITEAOF")
        s.until_info("A", aof_rewrite_in_progress=0)
        after = s.info("A")
        s.see("status", after["aof_last_bgrewrite_status"])
        s.see("more rewrites", int(after["aof_rewrites"]) - int(before["aof_rewrites"]))
        s.see("the base has another size", after["aof_base_size"] != before["aof_base_size"])
        s.see("the file has shrunk", int(after["aof_current_size"]) < int(before["aof_current_size"]))


@sequence(sentinels=False)
def diskless_load_breaks_off(s):
    lock_out(s, "B")
    before = s.offset("B")
    s.see_info("B")
    s.do("overflow", "A")
    s.do("diskless", "B")
    s.do("transfer_ms", "B", 8000)
    with s.slow_keys("A"):
        s.do("lock_out", "B", False)
        s.until_info("B", loading=1)
        s.do("crash", "A")
    s.until_info("B", loading=0)
    s.see_info("B")
    s.see("change of the offset", s.offset("B") - before)


def see_start(s, host):
    restart(s, host)
    s.see_info(host)
    s.see("keys loaded", s.info(host).get("rdb_last_load_keys_loaded"))


@sequence(sentinels=False)
def keys_expire_only_on_a_master(s):
    s.do("use_aof", "C")
    # A paused master lets no key expire, so the replicas still have all when they are locked out.
    s.see_call("A", "SET 2001 x PX 5000;SET 2002 x PX 5000;SET 2003 x PX 600000;CLIENT PAUSE 600000 WRITE;"
                    "WAIT 2 40000;SAVE")
    s.see_call("B", "SAVE")
    lock_out(s, "BC")
    s.see_call("A", "CLIENT UNPAUSE")
    s.until_info("A", expired_keys=2)
    s.see_info("ABC")
    for host in "ABC":
        see_start(s, host)
    s.see("the load has advanced the offset", s.offset("A") > int(s.info("A")["second_repl_offset"]))
    s.see_call("B", "REPLICAOF NO ONE")
    s.until_info("B", expired_keys=2)


@sequence(sentinels=False)
def replica_without_persistence_loads_its_last_resynchronisation(s):
    s.do("persist_nothing", "B")
    lock_out(s, "B")
    see_start(s, "B")
    s.do("lock_out", "B", False)
    until_in_sync(s, "B", "A")
    s.see_call("A", "DEL 1;WAIT 2 40000")
    lock_out(s, "B")
    see_start(s, "B")


@sequence(sentinels=False)
def append_only_file_is_turned_off(s):
    s.do("use_aof", "A")
    s.see_call("A", "CONFIG SET appendonly no;SET 2001 x;WAIT 2 40000")
    s.see_info("A")


@sequence(sentinels=False)
def rewrite_undoes_an_edit(s):
    lock_out(s, "BC")
    for host in "BC":
        s.do("edit_password", host)
    s.see_call("B", "CONFIG REWRITE")
    for host in "BC":
        restart(s, host)
    until_in_sync(s, "C", "A")
    s.see_info("BC")


@sequence(sentinels=False)
def settings_are_not_replicated(s):
    s.see_call("A", "ACL SETUSER shop;CONFIG SET notify-keyspace-events xE;SET 2001 x;WAIT 2 40000")
    for host in "AB":
        s.see_call(host, "ACL USERS;CONFIG GET notify-keyspace-events;CONFIG GET masterauth;CONFIG GET tls-replication")
        s.see_call(host, "CONFIG GET replica-announce-ip;CONFIG GET stop-writes-on-bgsave-error")


@sequence(sentinels=False)
def maxmemory_counts_only_after_a_promotion(s):
    s.see_call("B", "CONFIG SET maxmemory 1100000")
    s.see_call("C", "CONFIG SET maxmemory 1100000;CONFIG SET maxmemory-policy allkeys-lru")
    s.see_call("A", "SET 2001 x;WAIT 2 40000")
    s.see_info("BC")
    s.see_call("B", "REPLICAOF NO ONE;SET 2002 x")
    s.call("C", "REPLICAOF NO ONE;SET 2002 x")
    s.see("keys were evicted", [int(s.info(host)["evicted_keys"]) > 0 for host in "ABC"])


@sequence(sentinels=False)
def rejected_writes_are_confirmed_and_counted(s):
    s.do("reject_writes", "B")
    until_in_sync(s, "B", "A")
    s.see_call("A", "SET 2001 x;SET 2002 x;WAIT 2 40000")
    s.see_call("B", "REPLICAOF NO ONE")
    s.see("rejected", [s.info(host)["unexpected_error_replies"] for host in "ABC"])
    s.do("lock_out", "B", True)  # or it would soon receive those writes again
    restart(s, "B")
    s.see("rejected after a restart", s.info("B")["unexpected_error_replies"])


# ---- Sentinel ----

def prefer_b(s):
    """Lets Sentinel A learn that C is the worse replica."""
    s.call("C", "CONFIG SET replica-priority 200;CONFIG REWRITE")
    s.until(lambda: s.replica("A", "C")["slave-priority"] == "200", "Sentinel knows the priority")


@sequence(sentinels=True)
def hellos_and_a_full_disk(s):
    before = s.offset("A")
    s.until(lambda: s.offset("B") > before + 300, "hellos advance the offset")
    s.see_info("AB")
    s.do("fill_disk", "B", True)
    s.see_call("B", "CONFIG SET replica-priority 0;CONFIG REWRITE;SAVE")
    s.see_call("B", "SENTINEL SET mymaster failover-timeout 7")
    s.see_instance(s.master("B"))
    restart(s, "B")
    s.see_call("B", "CONFIG GET replica-priority")


@sequence(sentinels=True)
def requested_failover(s):
    prefer_b(s)
    s.see_instance(s.master("A"))
    s.see_instance(s.replica("A", "C"))
    s.see_call("A", "SENTINEL CKQUORUM mymaster;SENTINEL MASTER other;SENTINEL GET-MASTER-ADDR-BY-NAME other")
    s.see_call("A", "SENTINEL FAILOVER mymaster;SENTINEL FAILOVER mymaster;SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")
    s.see_events("A", "+switch-master")
    s.see_events("C", "+switch-master")
    s.see("the old master's role", s.info("A")["role"])


@sequence(sentinels=True)
def elected_failover(s):
    prefer_b(s)
    s.see_call("A", "SENTINEL SET mymaster quorum 1;SENTINEL SET mymaster down-after-milliseconds 3000")
    s.do("crash", "A")
    s.see_events("A", "+switch-master")
    s.see("epoch", s.master("A")["config-epoch"])


@sequence(sentinels=True)
def a_timeout_is_set_on_one_sentinel_only(s):
    s.see_call("B", "SENTINEL SET mymaster down-after-milliseconds 3000")
    s.do("freeze", "A", True)
    s.see_events("B", "+sdown")
    s.sleep(3)  # for hellos, and for the other Sentinels' opinions
    for host in "ABC":
        s.see(f"{host} timeout", s.master(host)["down-after-milliseconds"])
        s.see(f"{host} sees", re.findall("[so]_down", s.master(host)["flags"]))


@sequence(sentinels=True)
def loading_replica_rejects_the_only_replicaof(s):
    prefer_b(s)
    s.do("crash", "A")
    with s.slow_keys("C"):
        restart(s, "C", 8000)
        s.see_call("A", "SENTINEL FAILOVER mymaster")
        s.see_events("A", "+slave-reconf-sent")
    s.sleep(11)  # longer than Sentinel's timeout for one replica
    s.see("state", s.master("A")["failover-state"])
    s.see("flags of C", s.replica("A", "C")["flags"])
    s.until_info("C", loading=0)
    # This timeout has passed already. It is also how long Sentinel waits after the switch before it corrects C.
    s.see_call("A", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster;SENTINEL SET mymaster failover-timeout 10000")
    s.see_events("A", "+switch-master")
    s.see("master of C", s.info("C")["master_host"])


def leave_the_leader_waiting(s):
    """Sentinel A promotes B, and then waits for C, which has obeyed but cannot log in."""
    prefer_b(s)
    lock_out(s, "C")
    s.see_call("A", "SENTINEL FAILOVER mymaster")
    s.see_events("A", "+slave-reconf-inprog")


@sequence(sentinels=True)
def short_timeout_ends_the_wait_of_a_leader(s):
    leave_the_leader_waiting(s)
    s.see_call("A", "SENTINEL SET mymaster failover-timeout 7")  # as svipd does
    s.see_events("A", "+switch-master")


@sequence(sentinels=True)
def leader_at_its_timeout_only_logs_that_it_repoints_a_replica(s):
    leave_the_leader_waiting(s)
    s.see_call("C", "REPLICAOF {A} 6379")  # so that another command from the leader would show
    s.until(lambda: s.replica("A", "C")["master-host"] == s.address("A"), "the leader has a link to C")
    # The timeout is also how long Sentinel waits after the switch before it corrects C. That needs an answer from C,
    # which the freeze prevents. A command that the leader did send would wait in C's socket.
    s.do("freeze", "C", True)
    s.see_call("A", "SENTINEL SET mymaster failover-timeout 5000")
    s.see_events("A", "+switch-master")
    s.see_call("A", "SENTINEL SET mymaster failover-timeout 180000")
    s.do("freeze", "C", False)
    s.until(lambda: s.replica("A", "C")["runid"], "the leader has a new link to C")
    s.see("master of C", s.info("C")["master_host"])


@sequence(sentinels=True)
def waiting_leader_adopts_only_the_epoch_of_a_failover_back(s):
    leave_the_leader_waiting(s)
    s.call("A", "REPLICAOF {B} 6379")
    s.until(lambda: s.replica("B", "A").get("master-link-status") == "ok" and s.replica("B", "A")["flags"] == "slave", "B could choose A")
    s.see_call("B", "SENTINEL FAILOVER mymaster")
    s.until(lambda: s.master("A")["config-epoch"] == "2", "the first leader has heard of it")
    for host in "AB":
        s.see_call(host, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")


@sequence(sentinels=True)
def leader_with_a_stalled_disk_promotes_after_its_tilt(s):
    prefer_b(s)
    s.do("stall_disk", "A", 4000)
    s.see_call("A", "SENTINEL FAILOVER mymaster")
    s.see_events("A", "+tilt")
    s.see_call("A", "SENTINEL SET mymaster failover-timeout 7")
    s.see_instance(s.master("A"))
    s.see("tilt", s.info("A", "INFO sentinel")["sentinel_tilt"])
    s.see_events("A", "+failover-state-wait-promotion")
    s.until_info("B", role="master")


@sequence(sentinels=True)
def leader_that_stalls_in_a_command_enters_tilt_before_it_sees_the_promotion(s):
    prefer_b(s)
    s.do("freeze", "B", True)
    s.see_call("A", "SENTINEL FAILOVER mymaster")
    s.see_events("A", "+failover-state-wait-promotion")
    pending = int(s.replica("A", "B")["link-pending-commands"])
    s.until(lambda: int(s.replica("A", "B")["link-pending-commands"]) > pending + 10, "an INFO waits behind the promotion")
    s.do("stall_disk", "A", 5000)
    s.call("A", "SENTINEL SET mymaster quorum 2", timeout=1)
    s.do("freeze", "B", False)
    s.see_events("A", "+tilt")
    s.until(lambda: s.replica("A", "B")["role-reported"] == "master", "Sentinel has read that INFO")
    s.see_instance(s.master("A"))
    s.see_call("A", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")


@sequence(sentinels=True)
def cancelled_failover(s):
    prefer_b(s)
    s.do("freeze", "B", True)
    s.see_call("A", "SENTINEL FAILOVER mymaster")
    s.see_events("A", "+failover-state-wait-promotion")
    s.see_instance(s.replica("A", "B"))
    s.see_call("A", "SENTINEL SET mymaster failover-timeout 7")
    s.see_events("A", "-failover-abort-slave-timeout")
    s.see_instance(s.master("A"))
    s.do("freeze", "B", False)
    s.until_info("B", role="master")


@sequence(sentinels=True)
def reset_in_tilt_and_with_a_dead_master(s):
    s.do("stall_disk", "A", 4000)
    s.see_call("A", "SENTINEL FAILOVER mymaster")
    s.see_events("A", "+tilt")
    s.see_call("A", "SENTINEL RESET other;SENTINEL RESET my*;SENTINEL REPLICAS mymaster;SENTINEL SENTINELS mymaster")
    s.until(lambda: [s.master("A")[n] for n in ("num-slaves", "num-other-sentinels")] == ["2", "2"], "Sentinel knows all again")
    s.see_instance(s.master("A"))
    s.see_events("A", "+reset-master")
    s.do("power_off", "A")
    s.see_call("B", "SENTINEL RESET mymaster")
    s.sleep(3)
    s.see_call("B", "SENTINEL REPLICAS mymaster;SENTINEL FAILOVER mymaster")


def omit_differences(transcript, play):
    patterns = [pattern for applies, name, pattern in DIFFERENCES if applies and name in (None, play.__name__)]
    return [line for line in transcript if not any(re.match(pattern, line) for pattern in patterns)]


def compare(make_cluster, tmp_path_factory, play, sentinels, stall=None):
    for applies, reason, names in UNPLAYABLE:
        if applies and play.__name__ in names:
            pytest.skip(reason)
    with contextlib.closing(Fakes(sentinels)) as fakes:
        for host in "ABC":
            fakes.do("estimate_offsets", host, REDIS_8)
            fakes.do("forget_offsets", host, REDIS_6)
        play(fakes)
    c = make_cluster(start=False, probe=False, **RealServers.OPTIONS)
    with preload(tmp_path_factory, "baddisk")():
        real = StalledServers(c, sentinels, *stall) if stall else RealServers(c, sentinels)
        play(real)
    assert not stall or real.has_stalled, f"the sequence has no step {stall[0]}"
    said, imitated = omit_differences(real.transcript, play), omit_differences(fakes.transcript, play)
    differences = "\n".join(difflib.unified_diff(said, imitated, "real", "fake", n=1, lineterm=""))
    assert said and not differences, differences


@pytest.mark.ci
@pytest.mark.parametrize("play, sentinels", SEQUENCES)
def test_the_fakes_conform(make_cluster, tmp_path_factory, play, sentinels):
    compare(make_cluster, tmp_path_factory, play, sentinels)


# For each sequence with a phase that ends by itself: a step in that phase, and a stall in seconds that outlasts it.
STALLS = {
    "restarts_from_snapshots": ("start A 2500", 5),
    "restarts_from_append_only_files": ("start A 2500", 5),
    "shutdown_waits_for_a_replica_and_saves": ("stop A 0", 11),
    "final_save_answers_nobody": ("stop A 0", 9),
    "backlog_outlasts_a_long_load": ("start A 6000", 7),
    "full_resynchronisation_step_by_step": ("A has {'connected_slaves': 2}", 5),
    "diskless_load_breaks_off": ("B has {'loading': 1}", 11),
    "keys_expire_only_on_a_master": ("lock_out B 1", 6),
    "loading_replica_rejects_the_only_replicaof": ("C has {'loading': 1}", 10),
    "leader_at_its_timeout_only_logs_that_it_repoints_a_replica": ("+switch-master", 7),
    "leader_with_a_stalled_disk_promotes_after_its_tilt": ("stall_disk A 4000", 5),
    "leader_that_stalls_in_a_command_enters_tilt_before_it_sees_the_promotion": ("stall_disk A 5000", 5),
    "reset_in_tilt_and_with_a_dead_master": ("stall_disk A 4000", 5),
}


@pytest.mark.parametrize("name", STALLS)
def test_a_stall_of_the_test_changes_no_transcript(make_cluster, tmp_path_factory, name):
    play, sentinels = next(entry.values for entry in SEQUENCES if entry.id == name)
    compare(make_cluster, tmp_path_factory, play, sentinels, STALLS[name])


def replica_restarts_from_its_append_only_file(s):
    s.do("use_aof", "B")
    s.see_call("A", "SET 2001 x;SET 2002 x;WAIT 2 40000")
    lock_out(s, "B")
    restart(s, "B")
    info = s.info("B")
    s.see("has an offset", int(info["master_repl_offset"]) > 1)
    s.see("has kept the id", s.info("A")["master_replid"] in (info["master_replid"], info["master_replid2"]))
    s.see("offers an offset", int(info["slave_repl_offset"]) > 1)
    s.see("link and file", (info["master_link_down_since_seconds"], info["aof_enabled"]))


@pytest.mark.ci
def test_an_offset_from_an_append_only_file_conforms_on_every_version(make_cluster, tmp_path_factory):
    compare(make_cluster, tmp_path_factory, replica_restarts_from_its_append_only_file, False)
