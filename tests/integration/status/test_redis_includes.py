# SPDX-License-Identifier: BSD-2-Clause
"""The warnings of includes and modules that keep Redis from starting in the right role after a failover."""

import json
import subprocess

import pytest
from cluster import SENTINEL_PORT, Instance, program, server
from netns import eventually
from preload import build


def generate(c, host):
    argv = ["ip", "netns", "exec", c.hosts[host].ns, program("svipctl"), "config", "generate", "--sentinel", "10.77.0.11:26379"]
    return subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=True)


def rows(c, host, name="redis-include"):
    answer = json.loads(c.svipctl(host, "-j", "check", timeout=30).stdout)
    return answer["verdict"], [row for row in answer["checks"] if row["name"] == name]


@pytest.mark.ci
def test_an_included_user_is_warned_of_only_if_this_server_would_refuse_to_start(make_cluster, tmp_path):
    users = tmp_path / "users.conf"
    users.write_text("user app on >secret ~* &* +@all\n")
    c = make_cluster(redis=f"include {users}\n")
    c.wait_sentinels()
    warned = [bool(rows(c, "h3")[1]), "defines a user" in generate(c, "h3").stderr]
    with c.redis("h3") as redis:
        redis.call("CONFIG", "REWRITE")
    c.kill_redis("h3")
    argv = ["ip", "netns", "exec", c.hosts["h3"].ns, server("server"), f"{c.hosts['h3'].dir}/redis-6379.d/redis.conf", "--port", "0"]
    # A Redis that accepts the file exits too, because it has nowhere to listen.
    ended = subprocess.run([*argv, "--logfile", ""], capture_output=True, text=True, timeout=30)
    refused = "Duplicate user found" in ended.stderr
    assert refused or "Configured to not listen anywhere" in ended.stdout, ended
    assert warned == [refused, refused]


@pytest.mark.ci
@pytest.mark.redis7
def test_generate_and_check_warn_of_an_included_user_until_the_runbook_is_followed(make_cluster, tmp_path):
    users = tmp_path / "users.conf"
    users.write_text("# the application\nuser app on >secret ~* &* +@all\n")
    c = make_cluster(redis=f"include {users}\n")
    c.wait_sentinels()
    for host in ("h1", "h2"):  # the master and a replica
        warning = f"{c.hosts[host].dir}/redis-6379.d/redis.conf includes {users}, whose line 2 defines a user"
        made = generate(c, host)
        assert made.stderr.count("defines a user") == 1 and warning in made.stderr and 'vip "mymaster"' in made.stdout
        verdict, (row,) = rows(c, host)
        assert verdict == row["verdict"] == "degraded" and warning in row["detail"] and "RUNBOOK.md" in row["remedy"]
    assert generate(c, "client").stderr == ""

    for host in c.nodes:
        with c.redis(host) as redis:
            redis.call("CONFIG", "REWRITE")
    users.unlink()
    (row,) = rows(c, "h3")[1]
    assert row["verdict"] == "ok" and "not checked" in row["detail"] and "not checked" in generate(c, "h3").stderr
    users.write_text("# the application\n")
    assert rows(c, "h3")[1] == [] and generate(c, "h3").stderr == ""
    c.kill_redis("h3")
    c.start_redis("h3")
    c.wait_replicas("h1")
    with c.redis("h3") as redis:
        assert "app" in redis.call("ACL", "USERS")


@pytest.mark.ci
def test_an_included_role_and_an_included_main_file_are_warned_of(make_cluster, tmp_path):
    c = make_cluster(instances=[Instance(), Instance(name="other", port=6380, vips=["10.77.0.51"])])
    c.wait_sentinels()
    first, second = (c.hosts["h3"].dir / f"redis-{port}.d/redis.conf" for port in (6379, 6380))
    assert rows(c, "h3")[1] == [] and generate(c, "h3").stderr == ""
    role, own_lines = tmp_path / "role.conf", second.read_text()
    role.write_text("replicaof 10.77.0.11 6380\n")
    for included, words in ((role, "whose line 1 sets replicaof"), (first, "the main file of another Redis")):
        second.write_text(f"include {included}\n{own_lines}")
        warning = f"{second} includes {included}, {words}"
        verdict, (row,) = rows(c, "h3")
        assert verdict == "degraded" and warning in row["detail"] and warning in generate(c, "h3").stderr


def start_h3(c, *options):
    """Starts h3's Redis, and waits until the Sentinel that `generate` asks has its INFO."""
    c._spawn(c.hosts["h3"], "redis-6379", [server("server"), f"{c.hosts['h3'].dir}/redis-6379.d/redis.conf", *options])
    with eventually(lambda: c.redis("h3"), "Redis starts") as redis:
        await_sentinel(c, redis)


def await_sentinel(c, redis):
    def knows():
        info = redis.call("INFO").splitlines()
        lines = [line for line in info if line.startswith(("run_id:", "module:"))]
        copies = [copy or "" for _, copy in sentinel.call("SENTINEL", "INFO-CACHE", "mymaster")[1]]
        return any(all(line in copy for line in lines) for copy in copies)
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        eventually(knows, "Sentinel has read the new INFO", patience=40, every=0.3)


def module_warnings(c):
    return [bool(rows(c, "h3", "redis-module")[1]), "Redis has modules" in generate(c, "h3").stderr]


@pytest.mark.ci
@pytest.mark.redis7
def test_a_module_from_the_command_line_is_warned_of_until_it_is_moved_into_the_file(make_cluster, tmp_path):
    module = str(build(tmp_path / "empty_module.so"))
    c = make_cluster()
    c.wait_sentinels()
    assert module_warnings(c) == [False, False]
    c.kill_redis("h3")
    start_h3(c, "--loadmodule", module)
    verdict, (row,) = rows(c, "h3", "redis-module")
    assert verdict == row["verdict"] == "degraded" and "redis.conf does not load (1 of 1)" in row["detail"]
    said = generate(c, "h3").stderr
    assert row["detail"] in said and row["remedy"] in said and "move each --loadmodule" in said

    with c.redis("h3") as redis:
        redis.call("CONFIG", "REWRITE")
    argv = ["ip", "netns", "exec", c.hosts["h3"].ns, server("server"), f"{c.hosts['h3'].dir}/redis-6379.d/redis.conf"]
    c.kill_redis("h3")
    refused = subprocess.run([*argv, "--loadmodule", module], capture_output=True, text=True, timeout=30)
    assert "Can't load module" in refused.stdout, refused
    start_h3(c)
    with c.redis("h3") as redis:
        assert "module:name=empty," in redis.call("INFO")
    assert module_warnings(c) == [False, False]


@pytest.mark.redis7
def test_a_module_from_module_load_is_not_warned_of(make_cluster, tmp_path):
    c = make_cluster(redis="enable-module-command yes\n")
    c.wait_sentinels()
    with c.redis("h3") as redis:
        redis.call("MODULE", "LOAD", str(build(tmp_path / "empty_module.so")))
        await_sentinel(c, redis)
    assert module_warnings(c) == [False, False]
