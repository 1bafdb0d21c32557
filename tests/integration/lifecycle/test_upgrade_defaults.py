# SPDX-License-Identifier: BSD-2-Clause
"""Nodes compare the settings that are in effect, also across releases."""

import json

import pytest
from automatic import DEFAULTS, assert_nothing_lost, causes, failovers
from cluster import RELEASES, program
from configs import apply, in_force
from netns import eventually
from restarts import GOES_ON, replace

OLD = RELEASES[-1]
LEASE = 4.0  # longer than a start on a slow machine
NO_LINE = {"auto-failover": None}
FILES = {"no line": NO_LINE, "on": {"auto-failover": "on"},
         "off": {"auto-failover": "off", "max-data-loss": "off"}}


@pytest.fixture
def make_old(make_cluster):
    try:
        program("svipd", OLD)
    except FileNotFoundError as error:
        pytest.skip(str(error))
    return lambda settings, **options: make_cluster(
        **{**DEFAULTS, "lease": LEASE, **options}, release=OLD, settings=settings)


def change_to(c, name, release):
    replace(c, name, release)
    c.wait_peers()


def list_differences(c, name):
    """The keys in which `config diff` there finds another node to differ."""
    nodes = json.loads(c.svipctl(name, "-j", "config", "diff").stdout)["nodes"]
    return {d["key"] for node in nodes for d in node["differences"]}


def wait_same(c):
    for name in c.nodes:
        eventually(lambda: "config-differs" not in causes(c, name), c.describe)
        assert list_differences(c, name) == set()


@pytest.mark.ci
@pytest.mark.parametrize("file", FILES)
def test_nodes_with_the_same_file_report_no_difference(make_old, file):
    c = make_old(FILES[file])
    writer = c.writer(timeout=3)
    change_to(c, "h1", None)
    wait_same(c)
    for name, lease in (("h1", "5s"), ("h2", "4s")):
        status, answer = apply(c, name, c.config(lease=lease))
        assert status == 0, answer
        eventually(lambda: in_force(c, c.nodes), c.describe, patience=60)
        wait_same(c)
    for name, release in (("h2", None), ("h1", OLD)):
        change_to(c, name, release)
        wait_same(c)
    assert c.hosts["h1"].log().count(GOES_ON) == 2
    assert "svipd.conf.inforce" not in c.hosts["h1"].log()
    assert c.observer.moves(c.all_vips()[0]) == ["h1"] and failovers(c) == 0
    assert_nothing_lost(c, writer, "h1")


@pytest.mark.ci
def test_nodes_tell_a_default_from_off(make_cluster):
    c = make_cluster(settings=NO_LINE)

    def reload(**settings):
        c.write_config("h3", c.config(**settings))
        assert c.svipctl("h3", "reload").returncode == 0

    for key in ("auto-failover", "max-data-loss"):
        reload(**{key: "off"})
        eventually(lambda: all("config-differs" in causes(c, n) for n in c.nodes), c.describe)
        assert c.status("h3")["digest"] != c.status("h1")["digest"]
        assert any(key in found for found in list_differences(c, "h1"))
        reload(auto_failover="on")
        wait_same(c)
