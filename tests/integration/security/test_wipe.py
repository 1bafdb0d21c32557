# SPDX-License-Identifier: BSD-2-Clause
"""svipctl and svipd leave no key or password in memory after its use, from where it could reach swap or a core dump."""

import os
import secrets
import socket
import subprocess
from pathlib import Path

import pytest
from cluster import Instance, program
from netns import eventually, inside
from preload import no_asan, preload
from setups import wait_for_run_ids

pytestmark = no_asan


@pytest.fixture
def svipctl(tmp_path_factory):
    """Starts svipctl. It stops itself when it exits."""
    started = []

    def start(*args):
        with preload(tmp_path_factory, "stopatexit")():
            started.append(subprocess.Popen([program("svipctl"), *args]))
        return started[-1]
    yield start
    for process in started:
        process.kill()
        process.wait()


def memory_of(pid):
    found = []
    with open(f"/proc/{pid}/mem", "rb", 0) as memory:
        for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
            if line.split()[1].startswith("rw"):
                begin, end = (int(n, 16) for n in line.split()[0].split("-"))
                found.append(os.pread(memory.fileno(), end - begin, begin))
    return b"".join(found)


def memory_at_exit(process):
    assert os.WIFSTOPPED(os.waitpid(process.pid, os.WUNTRACED)[1])
    found = memory_of(process.pid)
    assert process.args[-1].encode() in found, "the search finds what is there"
    return found


@pytest.mark.ci
def test_keygen_wipes_the_key(svipctl, tmp_path):
    memory = memory_at_exit(svipctl("keygen", str(tmp_path / "key")))
    key = (tmp_path / "key").read_text()
    assert len(key) == 65
    assert not any(part in memory for part in (key[32:64].encode(), bytes.fromhex(key[32:64])))


@pytest.mark.ci
@pytest.mark.parametrize("user", [(), ("--sentinel-user", "admin")], ids=["default user", "named user"])
def test_config_generate_wipes_the_password(svipctl, tmp_path, user):
    password = secrets.token_hex(48).encode()
    (tmp_path / "password").write_bytes(password + b"\n")
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(10)
        process = svipctl("config", "generate", "--sentinel", f"127.0.0.1:{server.getsockname()[1]}", *user,
                          "--sentinel-password-file", str(tmp_path / "password"))
        with server.accept()[0] as client, client.makefile("rb") as lines:
            assert password + b"\r\n" in lines
            client.sendall(b"+OK\r\n")
            assert lines.readline(), "the next command"
            client.sendall(b"-ERR that is all\r\n")
            assert (password[48:] in memory_at_exit(process)) is False


@pytest.mark.ci
def test_setup_wipes_the_passwords_and_the_key(svipctl, make_cluster, tmp_path):
    c = make_cluster(hosts=1, start=False, probe=False)
    c.start(svipd=False)
    wait_for_run_ids(c)
    options = []
    for server, port in ("redis", 6379), ("sentinel", 26379):
        password = secrets.token_hex(48)
        options += [f"--{server}-password-file", str(c.write_key(password, name=server))]
        with c.redis("h1", port) as link:
            link.call("ACL", "SETUSER", "default", f">{password}")
    with inside(c.hosts["h1"].ns):
        process = svipctl("setup", "--sentinel", c.address("h1"), "--vip", c.all_vips()[0],
                          "--dir", str(tmp_path), *options)
    memory = memory_at_exit(process)
    assert not [name for name in ("key", "redis.password", "sentinel.password")
                if (tmp_path / name).read_bytes()[32:64] in memory]


def family_of(pid):
    return [pid, *(p for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split() for p in family_of(int(child)))]


@pytest.mark.auto_failover_off
def test_svipd_wipes_the_password_of_a_block_that_is_removed(make_cluster):
    c = make_cluster(hosts=1, start=False, probe=False)
    c.start_svipd("h1")
    password = secrets.token_hex(48)
    block = f'vip "queues" {{\n\tredis-password-file = "{c.write_key(password, name="password")}"'

    def load(text, instances):
        c.write_config("h1", text)
        assert c.svipctl("h1", "reload").returncode == 0
        eventually(lambda: len(c.status("h1")["instances"]) == instances, "the file is active")
        return [pid for pid in family_of(c.hosts["h1"].procs["svipd"].pid) if password[48:].encode() in memory_of(pid)]
    assert load(c.config([Instance(), Instance("queues", 6380, ("10.77.0.51",))]).replace('vip "queues" {', block), 2), "the search finds it"
    assert load(c.config(), 1) == []


@pytest.mark.ci
def test_svipd_reports_a_missing_masterauth_and_keeps_no_copy_of_it(make_cluster):
    c = make_cluster()
    password = secrets.token_hex(48)
    for name in ("h2", "h3"):  # their links stay up
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "masterauth", password)
    eventually(lambda: "has masterauth" in " ".join(c.svipctl("h1", "health").stdout.split()), "h1 warns", every=0.5, patience=60)
    for name in c.nodes:
        assert not [pid for pid in family_of(c.hosts[name].procs["svipd"].pid) if password[48:].encode() in memory_of(pid)]
        assert password not in c.hosts[name].log()
