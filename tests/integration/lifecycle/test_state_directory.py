# SPDX-License-Identifier: BSD-2-Clause
"""The key `state-directory`: state files apart from a configuration that may be read-only."""

import shutil
import signal

import netns
import pytest
from cluster import RELEASES, program
from configs import apply
from netns import eventually

STATE = ["svipd.conf.inforce", "svipd.conf.sentinels"]


def names(directory):
    return sorted(p.name for p in directory.glob("svipd.conf.*") if ".history" not in p.name)


def state_directory(host):
    path = host.dir / "state"
    path.mkdir()
    shutil.chown(path, "nobody", "nogroup")
    return path


def restart(c, name, text):
    c.end(name, "svipd", signal.SIGUSR2)
    c.write_config(name, text)
    c.hosts[name].release = None
    c.start_svipd(name)


def wait_stored(directory):
    eventually(lambda: set(STATE) <= set(names(directory)), lambda: f"state is stored in {directory}: {names(directory)}")


@pytest.mark.ci("read-only")
@pytest.mark.parametrize("read_only", [False, True], ids=["writable", "read-only"])
def test_the_state_of_the_last_release_moves_into_a_new_directory_and_still_counts(make_cluster, read_only):
    """The lease is edited too, on this host only. It must stay as the state files have it."""
    c = make_cluster(release=RELEASES[-1], lease=3.0)
    host, state = c.hosts["h1"], state_directory(c.hosts["h1"])
    wait_stored(host.dir)
    if read_only:
        host.dir.chmod(0o555)
    run = host.dir / "run"
    run.mkdir()
    shutil.chown(run, "nobody", "nogroup")
    c.stop_svipd("h1")
    c.write_config("h1", c.config(state_directory=f'"{state}"', lease='"5s"'))
    host.release, host.socket = None, str(run / "svipd.sock")
    for _ in ("reads the old files", "reads the moved ones"):
        c.start_svipd("h1", "-p", str(run / "svipd.pid"))
        c.wait_holder("h1")
        eventually(lambda: names(host.dir) == STATE * read_only and names(state) == sorted(STATE + ["svipd.conf.moved"] * read_only),
                   lambda: f"the files have moved: {names(host.dir)}, {names(state)}")
        assert 'lease = "3000ms"' in (state / "svipd.conf.inforce").read_text()
        c.stop_svipd("h1")
        for name in names(host.dir):
            (host.dir / name).write_text("no longer read\n")
    assert "ignored" not in host.log()


@pytest.mark.ci
def test_a_change_is_stored_there_and_nodes_need_not_agree_on_the_key(make_cluster):
    c = make_cluster(lease=2.0)
    state = {name: state_directory(c.hosts[name]) for name in c.nodes}
    wait_stored(c.hosts["h1"].dir)
    eventually((c.hosts["h1"].dir / "svipd.conf.history").exists, "the history is stored")
    restart(c, "h1", c.config(state_directory=f'"{state["h1"]}"'))
    restart(c, "h2", c.config(state_directory=f'"{c.hosts["h2"].dir}/."'))  # where the files are already
    c.wait_peers()
    wait_stored(state["h1"])
    assert c.svipctl("h1", "config", "diff").returncode == 0
    for name, directory in (("h1", state["h1"]), ("h2", c.hosts["h2"].dir), ("h3", None)):
        c.write_config(name, c.config(state_directory=directory and f'"{directory}{"/." * (name == "h2")}"', lease='"3s"'))
        assert c.svipctl(name, "reload").returncode == 0
    for directory in (state["h1"], c.hosts["h2"].dir, c.hosts["h3"].dir):
        eventually(lambda: names(directory) == STATE and '"3000ms"' in (directory / STATE[0]).read_text(), c.describe)
    assert names(c.hosts["h1"].dir) == [] and not (c.hosts["h1"].dir / "svipd.conf.history").exists()
    assert (state["h1"] / "svipd.conf.history").exists()
    assert apply(c, "h3", c.config(lease='"4s"'))[0] != 0  # it would take h1's state away
    assert c.observer.moves(c.all_vips()[0]) == ["h1"]


def test_a_missing_directory_is_an_error_that_says_what_to_do(make_cluster):
    c = make_cluster(start=False)
    path = c.write_config("h1", c.config(state_directory=f'"{c.dir}/no such"'))
    said = netns.run(c.hosts["h1"].ns, "sh", "-c", '"$0" -t -f "$1" 2>&1 || echo refused', program("svipd"), str(path))
    assert "refused" in said and f"install -d -o svipd -m 700 '{c.dir}/no such'" in said
