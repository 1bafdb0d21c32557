# SPDX-License-Identifier: BSD-2-Clause
"""No address, name or age is shortened, split or dropped, however long it is.

The real svipctl prints random replies from a stand-in for svipd. SVIP_SEED repeats a run.
"""

import fcntl
import json
import os
import pty
import random
import re
import select
import socketserver
import string
import struct
import subprocess
import termios
import threading

import pytest
from cluster import program
from netns import PATIENCE

pytestmark = pytest.mark.quick

ROUNDS = 12
NAME_MAX, HOST_MAX, INSTANCES_MAX = 63, 253, 1024


class Values:
    """Draws permitted values. In the first round each has its greatest length."""

    def __init__(self, rng, longest):
        self.rng, self.longest = rng, longest

    def name(self, most=NAME_MAX):
        length = most if self.longest else self.rng.randint(min(4, most), most)
        return "".join(self.rng.choices(string.ascii_lowercase + string.digits, k=length))

    def address(self):
        if self.longest or self.rng.random() < 0.5:
            return ":".join(f"{self.rng.randrange(0x1000, 0x10000):x}" for _ in range(8))
        return ".".join(str(self.rng.randrange(1, 255)) for _ in range(4))

    def endpoint(self):
        port = self.rng.randint(10000 if self.longest else 1, 65535)
        if self.longest or self.rng.random() < 0.5:
            return ".".join(self.name() for _ in range(4))[:HOST_MAX] + f":{port}"
        address = self.address()
        return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"

    def age(self):
        """Returns milliseconds, and how they read."""
        n = self.rng.randint
        d, h, m, s = n(2, 9999), n(2, 23), n(0, 59), n(10, 99)
        forms = [((d * 24 + h) * 3600000, f"{d} d {h} h"), ((h * 60 + m) * 60000, f"{h} h {m} min"),
                 (s * 60000, f"{s} min"), (s * 1000, f"{s} s")]
        return forms[0] if self.longest else self.rng.choice(forms)

    def sentence(self):
        """Returns prose, and the values in it."""
        values = [self.name(), self.endpoint(), self.address(), self.endpoint(), self.endpoint()]
        return "{}: the replica {} on {} follows {} and not {} any more".format(*values), values

    def advice(self, key):
        """Returns the fields of advice with a command, and the values in it."""
        host, name = self.endpoint(), self.name()
        command = f"redis-cli -u redis://{host} SENTINEL RESET {name}"
        return {key: f"reset it: {command}", f"{key}_commands": [command]}, [host, name]


# Each of these returns a reply, and for each command that prints it the values that must appear.

def status(v):
    node, cluster, (up_ms, up) = v.address(), v.name(), v.age()
    text, named = v.sentence()
    advice, advised = v.advice("next")
    reply = {"node": node, "cluster": cluster, "uptime_ms": up_ms, "time_ms": 1, "instances": [], "sentinels": [],
             "peers": [], "problems": [{"cause": "x", "severity": "critical", "text": text, **advice}]}
    rows, details, reasons, views, peers = [], [], [], [], []
    for _ in range(2):
        name, vip, holder, master, (since_ms, since) = v.name(), v.address(), v.address(), v.endpoint(), v.age()
        (why, in_why), (obstacle, in_obstacle), redis = v.sentence(), v.sentence(), v.endpoint()
        reply["instances"].append({"name": name, "state": "backup", "addresses": [vip], "holder": holder, "why": why,
                                   "master": master, "since_ms": since_ms, "redis": redis,
                                   "failover": {"state": "not-ready", "text": obstacle}})
        rows += [name, vip, holder, master, since, *in_obstacle]
        details = details or [*rows, redis, *in_why]
        reasons += [name, *in_why]
    for _ in range(3):
        address, name, master, (ms, age) = v.endpoint(), v.name(), v.endpoint(), v.age()
        reply["sentinels"].append({"address": address, "state": "connected", "last_reply_ms": ms,
                                   "views": [{"name": name, "master": master, "epoch": 2**63 - 1}]})
        views += [address, name, master, age, str(2**63 - 1)]
    for held in INSTANCES_MAX if v.longest else v.rng.randint(0, 100), 2:
        address, names, (ms, age) = v.address(), [v.name() for _ in range(held)], v.age()
        reply["peers"].append({"node": address, "state": "alive", "heard_ms": ms, "maintenance": True,
                               "instances": [{"name": name, "holding": True} for name in names]})
        peers += [address, age, *names]
    problem = named + advised
    head = [*problem, node, cluster, up]
    return reply, {"status": head + rows, f"status {reply['instances'][0]['name']}": head + details + views + peers,
                   "sentinels": head + views, "peers": head + peers, "why": problem + reasons, "health": problem}


def members(v):
    instances, values = [], []
    for _ in range(2):
        name, vip, host, (ms, age) = v.name(), v.address(), v.endpoint(), v.age()
        obstacle = f"follows {v.endpoint()}"
        instances.append({"name": name, "vips": [vip], "members": [
            {"host": host, "holding": True, "redis": "replica", "behind_ms": ms, "obstacle": obstacle}]})
        values += [name, vip, host, age, obstacle]
    return {"instances": instances}, {"members": values}


def history(v):
    reply, moves, changes = {"moves": [], "history": [], "steps": []}, [], []
    for i in range(2):
        name, old, new, sentinel, requester = v.name(), v.address(), v.address(), v.endpoint(), v.address()
        (outage_ms, outage), (waited_ms, waited), epoch = v.age(), v.age(), v.rng.randrange(2**62, 2**63)
        common = {"name": name, "time_us": i * 10**7}
        reply["moves"].append({**common, "from": old, "to": new, "why": "master-down", "outage_ms": outage_ms})
        reply["history"].append({**common, "from": "backup", "to": "master", "reason": "quorum-confirmed",
                                 "epoch": epoch, "waited_ms": waited_ms})
        reply["steps"].append({**common, "step": "master-switched", "sentinel": sentinel, "requested_by": requester})
        moves += [name, old, new, outage]
        changes += [waited, str(epoch), sentinel, requester]
    return reply, {"history": moves, "history -v": moves + changes}


def all_nodes(v):
    (answer, wanted), node, silent, (error, in_error) = history(v), v.address(), v.address(), v.sentence()
    reply = {"nodes": [{"node": node, "answer": {"ok": True, "schema": 1, **answer}}, {"node": silent, "error": error}]}
    return reply, {"--cluster history": [silent, *in_error, *wanted["history"]],
                   "--cluster history -v": [node, *wanted["history -v"]]}


def differences(v):
    node, key, here, there = v.address(), f'vip "{v.name()}": announce', v.endpoint(), v.endpoint()
    reply = {"nodes": [{"node": node, "reachable": True, "differences": [{"key": key, "here": here, "there": there}]}]}
    return reply, {"config diff": [node, key, here, there]}


def applied(v):
    node, (report, values) = v.address(), v.sentence()
    reply = {"nodes": [{"node": node, "verdict": "refuses", "report": report}]}
    return reply, {"config apply /dev/null": [node, *values]}


def checks(v):
    rows, values = [], []
    for kind in {"verdict": "ok"}, {"verdict": "degraded"}, {"verdict": "ok", "note": True}:
        (detail, named), (remedy, advised) = v.sentence(), v.advice("remedy")
        rows.append({"name": "sentinels", "detail": detail, **kind, **remedy})
        values += named + (advised if len(rows) > 1 else [])
    return {"verdict": "degraded", "checks": rows}, {"check": values}


def steps(v):
    text, values = v.sentence()
    reply = {"steps": [{"step": "holding-writes", "text": text}], "message": text}
    return reply, {f"handover n{v.name(NAME_MAX - 1)}": values, "key rotate": values, "reload": values}


def readiness(v):
    name, (text, named), (advice, advised) = v.name(), v.sentence(), v.advice("next")
    reply = {"instances": [{"name": name}], "name": name, "ready": False, "text": text, **advice}
    return reply, {"wait-ready 0": [name, *named, *advised]}


def event(v):
    name, sentinel = v.name(), v.endpoint()
    reply = {"event": "step", "name": name, "step": "master-switched", "sentinel": sentinel}
    return reply, {"events": [name, sentinel]}


class Answer(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.readline()
        self.wfile.write(json.dumps({"ok": True, "schema": 1, **self.server.reply}).encode() + b"\n")


@pytest.fixture
def svipd(tmp_path_factory):
    """Answers every request with its attribute `reply`. `svipctl` is the start of a command that asks it."""
    path = str(tmp_path_factory.mktemp("s") / "s")
    with socketserver.UnixStreamServer(path, Answer) as server:
        server.svipctl = [program("svipctl"), "-s", path]
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def rng():
    seed = int(os.environ.get("SVIP_SEED", random.randrange(2**32)))
    print(f"SVIP_SEED={seed}")
    return random.Random(seed)


def is_whole(value, text):
    """A value with spaces, such as an age, is prose and may wrap at them."""
    return value in text or " " in value and value in " ".join(text.split())


@pytest.mark.parametrize(
    "kind", [status, members, history, all_nodes, differences, applied, checks, steps, readiness, event])
def test_every_command_shows_each_value_whole(svipd, rng, kind):
    for i in range(ROUNDS):
        svipd.reply, wanted = kind(Values(rng, longest=i == 0))
        for command, values in wanted.items():
            done = subprocess.run([*svipd.svipctl, *command.split()], capture_output=True, text=True, timeout=PATIENCE)
            assert [value for value in values if not is_whole(value, done.stdout)] == [], f"{command}: {done}"


def first_screen(svipd, rows, columns):
    """Returns the lines that `watch` sends to a terminal of this size, with their control sequences."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))
    sent = b""
    with subprocess.Popen([*svipd.svipctl, "watch"], stdin=theirs, stdout=theirs,
                          env={**os.environ, "LC_ALL": "C.UTF-8", "TERM": "xterm"}) as process:
        try:
            while b"\033[J" not in sent:
                assert select.select([ours], [], [], PATIENCE)[0], sent
                sent += os.read(ours, 65536)
        finally:
            process.kill()
    os.close(ours)
    os.close(theirs)
    return sent.split(b"\033[J")[0].decode().replace("\r", "").split("\n")


def visible(line):
    return re.sub(r"\033\[[?\d]*[A-Za-z]", "", line)


def test_watch_fits_any_screen_and_marks_what_it_clips(svipd, rng):
    for i in range(5 * ROUNDS):
        v = Values(rng, longest=i == 0)
        svipd.reply = {**status(v)[0], **history(v)[0]}
        svipd.reply["instances"] *= rng.choice([1, 1, 20])
        rows, columns = rng.randint(4, 120), rng.randint(40, 400)
        whole = subprocess.run([*svipd.svipctl, "status"], capture_output=True, text=True, timeout=PATIENCE).stdout
        sent = first_screen(svipd, rows, columns)
        lines = [visible(line) for line in sent]
        screen = "\n".join(lines)
        assert len(lines) <= rows and max(map(len, lines)) <= columns, f"{rows} x {columns}\n{screen}"
        full = [line for line in sent if len(visible(line)) == columns]
        assert not any(line.endswith("\033[K") for line in full), "that would erase the last character"
        for instance in svipd.reply["instances"]:
            row = next((line for line in lines if line.startswith(instance["name"] + "  ")), None)
            if row is None:
                assert "lines more: svipctl status" in screen or len(instance["name"]) + 2 >= columns, screen
            else:
                assert instance["master"] in row or row.endswith(">"), screen
                assert {word for word in row.rstrip(">").split() if len(word) > 1} <= set(whole.split()), screen


@pytest.mark.parametrize("rows, problems", [(24, 8), (24, 1), (60, 8)])
def test_watch_shows_the_problems_once_and_the_status_below_them(svipd, rows, problems):
    svipd.reply = {"time_ms": 1, "instances": [{"name": "cache", "state": "backup", "why": "not holding"}],
                   "problems": [{"cause": str(i), "text": f"fault {i} " + "x " * 50, "next": "wait"}
                                for i in range(problems)]}
    screen = "\n".join(map(visible, first_screen(svipd, rows, 80)))
    assert screen.count("fault 0") == 1 and re.search(r"^cache +\S backup", screen, re.M), screen
    assert f"fault {problems - 1}" in screen or "lines more: svipctl status" in screen, screen
