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
        host.sh("mkdir -p /etc/apt/apt.conf.d; umask 077; svipctl tune --yes")
        assert set(show(host, "$R-server")) == TUNED and host.sh(pids) == before
        assert tune(host) == {**tune(host, "--dry-run"), "tuned": True, "changes": []}
        assert host.sh("stat -c %a /etc/apt/apt.conf.d/51keep-$R") == "644\n"
    assert [row["name"] for row in notes(h1) if "tune" in row["remedy"]] == []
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
    result = tune(h2)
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
