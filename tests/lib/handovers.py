# SPDX-License-Identifier: BSD-2-Clause
"""Requesting a handover, and choosing its target."""

import json

from cluster import SENTINEL_PORT
from netns import eventually
from resp import pairs


def handover(c, name, *args, instance="mymaster", timeout=70, quorum=True):
    """`svipctl handover`: its exit status and its last answer."""
    for _ in range(3):
        done = c.svipctl(name, "-j", "handover", instance, *args, timeout=timeout)
        answer = json.loads(done.stdout)
        if not quorum or "NOQUORUM" not in answer.get("message", ""):
            break
        c.wait_sentinels()  # one that a busy machine keeps waiting takes the others to be down
    return done.returncode, answer


def steps(answer):
    """But for the one that is left out when the moment is right already."""
    return [s["step"] for s in answer["steps"] if s["step"] != "waiting"]


def refused(c, name, words, *args, **options):
    """It fails, says why, and nothing has changed."""
    status, answer = handover(c, name, *args, quorum="NOQUORUM" not in words, **options)
    assert (status, answer["ok"], answer.get("running", False)) == (1, False, False)
    assert words in answer["message"], answer
    assert "steps" not in answer or answer["next"]
    return answer


def set_priority(c, priority, *names):
    """Sets it, and waits until every Sentinel has heard of it."""
    for name in names:
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "replica-priority", str(priority))

    def known(sentinel):
        with c.redis(sentinel, SENTINEL_PORT) as s:
            told = {r["ip"]: r["slave-priority"] for r in map(pairs, s.call("SENTINEL", "REPLICAS", "mymaster"))}
        return all(told[c.address(n)] == str(priority) for n in names)
    with c.hurried():
        eventually(lambda: all(known(s) for s in c.sentinels), "Sentinels hear of the priority", every=0.2, patience=30)
