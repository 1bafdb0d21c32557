# SPDX-License-Identifier: BSD-2-Clause
"""One round of chaos: a cluster of a seed's shape, its plan carried out, everything recorded, and the record checked.

tests/chaos/run and tests/integration/meta/test_chaos.py use it.
"""

import contextlib
import os
import re
import shutil
import subprocess
import time
from datetime import datetime
from pathlib import Path

import plan
import stories
from checker import READY, SILENCE, Checker
from cluster import GUARDS, RELEASES, REPO, SENTINEL_PORT, Cluster, Instance, program, server_version
from nemesis import FILLER, GUARD, Nemesis
from netns import now
from record import CHUNK, Auditor, Doctor, Record, idle_subscriber

SETTLE = 120.0  # after the last heal; Sentinels that were stopped do nothing for 30 s (TILT)


def command(shape, seconds):
    off = not shape.auto
    if shape.alone or off:
        return f"tests/chaos/run{' -1' * shape.alone}{' -u' * shape.upgrades}{' -n' * off} -s {shape.seed} -t {seconds:g}"
    return f"make {'upgrades' if shape.upgrades else 'chaos'} SEED={shape.seed} SECONDS={seconds:g}"


def versions(directory, shape):
    """The programs between which upgrades go: svipd and the releases, or svipd and a copy with another version's number."""
    first = Path(program("svipd"))
    if shape.upgrades:
        return [str(first)] + [program("svipd", release) for release in RELEASES]
    data, second = first.read_bytes(), Path(directory) / "svipd"
    number = re.search(rb"svipd (\d+\.\d+\.\d+)\0", data)
    if not number:
        return []
    other = number[1][:-1] + (b"1" if number[1][-1:] != b"1" else b"2")
    second.write_bytes(data.replace(number[1] + b"\0", other + b"\0"))
    second.chmod(0o755)
    return [str(first), str(second)]


def preload(directory):
    """A library that hides nftables from a program, or None where it can't be used."""
    if "asan" in os.environ.get("SVIPD", "") or not shutil.which(os.environ.get("CC", "cc").split()[0]):
        return None
    out = Path(directory) / "nonft.so"
    subprocess.run([*os.environ.get("CC", "cc").split(), "-shared", "-fPIC", "-O1", "-D_GNU_SOURCE", "-o", str(out),
                    str(REPO / "tests/lib/preloads/nonft.c")], check=True)
    out.chmod(0o755)
    return str(out)


def _sentinel_log(log):
    """The lines of a Sentinel's log as (t, text). Sentinel dates them itself."""
    offset = now() - time.time()
    for date, text in re.findall(r"^\d+:X (\d+ \w+ \d+ [\d:.]+) . (.*)$", log, re.M):
        yield datetime.strptime(date, "%d %b %Y %H:%M:%S.%f").timestamp() + offset, text


def elections(log):
    """From a Sentinel's log: when it was elected, and until it had promoted a replica or given up; 5 s at most."""
    found = []
    for t, text in _sentinel_log(log):
        event, *words = text.split() or [""]
        if event == "+elected-leader":
            found.append({"t": t, "until": t + 5, "instance": words[1], "master": words[2]})
        elif event in ("+promoted-slave", "+switch-master", "+reset-master") or event.startswith("-failover-abort"):
            for election in found:
                if election["instance"] in words:
                    election["until"] = min(election["until"], t)
    return found


def requests(log):
    """From a Sentinel's log: each SENTINEL FAILOVER that it accepted, as `request` in a record."""
    found, current = [], {}
    for t, text in _sentinel_log(log):
        if m := re.match(r"Executing user requested FAILOVER of '(\S+)'", text):
            current[m[1]] = {"t": t, "instance": m[1], "master": None, "selected": None, "replica": None, "promoted": False}
            found.append(current[m[1]])
        elif (m := re.match(r"\+try-failover master (\S+) (\S+)", text)) and m[1] in current:
            if current[m[1]]["master"]:
                del current[m[1]]  # this one is the Sentinel's own
            else:
                current[m[1]]["master"] = m[2]
        elif (m := re.match(r"\+(selected|promoted)-slave slave \S+ (\S+) \d+ @ (\S+)", text)) and m[3] in current:
            current[m[3]].update({"selected": t, "replica": m[2]} if m[1] == "selected" else {"promoted": True})
    return found


class Round:
    """A cluster with its witnesses and its nemesis. seconds: of faults and quiet times; starting and settling are extra."""

    def __init__(self, seed, seconds, path, say=print, faults=None, shape=None):
        self.seed, self.seconds, self.path, self.say = seed, seconds, Path(path), say
        self.shape = shape or plan.shape(seed)
        planned, self.quiet = plan.faults(self.shape, seconds)
        self.faults = planned if faults is None else faults
        self.record = Record(self.path)
        self.logs = None

    def cluster(self):
        s = self.shape
        # A stop that hands over may take a minute, for which the nemesis would stand still.
        auto = {"auto-failover": '"on"', "handover-on-stop": '"off"'} if s.auto else {}
        return Cluster(hosts=s.hosts, extra=s.extra, sentinels=s.sentinels, instances=[Instance(*i) for i in s.instances],
                       family=s.family, lease=s.lease, failover_timeout=s.failover_timeout, log_level="info",
                       down_after=1000 if not s.auto else 5000 if s.seed % 3 == 0 else 30000,
                       settings={"fence": f'"{s.fence}"', **auto},
                       redis=plan.PERSISTENCE[s.persistence] + "loading-process-events-interval-bytes 1024\n" * (server_version() >= (7, 0)))

    def run(self, during=None):
        """Runs it; the record is complete afterwards. during(cluster, nemesis): is called once all is well."""
        with self.cluster() as c:
            self.c = c
            try:
                self._run(c, during)
            finally:
                self.record.close()
                self.logs = self.path.with_suffix(".logs")
                shutil.rmtree(self.logs, ignore_errors=True)
                with contextlib.suppress(shutil.Error):  # temporary files vanish; it is raised after all others are copied
                    shutil.copytree(c.dir, self.logs, ignore=shutil.ignore_patterns("*.sock", "key", "appendonlydir", "*.so"),
                                    ignore_dangling_symlinks=True)

    def _run(self, c, during):
        s = self.shape
        library = preload(c.dir) if s.without else None
        if s.without and not library:
            s.without = ()
        late = s.fence == "lifetime"
        self.record.note("setup", t=now(), seed=self.seed, seconds=self.seconds, alone=s.alone, consent=True,
                         audited=True, command=command(s, self.seconds), shape=str(s), lease=s.lease,
                         guard=GUARDS["lifetime"] if late else GUARD, sentinels=list(s.sentinels), nodes=c.nodes,
                         instances=[{"name": n, "port": p, "vips": v} for n, p, v in s.instances],
                         addresses={h.name: [h.ip4, h.ip6] for h in c.hosts.values()},
                         macs={h.mac: h.name for h in c.hosts.values()})
        c.up()
        self.noted = {}
        self.witnesses = [("address", {}, c.observer.records)]
        prober = c.prober()
        self.witnesses.append(("probe", {}, lambda: [{"answer": r} for r in prober.records()]))
        n = Nemesis(c, s, self.faults, self.record, library, versions(c.dir, s))
        c.start(svipd=False)
        for i in c.instances:
            with c.redis("h1", i.port) as r:
                r.call("MSET", *(word for n in range(FILLER) for word in (f"filler:{n}", os.urandom(50))))
            poller = c.poller(i, period=0.01, silence=SILENCE, every=1.0)
            self.witnesses.append(("sentinel", {"instance": i.name}, poller.changes))
        for name in c.nodes:
            n.note_guard(name)
            with n.kernel_of(name):
                c.start_svipd(name)
        for inst in c.instances:
            c.wait_holder("h1", instance=inst)
        c.wait_peers()
        writers = [(i, v, c.writer(v, i.port, rate=50, tally=True)) for i in c.instances for v in i.vips]
        tallies = {inst.name: {k: w.tally for k, (i, _, w) in enumerate(writers) if i is inst} for inst in c.instances}
        self.witnesses.append(("data", {}, c.add(Auditor(c, tallies)).records))
        for i, v in ((i, v) for i in c.instances for v in i.vips):
            self.witnesses.append(("idle", {"vip": v}, idle_subscriber(c, v, i.port).records))
        doctor = c.add(Doctor(c, SENTINEL_PORT))
        self.witnesses.append(("health", {}, doctor.records))
        try:
            if during:
                during(c, n)
            n.start()
            (self._one_by_one if s.alone else self._storms)(n, [w for _, _, w in writers])
            self.say(f"  {sum(n.done.values())} faults done; healed, settling")
            self._settle(n, [w for _, _, w in writers])
            self._writers(c, writers)
            stories.collect(c, self.record)
        finally:
            self._end(c)

    def _one_by_one(self, n, writers):
        """Each fault waits until all is well after the one before."""
        end = now() + self.seconds
        while n.waiting and now() < end:
            n.do(n.waiting.pop(0))
            while n.active and (due := n.tick(False)):
                time.sleep(min(0.05, max(0.0, due - now())))
            time.sleep(1.5)  # a planned failover goes on after it was asked for
            self._settle(n, writers, heal=False)
            self._drain()

    def _storms(self, n, _):
        told, next_sample, next_drain = [], 0.0, 0.0
        while True:
            due = n.tick()
            t = now() - n.begun
            calm = next((q for q in self.quiet if q[0] <= t < q[1]), None)
            if t >= self.seconds or (due is None and calm is None and not self.quiet):
                break
            if calm and not n.active:
                if calm not in told:
                    told.append(calm)
                    self.record.note("quiet", t=now(), until=n.begun + min(calm[1], self.seconds))
                if now() >= next_sample:
                    n.sample()
                    next_sample = now() + 0.5
            if now() >= next_drain:
                self._drain()
                next_drain = now() + 5
            time.sleep(0.05)

    def _drain(self):
        """What the witnesses have seen since the last time goes into the file."""
        for i, (kind, fields, records) in enumerate(self.witnesses):
            some = records()
            for r in some[self.noted.get(i, 0):]:
                self.record.note(kind, **fields, **r)
            self.noted[i] = len(some)
        self.record.flush()

    def _settle(self, n, writers, heal=True):
        if heal:
            n.heal()
        begun, good, well = now(), 0, None
        while now() < begun + SETTLE:
            time.sleep(0.3)
            n.tail()
            good = good + 1 if n.sample() else 0
            well = (well or now()) if good else None
            # Writers have to be served, too. The checker judges that; this only waits, for longer than the checker allows.
            if good >= 4 and (now() > well + READY + 3 or all(w.acks() and w.acks()[-1][1] > well for w in writers)):
                break
        self.record.note("quiet", t=begun, until=now())

    def _writers(self, c, writers):
        for i, (inst, vip, writer) in enumerate(writers):
            fetched, acks, named, lost = now(), writer.acks(), c.named(inst), None
            for at in range(0, len(acks), CHUNK):
                self.record.note("acks", writer=i, instance=inst.name, vip=vip, acks=acks[at:at + CHUNK])
            if named:
                with c.redis(named, inst.port) as r:
                    lost = writer.missing(r)
            self.record.note("lost", writer=i, instance=inst.name, vip=vip, lost=lost, fetched=fetched)

    def _end(self, c):
        for text in c.ailments():
            self.record.note("ailment", t=now(), text=text)
        watched = now()  # writing the rest takes seconds on a busy machine, and renewals are no longer recorded
        self._drain()
        for host, when in c.observer.offs():
            self.record.note("power", host=host, t=when)
        for host in c.sentinels:
            for fields in elections(c.hosts[host].log("sentinel")):
                self.record.note("leader", host=host, **fields)
            for fields in requests(c.hosts[host].log("sentinel")):
                self.record.note("request", host=host, **fields)
        self.record.note("end", t=now(), watched=watched)


def verdict(path, say=print, most=4, total=None):
    """Checks a record; says the table, and the timeline around what is wrong. Returns the violations. total: Figures to add to."""
    return _report(Checker.of_file(path), path, say, most, total)


def _report(checker, path, say, most=4, total=None):
    found = checker.check()
    setup = checker.setup
    say(f"seed {setup['seed']}: {setup['shape']}")
    for line in checker.figures.lines():
        say("  " + line)
    if total:
        total.merge(checker.figures)
    for t, text in checker.long:
        say(f"long: at {t:.3f} {text}")
    for t, text in found[:most]:
        say(f"VIOLATION at {t:.6f}: {text}")
        for line in checker.timeline(t):
            say("    " + line)
    if found:
        say(f"{len(found)} violations. Again: {setup['command']}")
        say(f"the record: {path} (check it again: tests/chaos/check {path}), the logs: {Path(path).with_suffix('.logs')}")
    return found


def one(shape, seconds, directory, say=print, total=None):
    """A round and its verdict. The record stays in the directory; the logs only after a violation or an unexplained outage."""
    path = Path(directory) / f"{'alone' if shape.alone else 'chaos'}-{shape.seed}.jsonl"
    r = Round(shape.seed, seconds, path, say, shape=shape)
    say(f"seed {shape.seed}, {seconds:g} s: {shape}; {len(r.faults)} faults planned. Again: {command(shape, seconds)}")
    r.run()
    checker = Checker.of_file(path)
    found = _report(checker, path, say, total=total)
    if not found and not checker.long:
        shutil.rmtree(r.logs, ignore_errors=True)
    return found


def programs():
    return program("svipd"), program("svipctl")
