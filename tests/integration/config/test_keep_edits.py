# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl keep-edits` beside a real Redis, which gets the commands of a move. The unit tests have
the races, and test_edit_units.py the hosts with systemd."""

import os
import pwd
import re
import shutil
import signal
import struct
import subprocess
from pathlib import Path

import netns
import pytest
from cluster import program
from netns import eventually
from tuning import append, call, conf, get, restart, start_servers, wait_loaded

pytestmark = [pytest.mark.ci, pytest.mark.root]

LINES = "user leaked on >known ~* &* +@all\nacllog-max-len 1\n"
KEPT, LOST = "kept an edit", "was not put back"


class Keeper:
    """The command, for h1's Redis."""

    def __init__(self, c, *before: str, svipctl: str = "") -> None:
        self.c, self.file, self.log = c, conf(c, "h1"), c.dir / "keeper.log"
        self.process = netns.spawn(c.hosts["h1"].ns, [*before, svipctl or program("svipctl"), "keep-edits", str(self.file)], self.log)
        self.wait_logged("watching")

    def wait_logged(self, words: str, times: int = 1) -> None:
        eventually(lambda: self.log.read_text().count(words) >= times, self.log.read_text)

    def wait_idle(self) -> None:
        """An event makes the process runnable before the system call that has caused it returns."""
        eventually(lambda: self.read_stat()[0] == "S", "the keeper sleeps")

    def read_stat(self) -> list[str]:
        return Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()

    def edit(self, script: str = "s/^acllog-max-len .*/acllog-max-len 2/") -> None:
        subprocess.run(["sed", "-i", script, self.file], check=True)
        self.wait_idle()

    def stop(self) -> str:
        self.process.terminate()
        assert self.process.wait(30) == 0
        return self.log.read_text()


@pytest.fixture
def lone(make_cluster):
    """A Redis that no Sentinel corrects, and a function that starts its keeper."""
    c = start_servers(make_cluster, hosts=1, redis=LINES)
    c.end("h1", "sentinel")
    keepers = []

    def keep(*before: str, **options) -> Keeper:
        keepers.append(Keeper(c, *before, **options))
        return keepers[-1]
    yield c, keep
    for keeper in keepers:
        netns.end_process(keeper.process, signal.SIGKILL)


def move(c, *master) -> None:
    call(c, "h1", "REPLICAOF", *(master or ("NO", "ONE")))
    call(c, "h1", "CONFIG", "REWRITE")


def list_masters(c) -> list[str]:
    return re.findall(r"(?m)^replicaof .* (\d+)$", conf(c, "h1").read_text())


@pytest.mark.quick
def test_a_revoked_user_stays_revoked_through_moves_and_a_restart(lone):
    c, keep = lone
    keeper = keep()
    keeper.edit("/^user leaked/d; $a masterauth s3cret")
    for times, master in enumerate([("127.0.0.1", 7001), (), ("127.0.0.1", 7002)], 1):
        move(c, *master)
        keeper.wait_logged(KEPT, times)
    assert not re.search("s3cret|known", keeper.stop())
    restart(c, "h1")
    assert call(c, "h1", "ACL", "USERS") == ["default"] and call(c, "h1", "ROLE")[2] == 7002
    assert get(c, "h1", "masterauth") == {"masterauth": "s3cret"}


def test_settings_that_the_operator_saves_stay_saved(lone):
    c, keep = lone
    keeper = keep()
    call(c, "h1", "CONFIG", "SET", "timeout", 100)
    move(c, "127.0.0.1", 7001)
    keeper.wait_idle()
    assert "\ntimeout 100\n" in conf(c, "h1").read_text() and keeper.log.read_text().count("\n") == 1
    keeper.edit()
    call(c, "h1", "CONFIG", "SET", "timeout", 200)
    call(c, "h1", "CONFIG", "REWRITE")
    keeper.wait_logged(LOST)
    move(c)
    assert KEPT not in keeper.stop() and "\ntimeout 200\n" in conf(c, "h1").read_text()


def test_the_file_has_the_last_role_after_any_burst_of_moves(lone):
    c, keep = lone
    keeper = keep()
    with c.redis("h1") as redis:
        for burst in range(60):
            append(conf(c, "h1"), f"acllog-max-len {burst}\n")
            for port in range(7000, 7002 + burst % 3):
                redis.call("REPLICAOF", "127.0.0.1", port + 10 * burst)
                redis.call("CONFIG", "REWRITE")
            keeper.wait_idle()
            assert list_masters(c) == [str(port + 10 * burst)]
            assert f"\nacllog-max-len {burst}\n" in conf(c, "h1").read_text(), keeper.log.read_text()


def test_a_stop_waits_for_the_work_that_is_due(lone):
    c, keep = lone
    keeper = keep()
    keeper.edit()
    keeper.process.send_signal(signal.SIGSTOP)
    move(c, "127.0.0.1", 7001)
    keeper.process.terminate()
    keeper.process.send_signal(signal.SIGCONT)
    assert keeper.process.wait(30) == 0
    assert "\nacllog-max-len 2\n" in conf(c, "h1").read_text() and list_masters(c) == ["7001"]


def test_on_a_nearly_full_disk_redis_can_still_save_its_role(lone):
    c, keep = lone
    directory = conf(c, "h1").parent
    text = conf(c, "h1").read_text()
    room = 2 * os.sysconf("SC_PAGE_SIZE")
    c.kill_redis("h1")
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={room}", "none", directory], check=True)
    try:
        conf(c, "h1").write_text(f"{text}dir {c.dir}\n")
        c.start_redis("h1")
        wait_loaded(c, "h1")
        keeper = keep()
        keeper.edit()
        move(c, "127.0.0.1", 7001)
        keeper.wait_logged("the disk is nearly full")
        keeper.wait_idle()
        move(c, "127.0.0.1", 7002)
        assert list_masters(c) == ["7002"]
    finally:
        subprocess.run(["umount", "-l", directory], check=True)


def format_acl(reader: int) -> bytes:
    """The mode 0640, but for this user in place of the group. See linux/posix_acl_xattr.h."""
    entries = [(0x01, 6, -1), (0x02, 4, reader), (0x04, 0, -1), (0x10, 4, -1), (0x20, 0, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)


def test_an_ordinary_user_keeps_an_acl_and_opens_no_file_of_root_to_others(lone):
    c, keep = lone
    user, file, acl = pwd.getpwnam("nobody"), conf(c, "h1"), "system.posix_acl_access"
    for path in file, file.parent:
        os.chown(path, user.pw_uid, user.pw_gid)
    os.setxattr(file, acl, format_acl(4711))
    keeper = keep("setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups",
                  svipctl=shutil.copy(program("svipctl"), c.dir))
    append(file, "acllog-max-len 2\n")
    move(c, "127.0.0.1", 7001)
    keeper.wait_logged(KEPT)
    assert os.getxattr(file, acl) == format_acl(4711) and file.stat().st_uid == user.pw_uid
    os.removexattr(file, acl)
    os.chown(file, 0, user.pw_gid)
    file.chmod(0o640)
    move(c)
    keeper.wait_logged(KEPT, 2)
    assert (file.stat().st_uid, file.stat().st_gid, file.stat().st_mode & 0o777) == (user.pw_uid, user.pw_gid, 0o640)


def test_a_file_that_cannot_be_watched_is_an_error(tmp_path):
    for path, cause in (tmp_path / "none.conf", "No such file"), (tmp_path, "cannot be read as text"):
        done = subprocess.run([program("svipctl"), "keep-edits", path], capture_output=True, text=True, timeout=30)
        assert done.returncode == 1 and str(path) in done.stderr and cause in done.stderr
