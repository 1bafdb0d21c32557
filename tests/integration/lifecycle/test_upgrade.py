# SPDX-License-Identifier: BSD-2-Clause
"""This version beside a released one: hosts change from one to the other and back, one by one, and nobody notices.

`./bootstrap released` builds the releases; what isn't there is skipped. `make upgrades` has more of it, at random.
These clusters do not set auto-failover: those of test_upgrade_automatic.py do.
"""

import json
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import netns
import pytest
from cluster import RELEASES, REPO, Instance, program
from netns import eventually, now
from restarts import GOES_ON, replace

VIP = "10.77.0.50"
VIP6 = "fd77::50"
LEASE = 4.0  # longer than a start on a slow machine; and who waits for it to run out is told from who needn't


@pytest.fixture(params=RELEASES)
def old(request):
    """A release that is there."""
    try:
        program("svipd", request.param)
    except FileNotFoundError as error:
        pytest.skip(str(error))
    return request.param


def changes(c, vip=VIP):
    """What became of the address, and where; not that it was renewed, or put elsewhere among the host's others."""
    return [(e["host"], e["what"]) for e in c.observer.events() if e["vip"] == vip and e["what"] in ("add", "del")]


def left_on(c, name="h1"):
    """Tables of the packet filter and virtual addresses there."""
    host = c.hosts[name]
    tables = netns.run(host.ns, "nft", "list", "tables").split("\n")
    return [t for t in tables if "svipd-test" in t] + [v for v in c.all_vips() if f" {v}/" in netns.run(host.ns, "ip", "addr")]


@pytest.mark.ci
@pytest.mark.parametrize("addresses", [[VIP], [VIP6], [f"{VIP}/24", f"{VIP6}/64"]], ids=["IPv4", "IPv6", "prefix"])
def test_a_successor_of_another_version_goes_on_and_nobody_notices(make_cluster, old, record, addresses):
    vips = [address.partition("/")[0] for address in addresses]
    c = make_cluster(start=False, release=old, lease=LEASE, family=6 if vips[0] == VIP6 else 4, instances=[Instance(vips=vips)])
    for name in c.nodes:
        c.write_config(name, c.config([Instance(vips=addresses)]))
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    writer, subscribers = c.writer(timeout=3), [c.subscriber(vip) for vip in vips]
    begun, runs = now(), 0
    for sig in (signal.SIGUSR2, signal.SIGKILL):
        for release in (None, old):
            for name in ("h2", "h1"):
                replace(c, name, release, sig)
            runs += 1
            assert c.hosts["h1"].log().count(GOES_ON) == runs, c.hosts["h1"].log()[-3000:]
            eventually(lambda: c.instance("h1")["holding"], c.describe)
            renewed = c.observer.renewals(vips[0])
            eventually(lambda: c.observer.renewals(vips[0]) > renewed, "it renews by itself")
            c.wait_peers()
    writer.wait_writing()
    numbers = [a[0] for a in writer.acks()]
    assert numbers == list(range(numbers[0], numbers[-1] + 1)), "a request has failed"
    for vip, subscriber in zip(vips, subscribers):
        assert subscriber.ended() is None
        assert changes(c, vip) == [("h1", "add")]
        assert c.observer.moves(vip) == ["h1"], "nor fenced"
    record("longest gap between two answers", writer.outage(begun)[0] * 1000)


def test_what_one_version_leaves_the_other_removes(make_cluster, old):
    c = make_cluster(release=old, hosts=1, lease=LEASE)
    host, expected = c.hosts["h1"], [("h1", "add")]

    def earned_anew():
        expected.extend([("h1", "del"), ("h1", "add")])
        eventually(lambda: changes(c) == expected and c.instance("h1")["holding"], lambda: f"{changes(c)}\n{c.describe()}")

    for release in (None, old):
        replace(c, "h1", release, signal.SIGTERM)
        earned_anew()
        c.end("h1", "svipd")
        (host.dir / "svipd.holds").unlink()  # as if its lease had run out
        host.release = old if release is None else None
        c.start_svipd("h1")
        earned_anew()
        c.end("h1", "svipd")
        assert len(left_on(c)) > 1
        netns.run(host.ns, program("svipd", release), "-c", "-f", str(host.dir / "svipd.conf"), "-p", str(host.dir / "svipd.pid"))
        assert left_on(c) == []
        host.release = release
        c.start_svipd("h1")
        earned_anew()
    assert GOES_ON not in host.log()


# ---- a cluster of both ----

def subscribe(c, inst):
    return c.subscriber(inst.vips[0], inst.port)


def hand_over(c, inst):
    """The answer to `svipctl handover`. While Sentinels take each other for down, as they do on a busy machine, it refuses."""
    def done():
        answer = json.loads(c.svipctl("h1", "-j", "handover", inst.name, timeout=70).stdout)
        assert answer["ok"] or "NOQUORUM" in answer["message"], answer
        return answer["ok"] and answer
    return eventually(done, "the Sentinels hear each other", patience=30)


@pytest.mark.parametrize("order", [("h1", "h2", "h3"), ("h3", "h2", "h1")], ids=["holder first", "holder last"])
def test_hosts_are_upgraded_one_by_one_and_back_while_masters_move(make_cluster, old, order):
    """After a failover Sentinel takes 20 s and more until all is well, so each move has a master of its own."""
    masters = [Instance(f"master{i}", 6379 + i, (f"10.77.0.{50 + i}",)) for i in range(9)]
    c = make_cluster(release=old, lease=LEASE, instances=masters)
    stays, moving = masters.pop(), iter(masters)
    idle = subscribe(c, stays)
    for release in (None, old):
        for name in order:
            replace(c, name, release)
            c.wait_peers()
            if len({h.release for n, h in c.hosts.items() if n in c.nodes}) == 2:
                moves(c, next(moving), next(moving))
    assert idle.ended() is None
    assert changes(c, stays.vips[0]) == [("h1", "add")]
    assert c.observer.moves(stays.vips[0]) == ["h1"], "nor fenced"


def moves(c, failed_over, handed_over):
    """Away from h1, both at once: who takes needn't wait for a lease, and idle clients hear of it."""
    both = failed_over, handed_over
    clients = [subscribe(c, i) for i in both]
    writer = c.writer(handed_over.vips[0], handed_over.port, timeout=3)
    c.sentinel_failover(instance=failed_over)
    hand_over(c, handed_over)
    for inst, client in zip(both, clients):
        new = c.wait_settled(but=["h1"], instance=inst)
        assert changes(c, inst.vips[0]) == [("h1", "add"), ("h1", "del"), (new, "add")]
        eventually(lambda: c.instance(new, inst)["reason"] == "all-yielded", lambda: f"not by time\n{c.hosts[new].log()[-3000:]}")
        eventually(client.ended, "an idle client's connection is reset")
    writer.wait_writing()
    with c.redis(new, handed_over.port) as r:
        assert writer.lost(r) == 0
    writer.kill()


def text_of(path):
    return path.read_text().split("\n", 1)[1]  # behind the version's line


def keys_of(c):
    return [(c.hosts[n].dir / "key").read_text() for n in c.nodes]


@pytest.mark.ci
def test_each_works_with_the_others_daemons(make_cluster, old):
    """h1 has this version, h2 and h3 the old one; each is asked with the other's svipctl."""
    c = make_cluster(release=old, start=False)
    c.hosts["h1"].release = None
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    file = c.dir / "new.conf"

    def both(*args):
        for name, of in (("h1", "h2"), ("h2", "h1")):
            done = c.svipctl(name, *args, of=of, timeout=60)
            assert done.returncode == 0, done.stdout + done.stderr
            yield done.stdout

    assert all(said.count(f"node {c.address(n)} of") == 1 for said in both("--cluster", "status") for n in c.nodes)
    assert all(said.count("same") == 2 for said in both("config", "diff"))
    texts = iter([c.config(notify_timeout='"20s"'), c.config(lease=f'"{LEASE:g}s"')])
    file.write_text(next(texts))
    for said in both("config", "apply", str(file)):
        assert said.count("done") == 3, said
        eventually(lambda: all((s := c.status(n)) and s["change"] is None for n in c.nodes), "one configuration is in force")
        assert all(text_of(c.hosts[n].dir / "svipd.conf") == file.read_text() for n in c.nodes)
        file.write_text(next(texts, ""))
    for name, release in zip(c.nodes, (old, None, None)):
        replace(c, name, release)
        assert c.status(name)["serial"] == 2, "the other one's file, with its version"
    c.wait_peers()
    for name in c.nodes:
        key = c.hosts[name].dir / "key"
        shutil.copy(c.dir / "key", key)
        shutil.chown(key, "nobody", "nogroup")
        c.write_config(name, c.config(lease=f'"{LEASE:g}s"', key_file=f'"{key}"'))
        assert c.svipctl(name, "reload").returncode == 0
    for number, said in enumerate(both("key", "rotate"), 1):
        assert f"key {number} is the only one" in said
        assert len(set(keys_of(c))) == 1 and keys_of(c)[0].endswith(f"# key {number}\n")
    assert changes(c) == [("h1", "add")]
    for name in c.nodes:
        refused = c.status(name)["heartbeats"]["refused"]
        assert refused and not any(refused.values()), refused


# ---- what people and programs count on ----

def fields(value, path=""):
    """The paths of all fields of an answer; elements of lists are one. Objects keyed by reason or node have only the keys that occurred."""
    if path.endswith((".released", ".clients.nodes")):
        return set()
    if isinstance(value, list):
        return {p for v in value for p in fields(v, path + "[]")}
    if isinstance(value, dict):
        return {p for k, v in value.items() for p in {f"{path}.{k}"} | fields(v, f"{path}.{k}")}
    return set()


def ask(c, name, line):
    """What svipd answers to a line at its socket."""
    with socket.socket(socket.AF_UNIX) as sock:
        sock.settimeout(10)
        sock.connect(c.hosts[name].socket)
        sock.sendall(line.encode() + b"\n")
        return json.loads(sock.makefile().readline())


def ask_to_the_end(c, name, line, again):
    """The same of what takes its time."""
    ask(c, name, line)
    return eventually(lambda: not (answer := ask(c, name, again)).get("running") and answer, f"an answer to {line}")


def questions(c):
    """Each line that changes nothing, as svipd's own help has them, and how it is asked how far that is. Of words to choose from
    each, of names none."""
    for command in ask(c, "h1", "help")["commands"]:
        first = re.match(r"[^\[ ]*", command["arguments"])[0]
        for word in first.split("|"):
            if not command["changes"] and not word.isupper():
                line = f"{command['command']} {word}".strip()
                yield line, line + " progress" * ("progress" in command["arguments"])


def said(c, inst):
    """All fields and metrics that the cluster has told, while a master is handed over and a file applied."""
    file, events = c.dir / "new.conf", c.dir / f"{inst.name}.events"
    file.write_text(c.config())
    listener = netns.spawn(c.hosts["h1"].ns, [program("svipctl", c.hosts["h1"].release), "-s", c.hosts["h1"].socket, "-j", "events"], events)
    eventually(events.read_text, "events are listened to")
    found = {f"handover{p}" for p in fields(hand_over(c, inst))}
    found |= {f"config apply{p}" for p in fields(json.loads(c.svipctl("h1", "-j", "config", "apply", str(file), timeout=60).stdout))}
    c.wait_settled(but=["h1"], instance=inst)
    netns.end_process(listener)
    found |= {f"events{p}" for line in events.read_text().splitlines() for p in fields(json.loads(line))}
    if c.hosts["h1"].release is None:  # some metrics appear only after the first readiness check of the new master
        eventually(lambda: f'svipd_vip_takeover_seconds{{vip="{inst.name}"}}' in c.svipctl("h1", "metrics").stdout, "readiness is known")
    for name in c.nodes:
        found |= {f"{line}{p}" for line, again in questions(c) for p in fields(ask_to_the_end(c, name, line, again))}
        found |= {f"health{p}" for p in fields(json.loads(c.svipctl(name, "-j", "health").stdout))}
        found |= {re.sub(r'="[^"]*"', "", line.rsplit(" ", 1)[0]) for line in c.svipctl(name, "metrics").stdout.splitlines()
                  if not line.startswith("# HELP")}
    return found


@pytest.mark.ci
def test_every_field_and_metric_is_still_there(make_cluster, old):
    masters = [Instance("one", 6379, (VIP,)), Instance("two", 6380, ("10.77.0.51",))]
    c = make_cluster(release=old, instances=masters, lease=LEASE)
    before = said(c, masters[0])
    for name in c.nodes:
        replace(c, name, None)
    c.wait_peers()
    assert len(before) > 200 and before - said(c, masters[1]) == set()


def offered(name, release):
    """Options and commands, by the help of the program and of each command."""
    def listed(*command):
        text = subprocess.run([program(name, release), *command, "-h"], text=True, capture_output=True, check=True).stdout
        return set(re.findall(r"^  ([a-z-]+(?: [a-z]+(?= |$))?)|(?:^ +|, )(--?[A-Za-z][a-z-]*)", text, re.M))

    return listed().union(*(listed(*command.split()) for command, _ in listed() if command[:1].isalpha()))


@pytest.mark.ci
@pytest.mark.parametrize("name", ["svipd", "svipctl"])
def test_every_option_and_command_is_still_there(old, name):
    before = offered(name, old)
    assert len(before) > 6 and before - offered(name, None) == set()


@pytest.mark.ci
def test_every_key_is_still_there(old, tmp_path):
    """The release's own sample, with everything in it in force, has no fault that it didn't have for that release. Its
    manual has the keys that the sample leaves out."""
    release = Path(program("svipd", old)).parent
    sample = release / "etc" / "svipd.conf"
    file = tmp_path / "svipd.conf"
    text = re.sub(r"^#(?=\s*[a-z}][a-z-]*( =| {|$))", "", sample.read_text(), flags=re.M)
    # Only one TLS file may be missing, because the release names no more than the first.
    for name in "svipd.crt", "svipd.key":
        (tmp_path / name).touch(mode=0o600)
        text = text.replace(f"/etc/svipd/{name}", str(tmp_path / name))
    file.write_text(text)

    def faults(release):
        report = subprocess.run([program("svipd", release), "-t", "-f", str(file)], text=True, capture_output=True)
        return set(re.findall(r"^\S+?:(\d+): (?!warning|note)([a-z-]+): (unknown)?", report.stdout + report.stderr, re.M))
    assert len(faults(old)) > 2, "it is looked at as a whole: files and users aren't there"
    assert faults(None) - faults(old) == set()

    def keys(tree):
        return set(re.findall(r"^\.It Ic ([a-z-]+) No =", (tree / "doc" / "svipd.conf.5").read_text(), re.M))
    assert len(keys(release)) > 30 and keys(release) - keys(REPO) == set()
