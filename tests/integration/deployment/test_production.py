# SPDX-License-Identifier: BSD-2-Clause
"""From Debian's own redis.conf and sentinel.conf to production, beside an application: with the
README and the checklist, and with the playbooks."""

import json
import re
import shlex
import shutil

import pytest
from automatic import call
from check_notes import notes
from netns import eventually
from playbooks import Ansible, needs_ansible
from procedures import CONF, blocks_of, read_section
from readme_steps import Application, allow_ssh, at_a_terminal, here, read_steps
from servers import (REDIS_PASSWORD, SENTINEL_PASSWORD, Debian, Protected, built, debians,
                     needs_systemd, recipes, write)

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


def set_up_monitoring(h1: Debian, monitor: MonitoringHost) -> None:
    """Makes the edits that "Monitoring" describes, and waits until Prometheus sees all hosts."""
    section = read_section("Monitoring")
    setting, = recipes("OPERATE.md", "Monitoring", "ini")
    h1.sh(f"sed '/^vip /i {setting.strip()}' {CONF} >new.conf")
    at_a_terminal(h1, "svipctl config apply new.conf")
    shutil.copy(h1.path("/usr/share/doc/svipd/alerts.yml"), monitor.path("/etc/prometheus"))
    line, key, job = re.search("the line `(.*?)` below `(.*?)`.*?```yaml\n(.*?)```", section, re.S).groups()
    file = monitor.path("/etc/prometheus/prometheus.yml")
    file.write_text(file.read_text().replace(f"\n{key}\n", f"\n{key}\n{line}\n") + here(job))
    at_a_terminal(monitor, re.search("`(promtool .*?)`", section)[1])

    def list_health():
        targets = monitor.ask("/api/v1/targets")["activeTargets"]
        return [target["health"] for target in targets if target["labels"]["job"] == "svipd"]
    eventually(lambda: list_health() == ["up"] * 3, list_health, every=1, patience=60)
    assert monitor.ask("/api/v1/rules")["groups"]


def reboot_in_turn(hosts: list[Debian]) -> None:
    block, = recipes("DEPLOY.md", "Rolling reboots")
    for host in hosts:
        host.sh(block.replace("\nreboot", "\nsystemd-run --on-active=1 reboot"), timeout=700)
        eventually(lambda host=host: host.boots == 2, f"{host.name} is back", every=0.5, patience=180)
        at_a_terminal(host, "svipctl wait-ready 300")


def test_the_readme_and_the_checklist_lead_to_production(make_cluster, monkeypatch):
    monkeypatch.setenv("SYSTEMD_NSPAWN_API_VFS_WRITABLE", "network")  # each host's own sysctls
    c = make_cluster(kind=Protected, start=False, extra=["watcher"])
    hosts = {name: c.add(StockHost(c, name)) for name in c.nodes}
    h1, h2, h3 = hosts.values()
    monitor = c.add(MonitoringHost(c, "watcher"))
    monitor.sh("systemctl start prometheus")
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()]
               == [(2, 3)] * 3, c.views, patience=90)
    allow_ssh(c, hosts, "root")
    install, setup, copy, tune, start, wait, handover = read_steps()

    def set_up():
        for host in h1, h2, h3:
            shutil.copy(built("deb/svipd_*.deb"), host.path("/root"))
            at_a_terminal(host, install)
        at_a_terminal(h1, setup, "Sentinel", "Redis")
        for command in copy.splitlines():
            print(at_a_terminal(h1, command))
        for host in h2, h3, h1:
            print(at_a_terminal(host, tune, confirmations=1))
        for host in h1, h2, h3:
            at_a_terminal(host, start)
        at_a_terminal(h1, wait)
    Application(c, "h1").write_while(set_up)
    assert (c.named(), c.epoch(), c.holders()) == ("h1", 0, {"h1"})
    writer = c.writer(rate=20)
    at_a_terminal(h1, handover)

    check, dry_run, move = re.findall("`(svipctl .*?)`", read_section("Checklist for production"))[:3]
    for host in h1, h2, h3:
        print(at_a_terminal(host, f"{check}; {dry_run}"))
    at_a_terminal(h1, f"{wait}\n{blocks_of('Take a backup')[0]}")
    assert h1.sh("grep -l requests backup-*.rdb | xargs stat -c %a") == "600\n"
    set_up_monitoring(h1, monitor)
    for name in sorted(c.nodes, key=lambda name: name == c.named()):
        at_a_terminal(h1, move.replace("10.0.0.12", c.address(name)))
        assert c.holders() == {name}
    reboot_in_turn([h1, h2, h3])
    assert [row["name"] for host in hosts.values() for row in notes(host)] == ["appendonly"] * 3
    writer.wait_writing()
    with c.redis(c.named()) as master:
        assert not writer.missing(master)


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
