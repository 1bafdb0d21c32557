# SPDX-License-Identifier: BSD-2-Clause
"""svipctl leaves no key or password in its memory, from where it could reach swap or a core dump."""

import os
import secrets
import socket
import subprocess
from pathlib import Path

import pytest
from cluster import program
from preload import no_asan, preload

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


def memory_at_exit(process):
    assert os.WIFSTOPPED(os.waitpid(process.pid, os.WUNTRACED)[1])
    found = b""
    with open(f"/proc/{process.pid}/mem", "rb", 0) as memory:
        for line in Path(f"/proc/{process.pid}/maps").read_text().splitlines():
            if line.split()[1].startswith("rw"):
                begin, end = (int(n, 16) for n in line.split()[0].split("-"))
                found += os.pread(memory.fileno(), end - begin, begin)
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
