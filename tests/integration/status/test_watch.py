# SPDX-License-Identifier: BSD-2-Clause
"""svipctl events and watch, as programs and people see them."""

import json
import os
import subprocess
import time
from pathlib import Path

import pytest
from cluster import program
from netns import eventually


class Follower:
    """`svipctl events` on a host."""

    def __init__(self, c, name, *options):
        self.path = c.dir / f"events{''.join(options)}"
        with open(self.path, "wb") as out:
            self.process = c.begin_svipctl(name, *options, "events", stdout=out, stderr=subprocess.STDOUT)

    def connected(self):
        return any(os.readlink(fd).startswith("socket:") for fd in Path(f"/proc/{self.process.pid}/fd").iterdir())

    def lines(self):
        return self.path.read_text().splitlines()

    def kill(self):
        self.process.kill()
        self.process.wait()


class Screen:
    """A terminal of 80 columns and 24 lines."""

    def __init__(self, c, command):
        self.tmux = ["tmux", "-f", "/dev/null", "-S", str(c.dir / "tmux")]
        subprocess.run([*self.tmux, "new-session", "-d", "-x", "80", "-y", "24", f"{command}; echo ended with $?; sleep 60"],
                       check=True, env={**os.environ, "LANG": "C.UTF-8", "TERM": "xterm"})

    def text(self):
        return subprocess.run([*self.tmux, "capture-pane", "-p"], text=True, capture_output=True, check=True).stdout

    def wait(self, *words):
        eventually(lambda: all(w in self.text() for w in words), lambda: f"{words} in\n{self.text()}")
        return self.text()

    def keys(self, *keys):
        subprocess.run([*self.tmux, "send-keys", *keys], check=True)

    def kill(self):
        subprocess.run([*self.tmux, "kill-server"], capture_output=True)


def past(c, name, key):
    return json.loads(c.svipctl(name, "-j", "history").stdout)[key]


def test_events_are_a_stream_of_what_history_keeps(cluster):
    c = cluster
    first = len(past(c, "h1", "history") + past(c, "h1", "steps"))
    people, programs = c.add(Follower(c, "h1")), c.add(Follower(c, "h1", "-j"))
    eventually(lambda: people.connected() and programs.lines(), "the streams are there")
    time.sleep(0.5)  # who has a socket may not have asked yet
    answer = json.loads(programs.lines()[0])
    assert answer["ok"] and answer["schema"] == 1 and answer["seq"] == first
    c.sentinel_failover(via="h1")
    c.wait_settled(but=["h1"])
    # The Sentinel that fails over tells it twice: at the promotion, and once all replicas follow.
    eventually(lambda: [s["step"] for s in past(c, "h1", "steps")].count("master-switched") == 4, "each Sentinel has switched")
    time.sleep(0.5)
    events = [json.loads(line) for line in programs.lines()[1:]]
    assert [e["seq"] for e in events] == list(range(first + 1, first + 1 + len(events)))
    for kind, key in ("change", "history"), ("step", "steps"):
        mine = [{k: v for k, v in e.items() if k not in ("event", "seq", "schema", "ok")} for e in events if e["event"] == kind]
        assert mine and mine == past(c, "h1", key)[-len(mine):]
    eventually(lambda: len(people.lines()) >= len(events), "people are told as much")
    assert any(" mymaster: released" in line for line in people.lines())
    c.stop_svipd("h1")
    assert people.process.wait(5) == programs.process.wait(5) == 1
    assert "svipd has exited" in people.lines()[-1]


def test_watch_fits_a_terminal_and_gives_it_back(cluster):
    c = cluster
    screen = c.add(Screen(c, f"{program('svipctl')} -s {c.hosts['h1'].socket} watch"))
    text = screen.wait("q: quit", "holding for", "master", "3 of 3 Sentinels")
    assert len(text.splitlines()) <= 24 and text.splitlines()[0].strip().endswith("q: quit")
    c.sentinel_failover(via="h1")
    c.wait_settled(but=["h1"])
    screen.wait("not holding", "released", "master → backup")
    c.stop_svipd("h1")
    screen.wait("no answer", "svipd isn't running")
    c.start_svipd("h1")
    screen.wait("backup", "3 of 3 Sentinels")
    screen.keys("q")
    text = screen.wait("ended with 0")
    assert "INSTANCE" not in text


@pytest.mark.ci
def test_watch_ends_when_it_is_told_to_and_wants_a_terminal(cluster):
    c = cluster
    screen = c.add(Screen(c, f"{program('svipctl')} -s {c.hosts['h1'].socket} watch"))
    screen.wait("q: quit")
    screen.keys("C-c")
    screen.wait("ended with 0")
    done = c.svipctl("h1", "watch")
    assert done.returncode == 2 and "needs a terminal" in done.stderr
