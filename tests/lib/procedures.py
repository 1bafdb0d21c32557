# SPDX-License-Identifier: BSD-2-Clause
"""Hosts on which a test types the procedures of the manual as printed, into an interactive shell. Redis and Sentinel have passwords."""

import re
import shlex
import textwrap
from collections.abc import Callable
from contextlib import contextmanager

import netns
import pytest
from automatic import call
from cluster import REPO, SENTINEL_PORT
from machine import Machine
from netns import eventually
from prose import unwrap_prose
from resp import encode, pairs
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, UID, Protected, Server, needs_systemd, write

PAGES = {name: unwrap_prose((REPO / "doc" / name).read_text())
         for name in ("RUNBOOK.md", "OPERATE.md", "MIGRATE.md")}
# An alert without an entry in the runbook has its commands in its description.
ALERTS = (REPO / "doc/alerts.yml").read_text().replace("{{ $labels.vip }}", "mymaster")
CONF = "/etc/svipd/svipd.conf"


def blocks_in(text):
    return [textwrap.dedent(block).strip() for block in re.findall(r"```sh\n(.*?)\n *```", text, re.S)]


def read_section(heading: str) -> str:
    title = f"# {heading}\n"
    section, = (page.split(title)[1] for page in PAGES.values() if title in page)
    return section.split("\n##")[0]


def blocks_of(heading):
    return blocks_in(read_section(heading))


PREAMBLE = blocks_in(PAGES["RUNBOOK.md"])[0]


def find_server_commands(text: str) -> list[str]:
    return re.findall(r"`((?:ACL|CONFIG|SENTINEL) .*?)`", text)


def password_steps(column: str, server: str, aclfile: bool = False) -> list[list[str]]:
    """The commands of each step in a column of "Change a password by hand", with those that save it on that kind of server."""
    section = read_section("Change a password by hand")
    titles, *rows = (line.split(" | ") for line in section.splitlines() if line.startswith("| "))
    index, = (n for n, title in enumerate(titles) if column in title)
    on_redis, on_sentinel, in_aclfile = find_server_commands(re.search("Save each step.*", section)[0])
    save = [{"Redis": on_redis, "Sentinel": on_sentinel}[server]] + [in_aclfile] * aclfile
    return [find_server_commands(row[index]) + save for row in rows]



def untyped(page, source, inline):
    """The blocks of a page, and its commands that match `inline`, that this source of a test neither follows nor quotes."""
    followed = [blocks_of(heading)[int(n or 0)] for heading, n in re.findall(r'(?:follows|repeats)\("(.*?)"(?:, (\d))?', source)]
    preamble, *blocks = blocks_in(PAGES[page])
    commands = re.findall(f"`({inline})`", PAGES[page])
    assert preamble == PREAMBLE and blocks and commands
    return [command for command in commands + blocks if f'"{command}"' not in source and command not in followed]


def needs_hosts(test: Callable) -> Callable:
    """Marks a test that boots hosts, and chooses their products itself."""
    return pytest.mark.soak(pytest.mark.root(needs_systemd(test)))


def on_hosts(test):
    """Runs a test on Redis and on Valkey."""
    return needs_hosts(pytest.mark.parametrize("product", ["redis", "valkey"])(test))


class Host(Server):
    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(
            owner, f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\nuser sentinel on >its-own &* ~* +@all\n{redis}",
            "sentinel auth-user mymaster sentinel\nsentinel auth-pass mymaster its-own\nsentinel down-after-milliseconds mymaster 10000\n"
            f"requirepass {SENTINEL_PASSWORD}\nuser svipd on >{SENTINEL_PASSWORD} &* +@all\n")

    def _install_svipd(self, settings):
        super()._install_svipd({**settings, "sentinel_user": '"svipd"',
                                **{f"{what}_password_file": f'"/etc/svipd/{what}.password"' for what in ("redis", "sentinel")}})
        for what, password in ("redis", REDIS_PASSWORD), ("sentinel", SENTINEL_PASSWORD):
            write(self.root / f"etc/svipd/{what}.password", password + "\n", UID, UID, 0o600)

    def switch_off(self):
        """It stays off until switch_on()."""
        self.ended.set()
        self.thread.join()
        self.lose_power()
        Machine.kill(self)

    def switch_on(self):
        self.c.boot(self.name, programs=False)
        self._power_on(*self.arguments)
        eventually(lambda: self.systemctl("is-active", "test.target")[0] == 0, "its services run", every=0.5, patience=60)

    @contextmanager
    def hold_redis_starting(self):
        """Keeps the unit of a stopped Redis "activating", as it is during a load, and stops it afterwards."""
        delay = "/run/systemd/system/$R-server.service.d"
        self.sh(f"mkdir -p {delay}; printf '[Service]\\nExecStartPre=+/bin/sleep 80\\n' >{delay}/delay.conf; systemctl daemon-reload")
        self.sh("systemctl start --no-block $R-server")
        eventually(lambda: "activating" in self.sh("systemctl show -p ActiveState $R-server"), "the unit is starting")
        yield
        self.sh(f"systemctl stop $R-server; rm {delay}/delay.conf; systemctl daemon-reload")

    def kill(self):
        if self.group.exists():
            super().kill()

    def follows(self, heading, block=0, **options):
        """Types a block of commands from a section of the manual. Returns its output."""
        return self.type(blocks_of(heading)[block], **options)

    def restores(self, says="restored: mymaster has", **options):
        """Types the command that restores backup.rdb, and agrees to it."""
        return self.follows("Restore a backup", says=says, own={" restore ": " restore --yes "}, **options)

    def repeats(self, heading, block=0, **options):
        """Types the block twice."""
        return [self.follows(heading, block, **options) for _ in range(2)][-1]

    def type(self, command, says="", status=0, password=REDIS_PASSWORD, sentinel_password=SENTINEL_PASSWORD, own=None, variables=""):
        """Types a command of the manual, which must not end the shell. `own` has the replacements for its addresses and placeholders.
        `variables` has the assignments that the manual asks for beforehand. The passwords answer the prompts of the preamble."""
        assert any(" ".join(command.split()) in " ".join(page.split()) for page in (*PAGES.values(), ALERTS)), command
        for theirs, ours in (own or {}).items():
            command = command.replace(theirs, ours)
        answers = shlex.quote(f"{password}\n{sentinel_password}")
        keys = f"{{ {PREAMBLE}\n}} <<<{answers}\n{variables}\n"
        keys += f"echo begin\n{command.replace('10.0.0.', '10.77.0.')}\necho exit $?\n"
        shown = self.sh(f"printf %s {shlex.quote(keys)} | env -u R PATH=~/bin:$PATH PS1= PS2= setsid -w bash --norc --noediting -i", timeout=400)
        out = " ".join(shown.partition("begin\n")[2].split()).removesuffix(" exit")
        print(f"{self.name}# {command}\n{out}")
        assert re.search(f"exit ({status})$", out) and re.search(says, out), out
        return out

    def stands_in(self, program, script):
        """Gives the host a script in place of a program that needs the outside world."""
        write(self.path(f"/root/bin/{program}"), "#!/bin/sh -e\n" + script, mode=0o755)

    def reports(self, pattern):
        """Waits for a message of `svipctl status`."""
        def status():
            return " ".join(self.c.svipctl(self.name, "status").stdout.split())
        print(eventually(lambda: re.search(pattern, status()), lambda: f"{pattern} on {self.name}: {status()}", patience=70, every=0.5).string)

    def enters(self, command, new, password, says="OK"):
        """Types a command of "Change a password by hand" into the client of Redis, with `new` in place of NEW."""
        self.type("$R-cli", f"^{says}", password=password,
                  own={"$R-cli": f"echo {shlex.quote(command.replace('NEW', new))} | $R-cli"})

    def enters_at_sentinel(self, command, new, password, says="OK"):
        """The same for Sentinel."""
        words = shlex.join(command.replace("NEW", new).split())
        self.type("sentinel_cli", says, sentinel_password=password, own={"sentinel_cli": f"sentinel_cli {words}"})

    def obeys(self):
        """Types the commands for a Sentinel from the first `next:` line."""
        commands = re.findall(rf"{self.product}-cli [^;]*|sleep 1", self.c.status(self.name)["problems"][0]["next"])
        assert commands
        for command in commands:
            assert "OK" in self.sh(f"echo {SENTINEL_PASSWORD} | {command}") or command == "sleep 1"


class DefaultUserHost(Host):
    """Sentinel and svipd log in as the default user, as after the guide for bare hosts."""

    def _install_redis(self, owner, redis="", sentinel=""):
        Server._install_redis(
            self, owner, f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n{redis}",
            f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nsentinel down-after-milliseconds mymaster 10000\n"
            f"requirepass {SENTINEL_PASSWORD}\n{sentinel}")

    def _install_svipd(self, settings):
        super()._install_svipd(settings)
        conf = self.root / CONF.lstrip("/")
        conf.write_text(re.sub("^sentinel-user.*\n", "", conf.read_text(), flags=re.M))


class AclFileHost(DefaultUserHost):
    """Redis and Sentinel keep that user in an `aclfile` each."""

    def _install_redis(self, owner, redis="", sentinel=""):
        etc = f"etc/{self.product}"
        super()._install_redis(owner, f"aclfile /{etc}/redis.acl\n{redis}", f"aclfile /{etc}/sentinel.acl\n{sentinel}")
        for name, password in ("redis", REDIS_PASSWORD), ("sentinel", SENTINEL_PASSWORD):
            write(self.root / etc / f"{name}.acl", f"user default on >{password} ~* &* +@all\n", *owner)


def begin(make_cluster, product, redis="appendonly yes\n", extra=(), kind=Host, **settings):
    c = make_cluster(kind=Protected, start=False, extra=extra)
    hosts = [c.add(kind(c, name, settings, redis, product)) for name in c.nodes]
    for host in hosts:
        host.type("svipctl wait-ready")
    call(c, "h1", "SET", "old", "1")
    return c, *hosts


def served(c, *keys):
    """Waits until a client can write, and checks that these keys have survived. Returns the holder."""
    def writes():
        return "OK" in netns.run(c.hosts["client"].ns, "timeout", "2", "redis-cli", "--no-auth-warning",
                                 "-a", c.redis_password, "-h", c.all_vips()[0], "SET", "probe", "1", check=False)
    eventually(writes, c.describe, patience=40, every=0.5)
    holder, = c.holders()
    assert all(call(c, holder, "EXISTS", key) for key in ("old", *keys))
    return holder


SAFE = "appendonly yes\nappendfsync always\nmin-replicas-to-write 1\n"


def fill(c, name, prefix):
    """Sends all writes at once, so that they reach a master that was just cut off before svipd pauses it."""
    keys = [f"{prefix}{n}" for n in range(50)]
    with c.redis(name) as link:
        link.sock.sendall(b"".join(encode("SET", key, "1") for key in keys))
        assert [link.read() for _ in keys] == ["OK"] * len(keys)
    return keys


def read_settings(c, name):
    """What Redis and Sentinel on a host must get back from their files, as a set of facts."""
    with c.redis(name) as r, c.redis(name, SENTINEL_PORT) as s:
        facts = set(pairs(r.call("CONFIG", "GET", "*")).items())
        for program, link in ("Redis", r), ("Sentinel", s):
            for _, user, *rules in map(str.split, link.call("ACL", "LIST")):
                facts |= {(program, user, rule) for rule in rules if rule != "sanitize-payload"}  # A load adds that.
    return facts


def start_again(c, hosts, *keys):
    """Stops Redis, Sentinel and svipd on all hosts, and starts them from their files. Nothing may have changed."""
    for host in hosts:
        host.type("svipctl wait-ready 300")
    holder = served(c, *keys)
    master_first = sorted(hosts, key=lambda host: host.name != holder)
    before = {host.name: read_settings(c, host.name) for host in hosts}
    for host in reversed(master_first):
        host.sh("systemctl stop svipd $R-sentinel")
    for host in master_first:  # Redis 7 ignores a stop while it writes its first append-only file.
        eventually(lambda: not re.search("aof_rewrite_(in_progress|scheduled):1", call(c, host.name, "INFO")),
                   f"no rewrite is running on {host.name}", every=0.5)
        host.sh("systemctl stop $R-server")
    for host in master_first:
        host.sh("systemctl start $R-server $R-sentinel svipd")
    for host in hosts:  # Until a replica is in sync, svipd may keep its priority at 0.
        host.type("svipctl wait-ready 300")
    for name, facts in before.items():
        changed = facts ^ read_settings(c, name)
        assert not changed, f"the restart has changed this on {name}: {sorted(changed)}"
    assert served(c, *keys) == holder


def whole_again(c, hosts, keys):
    """All programs start again, and all hosts have all keys. Only then comes a handover, which rewrites files."""
    start_again(c, hosts, *keys)
    before = served(c, *keys)
    assert [call(c, host.name, "EXISTS", *keys) for host in hosts] == [len(keys)] * 3
    hosts[0].type("svipctl handover mymaster")
    assert served(c, *keys) != before
