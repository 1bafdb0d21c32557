# SPDX-License-Identifier: BSD-2-Clause
"""How ./bootstrap calls apt, and what it advises on other systems.

The real apt has directories of its own here, and no sources. The other systems are made of stubs, and install nothing.
"""

import fcntl
import os
import select
import shutil
import subprocess

import pytest
from cluster import REPO

SCRIPT = 'here=$0; . "$here/scripts/lib/steps.sh"; . "$here/scripts/lib/prepare.sh"; trap - EXIT; apt_waiting "$@" 9>&1 >/dev/null'


@pytest.mark.ci
@pytest.mark.skipif(not shutil.which("apt-get"), reason="needs apt")
@pytest.mark.parametrize("command, lock", [("update", "lists/lock"), ("check", "lock-frontend")])
def test_it_waits_for_another_apt_and_says_for_which(tmp_path, command, lock):
    for directory in ("lists/partial", "archives/partial", "none"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "status").touch()
    (tmp_path / "apt.conf").write_text(f'Dir::State "{tmp_path}"; Dir::State::status "{tmp_path}/status"; Dir::Cache "{tmp_path}";'
                                       f'Dir::Etc "{tmp_path}/none"; Dir::Etc::parts "."; Dir::Etc::sourceparts ".";\n')
    options = {"env": {**os.environ, "APT_CONFIG": str(tmp_path / "apt.conf")}, "stdout": subprocess.PIPE, "text": True}
    with open(tmp_path / lock, "w") as held:
        fcntl.lockf(held, fcntl.LOCK_EX)
        with subprocess.Popen(["sh", "-c", SCRIPT, REPO, command], **options) as waiting:
            said = waiting.stdout.readline() if select.select([waiting.stdout], [], [], 30)[0] else ""
            held.close()
            assert waiting.wait(30) == 0
    assert "waiting for another apt" in said and f"held by process {os.getpid()}" in said, said
    assert subprocess.run(["sh", "-c", SCRIPT, REPO, "install", "no-such-package"], timeout=30, **options).returncode == 1


@pytest.mark.ci
def test_a_step_that_ends_at_once_does_not_hang(tmp_path):
    script = ('here=$0; . "$here/scripts/lib/steps.sh"; trap "exit 130" TERM;'
              'for n in $(seq 200); do watched log true; done')
    subprocess.run(["sh", "-c", script, REPO], cwd=tmp_path, timeout=30, check=True)


@pytest.fixture
def bootstrap(tmp_path):
    """bootstrap(command, stubs, where, **environment) runs a copy of the scripts, and returns all that they print.

    A stub is a line of shell, or None for a missing program. By default, root runs it, and has all packages.
    The copy has no sources, so a run ends at "generating configure" at the latest.
    """
    programs = tmp_path / "bin"
    programs.mkdir()
    for name in "dirname", "env", "grep", "head", "mkdir", "realpath", "rm", "sed", "sleep", "tail":
        (programs / name).symlink_to(shutil.which(name))
    defaults = {"apt-get": "exit 1", "autoreconf": "exit 1", "dpkg-query": "echo installed", "id": "echo 0",
                "stat": "echo 0", "uname": "echo x86_64", "unshare": "exit 0", **stub_redis("7.0.15")}

    def run(command, stubs, where=tmp_path, **environment):
        for directory in "scripts", "tests/privileges":
            shutil.copytree(REPO / directory, where / directory)
        shutil.copy(REPO / "bootstrap", where)
        for name, line in {**defaults, **stubs}.items():
            if line:
                (programs / name).write_text(f"#!/bin/sh\n{line}\n")
                (programs / name).chmod(0o755)
        done = subprocess.run([where / "bootstrap", command], env={"PATH": str(programs), **environment},
                              capture_output=True, text=True, timeout=60)
        assert done.returncode == 1, done
        return done.stdout + done.stderr
    return run


def stub_redis(version):
    return {"redis-server": f"echo Redis server v={version} sha=00000000:0 malloc=jemalloc-5.2.1 bits=64"}


NO_NAMESPACES = {"unshare": "echo unshare: write failed /proc/self/uid_map: Operation not permitted >&2; exit 1"}


@pytest.mark.ci
@pytest.mark.parametrize("command", ["demo", "check"])
@pytest.mark.parametrize("version, refused", [("5.0.14", True), ("6.0.16", True), ("6.2.6", False), ("10.0.1", False)])
def test_too_old_a_redis_is_refused_before_the_build(bootstrap, command, version, refused):
    said = bootstrap(command, stub_redis(version))
    assert (f"bin/redis-server is version {version}" in said) == refused, said
    assert ("generating configure" in said) != refused, said


@pytest.mark.ci
def test_too_old_a_redis_is_refused_before_a_kernel_is_downloaded(bootstrap):
    said = bootstrap("demo", {**stub_redis("6.0.16"), **NO_NAMESPACES})
    assert "is version 6.0.16" in said and "downloading a kernel" not in said, said


@pytest.mark.ci
@pytest.mark.parametrize("stubs, servers", [({}, "valkey"), (NO_NAMESPACES, "redis")], ids=["valkey", "no clusters"])
def test_check_accepts_an_old_redis_that_no_cluster_runs(bootstrap, stubs, servers):
    assert "generating configure" in bootstrap("check", {**stub_redis("6.0.16"), **stubs}, SVIP_SERVERS=servers)


@pytest.mark.ci
@pytest.mark.parametrize("uid", [0, 1000])
def test_the_demo_offers_sudo_to_a_user_before_it_needs_the_emulator(bootstrap, uid):
    said = bootstrap("demo", {"id": f"echo {uid}", **NO_NAMESPACES})
    assert ("sudo ./bootstrap demo" in said[:said.index("needs QEMU")]) == (uid != 0), said


@pytest.mark.ci
@pytest.mark.parametrize("checkout", [True, False], ids=["checkout", "tarball"])
def test_without_apt_it_advises_autoreconf_if_configure_is_missing(bootstrap, tmp_path, checkout):
    if not checkout:
        (tmp_path / "configure").touch()
    said = bootstrap("build", {"apt-get": None})
    assert said.endswith(f"then run: {'autoreconf -fi && ' if checkout else ''}./configure && make\n"), said


@pytest.mark.ci
@pytest.mark.parametrize("command", ["demo", "check", "build"])
@pytest.mark.parametrize("name", ["Ann's", "R&D", "C#", "a$b", 'a"b', "a\\c", "a`b", "a\nb"])
def test_a_directory_that_autotools_refuse_is_refused_before_anything_is_installed(bootstrap, tmp_path, command, name):
    said = bootstrap(command, {"dpkg-query": "exit 1"}, tmp_path / name)
    assert said.startswith("bootstrap: autotools cannot build in"), said
    assert said.endswith(f"move or rename {tmp_path / name}\n"), said


@pytest.mark.ci
@pytest.mark.parametrize("command, name, build, words", [
    ("check", "my work", None, "generating configure"),
    ("check", "my work", "outside", "the path from there to the source, ../my work, has white space"),
    ("check", "plain", "R&D", "set BUILD to another directory"),
    ("check", "a:b", None, "PYTHONPATH cannot hold a colon"),
    ("build", "a:b", None, "generating configure")])
def test_a_space_or_a_colon_is_refused_only_where_it_breaks_something(bootstrap, tmp_path, command, name, build, words):
    said = bootstrap(command, {}, tmp_path / name, **({"BUILD": str(tmp_path / build)} if build else {}))
    assert words in said, said
