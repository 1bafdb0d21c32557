# SPDX-License-Identifier: BSD-2-Clause
"""Edits of redis.conf on booted hosts with two masters, and the unit that keeps them."""

import json
import re

import pytest
from check_notes import cure, notes
from cluster import SENTINEL_PORT, Instance
from netns import eventually
from servers import Server, needs_systemd, write
from tuning import call

pytestmark = [pytest.mark.root, pytest.mark.redis7, needs_systemd]

FILES = {6379: "/etc/redis/redis.conf", 6380: "/etc/redis/redis-other.conf"}
KEEPER = "svipd-edits@redis-server"
USER = "user leaked on >first ~* &* +@all\n"


def wait_ready(*hosts: Server) -> None:
    for host in hosts:
        host.sh("svipctl wait-ready 180", timeout=200)


def boot_two_masters(make_cluster):
    """The second master runs from Debian's template. All hosts are tuned."""
    c = make_cluster(start=False, instances=[Instance(), Instance("other", 6380, ("10.77.0.51",))])
    hosts = [c.add(Server(c, name, {}, USER)) for name in c.nodes]
    for host in hosts:
        write(host.path(FILES[6380]), f"port 6380\nbind *\nprotected-mode no\ndir /var/lib/redis\ndbfilename other.rdb\n{USER}"
              + f"replicaof {c.address('h1')} 6380\n" * (host.name != "h1"), *host.owner)
        host.sh("systemctl add-wants test.target redis-server@other; systemctl start redis-server@other redis-sentinel")
        call(c, host.name, "SENTINEL", "MONITOR", "other", c.address("h1"), 6380, 2, port=SENTINEL_PORT)
    wait_ready(*hosts)
    for host in reversed(hosts):
        host.sh("svipctl tune --yes")
    return c, hosts


def change_passwords(hosts: list[Server], password: str) -> None:
    """One file is replaced, and the other is written in place."""
    script = f"'s/^user leaked .*/user leaked on >{password} ~* \\&* +@all/'"
    for host in hosts:
        host.sh(f"sed -i {script} {FILES[6379]}; sed {script} {FILES[6380]} >new; cat new >{FILES[6380]}")


def assert_all_have_loaded(c, hosts: list[Server], password: str) -> None:
    wait_ready(*hosts)
    for host in hosts:
        log = host.journal("-u", "svipd-edits@*")
        for port, file in FILES.items():
            said = host.sh(f"redis-cli -p {port} AUTH leaked {password}")
            assert said == "OK\n", f"{host.name} {port}: {log}"
            role = call(c, host.name, "ROLE", port=port)
            assert re.findall(r"(?m)^replicaof (\S+)", host.path(file).read_text()) == role[1:2] * (role[0] == "slave")
            assert host.sh(f"stat -c %U {file}") == "redis\n"
        assert password not in log


@pytest.mark.ci
def test_every_redis_ends_up_with_an_edit_after_reboots_and_after_restarts(make_cluster):
    c, hosts = boot_two_masters(make_cluster)
    change_passwords(hosts, "second")
    for host in hosts:  # the masters' host first
        host.reboot()
        wait_ready(host)
    assert_all_have_loaded(c, hosts, "second")

    change_passwords(hosts, "third")
    for host in hosts:
        host.sh("svipctl handover --all")
        wait_ready(host)
        host.sh("systemctl restart redis-server redis-server@other")
        wait_ready(host)
    assert_all_have_loaded(c, hosts, "third")

    change_passwords(hosts, "fourth")
    target = next(host for host in hosts if call(c, host.name, "ROLE")[0] == "slave")
    other = next(host for host in hosts if host != target and call(c, host.name, "ROLE")[0] == "slave")
    call(c, other.name, "CONFIG", "SET", "replica-priority", 50)
    target.sh(f"svipctl handover mymaster --to {c.address(target.name)}")
    eventually(lambda: "1 -> 100: restored" in target.journal("-u", "svipd"), "svipd has steered", patience=60, every=0.5)
    wait_ready(target)
    eventually(lambda: "\nreplica-priority 1\n" not in (text := target.path(FILES[6379]).read_text()) and ">fourth" in text,
               lambda: target.journal("-u", KEEPER))


def list_keeper_notes(host: Server) -> list[dict]:
    return [row for row in notes(host) if row["name"] == "keep-edits"]


def show(host: Server, unit: str, name: str = "MainPID") -> str:
    return host.sh(f"systemctl show -P {name} {unit}").strip()


@pytest.mark.ci
def test_check_misses_the_keeper_and_redis_never_does(make_cluster):
    c = make_cluster(start=False)
    h1, h2, h3 = hosts = [c.add(Server(c, name, {})) for name in c.nodes]
    wait_ready(*hosts)
    for cause, words in (":", "not enabled"), (f"systemctl stop {KEEPER}", "has stopped"):
        h2.sh(cause)
        [row] = list_keeper_notes(h2)
        assert words in row["detail"]
        cure(h2, [row])
        assert list_keeper_notes(h2) == []
    pid = show(h2, KEEPER)
    assert json.loads(h2.sh("svipctl -j tune --yes"))["changes"] == [] and show(h2, KEEPER) == pid
    status = h2.sh(f"cat /proc/{pid}/status")
    assert f"Uid:\t{h2.owner[0]}\t" in status and "CapBnd:\t0000000000000000" in status and "Seccomp:\t2" in status

    # It returns after its own crash, and forgets the waiting edit when Redis loads that.
    for victim in KEEPER, "redis-server":
        pid = show(h2, KEEPER)
        h2.sh(f"systemctl kill -s KILL {victim}")
        eventually(lambda: show(h2, KEEPER) not in ("0", pid), "a new keeper runs", patience=60)
    wait_ready(h2)

    h2.sh(f"sed -i 's|REDIS_CONF=.*|REDIS_CONF=/etc/redis/sentinel.conf\"|' /etc/systemd/system/{KEEPER}.service.d/*\n"
          f"systemctl daemon-reload; systemctl restart {KEEPER}")
    [row] = list_keeper_notes(h2)
    cure(h2, [row])
    assert "another file" in row["detail"] and list_keeper_notes(h2) == []

    h2.sh(f"kill -STOP {show(h2, KEEPER)}; systemctl restart redis-server")
    override = f"/etc/systemd/system/{KEEPER}.service.d/zz.conf"
    for command in "/bin/false", "/bin/sleep infinity", "/missing", "svipctl no-such-command":
        write(h2.path(override), f"[Service]\nExecStart=\nExecStart={command}\n")
        h2.sh("systemctl daemon-reload; systemctl restart redis-server; systemctl stop redis-server\n"
              "systemctl start redis-server; redis-cli PING")
    h2.sh("rm /etc/systemd/system/svipd-edits@.service; systemctl daemon-reload; systemctl restart redis-server")
    h2.reboot()
    wait_ready(h2)
    assert "not be installed" in h2.sh("svipctl tune --yes || [ $? = 3 ]").replace("\n      ", " ")
