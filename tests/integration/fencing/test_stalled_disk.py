# SPDX-License-Identifier: BSD-2-Clause
"""A stalled or full file system under the lease file, the log or the configuration does not cost the lease."""

import contextlib
import os
import shutil
import signal
import subprocess
import time

import pytest
from netns import eventually, run

# svipd on the master's host starts late or stays away, and the master must stay there.
pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off]

VIP = "10.77.0.50"
LEASE = 2.0


class Volume:
    """A small ext4 file system on a loop device."""

    def __init__(self, directory):
        self.path = directory / "volume"
        self.path.mkdir()
        image = directory / "volume.img"
        with image.open("wb") as f:
            f.truncate(8 << 20)
        try:
            run(None, "mkfs.ext4", "-q", "-m", "0", "-O", "^has_journal", str(image))
            run(None, "mount", "-o", "loop", str(image), str(self.path))
        except (OSError, RuntimeError) as e:
            pytest.skip(f"no loop mount here: {e}")
        shutil.chown(self.path, "nobody", "nogroup")

    @contextlib.contextmanager
    def frozen(self):
        """Every write blocks, as during a snapshot. It is thawed even if the test is killed."""
        script = 'fsfreeze -f "$0" && echo frozen && read -r _; fsfreeze -u "$0"'
        with subprocess.Popen(["sh", "-c", script, str(self.path)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              start_new_session=True) as freezer:
            assert freezer.stdout.readline() == b"frozen\n"
            yield

    def fill(self):
        with contextlib.suppress(OSError), open(self.path / "filler", "wb", buffering=0) as f:
            for _ in range(8 << 10):
                f.write(bytes(1024))
        assert os.statvfs(self.path).f_bavail == 0


@pytest.fixture
def c(make_cluster):
    """h1 has its socket and lease file on the volume. Its svipd is not started yet."""
    c = make_cluster(start=False, lease=LEASE, down_after=3000)
    c.volume = Volume(c.dir)
    try:
        c.hosts["h1"].socket = str(c.volume.path / "svipd.sock")
        c.start(svipd=False)
        for name in ("h2", "h3"):
            c.start_svipd(name)
        yield c
    finally:
        run(None, "umount", "-l", str(c.volume.path))


def start(c):
    c.start_svipd("h1")
    c.wait_holder("h1")
    c.wait_peers()


def never_released(c):
    return c.holders() == {"h1"} and len(c.observer.holds(VIP)) == 1


@pytest.mark.ci
def test_a_stalled_lease_file_does_not_cost_the_lease(c):
    start(c)
    with c.volume.frozen():
        time.sleep(2.5 * LEASE)
        assert never_released(c), c.describe()
        assert c.instance("h1")["holding"]
    assert "lease file: the file system has not completed a write" in c.hosts["h1"].log()
    time.sleep(LEASE / 2)  # the file is up to date again, so a successor inherits
    c.end("h1", "svipd", signal.SIGKILL)
    start(c)
    assert never_released(c), c.describe()


def test_a_stalled_log_file_does_not_cost_the_lease(c):
    h1 = c.hosts["h1"]
    (h1.dir / "svipd.log").symlink_to(c.volume.path / "svipd.log")
    start(c)
    with c.volume.frozen():
        c.signal("h1", signal.SIGHUP)  # logs a line
        time.sleep(2.5 * LEASE)
        assert never_released(c), c.describe()
    eventually(lambda: "reloaded" in h1.log(), h1.log)


def test_no_other_node_is_told_of_a_release_that_a_successor_could_still_inherit(c):
    """The stalled lease file says "held" until its lease is over. The address goes at once, the yield waits."""
    for name in c.nodes:
        c.write_config(name, c.config(lease="8s"))
        if c.running(name):
            c.stop_svipd(name)
        (c.hosts[name].dir / "svipd.conf.inforce").unlink(missing_ok=True)
    for name in ("h2", "h3"):
        c.start_svipd(name)
    start(c)
    with c.volume.frozen():
        frozen = time.monotonic()
        c.kill_redis("h1")
        eventually(lambda: not c.holders(), c.describe)
        while time.monotonic() < frozen + 4:
            assert c.peer("h2", "h1")["instances"][0]["holding"] and not c.holders(), c.describe()
            time.sleep(0.2)
        eventually(lambda: c.instance("h1")["state"] in ("backup", "fault"), c.describe)
        eventually(lambda: c.holders() - {"h1"}, c.describe, patience=30)
    c.end("h1", "svipd", signal.SIGKILL)
    c.start_svipd("h1")
    assert not c.instance("h1")["holding"]


def test_a_full_file_system_costs_neither_the_lease_nor_a_failover(c):
    c.volume.fill()
    start(c)
    time.sleep(LEASE)
    assert never_released(c), c.describe()
    assert "lease file: cannot write: No space left on device" in c.hosts["h1"].log()
    c.fail_over("h1")


def test_a_reload_from_a_file_system_that_does_not_respond_is_refused(c):
    """A FUSE mount that nobody serves blocks reads, too, like an unreachable NFS server."""
    h1 = c.hosts["h1"]
    etc = h1.dir / "etc"
    etc.mkdir()
    c.write_config("h1")
    (h1.dir / "svipd.conf").rename(etc / "svipd.conf")
    (h1.dir / "svipd.conf").symlink_to(etc / "svipd.conf")
    shutil.chown(etc, "nobody", "nogroup")
    start(c)
    try:
        fuse = os.open("/dev/fuse", os.O_RDWR)
    except OSError as e:
        pytest.skip(f"no FUSE here: {e}")
    try:
        options = f"fd={fuse},rootmode=40000,user_id=0,group_id=0,allow_other"
        subprocess.run(["mount", "-i", "-t", "fuse", "-o", options, "stalled", str(etc)], pass_fds=[fuse], check=True)
        c.signal("h1", signal.SIGHUP)
        said = c.svipctl("h1", "reload")
        assert said.returncode != 0 and "the file system does not respond" in said.stdout + said.stderr
        time.sleep(LEASE)
        assert never_released(c), c.describe()
    finally:
        run(None, "umount", "-l", "-c", str(etc), check=False)
        os.close(fuse)
    eventually(lambda: "reloaded" in h1.log(), h1.log)  # the signal was not forgotten
