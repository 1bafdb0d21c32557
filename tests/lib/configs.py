# SPDX-License-Identifier: BSD-2-Clause
"""Configuration files: writing them, applying them, and seeing which one is active."""

import contextlib
import json
import re
import shlex
import shutil
import signal
import subprocess

import netns
from cluster import SENTINEL_PORT
from diagnoses import causes
from netns import eventually


def password(c, word="secret"):
    path = c.dir / "password"
    path.touch(mode=0o600)
    path.write_text(word + "\n")
    shutil.chown(path, "nobody", "nogroup")
    return f'"{path}"'


def quoted(items):
    return "{ " + ", ".join(f'"{i}"' for i in items) + " }"


def sentinels(c, *names):
    return quoted(f"{c.address(n)}:{SENTINEL_PORT}" for n in names)


def nodes(c, *names):
    return quoted(c.address(n) for n in names)


def apply(c, name, text, *args):
    """(exit status, the whole answer)."""
    path = c.dir / "new.conf"
    path.write_text(text)
    done = c.svipctl(name, "-j", "config", "apply", str(path), *args, timeout=60)
    return done.returncode, json.loads(done.stdout)


def in_force(c, names, serial=None):
    """Each has one configuration, the same."""
    all_ = [c.status(n) for n in names]
    if not all(s and s["change"] is None for s in all_):
        return False
    return all(s["serial"] == all_[0]["serial"] for s in all_) and serial in (None, all_[0]["serial"])


def wait_in_force(c, names, serial=None, patience=30):
    eventually(lambda: in_force(c, names, serial) and not any((c.hosts[n].dir / "svipd.conf.before").exists() for n in names),
               lambda: "\n".join(f"{n}: {c.status(n)}\n{c.hosts[n].log()[-2500:]}" for n in names), patience=patience)


def without_h4(make_cluster, **options):
    """svipd runs on three of four hosts, whose files don't have the fourth."""
    c = make_cluster(hosts=4, start=False, **options)
    for name in c.nodes:
        c.write_config(name, c.config(nodes=nodes(c, "h1", "h2", "h3")))
    c.start(svipd=False)
    for name in ("h1", "h2", "h3"):
        c.start_svipd(name)
    c.wait_holder("h1")
    return c


def restart(c, name, sig=signal.SIGUSR2):
    if c.running(name):
        c.end(name, "svipd", sig)
    c.start_svipd(name)


def stored(c, name):
    """svipd.conf, and the files beside it that say what is active."""
    conf, files = (c.hosts[name].dir / "svipd.conf").resolve(), {}
    for end in ("", ".old", ".inforce", ".before", ".next"):
        with contextlib.suppress(FileNotFoundError):
            files[conf.name + end] = conf.with_name(conf.name + end).read_bytes()
    return files


def paste(c, name, gone):
    """Runs the command that `status` suggests, if it declares only hosts of `gone` absent. LookupError: there is none."""
    for cause in causes(c, name).values():
        absent = set(re.findall(r"--absent-ok (\S+)", cause.get("next") or ""))
        if cause["cause"] in ("file-waits", "change-waits") and absent and absent <= gone:
            done = c.svipctl(name, *shlex.split(cause["next"])[1:], timeout=90)
            return done.returncode, cause["next"], done.stdout
    raise LookupError(name)


def converged(c, text, names=None):
    """The safety part of this text, and no other, is active on these hosts, and their kernels agree with it."""
    names = names or c.nodes
    lease = int(re.search(r'^lease = "(\d+)ms', text, re.M)[1])
    fenced = 'fence = "lifetime"' not in text and "observe" not in text
    for name in names:
        s = c.status(name)
        if not s or s["change"] or s["file"] or any(p["lease_ms"] != lease for p in s["peers"] if c.host_of(p["node"]) in names):
            return False
        if {x["address"] for x in s["sentinels"]} != set(re.findall(r'"([\d.]+:26379)"', text)):
            return False
        if sum(len(i["addresses"]) for i in s["instances"]) != len(re.findall(r'"10\.77\.0\.5\d"', text)):
            return False
        if len(s["peers"]) != len(c.nodes) - 1 or any(p["config"] != "same" for p in s["peers"] if c.host_of(p["node"]) in names):
            return False
        assert ("svipd" in netns.run(c.hosts[name].ns, "nft", "list", "tables")) == fenced, s
        assert (s["guard_ms"] < 2200) == (fenced or "observe" in text), s
    return True


class Disks(contextlib.ExitStack):
    """Puts each host's svipd.conf on a small file system of its own."""

    def __init__(self, c):
        super().__init__()
        self.c, self.full = c, set()

    def __enter__(self):
        for name in self.c.nodes:
            directory = self.directory(name)
            directory.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128k,mode=755,uid=nobody", "none", directory], check=True)
            self.callback(subprocess.run, ["umount", "-l", directory], check=True)
            (self.c.hosts[name].dir / "svipd.conf").symlink_to(directory / "svipd.conf")
        return self

    def directory(self, name):
        return self.c.hosts[name].dir / "etc"

    def fill(self, name):
        self.full.add(name)
        with open(self.directory(name) / "filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
            for _ in range(64):
                filler.write(bytes(4096))

    def free(self, name):
        self.full.discard(name)
        (self.directory(name) / "filler").unlink(missing_ok=True)

    @contextlib.contextmanager
    def room(self, name):
        """For root, who can still write."""
        full = name in self.full
        self.free(name)
        yield
        if full:
            self.fill(name)
