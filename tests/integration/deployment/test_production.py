# SPDX-License-Identifier: BSD-2-Clause
"""From Debian's own redis.conf and sentinel.conf to production, beside an application: with the
pastes of the README, and with the playbooks."""

import json
import re
import shlex
import shutil
import subprocess

import pytest
from automatic import call
from check_notes import notes
from netns import eventually
from playbooks import Ansible, needs_ansible
from readme_steps import Application, allow_ssh, at_a_terminal, read_pastes
from servers import (REDIS_PASSWORD, SENTINEL_PASSWORD, Debian, Protected, built, debians,
                     needs_systemd, write)

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]

PROMETHEUS_UNIT = """[Service]
ExecStart=/usr/local/bin/prometheus --config.file /etc/prometheus/prometheus.yml
ExecReload=/bin/kill -HUP $MAINPID
"""


class StockHost(Debian):
    """It has Debian's files, with only the edits that replication and the passwords need."""

    def _configure_redis(self):
        owner, master = (self.base / "var/lib/redis").stat(), self.c.address("h1")
        redis, sentinel = ((self.base / f"etc/redis/{name}.conf").read_text()
                           for name in ("redis", "sentinel"))
        redis = re.sub("(?m)^bind .*", f"bind {self.c.address(self.name)} 127.0.0.1", redis)
        redis += f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n"
        redis += f"replicaof {master} 6379\n" * (self.name != "h1")
        sentinel = re.sub("(?m)^sentinel (myid|known-).*\n", "", sentinel)
        sentinel = sentinel.replace("mymaster 127.0.0.1", f"mymaster {master}")
        sentinel += f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nrequirepass {SENTINEL_PASSWORD}\n"
        for name, text in ("redis", redis), ("sentinel", sentinel):
            write(self.root / f"etc/redis/{name}.conf", text, owner.st_uid, owner.st_gid, 0o640)


class MonitoringHost(Debian):
    """It runs Prometheus with Debian's prometheus.yml."""

    def _configure_redis(self):
        (self.root / "usr/local/bin").mkdir(parents=True)
        for program in "prometheus", "promtool":
            shutil.copy(built(f"tools/{program}"), self.root / "usr/local/bin")
        write(self.root / "etc/prometheus/prometheus.yml", built("tools/prometheus.yml").read_text())
        write(self.root / "etc/systemd/system/prometheus.service", PROMETHEUS_UNIT)

    def ask(self, path):
        fetch = f"import urllib.request as u; print(u.urlopen('http://localhost:9090{path}').read().decode())"
        return json.loads(self.sh(f"python3 -c {shlex.quote(fetch)}"))["data"]


def test_ten_pastes_lead_to_production(make_cluster, monkeypatch):
    monkeypatch.setenv("SYSTEMD_NSPAWN_API_VFS_WRITABLE", "network")  # each host's own sysctls
    c = make_cluster(kind=Protected, start=False, extra=["watcher"])
    hosts = {name: c.add(StockHost(c, name)) for name in c.nodes}
    h1, monitor = hosts["h1"], c.add(MonitoringHost(c, "watcher"))
    monitor.sh("systemctl start prometheus")
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()]
               == [(2, 3)] * 3, c.views, patience=90)
    allow_ssh(c, {**hosts, "watcher": monitor}, "root")
    # The hosts have no compiler. This machine has built the package with the same command.
    write(h1.path("/root/bootstrap"), '#!/bin/sh\n[ "$1" = deb ]\n', mode=0o755)
    h1.path("/root/build/deb").mkdir(parents=True)
    shutil.copy(built("deb/svipd_*.deb"), h1.path("/root/build/deb"))
    install, setup, copy, tune, start, move, backup, watch, reboot, ask = read_pastes()

    def set_up():
        at_a_terminal(h1, install)
        at_a_terminal(h1, setup, "Sentinel", "Redis")
        at_a_terminal(h1, copy)
        print(at_a_terminal(h1, tune, confirmations=3))
        at_a_terminal(h1, start)
    Application(c, "h1").write_while(set_up)
    assert (c.named(), c.epoch(), c.holders()) == ("h1", 0, {"h1"})

    writer = c.writer(rate=20)
    at_a_terminal(h1, move)
    assert c.observer.moves(c.all_vips()[0]) == ["h1", "h2", "h3", "h1"]
    at_a_terminal(h1, backup)
    assert h1.sh("grep -l requests backup-*.rdb | xargs stat -c %a") == "600\n"
    for _ in range(2):
        at_a_terminal(h1, watch.replace("10.77.0.20", c.address("watcher")))

    def list_health():
        targets = monitor.ask("/api/v1/targets")["activeTargets"]
        return [target["health"] for target in targets if target["labels"]["job"] == "svipd"]
    eventually(lambda: list_health() == ["up"] * 3, list_health, every=1, patience=60)
    assert monitor.ask("/api/v1/rules")["groups"]

    subprocess.run(h1.shell(f"bash -c {shlex.quote(reboot)}"), timeout=900)  # The reboot ends it.
    eventually(lambda: h1.boots == 2 and c.status("h1"), "h1 is back", every=0.5, patience=180)
    assert [host.boots for host in hosts.values()] == [2, 2, 2]
    shown = at_a_terminal(h1, ask)
    print(shown)
    assert "work is left on: no host" in shown
    assert [row["name"] for host in hosts.values() for row in notes(host)] == ["appendonly"] * 3
    writer.wait_writing()
    with c.redis(c.named()) as master:
        assert not writer.missing(master)

    hosts["h3"].sh("rm /etc/apt/apt.conf.d/51keep-redis")
    assert f"work is left on: {c.address('h3')}\r" in at_a_terminal(h1, ask, status=1)


@needs_ansible
def test_the_playbook_tunes_the_holder_last_and_reports_what_is_left(make_cluster):
    c, hosts = debians(make_cluster)
    ansible = c.add(Ansible(c, hosts, built("deb/svipd_*.deb")))
    ansible.play("install.yml")

    def list_values(setting):
        return [call(c, name, "CONFIG", "GET", setting)[1] for name in c.nodes]
    assert ansible.play("tune.yml", "--check") > 0 and "RestartSec" in ansible.output
    assert list_values("min-replicas-to-write") == ["0"] * 3
    assert ansible.play("tune.yml", "-e", "svipd_cache=true") > 0
    assert re.findall(r"svipctl tune\] \**\nchanged: \[(.*?)\]", ansible.output)[2:] == ["h1"]
    assert list_values("min-replicas-to-write") == ["0"] * 3 and "would lose the" not in ansible.output
    assert ansible.play("tune.yml") > 0 and "would lose the writes since" in ansible.output
    assert '"min-replicas-to-write 1"' in ansible.output
    assert list_values("min-replicas-to-write") + list_values("appendonly") == ["1"] * 3 + ["no"] * 3
    hosts["h2"].sh("echo 'user default on nopass' >>/etc/redis/redis.conf")
    assert "user default lacks" in ansible.play("tune.yml", "-e", "svipd_append_only=true", fails=True)
    assert list_values("appendonly") == ["yes", "no", "yes"]
    hosts["h2"].sh("sed -i '$d' /etc/redis/redis.conf")
    assert ansible.play("tune.yml") > 0 and ansible.play("tune.yml") == 0
    assert (c.holders(), c.epoch()) == ({"h1"}, 0)
