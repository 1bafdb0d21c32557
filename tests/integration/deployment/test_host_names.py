# SPDX-License-Identifier: BSD-2-Clause
"""Sentinel reports host names. Certificates have addresses, as svipd.conf(5) requires."""

import time

from certificates import SERVER, block, secure
from cluster import SENTINEL_PORT
from diagnoses import verdict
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
