# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl tune` on real servers. test_tune_units.py has the hosts with systemd."""

import json
import os
import pty
import select
import shutil
import signal
import subprocess
from pathlib import Path

import certificates
import netns
import pytest
from cluster import REDIS_LINES, SENTINEL_PORT, Instance, server_version
from netns import eventually
from resp import Resp, pairs
from tuning import format_tune, isolate, list_changed, list_left, own_etc, run_tune, tune

pytestmark = [pytest.mark.ci, pytest.mark.root]

VIP = "10.77.0.50"
MIN_REPLICAS = "min-replicas-to-write"
TUNED = {"appendonly": "yes", MIN_REPLICAS: "1", "repl-diskless-sync": "yes",
         "repl-diskless-sync-delay": "5", "crash-memcheck-enabled": "no"}


def start_servers(make_cluster, **options):
    c = make_cluster(start=False, probe=False, **options)
    c.start(svipd=False)
    return c


def conf(c, name, port=6379) -> Path:
    return c.hosts[name].dir / f"redis-{port}.d/redis.conf"


def append(path, text):
    path.write_text(path.read_text() + text)


def call(c, name, *words, port=6379):
    with c.redis(name, port) as redis:
        return redis.call(*words)


def get(c, name, *settings, port=6379):
    return {key: call(c, name, "CONFIG", "GET", key, port=port)[1] for key in settings}


def restart(c, name):
    c.kill_redis(name)
    c.start_redis(name)
    eventually(lambda: "loading:0" in call(c, name, "INFO", "persistence"), "Redis has loaded")


def narrow_bind(c, name, bind=None):
    bind = bind or f"{c.address(name)} 127.0.0.1"
    call(c, name, "CONFIG", "SET", "bind", bind)
    append(conf(c, name), f"bind {bind}\n")


def snapshot(c, name):
    """All that `tune` can change on a host."""
    files = [conf(c, name), *(path for path in own_etc(c, name).rglob("*") if path.is_file())]
    master = pairs(call(c, name, "SENTINEL", "MASTER", "mymaster", port=SENTINEL_PORT))
    return (pairs(call(c, name, "CONFIG", "GET", "*")), {path: path.read_text() for path in files},
            master["failover-timeout"], master["down-after-milliseconds"],
            netns.run(c.hosts[name].ns, "cat", "/proc/sys/net/ipv4/ip_nonlocal_bind"))


def list_notes(c, name):
    rows = json.loads(c.svipctl(name, "-j", "check", timeout=30).stdout)["checks"]
    return {row["name"]: row for row in rows if row.get("note")}


def test_a_running_cluster_is_tuned_under_a_client_and_check_is_content(make_cluster):
    c = make_cluster(down_after=3000, failover_timeout=180000, redis="repl-diskless-sync no\n")
    noted = {name for name, row in list_notes(c, "h1").items()
             if row["remedy_commands"] == ["svipctl tune"]}
    assert noted >= {*TUNED, "down-after", "failover-timeout"}
    run_ids = [call(c, name, "INFO", "server").split("run_id:")[1][:40] for name in c.nodes]
    with Resp(VIP, 6379, ns=c.hosts["client"].ns, timeout=20) as client:
        for name in "h3", "h2", "h1":
            process = subprocess.Popen(isolate(c, name, format_tune(c, name, "--yes")),
                                       stdout=subprocess.PIPE, text=True)
            eventually(lambda: client.call("INCR", "n") and process.poll() is not None,
                       "tune ends", every=0.002, patience=60)
            assert process.returncode == 0, process.stdout.read()
            before = snapshot(c, name)
            assert tune(c, name)["changes"] == [] and snapshot(c, name) == before
    assert not noted & set(list_notes(c, "h1"))
    assert all(id in call(c, name, "INFO", "server") for id, name in zip(run_ids, c.nodes))
    assert c.holders() == {"h1"} and c.epoch() == 0
    written = call(c, "h1", "GET", "n")
    for name in c.nodes:
        c.power_off(name)
    c.boot("h1", programs=False)
    c.start_redis("h1")
    eventually(lambda: call(c, "h1", "GET", "n") == written, "the append-only file has the data")
    assert get(c, "h1", *TUNED) == TUNED


def test_nothing_changes_without_consent(make_cluster):
    c = start_servers(make_cluster)
    narrow_bind(c, "h2")
    before = snapshot(c, "h2")
    plan = run_tune(c, "h2", "--dry-run", "--yes")
    assert plan.returncode == 3 and "appendonly: no -> yes\n      Otherwise a master" in plan.stdout
    assert max(map(len, plan.stdout.splitlines())) <= 80, plan.stdout
    unasked = run_tune(c, "h2")
    assert unasked.returncode == 3 and "add --yes" in unasked.stdout
    assert run_tune(c, "h2", "-j").returncode == 2
    for answer in "", "n", "yesterday":
        assert answer_prompt(c, "h2", lambda: answer)[0] == 3
    assert snapshot(c, "h2") == before
    assert answer_prompt(c, "h2", lambda: "y")[0] == 0 and get(c, "h2", *TUNED) == TUNED


def answer_prompt(c, name, answer):
    """Calls answer() at the prompt, and types the result. Returns the status and the output."""
    keyboard, terminal = pty.openpty()
    shown = b""

    def read():
        nonlocal shown
        while select.select([keyboard], [], [], 0)[0]:
            shown += os.read(keyboard, 4096)
        return shown.decode()
    with subprocess.Popen(isolate(c, name, "exec " + format_tune(c, name)), stdin=terminal,
                          stdout=terminal, stderr=terminal) as process:
        try:
            eventually(lambda: read().endswith("[y/N] "), read, patience=60)
            os.write(keyboard, answer().encode() + b"\n")
            eventually(lambda: read() and process.poll() is not None, read, patience=60)
            return process.returncode, read()
        finally:
            process.kill()
            os.close(keyboard)
            os.close(terminal)


def test_no_replica_is_required_if_that_could_refuse_writes(make_cluster):
    c = start_servers(make_cluster)

    def lose_replica(name, remaining):
        c.kill_redis(name)
        eventually(lambda: len(call(c, "h1", "ROLE")[2]) == remaining, "the master notices")
        return "y"
    status, shown = answer_prompt(c, "h2", lambda: lose_replica("h3", 1))
    assert status == 3 and "after a host has failed" in " ".join(shown.split()), shown
    assert get(c, "h2", MIN_REPLICAS, "appendonly") == {MIN_REPLICAS: "0", "appendonly": "yes"}
    assert "after a host has failed" in list_left(tune(c, "h1"))[MIN_REPLICAS]
    lose_replica("h2", 0)
    assert "refuse writes now" in list_left(tune(c, "h1"))[MIN_REPLICAS]
    assert call(c, "h1", "SET", "k", 1) == "OK" and MIN_REPLICAS not in conf(c, "h1").read_text()
    assert "refused" in list_left(tune(c, "h2"))[None]


def test_a_cache_on_two_hosts_needs_neither_a_file_nor_a_replica(make_cluster):
    c = start_servers(make_cluster, hosts=2, extra=["witness"], sentinels=["h1", "h2", "witness"])
    result = tune(c, "h1", "--cache")
    assert result["tuned"] and not {"appendonly", MIN_REPLICAS} & list_changed(result)
    assert get(c, "h1", "appendonly", MIN_REPLICAS) == {"appendonly": "no", MIN_REPLICAS: "0"}
    timeouts = [pairs(call(c, name, "SENTINEL", "MASTER", "mymaster", port=SENTINEL_PORT))
                ["failover-timeout"] for name in c.sentinels]
    assert timeouts == ["10000", "4000", "4000"], "only this host's Sentinel is changed"


def test_edits_stay_and_temporary_settings_are_not_saved(make_cluster):
    c = start_servers(make_cluster)
    narrow_bind(c, "h2")
    call(c, "h2", "CONFIG", "SET", "replica-priority", 0)
    call(c, "h2", "CONFIG", "SET", "repl-diskless-sync-delay", 20)
    append(conf(c, "h2"), 'MaxMemory 99mb\r\nBIND "10.77.0.12" 127.0.0.1 ::1 \r\n'
                          "min-slaves-to-write 2\ntimeout 77")
    edited, inode = conf(c, "h2").read_bytes(), conf(c, "h2").stat().st_ino
    assert tune(c, "h2")["tuned"]
    assert conf(c, "h2").read_bytes().startswith(edited) and conf(c, "h2").stat().st_ino == inode
    assert get(c, "h2", "maxmemory", "repl-diskless-sync-delay", "bind") == {
        "maxmemory": "0", "repl-diskless-sync-delay": "20", "bind": f"10.77.0.12 127.0.0.1 -{VIP}"}
    restart(c, "h2")
    wanted = {**TUNED, "maxmemory": str(99 << 20), "timeout": "77", "replica-priority": "100",
              MIN_REPLICAS: "2", "bind": f"10.77.0.12 127.0.0.1 ::1 -{VIP}"}
    assert get(c, "h2", *wanted) == wanted


def test_an_included_file_counts_and_is_never_changed(make_cluster):
    c = start_servers(make_cluster)
    included = c.dir / "common.conf"
    included.write_text(text := "appendonly no\ncrash-memcheck-enabled no\n" + REDIS_LINES)
    append(conf(c, "h2"), f"include {included}\n")
    restart(c, "h2")
    c.wait_replicas("h1")
    result = tune(c, "h2")
    assert list(list_left(result)) == ["repl-diskless-sync-delay"], "the main file has it earlier"
    assert "crash-memcheck-enabled" not in list_changed(result) and included.read_text() == text
    call(c, "h2", "CONFIG", "REWRITE")
    restart(c, "h2")
    assert get(c, "h2", "appendonly") == {"appendonly": "yes"}


@pytest.mark.parametrize("vip", [VIP, "fd77::50"])
def test_a_narrow_bind_gets_the_vip_and_no_other_network(make_cluster, vip):
    family = 6 if ":" in vip else 4
    c = start_servers(make_cluster, family=family, instances=[Instance(vips=[vip])])
    h2, sysctl = c.hosts["h2"], f"/proc/sys/net/ipv{family}/ip_nonlocal_bind"
    assert tune(c, "h1")["tuned"] and not (own_etc(c, "h1") / "sysctl.d").exists()
    narrow_bind(c, "h2")
    assert tune(c, "h2")["tuned"]
    assert get(c, "h2", "bind") == {"bind": f"{c.address('h2')} 127.0.0.1 -{vip}"}
    assert vip in netns.run(h2.ns, "ss", "-Hltn")
    netns.run(h2.ns, "sh", "-c", f"echo 0 >{sysctl}")
    restart(c, "h2")
    assert vip not in netns.run(h2.ns, "ss", "-Hltn")
    [file] = (own_etc(c, "h2") / "sysctl.d").iterdir()
    netns.run(h2.ns, "sysctl", "-p", str(file))
    assert list_changed(tune(c, "h2")) == {"bind"} and vip in netns.run(h2.ns, "ss", "-Hltn")

    c.wait_replicas("h1", patience=60)
    netns.ip("link add public type veth peer name far", "link set public up",
             "addr add 198.51.100.13/24 dev public", "addr add 2001:db8::13/64 dev public nodad",
             ns=c.hosts["h3"].ns)
    c.write_config("h3", c.config().replace('"eth0"', '"public"'))
    narrow_bind(c, "h3")
    assert "another network" in list_left(tune(c, "h3"))["bind"]
    assert vip not in get(c, "h3", "bind")["bind"] + conf(c, "h3").read_text()
    c.write_config("h3", c.config().replace(vip, "2001:db8:1::50" if family == 6 else "203.0.113.50"))
    assert "another network" in list_left(tune(c, "h3"))["bind"], "the VIP is routed to eth0"
    c.write_config("h3", c.config(client_check='"7000"'))
    assert tune(c, "h3")["tuned"] and vip not in get(c, "h3", "bind")["bind"], "a proxy has the VIP"


def test_the_first_append_only_file_needs_room_and_a_default_user(make_cluster):
    c = start_servers(make_cluster)
    (c.dir / "meminfo").write_text("MemAvailable: 100 kB\n")
    no_memory = f"mount --bind {c.dir}/meminfo /proc/meminfo; "
    assert "of memory" in list_left(tune(c, "h1", before=no_memory))["appendonly"]
    text = conf(c, "h1").read_text()
    append(conf(c, "h1"), "user default off\n")
    assert "user default" in list_left(tune(c, "h1"))["appendonly"]
    conf(c, "h1").write_text(text + "user default on nopass ~* &* +@all -@write\n")
    assert "user default" in list_left(tune(c, "h1"))["appendonly"]
    conf(c, "h1").write_text(text + "user default off ~* &* +@all\n")
    assert tune(c, "h1")["tuned"]

    small = c.dir / "small"
    small.mkdir()
    c.kill_redis("h2")
    append(conf(c, "h2"), f"dir {small}\n")
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "none", small], check=True)
    try:
        c.start_redis("h2")
        c.wait_replicas("h1")
        assert "the disk has" in list_left(tune(c, "h2"))["appendonly"]
        assert get(c, "h2", *TUNED) == {**TUNED, "appendonly": "no"}
    finally:
        subprocess.run(["umount", "--lazy", small], check=True)


def test_an_interrupted_run_saves_nothing_early_and_the_next_finishes(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "SET", "k", "kept")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 4_000_000)
    with subprocess.Popen(isolate(c, "h1", "exec " + format_tune(c, "h1", "--yes"))) as process:
        eventually(lambda: "aof_rewrite_in_progress:1" in call(c, "h1", "INFO"), "Redis writes")
        process.send_signal(signal.SIGKILL)
    assert "appendonly" not in conf(c, "h1").read_text()
    assert tune(c, "h1")["tuned"]
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "kept" and get(c, "h1", "appendonly")["appendonly"] == "yes"


@pytest.mark.parametrize("before", ["nothing", "a rewrite", "an interrupted run"])
def test_an_append_only_file_that_fails_is_turned_off_again(make_cluster, before):
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "SET", "k", "v")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 30_000_000)
    pid = c.hosts["h1"].procs["redis-6379"].pid
    if before == "an interrupted run":
        call(c, "h1", "CONFIG", "SET", "appendonly", "yes")
    with subprocess.Popen(isolate(c, "h1", format_tune(c, "h1", "--yes", "-j")),
                          stdout=subprocess.PIPE) as process:
        children = Path(f"/proc/{pid}/task/{pid}/children")
        eventually(children.read_text, "Redis writes", patience=60)
        if before == "a rewrite":
            call(c, "h1", "CONFIG", "REWRITE")

        def has_ended():
            for child in children.read_text().split():
                os.kill(int(child), signal.SIGKILL)
            return process.poll() is not None
        eventually(has_ended, "tune ends", every=0.5, patience=60)
        assert "failed to write" in list_left(json.load(process.stdout))["appendonly"]
    assert get(c, "h1", "appendonly") == {"appendonly": "no"}
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 0)
    eventually(lambda: not children.read_text(), "Redis has given up")
    call(c, "h1", "SAVE")
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "v"


def test_several_masters_are_tuned_and_share_no_append_only_file(make_cluster):
    instances = [Instance(), Instance("second", 6380, ["10.77.0.51"])]
    c = start_servers(make_cluster, instances=instances)
    assert tune(c, "h2")["tuned"]
    assert get(c, "h2", *TUNED) == get(c, "h2", *TUNED, port=6380) == TUNED
    second = pairs(call(c, "h2", "SENTINEL", "MASTER", "second", port=SENTINEL_PORT))
    assert second["failover-timeout"] == "10000"
    c.kill_redis("h3", instances[1])
    append(conf(c, "h3", 6380), f"dir {conf(c, 'h3').parent}\ndbfilename second.rdb\n")
    c.start_redis("h3", instances[1])
    c.wait_replicas("h1")
    assert "another server" in list_left(tune(c, "h3"))["appendonly"]
    assert get(c, "h3", "appendonly", port=6380) == {"appendonly": "no"}


def test_an_append_only_file_that_nobody_has_open_is_not_overwritten(make_cluster):
    """It may be that of a stopped server in the same directory."""
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "CONFIG", "SET", "appendonly", "yes")
    eventually(lambda: "aof_rewrite_in_progress:0" in call(c, "h1", "INFO"), "the file is complete")
    call(c, "h1", "CONFIG", "SET", "appendonly", "no")
    call(c, "h1", "SET", "k", "newer")
    detail = list_left(tune(c, "h1"))["appendonly"]
    assert "another server" in detail and get(c, "h1", "appendonly") == {"appendonly": "no"}
    Path(detail.split()[0]).rename(c.dir / "old")
    assert tune(c, "h1")["tuned"]
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "newer"


def test_root_writes_no_file_that_redis_could_not_write(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    c.kill_redis("h1")
    for directory in c.dir, c.hosts["h1"].dir:
        directory.chmod(0o755)
    shutil.chown(conf(c, "h1").parent, "nobody")
    as_nobody = "setpriv --reuid=nobody --regid=nogroup --clear-groups --pdeathsig=keep"
    c.start_redis("h1", before=as_nobody.split())
    eventually(lambda: call(c, "h1", "PING"), "Redis runs")
    text = conf(c, "h1").read_text()
    assert "Permission denied" in list_left(tune(c, "h1", "--cache"))["crash-memcheck-enabled"]
    assert conf(c, "h1").read_text() == text
    shutil.chown(conf(c, "h1"), "nobody")
    assert tune(c, "h1", "--cache")["tuned"]


def test_with_tls_and_an_acl_user_it_does_what_that_user_may(make_cluster):
    login = "user svipd on >secret -@all +info +config +sentinel\n"
    c = make_cluster(start=False, probe=False,
                     redis=certificates.SERVER.format(port=6379) + login.replace(" +sentinel", ""),
                     sentinel=certificates.SERVER.format(port=SENTINEL_PORT) + login.replace(" +config", ""))
    password = c.write_key("secret", name="password")
    for kind in "redis", "sentinel":
        c.settings |= {f"{kind}-user": "svipd", f"{kind}-password-file": f'"{password}"'}
    certificates.secure(c)
    assert tune(c, "h2")["tuned"] and get(c, "h2", *TUNED) == TUNED
    call(c, "h3", "ACL", "SETUSER", "svipd", "-config", "+config|get")
    text = conf(c, "h3").read_text()
    result = tune(c, "h3")
    assert "NOPERM" in list_left(result)["appendonly"] and conf(c, "h3").read_text() == text
    assert "failover-timeout" in list_changed(result)
    call(c, "h1", "ACL", "SETUSER", "svipd", "-config")
    result = tune(c, "h1", "--dry-run")
    assert "NOPERM" in list_left(result)["bind"]
    assert ("Package-Blacklist" in list_changed(result)) == Path("/etc/apt/apt.conf.d").exists()
    c.write_key("wrong", name="password")
    assert "WRONGPASS" in list_left(tune(c, "h1"))[None]


def test_an_error_that_repeats_the_password_is_not_shown(make_cluster):
    c = start_servers(make_cluster, hosts=1, redis='rename-command AUTH ""\n')
    c.settings["redis-password-file"] = f'"{c.write_key("s3cret", name="password")}"'
    result = tune(c, "h1")
    assert "AUTH" in list_left(result)[None] and "s3cret" not in json.dumps(result)


def test_a_redis_in_a_container_gets_what_is_safe_without_its_files(make_cluster):
    c = start_servers(make_cluster)
    narrow_bind(c, "h2")
    text = conf(c, "h2").read_text()
    result = tune(c, "h2", before="unshare --pid --fork --mount-proc ")
    assert set(list_left(result)) == {None, "appendonly", "bind"}
    assert get(c, "h2", *TUNED) == {**TUNED, "appendonly": "no"}
    assert conf(c, "h2").read_text() == text and not any(own_etc(c, "h2").iterdir())
    assert ("replica-ignore-disk-write-errors" in list_changed(result)) == (server_version() >= (7, 0))


def test_a_missing_configuration_is_an_error(make_cluster):
    c = make_cluster(start=False, probe=False, hosts=1)
    done = run_tune(c, "h1", "-j", "--yes", "-f", "/nonexistent/svipd.conf")
    assert done.returncode == 1 and "svipctl setup" in json.loads(done.stdout)["message"], done
