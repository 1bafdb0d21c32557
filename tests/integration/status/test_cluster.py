# SPDX-License-Identifier: BSD-2-Clause
"""svipctl --cluster: what every node answers, from any of them; of their histories one."""

import json
import socket

import pytest
from netns import eventually


def steps(c, name):
    """The merged history as (host, step or "from → to"), by time."""
    answer = json.loads(c.svipctl(name, "-j", "--cluster", "history").stdout)
    found = []
    for n in answer["nodes"]:
        host = c.host_of(n["node"])
        found += [(e["time_us"], 0, host, f"{e['from']} → {e['to']}") for e in n["answer"]["history"]]
        found += [(e["time_us"], 1, host, e["step"]) for e in n["answer"]["steps"]]
    return [(host, what) for _, _, host, what in sorted(found)]


@pytest.mark.parametrize("how", ["failover", "handover"])
def test_a_move_is_one_timeline_of_all_nodes(cluster, how):
    c = cluster
    c.wait_replicas("h1")
    if how == "failover":
        new = c.fail_over("h1")
    else:
        c.handover("h1")
        new = c.wait_settled(but=["h1"])
    eventually(lambda: {host for host, what in steps(c, "h3") if what == "master-switched"} == set(c.nodes), c.describe)
    every = steps(c, "h3")
    move = every[every.index(("h1", "writes-wait")):]
    order = [("h1", "writes-wait"), ("h1", "released"), (new, "taken"), (new, "announced")]
    at = [move.index(o) for o in order]
    assert at == sorted(at), move
    said = c.svipctl("h3", "--cluster", "history", "-v")
    assert said.returncode == 0 and "NODE" in said.stdout, said.stdout + said.stderr
    assert "INSTANCE" in said.stdout and "EPOCH" in said.stdout and not set("~…") & set(said.stdout), said.stdout
    assert said.stdout.count("failover-begun") == every.count(("h3", "failover-begun")), "what a Sentinel tells is told once"
    lines = [line for line in said.stdout.splitlines() if " released " in line]
    assert lines and c.address("h1") in lines[-1] and " ms" in lines[-1], said.stdout


def test_who_does_not_answer_is_named(cluster):
    c = cluster
    said = c.svipctl("h2", "--cluster", "status")
    assert said.returncode == 0 and all(f"node {c.address(n)} of" in said.stdout for n in c.nodes), said.stdout
    said = c.svipctl("h2", "--cluster", "why", "mymaster")
    assert said.returncode == 0 and said.stdout.count("3 of 3 Sentinels") >= 1, said.stdout
    c.stop_svipd("h3")
    said = c.svipctl("h2", "--cluster", "status")
    assert said.returncode == 1 and f"{c.address('h3')}: connection refused" in said.stdout, said.stdout
    c.isolate("h1")
    eventually(lambda: c.peer("h2", "h1")["host_down"], c.describe)
    said = c.svipctl("h2", "--cluster", "status", timeout=15)
    assert said.returncode == 1 and f"{c.address('h1')}: host unreachable" in said.stdout, said.stdout
    said = c.svipctl("h2", "--cluster", "reload")
    assert said.returncode == 2 and "status, why and history" in said.stderr


def test_answers_to_another_question_are_nobodys(cluster):
    with socket.socket(socket.AF_UNIX) as sock:
        sock.connect(cluster.hosts["h1"].socket)
        lines = sock.makefile("rw")

        def ask(question):
            print(question, file=lines, flush=True)
            return json.loads(lines.readline())
        assert ask("cluster status")["ok"] and ask("cluster why")["ok"]
        refused = ask("cluster status progress")
        assert refused["error"] == "failed" and "another request" in refused["message"]
        assert ask("cluster why progress")["ok"]
