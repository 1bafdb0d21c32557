# SPDX-License-Identifier: BSD-2-Clause
"""Plays doc/TOUR.md on a real cluster, and compares all output with the page.

Times, versions, offsets and the client's counter may differ, and so may the spacing. On the page, "..." stands for text that is left out.
Of a journal, the page shows some lines in their order.
"""

import re
import threading
import time

import pytest
from automatic import DEFAULTS, ON, call, wait_streaming
from cluster import REPO, SENTINEL_PORT
from netns import eventually, now
from resp import Resp, RespError, pairs

VARYING = (r"\d{4}-\d\d-\d\d", r"\d\d:\d\d:\d\d(?:\.\d+)?", r"(?<![\w.:])\d+(?:\.\d+)? (?:ms|s|min)\b", r"(?<=_ms=)\d+",
           r"(?<![\d.])\d+\.\d+\.\d+(?![\d.])", r"(?<=offset )\d+", r"(?<=counter is )\d+")
PRIORITIES = {"h1": "10", "h2": "20", "h3": "30"}


def normalise(text):
    text = " ".join(text.replace("10.77.0.", "10.0.0.").split())
    return re.sub("|".join(VARYING), "N", text)


def make_pattern(printed):
    return ".*?".join(re.escape(part.strip()) for part in normalise(printed).split("..."))


class Client(threading.Thread):
    """Increments a counter at the VIP, and reconnects after an error. While `idle` is held, no write is under way."""

    def __init__(self, c):
        super().__init__(daemon=True)
        self.c, self.idle, self.ended, self.lines = c, threading.Lock(), threading.Event(), []
        self.link, self.counter, self.answered, self.failed = None, 0, now(), False
        self.start()

    def kill(self):
        self.ended.set()
        self.join()

    def say(self, text):
        self.lines.append(f"{time.strftime('%T')} {text}")

    def write(self):
        if not self.link:
            self.link = Resp(self.c.all_vips()[0], 6379, ns=self.c.hosts["client"].ns, timeout=0.1)
            self.link.sock.settimeout(3)
        counter = self.link.call("INCR", "counter")
        if self.failed:
            lost = self.counter + 1 - counter
            self.say(f"writing again after {now() - self.answered:.1f} s; the counter is {counter}, so {lost} writes were lost")
        self.counter, self.answered, self.failed = counter, now(), False

    def run(self):
        while not self.ended.wait(0.05):
            try:
                with self.idle:
                    self.write()
            except (OSError, RespError) as error:
                if not self.failed:
                    what = "no answer for 3 s" if isinstance(error, TimeoutError) else "the connection was closed"
                    self.say(f"{error if isinstance(error, RespError) else what}; the counter is {self.counter}")
                if self.link:
                    self.link.close()
                self.link, self.failed = None, True


class Tour:
    """Goes through the page's blocks of output in their order. A block's first line has the host and the command."""

    def __init__(self, c):
        self.c = c
        self.blocks = re.findall(r"^```console\n(\S+)# (.*?)\n(.*?)^```", (REPO / "doc/TOUR.md").read_text(), re.S | re.M)
        self.client = c.add(Client(c))
        self.begin_scene()

    def begin_scene(self):
        for name in self.c.nodes:
            eventually(lambda: "failover: ready, 2 replicas" in self.c.svipctl(name, "status").stdout, f"{name} is ready", every=0.5, patience=90)
        self.logged = {name: len(self.c.hosts[name].log()) for name in self.c.nodes}
        self.client.lines.clear()

    def cause(self, fault, name):
        """The fault comes between two writes, when both replicas have all data. Otherwise the outcome would be a matter of chance."""
        with self.client.idle:
            wait_streaming(self.c)
            fault(name)

    def read_output(self, address, command):
        if address == "client":
            return "\n".join(self.client.lines)
        name = self.c.host_of(address.replace("10.0.0.", "10.77.0."))
        if command == "journalctl -u svipd -o cat":
            return re.sub(r"^svipd: \w+: ", "", self.c.hosts[name].log()[self.logged[name]:], flags=re.M)
        done = self.c.svipctl(name, *command.split()[1:], timeout=70)
        return done.stdout + done.stderr

    def shows(self, *commands, once=False):
        """Waits until each of the next blocks, which must have these commands, agrees with the real output."""
        for expected in commands:
            address, command, printed = self.blocks.pop(0)
            assert expected in command
            pattern = make_pattern("...\n" + printed.replace("\n", "\n...\n") if "journalctl" in command else printed)
            seen = [""]

            def agrees():
                seen[0] = self.read_output(address, command)
                return re.fullmatch(pattern, normalise(seen[0]))
            if once:
                assert agrees(), f"{address}# {command}\n{seen[0]}"
            else:
                eventually(agrees, lambda: f"{address}# {command}\n{printed}\nbut it prints:\n{seen[0]}", every=0.05, patience=60)
            print(f"{address}# {command}\n{seen[0]}")


def set_priorities(c):
    def read_priorities(name):
        with c.redis(name, SENTINEL_PORT) as s:
            return sorted(pairs(replica)["slave-priority"] for replica in s.call("SENTINEL", "REPLICAS", "mymaster"))
    for name, priority in PRIORITIES.items():
        call(c, name, "CONFIG", "SET", "replica-priority", priority)
        call(c, name, "CONFIG", "REWRITE")
    with c.hurried():
        for name in c.sentinels:
            eventually(lambda: read_priorities(name) == ["20", "30"], f"the Sentinel on {name} knows the priorities")


@pytest.mark.ci
@pytest.mark.alone
@pytest.mark.redis7
def test_the_tour_shows_what_really_happens(make_cluster):
    c = make_cluster(**DEFAULTS, settings={**ON, "cluster": '"shop"'}, redis="appendonly yes\n", start=False)
    c.start(svipd=False)
    set_priorities(c)
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_holder("h1")
    tour = Tour(c)
    tour.shows("status", "members")

    tour.shows("handover", once=True)
    tour.shows("counter", "status", "history", "journalctl")

    tour.begin_scene()
    tour.cause(c.kill_redis, "h2")
    tour.shows("counter", "journalctl", "status", "members", "history")
    c.start_redis("h2")
    tour.shows("journalctl")

    tour.begin_scene()
    tour.cause(c.power_off, "h1")
    tour.shows("status", "counter", "journalctl", "status", "members", "history")
    c.boot("h1")
    tour.shows("members")
    assert tour.blocks == []
