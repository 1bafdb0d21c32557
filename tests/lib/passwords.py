# SPDX-License-Identifier: BSD-2-Clause
"""A cluster in namespaces for `svipctl password`, and two clients that note every rejected login."""

import hashlib
import json
import re
import shlex
import shutil
import subprocess
import threading
from pathlib import Path

from cluster import SENTINEL_PORT, Cluster, program
from netns import eventually
from resp import Resp, RespError, pairs
from tuning import isolate


def hash_password(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


class Secured(Cluster):
    """`files` maps each port that has a password to the name of svipd's file for it. `passwords` has what the test and its
    clients log in with. Every host sees its own directory at one path, `etc`, as real hosts have /etc/svipd."""

    def __init__(self, files: dict[int, str] | None = None, aclfile: bool = False, names: bool = False, **options: object) -> None:
        super().__init__(**options)
        self.files = {6379: "redis", SENTINEL_PORT: "sentinel"} if files is None else files
        self.passwords = {port: f"old-{name}" for port, name in self.files.items()}
        self.aclfile, self.names, self.more_config = aclfile, names, ""
        self.etc = self.dir / "etc"
        self.etc.mkdir()
        (self.dir / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{self.address(n)} {n}.example\n" for n in self.hosts))

    def known_as(self, name: str) -> str:
        return f"{name}.example" if self.names else self.address(name)

    def _addresses(self, name: str) -> tuple[str, ...]:
        return (*super()._addresses(name), f"{name}.example")

    def _format_mounts(self, name: str) -> str:
        return f"mount --bind {self.hosts[name].dir} {self.etc}; mount --bind {self.dir}/hosts /etc/hosts"

    def _add_passwords(self, name: str, conf: Path, port: int) -> None:
        password, lines = self.passwords.get(port), []
        if password and self.aclfile:
            conf.with_name("users.acl").write_text(f"user default on >{password} ~* &* +@all\n")
            lines += [f"aclfile {conf.with_name('users.acl')}"] + [f"sentinel sentinel-pass {password}"] * (port == SENTINEL_PORT)
        elif password:
            lines += [f"requirepass {password}"]
        if port == SENTINEL_PORT:
            lines += [f"sentinel auth-pass {i.name} {self.passwords[i.port]}" for i in self.instances if i.port in self.passwords]
            first = f"sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\nsentinel announce-ip {name}.example\n"
        else:
            lines += [f"masterauth {password}"] * bool(password)
            first = f"replica-announce-ip {name}.example\n"
        conf.write_text(first * self.names + conf.read_text() + "".join(line + "\n" for line in lines))
        conf.with_name("prepared").touch()

    def _spawn(self, host: object, key: str, argv: list[str], **options: object) -> None:
        if key == "svipd":
            argv = [str(self.etc / "svipd.conf") if word.endswith("/svipd.conf") else word for word in argv]
        elif not Path(argv[-1]).with_name("prepared").exists():
            self._add_passwords(host.name, Path(argv[-1]), SENTINEL_PORT if key == "sentinel" else int(key.removeprefix("redis-")))
        super()._spawn(host, key, ["unshare", "-m", "sh", "-ec", f'{self._format_mounts(host.name)}; exec "$@"', "sh", *argv], **options)

    def write_config(self, name: str, text: str | None = None) -> Path:
        paths = {port: f'"{self.etc}/{file}.password"' for port, file in self.files.items()}
        for port in self.files:
            self.password_file(name, port).write_text(self.passwords[port] + "\n")
            self.password_file(name, port).chmod(0o640)
            shutil.chown(self.password_file(name, port), "root", "nogroup")
        text = self.config(redis_password_file=paths.get(6379), sentinel_password_file=paths.get(SENTINEL_PORT))
        for i in self.instances:
            lines = f"\tredis-password-file = {paths[i.port]}\n" if paths.get(i.port) != paths.get(6379) else ""
            lines += f'\tannounce = "{name}.example:{i.port}"\n' * self.names
            text = text.replace(f'vip "{i.name}" {{\n', f'vip "{i.name}" {{\n{lines}')
        return super().write_config(name, text + self.more_config)

    def password_file(self, name: str, port: int) -> Path:
        file = self.files.get(port, "sentinel" if port == SENTINEL_PORT else "redis")
        return self.hosts[name].dir / f"{file}.password"

    def server_file(self, name: str, port: int) -> Path:
        return self.hosts[name].dir / ("sentinel.d/sentinel.conf" if port == SENTINEL_PORT else f"redis-{port}.d/redis.conf")

    def redis(self, name: str, port: int = 6379) -> Resp:
        link = super().redis(name, port)
        try:
            link.call("AUTH", "default", self.passwords.get(port, "none"))
        except BaseException:
            link.close()
            raise
        return link

    def call(self, name: str, port: int, *words: str) -> object:
        with self.redis(name, port) as link:
            return link.call(*words)

    def list_servers(self) -> list[tuple[str, int]]:
        return [(n, i.port) for i in self.instances for n in self.nodes] + [(n, SENTINEL_PORT) for n in self.sentinels]

    def list_hashes(self, name: str, port: int) -> list[str]:
        return pairs(self.call(name, port, "ACL", "GETUSER", "default"))["passwords"]

    def format_password(self, name: str, *args: str, before: str = "") -> list[str]:
        """The command line of `svipctl password` on a host. It sees neither this machine's /etc nor its systemd."""
        command = shlex.join([program("svipctl"), "-s", self.hosts[name].socket, "password", *args])
        return isolate(self, name, f"{self._format_mounts(name)}\n{before} exec {command}")

    def run_password(self, name: str, new: str, *args: str, before: str = "") -> subprocess.CompletedProcess:
        done = subprocess.run(self.format_password(name, *args, before=before), input=new + "\n", text=True, capture_output=True,
                              timeout=120)
        assert len(new) < 8 or new not in done.stdout + done.stderr
        return done

    def step(self, name: str, new: str, *args: str, status: int = 0) -> dict:
        done = self.run_password(name, new, "-j", "--yes", *args)
        assert done.returncode == status and not done.stderr, done
        return json.loads(done.stdout)

    def change(self, new: str, ports: list[int], *args: str, clients: list = (), nodes: list[str] | None = None) -> dict:
        """Follows the manual. `ports` are those whose password is expected to change."""
        nodes = nodes or self.nodes
        for n, name in enumerate(nodes):
            assert len(self.step(name, new, *args)["waiting"]) == len(nodes) - 1 - n
        self.passwords |= dict.fromkeys(ports, new)
        for client in clients:
            client.wait_served()
        return self.step(nodes[-1], new, *args, "--finish")

    def assert_only_new(self) -> None:
        for name, port in self.list_servers():
            expected = [hash_password(self.passwords[port])] if port in self.passwords else []
            assert self.list_hashes(name, port) == expected, (name, port)

    def wait_all_ready(self) -> None:
        for name in self.nodes:
            done = self.svipctl(name, "wait-ready", "90", timeout=100)
            assert done.returncode == 0, done

    def restart_all(self) -> None:
        """No program gets a chance to save its files."""
        master = self.named()
        for host in self.hosts.values():
            for key in sorted(host.procs, reverse=True):
                if key.startswith("redis"):
                    self.call(host.name, int(key.removeprefix("redis-")), "SAVE")
                self.end(host.name, key)
        for name in sorted(self.hosts, key=lambda name: name != master):
            self.boot(name)
        for name in self.nodes:
            eventually(lambda: self.status(name), f"svipd on {name} answers")
        self.wait_all_ready()

    def crash_master(self) -> None:
        """Another host takes over, and the crashed Redis replicates it."""
        master = self.wait_settled()
        self.kill_redis(master)
        successor = self.wait_settled(but=[master], patience=60)
        self.start_redis(master, self.instances[0])
        eventually(lambda: self.call(successor, 6379, "SET", "k", "1") and self.call(successor, 6379, "WAIT", "2", "200") == 2,
                   self.describe, patience=60)


class Client:
    """Sends a request every 20 ms, and logs in with what `get_password` returns at that time. With `keeps`, it connects again only
    when its connection has ended. Otherwise it logs in for each request."""

    def __init__(self, c: Cluster, address: str, port: int, get_password: object, keeps: bool) -> None:
        self.rejections, self.served, self.logins = [], 0, 0
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, args=(c, address, port, get_password, keeps), daemon=True)
        self._thread.start()
        c.add(self)
        self.wait_served()

    def _run(self, c: Cluster, address: str, port: int, get_password: object, keeps: bool) -> None:
        request = ("SENTINEL", "MYID") if port == SENTINEL_PORT else ("INCR", "requests")
        while not self._stopped.wait(0.02):
            try:
                with Resp(address, port, ns=c.hosts["client"].ns, tls=c.tls) as link:
                    if password := get_password():
                        link.call("AUTH", "default", password)
                    self.logins += 1
                    while link.call(*request):
                        self.served += 1
                        if not keeps or self._stopped.wait(0.02):
                            break
            except (OSError, RespError) as error:
                self.rejections += re.findall("WRONGPASS|NOAUTH", str(error))

    def wait_served(self) -> None:
        before = self.served
        eventually(lambda: self.served > before + 1, lambda: f"the client is served: {self.rejections}", patience=40)

    def kill(self) -> None:
        self._stopped.set()
        self._thread.join()


def start_clients(c: Cluster, passwords: dict[int, str]) -> list[Client]:
    """Both kinds of client for each master, and for one Sentinel. They follow the changes of `passwords`."""
    places = [(i.vips[0], i.port) for i in c.instances] + [(c.address(c.sentinels[-1]), SENTINEL_PORT)]
    return [Client(c, address, port, lambda port=port: passwords.get(port), keeps)
            for address, port in places for keeps in (True, False)]


def assert_never_rejected(clients: list[Client]) -> None:
    for client in clients:
        client.wait_served()
    assert [client.rejections for client in clients] == [[]] * len(clients)
