# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl password` on real servers, and the warnings of stale passwords. test_password_hosts.py has the hosts with systemd."""

import contextlib
import json
import os
import pty
import re
import select
import shutil
import signal
import subprocess
from pathlib import Path

import certificates
import pytest
from cluster import SENTINEL_PORT, Instance
from netns import eventually, run
from passwords import Client, Secured, assert_never_rejected, hash_password, start_clients
from preload import build, no_asan
from resp import RespError
from tuning import append

pytestmark = pytest.mark.root

NEW, OTHER = "#k7$Qx&/w`9`z!p%s;{}", "S3ntinel-" + "x" * 503
TABLE = '"Change a password by hand" in OPERATE.md'
TWO = [Instance(), Instance("jobs", 6380, ("10.77.0.51",))]


def flat(done):
    return " ".join((done.stdout + done.stderr).split())


def start_with_tls(make_cluster, **options):
    c = make_cluster(kind=Secured, start=False, redis=certificates.SERVER.format(port=6379),
                     sentinel=certificates.SERVER.format(port=SENTINEL_PORT), **options)
    c.more_config = certificates.block(c)
    certificates.secure(c, lambda name: [f"IP:{c.address(name)}", f"DNS:{name}.example"])
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_holder("h1")
    c.wait_peers()
    return c


def logs_passwords(c):
    version = re.search(r"redis_version:(\d+)\.(\d+)\.(\d+)", c.call("h1", SENTINEL_PORT, "INFO"))
    return tuple(map(int, version.groups())) < (6, 2, 8)


def prove(c, clients):
    """No client was rejected and no master has moved. The cluster can fail over and restart, and only an old Sentinel logs a password."""
    assert_never_rejected(clients)
    assert [c.epoch(i) for i in c.instances] == [0] * len(c.instances)
    c.assert_only_new()
    c.wait_all_ready()
    assert "requirepass" not in c.svipctl("h2", "check", timeout=30).stdout
    c.crash_master()
    c.wait_all_ready()
    c.restart_all()
    c.assert_only_new()
    for name in c.sentinels:
        for i in c.instances:
            eventually(lambda: all(r == ("slave", "ok") for r in (v[:2] for v in c.replicas(i)[name].values())), c.describe, patience=40)
        assert c.call(name, SENTINEL_PORT, "SENTINEL", "CKQUORUM", "mymaster").startswith(f"OK {len(c.sentinels)} ")
    assert_never_rejected(clients)
    leaks = {path.name for path in c.dir.glob("*/*.log") if NEW in path.read_text() or OTHER in path.read_text()}
    assert leaks == ({"sentinel.log"} if logs_passwords(c) else set())


@pytest.mark.ci
def test_a_password_is_changed_at_a_terminal(make_cluster):
    c = make_cluster(kind=Secured)
    clients = start_clients(c, c.passwords)

    def converse(name, answer, *args):
        keyboard, terminal = pty.openpty()
        shown = ""

        def read():
            nonlocal shown
            while select.select([keyboard], [], [], 0)[0]:
                shown += os.read(keyboard, 4096).decode()
            return shown
        with subprocess.Popen(["setsid", "-wc", *c.format_password(name, *args)], stdin=terminal, stdout=terminal, stderr=terminal) as process:
            for prompt, typed in ("New password of Redis: ", NEW), ("[y/N] ", answer):
                eventually(lambda: read().endswith(prompt), read, patience=60)
                os.write(keyboard, typed.encode() + b"\n")
            status = process.wait(60)
        assert NEW not in read()
        os.close(keyboard)
        os.close(terminal)
        print(shown)
        return status, " ".join(shown.split())

    before = describe_passwords(c)
    assert converse("h1", "n")[0] == 3
    assert c.run_password("h1", NEW).returncode == 3 and not c.step("h1", NEW, "--dry-run", status=3)["applied"]
    assert describe_passwords(c) == before
    for name, advice in ("h1", "on 10.77.0.12, 10.77.0.13, run"), ("h2", "on 10.77.0.13, run"), ("h3", "svipctl password --finish"):
        status, shown = converse(name, "y")
        assert status == 0 and advice in shown
    c.passwords[6379] = NEW
    assert_never_rejected(clients)
    status, shown = converse("h2", "y", "--finish")
    assert status == 0 and "cannot know whether the clients have the new password" in shown
    c.assert_only_new()
    assert_never_rejected(clients)
    assert clients[0].logins == 2 and c.epoch() == 0
    file = c.password_file("h1", 6379)
    assert (file.read_text(), file.owner(), file.group(), file.stat().st_mode & 0o777) == (NEW + "\n", "root", "nogroup", 0o640)


def test_both_passwords_change_with_tls_host_names_and_an_aclfile(make_cluster):
    c = start_with_tls(make_cluster, names=True, aclfile=True)
    clients = start_clients(c, c.passwords)
    assert "Redis h2.example:6379" in c.change(NEW, [6379], clients=clients)["servers"]
    c.change(OTHER, [SENTINEL_PORT], "--sentinel", clients=clients)
    prove(c, clients)


def test_first_passwords_reach_two_masters_and_a_sentinel_without_svipd(make_cluster):
    c = make_cluster(kind=Secured, files={}, instances=TWO, extra=["w"], sentinels=["h1", "h2", "w"])
    clients = start_clients(c, c.passwords)
    c.change(OTHER, [SENTINEL_PORT], "--sentinel", clients=clients)
    plan = c.change(NEW, [6379, 6380], clients=clients)["changes"]
    assert ("into their own logs" in str(plan)) == logs_passwords(c)
    assert c.svipctl("h1", "config", "diff").returncode == 0
    prove(c, clients)


def test_all_servers_of_one_password_file_change_and_no_others(make_cluster):
    c = make_cluster(kind=Secured, files={6379: "redis", 6380: "jobs", SENTINEL_PORT: "redis"}, instances=TWO)
    clients = start_clients(c, c.passwords)
    assert "name one of its masters (mymaster, jobs)" in c.step("h1", NEW, status=1)["message"]
    assert len(c.change(OTHER, [6380], "jobs", clients=clients)["servers"]) == 3
    c.assert_only_new()
    assert len(c.change(NEW, [6379, SENTINEL_PORT], "--sentinel", clients=clients)["servers"]) == 6
    prove(c, clients)


def test_a_host_that_was_off_is_repaired_as_status_says(make_cluster):
    c = make_cluster(kind=Secured, names=True)
    clients = start_clients(c, c.passwords)[:2]
    c.power_off("h1")
    c.wait_settled(but=["h1"], patience=60)
    assert "add --absent-ok 10.77.0.11" in c.step("h2", NEW, status=1)["message"]
    absent = "--absent-ok", "10.77.0.11"
    assert "when an absent node is back" in c.change(NEW, [6379], *absent, clients=clients, nodes=["h2", "h3"])["next"]

    def returns(*advice):
        c.boot("h1")
        for name, command in advice:
            eventually(lambda: re.search(command, flat(c.svipctl(name, "status"))), lambda: c.svipctl(name, "status").stdout, patience=70)
    returns(("h1", "svipctl password(?! --sentinel)"), ("h2", "svipctl password"))
    c.power_off("h1")
    c.change(OTHER, [SENTINEL_PORT], "--sentinel", *absent, nodes=["h2", "h3"])
    returns(("h1", "svipctl password --sentinel"), ("h2", "svipctl password --sentinel"))
    assert "first run svipctl password --sentinel" in c.step("h1", NEW, status=1)["message"]
    c.step("h2", NEW, "--finish", status=1)
    for new, args in (OTHER, ["--sentinel"]), (NEW, []):
        c.step("h1", new, *args)
        c.step("h1", new, *args, "--finish")
    c.assert_only_new()
    c.wait_all_ready()
    c.restart_all()  # h1 was blocked while it saved its file
    eventually(lambda: c.call("h1", 6379, "CONFIG", "GET", "replica-priority")[1] == "100", "h1 has its own priority", patience=40)
    c.crash_master()
    assert_never_rejected(clients)


def test_nodes_on_a_management_network(make_cluster):
    """No address tells which server is on a node. The replica on r has no svipd."""
    c = make_cluster(kind=Secured, start=False, extra=["r"], settings={"nodes": '{ "fd77::11", "fd77::12", "fd77::13" }'})
    c.start()
    c.start_redis("r")
    c.wait_holder("h1")
    eventually(lambda: "connected_slaves:3" in c.call("h1", 6379, "INFO"), "r replicates h1")
    eventually(lambda: c.svipctl("h1", "config", "diff").returncode == 0, "the nodes know each other")
    for name in c.nodes:
        assert "user default" not in c.server_file(name, 6379).read_text(), "saved before its own node has checked the files"
        c.step(name, NEW)
    c.kill_redis("r")
    c.start_redis("r")
    assert hash_password(NEW) in eventually(lambda: c.list_hashes("r", 6379), "r is back")

    c.end("h3", "svipd")
    c.end("h3", "sentinel")
    args = "--sentinel", "--absent-ok", "10.77.0.13"
    assert "--absent-ok with that node's address" in c.step("h1", OTHER, *args, status=1)["message"]
    c.change(OTHER, [SENTINEL_PORT], *args, "--absent-ok", "fd77::13", nodes=["h1", "h2"])


# ---- mistakes ----

def test_finish_waits_for_every_running_svipd_and_names_a_forgotten_client(make_cluster):
    c = make_cluster(kind=Secured)
    old = c.passwords[6379]
    forgotten = Client(c, c.all_vips()[0], 6379, lambda: old, keeps=True)
    link = c.password_file("h3", 6379)
    link.rename(link.with_name("target"))
    link.symlink_to("target")
    assert "does not use that password" in c.step("h1", NEW, "--finish", status=1)["message"]
    for name, typed in ("h1", NEW), ("h2", "a-mistyped-one"), ("h3", NEW):
        c.step(name, typed)
    assert "svipd on 10.77.0.12 uses another" in c.step("h1", NEW, "--finish", status=1)["message"]
    c.password_file("h2", 6379).write_text(NEW + "\n")  # but its svipd has not loaded that
    assert "svipd on 10.77.0.12 uses another" in c.step("h1", NEW, "--finish", status=1)["message"]
    c.step("h2", NEW)
    c.end("h3", "svipd")
    assert "svipd on 10.77.0.13" in c.step("h1", NEW, "--finish", status=1)["message"]
    c.start_svipd("h3")
    c.wait_peers()
    assert not forgotten.rejections
    result = c.step("h1", NEW, "--finish", status=3)
    assert result["rejected"] == ["10.77.0.99"] and "type the old one" in result["next"]
    for name in c.nodes:
        c.step(name, old)
    forgotten.wait_served()
    forgotten.kill()
    c.change(NEW, [6379])
    assert link.is_symlink() and link.read_text() == NEW + "\n"
    c.assert_only_new()


def test_a_first_password_reports_a_client_without_a_login(make_cluster):
    c = make_cluster(kind=Secured, files={})
    forgotten = Client(c, c.all_vips()[0], 6379, lambda: None, keeps=True)
    c.password_file("h1", 6379).write_text("somebody's\n")
    assert "exists already" in c.step("h1", NEW, status=1)["message"]
    c.password_file("h1", 6379).write_text(NEW + "\n")  # root's, and readable by all
    assert "with the user name default" in [c.step(name, NEW) for name in c.nodes][-1]["next"]
    result = c.step("h1", NEW, "--finish", status=3)
    assert result["anonymous"] > 0
    c.passwords[6379] = NEW
    for name in c.nodes:
        c.call(name, 6379, *re.search("ACL SETUSER.*", result["next"])[0].split())
    forgotten.wait_served()
    forgotten.kill()
    c.step("h1", NEW, "--finish")
    c.assert_only_new()


def describe_passwords(c):
    files = [c.password_file(n, port) for n in c.nodes for port in c.files] + [c.hosts[n].dir / "svipd.conf" for n in c.nodes]
    return [path.read_text() for path in files], [c.list_hashes(*server) for server in c.list_servers() if c.running(server[0], "sentinel")]


def test_what_is_not_supported_is_refused_before_any_change(make_cluster):
    c = make_cluster(kind=Secured, extra=["w"], sentinels=["h1", "h2", "h3", "w"], down_after=60000)
    redis_conf, sentinel_conf, included = c.server_file("h2", 6379), c.server_file("h2", SENTINEL_PORT), c.dir / "included.conf"

    def refused(*words, new=NEW, args=()):
        def describe():
            return describe_passwords(c), redis_conf.read_text()
        before = describe()
        done = c.run_password("h2", new, "--yes", *args)
        print(done.stderr)
        assert done.returncode == 1 and all(word in done.stderr for word in (*words, "was changed")), done
        assert describe()[0] == before[0] and ("No password" in done.stderr or describe() == before)

    @contextlib.contextmanager
    def edited(path, lines, include=""):
        text = path.read_text()
        included.write_text(include + "\n")
        append(path, lines + "\n")
        yield
        path.write_text(text)

    @contextlib.contextmanager
    def told(name, port, words, value, usual):
        c.call(name, port, *words.split(), value)
        yield
        c.call(name, port, *words.split(), usual)

    @contextlib.contextmanager
    def restarted(name, lines="", before=()):
        def restart(before):
            c.kill_redis(name)
            c.start_redis(name, before=before)
            eventually(lambda: c.call(name, 6379, "INFO"), "Redis is back")
        with edited(c.server_file(name, 6379), lines):
            restart(before)
            yield
        restart(())

    @contextlib.contextmanager
    def read_only(name, key, directory):
        def remount(mode):
            run(None, "nsenter", "-m", "-t", str(c.hosts[name].procs[key].pid), "sh", "-ec",
                f"mount --bind {directory} {directory}; mount -o remount,bind,{mode} {directory}")
        remount("ro")
        yield
        remount("rw")

    for new in "a b", 'a"b', "it's", "a\\b", "a\tb", "\u00e4", "a\0b":
        refused("choose another one", TABLE, new=new)
    refused("is empty", new="")
    refused("512 characters", TABLE, new="x" * 513)
    assert "hunter2" not in flat(c.run_password("h2", NEW, "hunter2"))
    for key in "redis-user", "sentinel-user":
        with edited(c.hosts["h2"].dir / "svipd.conf", f'{key} = "svipd"'):
            refused(key, TABLE)
    with told("h3", 6379, "CONFIG SET masteruser", "replicator", ""):
        refused("10.77.0.13:6379", "masteruser", TABLE)
    with told("w", SENTINEL_PORT, "SENTINEL CONFIG SET sentinel-user", "peer", "default"):
        refused("10.77.0.14:26379", "sentinel-user", TABLE, args=["--sentinel"])
    with told("h2", SENTINEL_PORT, "SENTINEL SET mymaster auth-user", "watcher", "default"):
        refused("auth-user", TABLE)
    with told("h3", 6379, "ACL SETUSER default", "-client", "+@all"):
        refused("denies CLIENT KILL", TABLE)
    for line in "masterauth old-redis", "requirepass old-redis", "user default on >old-redis ~* &* +@all":
        with edited(redis_conf, f"include {included}", line):
            refused(" ".join(line.split()[:-5]) or line.split()[0], "restart", TABLE)
    with edited(sentinel_conf, f"include {included}", "sentinel auth-pass mymaster old-redis"):
        refused("sentinel auth-pass", TABLE)
    with edited(redis_conf, "include /nonexistent/redis.conf"):
        refused("/nonexistent/redis.conf", TABLE)
    with restarted("h3", 'rename-command CONFIG ""'):
        refused("may be renamed", TABLE)
    redis_conf.write_text(redis_conf.read_text().replace("masterauth", "#masterauth"))
    with restarted("h2", before=["sh", "-c", 'exec "$@" --masterauth old-redis', "sh"]):
        refused("command line", TABLE)
    redis_conf.write_text(redis_conf.read_text().replace("#masterauth", "masterauth"))
    with read_only("h2", "redis-6379", redis_conf.parent):
        refused("cannot save", "10.77.0.12:6379", TABLE)
    with read_only("h2", "sentinel", sentinel_conf.parent):
        refused("cannot save", "10.77.0.12:26379", TABLE)
    shutil.chown(c.password_file("h2", 6379), "root", "root")
    refused("cannot read")
    shutil.chown(c.password_file("h2", 6379), "root", "nogroup")
    refused("cannot be absent", args=["--absent-ok", "10.77.0.11"])
    c.end("w", "sentinel")
    refused("10.77.0.14:26379 does not answer")
    refused("is not at a node's address", TABLE, args=["--sentinel", "--absent-ok", "10.77.0.14"])
    c.step("h2", NEW, "--dry-run", "--absent-ok", "10.77.0.14", status=3)
    c.end("h3", "sentinel")
    refused("needs a majority", args=["--absent-ok", "10.77.0.14", "--absent-ok", "10.77.0.13"])


# ---- kills ----

def read_saved_hashes(c, name, port):
    """The passwords that a server would accept after a restart. None stands for all."""
    text = c.server_file(name, port).read_text()
    if user := re.search("^user default .*", text, re.M):
        return None if " nopass" in user[0] else re.findall(r"#(\w{64})", user[0])
    return [hash_password(password) for password in re.findall(r"^requirepass (\S+)", text, re.M)] or None


def assert_all_logins_work(c, port, saved_on):
    """Whatever a server or a svipd would log in with, now or after a restart, is accepted, now and after a restart."""
    of_sentinel = port == SENTINEL_PORT
    setting = "sentinel sentinel-pass" if of_sentinel else "masterauth|primaryauth|sentinel auth-pass mymaster"
    used = {c.password_file(n, port).read_text().strip() for n in c.nodes if c.password_file(n, port).exists()}
    for name in c.nodes:
        used.add(c.call(name, port, *["SENTINEL"] * of_sentinel, "CONFIG", "GET", "sentinel-pass" if of_sentinel else "masterauth")[1])
        texts = c.server_file(name, 6379).read_text() + c.server_file(name, SENTINEL_PORT).read_text()
        logins = set(re.findall(rf'^(?:{setting}) "?([^"\n]+)', texts, re.M))
        used |= logins
        if port in c.files:
            assert logins or of_sentinel
        else:  # a server without a password accepts a login only with the user's name
            assert len(re.findall(r"^(?:masteruser|primaryuser|sentinel (?:auth|sentinel)-user) .*default", texts, re.M)) >= len(logins)
    hashes = {hash_password(password) for password in used if password}
    for name in c.nodes:
        assert hashes <= set(c.list_hashes(name, port) or hashes), (name, used)
        assert name not in saved_on or hashes <= set(read_saved_hashes(c, name, port) or hashes), (name, used)


@no_asan
@pytest.mark.parametrize("port, files", [(6379, None), (SENTINEL_PORT, None), (6379, {})], ids=["redis", "sentinel", "first"])
def test_a_kill_at_any_point_locks_nobody_out(make_cluster, tmp_path, port, files):
    c = make_cluster(kind=Secured, files=files)
    clients, library = start_clients(c, c.passwords), build(tmp_path / "killatwrite.so")
    args = ["--yes"] + ["--sentinel"] * (port == SENTINEL_PORT)

    def kill_at_each_change(*more):
        for n in range(1, 200):
            done = c.run_password("h2", NEW, *args, *more, before=f"LD_PRELOAD={library} KILL_AT={n}")
            if done.returncode != -signal.SIGKILL:
                assert done.returncode == 0 and n > 10, done
                print(f"{n - 1} kills")
                return
            assert_all_logins_work(c, port, c.nodes if more or port == SENTINEL_PORT else ["h2"])
            yield
    for _ in kill_at_each_change():
        pass
    for name in "h1", "h3":
        c.step(name, NEW, *args)
    c.passwords[port] = NEW
    assert_never_rejected(clients)
    is_proven = False
    for _ in kill_at_each_change("--finish"):
        if not is_proven and any(c.list_hashes(name, port) == [hash_password(NEW)] for name in c.nodes):
            assert any(c.list_hashes(name, port) != [hash_password(NEW)] for name in c.nodes)
            c.restart_all()
            c.crash_master()
            is_proven = True
    assert is_proven
    c.assert_only_new()
    assert_never_rejected(clients)


@no_asan
def test_a_run_that_is_disturbed_does_not_report_success(make_cluster, tmp_path):
    c = make_cluster(kind=Secured)
    library, old = build(tmp_path / "killatwrite.so"), c.passwords[6379]

    def disturb(change, name, *words):
        command = c.format_password("h2", "--yes", before=f"LD_PRELOAD={library} ONLY_STOP=1 KILL_AT={change}")
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            try:
                process.stdin.write(NEW + "\n")
                process.stdin.close()
                eventually(lambda: "State:\tT" in Path(f"/proc/{process.pid}/status").read_text(), "the run has stopped")
                had_new = hash_password(NEW) in c.list_hashes("h3", 6379)
                c.call(name, 6379, *words)
            finally:
                process.send_signal(signal.SIGCONT)
            return had_new, process.stderr.read(), process.wait(60)

    # Sentinel does this when it changes a role.
    lost = disturb(1, "h2", "CLIENT", "KILL", "TYPE", "normal")
    # A --finish on another node does this.
    removed = disturb(9, "h3", "ACL", "SETUSER", "default", "resetpass", f">{old}")
    assert [(had_new, "run the same command again" in said, status) for had_new, said, status in (lost, removed)] == [
        (False, True, 1), (True, True, 1)], (lost, removed)
    assert c.password_file("h2", 6379).read_text() == old + "\n"
    c.step("h2", NEW)


# ---- stale passwords ----

def test_a_stale_masterauth_is_a_warning_and_not_ready_but_two_passwords_are_fine(make_cluster):
    c = make_cluster(kind=Secured)

    def warned():
        return [name for name in c.nodes if "masterauth" in c.svipctl(name, "health").stdout]
    for name in c.nodes:
        c.step(name, NEW)
    c.call("h2", 6379, "CONFIG", "SET", "masterauth", NEW)
    c.wait_all_ready()
    for name, who in ("h1", "the master 10.77.0.11"), ("h3", "the replica 10.77.0.13"):
        c.call(name, 6379, "CONFIG", "SET", "masterauth", "revoked")
        eventually(lambda: warned() == c.nodes, warned, patience=45, every=0.5)
        for node in c.nodes:
            done = c.svipctl(node, "wait-ready", "2")
            assert done.returncode == 1 and who in flat(done)
        c.call(name, 6379, "CONFIG", "SET", "masterauth", NEW)
        eventually(lambda: not warned(), warned, patience=45, every=0.5)
        c.wait_all_ready()
    assert not any(c.call(name, 6379, "ACL", "LOG") for name in c.nodes)


def test_check_names_an_edit_of_requirepass_that_has_no_effect(make_cluster):
    c = make_cluster(kind=Secured)

    def rows():
        answer = json.loads(c.svipctl("h2", "-j", "check", timeout=30).stdout)
        return [row for row in answer["checks"] if row["name"] == "requirepass"]

    def edit(port):
        path = c.server_file("h2", port)
        path.write_text(re.sub("(?m)^requirepass .*", f'requirepass "{NEW}"', path.read_text()))
    conf, users = c.server_file("h2", 6379), c.dir / "users.acl"
    usual, old = conf.read_text(), c.passwords[6379]
    for rules, is_named in (("on nopass", True), (f"on >{old} >another", False), (f"on #{hash_password(old)}", False),
                            (f"on >{old} resetpass >another", True), ("off", False)):
        users.write_text(f"user default {rules} ~* +@all\n")
        for line in users.read_text(), f"aclfile {users}\n":
            conf.write_text(usual + line)
            assert bool(rows()) == is_named, (rules, line)
    conf.write_text(usual)
    c.call("h2", 6379, "CONFIG", "REWRITE")
    assert not rows()
    edit(6379)
    c.kill_redis("h2")
    c.start_redis("h2")
    row, = eventually(rows, "check names requirepass")
    assert row["verdict"] == "degraded" and "svipctl password" in row["remedy"] and NEW not in str(row)
    with c.redis("h2") as link, pytest.raises(RespError, match="WRONGPASS"):
        link.call("AUTH", NEW)
    c.change(NEW, [6379])  # requirepass has that value already
    c.assert_only_new()
    assert not rows()
    edit(SENTINEL_PORT)
    assert "svipctl password --sentinel" in rows()[0]["remedy"]
    c.change(OTHER, [SENTINEL_PORT], "--sentinel")
    assert not rows()
