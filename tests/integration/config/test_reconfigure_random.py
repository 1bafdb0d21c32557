# SPDX-License-Identifier: BSD-2-Clause
"""Random operations on the configuration of real daemons. Whatever came before, one good file everywhere takes effect.

SVIP_RECONFIGURE: the seeds, as FIRST-LAST (1-4). They share one cluster, and each starts svipd without any stored files.
"""

import contextlib
import os
import random
import signal
import time

import pytest
from configs import Disks, converged, paste, quoted, restart, sentinels, stored
from netns import eventually
from vips import VIP

FIRST, LAST = map(int, os.environ.get("SVIP_RECONFIGURE", "1-4").split("-"))
TYPO = "10.77.0.77"


class Operator:
    def __init__(self, c, disks, seed):
        self.c, self.disks, self.rng = c, disks, random.Random(seed)
        self.backups = {}
        self.done = []

    def file(self, good=False):
        c, rng = self.c, self.rng
        keys = {"lease": f'"{rng.choice([600, 700, 800])}ms"'}
        if rng.random() < 0.2:
            keys["sentinels"] = sentinels(c, *rng.sample(c.nodes, 2))
        if rng.random() < 0.04:
            keys["fence"] = '"lifetime"'
        elif rng.random() < 0.1:
            keys["fence"] = '"nftables"'
        if not good and rng.random() < 0.25:
            keys["nodes"] = quoted([*map(c.address, c.nodes), TYPO])
        text = c.config(**keys)
        return text.replace(f'"{VIP}"', f'"{VIP}", "10.77.0.51"') if rng.random() < 0.2 else text

    def running(self):
        return [n for n in self.c.nodes if self.c.running(n)]

    def load(self, name):
        """As a service manager does it: a restart if a reload is refused."""
        if not self.c.running(name) or self.rng.random() < 0.5 or self.c.svipctl(name, "reload").returncode != 0:
            restart(self.c, name, self.rng.choice([signal.SIGKILL, signal.SIGUSR2]))

    def push(self, text=None, names=None):
        text = text or self.file()
        names = names or self.rng.sample(self.c.nodes, self.rng.choice([1, 2, 3, 3, 3]))
        for name in names:
            with self.disks.room(name):
                self.c.write_config(name, text)
            self.load(name)
        return names, text

    def distribute(self, *command):
        name = self.rng.choice(self.running())
        down = [self.c.address(n) for n in self.c.nodes if not self.c.running(n)] + [TYPO] * (self.rng.random() < 0.3)
        absent = [word for address in down for word in ("--absent-ok", address)]
        return name, absent, self.c.svipctl(name, "config", *command, *absent, timeout=90).returncode

    def apply(self):
        path = self.c.dir / "new.conf"
        path.write_text(self.file())
        return self.distribute("apply", str(path)), path.read_text()

    def rollback(self):
        return self.distribute("rollback")

    def restart(self):
        name = self.rng.choice(self.c.nodes)
        restart(self.c, name)
        return name

    def stop(self):
        name = self.rng.choice(self.running())
        if len(self.running()) > 1:
            self.c.end(name, "svipd")
        return name

    def backup(self, name=None):
        name = name or self.rng.choice(self.c.nodes)
        self.backups[name] = stored(self.c, name)
        return name

    def rewrite(self, name, files):
        if self.c.running(name):
            self.c.end(name, "svipd")
        with self.disks.room(name):
            for path in self.disks.directory(name).glob("svipd.conf.*"):
                path.unlink()
            for file, data in files.items():
                (self.disks.directory(name) / file).write_bytes(data)
        self.c.start_svipd(name)

    def restore(self):
        """Mostly from the host's own backup."""
        name = self.rng.choice(self.c.nodes)
        source = name if self.rng.random() < 0.8 else self.rng.choice(self.c.nodes)
        self.rewrite(name, self.backups[source])
        return name, source

    def damage(self):
        name = self.rng.choice(self.c.nodes)
        files = stored(self.c, name)
        file = "svipd.conf." + self.rng.choice(["before", "next", "inforce"])
        data = files.get(file, files["svipd.conf"])
        self.rewrite(name, {**files, file: data[:int(len(data) * self.rng.random())]})
        return name, file

    def fill(self):
        name = self.rng.choice(self.c.nodes)
        self.disks.fill(name)
        return name

    def partition(self):
        a, b = self.rng.sample(self.c.nodes, 2)
        self.c.cut(a, b, oneway=self.rng.random() < 0.3)
        return a, b

    def mend(self):
        self.c.heal()
        for name in self.c.nodes:
            self.disks.free(name)

    def run(self):
        c, rng = self.c, self.rng
        for name in c.nodes:
            if c.running(name):
                c.end(name, "svipd")
        for name in c.nodes:
            self.rewrite(name, {"svipd.conf": c.config().encode()})
        for name in c.nodes:
            eventually(lambda: "svipd.conf.inforce" in stored(c, name), "the active configuration is stored")
            self.backup(name)
        weights = {self.push: 6, self.apply: 4, self.rollback: 1, self.restart: 1, self.stop: 1, self.backup: 2, self.restore: 3,
                   self.damage: 1, self.fill: 2, self.partition: 1, self.mend: 1}
        for operation in rng.choices(list(weights), list(weights.values()), k=rng.randint(4, 8)):
            self.done.append((operation.__name__, operation()))
            time.sleep(rng.choice([0, 0, 0.15, 0.3, 1]))
        self.mend()
        text, up = self.file(good=True), rng.sample(c.nodes, len(c.nodes))
        if rng.random() < 0.2:  # a standby stays down
            name = rng.choice(["h2", "h3"])
            up.remove(name)
            if c.running(name):
                c.end(name, "svipd")
        self.done.append(("last push", self.push(text, up)))

        def over():
            for name in up:
                with contextlib.suppress(LookupError):
                    self.done.append(("pasted", name, paste(c, name, {TYPO, *(c.address(n) for n in c.nodes if n not in up)})))
            return converged(c, text, up) and c.holders() == {"h1"}
        eventually(over, lambda: "\n".join(f"{n}: {c.svipctl(n, 'status').stdout}{c.hosts[n].log()[-2500:]}" for n in up), every=0.25, patience=60)
        assert not c.problems()


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("seeds", [range(FIRST, LAST + 1)], ids=[f"{FIRST}-{LAST}"])
def test_one_good_file_takes_effect_after_any_operations(make_cluster, seeds):
    c = make_cluster(start=False, lease=0.6, down_after=600000, log_level="notice", settings={"heartbeat": '"100ms"'})
    c.start(svipd=False)
    with Disks(c) as disks:
        for seed in seeds:
            operator = Operator(c, disks, seed)
            try:
                operator.run()
            except AssertionError:
                print(f"SVIP_RECONFIGURE={seed}-{seed}", *operator.done, sep="\n")
                raise
            print(f"seed {seed} converged", flush=True)
