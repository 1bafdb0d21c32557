# SPDX-License-Identifier: BSD-2-Clause
"""svipd -t as root, with files that the service's user cannot read. Each command runs in a mount namespace with its own /etc and /run."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from certificates import Authority
from cluster import program

pytestmark = [pytest.mark.ci, pytest.mark.root]

UID, OTHER_UID, OTHER_GID = 777, 778, 779
CONFIG = """cluster = "test"
sentinels = { "10.77.0.11", "10.77.0.12", "10.77.0.13" }
nodes = { "10.77.0.11", "10.77.0.12", "10.77.0.13" }
key-file = "/etc/svipd/key"
sentinel-password-file = "/etc/svipd/sentinel.password"
redis-password-file = "/etc/svipd/secrets/redis.password"
notify = "/etc/svipd/scripts/notify"
state-directory = "/etc/svipd/var/state"
include = { "conf.d/*.conf", "more/vip.conf" }
tls {
    ca-file = "/etc/svipd/ca.crt"
    cert-file = "/etc/svipd/client.crt"
    key-file = "/etc/svipd/client.key"
}
"""
VIP = 'vip "mymaster" {\n interface = "lo"\n address = "10.77.0.50"\n redis-password-file = "/etc/svipd/it\'s own"\n}\n'
SECRETS = ["key", "sentinel.password", "secrets/redis.password", "it's own", "client.key"]
OTHER_FILES = ["svipd.conf", "conf.d/lease.conf", "more/vip.conf", "ca.crt", "client.crt"]
DIRECTORIES = [".", "secrets", "scripts", "var", "conf.d", "more"]


class Host:
    """Has a valid configuration in /etc/svipd, which is `self.dir` outside. It runs systemd, and has the user svipd."""

    def __init__(self, top):
        self.top, self.dir, self.systemd = top, top / "etc/svipd", True
        top.chmod(0o755)
        for name in (*DIRECTORIES, "var/state", ".."):
            (self.dir / name).mkdir(parents=True, exist_ok=True)
            (self.dir / name).chmod(0o755)
        Authority(self.dir, "ca").sign("client")
        for name, text in {"svipd.conf": CONFIG, "conf.d/lease.conf": 'lease = "2s"\n', "more/vip.conf": VIP, "scripts/notify": "#!/bin/sh\n",
                           **{name: "01" * 32 for name in SECRETS if name != "client.key"}}.items():
            (self.dir / name).write_text(text)
        (self.dir / "scripts/notify").chmod(0o755)
        for name in SECRETS + OTHER_FILES:
            self.give(name, UID, 0o600)
        self.set_users(f"svipd:x:{UID}:{UID}::/:/bin/false\n")
        (top / "etc/group").write_text(f"root:x:0:\nnogroup:x:65534:\nsvipd:x:{UID}:\ncertificates:x:{OTHER_GID}:svipd\n")
        (top / "etc/group").chmod(0o644)

    def set_users(self, lines):
        (self.top / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n" + lines)
        (self.top / "etc/passwd").chmod(0o644)

    def give(self, name, uid, mode, gid=None):
        os.chown(self.dir / name, uid, uid if gid is None else gid)
        (self.dir / name).chmod(mode)

    def sh(self, command):
        setup = f"mount --bind {self.top}/etc /etc; mount -t tmpfs none /run; " + "mkdir -p -m 755 /run/systemd /run/systemd/system; " * self.systemd
        return subprocess.run(["unshare", "-m", "sh", "-ec", setup + command], env={**os.environ, "SVIPD": program("svipd")},
                              capture_output=True, text=True, timeout=30)

    def test(self, options=""):
        return self.sh(f'"$SVIPD" -t {options}')

    def assert_valid(self, options=""):
        done = self.test(options)
        assert done.returncode == 0 and "own user" not in done.stdout and not done.stderr, done

    def follow_advice(self, text):
        done = self.sh(re.search(r"own user.*: ((?:chown|chmod) .*)", text)[1])
        assert done.returncode == 0, done

    def follow_advice_to_copy(self):
        said = self.test("2>&1").stdout
        assert not re.search("chown|chmod|chgrp|move it", said), said
        command, file = re.search(r"(install .* (\S+)) COPY", said).groups()
        assert self.sh(f"{command} /etc/svipd/copy; sed -i 's|{file}|/etc/svipd/copy|' /etc/svipd/svipd.conf").returncode == 0
        self.assert_valid()


@pytest.fixture
def host():
    top = Path(tempfile.mkdtemp())
    yield Host(top)
    shutil.rmtree(top)


@pytest.mark.parametrize("name", SECRETS + OTHER_FILES + DIRECTORIES)
def test_what_only_root_may_read_is_an_error_under_systemd_and_the_advice_cures_it(host, name):
    host.assert_valid()
    host.give(name, 0, 0o700 if name in DIRECTORIES else 0o600)
    done = host.test()
    assert done.returncode == 1 and "svipd would not start, because systemd runs it as the user svipd" in done.stderr, done
    host.follow_advice(done.stderr)
    host.assert_valid()


def test_the_file_of_another_service_is_not_taken_from_it(host):
    host.give("client.crt", OTHER_UID, 0o600)
    done = host.test()
    assert done.returncode == 1 and "install -o svipd -m 600 /etc/svipd/client.crt COPY" in done.stderr and "chown" not in done.stderr, done


@pytest.mark.parametrize("systemd", [True, False])
@pytest.mark.parametrize("name", ["client.key", "sentinel.password"])
@pytest.mark.parametrize("uid, gid, mode, way", [
    (OTHER_UID, OTHER_UID, 0o600, "named"), (0, OTHER_UID, 0o640, "named"), (0, 0, 0o644, "named"), (0, 0, 0o600, "named"),
    (0, 0, 0o644, "symbolic link"), (0, 0, 0o644, "hard link"), (0, OTHER_UID, 0o640, "in /etc/svipd")])
def test_a_secret_that_redis_may_use_is_copied(host, systemd, name, uid, gid, mode, way):
    host.systemd = systemd
    host.give(name, uid, mode, gid)
    own, shared = f"/etc/svipd/{name}", f"/etc/redis/{name}"
    share = {"named": f"sed -i 's|{own}|{shared}|' /etc/svipd/svipd.conf", "symbolic link": f"ln -s {shared} {own}",
             "hard link": f"ln {shared} {own}", "in /etc/svipd": f"mv {shared} {own}"}[way]
    assert host.sh(f"mkdir -m 755 /etc/redis; mv {own} {shared}; {share}").returncode == 0
    host.follow_advice_to_copy()


def test_the_directory_of_another_service_is_neither_opened_nor_emptied(host):
    host.sh("mkdir -m 700 /etc/redis; mv /etc/svipd/ca.crt /etc/redis; sed -i 's|svipd/ca.crt|redis/ca.crt|' /etc/svipd/svipd.conf")
    host.follow_advice_to_copy()


def test_a_link_into_a_closed_directory_is_named(host):
    (host.dir / "closed").mkdir(mode=0o700)
    (host.dir / "key").rename(host.dir / "closed/key")
    (host.dir / "key").symlink_to("closed/key")
    done = host.test()
    assert done.returncode == 1 and "namei -l /etc/svipd/key" in done.stderr, done


def test_the_users_other_groups_count_as_they_do_under_systemd(host):
    host.give("secrets", 0, 0o710, OTHER_GID)
    host.assert_valid()


def test_a_draft_need_not_be_readable_for_the_service(host):
    shutil.copy(host.dir / "svipd.conf", host.dir / "draft")
    host.give("draft", 0, 0o600)
    assert host.test("-f /etc/svipd/draft").returncode == 0
    host.give("draft", 0, 0o644)
    host.give("key", 0, 0o600)
    assert host.test("-f /etc/svipd/draft").returncode == 1


def test_without_systemd_the_service_starts_as_root_so_it_is_a_warning(host):
    host.systemd = False
    host.give("sentinel.password", 0, 0o600)
    done = host.test()
    assert done.returncode == 0 and "a reload will be refused, and systemd can't start svipd" in done.stdout, done
    host.follow_advice(done.stdout)
    host.assert_valid()


def test_before_the_user_exists_it_is_a_warning(host):
    host.set_users("")
    for name in SECRETS + OTHER_FILES:
        host.give(name, 0, 0o600)
    done = host.test()
    assert done.returncode == 0 and "create the user svipd, and then run: chown svipd /etc/svipd/key" in done.stdout, done
