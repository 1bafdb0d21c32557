# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl restore` on hosts with systemd, and with every supported server."""

import os
import pty
import shutil
import subprocess

import preload
import pytest
from automatic import call
from cluster import SENTINEL_PORT, Instance
from netns import eventually
from procedures import SAFE, DefaultUserHost, fill, served
from restores import (QUICK, Redis8Host, ValkeyHost, assert_restored, auto_failover, await_line, begin_restore,
                      change_unit, finish, follow, keys, list_files, refusal, restore, with_backup)
from runbook import Redis62Host
from servers import REDIS_PASSWORD, Protected, needs_systemd, write
from upkeep import stop_servers, stop_svipd

pytestmark = [pytest.mark.root, needs_systemd]

PERSISTENCE = {"snapshot": "", "aof": SAFE, "neither": 'save ""\n'}
JOBS = Instance("jobs", 6380, ["10.77.0.51"])


class TwoMastersHost(DefaultUserHost):
    """Debian's template runs the second Redis, which shares the directory of the first."""

    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(owner, redis, f"sentinel monitor jobs {self.c.address('h1')} 6380 2\n"
                                             f"sentinel auth-pass jobs {REDIS_PASSWORD}\n")
        conf = (self.root / "etc/redis/redis.conf").read_text().replace(" 6379\n", " 6380\n")
        write(self.root / "etc/redis/redis-jobs.conf",
              f"{conf}port 6380\ndbfilename jobs.rdb\nappendfilename appendonly.aof.jobs\n", *owner)
        write(self.root / "etc/systemd/system/test.target.d/jobs.conf", "[Unit]\nWants=redis-server@jobs.service\n")


@pytest.mark.soak
@pytest.mark.parametrize("persistence", PERSISTENCE)
@pytest.mark.parametrize("kind", [Redis62Host, DefaultUserHost, Redis8Host, ValkeyHost],
                         ids=["6.2", "packaged", "8", "valkey"])
def test_a_restore_stays_and_keeps_the_old_data(make_cluster, kind, persistence):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + PERSISTENCE[persistence], kind)
    for _ in range(2):
        call(c, "h1", "SET", "last-write", "1")
        result = restore(h1, "backup.rdb")
        assert [replica["copied"] for replica in result["replicas"]] == [True] * 2
        assert (result["restored"], result["keys"], result["paused"]) == (True, 1, False)
        h1.sh(f"grep -rq last-write {result['old_files']}")
        assert_restored(c)
    assert c.epoch() == 0
    if persistence == "neither":
        assert call(c, "h1", "CONFIG", "GET", "save")[1] == ""
        h1.sh("test ! -e /var/lib/redis/dump.rdb")


@pytest.mark.soak
def test_the_old_data_gets_a_snapshot_that_can_be_restored_even_if_its_append_only_file_is_gone(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + 'appendonly yes\nsave ""\n')
    h1.sh("rm -r /var/lib/redis/appendonlydir")
    old_files = restore(h1, "backup.rdb")["old_files"]
    assert_restored(c)
    restore(h1, f"{old_files}/dump.rdb")
    assert [len(found) for found in keys(c)] == [51] * 3


def with_two_masters(make_cluster):
    c = make_cluster(kind=Protected, start=False, instances=[Instance(), JOBS])
    hosts = [c.add(TwoMastersHost(c, name, {}, QUICK + SAFE)) for name in c.nodes]
    for host in hosts:
        host.sh("svipctl wait-ready 90")
    return c, *hosts


@pytest.mark.ci
def test_one_of_two_masters_is_restored_and_the_other_notices_nothing(make_cluster):
    c, h1, h2, h3 = with_two_masters(make_cluster)
    with c.redis("h1", JOBS.port) as jobs:
        jobs.call("SET", "job", "1")
        h2.sh("svipctl backup jobs jobs.rdb")
        jobs.call("MSET", "job", "2", "newer", "1")
    h1.sh("svipctl handover jobs --to " + c.address("h2"))
    h2.sh("svipctl wait-ready 90")
    shutil.copy(h2.path("/root/jobs.rdb"), h1.path("/root"))
    writer = c.writer(rate=50, timeout=2)
    with c.redis("h2") as replica:
        list_first_files = "ls -i /var/lib/redis/appendonlydir/appendonly.aof.[0-9m]*"
        first_files = h2.sh(list_first_files)

        assert f"the master of jobs is {c.address('h2')}:6380: copy the file" in refusal(h1, "jobs", "jobs.rdb")
        assert f"the master of mymaster is {c.address('h1')}:6379" in refusal(h2, "mymaster", "jobs.rdb")
        assert "several masters" in restore(h2, "jobs.rdb", status=1)["message"]
        result = restore(h2, "jobs", "jobs.rdb")
        assert (result["unit"], result["keys_before"]) == ("redis-server@jobs.service", 2)
        assert keys(c, port=JOBS.port) == [["job"]] * 3

        h2.sh("svipctl auto-failover pause; systemctl stop redis-server@jobs")
        result = restore(h2, "jobs", "jobs.rdb")
        assert (result["unit"], result["keys_before"]) == ("redis-server@jobs.service", None)
        assert auto_failover(c) == "paused"
        assert replica.call("PING") and h2.sh(list_first_files) == first_files
    writer.wait_writing()
    with c.redis("h1") as master:
        assert writer.missing(master) == []
    numbers = [ack[0] for ack in writer.acks()]
    assert numbers == list(range(numbers[0], numbers[-1] + 1)), "no request has failed"
    assert (c.holders(), c.epoch(), c.holders(JOBS.vips[0])) == ({"h1"}, 0, {"h2"})


@pytest.mark.soak
def test_only_the_operator_forces_the_pause_while_the_replicas_of_another_master_wait_for_its_host(make_cluster):
    c, h1, h2, h3 = with_two_masters(make_cluster)
    h1.sh(f"svipctl backup mymaster backup.rdb; svipctl handover jobs 60 --to {c.address('h3')}; svipctl wait-ready 90")
    with c.redis("h1", JOBS.port) as one, c.redis("h2", JOBS.port) as other, c.redis("h3", JOBS.port) as master:
        master.call("CONFIG", "SET", "min-replicas-to-write", "0")
        for replica in one, other:
            replica.call("CONFIG", "SET", "masterauth", "outdated")
            replica.call("CLIENT", "KILL", "TYPE", "master")
        eventually(lambda: master.call("INCR", "job") and all(
            replica.call("CONFIG", "GET", "replica-priority")[1] == "0" for replica in (one, other)),
            "both replicas are blocked", patience=90, every=0.5)
    h3.switch_off()
    eventually(lambda: c.peer("h1", "h3")["state"] == "silent", "h1 misses h3", patience=60)
    eventually(lambda: "--force" in h1.sh("! svipctl auto-failover pause || svipctl auto-failover resume"),
               "a plain pause is refused", patience=60, every=1)
    assert "svipctl auto-failover pause --force" in refusal(h1, "mymaster", "backup.rdb", after_timed_save=True)
    h1.sh("svipctl auto-failover pause --force")
    assert restore(h1, "mymaster", "backup.rdb")["restored"] and auto_failover(c) == "paused"


@pytest.mark.soak
def test_nothing_changes_before_all_checks_have_passed_and_the_operator_agrees(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    h1.sh("head -c -20 backup.rdb >short; gzip <backup.rdb >packed; : >empty; mkfifo pipe;"
          "sed '1s/^REDIS..../REDIS0099/' backup.rdb >future; (cat backup.rdb; echo SET a 1) >aof;"
          "cp backup.rdb appendonly.aof.1.base.rdb; install -o redis backup.rdb /var/lib/redis/dump.rdb")
    for file, words in {"missing": "No such file", "short": "Unexpected EOF", "packed": "Wrong signature",
                        "empty": "damaged", "pipe": "not a regular file", "future": "format version 99",
                        "aof": "goes on for 8 bytes", "appendonly.aof.1.base.rdb": "only the first part",
                        "/var/lib/redis/dump.rdb": "one of Redis' own files"}.items():
        assert words in refusal(h1, file)

    with c.redis("h1") as r:
        r.call("SELECT", 9)
        r.call("SET", "far", "1")
    h1.sh("svipctl backup far.rdb; cp /etc/redis/redis.conf good.conf")
    for line, words in {"databases 4": "database 9", "dbfilename other.rdb": "another value of dbfilename",
                        "appendonly yes": "another value of appendonly", "dir /tmp": "another value of dir",
                        "dir ./": "no absolute path", "port 7000": "another port",
                        "replicaof 10.77.0.12 6379": "would start as a replica of 10.77.0.12"}.items():
        h1.sh(f"echo {line} | cat good.conf - >/etc/redis/redis.conf")
        assert words in refusal(h1, "far.rdb")
    h1.sh("cat good.conf >/etc/redis/redis.conf; systemctl mask --runtime redis-server")
    assert "systemctl unmask redis-server.service" in refusal(h1, "backup.rdb")
    h1.sh("systemctl unmask --runtime redis-server")
    assert "does not start" in refusal(h1, "--unit", "redis-sentinel", "backup.rdb")

    before = list_files(h1)
    said = finish(begin_restore(h1, "--dry-run", "--yes", "backup.rdb"), 3)
    assert "which has 52 keys" in said and "which has 1 key " in said and "/var/lib/redis/before-restore-" in said
    assert "add --yes" in finish(begin_restore(h1, "backup.rdb"), 3)

    def answer(word, meanwhile=":"):
        keyboard, terminal = pty.openpty()
        process = subprocess.Popen(h1.shell("exec svipctl restore backup.rdb"), stdin=terminal, stdout=terminal,
                                   stderr=subprocess.PIPE, text=True)
        shown = b""
        while not shown.endswith(b"[y/N] "):
            shown += os.read(keyboard, 4096)
        assert "another restore is running" in refusal(h1, "backup.rdb")
        h1.sh(meanwhile)
        os.write(keyboard, word + b"\n")
        said = process.communicate(timeout=60)[1]
        os.close(keyboard)
        os.close(terminal)
        return process.returncode, said

    assert answer(b"") == (3, "")
    assert "has changed since it was checked" in answer(b"y", "touch backup.rdb")[1]
    assert list_files(h1) == before
    assert f"is {c.address('h2')}:6379" in answer(b"y", f"svipctl handover --to {c.address('h2')}")[1]
    assert len(keys(c, ["h2"])[0]) == 51


def write_unloadable_backup(host):
    """The checker does not notice a key that is there twice."""
    sound = host.path("/root/backup.rdb").read_bytes()
    host.path("/root/twice.rdb").write_bytes(sound[:-9] + b"\0\3old\1x\xff" + bytes(8))


@pytest.mark.soak
@pytest.mark.parametrize("persistence", PERSISTENCE)
def test_the_old_files_return_if_redis_cannot_load_the_backup(make_cluster, persistence):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + PERSISTENCE[persistence])
    write_unloadable_backup(h1)
    result = restore(h1, "twice.rdb", status=1)
    assert "has ended instead of loading" in result["message"]
    assert "starting again with its old files" in result["state"] and auto_failover(c) == "on"
    for host in h1, h2, h3:
        host.sh("svipctl wait-ready 90")
    assert [len(found) for found in keys(c)] == [51] * 3 and "restore" not in list_files(h1)


def ask_sentinels(c, *command):
    return [call_sentinel(c, name, *command) for name in c.nodes]


def call_sentinel(c, name, *command):
    with c.redis(name, SENTINEL_PORT) as sentinel:
        return sentinel.call("SENTINEL", *command)


def find_chosen_replica(c):
    """Returns the node whose Redis the leading Sentinel is promoting, or None."""
    replicas = [dict(zip(fields[::2], fields[1::2])) for known in ask_sentinels(c, "REPLICAS", "mymaster") for fields in known]
    chosen = [replica["ip"] for replica in replicas if "promoted" in replica["flags"]]
    return next((name for name in c.nodes if c.address(name) in chosen), None)


@pytest.mark.soak
@pytest.mark.parametrize("slow_step", ["ExecStopPost", "ExecStartPre"])
def test_redis_does_not_return_while_sentinel_promotes_a_replica(make_cluster, slow_step):
    c, h1, h2, h3 = with_backup(make_cluster, **{"auto-failover": '"off"'})
    write_unloadable_backup(h1)
    set_timeout(c, 3000)
    ask_sentinels(c, "SET", "mymaster", "rename-command", "SLAVEOF", "ECHO")  # The promotion waits for this test.
    change_unit(h1, f"{slow_step}=+/bin/sh -c 'until [ -e /root/go ]; do sleep 0.2; done'")
    process = begin_restore(h1, "--yes", "twice.rdb")
    chosen = eventually(lambda: find_chosen_replica(c), "Sentinel chooses a replica", patience=60)
    h1.sh("touch go")
    await_line(process, "Sentinel may be replacing the master")
    assert h1.sh("systemctl show -P MainPID redis-server").strip() == "0"
    ask_sentinels(c, "SET", "mymaster", "rename-command", "SLAVEOF", "SLAVEOF")
    call(c, chosen, "REPLICAOF", "NO", "ONE")
    said = finish(process, 1)
    assert "starting again with its old files" in said and f"The master is {c.address(chosen)}:6379 now" in said
    assert served(c, "newer49") == chosen
    eventually(lambda: "role:slave" in h1.sh(f"redis-cli -a {REDIS_PASSWORD} INFO || :"), "Redis runs again", patience=60)


def keep_timeout_near(c):
    """Moves each Sentinel's timeout to 2 s from now, however long the master has been silent."""
    for name in c.nodes:
        fields = call_sentinel(c, name, "MASTER", "mymaster")
        silent_ms = int(fields[fields.index("last-ok-ping-reply") + 1])
        call_sentinel(c, name, "SET", "mymaster", "down-after-milliseconds", silent_ms + 2000)


@pytest.mark.soak
@pytest.mark.parametrize("are_current", [True, False], ids=["current", "behind"])
def test_redis_waits_for_a_near_failover_only_if_the_replicas_have_its_writes(make_cluster, are_current):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + "shutdown-timeout 0\n", **{"auto-failover": '"off"'})
    write_unloadable_backup(h1)
    for name in "h2", "h3":  # No failover can succeed, so the wait must also end by itself.
        call(c, name, "CONFIG", "SET", "replica-priority", "0")
    eventually(lambda: all("slave-priority', '0'" in str(fields) for known in ask_sentinels(c, "REPLICAS", "mymaster") for fields in known),
               "the Sentinels know the priorities")
    if not are_current:
        call(c, "h3", "CLIENT", "PAUSE", 60000, "WRITE")
    call(c, "h1", "SET", "last", "1")
    h1.sh("touch said")
    process = begin_restore(h1, "--yes", "twice.rdb", ">said")

    def is_waiting():
        return "Sentinel may be replacing the master" in h1.path("/root/said").read_text()

    def has_decided():
        keep_timeout_near(c)
        return is_waiting() or process.poll() is not None

    eventually(has_decided, "the command waits or ends", patience=120, every=0.2)
    assert "starting again with its old files" in finish(process, 1) and is_waiting() == are_current
    assert served(c, "last") == "h1"


@pytest.mark.soak
@pytest.mark.parametrize("persistence", ["snapshot", "aof"])
def test_the_old_files_return_if_the_swap_fails_half_way(make_cluster, persistence):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + PERSISTENCE[persistence], auto_failover="off")
    # The copy vanishes, or the last file cannot be moved.
    for obstacle in "rm /var/lib/redis/restore-mymaster.part", "mount --bind /var/lib/redis/dump.rdb /var/lib/redis/dump.rdb":
        change_unit(h1, f"ExecStopPost=+/usr/bin/nsenter -t 1 -m {obstacle}")
        result = restore(h1, "backup.rdb", status=1)
        assert "starting again with its old files" in result["state"] and result["old_files"] is None
        for host in h1, h2, h3:
            host.sh("svipctl wait-ready 90")
        assert [len(found) for found in keys(c)] == [51] * 3 and "restore" not in list_files(h1)
        h1.sh("test ! -e /var/lib/redis/appendonly.aof")


@pytest.mark.soak
@pytest.mark.parametrize("persistence", ["snapshot", "aof"])
def test_what_it_advises_finishes_a_restore_that_was_interrupted(make_cluster, persistence):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + PERSISTENCE[persistence])
    call(c, "h2", "CONFIG", "SET", "masterauth", "outdated")  # No run can succeed yet.
    write(h1.path("/etc/systemd/system/redis-server.service.d/slow.conf"),
          "[Service]\nExecStopPost=+/bin/sh -c 'until rm /root/go; do sleep 0.2; done'\n")
    h1.sh("systemctl daemon-reload")

    def interrupt_the_stop(how):
        process = begin_restore(h1, "--yes", "backup.rdb")
        h1.sh('until [ "$(systemctl show -P SubState redis-server)" = stop-post ]; do sleep 0.1; done;'
              f"kill -{how} $(cat pid); touch go")
        return process

    interrupt_the_stop("KILL").communicate()
    assert auto_failover(c) == "paused"
    assert "an unfinished restore has paused" in finish(begin_restore(h1, "--dry-run", "backup.rdb"), 3)
    process = begin_restore(h1, "--yes", "backup.rdb")
    await_line(process, "waiting:")
    h1.sh("kill -TERM $(cat pid)")
    said = finish(process, 1)
    assert "This Redis has loaded the backup" in said and "wait-ready" in said and "again" not in said
    said = finish(interrupt_the_stop("TERM"), 1)
    assert "auto-failover stays paused" in said and "auto-failover resume" in said and "again" not in said
    eventually(lambda: keys(c, ["h1"]) == [["old"]], "the interrupt has not left Redis stopped", patience=30)

    call(c, "h2", "CONFIG", "SET", "masterauth", REDIS_PASSWORD)
    h1.sh("svipctl wait-ready 300; svipctl auto-failover resume")
    assert_restored(c)
    h1.sh("grep -rq newer49 /var/lib/redis/before-restore-*; ! ls /var/lib/redis/restore-*")


@pytest.mark.soak
def test_no_kill_while_files_are_moved_lets_redis_start_empty(make_cluster):
    """Redis cannot load the backup, so the files are also moved back. An empty master would erase its replicas."""
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + "appendonly yes\n", auto_failover="off")
    set_timeout(c, 600000)
    write_unloadable_backup(h1)
    preload.build(h1.path("/root/killatrename.so"))
    h1.sh("systemctl stop redis-server; cp -a /var/lib/redis good")
    for rename in range(1, 30):
        h1.sh("rm -r /var/lib/redis/*; cp -a good/. /var/lib/redis")
        said = h1.sh(f"KILL_AT_RENAME={rename} LD_PRELOAD=/root/killatrename.so svipctl restore --yes twice.rdb || echo exit $?")
        has_started = "started" in h1.sh("systemctl reset-failed redis-server; ! systemctl start redis-server || echo started")
        assert not has_started or len(keys(c, ["h1"])[0]) == 51, f"killed before rename {rename}"
        h1.sh("systemctl stop redis-server")
        if "exit 137" not in said:
            break
    assert rename > 2 and has_started and "has ended instead of loading" in said


@pytest.mark.soak
def test_a_lost_terminal_ends_nothing_and_a_killed_run_has_no_claim_on_a_later_pause(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)

    def send_while_waiting(name):
        call(c, "h2", "CONFIG", "SET", "masterauth", "outdated")
        process = begin_restore(h1, "--yes", "backup.rdb")
        await_line(process, "waiting:")
        process.stdout.close()
        h1.sh(f"kill -{name} $(cat pid)")
        call(c, "h2", "CONFIG", "SET", "masterauth", REDIS_PASSWORD)
        return process.wait(timeout=200)

    send_while_waiting("HUP")
    assert_restored(c)
    send_while_waiting("KILL")
    h1.sh("svipctl wait-ready 90; svipctl auto-failover resume; svipctl auto-failover pause; systemctl stop redis-server")
    assert restore(h1, "backup.rdb")["paused"] and auto_failover(c) == "paused"


@pytest.mark.soak
def test_another_server_at_the_address_of_a_former_replica_is_not_waited_for(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)

    def start_others(*options):
        for port, option in zip((6390, 6391), options):
            h3.sh(f"systemd-run -q --unit other{port} redis-server --port {port} --dir /tmp --dbfilename {port}.rdb"
                  f" --protected-mode no --requirepass {REDIS_PASSWORD} {option}")

    start_others(*[f"--masterauth {REDIS_PASSWORD} --replica-priority 0 --replicaof {c.address('h1')} 6379"] * 2)
    eventually(lambda: all(view["replicas"] == 4 for view in c.views().values()), c.views, patience=60)
    h3.sh("systemctl stop other6390 other6391")
    start_others("--requirepass theirs", "--rename-command SLAVEOF hidden --rename-command REPLICAOF secret")
    assert sorted(replica["copied"] for replica in restore(h1, "backup.rdb")["replicas"]) == [False, False, True, True]
    assert_restored(c)


@pytest.mark.soak
def test_a_restore_that_sentinel_undoes_is_a_failure(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    set_timeout(c, 2000)
    write(h1.path("/etc/systemd/system/redis-server.service.d/slow.conf"),
          "[Service]\nExecStartPre=+/bin/sh -c 'until [ -e /root/go ]; do sleep 0.2; done'\n")
    h1.sh("systemctl daemon-reload")
    process = begin_restore(h1, "--yes", "backup.rdb")
    c.wait_named("h1", patience=60)
    h1.sh("touch go")
    said = finish(process, 1)
    assert "Sentinel has replaced the master" in said and f"is {c.address(c.named())}:6379" in said
    assert "SENTINEL SET mymaster down-after-milliseconds" in said and "would discard" in said
    assert "restored:" not in said and auto_failover(c) == "on"
    assert served(c, "newer49") != "h1"


@pytest.mark.soak
def test_a_start_that_ignores_the_backup_is_a_failure(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    write(h1.path("/etc/systemd/system/redis-server.service.d/wipe.conf"),
          "[Service]\nExecStartPre=+/bin/rm /var/lib/redis/dump.rdb\n")
    h1.sh("systemctl daemon-reload")
    result = restore(h1, "backup.rdb", status=1)
    assert "has started without reading the backup" in result["message"] and not result["restored"]
    h1.sh(f"grep -rq newer49 {result['old_files']}")


@pytest.mark.soak
def test_no_file_is_replaced_unless_redis_has_saved_its_data(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    h1.sh("rm -f /var/lib/redis/dump.rdb; mkdir /var/lib/redis/dump.rdb")
    assert "is a directory" in refusal(h1, "backup.rdb")
    h1.sh("rmdir /var/lib/redis/dump.rdb")
    change_unit(h1, "ExecStop=/bin/sh -c 'cd /var/lib/redis; rm dump.rdb; mkdir dump.rdb'")
    result = restore(h1, "backup.rdb", status=1)
    assert "refuses to stop" in result["message"] and auto_failover(c) == "on"
    assert len(keys(c)[0]) == 51
    h1.sh("rmdir /var/lib/redis/dump.rdb")
    change_unit(h1, "")
    h1.sh(f"grep -rq newer49 {restore(h1, 'backup.rdb')['old_files']}")
    assert_restored(c)

    fill(c, "h1", "newest")
    write(h1.path("/etc/stop-redis"), "#!/bin/sh\nkill -KILL $MAINPID\n", mode=0o755)
    change_unit(h1, "ExecStop=/bin/sh /etc/stop-redis")
    h1.sh("svipctl auto-failover pause")  # Only Sentinel is left to keep the writes.
    result = restore(h1, "backup.rdb", status=1)
    assert "stopped without saving" in result["message"] and result["old_files"] is None
    assert served(c, "newest49") != "h1"
    eventually(lambda: "role:slave" in h1.sh(f"redis-cli -a {REDIS_PASSWORD} INFO || :"), "Redis runs again", patience=60)


@pytest.mark.soak
def test_success_waits_for_a_replica_that_runs_but_not_for_a_host_that_is_off(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    h3.switch_off()
    call(c, "h2", "CONFIG", "SET", "masterauth", "outdated")
    process = begin_restore(h1, "--yes", "backup.rdb")
    await_line(process, f"{c.address('h2')}:6379 has not copied")
    assert auto_failover(c) == "paused"
    call(c, "h2", "CONFIG", "SET", "masterauth", REDIS_PASSWORD)
    assert f"{c.address('h3')}:6379 cannot be reached" in finish(process, 0)
    assert_restored(c, ["h1", "h2"])
    h3.switch_on()
    h3.sh("svipctl wait-ready 90")
    assert_restored(c)


@pytest.mark.soak
@pytest.mark.parametrize("persistence", PERSISTENCE)
def test_a_stopped_cluster_is_restored_although_a_host_comes_late(make_cluster, persistence):
    c, *hosts = with_backup(make_cluster, PERSISTENCE[persistence])
    h1, h2, h3 = hosts
    stop_svipd(c, hosts)
    stop_servers(hosts)
    assert "systemctl start redis-sentinel svipd" in refusal(h1, "backup.rdb")
    shutil.copy(h1.path("/root/backup.rdb"), h3.path("/root"))
    h3.sh("systemctl start svipd")
    assert c.address("h1") in refusal(h3, "backup.rdb")
    h3.sh("systemctl stop svipd")

    h1.sh("systemctl start redis-sentinel svipd")
    process = begin_restore(h1, "--yes", "backup.rdb")
    await_line(process, "waiting:")
    h2.sh("systemctl start redis-server redis-sentinel svipd")
    finish(process, 0)
    h3.sh("systemctl start redis-server redis-sentinel svipd; svipctl wait-ready 90")
    assert_restored(c)


def set_timeout(c, milliseconds):
    ask_sentinels(c, "SET", "mymaster", "down-after-milliseconds", milliseconds)


@pytest.mark.soak
def test_a_save_that_outlasts_sentinels_timeout_is_refused_until_the_advice_is_followed(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    set_timeout(c, 4000)
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", "100000")
    assert "Sentinel would replace it after 4.0 s" in restore(h1, "backup.rdb", status=1)["message"]
    advice = refusal(h1, "--dry-run", "backup.rdb")
    follow(h1, advice, "redis-cli")
    change_unit(h1, "TimeoutStopSec=3")
    follow(h1, refusal(h1, "--dry-run", "backup.rdb"), "mkdir")
    restore(h1, "backup.rdb")
    assert_restored(c)


@pytest.mark.soak
def test_the_plan_tells_of_an_unknown_save_and_of_evictions_and_a_disk_that_suffices_is_accepted(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + 'save ""\n')
    h1.sh("svipctl auto-failover pause; systemctl stop redis-server; mount -t tmpfs -o size=20m,uid=redis none /var/lib/redis;"
          "systemctl start redis-server; svipctl wait-ready 90; svipctl auto-failover resume")
    with c.redis("h1") as r:
        for key in range(700):
            r.call("SETRANGE", key, 100000, "x")
    unknown, room = restore(h1, "--dry-run", "backup.rdb", status=3)["warnings"]
    assert "unknown how long" in unknown and "If that is too little" in room
    follow(h1, unknown, "redis-cli", ", and this command")
    eventually(lambda: restore(h1, "--dry-run", "backup.rdb", status=3)["warnings"] == [room], "the duration is known", every=0.5)

    h1.sh("svipctl backup large.rdb; printf 'maxmemory 20mb\\nmaxmemory-policy allkeys-lru\\n' >>/etc/redis/redis.conf")
    assert "maxmemory is 20 MB" in finish(begin_restore(h1, "--dry-run", "large.rdb"), 3)
    result = restore(h1, "large.rdb")
    assert "maxmemory" in result["warnings"][0] and result["evicted_keys"] > 0


@pytest.mark.soak
def test_a_disk_that_turns_out_too_small_does_not_make_redis_refuse_writes(make_cluster):
    """The data has grown since Redis last saved it. Its snapshot fits, but not beside the copy of the backup."""
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + "rdbcompression no\n")
    h1.sh("svipctl auto-failover pause; systemctl stop redis-server; mount -t tmpfs -o size=20m,uid=redis none /var/lib/redis;"
          "systemctl start redis-server; svipctl wait-ready 90; svipctl auto-failover resume")
    call(c, "h1", "SETRANGE", "large", 8_000_000, "x")
    h1.sh("svipctl backup large.rdb")
    call(c, "h1", "SETRANGE", "large", 15_000_000, "x")
    result = restore(h1, "large.rdb", status=1)
    assert call(c, "h1", "SET", "later", "1") == "OK"
    assert "make room" in result["message"] and result["state"] == "No data was changed."


@pytest.mark.soak
def test_valkey_refuses_the_file_of_a_newer_redis_until_the_advice_is_followed(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster, kind=ValkeyHost)
    h1.path("/root/foreign.rdb").write_bytes(b"REDIS0012\xfe\0\0\3old\1x\xff" + bytes(8))
    follow(h1, refusal(h1, "--dry-run", "foreign.rdb"), "printf")
    restore(h1, "foreign.rdb")
    assert_restored(c)


@pytest.mark.soak
@pytest.mark.parametrize("redis, rule", [("", "+bgsave"), ("", "-bgsave"), ("appendonly yes\n", "+bgsave")],
                         ids=["snapshot", "without BGSAVE", "append-only file"])
def test_a_host_that_was_off_does_not_undo_the_restore_after_a_power_cut(make_cluster, redis, rule):
    log_all = "slowlog-log-slower-than 0\nslowlog-max-len 100000\n"
    c, *hosts = with_backup(make_cluster, f"{QUICK}{log_all}{redis}user default on >{REDIS_PASSWORD} ~* &* +@all {rule}\n")
    h1, h2, h3 = hosts
    h3.sh(f"until redis-cli -a {REDIS_PASSWORD} EXISTS newer49 | grep -qx 1; do sleep 0.1; done; redis-cli -a {REDIS_PASSWORD} SAVE")
    h3.switch_off()
    warnings = restore(h1, "backup.rdb")["warnings"]
    commands = [entry[3][:3] for entry in call(c, "h1", "SLOWLOG", "GET", "100000")]
    assert ["CONFIG", "SET", "save"] not in commands, "a kill would have left that setting behind"
    assert len(warnings) == (rule == "-bgsave")
    for warning in warnings:
        call(c, "h1", "ACL", "SETUSER", "default", "+bgsave")
        follow(h1, warning.removesuffix("."), "redis-cli")
        eventually(lambda: "rdb_bgsave_in_progress:0" in call(c, "h1", "INFO"), "Redis has saved")
    for host in h2, h1:
        host.switch_off()
    for host in reversed(hosts):
        host.switch_on()
    for host in hosts:
        host.sh("svipctl wait-ready 100")
    assert keys(c) == [["old"]] * 3
