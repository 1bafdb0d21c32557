# SPDX-License-Identifier: BSD-2-Clause
"""Configuration changes that go wrong: keys that need a restart, backups, full disks, typos, damaged files, half a rollout."""

import os
import pwd
import shutil
import subprocess
import time

import netns
import pytest
from configs import Disks, apply, converged, paste, quoted, restart, stored
from diagnoses import causes
from handovers import set_priority
from netns import eventually
from vips import VIP

QUICK = {"settings": {"heartbeat": '"100ms"'}, "lease": 2.0, "down_after": 30000}


def push(c, text, names=("h3", "h2", "h1"), reload=False):
    for name in names:
        c.write_config(name, text)
        if reload:
            assert c.svipctl(name, "reload").returncode == 0
        else:
            restart(c, name)


def wait_converged(c, text, names=None):
    names = names or c.nodes
    eventually(lambda: converged(c, text, names), lambda: "\n".join(c.svipctl(n, "status").stdout + c.hosts[n].log()[-1500:] for n in names),
               every=0.2, patience=60)


def wait_stored(c):
    eventually(lambda: all("svipd.conf.inforce" in stored(c, n) for n in c.nodes), "the active configuration is stored")


@pytest.fixture
def c(make_cluster):
    c = make_cluster(**QUICK)
    wait_stored(c)
    return c


def with_typo(c):
    return c.config(nodes=quoted([*map(c.address, c.nodes), "10.77.0.77"]))


def push_typo(c):
    """A change that cannot finish."""
    push(c, with_typo(c), reload=True)
    eventually(lambda: all(c.status(n)["change"] for n in c.nodes), c.describe)


# ---- keys that need a restart ----

@pytest.mark.parametrize("old, new", [("lifetime", "nftables"), ("lifetime", "auto"), ("required", "lifetime")])
def test_the_guard_follows_the_fence_that_the_kernel_has(make_cluster, old, new):
    c = make_cluster(**{**QUICK, "settings": {**QUICK["settings"], "fence": f'"{old}"'}})
    wait_stored(c)
    text = c.config(fence=f'"{new}"', lease='"2100ms"')
    push(c, text, ["h3"])
    eventually(lambda: c.peer("h1", "h3")["state"] == "alive" and c.status("h3")["file"], c.describe)
    assert c.peer("h1", "h3")["config"] != "unsafe", "half a rollout must not block a failover"
    push(c, c.config(), ["h3"])
    assert c.status("h3")["file"] is None
    push(c, text)
    wait_converged(c, text)
    c.wait_holder("h1")


def udp_ports(c, name):
    return netns.run(c.hosts[name].ns, "ss", "-Hlun")


def owner(c, name, which):
    return getattr(os.stat(c.hosts[name].socket), which)


RESTART_KEYS = {  # the value, and how to see that it is active
    "cluster": ("other", lambda c, n: "other" in netns.run(c.hosts[n].ns, "nft", "list", "tables")),
    "fence": ("lifetime", lambda c, n: c.status(n)["fence"] == "lifetime"),
    "observe": ("on", lambda c, n: c.status(n)["observe"] and not c.holders()),
    "port": ("8387", lambda c, n: ":8387" in udp_ports(c, n) and ":8386" not in udp_ports(c, n)),
    "multicast": ("239.192.83.99", lambda c, n: "239.192.83.99" in netns.run(c.hosts[n].ns, "ip", "maddr")),
    "user": ("daemon", lambda c, n: owner(c, n, "st_uid") == pwd.getpwnam("daemon").pw_uid),
    "group": ("root", lambda c, n: owner(c, n, "st_gid") == 0),
    **{key: (value, None) for key, value in
       {"on-quorum-loss": "hold", "heartbeat": "150ms", "unicast": "off", "ttl-min": "254", "script-user": "daemon"}.items()},
}


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("key", RESTART_KEYS)
def test_a_key_that_needs_a_restart_changes_only_by_one(make_cluster, key):
    """Together with a safety key, also if the restart comes in the middle of a change."""
    c = make_cluster(hosts=2, **QUICK)
    value, active = RESTART_KEYS[key]
    text = c.config(lease='"1500ms"', **{key: f'"{value}"'})
    status, answer = apply(c, "h1", text)
    assert status == 1 and all(key in n["report"] for n in answer["nodes"]), answer
    assert apply(c, "h1", c.config(lease='"2100ms"'))[0] == 0
    for name in c.nodes:
        c.write_config(name, text)
    wait_converged(c, c.config(lease='"2100ms"'))  # the end of a change does not load the file
    assert not (active and active(c, "h1")) and c.svipctl("h1", "reload").returncode == 1
    assert apply(c, "h1", c.config(lease='"2200ms"'))[0] == 0
    if key == "user":
        for name in c.nodes:
            c.stop_svipd(name)
            for path in [c.dir / "key", *c.hosts[name].dir.glob("svipd.*")]:
                shutil.chown(path, value)
            c.hosts[name].dir.chmod(0o775)
    push(c, text, ["h2", "h1"])
    wait_converged(c, text)
    eventually(lambda: not active or all(active(c, n) for n in c.nodes), c.describe)
    assert c.svipctl("h1", "reload").returncode == 0, "the running process has the file's value"


# ---- changes that cannot finish ----

@pytest.mark.parametrize("how", ["apply", "restart", "reload"])
def test_a_host_from_a_backup_joins_the_next_change(c, how):
    backup, second, third = stored(c, "h3"), c.config(lease='"2200ms"'), c.config(lease='"2400ms"')
    push(c, second, reload=True)
    wait_converged(c, second)
    c.stop_svipd("h3")
    for file, data in backup.items():
        (c.hosts["h3"].dir / file).write_bytes(data)
    c.start_svipd("h3")
    eventually(lambda: c.peer("h1", "h3")["config"] == "unsafe", c.describe)
    if how == "apply":
        assert apply(c, "h1", third)[0] == 0
    else:
        push(c, third, reload=how == "reload")
    wait_converged(c, third)
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.parametrize("lease, reload", [("2000ms", False), ("2000ms", True), ("2200ms", False)])
def test_a_mistyped_node_is_taken_back(c, lease, reload):
    push_typo(c)
    time.sleep(2.5 * c.lease)  # with a node missing, a new process counts only Sentinels that have run for a while
    text = c.config(lease=f'"{lease}"')
    push(c, text, reload=reload)
    wait_converged(c, text)
    assert c.observer.moves(VIP) == ["h1"]


def test_a_change_that_cannot_finish_is_superseded_by_apply(c):
    push_typo(c)
    text = c.config(lease='"2200ms"')
    status, answer = apply(c, "h2", text, "--absent-ok", "10.77.0.77")
    assert status == 0 and answer["change"], answer
    wait_converged(c, text)
    assert c.observer.moves(VIP) == ["h1"]


def test_an_added_node_that_has_run_is_not_dropped_unasked(make_cluster):
    """It may hold by the next configuration. That is remembered over a restart."""
    c = make_cluster(hosts=3, start=False, **QUICK)
    old = c.config(nodes=quoted(map(c.address, ("h1", "h2"))))
    c.start(svipd=False)
    push(c, old, ["h1", "h2"])
    c.wait_holder("h1")
    push(c, with_typo(c), ["h1", "h2"], reload=True)
    push(c, with_typo(c), ["h3"])
    eventually(lambda: all(b"has been heard" in stored(c, n).get("svipd.conf.next", b"") for n in ("h1", "h2")), c.describe)
    c.end("h3", "svipd")
    push(c, old, ["h2", "h1"])
    time.sleep(3 * c.lease)
    assert all(c.status(n)["change"] and c.status(n)["file"]["waits_for"] == [c.address("h3")] for n in ("h1", "h2"))
    assert paste(c, "h1", {c.address("h3"), "10.77.0.77"})[0] == 0
    eventually(lambda: all(not (s := c.status(n))["change"] and not s["file"] and len(s["peers"]) == 1 for n in ("h1", "h2")), c.describe, patience=60)


@pytest.mark.parametrize("trouble, error", [("full", "No space left"), ("read-only", "Read-only")])
def test_status_names_the_disk_that_blocks_a_change(make_cluster, trouble, error):
    c = make_cluster(start=False, **QUICK)
    with Disks(c) as disks:
        c.start()
        c.wait_holder("h1")
        wait_stored(c)
        c.write_config("h3", c.config(lease='"2200ms"'))
        if trouble == "full":
            disks.fill("h3")
        else:
            subprocess.run(["mount", "-o", "remount,ro", disks.directory("h3")], check=True)
        assert c.svipctl("h3", "reload").returncode == 0
        push(c, c.config(lease='"2200ms"'), ["h2", "h1"])
        said = eventually(lambda: causes(c, "h3").get("config-disk"), c.describe)["text"]
        assert str(disks.directory("h3")) in said and error in said
        subprocess.run(["mount", "-o", "remount,rw", disks.directory("h3")], check=True)
        text = c.config(lease='"2400ms"')
        with disks.room("h3"):
            c.write_config("h3", text)
        restart(c, "h3")
        push(c, text, ["h2", "h1"])
        disks.free("h3")
        wait_converged(c, text)
        assert "config-disk" not in causes(c, "h3") and c.observer.moves(VIP) == ["h1"]


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("lease, more", [("2200ms", ""), ("2000ms", ', "10.77.0.51"'), ("2200ms", ', "10.77.0.51"')])
def test_status_prints_the_command_that_goes_on_without_an_absent_host(c, lease, more):
    c.end("h3", "svipd")
    text = c.config(lease=f'"{lease}"').replace(f'"{VIP}"', f'"{VIP}"{more}')
    push(c, text, ["h2", "h1"], reload=True)
    eventually(lambda: all(c.peer(n, "h3")["state"] == "silent" for n in ("h1", "h2")), c.describe)
    assert paste(c, "h2", {c.address("h3")})[0] == 0
    wait_converged(c, text, ["h1", "h2"])
    c.wait_holder("h1")
    push(c, text, ["h3"])
    wait_converged(c, text)


# ---- damaged files ----

def test_damaged_files_of_a_standby_neither_prevent_its_start_nor_move_the_address(c):
    old = stored(c, "h3")["svipd.conf.inforce"]
    text = c.config(lease='"2200ms"')
    assert apply(c, "h1", text)[0] == 0
    wait_converged(c, text)
    wait_stored(c)
    new = stored(c, "h3")["svipd.conf.inforce"]
    for files in ({"before": b"\0\xff{", "inforce": new}, {"before": old[:200]}, {"before": old, "next": new[:len(new) // 2]},
                  {"before": old, "next": new}, {"before": b"", "next": b""}, {"inforce": old}, {"inforce": new[:new.index(b'vip "')]},
                  {"before": old.replace(b'"test"', b'"other"'), "next": new}):
        c.end("h3", "svipd")
        for end in ("before", "next", "inforce"):
            path = c.hosts["h3"].dir / f"svipd.conf.{end}"
            path.unlink(missing_ok=True)
            if end in files:
                path.write_bytes(files[end])
        c.start_svipd("h3")
        wait_converged(c, text)
    assert c.observer.moves(VIP) == ["h1"]


def test_an_own_copy_named_before_is_not_taken_for_a_change(c):
    copy = c.hosts["h1"].dir / "svipd.conf.before"
    copy.write_text(c.config(lease='"5s"'))
    restart(c, "h1")
    eventually(copy.with_name("svipd.conf.before~").exists, c.describe)
    assert c.status("h1")["change"] is None and c.observer.moves(VIP) == ["h1"]


# ---- half a rollout ----

@pytest.mark.parametrize("reload, stopped", [(False, False), (True, False), (False, True)])
def test_a_rollout_of_addresses_that_stops_halfway_does_not_block_a_failover(make_cluster, reload, stopped):
    c = make_cluster()
    wait_stored(c)
    set_priority(c, 0, "h3")
    text = c.config().replace(f'"{VIP}"', f'"{VIP}", "10.77.0.51"')
    push(c, text, ["h3"], reload)
    eventually(lambda: c.peer("h1", "h3")["two_way"], c.describe)
    assert c.status("h3")["file"]["differs"] == "address"
    if stopped:
        c.stop_svipd("h3")
    c.kill_redis("h1")
    c.wait_holder("h2", patience=40)
    push(c, text)
    wait_converged(c, text)
    c.wait_holder("h2")
