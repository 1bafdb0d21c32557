# SPDX-License-Identifier: BSD-2-Clause
"""A steered failover leaves no trace in replica-priority, in Redis or in its file, whatever is killed at whatever step."""

import re
import signal
from pathlib import Path

import pytest
from automatic import saved_priority
from netns import eventually
from preload import no_asan, preload
from resp import RespError

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

PRIORITIES = {"h1": 100, "h2": 50, "h3": 70}  # Sentinel would choose h2
HEADER = "# svipd 1: replica-priority to restore\n"
# The target's commands, in their order. Its record is stored between the first two, and removed after the last.
POINTS = [f"{when} {command}" for command in ("test rewrite", "verify", "raise", "compare", "restore", "save")
          for when in ("before", "after")]
IN_CI = {("svipd", "after raise"), ("host", "before compare"), ("redis", "after restore")}


@pytest.fixture(scope="module")
def stopatconfig(tmp_path_factory):
    return preload(tmp_path_factory, "stopatconfig")


def set_priority(c, name, priority):
    with c.redis(name) as r:
        r.call("CONFIG", "SET", "replica-priority", priority)
        r.call("CONFIG", "REWRITE")


def record(c, name):
    return c.hosts[name].dir / "svipd.conf.priorities"


def state(c, name):
    """The priority in Redis and in its file, and whether svipd has a record."""
    try:
        with c.redis(name) as r:
            return int(r.call("CONFIG", "GET", "replica-priority")[1]), saved_priority(c, name), record(c, name).exists()
    except (OSError, RespError):
        return None


def wait_restored(c, **changed):
    wanted = {name: (priority, priority, False) for name, priority in {**PRIORITIES, **changed}.items()}
    eventually(lambda: {name: state(c, name) for name in c.nodes} == wanted,
               lambda: f"restored: {[state(c, name) for name in c.nodes]}\n{c.describe()}", patience=90)


@pytest.fixture
def ranked(make_cluster):
    c = make_cluster(probe=False)
    for name, priority in PRIORITIES.items():
        set_priority(c, name, priority)
    return c


def leave_steered(c, name, text=None):
    """What a crash in the middle of a failover leaves behind."""
    c.stop_svipd(name)
    set_priority(c, name, 1)
    record(c, name).write_text(text or f"{HEADER}{PRIORITIES[name]} 0 file mymaster\n")
    record(c, name).chmod(0o644)


@pytest.mark.redis7
def test_a_record_is_kept_until_redis_is_back_and_allows_everything(ranked):
    c = ranked
    leave_steered(c, "h3")
    c.kill_redis("h3")
    c.start_svipd("h3")
    eventually(lambda: "redis 10.77.0.13:6379: refused" in c.hosts["h3"].log(), "svipd has missed Redis")
    conf = c.hosts["h3"].dir / "redis-6379.d/redis.conf"
    conf.write_text(re.sub(r"^user default .*\n", "", conf.read_text(), flags=re.M)
                    + "user default on nopass ~* &* +@all -config|rewrite\n")
    c.start_redis("h3")
    eventually(lambda: "cannot save replica-priority 70" in c.hosts["h3"].log(), "CONFIG REWRITE is refused", patience=30)
    assert state(c, "h3") == (70, 1, True)
    with c.redis("h3") as r:
        r.call("ACL", "SETUSER", "default", "+config|rewrite")
    wait_restored(c)
    assert c.hosts["h3"].log().count("replica-priority 1 -> 70") == 1


@pytest.mark.ci
def test_only_a_login_that_may_rewrite_steers_and_the_question_writes_nothing(ranked):
    c = ranked
    conf = c.hosts["h3"].dir / "redis-6379.d/redis.conf"
    conf.write_text(edited := conf.read_text() + "acllog-max-len 2\n")
    with c.redis("h3") as r:
        r.call("ACL", "SETUSER", "default", "-config", "+config|get", "+config|set")
    done = c.svipctl("h1", "handover", "mymaster", "--to", c.address("h3"), timeout=70)
    assert done.returncode != 0 and "cannot change replica-priority" in c.hosts["h3"].log(), done
    assert state(c, "h3") == (70, 70, False) and conf.read_text() == edited and c.holders() == {"h1"}


def test_a_value_that_somebody_else_has_set_stays_and_a_damaged_record_is_reported(ranked):
    c = ranked
    leave_steered(c, "h3")
    with c.redis("h3") as r:
        r.call("CONFIG", "SET", "replica-priority", 0)
    leave_steered(c, "h2", HEADER + "fifty 0 file mymaster\n")
    c.start_svipd("h2")
    c.start_svipd("h3")
    wait_restored(c, h2=1, h3=0)
    assert "has been changed to 0" in c.hosts["h3"].log() and "damaged lines" in c.hosts["h2"].log()


def test_a_record_follows_into_a_new_state_directory(ranked):
    c = ranked
    leave_steered(c, "h3")
    c.kill_redis("h3")
    directory = c.hosts["h3"].dir / "state"
    directory.mkdir()
    directory.chmod(0o777)
    c.write_config("h3", c.config(**{"state-directory": f'"{directory}"'}))
    c.start_svipd("h3")
    moved = directory / "svipd.conf.priorities"
    eventually(lambda: moved.exists() and not record(c, "h3").exists(), "the record has moved")
    c.end("h3", "svipd")
    c.start_redis("h3")
    c.start_svipd("h3")
    wait_restored(c)
    eventually(lambda: not moved.exists(), "the record is removed")


def stopped(c, name):
    return Path(f"/proc/{c.hosts[name].procs['svipd'].pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"


def steer_until(c, stopatconfig, point):
    """Hands over to h3, whose svipd stops at that point. Returns svipctl's process."""
    c.stop_svipd("h3")
    with stopatconfig(STOP_AT=POINTS.index(point) + 1):
        c.start_svipd("h3")
    c.wait_peers()
    c.wait_sentinels()
    handover = None

    def reached():
        nonlocal handover
        if not stopped(c, "h3") and (handover is None or handover.poll() not in (None, 0)):  # a busy machine may refuse one
            handover = c.begin_svipctl("h1", "handover", "mymaster", "--to", c.address("h3"))
        return stopped(c, "h3")
    eventually(reached, lambda: f"h3 is {point}\n{c.describe()}", patience=90)
    return handover


@no_asan
@pytest.mark.parametrize("victim, point", [
    pytest.param(victim, point, marks=pytest.mark.ci if (victim, point) in IN_CI else pytest.mark.soak)
    for victim in ("svipd", "redis", "host", "conductor") for point in POINTS])
def test_every_priority_is_restored_after_a_kill(ranked, stopatconfig, victim, point):
    c = ranked
    handover = steer_until(c, stopatconfig, point)
    if point == "after raise":
        eventually(lambda: state(c, "h3")[0] == 1, "Redis has obeyed")
    if point in ("before compare", "after restore"):
        eventually(lambda: state(c, "h3")[1:] == (1, True), "Sentinel has saved the temporary value")
    if victim == "svipd":
        c.end("h3", "svipd")
        c.start_svipd("h3")
    elif victim == "redis":
        c.kill_redis("h3")
        c.signal("h3", signal.SIGCONT)
        c.start_redis("h3")
    elif victim == "host":
        c.power_off("h3")
        c.boot("h3")
    else:
        c.end("h1", "svipd")
        c.signal("h3", signal.SIGCONT)
        c.start_svipd("h1")
    handover.communicate(timeout=120)
    wait_restored(c)
    c.wait_settled(patience=90)
    wait_restored(c)
