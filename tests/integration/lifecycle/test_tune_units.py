# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl tune` on booted hosts: the units, and what a crash costs afterwards."""

import json

import pytest
from automatic import call
from check_notes import notes
from netns import eventually
from servers import Server, needs_systemd, write
from tuning import list_changed, list_left

pytestmark = [pytest.mark.root, pytest.mark.redis7, needs_systemd]

UNITS = "/etc/systemd/system"
UNIT_NOTES = {"start-timeout", "core-limit", "restart-delay"}


def boot_hosts(make_cluster, product="redis"):
    c = make_cluster(start=False)
    hosts = [c.add(Server(c, name, {}, product=product)) for name in c.nodes]
    for host in hosts:
        host.sh("svipctl wait-ready 120", timeout=140)
    return c, *hosts


def tune(host, option="--yes"):
    return json.loads(host.sh(f"svipctl -j tune {option} || [ $? = 3 ]"))


def show(host, unit):
    return host.sh(f"systemctl show -p TimeoutStartUSec,LimitCORESoft,RestartUSec {unit}").split()


TUNED = {"TimeoutStartUSec=infinity", "LimitCORESoft=1", "RestartUSec=1s"}


@pytest.mark.ci("redis")
@pytest.mark.parametrize("product", ["redis", "valkey"])
def test_the_units_are_tuned_without_a_restart_and_a_crashed_master_is_replaced(
        make_cluster, record, product):
    c, h1, h2, h3 = boot_hosts(make_cluster, product)
    assert UNIT_NOTES <= {row["name"] for row in notes(h1)}
    pids = "systemctl show -p MainPID $R-server $R-sentinel svipd"
    for host in h3, h2, h1:
        before = host.sh(pids)
        host.sh("umask 077; svipctl tune --yes")
        assert set(show(host, "$R-server")) == TUNED and host.sh(pids) == before
        assert tune(host) == {**tune(host, "--dry-run"), "tuned": True, "changes": []}
        assert host.sh(f"stat -c %a {UNITS}/$R-server.service.d/zz-svipd-tune.conf") == "644\n"
    assert [row["name"] for row in notes(h1) if "tune" in row["remedy"]] == ["appendonly"]
    h1.sh("svipctl wait-ready 120", timeout=140)
    writer = c.writer(rate=50)
    since = writer.wait_writing()
    h1.sh("systemctl kill -s SEGV $R-server")
    holder = c.wait_settled(but=["h1"], patience=60)
    writer.wait_writing()
    record("outage after a crash", writer.outage(since)[0] * 1000)
    eventually(lambda: call(c, "h1", "ROLE")[0] == "slave", "the old master follows", patience=60)
    assert h1.core_limit() == "1" and holder != "h1"
    h2.reboot()
    h2.sh("svipctl wait-ready 120; svipctl tune --dry-run", timeout=140)


@pytest.mark.ci
def test_a_template_is_tuned_and_what_overrides_a_setting_is_left(make_cluster):
    c, h1, h2, h3 = boot_hosts(make_cluster)
    h2.sh("systemctl stop redis-server; mv /etc/redis/redis.conf /etc/redis/redis-a.conf")
    write(h2.path(override := f"{UNITS}/redis-server@.service.d/zzz.conf"),
          "[Service]\nRestartSec=10ms\nLimitCORE=infinity\nExecStart=\n"
          "ExecStart=/usr/bin/redis-server /etc/redis/redis-%i.conf --supervised systemd"
          " --crash-memcheck-enabled yes\n")
    h2.sh("systemctl daemon-reload; systemctl start redis-server@a; svipctl wait-ready 120",
          timeout=140)
    plan, result = tune(h2, "--dry-run"), tune(h2)
    assert (plan["changes"], plan["left"]) == (result["changes"], result["left"])
    assert set(list_left(result)) - {"core limit"} == {
        "RestartSec", "LimitCORE", "min-replicas-to-write", "crash-memcheck-enabled"}
    assert "TimeoutStartSec" in list_changed(result)
    assert call(c, "h2", "CONFIG", "GET", "min-replicas-to-write")[1] == "0"
    limit = "grep 'core file' /proc/$(systemctl show -P MainPID redis-server@a)/limits"
    assert (h2.sh(limit).split()[4] == "1") != ("core limit" in list_left(result))
    h2.sh(f"rm {override}; systemctl daemon-reload; systemctl restart redis-server@a\n"
          "svipctl wait-ready 120", timeout=140)
    assert tune(h2)["tuned"] and set(show(h2, "redis-server@a")) == TUNED
    assert not TUNED & set(show(h2, "redis-server")), "only the unit that runs it is changed"

    write(h3.path(f"{UNITS}/redis-server.service.d/own.conf"), "[Service]\nRestartSec=1min 5ms\n")
    h3.sh("systemctl daemon-reload")
    assert "RestartSec" not in list_changed(tune(h3)), "a longer delay is fine"


def run_redis_in_unit(host: Server, unit: str, lines: str) -> None:
    """Replaces Debian's unit by one that svipd's package does not know."""
    write(host.path(f"{UNITS}/{unit}.service"), f"{lines}User=redis\n[Install]\nWantedBy=multi-user.target\n")
    host.sh(f"systemctl daemon-reload; systemctl disable --now redis-server; systemctl enable --now {unit}\n"
            "svipctl wait-ready 120", timeout=140)


START = "[Service]\nExecStart=/usr/bin/redis-server /etc/redis/redis.conf --daemonize no"


@pytest.mark.ci
def test_a_unit_of_another_name_stops_after_the_handover_even_if_svipd_starts_later(make_cluster):
    c, h1, h2, h3 = boot_hosts(make_cluster)
    assert "Before" not in list_changed(tune(h1, "--dry-run")), "the package orders Debian's unit"
    run_redis_in_unit(h3, "late", f"[Unit]\nAfter=svipd.service\n{START}\n")
    run_redis_in_unit(h2, "redis_6379", f"{START}\n")
    for host in h2, h3:
        host.sh("systemctl stop svipd")
    assert "starts after svipd" in list_left(tune(h3))["Before"]
    assert "Before" in list_changed(tune(h2)) and tune(h2)["changes"] == []
    for host in h2, h3:
        host.sh("systemctl start svipd")
    h2.sh(f"svipctl wait-ready 120; svipctl handover --to {c.address('h2')}; svipctl wait-ready 120", timeout=300)
    assert "stop-order" not in {row["name"] for row in notes(h2)}
    before = len(h2.journal())
    h2.reboot()
    stopping = "Stopping redis_6379.service"
    journal = eventually(lambda: stopping in (text := h2.journal()[before:]) and text, h2.journal, every=0.3)
    assert "Stopped svipd.service" in journal.split(stopping)[0], journal


@pytest.mark.ci
def test_the_options_in_a_units_variables_and_the_files_of_other_units_count(make_cluster):
    c, h1, h2, h3 = boot_hosts(make_cluster)
    write(h2.path("/etc/default/cache"), '# OPTIONS="--repl-diskless-sync no"\nOPTIONS="--appendonly no --loglevel notice"\n')
    run_redis_in_unit(h2, "cache", f"{START} $OPTIONS $MORE\nEnvironmentFile=/etc/default/cache\n"
                                   "EnvironmentFile=-/etc/default/none\nEnvironment='MORE=--crash-memcheck-enabled yes'\n")
    left = list_left(tune(h2, "--yes --append-only"))
    assert {name for name in left if "command line" in left[name]} == {"appendonly", "crash-memcheck-enabled"}
    assert call(c, "h2", "CONFIG", "GET", "appendonly")[1] == "no"

    write(h3.path(f"{UNITS}/second.service"), f"{START} --port 6381 --dir /tmp --pidfile '' --replicaof no one\n")
    h3.sh("systemctl daemon-reload; systemctl start second")
    assert "second.service" in list_left(tune(h3))["crash-memcheck-enabled"]


@pytest.mark.ci
def test_a_file_that_the_units_command_line_turns_on_leaves_redis_conf_alone(make_cluster):
    c, h1, h2, h3 = boot_hosts(make_cluster)
    run_redis_in_unit(h2, "cache", f"{START} --appendonly yes\n")
    eventually(lambda: "master_link_status:up" in call(c, "h2", "INFO", "replication"), c.describe, patience=60)
    call(c, "h2", "CONFIG", "SET", "appendonly", "no")
    h2.sh("rm -r /var/lib/redis/appendonlydir")
    call(c, "h1", "MSET", *(word for i in range(20) for word in (i, i)))
    call(c, "h2", "CONFIG", "SET", "rdb-key-save-delay", 50000)
    assert "appendonly" in list_changed(tune(h2, "--yes --append-only"))
    assert "appendonly no" not in h2.sh("cat /etc/redis/redis.conf")
