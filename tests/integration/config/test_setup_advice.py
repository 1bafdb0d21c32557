# SPDX-License-Identifier: BSD-2-Clause
"""Situations out of which svipctl setup must help: each test follows the advice that it prints."""

import os
import re
import shlex
import signal

import pytest
from cluster import SENTINEL_PORT, program
from netns import eventually
from setups import UID, Setup, list_settings, set_user, start_servers

pytestmark = [pytest.mark.ci, pytest.mark.root]
GONE, OTHER_USER = "10.77.0.5", UID + 1
RESET = 'follow "Reset the Sentinels" in OPERATE.md'
ALL_NODES = 'nodes = { "10.77.0.11", "10.77.0.12", "10.77.0.13" }'


def run_until_done(setup, *args):
    """setup refuses while Sentinel is still discovering the hosts."""
    eventually(lambda: setup.c.redis("h1", SENTINEL_PORT), "Sentinel listens").close()

    def run():
        done = setup.run(*args)
        assert done.returncode == 0 or "may not know" in done.stderr, done
        return done if done.returncode == 0 else None
    return eventually(run, "Sentinel has explored the master", patience=60, every=0.5)


def wait_for_all_hosts(c):
    eventually(lambda: (view := c.sentinel_view("h1"))["replicas"] == 2 and view["sentinels"] == 3,
               c.views, patience=60)


def test_a_host_that_is_gone_delays_no_other_and_can_be_forgotten(make_cluster):
    c = make_cluster(start=False, probe=False, down_after=5000,
                     sentinel=f"sentinel known-replica mymaster {GONE} 6379\n")
    for name in c.nodes:
        c.start_redis(name)
    c.wait_replicas("h1")
    for name in c.nodes:
        c.start_sentinel(name)
    eventually(lambda: f"+sdown slave {GONE}" in c.hosts["h1"].log("sentinel"),
               "Sentinel takes that host for down", patience=60)
    setup = Setup(c)
    done = run_until_done(setup)
    assert re.search(f"{GONE}: Sentinel can't reach .*{RESET}.*begin anew", done.stderr), done
    copied = setup.paste_copy_step(done)
    assert copied.returncode == 255 and f"ssh {GONE} " in done.stdout
    assert all((setup.locate_copy(c.address(name)) / "key").exists() for name in ("h2", "h3"))
    assert RESET in setup.run("--vip", GONE, "--dir", c.dir / "elsewhere").stderr

    with c.redis("h1", SENTINEL_PORT) as sentinel:
        sentinel.call("SENTINEL", "RESET", "*")
    wait_for_all_hosts(c)
    setup.paste_advice(done)
    conf = setup.assert_accepted(run_until_done(setup, "--vip", GONE))["svipd.conf"]
    assert ALL_NODES in list_settings(conf)


def test_too_few_sentinels_for_the_quorum_get_a_warning_to_wait_and_begin_anew(make_cluster):
    c = make_cluster(start=False, probe=False, down_after=30000)
    c.start_redis("h1")
    conf = c.hosts["h1"].dir / "sentinel.d/sentinel.conf"
    conf.parent.mkdir()
    conf.write_text(f"protected-mode no\ndir {conf.parent}\n"
                    f"sentinel monitor mymaster {c.address('h1')} 6379 2\n")
    c.start_sentinel("h1")
    setup = Setup(c)
    done = run_until_done(setup)
    assert re.search("needs 2 Sentinels, but only 1 .*wait 30 s, and begin anew", done.stderr), done

    for name in "h2", "h3":
        c.start_redis(name)
        c.start_sentinel(name)
    wait_for_all_hosts(c)
    first = setup.read_files()
    setup.paste_advice(done)
    assert {path.name: path.read_text() for path in setup.dir.glob("old-*/*")} == first
    done = run_until_done(setup)
    assert "quorum" not in done.stderr
    assert ALL_NODES in list_settings(setup.assert_accepted(done)["svipd.conf"])


def test_too_many_sentinels_get_the_limit_and_a_way_out(make_cluster):
    extra = [f"s{n}" for n in range(13)]
    c, setup = start_servers(make_cluster, extra=extra, sentinels=["h1", "h2", "h3", *extra])
    refused = setup.run()
    setup.assert_refused(refused, "at most 15 Sentinels")
    assert re.search(f"Stop the others.*SENTINEL SET NAME quorum 2.*{RESET}", refused.stderr)
    for name in extra:
        c.end(name, "sentinel", signal.SIGTERM)
    for name in c.nodes:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "SET", "mymaster", "quorum", 2)
            sentinel.call("SENTINEL", "RESET", "*")
    c.sentinels = c.nodes
    c.wait_sentinels()  # Sentinel lists a replica a moment before it connects to that replica.
    done = run_until_done(setup)
    assert done.stderr == "" and ALL_NODES in list_settings(setup.assert_accepted(done)["svipd.conf"])


def test_too_many_nodes_get_the_limit_and_a_way_out(make_cluster):
    c, setup = start_servers(make_cluster, hosts=17, sentinels=["h1", "h2", "h3"])
    refused = setup.run()
    setup.assert_refused(refused, "at most 16 nodes")
    assert "replica-priority 0" in refused.stderr
    with c.redis("h17") as replica:
        replica.call("CONFIG", "SET", "replica-priority", 0)
    done = eventually(lambda: (done := setup.run()).returncode == 0 and done,
                      "Sentinel has read the new priority", patience=60, every=1)
    nodes, = (line for line in list_settings(setup.assert_accepted(done)["svipd.conf"])
              if line.startswith("nodes "))
    assert re.findall('"(.*?)"', nodes) == [c.address(name) for name in c.nodes[:16]]


def test_the_steps_warn_of_the_masters_own_address_before_svipd_starts(make_cluster):
    _, setup = start_servers(make_cluster)
    _, _, start, _, handover = setup.run().stdout.partition("one at a time.\n\n")[2].split("\n\n")
    assert re.search("own address then refuses writes.*\nsvipd -f", start, re.S)
    assert re.search("point all applications at the VIP.*svipctl handover", handover, re.S)


def test_beginning_anew_is_offered_until_svipd_has_run_and_moves_no_file_that_is_still_needed(make_cluster):
    c, setup = start_servers(make_cluster, hosts=1)
    set_user(c, 6379, "default", ">r3dis")
    set_user(c, SENTINEL_PORT, "default", ">s3ntinel")
    setup.dir.mkdir(parents=True)
    (setup.dir / "redis.password").write_text("r3dis\n")
    args = ("--redis-password-file", setup.dir / "redis.password",
            "--sentinel-password-file", c.write_key("s3ntinel", name="given"))
    assert setup.run(*args).returncode == 0
    (setup.dir / "svipd.conf.history").touch()
    refused = setup.run(*args)
    line, = refused.stderr.splitlines()  # svipd has run, so there are no steps.
    assert refused.returncode == 1 and '"Add a master" in OPERATE.md' in line
    (setup.dir / "svipd.conf.history").unlink()
    for name in "svipd.conf.replaced", "svipd.conf.priorities", "host.crt":
        (setup.dir / name).touch()
    refused = setup.run(*args)
    assert refused.returncode == 1
    assert setup.run_script(refused.stderr.partition("\n")[2]).returncode == 0
    assert set(setup.read_files()) == {"redis.password", "svipd.conf.priorities", "host.crt"}
    assert setup.run(*args).returncode == 0


@pytest.mark.parametrize("directory", ["svipd", "it's #1 & more"])
@pytest.mark.parametrize("kind", ["root's", "another user's", "link"])
def test_the_commands_for_a_kept_password_repair_it_on_all_hosts(make_cluster, directory, kind):
    c, setup = start_servers(make_cluster)
    set_user(c, 6379, "default", ">r3dis")
    setup.dir = setup.dir.with_name(directory)
    setup.dir.mkdir(parents=True)
    os.chown(setup.dir, UID, UID)
    kept = original = setup.dir / "redis.password"
    if kind == "link":
        original = c.dir / "of-redis"
        kept.symlink_to(original)
    original.write_text("r3dis\n")
    original.chmod(0o644)
    if kind == "another user's":
        os.chown(original, OTHER_USER, OTHER_USER)
    before = original.stat()
    done = setup.run("--redis-password-file", kept)
    assert done.returncode == 0 and setup.check_as_service().returncode == 1
    setup.paste_advice(done)
    assert (checked := setup.check_as_service()).returncode == 0, checked
    if kind != "root's":
        assert (original.stat().st_mode, original.stat().st_uid) == (before.st_mode, before.st_uid)
    assert setup.paste_copy_step(done).returncode == 0
    named, = re.findall('password-file = ".*/(.*)"', setup.read_files()["svipd.conf"])
    assert (setup.locate_copy("10.77.0.12") / named).read_text() == "r3dis\n"


def test_the_port_of_redis_is_recognised_whatever_the_login(make_cluster):
    c, setup = start_servers(make_cluster, hosts=1)
    setup.sentinel = "10.77.0.11:6379"
    logins = [(), ("--sentinel-password-file", c.write_key("r3dis", name="of-redis")),
              ("--sentinel-password-file", c.write_key("s3ntinel", name="of-sentinel")),
              ("--sentinel-user", "svipd")]
    generate = program("svipctl"), "config", "generate", "--sentinel", setup.sentinel
    for rule in "nopass", ">r3dis":
        set_user(c, 6379, "default", rule)
        for login in logins:
            for done in setup.run(*login), setup.run_script(shlex.join(map(str, generate + login))):
                setup.assert_refused(done, "10.77.0.11:6379: this server is not a Sentinel")
