# SPDX-License-Identifier: BSD-2-Clause
"""svipctl config generate: a file for what a Sentinel knows."""

import os
import pty
import random
import re
import select
import shlex
import shutil
import signal
import subprocess

from contextlib import contextmanager

import netns
import pytest
from certificates import SERVER, Authority, openssl, secure
from cluster import SENTINEL_PORT, Instance, program
from diagnoses import verdict
from fakesentinel import FakeSentinel
from routed import Subnets

SENTINEL = "10.77.0.11:26379"


def generate(c, host, *args, check=True):
    return netns.run(c.hosts[host].ns, program("svipctl"), "config", "generate", *args, check=check)


def written(text):
    """The values of a file's lists, and the names of its blocks."""
    lists = {key: set(re.findall(r'"([^"]+)"', value)) for key, value in re.findall(r"^(\w+)\s*= \{(.*)\}", text, re.M)}
    return lists, re.findall(r'^vip "([^"]+)"', text, re.M)


@pytest.mark.quick
def test_it_finds_what_there_is_and_svipd_takes_it_once_the_addresses_are_filled_in(make_cluster):
    c = make_cluster(instances=[Instance(), Instance(name="other", port=6380, vips=["10.77.0.51"])])
    c.wait_sentinels()
    text = generate(c, "h2", "--sentinel", SENTINEL)
    lists, blocks = written(text)
    assert lists["nodes"] == {c.address(n) for n in c.nodes}
    assert lists["sentinels"] == {f"{c.address(n)}:26379" for n in c.sentinels}
    assert blocks == ["mymaster", "other"] and 'redis     = "6380"' in text and text.count('interface = "eth0"\n') == 2
    host = c.hosts["h2"]
    key = host.dir / "generated.key"
    subprocess.run([program("svipctl"), "keygen", str(key)], check=True)
    # The default user depends on the machine, and under systemd "svipd -t" reads the key as that user.
    shutil.chown(key, "nobody", "nogroup")
    text = 'user = "nobody"\n' + text.replace("/etc/svipd/key\"", f"{key}\"", 1)
    file = host.dir / "generated.conf"

    def judged():
        file.write_text(text)
        return netns.run(host.ns, "sh", "-c", f"{shlex.quote(program('svipd'))} -t -f {file} 2>&1; echo rc=$?")
    answer = judged()
    assert "CHANGE-ME" in answer and "rc=0" not in answer, "it is not taken as it is"
    text = text.replace("CHANGE-ME", "10.77.0.60", 1).replace("CHANGE-ME", "10.77.0.61", 1)
    answer = judged()
    assert "rc=0" in answer, answer
    text, choices = re.subn(r"^#(?=expedite-failover|fence)", "", text, flags=re.M)
    assert choices == 2 and "rc=0" in judged()


@pytest.mark.ci
@pytest.mark.parametrize("routed", [False, True])
def test_hosts_in_different_subnets_are_reported_on_the_terminal(make_cluster, routed):
    c = make_cluster(probe=False, **({"kind": Subnets} if routed else {}))
    c.wait_sentinels()
    terminal = netns.run(c.hosts["h1"].ns, "sh", "-c", '"$@" 2>&1 >/dev/null', "sh", program("svipctl"), "config", "generate",
                         "--sentinel", f"{c.address('h1')}:26379")
    assert ("are in different subnets" in terminal and "NETWORKS.md" in terminal) if routed else terminal == ""


def test_generate_and_check_advise_against_a_short_timeout(make_cluster):
    c = make_cluster(down_after=3000)
    advice = "SENTINEL SET mymaster down-after-milliseconds 10000"

    def is_noted():
        return "is 3000 on" in c.svipctl("h1", "-j", "check", timeout=30).stdout
    netns.eventually(is_noted, "check notes the timeout", patience=30)
    assert advice in generate(c, "h2", "--sentinel", SENTINEL)
    for node in c.sentinels:
        with c.redis(node, 26379) as r:
            r.call(*advice.split())
    netns.eventually(lambda: not is_noted(), "check is content", patience=30)
    assert advice not in generate(c, "h2", "--sentinel", SENTINEL)


def test_a_sentinel_asked_by_loopback_is_written_at_the_address_that_others_use(make_cluster):
    c = make_cluster()
    c.wait_sentinels()
    lists, _ = written(generate(c, "h3", "--sentinel", "127.0.0.1:26379"))
    assert lists["sentinels"] == {f"{c.address(n)}:26379" for n in c.sentinels}


@pytest.mark.ci
def test_a_sentinel_asked_at_a_vip_is_written_at_the_address_that_others_use(make_cluster):
    c = make_cluster()
    c.wait_sentinels()
    netns.run(c.hosts["h3"].ns, "ip", "address", "add", "10.77.0.60/32", "dev", "eth0")

    def assert_own_addresses(*options):
        done = attempt(c, *options, sentinel="10.77.0.60:26379")
        assert written(done.stdout)[0]["sentinels"] == {f"{c.address(n)}:26379" for n in c.sentinels} and not done.stderr, done
    assert_own_addresses()
    login = ("--sentinel-user", "admin", "--sentinel-password-file", c.write_key("hush", name="password"))
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("ACL", "SETUSER", "admin", "on", ">hush", "+@all")
            if name != "h3":
                sentinel.call("ACL", "SETUSER", "default", "-sentinel")
    assert_own_addresses(*login)
    assert "10.77.0.60:26379: no other Sentinel has confirmed" in attempt(c, sentinel="10.77.0.60:26379").stderr
    assert attempt(c, sentinel="10.77.0.13:26379").stderr == ""


def test_a_host_that_is_no_node_says_that_the_interface_is_a_guess(make_cluster):
    c = make_cluster()
    assert "a guess" in generate(c, "client", "--sentinel", SENTINEL)


def test_sentinels_that_are_down_become_comments(make_cluster):
    c = make_cluster()
    c.end("h3", "sentinel")
    netns.eventually(lambda: "# Sentinel 10.77.0.13:26379 is down" in generate(c, "h2", "--sentinel", SENTINEL), "it is a comment")
    assert written(generate(c, "h2", "--sentinel", SENTINEL))[0]["sentinels"] == {SENTINEL, "10.77.0.12:26379"}


@pytest.mark.auto_failover_off
def test_it_asks_for_passwords_and_writes_their_lines(make_cluster):
    c = make_cluster()
    assert not re.search(r"^\S+-password-file", generate(c, "h2", "--sentinel", SENTINEL).replace("#redis", "# redis"), re.M)
    for name in c.nodes:
        c.stop_svipd(name)
    with c.redis("h1") as r, c.redis("h1", 26379) as s:
        r.call("CONFIG", "SET", "requirepass", "other")
        s.call("ACL", "SETUSER", "default", ">hush")
        argv = ["ip", "netns", "exec", c.hosts["h2"].ns, program("svipctl"), "config", "generate", "--sentinel", SENTINEL]
        done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30)
        assert done.returncode == 1 and "--sentinel-password-file" in done.stderr and not done.stdout
        keyboard, terminal = pty.openpty()
        with subprocess.Popen(argv, stdin=terminal, stderr=terminal, stdout=subprocess.PIPE, text=True, start_new_session=True) as typed:
            assert select.select([keyboard], [], [], 20)[0] and b"Password of Sentinel" in os.read(keyboard, 200)
            os.write(keyboard, b"hush\n")
            text = typed.communicate(timeout=30)[0]
        said = os.read(keyboard, 2000)
        os.close(keyboard), os.close(terminal)
        r.call("CONFIG", "SET", "requirepass", "")
        s.call("ACL", "SETUSER", "default", "nopass")
    assert re.findall(r"^(\w+)-password-file = ", text, re.M) == ["sentinel", "redis"] and "hush" not in text
    assert b"Redis requires a password" in said and b"hush" not in said


@pytest.mark.ci
def test_what_can_not_be_asked_is_said():
    def ctl(*args):
        return subprocess.run([program("svipctl"), *args], capture_output=True, text=True, timeout=20)
    done = ctl("config", "generate", "--sentinel", "127.0.0.1:1")
    assert done.returncode == 1 and "127.0.0.1:1: Connection refused" in done.stderr and not done.stdout
    assert ctl("config", "generate").returncode == 2
    assert ctl("config", "nonsense").returncode == 2
    assert ctl("config", "generate", "--sentinel", "a:b:c:d e").returncode == 1
    done = ctl("config", "generate", "--sentinel", "127.0.0.1:1", "--sentinel-password-file", "/nonexistent")
    assert done.returncode == 1 and "/nonexistent: No such file" in done.stderr


@contextmanager
def lying(c, *names):
    """In place of h1's Sentinel one that monitors masters of these names."""
    sentinel = c.add(FakeSentinel(c.hosts["h1"].ns, {name: (c.address("h1"), 6379, 1) for name in names}))
    try:
        netns.run(c.hosts["h1"].ns, "sh", "-c", "for i in $(seq 50); do ss -Hltn | grep -q :26379 && break; sleep 0.1; done")
        yield
    finally:
        sentinel.kill()


def test_masters_that_svipd_can_not_follow_are_left_out_and_named(make_cluster):
    c = make_cluster(start=False)

    def said(*names):
        with lying(c, *names):
            return netns.run(c.hosts["h2"].ns, "sh", "-c", f"{shlex.quote(program('svipctl'))} config generate --sentinel {SENTINEL} 2>&1; echo rc=$?")
    text = said("cache:prod", "good", 'm" {\n}\nnotify = "/bin/sh', "red\x1b[31m", "x" * 64)
    assert written(text)[1] == ["good"] and 'cluster   = "good"' in text and "rc=0" in text, text
    assert "svipctl: cache:prod: this master is skipped" in text and "red<U+001B>[31m: " in text and "\x1b" not in text, text
    assert "\nnotify" not in text, text
    text = said("cache:prod")
    assert "rc=1" in text and "vip" not in text.replace("svip", ""), text


@pytest.mark.ci
def test_whatever_it_writes_svipd_reads_as_the_same(make_cluster):
    """Users and paths of any characters, relative ones, too. SEED repeats a run."""
    seed = int(os.environ.get("SEED", random.randrange(1 << 32)))
    rng = random.Random(seed)
    print(f"SEED={seed}")
    c = make_cluster(start=False)
    host = c.hosts["h2"]
    key = c.write_key("01" * 32, name="generated.key")
    file = host.dir / "generated.conf"
    with lying(c, "good"):
        for _ in range(12):
            user, name = ("".join(rng.choices(["a", "B", "'", '"', "#", "//", "{", "=", ",", "é", "\u2010", "\\", "${", "\x07"],
                                              weights=[9, 9, 2, 2, 2, 2, 2, 2, 2, 2, 2, .3, .3, .3], k=6)) for _ in range(2))
            secret = host.dir / name.replace("/", "_")
            secret.write_text("\ufeffhush\r\n")
            secret.chmod(0o600)
            done = netns.run(host.ns, "sh", "-c", 'cd "$1"; shift; "$@" 2>&1', "sh", str(host.dir), program("svipctl"), "config", "generate",
                             "--sentinel", SENTINEL, "--sentinel-user", user, "--sentinel-password-file", secret.name, check=False)
            if any(odd in user + name for odd in ("\\", "${", "\x07")) or {"'", '"'} <= set(user) or {"'", '"'} <= set(name):
                assert "can't be written in svipd.conf" in done and "vip" not in done.replace("svip", ""), (user, name, done)
                continue
            for what, value in (("user", user), ("password-file", secret)):
                assert re.search(rf"^sentinel-{what} = (['\"]){re.escape(str(value))}\1$", done, re.M), (value, done)
            file.write_text(done.replace("CHANGE-ME", "10.77.0.60").replace("/etc/svipd/key", str(key), 1))
            answer = netns.run(host.ns, "sh", "-c", f"{shlex.quote(program('svipd'))} -t -f {file} 2>&1; echo rc=$?")
            assert "rc=0" in answer, (user, name, answer)


def attempt(c, *args, sentinel=SENTINEL):
    with netns.inside(c.hosts["h2"].ns):
        return subprocess.run([program("svipctl"), "config", "generate", "--sentinel", sentinel, *map(str, args)],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def advised(done, words):
    """The command in generate's messages that has these words."""
    return shlex.split(re.search(rf": ((?:env -u \w+ )?\w+-cli .*{words}.*)", done.stderr)[1])


@pytest.mark.ci
def test_it_finds_hidden_replicas_and_says_how_to_remove_a_master_that_it_cannot_use(make_cluster, monkeypatch):
    monkeypatch.setenv("REDISCLI_AUTH", "only-for-redis")
    c = make_cluster(start=False, probe=False, instances=[Instance("prod")])
    c.start(svipd=False)
    c.wait_sentinels()
    with c.redis("h1", SENTINEL_PORT) as sentinel, c.redis("h3") as hidden:
        hidden.call("CONFIG", "SET", "replica-announced", "no")
        netns.eventually(lambda: len(sentinel.call("SENTINEL", "REPLICAS", "prod")) == 1, "Sentinel hides h3", patience=30)
        done = attempt(c)
        assert written(done.stdout)[0]["nodes"] == {c.address(n) for n in c.nodes} and not done.stderr, done
        sentinel.call("ACL", "SETUSER", "default", "-@all", "+info", "+ping", "+acl", "+sentinel|masters", "+sentinel|replicas", "+sentinel|sentinels")
        assert "# Sentinel hides a replica of prod" in attempt(c).stdout
        sentinel.call("ACL", "SETUSER", "default", "+@all")
        for address, status, words in ((c.address("h1"), 0, "the same Redis as prod"), ("127.0.0.1", 1, "a loopback address")):
            sentinel.call("SENTINEL", "MONITOR", "mymaster", address, 6379, 2)
            done = attempt(c)
            assert done.returncode == status and re.search(f"mymaster: .*{words}", done.stderr), done
            assert written(done.stdout)[1] == ["prod"] * (status == 0)
            pasted = netns.run(c.hosts["h2"].ns, "sh", "-c", shlex.join(advised(done, "SENTINEL REMOVE mymaster")) + " 2>&1")
            assert pasted.strip() == "OK"
    assert written(attempt(c).stdout)[1] == ["prod"]


def set_on_replica(c, host, key, value, *shown, port=6379):
    """Changes a setting, and waits until the first Sentinel's copy of that Redis' INFO has these lines."""
    with c.redis(host, port) as r, c.redis("h1", SENTINEL_PORT) as sentinel, c.hurried():
        r.call("CONFIG", "SET", key, value)
        if key == "masterauth":
            r.call("CLIENT", "KILL", "TYPE", "master")
        name = next(i.name for i in c.instances if i.port == port)
        lines = {re.search(r"run_id:\w+", r.call("INFO", "server"))[0], *shown}
        netns.eventually(lambda: any(lines <= set((info or "").split()) for _, info in sentinel.call("SENTINEL", "INFO-CACHE", name)[1]),
                         f"Sentinel has read {shown}", patience=30)


@pytest.mark.ci
def test_it_leaves_out_a_host_that_only_has_replicas_with_priority_0(make_cluster):
    c = make_cluster(start=False, probe=False, hosts=4, sentinels=["h1", "h2", "h3"],
                     instances=[Instance(), Instance("other", 6380, ["10.77.0.51"])])
    c.start(svipd=False)
    c.wait_sentinels()
    everyone, backup, linked = {c.address(n) for n in c.nodes}, c.address("h4"), "master_link_status:up"

    def check(nodes, comment=""):
        done = attempt(c)
        assert written(done.stdout)[0]["nodes"] == nodes and comment in done.stdout and not done.stderr, done
        assert done.stdout.count("replica-priority") == bool(comment), done

    for host, port in ("h3", 6379), ("h3", 6380), ("h4", 6379):
        set_on_replica(c, host, "replica-priority", 0, "slave_priority:0", linked, port=port)
    check(everyone)  # h3 has a Sentinel, and h4 can become the other master
    assert written(generate(c, "h3", "--sentinel", "127.0.0.1:26379"))[0]["nodes"] == everyone
    set_on_replica(c, "h4", "replica-priority", 0, "slave_priority:0", linked, port=6380)
    check(everyone - {backup}, f"# {backup} is left out")
    set_on_replica(c, "h4", "replica-announced", "no", "replica_announced:0", linked, port=6380)
    check(everyone - {backup}, f"# {backup} is left out")
    set_on_replica(c, "h4", "masterauth", "outdated", "master_link_status:down")
    check(everyone, f"# {backup} has replica-priority 0 and is not in sync, so max-data-loss may have set that")


def password_files(text):
    """{block: the name of its password file}; "" is the file's own."""
    parts = ["", *re.split(r'^vip "(\w+)"', text, flags=re.M)]
    return {name: file for name, part in zip(parts[::2], parts[1::2]) for file in re.findall(r'^\t?redis-password-file = ".*/(.*)"', part, re.M)}


@pytest.mark.ci
def test_it_finds_out_which_masters_share_a_password(make_cluster):
    masters = [Instance(name, 6379 + i, (f"10.77.0.{50 + i}",)) for i, name in enumerate("abc")]
    c = make_cluster(start=False, instances=masters)
    c.start_redis("h1")
    c.add(FakeSentinel(c.hosts["h1"].ns, {i.name: (c.address("h1"), i.port, 1) for i in masters}))
    admin = [netns.eventually(lambda: c.redis("h1", i.port), "Redis listens") for i in masters]
    netns.eventually(lambda: attempt(c).returncode == 0, "Sentinel answers")
    given = ("--redis-password-file", c.write_key("one", name="given"))

    def with_passwords(words, *args):
        for r, word in zip(admin, words):
            r.call("CONFIG", "SET", "requirepass", word)
            word and r.call("AUTH", word)
        return attempt(c, *args)
    assert password_files(with_passwords(["one", "one", "one"], *given).stdout) == {"": "given"}
    done = with_passwords(["one", "two", "one"], *given)
    assert password_files(done.stdout) == {"": "given", "b": "redis-b.password"} and "b has another password" in done.stderr
    done = attempt(c)
    assert password_files(done.stdout) == {"": "redis.password"} and "assumes that 3 masters share" in done.stderr
    assert password_files(with_passwords(["one", "two", ""], *given).stdout) == {"a": "given", "b": "redis-b.password"}
    assert password_files(with_passwords(["", "two", ""]).stdout) == {"b": "redis.password"}
    done = attempt(c, *given)
    assert done.returncode == 1 and "no master accepts this password" in done.stderr and not done.stdout
    for r in admin:
        r.close()


def test_certificates_with_only_names_give_a_file_that_works_or_a_plain_error(make_cluster):
    c = make_cluster(start=False, probe=False, redis=SERVER.format(port=6379), sentinel=SERVER.format(port=SENTINEL_PORT), lease=4.0)
    secure(c, names=lambda host: [f"DNS:{host}.example.test"])
    other = Authority(c.dir, "other")
    other.sign("foreign")
    ca, cert, key = ("--cacert", c.authority.crt), ("--cert", c.dir / "svipd.crt"), ("--key", c.dir / "svipd.key")
    good = (*ca, *cert, *key)
    for args, words in [
            ((), "if it uses TLS, add --cacert"),
            (ca, "requires a client certificate"),
            ((*ca, *cert), "must be given together"),
            (("--cacert", other.crt, *cert, *key), "not issued by the CA in --cacert"),
            (("--cacert", c.dir / "key", *cert, *key), "--cacert is not a certificate"),
            (("--cacert", c.dir / "missing", *cert, *key), "missing: No such file"),
            ((*ca, "--cert", c.dir / "foreign.crt", "--key", c.dir / "foreign.key"), "rejects the certificate in --cert"),
            ((*ca, *cert, "--key", c.dir / "foreign.key"), "--key is not the key of"),
            ((*good, "--server-name", "wrong.test"), "its certificate is for h1.example.test, not for wrong.test"),
            ((*good, "--server-name", "h1.example.test"), "all certificates match --server-name .example.test"),
            ((*good, "--sentinel-password-file", c.dir / "key"), "no password is sent"),
            ((*good, "--redis-password-file", c.dir / "key"), "no password is sent")]:
        done = attempt(c, *args)
        assert done.returncode == 1 and words in done.stderr and done.stderr.count("\n") == 1 and not done.stdout, (args, done)
    assert 'server-name = ".example.test"' in attempt(c, *good, "--server-name", ".example.test").stdout
    done = attempt(c, *good)
    assert done.returncode == 0 and not done.stderr, done
    for name in c.nodes:
        c.write_config(name, 'user = nobody\ngroup = nogroup\n' + done.stdout.replace("CHANGE-ME", c.all_vips()[0]).replace("/etc/svipd", str(c.dir)))
        c.start_svipd(name)
    assert verdict(c, "h1", 40) is None


def test_a_redis_without_tls_beside_sentinels_with_it_is_noticed(make_cluster):
    c = make_cluster(start=False, probe=False, sentinel=SERVER.format(port=SENTINEL_PORT).replace("tls-replication yes", "tls-auth-clients no"))
    authority = Authority(c.hosts["h1"].dir, "ca")
    authority.sign("host", "DNS:redis.example.test")
    c.start_redis("h1")
    c.start_sentinel("h1")
    netns.eventually(lambda: 'with      = "sentinel"' in attempt(c, "--cacert", authority.crt).stdout, lambda: f"{attempt(c, '--cacert', authority.crt)}")


@pytest.mark.ci
@pytest.mark.redis7
@pytest.mark.parametrize("remedy", ["requirepass s3ntinel", "protected-mode no"])
def test_it_warns_of_a_single_sentinel_beside_replicas(make_cluster, remedy):
    c = make_cluster(start=False, probe=False, sentinel="protected-mode yes\n")
    for name in c.nodes:
        c.start_redis(name)
        c.start_sentinel(name)

    def finds(sentinels, *login):
        done = attempt(c, *login, sentinel="127.0.0.1:26379")
        return done.returncode == 0 and len(written(done.stdout)[0]["sentinels"]) == sentinels and done
    warning = netns.eventually(lambda: finds(1), "they refuse each other", every=0.5).stderr
    assert re.search("`requirepass`.*every application.*`protected-mode no`, which lets everybody", warning)
    for name in c.nodes:
        c.end(name, "sentinel", signal.SIGTERM)
        with open(c.hosts[name].dir / "sentinel.d/sentinel.conf", "a") as conf:
            conf.write(f"{remedy}\n")
        c.start_sentinel(name)
    login = ["--sentinel-password-file", c.write_key("s3ntinel", name="sentinel.password")] * ("requirepass" in remedy)
    assert netns.eventually(lambda: finds(3, *login), "the Sentinels reach each other", every=0.5).stderr == ""


def test_it_warns_of_a_node_without_a_redis_for_one_master(make_cluster):
    other = Instance("other", 6380, ["10.77.0.51"])
    c = make_cluster(start=False, probe=False, instances=[Instance(), other])
    c.start(svipd=False)
    assert attempt(c).stderr == ""
    c.kill_redis("h3", other)
    with c.redis("h1", other.port) as master, c.redis("h1", SENTINEL_PORT) as sentinel:
        netns.eventually(lambda: len(master.call("ROLE")[2]) == 1, "the master has lost that replica")
        sentinel.call("SENTINEL", "RESET", "other")
        netns.eventually(lambda: len(sentinel.call("SENTINEL", "REPLICAS", "other")) == 1, "Sentinel knows the other", patience=30)
    done = attempt(c)
    assert done.returncode == 0 and "other: Sentinel knows no Redis of this master on 10.77.0.13" in done.stderr, done


@pytest.mark.ci
def test_after_a_reset_it_warns_until_the_file_is_complete_again(make_cluster):
    def is_complete():
        done = attempt(c)
        lists, _ = written(done.stdout)
        complete = len(lists["nodes"]) == len(lists["sentinels"]) == 3
        assert complete or "wait 30 s, and generate the file again" in done.stderr, done
        assert "protected-mode" not in done.stderr
        return complete and done.stderr == ""

    c = make_cluster(start=False, probe=False)
    c.start(svipd=False)
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        for _ in range(2):  # the second reset comes just after an INFO, and so 10 s before the next
            sentinel.call("SENTINEL", "RESET", "mymaster")
            netns.eventually(is_complete, "Sentinel knows all servers again", patience=40, every=0.2)


def check_generated(c, text):
    """Returns the result of svipd -t for a generated file, after README's steps."""
    path = c.write_config("h2", text.replace("CHANGE-ME", c.all_vips()[0]).replace("/etc/svipd", str(c.dir)))
    with netns.inside(c.hosts["h2"].ns):
        return subprocess.run([program("svipd"), "-t", "-f", path], capture_output=True, text=True, timeout=30)


def assert_accepted(c, done):
    tested = check_generated(c, done.stdout)
    assert done.returncode == tested.returncode == 0, (done, tested)


def assert_refused(done, words):
    assert done.returncode == 1 and words in done.stderr and not done.stdout, done


def attempt_typing(c, password, *args):
    """Runs generate at a terminal, and types Sentinel's password."""
    keyboard, terminal = pty.openpty()
    with netns.inside(c.hosts["h2"].ns):
        process = subprocess.Popen([program("svipctl"), "config", "generate", "--sentinel", SENTINEL, *map(str, args)], stdin=terminal,
                                   stderr=terminal, stdout=subprocess.PIPE, text=True, start_new_session=True)
    with process:
        assert select.select([keyboard], [], [], 30)[0] and b"Password of Sentinel" in os.read(keyboard, 200)
        os.write(keyboard, password.encode() + b"\n")
        text = process.communicate(timeout=60)[0]
    said = os.read(keyboard, 4000).decode()
    os.close(keyboard), os.close(terminal)
    return subprocess.CompletedProcess(process.args, process.returncode, text, said)


def one_host(make_cluster, **options):
    """Returns a cluster in which only h1's Redis and Sentinel run."""
    c = make_cluster(start=False, probe=False, **options)
    c.start_redis("h1")
    c.start_sentinel("h1")
    netns.eventually(lambda: c.sentinel_view("h1"), "Sentinel answers")
    with netns.eventually(lambda: c.redis("h1"), "Redis listens"):
        return c


@pytest.mark.ci
def test_a_password_is_never_cut_and_its_file_is_one_that_svipd_accepts(make_cluster):
    c = one_host(make_cluster)
    netns.eventually(lambda: attempt(c).stdout.count("is down, and left out") == 2, "the file is stable", every=0.5)
    assert_refused(attempt(c, "--sentinel-user", "svipd"), "--sentinel-user: needs --sentinel-password-file")
    longest = "p" * 1022
    options = "--sentinel-password-file", "--redis-password-file"
    files = [c.write_key(longest, name=name) for name in ("sentinel.password", "redis.password")]
    given = options[0], files[0], options[1], files[1]
    for port in (6379, SENTINEL_PORT):
        with c.redis("h1", port) as r:
            r.call("ACL", "SETUSER", "default", f">{longest}", f">{longest}p", f">{longest * 3}")
    assert_accepted(c, good := attempt(c, *given))
    assert_accepted(c, attempt_typing(c, longest))
    for password in (longest + "p", longest * 3):
        assert_refused(attempt_typing(c, password), "the password: is too long")
    for file in files:
        for text in (longest + "p\n", longest * 3, f"{longest}\n# a remark\n"):
            file.write_text(text)
            assert_refused(attempt(c, *given), f"{file}: is too long")
            assert "at most 1023 bytes" in check_generated(c, good.stdout).stderr
        file.unlink()
        os.mkfifo(file)
        assert_refused(attempt(c, *given), f"{file}: is not a regular file")
        file.unlink()
        c.write_key(longest, name=file.name).chmod(0o644)
        done = attempt(c, *given)
        assert done.stdout == good.stdout and check_generated(c, done.stdout).returncode == 1
        assert f"-m 600 {file} COPY" in done.stderr and "chmod" not in done.stderr, "Redis may use a file in that directory"
        (c.dir / "svipd").mkdir(exist_ok=True)
        file.symlink_to(file.rename(c.dir / "svipd" / file.name))
        done = attempt(c, *given)
        subprocess.run(re.search(r"svipd will reject .*: (chmod .*)", done.stderr)[1], shell=True, check=True)
        assert_accepted(c, done)


@pytest.mark.ci
def test_replicas_that_connect_over_ipv6_are_refused_with_advice_that_works(make_cluster):
    c = one_host(make_cluster)
    c.start_redis("h2")
    with netns.eventually(lambda: c.redis("h2"), "Redis listens") as replica, c.redis("h1", SENTINEL_PORT) as sentinel, c.redis("h1") as master:
        def reset_when_known_as(address):
            netns.eventually(lambda: re.findall(r"ip=(.*?),", master.call("INFO", "replication")) == [address], "the replica connects", patience=30)
            sentinel.call("SENTINEL", "RESET", "mymaster")
            netns.eventually(lambda: [r[r.index("ip") + 1] for r in sentinel.call("SENTINEL", "REPLICAS", "mymaster")] == [address],
                             "Sentinel knows the replica", patience=30)
        replica.call("REPLICAOF", c.hosts["h1"].ip6, 6379)
        reset_when_known_as(c.hosts["h2"].ip6)
        done = attempt(c)
        assert_refused(done, f"{c.hosts['h2'].ip6}: Sentinel knows a Redis at this address, which is IPv6 while 10.77.0.11 is IPv4")
        assert "IPv4 address, and put that address into replica-announce-ip" in done.stderr
        assert "one Sentinel after the other, and wait 30 s after each" in done.stderr
        replica.call("CONFIG", "SET", "replica-announce-ip", c.address("h2"))
        replica.call("CLIENT", "KILL", "TYPE", "master")
        reset_when_known_as(c.address("h2"))
    assert_accepted(c, attempt(c))


@pytest.mark.ci
def test_addresses_that_svipd_rejects_are_refused(make_cluster):
    c = make_cluster(start=False, probe=False)
    netns.run(c.hosts["h2"].ns, "ip", "address", "add", "10.77.0.112/24", "dev", "eth0")
    for address, port, words in (("fe80::12", 6379, "is a link-local address"), ("::ffff:10.77.0.13", 6379, "in IPv6 form"),
                                 ("0.0.0.0", 6379, "is not a valid host address"), ("10.77.0.112", 6379, "belongs to this host as 10.77.0.12 does"),
                                 ("10.77.0.12", 0, "at port 0")):
        sentinel = c.add(FakeSentinel(c.hosts["h1"].ns, {"a": (c.address("h2"), 6379, 1), "b": (address, port, 1)}))
        netns.eventually(lambda: ":26379" in netns.run(c.hosts["h1"].ns, "ss", "-Hltn"), "it listens")
        assert_refused(attempt(c), words)
        sentinel.kill()


@pytest.mark.ci
def test_a_sentinel_that_announces_a_loopback_address_is_refused(make_cluster):
    c = make_cluster(start=False, probe=False)
    c.start(svipd=False)
    c.wait_sentinels()
    with c.redis("h3", SENTINEL_PORT) as sentinel:
        sentinel.call("SENTINEL", "CONFIG", "SET", "announce-ip", "127.0.0.1")
    netns.eventually(lambda: "127.0.0.1:26379: a Sentinel announces this loopback address" in attempt(c).stderr, "it is refused", patience=30)


@pytest.mark.ci
def test_a_sentinel_that_announces_the_port_of_redis_is_refused_until_that_is_corrected(make_cluster):
    c = make_cluster(start=False, probe=False)
    c.start(svipd=False)
    c.wait_sentinels()
    for host, address, asked in (("h3", "10.77.0.13", "10.77.0.11"), ("h1", "10.77.0.11", "10.77.0.12")):  # a replica and the master
        def run():
            return attempt(c, sentinel=f"{asked}:{SENTINEL_PORT}")

        with c.redis(host, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "CONFIG", "SET", "announce-port", "6379")
            netns.eventually(lambda: run().returncode != 0, "it is refused", patience=30)
            assert_refused(run(), f"{address}:6379: a Sentinel announces this as its address")
            assert "announce-port" in run().stderr
            sentinel.call("SENTINEL", "CONFIG", "SET", "announce-port", "0")
        netns.eventually(lambda: f'"{address}:{SENTINEL_PORT}"' in run().stdout, "the file has that Sentinel", patience=30)


@pytest.mark.ci
def test_over_tls_any_password_works_and_only_files_that_svipd_reads(make_cluster):
    c = make_cluster(start=False, probe=False, hosts=2, redis=SERVER.format(port=6379), sentinel=SERVER.format(port=SENTINEL_PORT))
    secure(c)
    files = {"--cacert": c.authority.crt, "--cert": c.dir / "svipd.crt", "--key": c.dir / "svipd.key"}

    def options(**changes):
        return [f"{option}={changes.get(option[2:], file)}" for option, file in files.items()]
    assert_accepted(c, attempt(c, *options()))
    openssl("x509", "-in", files["--cert"], "-outform", "DER", "-out", c.dir / "cert.der")
    openssl("pkey", "-in", files["--key"], "-outform", "DER", "-out", c.dir / "key.der")
    (c.dir / "marked.crt").write_text("\ufeff" + c.authority.crt.read_text())
    assert_refused(attempt(c, *options(cert=c.dir / "cert.der")), "--cert is not a certificate in PEM format")
    assert_refused(attempt(c, *options(key=c.dir / "key.der")), "--key is not a private key in PEM format")
    assert_refused(attempt(c, *options(cacert=c.dir / "marked.crt")), "begins with a byte-order mark")
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        sentinel.call("ACL", "SETUSER", "default", ">Q password")
    done = attempt_typing(c, "Q password", *options())
    assert done.returncode == 0, done


@pytest.mark.ci
def test_a_port_without_tls_is_named_and_no_openssl_program_is_run(make_cluster, monkeypatch):
    c = one_host(make_cluster)
    broken = c.dir / "bin/openssl"
    broken.parent.mkdir()
    broken.write_text("#!/bin/sh\necho it was run >&2; exit 1\n")
    broken.chmod(0o755)
    ca = Authority(c.dir, "ca").crt
    monkeypatch.setenv("PATH", f"{broken.parent}:{os.environ['PATH']}")
    assert_refused(attempt(c, "--cacert", ca), "tls-port")
