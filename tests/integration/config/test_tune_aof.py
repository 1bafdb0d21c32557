# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl tune` and the append-only file: it is the operator's decision, and must be safe."""

import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest
from cluster import Cluster, Instance, server_version
from netns import eventually
from tuning import (answer_prompt, append, call, conf, format_tune, get, isolate, list_changed, list_left,
                    restart, run_tune, start_servers, tune, wait_loaded)

pytestmark = [pytest.mark.ci, pytest.mark.root]

OPTION = "--append-only"
TWO_MASTERS = [Instance(), Instance("second", 6380, ["10.77.0.51"])]


def has_file(c: Cluster, name: str, port: int = 6379) -> bool:
    return get(c, name, "appendonly", port=port)["appendonly"] == "yes"


def find_refusal(c: Cluster, name: str, before: str = "") -> str:
    """Returns why the file is left off. The dry run must leave it, too."""
    for option in ["--dry-run"], []:
        result = tune(c, name, OPTION, *option, before=before)
        assert "appendonly" not in list_changed(result) and not has_file(c, name)
    return list_left(result)["appendonly"]


def flatten(text: str) -> str:
    return " ".join(text.split())


def restart_with_lines(c: Cluster, instance: Instance, lines: str) -> None:
    c.kill_redis("h1", instance)
    append(conf(c, "h1", instance.port), lines)
    c.start_redis("h1", instance)
    wait_loaded(c, "h1", instance.port)


@contextlib.contextmanager
def mount_disk(path: Path, size: str):
    path.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", path], check=True)
    try:
        yield path
    finally:
        subprocess.run(["umount", "--lazy", path], check=True)


# ---- the decision ----

@pytest.mark.quick
def test_plain_tune_leaves_persistence_alone_and_says_what_a_power_cut_would_lose(make_cluster):
    c = start_servers(make_cluster, hosts=1, redis="save 900 1 60 10000\n" if server_version() >= (7, 0)
                      else "save 900 1\nsave 60 10000\n")
    done = run_tune(c, "h1", "--yes")
    ending = flatten(done.stdout).split("persistence: ")[1]
    assert done.returncode == 0 and not has_file(c, "h1") and "appendonly" not in conf(c, "h1").read_text()
    assert "since the last snapshot, which Redis takes every 60 to 900 s" in ending
    assert f"svipctl tune {OPTION}" in ending
    call(c, "h1", "CONFIG", "SET", "save", "")
    note, = tune(c, "h1")["notes"]
    assert "all data" in note["detail"] and note["remedy_commands"] == [f"svipctl tune {OPTION}"]

    call(c, "h1", "CONFIG", "SET", "appendonly", "yes")
    assert tune(c, "h1")["tuned"] and "appendonly" not in conf(c, "h1").read_text(), "it may be temporary"


@pytest.mark.quick
def test_the_option_names_its_prices_before_it_asks_and_the_data_survives_a_kill(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "SET", "before", 1)
    status, shown = answer_prompt(c, "h1", lambda: "y", OPTION)
    plan, ending = flatten(shown).split("[y/N]")
    assert all(price in plan for price in ("four times the data", "full copy", "first file", "dump.rdb")), plan
    assert status == 0 and "appendonly yes" in ending and "a second or two" in ending, ending
    call(c, "h1", "SET", "after", 1)
    restart(c, "h1")
    assert call(c, "h1", "DBSIZE") == 2 and tune(c, "h1", OPTION, "--dry-run")["tuned"]


@pytest.mark.quick
def test_plain_tune_follows_only_if_all_other_servers_have_the_file(make_cluster):
    c = start_servers(make_cluster)
    assert tune(c, "h3", OPTION)["tuned"]
    for name in "h1", "h2":
        assert tune(c, name)["tuned"] and not has_file(c, name)
    assert tune(c, "h1", OPTION)["tuned"]
    assert tune(c, "h2")["tuned"] and has_file(c, "h2")


def test_a_server_that_cannot_be_asked_has_not_decided(make_cluster):
    c = start_servers(make_cluster)
    assert tune(c, "h3", OPTION)["tuned"]
    c.kill_redis("h2")
    assert "cannot be asked" in list_left(tune(c, "h1"))["appendonly"] and not has_file(c, "h1")


def test_health_warns_of_a_master_without_the_file_until_it_is_tuned(make_cluster):
    c = make_cluster(probe=False)

    def find_note():
        rows = json.loads(c.svipctl("h2", "-j", "check", timeout=30).stdout)["checks"]
        return next((row for row in rows if row["name"] == "appendonly"), None)
    note = find_note()
    assert note["verdict"] == "ok" and "since the last snapshot" in note["detail"]
    assert note["remedy_commands"] == [f"svipctl tune {OPTION}"]
    for name in "h2", "h3":
        assert tune(c, name, OPTION)["tuned"]
    for name in c.nodes:
        eventually(lambda: "could overwrite the replicas' newer data" in c.svipctl(name, "health").stdout,
                   c.describe, patience=60)
    assert find_note()["remedy_commands"] == ["svipctl tune"]
    assert tune(c, "h1")["tuned"] and has_file(c, "h1")
    for name in c.nodes:
        eventually(lambda: c.svipctl(name, "health").returncode == 0, c.describe, patience=60)
    assert find_note() is None


# ---- the next start ----

@pytest.mark.quick
def test_the_file_stays_off_if_the_next_start_could_not_use_it(make_cluster):
    """Each line is an edit that Redis has not loaded."""
    c = start_servers(make_cluster, hosts=1, redis='rename-command FLUSHALL ""\nrename-command debug x\n')
    text = conf(c, "h1").read_text()
    (included := c.dir / "hardening.conf").write_text("Rename-Command XCLAIM secret\n")
    edits = {"appendfilename new.aof": "appendfilename", f"dir {c.dir}": "dir", "databases 2": "databases",
             "auto-aof-rewrite-percentage 0": "percentage", "auto-aof-rewrite-min-size 900gb": "min-size",
             "aclfile /dev/null": "aclfile", 'rename-command select ""': "select", f"include {included}": "XCLAIM",
             "user default off": "user default", "user default on nopass ~* &* +@all -@write": "user default"}
    if server_version() >= (7, 0):
        edits["appenddirname other"] = "appenddirname"
    for line, words in edits.items():
        conf(c, "h1").write_text(f"{text}{line}\n")
        assert words in find_refusal(c, "h1"), line
    conf(c, "h1").write_text(text + 'auto-aof-rewrite-min-size 64MB\nAppendFileName "appendonly.aof"\n'
                                    "aof-load-truncated YES\nuser default on nopass ~* &* +@all\n")
    assert tune(c, "h1", OPTION)["tuned"]


@pytest.mark.parametrize("line, words", [("auto-aof-rewrite-percentage 0", "until the disk is full"),
                                         ("aof-load-truncated no", "refuse to start"),
                                         ("aof-use-rdb-preamble no", "many times as large"),
                                         ("auto-aof-rewrite-min-size 9000000gb", "the disk has"),
                                         (f"auto-aof-rewrite-min-size {2 ** 63 - 1}", "the disk has")])
def test_a_setting_that_had_no_effect_so_far_keeps_the_file_off(make_cluster, line, words):
    c = start_servers(make_cluster, hosts=1, redis=f"{line}\n")
    assert words in find_refusal(c, "h1")


def test_a_name_whose_line_was_removed_keeps_the_file_off(make_cluster):
    c = start_servers(make_cluster, hosts=1, redis="appendfilename own.aof\n")
    conf(c, "h1").write_text(conf(c, "h1").read_text().replace("appendfilename own.aof\n", ""))
    assert 'would restart with "appendonly.aof"' in find_refusal(c, "h1")


def test_a_redis_that_would_restart_empty_is_never_called_tuned(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "SET", "k", "kept")
    append(conf(c, "h1"), "appendonly yes\n")
    assert "would lose its data" in list_left(tune(c, "h1"))["appendonly"]
    assert tune(c, "h1", OPTION)["tuned"]
    text = conf(c, "h1").read_text()
    append(conf(c, "h1"), "appendfilename new.aof\n")
    assert "new.aof" in list_left(tune(c, "h1"))["appendonly"]
    conf(c, "h1").write_text(text)
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "kept"


@pytest.mark.parametrize("is_saved", [False, True])
def test_a_file_that_is_on_but_gone_is_reported_and_the_advice_restores_it(make_cluster, is_saved):
    c = start_servers(make_cluster, hosts=1)
    template = conf(c, "h1").read_text()
    call(c, "h1", "SET", "k", "kept")
    assert tune(c, "h1", OPTION)["tuned"]
    if not is_saved:
        conf(c, "h1").write_text(template)
    for path in list(conf(c, "h1").parent.rglob("appendonly.aof*")):
        path.unlink()
    if is_saved:
        assert "is missing" in list_left(tune(c, "h1"))["appendonly"]
    left, = tune(c, "h1", OPTION)["left"]
    assert "is missing" in left["detail"] and (read_saved_value(c) == "yes") == is_saved
    subprocess.run(isolate(c, "h1", left["remedy_commands"][0]), check=True)
    eventually(lambda: "aof_rewrite_in_progress:0" in call(c, "h1", "INFO"), "the file is complete")
    assert tune(c, "h1", OPTION)["tuned"]
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "kept"


@pytest.mark.parametrize("line, words", [('rename-command pexpireat ""', "pexpireat"),
                                         ("auto-aof-rewrite-percentage 0", "until the disk is full")])
def test_the_option_checks_a_file_that_is_on_already_like_a_new_one(make_cluster, line, words):
    c = start_servers(make_cluster, hosts=1, redis=f"appendonly yes\n{line}\n")
    assert words in list_left(tune(c, "h1", OPTION, "--dry-run"))["appendonly"]
    assert tune(c, "h1")["tuned"] and has_file(c, "h1")


@pytest.mark.parametrize("name", ["select", "exec"])
def test_a_command_that_only_the_command_line_renames_keeps_the_file_off(make_cluster, name):
    c = start_servers(make_cluster, hosts=1)
    c.kill_redis("h1")
    c.start_redis("h1", before=["sh", "-c", f'exec "$@" --rename-command {name} other', "sh"])
    wait_loaded(c, "h1")
    assert f"{name.upper()} is renamed" in find_refusal(c, "h1")


def test_a_default_user_that_is_restricted_but_not_yet_saved_keeps_the_file_off(make_cluster):
    """The next failover would save the rule."""
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "ACL", "SETUSER", "default", "-@write")
    assert "user default" in find_refusal(c, "h1")
    call(c, "h1", "ACL", "SETUSER", "default", "+@all")
    assert tune(c, "h1", OPTION)["tuned"]


@pytest.mark.quick
def test_a_replica_that_has_not_synchronised_gets_no_file(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    call(c, "h1", "REPLICAOF", "127.0.0.1", 1)
    assert "has not synchronised" in find_refusal(c, "h1")


# ---- room, and other servers ----

def test_a_directory_that_is_read_only_for_redis_alone_keeps_the_file_off(make_cluster):
    """Debian's unit has this effect on a `dir` outside /var/lib/redis."""
    c = start_servers(make_cluster, hosts=1)
    (data := c.dir / "data").mkdir()
    c.kill_redis("h1")
    append(conf(c, "h1"), f"dir {data}\n")
    protect = 'mount -o bind,ro "$0" "$0" && exec "$@"'
    c.start_redis("h1", before=["unshare", "--mount", "sh", "-c", protect, str(data)])
    wait_loaded(c, "h1")
    assert "Read-only" in find_refusal(c, "h1")


def test_the_file_needs_memory_and_room_beside_the_other_masters(make_cluster):
    """An empty Redis needs about 100 MB."""
    c = start_servers(make_cluster, hosts=1, instances=TWO_MASTERS)
    (c.dir / "meminfo").write_text("MemAvailable: 100 kB\n")
    assert "of memory" in find_refusal(c, "h1", before=f"mount --bind {c.dir}/meminfo /proc/meminfo; ")
    with mount_disk(c.dir / "disk", "80m") as disk:
        for instance in TWO_MASTERS:
            (disk / instance.name).mkdir()
            restart_with_lines(c, instance, f"dir {disk / instance.name}\n")
        assert "the disk has" in find_refusal(c, "h1")
        subprocess.run(["mount", "-o", "remount,size=150m", disk], check=True)
        for options in ["--dry-run"], [], ["second"]:
            assert "the other servers on its disk" in list_left(tune(c, "h1", OPTION, *options))["appendonly"]
        assert has_file(c, "h1") and not has_file(c, "h1", 6380)

        subprocess.run(["mount", "-o", "remount,size=80m", disk], check=True)
        assert "the disk has" in list_left(tune(c, "h1", OPTION, "mymaster"))["appendonly"]
        assert tune(c, "h1")["tuned"], "without the option, a file that is on is not questioned"


def test_four_times_the_data_must_fit(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    with mount_disk(c.dir / "disk", "400m") as disk:
        restart_with_lines(c, Instance(), f"dir {disk}\n")
        for n in range(100):
            call(c, "h1", "SETRANGE", n, 1_000_000, "x")
        assert "the disk has" in find_refusal(c, "h1")
        subprocess.run(["mount", "-o", "remount,size=470m", disk], check=True)
        assert tune(c, "h1", OPTION)["tuned"]


def test_two_masters_in_one_directory_share_no_file(make_cluster):
    c = start_servers(make_cluster, hosts=1, instances=TWO_MASTERS)
    restart_with_lines(c, TWO_MASTERS[1], f"dir {conf(c, 'h1').parent}\ndbfilename second.rdb\n")
    for option in ["--dry-run"], []:
        left, = tune(c, "h1", OPTION, *option)["left"]
        assert left["where"].endswith(":6380") and "another server" in left["detail"]
    restart_with_lines(c, TWO_MASTERS[1], "appendfilename second.aof\n")
    assert tune(c, "h1", OPTION)["tuned"]
    for instance in TWO_MASTERS:
        call(c, "h1", "SET", "name", instance.name, port=instance.port)
    for instance in TWO_MASTERS:
        restart_with_lines(c, instance, "")
        assert call(c, "h1", "GET", "name", port=instance.port) == instance.name


def test_an_earlier_file_is_not_overwritten_and_the_advice_moves_it(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    template = conf(c, "h1").read_text()
    assert tune(c, "h1", OPTION)["tuned"]
    call(c, "h1", "SET", "k", "only in that file")
    conf(c, "h1").write_text(template)
    restart(c, "h1")
    call(c, "h1", "SET", "k", "newer")
    assert "exists already" in (detail := find_refusal(c, "h1")) and "another" not in detail
    command, = tune(c, "h1", OPTION)["left"][0]["remedy_commands"]
    subprocess.run(command, shell=True, check=True)
    assert tune(c, "h1", OPTION)["tuned"]
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "newer"
    assert any(b"only in that file" in path.read_bytes() for path in conf(c, "h1").parent.glob("old-aof/*"))


# ---- faults while Redis writes the first file ----

@contextlib.contextmanager
def begin_first_file(c: Cluster):
    """Yields the command, and the child of Redis that writes the file, which is stopped."""
    call(c, "h1", "SET", "k", "kept")
    call(c, "h1", "SAVE")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 3_000_000)
    pid = c.hosts["h1"].procs["redis-6379"].pid
    with subprocess.Popen(isolate(c, "h1", "exec " + format_tune(c, "h1", "--yes", "-j", OPTION)),
                          stdout=subprocess.PIPE) as process:
        child = int(eventually(Path(f"/proc/{pid}/task/{pid}/children").read_text, "Redis writes", patience=60))
        os.kill(child, signal.SIGSTOP)
        try:
            yield process, child
        finally:
            process.kill()
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGCONT)


def read_saved_value(c: Cluster) -> str:
    lines = [line for line in conf(c, "h1").read_text().splitlines() if line.startswith("appendonly ")]
    return lines[-1].split()[1] if lines else "no"


def test_an_interrupted_run_saves_nothing_early_and_the_next_finishes(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    with begin_first_file(c):
        assert read_saved_value(c) == "no"
    assert tune(c, "h1", OPTION)["tuned"]
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "kept" and has_file(c, "h1")


def test_what_a_failover_saves_too_early_is_taken_back(make_cluster):
    """Sentinel ends each change of a role with these two commands."""
    c = start_servers(make_cluster, hosts=1)
    with begin_first_file(c) as (process, child):
        call(c, "h1", "CLIENT", "KILL", "TYPE", "normal")
        call(c, "h1", "CONFIG", "REWRITE")
        eventually(lambda: read_saved_value(c) == "no", "a restart would load the snapshot")
        os.kill(child, signal.SIGCONT)
        assert json.load(process.stdout)["tuned"] and read_saved_value(c) == "yes"


def test_an_unfinished_file_that_was_saved_is_left(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    with begin_first_file(c) as (process, _):
        process.kill()
        process.wait()
        call(c, "h1", "CONFIG", "REWRITE")
        for option in [], [OPTION]:
            assert "would restart empty" in list_left(tune(c, "h1", *option))["appendonly"]


def test_a_file_that_fails_is_turned_off_again(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    pid = c.hosts["h1"].procs["redis-6379"].pid
    children = Path(f"/proc/{pid}/task/{pid}/children")
    with begin_first_file(c) as (process, _):
        call(c, "h1", "CONFIG", "REWRITE")

        def has_ended():
            for child in children.read_text().split():
                os.kill(int(child), signal.SIGKILL)
            return process.poll() is not None
        eventually(has_ended, "tune ends", every=0.5, patience=60)
        assert "failed to write" in list_left(json.load(process.stdout))["appendonly"]
    assert not has_file(c, "h1")
    restart(c, "h1")
    assert call(c, "h1", "GET", "k") == "kept"
