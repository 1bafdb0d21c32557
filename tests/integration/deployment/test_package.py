# SPDX-License-Identifier: BSD-2-Clause
"""The life of the Debian package on three hosts with systemd and the distribution's Redis, set up as the README prints it."""

import re
import shlex
import shutil
import subprocess
import time

import pytest
from automatic import call, info
from check_notes import cure, notes
from netns import eventually, now
from readme_steps import at_a_terminal, follow_the_readme, here, package_for
from servers import REDIS_PASSWORD, Bare, Protected, built, debians, needs_systemd, recipes, write

pytestmark = [pytest.mark.soak, pytest.mark.heavy, needs_systemd]


def reboot_in_turn(c, hosts, noted=()):
    """The step of the checklist that shows that all three programs start again."""
    for host in hosts.values():
        boots = host.boots
        subprocess.run(host.shell(recipes("DEPLOY.md", "Rolling reboots")[0]), timeout=700)  # It may end the shell.
        eventually(lambda: host.boots > boots and c.status(host.name), f"{host.name} is back", every=0.5, patience=180)
        host.sh("svipctl wait-ready 300", timeout=320)
        assert host.sh("systemctl is-active $R-server $R-sentinel svipd").split() == ["active"] * 3
        assert [row["name"] for row in notes(host)] == list(noted)


def has_stranded_replica(c, former_master):
    """Whether a Redis still follows this host's, although that is a replica itself."""
    roles = {name: call(c, name, "ROLE") for name in c.nodes}
    followed = [c.host_of(role[1]) for role in roles.values() if role[0] == "slave"]
    return roles[former_master][0] == "slave" and former_master in followed


on_systems = pytest.mark.parametrize("system, package", [("soak/host", "deb/svipd_*.deb"), ("soak/host13", "soak/build13/deb/svipd_*.deb")],
                                     ids=["this-release", "debian13"])


@on_systems
def test_the_package_from_installation_to_removal(make_cluster, record, system, package):
    c, hosts = debians(make_cluster, system=system)
    handover = follow_the_readme(c, hosts, package)
    c.wait_holder("h1")
    writer = c.writer()

    def step(what, action, unreplicated=None):
        """No write is lost, except those acknowledged within a second before unreplicated()."""
        since = now()
        action()
        writer.wait_writing(patience=120)
        for host in hosts.values():
            host.sh("svipctl wait-ready 120", timeout=140)
        holder = c.wait_settled()
        with c.redis(holder) as r:
            missing = set(writer.missing(r)) - excused
        times = [at for number, _, at in writer.acks() if number in missing]
        record(f"{what}: longest pause", writer.outage(since)[0] * 1000)
        record(f"{what}: writes lost", len(missing))
        assert not [at for at in times if not unreplicated or abs(at - unreplicated()) > 1], what
        excused.update(missing)
        return holder

    def reboot(*names):
        boots = {name: hosts[name].boots for name in names}
        for name in names:
            hosts[name].systemctl("--no-block", "reboot")
        eventually(lambda: all(hosts[name].boots > boots[name] and c.status(name) for name in names), f"{names} are back", every=0.5, patience=240)

    def reboot_all():
        """A replica that goes down first can miss the master's handover. Its svipd starts only afterwards,
        so it follows the former master for Sentinel's failover-timeout, 180 s here. FAILOVER.md states that limit."""
        former_master, = c.holders()
        reboot(*c.nodes)
        since = now()
        eventually(lambda: not has_stranded_replica(c, former_master), "no replica follows the former master", every=1, patience=240)
        record("all hosts reboot: wait for a stranded replica", (now() - since) * 1000)

    def restart_redis(*names):
        for name in names:
            assert hosts[name].systemctl("--no-block", "restart", "redis-server")[0] == 0
        time.sleep(2)
        for name in names:
            hosts[name].sh("systemctl start redis-server")  # waits for the job

    def lose_power():
        nonlocal cut
        boots = hosts[holder].boots
        cut = hosts[holder].lose_power()
        eventually(lambda: hosts[holder].boots > boots and c.status(holder), f"{holder} is back", every=0.5, patience=120)

    excused, cut = set(), None
    assert step("handover", lambda: hosts["h3"].sh(handover)) != "h1"
    for name in c.nodes:
        step(f"Redis restarts on {name}", lambda: restart_redis(name))
    step("Redis restarts on all hosts", lambda: restart_redis(*c.nodes))
    for name in c.nodes:
        step(f"{name} reboots", lambda: reboot(name))
    holder = step("all hosts reboot", reboot_all)
    holder = step("power loss", lose_power, lambda: cut)

    pause, standby, static, _, purge = map(here, recipes("MIGRATE.md", "Leaving svipd"))
    since, epoch = now(), c.epoch()
    hosts[holder].sh(pause)
    for name in sorted(set(c.nodes) - {holder}):
        hosts[name].sh(standby)
    hosts[holder].sh(static)
    for host in hosts.values():
        host.sh(purge)
        assert host.sh("nft list tables; command -v svipd svipctl || :") == ""
        assert host.systemctl("is-active", "svipd-stop")[1] == "inactive\n"
    writer.wait_writing()
    record("removal: longest pause", writer.outage(since)[0] * 1000)
    with c.redis(holder) as r:
        assert set(writer.missing(r)) == excused and (c.holders(), c.epoch()) == ({holder}, epoch)


@on_systems
def test_a_reset_with_a_long_load_keeps_the_writes_of_the_replicas(make_cluster, record, system, package):
    """The host is back before anybody fails over. A client that bypasses the VIP writes as soon as Redis lets it."""
    c, hosts = debians(make_cluster, system=system)
    follow_the_readme(c, hosts, package)
    h1 = hosts["h1"]
    h1.sh("sed '/^cluster/a auto-failover-after = 25s' /etc/svipd/svipd.conf >new.conf; svipctl config apply new.conf; svipctl wait-ready")
    call(c, "h1", "MSET", *(f"{n:040}" for n in range(2000)))
    call(c, "h1", "SAVE")
    h1.sh("printf 'key-load-delay 14000\\nloading-process-events-interval-bytes 1024\\n' >>/etc/redis/redis.conf")  # 14 s in all
    with c.redis("h1") as r:
        r.call("SET", "after the snapshot", "x" * 10000)
        eventually(lambda: r.call("WAIT", 2, 500) == 2, "both replicas have the write")
    writer = c.writer(rate=20)
    cut = h1.lose_power()
    eventually(lambda: h1.boots == 2 and info(c, "h1")["loading"] == "1", "Redis loads", every=0.2, patience=60)
    h1.sh(f"for n in $(seq 3000); do redis-cli -a {REDIS_PASSWORD} SET direct 1 2>&1 | grep -q LOADING || break; sleep 0.02; done")
    writer.wait_writing(patience=120)
    h1.sh("svipctl wait-ready 120", timeout=140)
    record("longest pause", writer.outage(cut)[0] * 1000)
    assert [call(c, name, "EXISTS", "after the snapshot") for name in c.nodes] == [1] * 3


def test_a_cluster_that_has_followed_the_checklist_gets_no_note(make_cluster):
    c, hosts = debians(make_cluster)
    follow_the_readme(c, hosts, "deb/svipd_*.deb")
    hosts["h3"].sh("systemctl disable svipd")
    unprivileged = notes(hosts["h3"], "setpriv --reuid nobody --regid svipd --clear-groups")
    assert {"unit-disabled", "start-timeout"} <= {row["name"] for row in unprivileged}
    for host in reversed(hosts.values()):
        cure(host, notes(host))
        restart = recipes("OPERATE.md", "Restart Redis everywhere")[0]
        host.sh(f"export REDISCLI_AUTH={REDIS_PASSWORD}\n{restart}", timeout=400)
    for host in hosts.values():
        host.sh("svipctl wait-ready")
        assert notes(host) == [] and host.core_limit() == "1"
    reboot_in_turn(c, hosts)


# The unit of Redis' own package has Type=notify, like Debian's, but does not pass --supervised.
UPSTREAM_SENTINEL = "[Service]\nExecStart=\nExecStart=/usr/bin/{product}-sentinel /etc/{product}/sentinel.conf\n"


@pytest.mark.parametrize("product", ["redis", "valkey"])
def test_bare_hosts_that_have_followed_the_manual_get_only_the_note_on_persistence_and_start_again(make_cluster, product):
    c = make_cluster(kind=Protected, start=False)
    hosts = {name: c.add(Bare(c, name, product)) for name in c.nodes}
    h1, h2, h3 = hosts.values()
    setup, look = map(here, recipes("DEPLOY.md", "Redis and Sentinel on bare hosts"))
    setup, look = setup.replace("R=redis", f"R={product}"), look.replace("redis-", f"{product}-")
    passwords = {"Redis": "#1!$HOME`and`/", "Sentinel": "a%s&b"}

    def set_up(host, status=0, **mistyped):
        return at_a_terminal(host, setup, "Redis", "Sentinel", passwords=passwords | mistyped, status=status)
    for unusable in "", 'a"b', "it's", "two words":
        assert "\nuse no empty password" in set_up(h1, status=1, Redis=unusable)
    assert h1.sh("command -v $R-server || :") == ""
    set_up(h1)
    h2.sh("apt-get update; apt-get install -y $R-server; $R-cli -n 1 SET key value", timeout=300)
    assert "\nRedis is down, or has data or a password" in set_up(h2, status=1)
    assert h2.sh("$R-cli -n 1 DEL key").strip() == "1"
    write(h2.path(f"/etc/systemd/system/{product}-sentinel.service.d/upstream.conf"),
          UPSTREAM_SENTINEL.format(product=product))
    set_up(h2)
    set_up(h3, Redis="mistyped")
    h3.sh("apt-get purge -y $R-tools")
    set_up(h3)
    ask = f"echo {shlex.quote(passwords['Sentinel'])} | {look}"
    eventually(lambda: h1.sh(ask).rstrip().endswith("slaves=2,sentinels=3"), lambda: h1.sh(ask), every=1, patience=60)

    package = "deb/svipd_*.deb" if product == "redis" else package_for(h1.base, c.dir)
    handover = follow_the_readme(c, hosts, package, passwords, tune=True)
    for host in hosts.values():
        host.sh("svipctl wait-ready")
        assert [row["name"] for row in notes(host)] == ["appendonly"]
        assert "NOAUTH" in host.sh("$R-cli PING") and "NOAUTH" in host.sh("$R-cli -p 26379 PING")
    assert c.holders() == {"h1"}
    h3.sh(handover)
    eventually(lambda: c.holders() in ({"h2"}, {"h3"}), "the VIP has moved")

    state = "systemctl show -p MainPID $R-server $R-sentinel; grep -E '^(requirepass|sentinel mon)' /etc/$R/*.conf"
    h1.sh("svipctl wait-ready")
    before = h1.sh(state)
    assert "\nRedis is down, or has data or a password" in set_up(h1, status=1, Redis="another")
    assert h1.sh(state) == before
    reboot_in_turn(c, hosts, noted=["appendonly"])
    assert [host.core_limit() for host in hosts.values()] == ["1"] * 3


def test_a_rolling_reboot_hands_over_and_is_refused_while_another_host_is_missing(make_cluster):
    c, hosts = debians(make_cluster)
    follow_the_readme(c, hosts, "deb/svipd_*.deb")
    h1, block = hosts["h1"], recipes("DEPLOY.md", "Rolling reboots")[0]
    hosts["h3"].sh("systemctl stop svipd redis-sentinel redis-server")
    eventually(lambda: c.svipctl("h1", "wait-ready", "1").returncode != 0, "h1 misses h3", patience=60)
    at_a_terminal(h1, block.replace("300", "3"), status=1)
    assert (h1.boots, c.holders(), c.epoch()) == (1, {"h1"}, 0)
    hosts["h3"].sh("systemctl start svipd redis-sentinel redis-server")
    subprocess.run(h1.shell(block), timeout=400)  # The reboot may end the shell.
    eventually(lambda: h1.boots == 2 and c.status("h1"), "h1 is back", every=0.5, patience=180)
    h1.sh("svipctl wait-ready 300", timeout=320)
    assert c.holders() in ({"h2"}, {"h3"}) and c.epoch() == 1


def test_the_package_orders_the_shutdown_of_debians_templates(make_cluster):
    c, hosts = debians(make_cluster)
    h1 = hosts["h1"]
    h1.sh("systemctl disable --now redis-server redis-sentinel\n"
          "for name in redis sentinel; do mv /etc/redis/$name.conf /etc/redis/$name-x.conf; done\n"
          "systemctl enable --now redis-server@x redis-sentinel@x")
    follow_the_readme(c, hosts, "deb/svipd_*.deb")
    h1.sh("svipctl wait-ready")
    found = {row["name"]: row["detail"] for row in notes(h1)}
    assert "stop-order" not in found and "redis-server@x.service" in found["start-timeout"] and c.holders() == {"h1"}
    h1.reboot()
    before, _ = re.split(r"Stopping redis-\w+@x", h1.journal(), maxsplit=1)
    assert "handover: done" in before and "Stopped svipd.service" in before


def test_the_package_orders_the_shutdown_without_naming_an_alias(make_cluster):
    """As with an RPM package, redis.service is the real unit. Drop-ins with the manual's name must not hide those of the package."""
    c, hosts = debians(make_cluster)
    h1 = hosts["h1"]
    h1.sh("systemctl disable --now redis-server\n"
          "grep -v ^Alias= /lib/systemd/system/redis-server.service >/etc/systemd/system/redis.service")
    for unit in "redis", "redis-sentinel":
        write(h1.path(f"/etc/systemd/system/{unit}.service.d/svipd.conf"), "[Service]\nLimitCORE=1\n")
    h1.sh("systemctl daemon-reload; systemctl enable --now redis")
    hosts["h2"].sh("systemctl disable redis-server")
    follow_the_readme(c, hosts, "deb/svipd_*.deb")
    assert "redis.service" not in hosts["h2"].sh("systemctl list-units --all --plain").split()
    h1.sh("svipctl wait-ready")
    assert {"redis.service", "redis-sentinel.service"} <= set(h1.sh("systemctl show --value -p After svipd-stop").split())
    assert "stop-order" not in {row["name"] for row in notes(h1)} and c.holders() == {"h1"}
    before = len(h1.journal())
    h1.reboot()
    first, _ = re.split(r"Stopping redis(?:-sentinel)?\.service", h1.journal()[before:], maxsplit=1)
    assert "handover: done" in first and "Stopped svipd.service" in first


# Offers a newer redis-server from a directory, and replaces a library of Redis. Then lets both tools do their work.
UPDATE = r"""
mkdir -p /srv/updates new/DEBIAN
printf 'Package: redis-server\nVersion: 9:9\nArchitecture: all\nMaintainer: none\nDescription: none\n' >new/DEBIAN/control
dpkg-deb -b new /srv/updates/new.deb
cd /srv/updates
{ dpkg-deb -f new.deb; echo Filename: ./new.deb; stat -c 'Size: %s' new.deb; echo SHA256: $(sha256sum new.deb | cut -c-64); } >Packages
echo 'deb [trusted=yes] copy:/srv/updates ./' >/etc/apt/sources.list
echo 'Unattended-Upgrade { Origins-Pattern { "o=*"; }; OnlyOnACPower "false"; };' >/etc/apt/apt.conf.d/60updates
apt-get update
unattended-upgrade --dry-run -v
library=$(realpath /usr/lib/*/libjemalloc.so.2)
cp $library $library.new; mv $library.new $library
needrestart -l -r a
"""


def test_redis_starts_and_stops_after_svipd_has_lost_its_keeper_of_edits(make_cluster):
    c, hosts = debians(make_cluster)
    h3, keeper = hosts["h3"], "svipd-edits@redis-server"
    shutil.copy(built("deb/svipd_*.deb"), h3.path("/root/new.deb"))
    h3.sh("dpkg -i new.deb")
    h3.configure_svipd()
    h3.sh("chown svipd: /etc/svipd/*; systemctl start svipd; svipctl tune --yes")
    pid = h3.sh(f"systemctl show -P MainPID {keeper}")
    assert h3.sh(f"dpkg -i new.deb >/dev/null; systemctl show -P MainPID {keeper}") == pid != "0\n", "an upgrade forgets no edit"
    h3.sh("dpkg-deb -R new.deb old; find old -name 'svipd-edits@*' -delete; dpkg-deb -Znone -b old old.deb")
    for step in "dpkg -i old.deb", "dpkg -i new.deb", "dpkg -r svipd", "dpkg -P svipd":
        h3.sh(f"{step}; systemctl restart redis-server; systemctl stop redis-server; systemctl start redis-server")
        assert h3.sh("systemctl list-units --failed --no-legend 'svipd*' 'redis*'") == ""
    assert h3.systemctl("is-active", keeper)[1] == "inactive\n"
    assert h3.sh("find /etc/systemd -name 'svipd-edits*'") == ""


def test_updates_reach_a_tuned_redis_unless_the_operator_keeps_them_away(make_cluster):
    c, hosts = debians(make_cluster)
    follow_the_readme(c, hosts, "deb/svipd_*.deb", tune=True)
    hosts["h3"].sh(recipes("OPERATE.md", "Upgrade Redis")[-1])
    for name, touched in ("h2", True), ("h3", False):
        show_pids = "systemctl show --value -p MainPID redis-server redis-sentinel"
        before, said, after = map(hosts[name].sh, (show_pids, UPDATE, show_pids))
        assert ("will be upgraded: redis-server" in said, before != after) == (touched, touched), said
