# SPDX-License-Identifier: BSD-2-Clause
"""What doc/SECURITY.md says that svipd does about itself."""

from pathlib import Path

import hostile
import netns
import pytest
from netns import eventually


VIP = "10.77.0.50"


def processes(host):
    """{name: pid} of svipd and its helpers on a host, while no job of the office runs: it has the same name, and ends at any moment."""
    def four():  # the holder, the office and its parent, the scripts' helper
        lines = netns.run(None, "pgrep", "-l", "-g", str(host.procs["svipd"].pid)).splitlines()
        return len(lines) == 4 and lines
    return {name: int(pid) for pid, name in map(str.split, eventually(four, "no job runs"))}


def status(pid):
    return {k: v.strip() for k, _, v in (line.partition(":") for line in Path(f"/proc/{pid}/status").read_text().splitlines())}


@pytest.mark.quick
@pytest.mark.root
def test_each_process_has_what_it_needs_and_no_more(cluster):
    found = processes(cluster.hosts["h1"])
    assert set(found) == {"svipd", "svipd-office", "svipd-scripts"}
    filtered = "libseccomp" in Path(f"/proc/{found['svipd']}/maps").read_text()
    for name, capabilities in (("svipd", 1 << 12 | 1 << 13), ("svipd-office", 0), ("svipd-scripts", 0)):
        is_ = status(found[name])
        assert set(is_["Uid"].split()) == set(is_["Gid"].split()) == {"65534"}, name
        assert int(is_["CapEff"], 16) == int(is_["CapPrm"], 16) == capabilities, name
        assert is_["NoNewPrivs"] == "1", name
        assert is_["Seccomp"] == ("2" if filtered and name != "svipd-scripts" else "0"), name
        limit = next(x for x in Path(f"/proc/{found[name]}/limits").read_text().splitlines() if x.startswith("Max core"))
        assert limit.split()[4:6] == ["1", "1"], "no core, not even one for a program"


@pytest.mark.ci
def test_the_key_is_neither_in_arguments_nor_the_environment_nor_answers_nor_logs(cluster):
    host = cluster.hosts["h1"]
    for command in (["status"], ["why"], ["config", "diff"], ["peers"], ["-j", "status"], ["metrics"]):
        assert cluster.key not in cluster.svipctl("h1", *command).stdout
    for name, pid in processes(host).items():
        for file in ("cmdline", "environ"):
            assert cluster.key.encode() not in Path(f"/proc/{pid}/{file}").read_bytes(), f"{file} of {name}"
    assert cluster.key not in host.log()


@pytest.fixture
def strangers(make_cluster):
    """Every attacker of the benchmark at once, on all nodes."""
    cluster = make_cluster(lease=3.0, down_after=5000)
    # In the background: with the cores that the Sentinels need, these would fail over.
    for what in filter(None, hostile.ATTACKS):
        cluster.add(Stranger(hostile.attack(cluster, what, "nice", "-n", "19")))
    return cluster


class Stranger:
    def __init__(self, proc):
        self.proc = proc

    def kill(self):
        netns.end_process(self.proc)


@pytest.mark.alone  # The strangers give way to other tests, and would then cause no flood.
def test_strangers_at_their_worst_neither_move_an_address_nor_keep_it_nor_keep_root_out(strangers):
    c = strangers
    eventually(lambda: "heartbeats: flood detected" in c.hosts["h2"].log(), "it is noticed")
    assert c.observer.moves(VIP) == ["h1"]
    for _ in range(20):
        assert c.svipctl("h1", "status").returncode == 0
    new = c.fail_over("h1")
    assert c.observer.moves(VIP) == ["h1", new]
    assert all(s.proc.poll() is None for s in c.children if isinstance(s, Stranger)), (c.dir / "attack.log").read_text()
