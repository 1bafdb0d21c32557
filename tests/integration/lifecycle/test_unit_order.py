# SPDX-License-Identifier: BSD-2-Clause
"""Under a real systemd, svipd starts together with Redis, but stops before it. An upgrade or a downgrade of the units keeps that stop.
`svipctl check` notes units that are not set up so."""

import json
import re
import shutil
from pathlib import Path

import pytest
from automatic import assert_nothing_lost, call, info, requests
from check_notes import cure, notes
from cluster import RELEASES, REPO, SENTINEL_PORT, program
from netns import eventually
from preload import build
from servers import Server, install_drop_ins, needs_systemd, write

# The master is always the distribution's Redis, whose snapshot a replica with Redis 6.2 cannot load.
pytestmark = [pytest.mark.root, pytest.mark.redis7, needs_systemd]

UNITS = "/etc/systemd/system"

# Debian has the first three, and Fedora's valkey-compat-redis has the first and the last.
ALIASES = {"redis.service", "valkey.service", "sentinel.service", "redis-sentinel.service"}


def begin(make_cluster):
    """Only h1, which has the master, runs systemd."""
    c = make_cluster(start=False, lease=8.0, down_after=30000)
    h1 = c.add(Server(c, "h1", {"lease": '"8s"'}, "repl-diskless-sync-delay 0\nloading-process-events-interval-bytes 1024\n"))
    with eventually(lambda: c.redis("h1", SENTINEL_PORT), "Sentinel listens") as sentinel:
        c._myid["h1"] = sentinel.call("SENTINEL", "MYID")  # for the other Sentinels' files
    for start in c.start_redis, c.start_sentinel, c.start_svipd:
        for name in "h2", "h3":
            start(name)
    h1.sh("svipctl wait-ready 90")
    return c, h1


def need(release):
    try:
        program("svipd", release)
    except FileNotFoundError as error:
        pytest.skip(str(error))


def install(host, release):
    """Replaces the program, its helper and the units as a package does, and restarts svipd. None stands for this version."""
    build = Path(program("svipd", release)).parent
    directory = f"/opt/{release}"  # /usr is read-only
    host.path(directory).mkdir(parents=True, exist_ok=True)
    for file in build / "svipd", (build if release else REPO) / "etc/stop-or-leave":
        shutil.copy(file, host.path(directory))
    host.sh(f"rm {UNITS}/svipd*.service")
    for unit in build.glob("etc/svipd*.service"):
        shutil.copy(unit, host.path(UNITS))
    install_drop_ins(host.path(UNITS), build if release else REPO)
    host.sh(f"sed -Ei 's,/usr/\\S*(sbin|libexec/svipd)/,{directory}/,g' {UNITS}/svipd*.service\n"
            "systemctl daemon-reload; systemctl try-restart svipd; svipctl wait-ready 90")


def assert_hands_over_first(c, host, stop, redis="redis-server"):
    assert c.observer.moves(c.all_vips()[0]) == ["h1"] and c.epoch() == 0
    writer, before = c.writer(), len(host.journal())
    stop()
    holder = eventually(lambda: c.holders() - {"h1"}, c.describe).pop()
    for unit in redis, "redis-sentinel":
        journal = eventually(lambda: f"Stopping {unit}.service" in (text := host.journal()[before:]) and text, host.journal, every=0.3)
        assert "Stopped svipd.service" in journal.split(f"Stopping {unit}.service")[0], journal
    assert "svipd-stop.service: Failed" not in journal and requests(c, holder) == []
    assert_nothing_lost(c, writer, holder)


@pytest.mark.ci
def test_svipd_stops_before_redis_and_runs_while_redis_loads(make_cluster):
    c, h1 = begin(make_cluster)
    call(c, "h1", "MSET", *(f"{n:08}" for n in range(20000)))
    call(c, "h1", "CONFIG", "SET", "key-load-delay", 10000)  # 100 s in all
    call(c, "h1", "CONFIG", "REWRITE")
    h1.sh("for n in 1 2 3 4 5 6; do systemctl restart svipd; done; svipctl wait-ready 90")  # more than systemd's default start limit
    assert_hands_over_first(c, h1, h1.reboot)
    eventually(lambda: c.status("h1") and info(c, "h1")["loading"] == "1", "svipd runs while Redis loads", every=0.2)
    h1.sh("systemctl restart svipd")
    assert h1.systemctl("is-active", "svipd", "redis-server")[1].split() == ["active", "activating"]


def test_one_command_stops_svipd_first_after_it_was_killed(make_cluster):
    c, h1 = begin(make_cluster)
    h1.sh("systemctl kill -s KILL svipd; svipctl wait-ready 90")
    assert_hands_over_first(c, h1, lambda: h1.sh("systemctl stop svipd redis-server redis-sentinel"))


@pytest.mark.ci(f"{RELEASES[-1]}-upgrade")
@pytest.mark.parametrize("change", ["upgrade", "downgrade"])
@pytest.mark.parametrize("release", RELEASES)
def test_the_first_shutdown_with_other_units_hands_over(make_cluster, release, change):
    need(release)
    c, h1 = begin(make_cluster)
    install(h1, release)
    if change == "upgrade":
        install(h1, None)
    assert_hands_over_first(c, h1, h1.reboot)


@pytest.mark.parametrize("unit", ["svipd", "svipd-stop"])
def test_a_drop_in_orders_a_redis_of_another_name(make_cluster, unit):
    c, h1 = begin(make_cluster)
    write(h1.path(f"{UNITS}/{unit}.service.d/cache.conf"), "[Unit]\nAfter=cache.service\n")
    h1.sh(f"cp /lib/systemd/system/redis-server.service {UNITS}/cache.service; systemctl daemon-reload\n"
          "svipctl auto-failover pause; systemctl stop redis-server; systemctl start cache\n"
          "svipctl wait-ready 90; svipctl auto-failover resume")
    assert_hands_over_first(c, h1, h1.reboot, "cache")


def rename_redis(host, unit):
    host.sh(f"grep -v ^Alias= /lib/systemd/system/redis-server.service >'{UNITS}/{unit}.service'\n"
            "systemctl daemon-reload\n"
            f"svipctl auto-failover pause; systemctl stop redis-server; systemctl start '{unit}'\n"
            "svipctl wait-ready 90; svipctl auto-failover resume")


@pytest.mark.ci("redis")
@pytest.mark.parametrize("unit", ["redis", "valkey", "redis6"])
def test_a_redis_with_the_name_of_an_rpm_package_stops_after_svipd(make_cluster, unit):
    c, h1 = begin(make_cluster)
    h1.sh("systemctl disable redis-server")  # removes its alias
    rename_redis(h1, unit)
    assert {f"{unit}.service", "redis-sentinel.service"} <= set(h1.sh("systemctl show --value -p After svipd-stop").split())
    assert "stop-order" not in unit_notes(h1)
    assert_hands_over_first(c, h1, h1.reboot, unit)


@pytest.mark.ci
def test_no_unit_names_an_alias():
    for file in [*Path(program("svipd")).parent.glob("etc/*.service"), REPO / "etc/stop-order.conf"]:
        settings = re.sub(r"^#.*", "", file.read_text(), flags=re.M)
        assert not ALIASES & set(re.split(r"[\s=]", settings)), file


def dead_aliases(host):
    """The aliases that systemd keeps as units of their own. Once such an alias exists, its state may replace that of the real unit."""
    return ALIASES & set(host.sh("systemctl list-units --all --plain --state=not-found").split())


@pytest.mark.ci
def test_systemd_keeps_a_running_server_that_is_enabled(make_cluster):
    c, h1 = begin(make_cluster)
    both = "redis-server redis-sentinel"
    h1.sh(f"systemctl disable {both}")
    assert dead_aliases(h1) == set()
    show = f"systemctl show -p ActiveState,MainPID {both}"
    running = h1.sh(show)
    for _ in range(5):  # The order of a hash table decides, and each execution of systemd has another one.
        h1.sh(f"systemctl enable {both}")
        assert h1.sh(show) == running
        h1.sh(f"systemctl disable {both}; systemctl daemon-reexec")
    h1.sh(f"systemctl enable {both}")
    assert_hands_over_first(c, h1, h1.reboot)


def unit_notes(host):
    names = "unit-disabled", "unit-unknown", "stop-order", "start-timeout"
    return sorted(row["name"] for row in notes(host) if row["name"] in names)


@pytest.mark.ci
def test_check_notes_the_units_and_its_commands_cure_them(make_cluster):
    c, h1 = begin(make_cluster)
    assert unit_notes(h1) == ["start-timeout"]  # svipd is not enabled, but a target wants it
    h1.sh(f"sed -i 's/ svipd.service//' {UNITS}/test.target; systemctl disable svipd")
    write(h1.path(f"{UNITS}/cache.service.d/timeout.conf"), "[Service]\nTimeoutSec=5min\n")
    rename_redis(h1, "cache")
    found = [row for row in notes(h1) if "systemctl" in row["remedy"] or row["name"] == "start-timeout"]
    assert [row["name"] for row in found] == ["unit-disabled", "unit-disabled", "stop-order", "start-timeout"]
    cure(h1, found)
    assert unit_notes(h1) == []
    assert_hands_over_first(c, h1, h1.reboot, "cache")


def test_check_notes_a_redis_or_sentinel_that_nothing_starts_at_boot(make_cluster):
    def disabled():
        return {row["detail"].split()[0]: row for row in notes(h1) if row["name"] == "unit-disabled"}

    c, h1 = begin(make_cluster)
    redis, sentinel = both = "redis-server.service", "redis-sentinel.service"
    h1.sh(f"systemctl disable {redis} {sentinel}")
    assert disabled() == {}  # the target wants them
    h1.sh(f"sed -i 's/ redis-[a-z.]*//g' {UNITS}/test.target; systemctl daemon-reload")
    assert set(disabled()) == set(both)
    for line in "Wants", "Requires", "BindsTo", "Upholds":
        write(h1.path(f"{UNITS}/svipd.service.d/pull.conf"), f"[Unit]\n{line}={redis}\n")
        h1.sh("systemctl daemon-reload")
        assert set(disabled()) == {sentinel}, line
    h1.sh(f"rm {UNITS}/svipd.service.d/pull.conf\n"
          f"sed '/^.Install/,$d' /lib/systemd/system/{redis} >{UNITS}/{redis}\n"
          f"systemctl enable --runtime {sentinel}")
    assert set(disabled()) == set(both)
    cure(h1, disabled().values())
    assert disabled() == {}
    h1.sh(f"systemctl mask {sentinel}")
    cure(h1, [disabled()[sentinel]])
    assert disabled() == {}
    h1.sh(f"echo Wants=multi-user.target >>{UNITS}/test.target")
    h1.reboot()
    h1.sh("svipctl wait-ready 90")
    assert h1.systemctl("is-active", *both)[1].split() == ["active", "active"]


def test_check_follows_the_order_through_other_units(make_cluster):
    c, h1 = begin(make_cluster)
    rename_redis(h1, r"my\x2dcache")
    cure(h1, [row for row in notes(h1) if row["name"] in ("start-timeout", "unit-disabled")])
    h1.sh(rf"rm '{UNITS}/my\x2dcache.service.d/zz-stop-order.conf'")  # `svipctl tune` has ordered it
    for line, words in (("Before=redis-sentinel.service", None), ("Before=svipd.service", None),
                        ("After=svipd.service", "starts after svipd"), ("After=test.target", "starts after svipd"),
                        ("", "may stop before")):
        write(h1.path(rf"{UNITS}/my\x2dcache.service.d/own.conf"), f"[Unit]\n{line}\n")
        h1.sh("systemctl daemon-reload")
        found = [row["detail"] for row in notes(h1) if "systemctl" in row["remedy"]]
        assert len(found) == bool(words) and all(words in detail for detail in found), (line, found)
    h1.sh("sed -i '/^cluster/a handover-on-stop = off' /etc/svipd/svipd.conf; svipctl reload")
    assert unit_notes(h1) == []


def test_check_notes_a_stop_unit_that_is_not_active(make_cluster):
    c, h1 = begin(make_cluster)
    h1.sh(f"mv {UNITS}/svipd-stop.service /run/systemd/system; systemctl daemon-reload")  # makes room for a mask
    forget = f"sed -i '/^Wants=/s/svipd-stop.service//' {UNITS}/svipd.service"
    for command in "", "systemctl mask svipd-stop", forget:
        h1.sh(f"systemctl stop svipd-stop\n{command}\nsystemctl daemon-reload")
        found, = (row for row in notes(h1) if row["name"] == "stop-order")
        cure(h1, [found])
        assert unit_notes(h1) == ["start-timeout"]
    assert "svipd-stop.service" in h1.sh("systemctl show -p Wants svipd")
    assert_hands_over_first(c, h1, h1.reboot)


def test_check_says_nothing_of_units_that_it_cannot_know(make_cluster):
    c, h1 = begin(make_cluster)
    assert unit_notes(h1) == ["start-timeout"]
    status = h1.sh("svipctl check >/dev/null && echo 0 || echo $?")
    for ending in "sleep 600", "echo systemd has failed >&2; exit 1":
        write(h1.path("/root/bin/systemctl"), f'#!/bin/sh\n/usr/bin/systemctl "$@"; {ending}\n', mode=0o755)
        said = h1.sh("PATH=/root/bin:$PATH svipctl check && echo 0 || echo $?")
        assert "systemd" not in said and "verdict: " in said and said.endswith(status), said
    h1.systemctl("stop", "dbus.socket", "dbus.service")  # only root reaches systemd without them
    said = h1.sh("setpriv --reuid nobody --regid svipd --clear-groups svipctl check || :")
    assert "systemd" not in said and "verdict: " in said, said


def restart_redis_as(host, command, lines=""):
    write(host.path(f"{UNITS}/cache.service"), f"[Service]\nUser=redis\nExecStart={command}\n{lines}")
    host.sh("svipctl auto-failover pause; systemctl daemon-reload\n"
            "systemctl stop redis-server; systemctl restart cache\n"
            "svipctl wait-ready 90; svipctl auto-failover resume")


@pytest.mark.ci
def test_check_notes_a_redis_whose_unit_it_has_not_found_and_says_what_to_do_by_hand(make_cluster):
    c, h1 = begin(make_cluster)
    conf = "/etc/redis/redis.conf"
    for command, subject in ((f"/usr/bin/redis-server --include {conf}", ":6379"),
                             ("/usr/bin/redis-server ${CONF}", conf),
                             ("/usr/bin/redis-server redis.conf", conf),
                             (f"/usr/bin/timeout 600 redis-server {conf}", conf),
                             (f"/usr/bin/nice redis-server {conf}", conf)):
        restart_redis_as(h1, command, f"Environment=CONF={conf}\nWorkingDirectory=/etc/redis\n")
        note, = (row for row in notes(h1) if "systemctl" in row["remedy"])
        assert note["name"] == "unit-unknown" and f"{subject}: the unit" in note["detail"], command
    assert re.search(r"^ok +systemd +examined svipd.service$", h1.sh("svipctl check || :"), re.M)
    lines = re.findall(r"(\S+=\S+) under (\[\w+\])", note["remedy"])
    write(h1.path(f"{UNITS}/cache.service.d/by-hand.conf"), "".join(f"{section}\n{line}\n" for line, section in lines))
    cure(h1, [note])
    assert h1.sh("systemctl show --value -p TimeoutStartUSec cache") == "infinity\n"
    assert_hands_over_first(c, h1, h1.reboot, "cache")


def test_check_does_not_blame_the_unit_of_a_redis_that_refuses_info(make_cluster):
    c, h1 = begin(make_cluster)
    call(c, "h1", "ACL", "SETUSER", "default", "-info")
    detail, = (row["detail"] for row in notes(h1) if row["name"] == "unit-unknown")
    assert "refused the INFO" in detail and "ExecStart" not in detail


def test_check_sees_a_module_in_the_unit_after_redis_conf_was_rewritten(make_cluster, tmp_path):
    def warnings():
        rows = json.loads(h1.sh("svipctl -j check || :"))["checks"]
        return [row["detail"] for row in rows if row["name"] == "redis-module"]

    c, h1 = begin(make_cluster)
    shutil.copy(build(tmp_path / "empty_module.so"), h1.path("/etc/redis"))
    restart_redis_as(h1, "/usr/bin/redis-server /etc/redis/redis.conf --loadmodule /etc/redis/empty_module.so")
    assert len(warnings()) == 1
    call(c, "h1", "CONFIG", "REWRITE")
    warning, = warnings()
    assert warning.startswith("cache.service: Redis is started with --loadmodule")
    restart_redis_as(h1, "/usr/bin/redis-server /etc/redis/redis.conf")
    assert warnings() == [] and "module:name=empty," in call(c, "h1", "INFO")


@pytest.mark.ci
def test_a_sentinel_that_is_ordered_after_svipd_is_noted_and_does_not_hold_up_the_stop(make_cluster):
    def order_notes():
        return [row["detail"] for row in notes(h1) if row["name"] == "stop-order"]

    c, h1 = begin(make_cluster)
    after = "[Unit]\nAfter=svipd.service\n"
    write(h1.path(f"{UNITS}/redis-sentinel-exporter.service"), f"{after}[Service]\nExecStart=/bin/sleep 600\n")
    h1.sh("systemctl daemon-reload; systemctl start redis-sentinel-exporter")
    assert order_notes() == []
    for command in "redis-server /etc/redis/sentinel.conf --sentinel", "nice redis-sentinel /etc/redis/sentinel.conf":
        write(h1.path(f"{UNITS}/watch.service"), f"{after}[Service]\nUser=redis\nExecStart=/usr/bin/{command}\n")
        h1.sh("systemctl daemon-reload; systemctl stop redis-sentinel; systemctl restart watch")
        note, = order_notes()
        assert note.startswith("watch.service: Sentinel starts after svipd"), command

    # The order is that of a template's drop-in. PartOf= queues all three stops at once, as a shutdown does.
    write(h1.path(f"{UNITS}/watch.service.d/order.conf"), "[Unit]\nBefore=svipd-stop.service\nPartOf=svipd.service\n")
    h1.sh("systemctl daemon-reload; systemctl stop svipd", timeout=300)
    assert h1.sh("systemctl show --value -p Result svipd-stop") == "success\n"
