# SPDX-License-Identifier: BSD-2-Clause
"""Sentinel reports host names. Certificates have addresses, as svipd.conf(5) requires."""

import signal
import subprocess
import time

import netns
import pytest
from certificates import SERVER, block, secure
from cluster import SENTINEL_PORT, program
from diagnoses import causes, verdict
from handovers import handover
from hostnames import HOSTNAMES, by_names, monitor_by_name, start_announced
from netns import eventually
from web import LISTEN, REPLICA, wait_passing


def test_wait_ready_and_a_handover_work_with_tls(make_cluster, monkeypatch, tmp_path):
    c = make_cluster(start=False, redis=SERVER.format(port=6379), sentinel=SERVER.format(port=SENTINEL_PORT) + HOSTNAMES, lease=4.0)
    by_names(c, monkeypatch, tmp_path)
    secure(c)
    monitor_by_name(c)
    for name in c.nodes:
        c.write_config(name, c.config().replace("\tinterface", f'\tannounce = "{name}.example:6379"\n\tinterface') + block(c))
        c.start_svipd(name)
    assert [verdict(c, name, 30) for name in ("h1", "h2")] == [None] * 2
    status, answer = handover(c, "h1", "--now")
    assert status == 0, answer


def test_the_replica_check_recovers_from_a_failed_lookup_of_the_master(make_cluster, monkeypatch, tmp_path):
    c = make_cluster(start=False, probe=False, sentinel=HOSTNAMES, settings=LISTEN, lease=2.0)
    with monkeypatch.context() as patch:
        by_names(c, patch, tmp_path)
        c.start(svipd=False)
        monitor_by_name(c)
        start_announced(c)
    c.stop_svipd("h3")
    hosts = tmp_path / "h3" / "hosts"  # for this svipd alone
    hosts.parent.mkdir()
    by_names(c, monkeypatch, hosts.parent)
    hosts.write_text("127.0.0.1 localhost\n")
    c.start_svipd("h3")
    eventually(lambda: "h1.example does not resolve" in c.hosts["h3"].log(), "the lookup fails", patience=30)
    time.sleep(15)  # the first readiness check looks all names up again
    hosts.write_text((tmp_path / "hosts").read_text())
    wait_passing(c, REPLICA, ["h2", "h3"], 40)


def svipctl_generate(c, name, hosts):
    """`config generate` on a host that reads its names from this file."""
    return subprocess.run(["ip", "netns", "exec", c.hosts[name].ns, "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts,
                           program("svipctl"), "config", "generate", "--sentinel", c.address("h1")], capture_output=True, text=True, timeout=60)


@pytest.fixture
def named(make_cluster, monkeypatch, tmp_path):
    """Sentinel knows names, and svipd.conf has no `announce`. Each svipd reads its own file, c.names[HOST]."""
    c = make_cluster(start=False, probe=False, sentinel=HOSTNAMES, lease=2.0)
    with monkeypatch.context() as patch:
        by_names(c, patch, tmp_path)
        c.start(svipd=False)
        monitor_by_name(c)
    c.names = {name: tmp_path / name / "hosts" for name in c.nodes}

    def start(name, change=lambda text: text):
        c.names[name].parent.mkdir(exist_ok=True)
        with monkeypatch.context() as patch:
            by_names(c, patch, c.names[name].parent)
            c.names[name].write_text(change(c.names[name].read_text()))
            c.start_svipd(name)
    c.start_named = start
    return c


@pytest.mark.ci
def test_one_file_serves_all_hosts_and_a_holder_needs_no_name_server(named):
    c = named
    for name in c.nodes:
        c.start_named(name)
    c.wait_holder("h1")
    assert [verdict(c, name, 40) for name in c.nodes] == [None] * 3
    assert f'nodes     = {{ "{c.address("h1")}", ' in svipctl_generate(c, "h2", c.names["h2"]).stdout

    c.end("h1", "svipd", signal.SIGUSR2)
    c.start_named("h1", lambda text: "")
    eventually(lambda: "h1.example does not resolve" in c.hosts["h1"].log(), "the lookup fails")
    time.sleep(c.bound)
    assert c.instance("h1")["holding"] and c.observer.moves(c.all_vips()[0]) == ["h1"]

    c.names["h1"].write_text(c.names["h2"].read_text())
    assert verdict(c, "h1", 40) is None
    status, answer = handover(c, "h1", "--now")
    assert status == 0, answer
    c.wait_holder("h2")


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_a_name_that_resolves_differently_makes_no_second_holder_and_is_reported(named):
    c = named
    c.start_named("h1")
    c.start_named("h2", lambda text: text.replace(c.address("h2"), "127.0.1.1"))
    c.wait_holder("h1")
    no_heartbeats = "table inet test { chain incoming { type filter hook input priority 0; udp dport 8386 drop; }; }\n"
    netns.run(c.hosts["h3"].ns, "nft", "-f", "-", text=no_heartbeats)
    c.start_named("h3", lambda text: text.replace(c.address("h1"), c.address("h3")))
    eventually(lambda: "another Redis" in causes(c, "h3").get("host-name", {}).get("text", ""), lambda: f"h3 objects: {causes(c, 'h3')}")
    with c.redis("h3") as r:  # now only the run id tells it from the master
        for _ in range(6):
            r.call("REPLICAOF", "NO", "ONE")
            time.sleep(c.bound / 3)
    assert c.observer.moves(c.all_vips()[0]) == ["h1"]

    eventually(lambda: "h2.example, which resolves only to a loopback" in causes(c, "h2").get("host-name", {}).get("text", ""),
               lambda: f"h2 objects: {causes(c, 'h2')}")
    done = svipctl_generate(c, "h2", c.names["h2"])
    assert done.returncode == 1 and "h2.example: this name resolves to 127.0.1.1 here" in done.stderr and not done.stdout


def test_a_holder_whose_name_resolves_to_loopback_is_not_ready(named):
    c = named
    c.start_named("h1", lambda text: text.replace(c.address("h1"), "127.0.1.1"))
    c.start_named("h2")
    c.start_named("h3")
    c.wait_holder("h1")
    eventually(lambda: "not ready: mymaster: Sentinel knows a Redis as h1.example" in c.svipctl("h1", "wait-ready", "3", timeout=20).stdout,
               c.describe, patience=40)
    assert not c.instance("h1")["failover"]["ready"]
