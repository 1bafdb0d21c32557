# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl tune` on real servers. test_tune_aof.py has the append-only file, and test_tune_units.py
the hosts with systemd."""

import json
import re
import shutil
import socket
import subprocess

import certificates
import netns
import pytest
from cluster import REDIS_LINES, SENTINEL_PORT, Instance, server, server_version
from hostnames import by_names
from netns import eventually
from resp import Resp, pairs
from tuning import (answer_prompt, append, call, conf, format_tune, get, isolate, list_changed, list_left,
                    own_etc, restart, run_tune, start_servers, tune)

pytestmark = [pytest.mark.ci, pytest.mark.root]

VIP = "10.77.0.50"
MIN_REPLICAS = "min-replicas-to-write"
TUNED = {MIN_REPLICAS: "1", "repl-diskless-sync": "yes",
         "repl-diskless-sync-delay": "5", "crash-memcheck-enabled": "no"}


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
    assert not any(own_etc(c, "h1").iterdir()), "nothing keeps updates from Redis"
    assert all(id in call(c, name, "INFO", "server") for id, name in zip(run_ids, c.nodes))
    assert c.holders() == {"h1"} and c.epoch() == 0
    restart(c, "h3")
    assert get(c, "h3", "appendonly", *TUNED) == {"appendonly": "no", **TUNED}


@pytest.mark.quick
def test_nothing_changes_without_consent(make_cluster):
    c = start_servers(make_cluster)
    narrow_bind(c, "h2")
    before = snapshot(c, "h2")
    plan = run_tune(c, "h2", "--dry-run", "--yes")
    assert plan.returncode == 3 and f"{MIN_REPLICAS}: 0 -> 1\n      Otherwise a master" in plan.stdout
    assert max(map(len, plan.stdout.splitlines())) <= 80, plan.stdout
    unasked = run_tune(c, "h2")
    assert unasked.returncode == 3 and "add --yes" in unasked.stdout
    assert run_tune(c, "h2", "-j").returncode == 2
    for answer in "", "n", "yesterday":
        assert answer_prompt(c, "h2", lambda: answer)[0] == 3
    assert snapshot(c, "h2") == before
    assert answer_prompt(c, "h2", lambda: "y")[0] == 0 and get(c, "h2", *TUNED) == TUNED


@pytest.mark.quick
def test_a_change_that_was_not_shown_is_not_made(make_cluster):
    c = start_servers(make_cluster, hosts=1, redis="crash-memcheck-enabled no\n")

    def spoil_setting():
        call(c, "h1", "CONFIG", "SET", "crash-memcheck-enabled", "yes")
        return "y"
    status, shown = answer_prompt(c, "h1", spoil_setting)
    assert status == 3 and "was not in the plan" in " ".join(shown.split()), shown
    assert get(c, "h1", "crash-memcheck-enabled", "repl-diskless-sync-delay") == {
        "crash-memcheck-enabled": "yes", "repl-diskless-sync-delay": "5"}


@pytest.mark.quick
def test_no_timeout_is_changed_during_a_failover(make_cluster):
    """The replica may not be promoted, so the failover lasts for its whole timeout."""
    c = start_servers(make_cluster, hosts=2, failover_timeout=3_600_000)
    call(c, "h2", "ACL", "SETUSER", "default", "-slaveof", "-replicaof")
    c.sentinel_failover(via="h1")
    assert list_left(tune(c, "h2"))["failover-timeout"] == "a failover is in progress"
    master = pairs(call(c, "h2", "SENTINEL", "MASTER", "mymaster", port=SENTINEL_PORT))
    assert master["failover-timeout"] == "3600000"


def test_no_replica_is_required_if_that_could_refuse_writes(make_cluster):
    c = start_servers(make_cluster)

    def lose_replica(name, remaining):
        c.kill_redis(name)
        eventually(lambda: len(call(c, "h1", "ROLE")[2]) == remaining, "the master notices")
        return "y"
    status, shown = answer_prompt(c, "h2", lambda: lose_replica("h3", 1))
    assert status == 3 and "after a host has failed" in " ".join(shown.split()), shown
    assert get(c, "h2", *TUNED) == {**TUNED, MIN_REPLICAS: "0"}
    assert "after a host has failed" in list_left(tune(c, "h1"))[MIN_REPLICAS]
    lose_replica("h2", 0)
    assert "refuse writes now" in list_left(tune(c, "h1"))[MIN_REPLICAS]
    assert call(c, "h1", "SET", "k", 1) == "OK" and MIN_REPLICAS not in conf(c, "h1").read_text()
    assert "refused" in list_left(tune(c, "h2"))[None]


@pytest.mark.quick
def test_a_cache_gets_no_required_replica_and_no_word_on_persistence(make_cluster):
    c = start_servers(make_cluster)
    for name in "h2", "h3":
        call(c, name, "CONFIG", "SET", "appendonly", "yes")
    done = run_tune(c, "h1", "--yes", "--cache")
    assert done.returncode == 0 and not re.search("append|power|snapshot|min-replicas", done.stdout), done
    assert get(c, "h1", "appendonly", *TUNED) == {**TUNED, "appendonly": "no", MIN_REPLICAS: "0"}
    assert run_tune(c, "h1", "--yes", "--cache", "--append-only").returncode == 2


def test_a_cache_that_saves_its_data_is_told_of_max_data_loss(make_cluster):
    c = start_servers(make_cluster)
    for save, limit, is_told in ("3600 1", None, True), ("", None, False), ("3600 1", "off", False):
        call(c, "h1", "CONFIG", "SET", "save", save)
        c.write_config("h1", c.config(max_data_loss=limit))
        done = run_tune(c, "h1", "--yes", "--cache")
        assert done.returncode == 0 and ("max-data-loss = off" in " ".join(done.stdout.split())) == is_told, done


def test_two_hosts_need_no_replica_and_only_the_own_sentinel_is_changed(make_cluster):
    c = start_servers(make_cluster, hosts=2, extra=["witness"], sentinels=["h1", "h2", "witness"])
    assert tune(c, "h1")["tuned"] and get(c, "h1", MIN_REPLICAS) == {MIN_REPLICAS: "0"}
    timeouts = [pairs(call(c, name, "SENTINEL", "MASTER", "mymaster", port=SENTINEL_PORT))
                ["failover-timeout"] for name in c.sentinels]
    assert timeouts == ["10000", "4000", "4000"]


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
    included.write_text(text := "repl-diskless-sync no\ncrash-memcheck-enabled no\n" + REDIS_LINES)
    append(conf(c, "h2"), f"include {included}\n")
    restart(c, "h2")
    c.wait_replicas("h1")
    result = tune(c, "h2")
    assert list(list_left(result)) == ["repl-diskless-sync-delay"], "the main file has it earlier"
    assert "crash-memcheck-enabled" not in list_changed(result) and included.read_text() == text
    call(c, "h2", "CONFIG", "REWRITE")
    restart(c, "h2")
    assert get(c, "h2", "repl-diskless-sync") == {"repl-diskless-sync": "yes"}


@pytest.mark.quick
def test_a_line_that_the_next_rewrite_would_drop_does_not_count_as_saved(make_cluster):
    """The main file has each setting before the include, and after it."""
    c = start_servers(make_cluster, hosts=1)
    (included := c.dir / "common.conf").write_text(
        wrong := f"crash-memcheck-enabled yes\nappendonly no\nbind {c.address('h1')} 127.0.0.1\n")
    append(conf(c, "h1"), f"{wrong}include {included}\n{wrong}")
    restart(c, "h1")
    overridden = {"crash-memcheck-enabled", "appendonly", "bind"}
    assert set(list_left(tune(c, "h1", "--append-only"))) == overridden
    assert get(c, "h1", "appendonly") == {"appendonly": "no"}

    append(conf(c, "h1"), "crash-memcheck-enabled no\n")
    call(c, "h1", "CONFIG", "SET", "crash-memcheck-enabled", "no")
    assert "crash-memcheck-enabled" in list_left(tune(c, "h1")), "that line is fine only until a rewrite"
    included.write_text(f"crash-memcheck-enabled no\nbind {c.address('h1')} 127.0.0.1 -{VIP}\n")
    assert tune(c, "h1", "--append-only")["tuned"]
    call(c, "h1", "CONFIG", "REWRITE")
    restart(c, "h1")
    assert tune(c, "h1", "--append-only", "--dry-run")["tuned"]


@pytest.mark.quick("redis-6379.d/second.conf")
@pytest.mark.parametrize("place", ["redis-6379.d/second.conf", "redis-6379.d/second/redis.conf", "second/redis.conf"])
def test_a_file_that_another_redis_includes_is_not_changed(make_cluster, place):
    """A running value would reach that file, too, with the next failover."""
    c = start_servers(make_cluster, hosts=1)
    second = c.hosts["h1"].dir / place
    second.parent.mkdir(exist_ok=True)
    (link := c.dir / "link.conf").symlink_to(conf(c, "h1"))
    second.write_text(f'INCLUDE "{link}"\nport 6381\n')
    before = snapshot(c, "h1")[0], conf(c, "h1").read_text()
    result = tune(c, "h1", "--append-only")
    assert all(str(second) in list_left(result)[name] for name in ("appendonly", "crash-memcheck-enabled"))
    assert (snapshot(c, "h1")[0], conf(c, "h1").read_text()) == before and result["templates"] == []
    second.write_text("port 6381\n")
    assert tune(c, "h1", "--append-only")["tuned"]


def test_a_running_redis_is_found_by_the_file_in_its_directory(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    (far := c.dir / "opt/second").mkdir(parents=True)
    (far / "own.conf").write_text(f"include {conf(c, 'h1')}\nport 6381\ndir {far}\n")
    c._spawn(c.hosts["h1"], "second", [server("server"), str(far / "own.conf")])
    eventually(lambda: call(c, "h1", "PING", port=6381), "the second Redis runs")
    assert "own.conf" in list_left(tune(c, "h1"))["crash-memcheck-enabled"]


@pytest.mark.quick
def test_the_printed_lines_keep_a_template_tuned(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    narrow_bind(c, "h1")
    template = conf(c, "h1").read_text()
    planned = tune(c, "h1", "--dry-run")["templates"]
    shown = run_tune(c, "h1", "--yes").stdout
    lines = re.findall(r"(?m)^ {8}(\S.*)", shown.split("template:")[1].split("note ")[0])
    assert f"bind {c.address('h1')} 127.0.0.1 -{VIP}" in lines, shown
    assert tune(c, "h1")["templates"] == planned == [{"where": str(conf(c, "h1")), "lines": lines}]
    conf(c, "h1").write_text(template + "".join(f"{line}\n" for line in lines))
    restart(c, "h1")
    assert tune(c, "h1", "--dry-run")["tuned"]


def test_several_masters_are_tuned_or_only_the_named_one(make_cluster):
    c = start_servers(make_cluster, hosts=1, instances=[Instance(), Instance("second", 6380, ["10.77.0.51"])])

    def list_values(port, master):
        monitor = pairs(call(c, "h1", "SENTINEL", "MASTER", master, port=SENTINEL_PORT))
        return *get(c, "h1", "appendonly", "crash-memcheck-enabled", port=port).values(), monitor["failover-timeout"]
    assert tune(c, "h1", "--append-only", "second")["tuned"]
    assert [list_values(6379, "mymaster"), list_values(6380, "second")] == [("no", "yes", "4000"), ("yes", "no", "10000")]
    assert tune(c, "h1")["tuned"] and list_values(6379, "mymaster") == ("no", "no", "10000")
    done = run_tune(c, "h1", "--yes", "third")
    assert done.returncode == 1 and 'no vip "third"' in done.stderr, done


def test_the_dry_run_leaves_what_would_fail(make_cluster):
    c = start_servers(make_cluster, hosts=1)
    narrow_bind(c, "h1")

    def check_dry_run(setting, words, before=""):
        plan, result = (tune(c, "h1", *option, before=before) for option in (["--dry-run"], []))
        assert (plan["changes"], plan["left"]) == (result["changes"], result["left"])
        assert words in list_left(plan)[setting]
    sysctl = "net.ipv4.ip_nonlocal_bind"
    check_dry_run(sysctl, "Read-only", before="mount -o bind,ro /proc/sys /proc/sys; ")
    netns.run(c.hosts["h1"].ns, "sysctl", "-w", f"{sysctl}=1")
    with netns.inside(c.hosts["h1"].ns):
        proxy = socket.create_server((VIP, 6379))
    with proxy:
        check_dry_run(sysctl, "Read-only", before="mount -o bind,ro /etc /etc; ")
        check_dry_run("bind", "another program listens")
    call(c, "h1", "SENTINEL", "SET", "mymaster", "failover-timeout", 4000, port=SENTINEL_PORT)
    call(c, "h1", "ACL", "SETUSER", "default", "-sentinel", "+sentinel|master", port=SENTINEL_PORT)
    call(c, "h1", "ACL", "SETUSER", "default", "-config", "+config|get")
    check_dry_run("bind", "NOPERM")
    check_dry_run("failover-timeout", "NOPERM")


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


def test_a_host_name_in_bind_counts_as_its_address(make_cluster, monkeypatch, tmp_path):
    c = make_cluster(start=False, probe=False)
    by_names(c, monkeypatch, tmp_path)
    c.start(svipd=False)
    narrow_bind(c, "h2", "h2.example 127.0.0.1")
    assert "h2.example, which has no IPv4 address" in list_left(tune(c, "h2"))["bind"]
    assert tune(c, "h2", before=f"mount --bind {tmp_path}/hosts /etc/hosts; ")["tuned"]
    assert get(c, "h2", "bind") == {"bind": f"h2.example 127.0.0.1 -{VIP}"}
    assert VIP in netns.run(c.hosts["h2"].ns, "ss", "-Hltn")


def test_a_renamed_config_is_explained_once_and_the_sentinel_is_still_tuned(make_cluster):
    c = start_servers(make_cluster, redis="rename-command CONFIG hidden\n")
    result = tune(c, "h2", "--append-only")
    [left] = result["left"]
    assert "CONFIG is renamed" in left["detail"] and "failover-timeout" in list_changed(result)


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
    for option in ["--dry-run"], []:
        assert "Permission denied" in list_left(tune(c, "h1", *option))["crash-memcheck-enabled"]
    assert conf(c, "h1").read_text() == text
    shutil.chown(conf(c, "h1"), "nobody")
    (conf(c, "h1").parent / "appendonlydir").mkdir()
    if server_version() >= (7, 0):
        assert "Permission denied" in list_left(tune(c, "h1", "--append-only", "--dry-run"))["appendonly"]
    assert tune(c, "h1")["tuned"]
    shutil.chown(conf(c, "h1").parent, "root")
    assert "Permission denied" in list_left(tune(c, "h1"))["CONFIG REWRITE"]


def test_a_file_that_is_read_only_for_redis_alone_is_left(make_cluster):
    """A unit's ReadOnlyPaths has this effect."""
    c = start_servers(make_cluster, hosts=1)
    c.kill_redis("h1")
    protect = 'mount -o bind,ro "$0" "$0" && exec "$@"'
    c.start_redis("h1", before=["unshare", "--mount", "sh", "-c", protect, str(conf(c, "h1"))])
    eventually(lambda: call(c, "h1", "PING"), "Redis runs")
    assert "Read-only" in list_left(tune(c, "h1"))["CONFIG REWRITE"]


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
    assert "NOPERM" in list_left(result)[MIN_REPLICAS] and conf(c, "h3").read_text() == text
    assert "failover-timeout" in list_changed(result)
    call(c, "h1", "ACL", "SETUSER", "svipd", "-config")
    result = tune(c, "h1", "--dry-run")
    assert "NOPERM" in list_left(result)["bind"]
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
    result = tune(c, "h2", "--append-only", before="unshare --pid --fork --mount-proc ")
    assert set(list_left(result)) == {None, "appendonly", "bind"}
    assert get(c, "h2", "appendonly", *TUNED) == {**TUNED, "appendonly": "no"}
    assert f"{MIN_REPLICAS} 1" in result["templates"][0]["lines"]
    assert conf(c, "h2").read_text() == text and not any(own_etc(c, "h2").iterdir())
    assert ("replica-ignore-disk-write-errors" in list_changed(result)) == (server_version() >= (7, 0))


def test_a_missing_configuration_is_an_error(make_cluster):
    c = make_cluster(start=False, probe=False, hosts=1)
    done = run_tune(c, "h1", "-j", "--yes", "-f", "/nonexistent/svipd.conf")
    assert done.returncode == 1 and "svipctl setup" in json.loads(done.stdout)["message"], done
