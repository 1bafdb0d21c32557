# SPDX-License-Identifier: BSD-2-Clause
"""svipctl config apply: one file for all nodes, taken over by all or by none, whatever happens meanwhile.

SVIP_APPLIES: how many are broken off by kill -9 (8).
"""

import json
import os
import random
import signal
import subprocess
import threading
import time
from pathlib import Path

import pytest
from cluster import Instance
from netns import eventually, ip
from preload import no_asan, preload

VIP, SECOND = "10.77.0.50", "10.77.0.51"
TWO = [Instance(), Instance("second", 6380, (SECOND,))]
APPLIES = int(os.environ.get("SVIP_APPLIES", "8"))


def first_of_two(make_cluster, **options):
    """Two masters run; svipd knows only the first."""
    c = make_cluster(start=False, instances=TWO, **options)
    for name in c.nodes:
        c.write_config(name, c.config(TWO[:1]))
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    return c


@pytest.fixture
def c(make_cluster):
    return first_of_two(make_cluster)


def write(c, text, name="new.conf"):
    path = c.dir / name
    path.write_text(text)
    return str(path)


def apply(c, name, path, *args):
    """(exit status, {host: its entry}, the whole answer)."""
    done = c.svipctl(name, "-j", "config", "apply", path, *args, timeout=60)
    answer = json.loads(done.stdout)
    return done.returncode, {c.host_of(n["node"]): n for n in answer.get("nodes", [])}, answer


def verdicts(nodes):
    return {name: n["verdict"] for name, n in nodes.items()}


def body(c, name):
    """What is in a host's file, without the first line of a version."""
    text = (c.hosts[name].dir / "svipd.conf").read_text()
    return text.split("\n", 1)[1] if text.startswith("# svipd: configuration ") else text


def knows(c, name):
    status = c.status(name)
    return status and [i["name"] for i in status["instances"]]


def in_force(c, text, instances):
    return all(body(c, n) == text and knows(c, n) == instances for n in c.nodes)


def all_have(c, text, instances):
    return in_force(c, text, instances) and not any((c.hosts[n].dir / "svipd.conf.new").exists() for n in c.nodes)


def describe(c):
    return lambda: "\n".join(f"{n}: {knows(c, n)} {(c.hosts[n].dir / 'svipd.conf').read_text()[:200]!r}\n"
                             f"{c.hosts[n].log()[-1500:]}" for n in c.nodes)


@pytest.mark.quick
def test_a_file_is_taken_over_by_all_and_back_again(c):
    old, new = c.config(TWO[:1]), c.config(TWO)
    said = c.svipctl("h2", "config", "apply", write(c, new), timeout=60)
    assert said.returncode == 0, said.stdout + said.stderr
    assert said.stdout.splitlines()[-1] == "configuration 1 is active" and said.stdout.count("done") == 3
    assert all_have(c, new, ["mymaster", "second"]), describe(c)()
    files = {(c.hosts[n].dir / "svipd.conf").read_text() for n in c.nodes}
    assert len(files) == 1 and files.pop().startswith("# svipd: configuration 1 ")
    c.wait_holder("h1", instance=TWO[1])
    c.wait_peers()
    assert all(p["config"] == "same" for p in c.status("h3")["peers"])
    assert apply(c, "h1", write(c, new))[0] == 0, "once more: it isn't what would be taken back"
    said = c.svipctl("h3", "config", "rollback", timeout=60)
    assert said.returncode == 0, said.stdout + said.stderr
    assert "configuration 3 is active" in said.stdout
    assert all_have(c, old, ["mymaster"]), describe(c)()
    assert c.observer.moves(VIP) == ["h1"], "the one that stays was not touched"
    assert not any("keeps an address" in c.hosts[n].log() or "has not removed" in c.hosts[n].log() for n in c.nodes)


def test_an_earlier_file_that_is_put_back_on_one_host_stays_there(c):
    old, new = c.config(TWO[:1]), c.config(TWO)
    assert apply(c, "h1", write(c, new))[0] == 0
    (c.hosts["h2"].dir / "svipd.conf").write_text(old)
    said = c.svipctl("h2", "reload")
    assert said.returncode == 0, said.stderr
    time.sleep(2)  # several heartbeats: the others' file would have come by now
    assert body(c, "h2") == old and c.status("h2")["file"]["differs"] == "address"


@pytest.mark.ci
def test_root_takes_back_only_what_svipd_itself_could_read(c):
    secret = c.dir / "secret"
    secret.write_text(c.config(TWO))
    secret.chmod(0o600)
    (c.hosts["h1"].dir / "svipd.conf.old").symlink_to(secret)
    said = c.svipctl("h1", "config", "rollback")
    assert said.returncode == 1 and "Permission denied" in said.stderr, said
    (c.hosts["h1"].dir / "svipd.conf").unlink()
    assert "configuration file is gone" in c.svipctl("h1", "config", "rollback").stderr
    assert all(knows(c, n) == ["mymaster"] for n in c.nodes)


@pytest.mark.auto_failover_off  # its note names each node's own file, so the reports would differ
def test_a_warning_about_an_included_file_names_that_file(c):
    more = c.dir / "more.conf"
    more.write_text('\nvip "more" { interface = "eth0" address = "10.77.0.59/24" }\n')
    more.chmod(0o644)
    said = c.svipctl("h1", "config", "apply", write(c, c.config(TWO[:1]) + f'include = "{more}"\n'), timeout=60)
    assert said.returncode == 0 and f"every node: {more}:2: warning: " in said.stdout, said


def test_a_file_saved_on_windows_with_quotes_in_a_value_comes_into_force(make_cluster):
    c = first_of_two(make_cluster, lease=4.0)  # a much shorter one follows, and the address must not fall silent meanwhile
    path = c.dir / "new.conf"
    text = c.config(TWO[:1], lease='"1200ms"', notify="""'/bin/echo "a b"'""")
    path.write_bytes(("\ufeff" + text).replace("\n", "\r\n").encode())
    status, nodes, answer = apply(c, "h1", str(path))
    assert status == 0 and set(verdicts(nodes).values()) == {"done"}, answer
    inforce = [c.hosts[n].dir / "svipd.conf.inforce" for n in c.nodes]
    eventually(lambda: all('lease = "1200ms"' in f.read_text() for f in inforce if f.exists()) and all(f.exists() for f in inforce), describe(c))
    assert all("""notify = '/bin/echo "a b"'""" in f.read_text() for f in inforce)
    c.stop_svipd("h2")
    c.start_svipd("h2")
    c.wait_peers()
    done = c.svipctl("h2", "config", "diff")
    assert done.returncode == 0 and done.stdout.count(": same\n") == 2, done.stdout + done.stderr
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.ci
@pytest.mark.root
def test_what_one_node_refuses_changes_nothing_anywhere(c):
    old = c.config(TWO[:1])
    before = {n: (c.hosts[n].dir / "svipd.conf").stat().st_ino for n in c.nodes}

    def refused(path, *who):
        status, nodes, answer = apply(c, "h1", path)
        assert status == 1 and answer["error"] == "config-refused", answer
        assert {n for n, v in verdicts(nodes).items() if v == "refuses"} == set(who), answer
        assert all_have(c, old, ["mymaster"]), describe(c)()
        assert {n: (c.hosts[n].dir / "svipd.conf").stat().st_ino for n in c.nodes} == before
        return nodes

    assert "larger than 500 KiB" in c.svipctl("h1", "config", "apply", "/dev/zero", timeout=60).stderr, "an endless one"
    nodes = refused(write(c, old + "colour = \"red\"\n"), "h1", "h2", "h3")
    line = len(old.splitlines()) + 1
    assert all(f"svipd.conf:{line + 1}: colour: " in n["report"] for n in nodes.values()), nodes  # behind the version's line
    said = c.svipctl("h1", "config", "apply", write(c, old + "colour = \"red\"\n"), timeout=60)
    assert said.returncode == 1 and f"{c.address('h2')}: line {line}: colour: unknown key" in said.stdout, said.stdout
    assert "nothing has been changed on any node" in said.stderr
    assert "restart" in refused(write(c, c.config(TWO[:1], heartbeat='"80ms"')), "h1", "h2", "h3")["h2"]["report"]
    assert "script-user" in refused(write(c, c.config(TWO[:1], script_user='"daemon"')), "h1", "h2", "h3")["h2"]["report"]
    said = c.svipctl("h1", "config", "apply", write(c, old.replace('"eth0"', '"second0"')), timeout=60)
    assert 'every node: vip "mymaster": interface: "second0" is not there' in said.stdout, said.stdout
    for name in ("h1", "h2"):
        ip("link add second0 type bridge", ns=c.hosts[name].ns)
    assert "second0" in refused(write(c, old.replace('"eth0"', '"second0"')), "h3")["h3"]["report"]
    secret = Path(c.write_key("SECRET", name="secret"))  # svipd may read it, as it must a password
    said = refused(write(c, old + f'include = "{secret}"\n'), "h1", "h2", "h3")["h2"]["report"]
    assert f"{secret}:1: error not shown" in said and "svipd -t" in said and "SECRET" not in said, said
    key = c.write_key("ab" * 32, name="other-key")
    assert "key rotate" in refused(write(c, c.config(TWO[:1], key_file=f'"{key}"')), "h1", "h2", "h3")["h2"]["report"]
    (c.hosts["h3"].dir / "svipd.conf.new").mkdir()
    nodes = json.loads(c.svipctl("h2", "-j", "config", "apply", write(c, c.config(TWO)), timeout=60).stdout)["nodes"]
    assert [n["verdict"] for n in nodes if c.host_of(n["node"]) == "h3"] == ["refuses"]
    assert "svipd.conf.new" in nodes[2]["report"]
    (c.hosts["h3"].dir / "svipd.conf.new").rmdir()
    assert all_have(c, old, ["mymaster"])


def test_a_full_disk_is_told_before_anything_changes(c):
    path = c.hosts["h2"].dir / "svipd.conf"
    folder = c.hosts["h2"].dir / "small"
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32k,mode=755,uid=nobody", "none", str(folder)], check=True)
    try:
        (folder / "svipd.conf").write_bytes(path.read_bytes())
        path.unlink()
        path.symlink_to(folder / "svipd.conf")
        big = c.config(TWO) + "# and so on\n" * 4000
        status, nodes, _ = apply(c, "h1", write(c, big))
        assert status == 1 and verdicts(nodes) == {"h1": "agrees", "h2": "refuses", "h3": "agrees"}
        assert "No space left on device" in nodes["h2"]["report"]
        assert all_have(c, c.config(TWO[:1]), ["mymaster"]), describe(c)()
        status, nodes, _ = apply(c, "h1", write(c, c.config(TWO)))
        assert status == 0 and path.is_symlink() and body(c, "h2") == c.config(TWO)
    finally:
        subprocess.run(["umount", "-l", str(folder)], check=True)


def test_who_is_missing_needs_leave_and_catches_up(c):
    new = c.config(TWO)
    c.signal("h3", signal.SIGSTOP)
    nodes = apply(c, "h1", write(c, new))[1]
    c.signal("h3", signal.SIGCONT)
    assert nodes["h3"]["report"].startswith(("no answer within ", "it does not respond", "the main process does not answer")), nodes
    c.stop_svipd("h3")
    eventually(lambda: any(p["state"] != "alive" for p in c.status("h1")["peers"]), "h3 is missed")
    status, nodes, answer = apply(c, "h1", write(c, new))
    assert status == 1 and nodes["h3"]["verdict"] == "unreachable", answer
    assert verdicts(nodes)["h1"] == "not-asked"
    status, nodes, _ = apply(c, "h1", write(c, new), "--absent-ok", c.address("h3"))
    assert status == 0 and verdicts(nodes) == {"h1": "done", "h2": "done", "h3": "absent"}
    c.wait_holder("h1", instance=TWO[1])  # what h3 said before doesn't stand against it
    c.start_svipd("h3")
    eventually(lambda: all_have(c, new, ["mymaster", "second"]), describe(c))
    eventually(lambda: "was fetched from a peer" in c.hosts["h3"].log(), describe(c))


def test_what_was_edited_on_a_missing_node_is_not_lost(c):
    c.stop_svipd("h3")
    edited = c.config(TWO[:1], notify_timeout='"20s"')
    c.write_config("h3", edited)
    eventually(lambda: any(p["state"] != "alive" for p in c.status("h1")["peers"]), "h3 is missed")
    assert apply(c, "h1", write(c, c.config(TWO)), "--absent-ok", c.address("h3"))[0] == 0
    c.start_svipd("h3")
    eventually(lambda: "has been edited" in c.hosts["h3"].log(), describe(c))
    assert body(c, "h3") == edited
    eventually(lambda: all(p["state"] == "alive" for n in c.nodes for p in c.status(n)["peers"]), "all hear each other")
    assert apply(c, "h3", write(c, c.config(TWO)))[0] == 0
    assert all_have(c, c.config(TWO), ["mymaster", "second"]), describe(c)()


def test_of_two_at_once_one_wins(c):
    texts = {n: c.config(TWO, notify_timeout=f'"{k}s"') for k, n in enumerate(c.nodes, 11)}
    for _ in range(5):
        done = {}

        def run(n):
            done[n] = c.svipctl(n, "-j", "config", "apply", write(c, texts[n], f"{n}.conf"), timeout=60)

        threads = [threading.Thread(target=run, args=(n,)) for n in c.nodes]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        won = [n for n in c.nodes if done[n].returncode == 0]
        assert won, {n: d.stdout for n, d in done.items()}
        assert len({body(c, n) for n in c.nodes}) == 1 and body(c, "h1") in [texts[n] for n in won]
        for n in set(c.nodes) - set(won):
            assert "another change" in done[n].stdout or "a later one" in done[n].stdout, done[n].stdout


def test_who_was_killed_when_an_address_left_the_file_removes_it_first(make_cluster):
    """With a saved active configuration the edit would wait for all nodes, so there is none: the file takes effect at the start."""
    c = first_of_two(make_cluster, lease=4.0)  # longer than a start on a slow machine
    assert apply(c, "h1", write(c, c.config(TWO)))[0] == 0
    c.wait_holder("h1", instance=TWO[1])
    path = c.hosts["h1"].dir / "svipd.conf"
    c.end("h1", "svipd", signal.SIGKILL)
    path.rename(f"{path}.old")
    path.with_name("svipd.conf.inforce").unlink(missing_ok=True)
    path.write_text(c.config(TWO[:1]))
    c.start_svipd("h1")
    assert f"{SECOND}: left by the previous svipd" in c.hosts["h1"].log()
    assert c.observer.holds(SECOND)[0].end, "though the others may bring it back"


@no_asan
@pytest.mark.parametrize("asked", ["h1", "h2"], ids=["it coordinates", "another coordinates"])
def test_a_holder_killed_between_the_rename_and_the_reload_drops_the_removed_address(make_cluster, tmp_path_factory, asked):
    c = make_cluster(start=False, instances=TWO, lease=4.0)  # longer than a start on a slow machine
    c.start(svipd=False)
    with preload(tmp_path_factory, "hangrename")():
        c.start_svipd("h1")
    for name in ("h2", "h3"):
        c.start_svipd(name)
    for instance in TWO:
        c.wait_holder("h1", instance=instance)
    c.wait_peers()
    eventually((c.hosts["h1"].dir / "svipd.conf.inforce").exists, "the active configuration is saved")
    new = c.config(TWO[:1])
    client = c.begin_svipctl(asked, "config", "apply", write(c, new), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    eventually(lambda: body(c, "h1") == new, "h1 has renamed the new file")
    assert c.holders(SECOND) == {"h1"}, "it has not reloaded"
    c.end("h1", "svipd", signal.SIGKILL)
    before = len(c.hosts["h1"].log())
    c.start_svipd("h1")
    client.wait(60)
    eventually(lambda: all_have(c, new, ["mymaster"]), describe(c), patience=45)
    assert f"{SECOND}: left by the previous svipd" in c.hosts["h1"].log()[before:], "removed, not left to expire"
    assert SECOND not in ip("address show", ns=c.hosts["h1"].ns)
    eventually(lambda: SECOND not in (c.hosts["h1"].dir / "svipd.conf.inforce").read_text(), "the new one is saved as active")
    assert c.holders() == {"h1"} and c.observer.moves(SECOND) == ["h1"]
    assert c.observer.moves(VIP) == ["h1"], "the one that stays was not touched"


def test_a_kill_at_any_time_leaves_all_old_or_all_new(c):
    seed = int(os.environ.get("SVIP_SEED", random.randrange(1 << 30)))
    chance = random.Random(seed)
    texts, names, now = [c.config(TWO[:1]), c.config(TWO)], [["mymaster"], ["mymaster", "second"]], 0
    ends = []
    for k in range(APPLIES):
        asked, victim = chance.choice(c.nodes), chance.choice(c.nodes)
        client = c.begin_svipctl(asked, "config", "apply", write(c, texts[1 - now]), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(chance.random() * 0.06)
        c.end(victim, "svipd", signal.SIGKILL)
        client.wait(60)
        time.sleep(chance.random() * 2)
        c.start_svipd(victim)
        eventually(lambda: any(in_force(c, texts[i], names[i]) for i in range(2)), lambda: f"seed {seed}, {k}\n{describe(c)()}", patience=45)
        ends.append(body(c, "h1") == texts[1 - now])
        now = int(body(c, "h1") == texts[1])
        c.wait_peers()
    # What was staged and not heard of again would be dropped after 30 s, and stands in nobody's way before.
    status, nodes, _ = apply(c, "h1", write(c, texts[1 - now]))
    assert status == 0 and all_have(c, texts[1 - now], names[1 - now]), (seed, nodes)
    assert c.observer.moves(VIP)[:1] == ["h1"]


@pytest.mark.ci
def test_a_link_to_where_the_daemon_may_not_write_is_not_followed_there(c):
    """The folder belongs to the daemon's user: whoever is that could put any text in the place of any file, if root did it."""
    roots, file = c.dir / "roots", c.hosts["h2"].dir / "svipd.conf"
    roots.mkdir()
    file.rename(roots / "profile")
    file.symlink_to(roots / "profile")
    before = (roots / "profile").read_text()
    status, nodes, _ = apply(c, "h1", write(c, f"/*\n: a line for root's shell\n*/\n{c.config(TWO[:1])}"))
    assert (roots / "profile").read_text() == before
    assert status == 1 and "svipd's user needs write permission on the directory" in nodes["h2"]["report"]
