# SPDX-License-Identifier: BSD-2-Clause
"""track-script: its verdict, what people are told of it, and where the master goes."""

import os
import subprocess

import netns
import pytest
from cluster import REPO, Instance
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

# It counts its runs, and does what the file "track" of its host says.
SCRIPT = """#!/bin/sh
dir=$(readlink "$1/$(readlink /proc/self/ns/net | tr -cd 0-9)")
echo "$#" >>"$dir/runs"
. "$dir/track"
"""


@pytest.fixture
def tracked(make_cluster):
    def make(settings=None, **options):
        c = make_cluster(start=False, settings={"track-interval": '"200ms"', **(settings or {})}, **options)
        script = c.dir / "uplink"
        script.write_text(SCRIPT)
        script.chmod(0o755)
        c.settings["track-script"] = f'"{script} {c.dir}"'
        for name in c.nodes:
            (c.dir / str(os.stat(f"/run/netns/{c.hosts[name].ns}").st_ino)).symlink_to(c.hosts[name].dir)
            behave(c, name, "echo fine")
        c.start()
        c.wait_holder("h1")
        c.wait_peers()
        wait_track(c, h1="ok", h2="ok", h3="ok")
        return c
    return make


def behave(c, name, commands):
    new = c.hosts[name].dir / "track.new"
    new.write_text(commands + "\n")
    new.chmod(0o644)
    new.rename(c.hosts[name].dir / "track")


def runs(c, name):
    return (c.hosts[name].dir / "runs").read_text().split()


def wait_runs(c, name, n):
    enough = len(runs(c, name)) + n
    eventually(lambda: len(runs(c, name)) >= enough, f"{n} more runs on {name}", patience=60)


def wait_track(c, **verdicts):
    eventually(lambda: all(c.instance(name).get("track") == v for name, v in verdicts.items()),
               lambda: f"verdicts are {verdicts}\n{c.describe()}", patience=40)


def cause(c, name):
    return next(found for found in c.status(name)["causes"] if found["cause"] == "track-script")


@pytest.mark.quick
def test_a_failing_script_is_reported_and_never_releases_the_vip(tracked):
    c = tracked(instances=[Instance(), Instance("other", 6380, ("10.77.0.51",))], settings={"track-timeout": '"1s"'})
    assert set(runs(c, "h1")) == {"1"}, "svipd appends no arguments"
    behave(c, "h1", "echo looking; echo no uplink; exit 1")
    behave(c, "h2", "sleep 60")
    wait_track(c, h1="failing", h2="failing")
    assert "uplink" in c.svipctl("h1", "health").stdout and "no uplink" in c.svipctl("h1", "status", "mymaster").stdout
    assert cause(c, "h1")["severity"] == "critical" and cause(c, "h1")["text"].endswith(": no uplink")
    assert cause(c, "h2")["severity"] == "warning" and "timed out" in cause(c, "h2")["text"]
    assert 'svipd_vip_track_failing{vip="other"} 1' in c.svipctl("h1", "metrics").stdout
    assert c.hosts["h1"].log().count("failing: no uplink") == 1, "both instances share the runs"

    behave(c, "h1", "true")
    wait_track(c, h1="ok")
    del c.settings["track-script"]
    c.write_config("h2")
    assert c.svipctl("h2", "reload").returncode == 0
    wait_track(c, h2=None)
    assert c.holders() == {"h1"} and "master -> " not in c.hosts["h1"].log()


def test_the_master_moves_only_to_a_node_whose_script_passes(tracked):
    c = tracked(settings={"auto-failover": "on"}, lease=2.0, down_after=30000)
    c.wait_sentinels()
    with c.redis("h2") as r:
        r.call("CONFIG", "SET", "replica-priority", 50)  # Sentinel would choose h2
    for name in c.nodes:
        behave(c, name, "false")
    wait_track(c, h1="failing", h2="failing", h3="failing")
    wait_runs(c, "h1", 20)
    assert c.holders() == {"h1"} and c.epoch() == 0
    behave(c, "h3", "true")
    c.wait_holder("h3", patience=60)
    assert c.epoch() == 1


def test_the_gateway_example_follows_the_default_route(make_cluster):
    c = make_cluster(start=False, probe=False)
    ns = c.hosts["h1"].ns

    def check(*args):
        done = subprocess.run(["ip", "netns", "exec", ns, "sh", str(REPO / "etc/track-gateway"), *args], text=True,
                              capture_output=True)
        return done.returncode, done.stdout.strip()

    for family, here, absent in (((), c.hosts["h2"].ip4, "10.77.0.250"), (("-6",), c.hosts["h2"].ip6, "fd77::250")):
        assert check(*family) == (1, "no default route")
        netns.run(ns, "ip", *family, "route", "add", "default", "via", here)
        eventually(lambda: check(*family)[0] == 0, "the gateway answers")
        netns.run(ns, "ip", *family, "route", "replace", "default", "via", absent)
        assert check(*family) in ((1, f"no answer from gateway {absent}"), (0, "default route on eth0; cannot run ping"))
        assert check(*family, "-r") == (0, "default route on eth0")
