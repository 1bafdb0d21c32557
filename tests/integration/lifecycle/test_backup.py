# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl backup` against real servers. No svipd runs, because the command must not need one."""

import json
import os
import pty
import shutil
import signal
import subprocess
from pathlib import Path

import cluster
import pytest
from automatic import break_replication, call, info
from certificates import SERVER, secure
from cluster import REPO, SENTINEL_PORT, Instance, program, server
from netns import eventually
from resp import RespError
from servers import built


def begin_backup(c, name, *args, before="", **options):
    """Starts the command in the directory c.backups. `before` is shell that runs first."""
    c.backups = c.dir / "backups"
    c.backups.mkdir(exist_ok=True)
    conf = c.hosts[name].dir / "svipd.conf"
    if not conf.exists():
        c.write_config(name)
    return subprocess.Popen(
        ["ip", "netns", "exec", c.hosts[name].ns, "sh", "-ec", f'{before}\nexec "$@"', "sh",
         program("svipctl"), "backup", "-f", str(conf), *args],
        cwd=c.backups, text=True, stdin=subprocess.DEVNULL,
        **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options})


def back_up(c, name, *args, **options):
    """Returns the result in JSON."""
    process = begin_backup(c, name, "-j", *args, **options)
    out, err = process.communicate(timeout=90)
    result = json.loads(out)
    assert (process.returncode, err) == (0 if result["ok"] else 1, "")
    return result


def refusal(c, name, *args, **options):
    """Returns the message of a failure, which must leave the directory as it was."""
    before = sorted(c.dir.glob("backups/*"))
    result = back_up(c, name, *args, **options)
    assert not result["ok"] and sorted(c.backups.iterdir()) == before, result
    return result["message"]


def start(make_cluster, **options):
    c = make_cluster(start=False, probe=False, hosts=2, **options)
    c.start(svipd=False)
    call(c, "h1", "SET", "precious", "1")
    return c


@pytest.mark.quick
def test_a_backup_is_private_and_replaces_nothing(make_cluster):
    c = start(make_cluster)
    name = "-it's a bäckup.rdb"
    result = back_up(c, "h2", "--", name, before="umask 0; export REDISCLI_AUTH=of-another-server")
    file, = c.backups.iterdir()
    assert result == {"schema": 1, "ok": True, "name": "mymaster", "redis": f"{c.address('h2')}:6379",
                      "role": "replica", "file": name, "keys": 1, "bytes": file.stat().st_size}
    assert (file.name, file.stat().st_mode & 0o777) == (name, 0o600)
    saved = file.read_bytes()
    assert b"precious" in saved

    call(c, "h1", "SET", "newer", "1")
    (c.backups / "link").symlink_to("nowhere")
    for taken in name, "link", ".":
        assert "exists, and a backup replaces nothing" in refusal(c, "h2", "--", taken)
    assert "No such file" in refusal(c, "h2", "missing/file")
    assert file.read_bytes() == saved
    out, err = begin_backup(c, "h1", "second").communicate()
    assert out.startswith("saved 2 keys of mymaster from the master") and err == ""


@pytest.mark.ci
def test_one_of_several_masters_must_be_named(make_cluster):
    c = start(make_cluster, instances=[Instance(), Instance("jobs", 6380, ["10.77.0.51"])])
    with c.redis("h1", 6380) as jobs:
        jobs.call("MSET", "job1", "1", "job2", "1")
    assert "several masters: put one of these names before the file: mymaster, jobs" in refusal(c, "h2", "x")
    assert 'no vip "job"' in refusal(c, "h2", "job", "x")
    assert [back_up(c, "h2", name, name)["keys"] for name in ("mymaster", "jobs")] == [1, 2]


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_a_master_that_the_sentinels_do_not_name_is_refused(make_cluster):
    c = make_cluster()
    call(c, "h2", "REPLICAOF", "NO", "ONE")
    call(c, "h2", "ACL", "SETUSER", "default", "-slaveof", "-replicaof")  # so that nobody demotes it
    socket = str(c.hosts["h2"].dir / "svipd.sock")
    assert f"replaced as master by {c.address('h1')}:6379" in refusal(c, "h2", "-s", socket, "x")
    assert back_up(c, "h1", "-s", str(c.hosts["h1"].dir / "svipd.sock"), "x")["ok"]


@pytest.mark.ci
def test_a_replica_that_is_not_in_sync_is_refused(make_cluster):
    c = start(make_cluster, sentinels=["h1"])
    c.end("h1", "sentinel")
    c.cut("h1", "h2")
    assert f"its master {c.address('h1')}:6379 does not answer" in refusal(c, "h2", "x")
    assert info(c, "h2")["master_link_status"] == "up"
    c.heal()

    call(c, "h2", "CLIENT", "PAUSE", "60000", "WRITE")
    call(c, "h1", "SET", "newer", "1")
    assert "behind its master" in refusal(c, "h2", "x")
    call(c, "h2", "CLIENT", "UNPAUSE")

    break_replication(c, "h2")
    assert "not in sync, because its link to the master" in refusal(c, "h2", "x")
    c.kill_redis("h2")
    assert "Connection refused" in refusal(c, "h2", "x")


@pytest.mark.ci
@pytest.mark.redis7
def test_a_missing_permission_is_named_and_another_login_helps(make_cluster):
    rule = next(line for line in (REPO / "doc/svipd.conf.5").read_text().splitlines()
                if line.startswith("user svipd on"))
    c = start(make_cluster, redis=f"{rule}\nuser saver on >its-own +sync +replconf\n")
    for name, text in ("svipd", "PASSWORD\n"), ("saver", "its-own\r\n"), ("wrong", "mistyped"):
        (c.dir / name).write_text(text)
        (c.dir / name).chmod(0o600)
        shutil.chown(c.dir / name, "nobody")
    c.write_config("h2", c.config(redis_user='"svipd"', redis_password_file=f'"{c.dir}/svipd"'))
    message = refusal(c, "h2", "x")
    assert "the user svipd may not" in message and "+sync +replconf" in message
    login = "--redis-user", "saver", "--redis-password-file"
    assert "WRONGPASS" in refusal(c, "h2", *login, str(c.dir / "wrong"), "x")
    assert back_up(c, "h2", *login, str(c.dir / "saver"), "x")["keys"] == 1
    call(c, "h2", "ACL", "SETUSER", "svipd", "+sync", "+replconf")
    assert back_up(c, "h2", "y")["keys"] == 1


@pytest.mark.ci
def test_a_backup_works_with_tls_and_the_environment_of_cron(make_cluster):
    c = make_cluster(hosts=2, start=False, probe=False, redis=SERVER.format(port=6379),
                     sentinel=SERVER.format(port=SENTINEL_PORT))
    secure(c)
    call(c, "h1", "SET", "precious", "1")
    path = subprocess.check_output(["which", server("cli")], text=True).rpartition("/")[0]
    assert back_up(c, "h2", "x", before=f'set -- env -i PATH={path} "$@"')["keys"] == 1


@pytest.mark.ci
def test_a_backup_that_is_cut_short_leaves_no_file(make_cluster):
    c = start(make_cluster)
    call(c, "h1", "SET", "large", os.urandom(100000).hex())
    c.backups = c.dir / "backups"
    assert "has failed" in refusal(c, "h1", "x", before="mount -t tmpfs -o size=64k none .; cd $PWD")

    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", "1000000")
    for cause, interfere in ((b"interrupted", lambda process: process.send_signal(signal.SIGTERM)),
                             (b"that server's log", lambda process: call(c, "h1", "CLIENT", "KILL", "TYPE", "replica")),
                             (b"x exists", lambda process: (c.backups / "x").write_text("somebody's"))):
        eventually(lambda: info(c, "h1")["rdb_bgsave_in_progress"] == "0", "no snapshot is under way")
        keyboard, terminal = pty.openpty()
        process = begin_backup(c, "h1", "x", stderr=terminal)
        eventually(lambda: "port=-1," in call(c, "h1", "INFO", "replication"), "the transfer has begun")
        shown = b""
        while b" the snapshot" not in shown:
            shown += os.read(keyboard, 4096)
        interfere(process)
        os.close(terminal)
        while b"No backup was saved" not in shown:
            shown += os.read(keyboard, 4096)
        assert process.communicate()[0] == "" and process.returncode == 1
        assert cause in shown
        os.close(keyboard)
        assert [file.read_text() for file in c.backups.iterdir()] in ([], ["somebody's"])
    assert (c.backups / "x").read_text() == "somebody's"


def test_a_backup_on_the_masters_host_leaves_no_replica_in_sentinel(make_cluster):
    c = start(make_cluster)
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync", "yes")
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync-delay", "600")
    process = begin_backup(c, "h1", "x")
    eventually(lambda: info(c, "h1")["connected_slaves"] == "2", "the backup waits for its snapshot")
    with c.redis("h2", SENTINEL_PORT) as sentinel:
        sentinel.call("SENTINEL", "RESET", "mymaster")  # It asks the master again at once.
        eventually(lambda: sentinel.call("SENTINEL", "REPLICAS", "mymaster"), "Sentinel has asked", patience=30)
        assert len(sentinel.call("SENTINEL", "REPLICAS", "mymaster")) == 1
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync-delay", "0")
    assert process.communicate(timeout=60)[0].startswith("saved 1 key ")


EVERY_TYPE = ["SET string text", "SET number 12 EX 9000", "RPUSH list a 1", "SADD numbers 1 2", "SADD set a b",
              "ZADD sorted 1.5 a", "HSET hash a 1", "PFADD estimate a", "XADD stream 1-1 a 1",
              "XGROUP CREATE stream group 0", "XREADGROUP GROUP group reader STREAMS stream >",
              "HSET fields a 1 b 2", "HEXPIRE fields 9000 FIELDS 1 a", "VADD vectors VALUES 2 1 2 a", "ARSET array 5 a"]


@pytest.mark.soak
@pytest.mark.parametrize("build", ["redis-6.2", "packaged", "redis-8.8", "valkey-9.1"])
def test_every_type_of_data_is_saved_with_both_kinds_of_transfer(make_cluster, monkeypatch, build):
    if build != "packaged":
        monkeypatch.setenv("PATH", f"{built(f'servers/{build}/bin')}:{os.environ['PATH']}")
    c = start(make_cluster, redis="repl-diskless-sync-delay 0\n")
    with c.redis("h1") as master:
        for command in EVERY_TYPE:
            try:
                master.call(*command.split())
            except RespError as error:
                assert "unknown command" in str(error)
        keys = master.call("DBSIZE")
    for diskless in "yes", "no":
        for name in c.nodes:
            call(c, name, "CONFIG", "SET", "repl-diskless-sync", diskless)
            result = back_up(c, name, file := f"{name}-{diskless}")
            assert (result.get("keys"), result.get("bytes")) == (keys, (c.backups / file).stat().st_size), result


def start_from_copies(make_cluster, monkeypatch, product):
    """The servers run from the directory c.programs, under the names of this product."""
    c = make_cluster(start=False, probe=False, hosts=2)
    c.programs = c.dir / "programs"
    c.programs.mkdir()
    for part in "server", "check-rdb":
        shutil.copy(shutil.which(server(part)), c.programs / f"{product}-{part}")
    monkeypatch.setenv("LD_LIBRARY_PATH", str(Path(shutil.which(server("server"))).resolve().parents[1] / "lib"))
    monkeypatch.setattr(cluster, "server", lambda part: str(c.programs / f"{product}-{part}"))
    c.start_redis("h1")
    eventually(lambda: "Ready to accept" in c.hosts["h1"].log("redis-6379"), "Redis runs")
    return c


@pytest.mark.root
def test_the_checker_works_under_the_names_of_amazon_linux(make_cluster, monkeypatch):
    c = start_from_copies(make_cluster, monkeypatch, "redis6")
    assert back_up(c, "h1", "x")["ok"]


@pytest.mark.root
def test_no_checker_is_taken_from_a_directory_in_which_others_can_make_links(make_cluster, monkeypatch):
    product = server("server").split("-")[0]
    c = start_from_copies(make_cluster, monkeypatch, product)
    c.programs.chmod(0o1777)
    (link := c.programs / f"{product}-check-rdb").unlink()
    link.symlink_to(shutil.which("false"))
    os.lchown(link, 65534, 65534)
    assert back_up(c, "h1", "x")["ok"]
