# SPDX-License-Identifier: BSD-2-Clause
"""Follows "Add only the VIP to bind" of doc/COMPATIBILITY.md, on hosts with a second network that must not reach Redis."""

import os
import re
import subprocess
from pathlib import Path

import netns
import pytest
from automatic import call
from cluster import REPO, Cluster, Instance, server
from netns import eventually, ip
from procedures import read_section
from prose import unwrap_prose
from resp import Resp
from servers import built, needs_systemd, recipes
from tuning import isolate, list_left, tune

GO_BACK, = recipes("COMPATIBILITY.md", "Add only the VIP to bind")
LIST_SOCKETS = re.search(r"`(ss .*?)`", unwrap_prose((REPO / "doc/COMPATIBILITY.md").read_text()))[1]
VIPS = ("10.77.0.50", "fd77::50")

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]


class TwoNetworks(Cluster):
    """Each host also has eth1, and its own /etc. Redis has no password, so only `bind` keeps the second network out."""

    def up(self):
        super().up()
        ip("link add br1 type bridge", "link set br1 up", ns=self.switch)
        for name, host in self.hosts.items():
            ip(f"link add {name}b type veth peer name eth1 netns {host.ns}", f"link set {name}b master br1 up", ns=self.switch)
            four, six = self.get_second_addresses(name)
            ip("link set eth1 up", f"addr add {four}/24 dev eth1", f"addr add {six}/64 dev eth1 nodad", ns=host.ns)
            self.clear_sysctls(name)

    def get_second_addresses(self, name):
        return [address.replace("77", "88") for address in self._addresses(name)]

    def start_redis(self, name, instance=None):
        self._redis_lines = f"bind {self.address(name)} 127.0.0.1\n"
        super().start_redis(name, instance)

    def run_script(self, name, script):
        """Returns the status and the output. The script sees the host's network and /etc, and not those of this machine."""
        done = subprocess.run(isolate(self, name, script), env={**os.environ, "R": server("cli").removesuffix("-cli")},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=30)
        return done.returncode, done.stdout

    def clear_sysctls(self, name):
        with netns.inside(self.hosts[name].ns):
            for family in "ipv4", "ipv6":
                Path(f"/proc/sys/net/{family}/ip_nonlocal_bind").write_text("0")

    def remove_sysctl_files(self, name):
        assert self.run_script(name, "rm -f /etc/sysctl.d/90-redis-vip-*") == (0, "")

    def boot(self, name, programs=True):
        """The prefixes keep systemd-sysctl from applying this machine's other settings, some of which are not per namespace."""
        self.clear_sysctls(name)
        status, said = self.run_script(name, "/lib/systemd/systemd-sysctl --prefix=/net/ipv{4,6}/ip_nonlocal_bind")
        assert status == 0, said
        super().boot(name, programs)


def add_vips(c, name):
    """The VIP of the family that Redis does not use yet is added by hand, as the page says."""
    other, = (vip for vip in VIPS if (":" in vip) != (c.family == 6))
    left = list_left(tune(c, name, "--cache"))
    bind = call(c, name, "CONFIG", "GET", "bind")[1]
    assert ("another network" in left.get("bind", "")) == (other not in bind), left
    if other not in bind:
        call(c, name, "CONFIG", "SET", "bind", f"{bind} -{other}")
        call(c, name, "CONFIG", "REWRITE")
        assert "bind" not in list_left(tune(c, name, "--cache"))


def go_back(c, name, address):
    return c.run_script(name, GO_BACK.replace("10.0.0.11", address).replace("10.0.0.50", " -".join(VIPS)))


def list_listeners(c, name):
    return {line.split()[3].removesuffix(":6379").strip("[]") for line in c.run_script(name, LIST_SOCKETS)[1].splitlines()}


def is_served(c, address, *command):
    """Only a refusal counts as "no", because a timeout could come from a network that the test has set up wrongly."""
    try:
        with Resp(address, 6379, ns=c.hosts["client"].ns) as link:
            return bool(link.call(*command))
    except ConnectionRefusedError:
        return False


def probe_second_network(c, name):
    return [is_served(c, address, "PING") for address in c.get_second_addresses(name)]


def wait_for_refusal(c, name, vip):
    """Waits until `status` says that the local Redis does not listen at this VIP. None: until it says that of no VIP."""
    def read_status():
        return " ".join(c.svipctl(name, "status").stdout.split())

    def is_reported():
        said = read_status()
        refused = [each for each in (*VIPS, "the VIP")
                   if f"clients are refused at {each}: " in said or f"held {each}, clients would be refused" in said]
        return vip in refused if vip else said and not refused
    eventually(is_reported, read_status, patience=40, every=0.5)


def check_narrow(c, name):
    assert list_listeners(c, name) == {c.address(name), "127.0.0.1", *VIPS}
    assert probe_second_network(c, name) == [False, False]
    saved = re.findall(r"^bind (.*)", (c.hosts[name].dir / "redis-6379.d/redis.conf").read_text(), re.M)
    assert saved in ([f"{c.address(name)} 127.0.0.1 -{a} -{b}"] for a, b in (VIPS, VIPS[::-1]))
    wait_for_refusal(c, name, None)


def wait_ready(c):
    for name in c.nodes:
        eventually(lambda: c.svipctl(name, "version").returncode == 0, f"svipd on {name} answers")
        done = c.svipctl(name, "wait-ready", "120", timeout=140)
        assert done.returncode == 0, done.stdout + done.stderr


def wait_for_service(c, but=()):
    """Returns the holder, once it accepts writes at both VIPs."""
    holder = c.wait_settled(but=but, patience=60)
    for vip in VIPS:
        eventually(lambda: is_served(c, vip, "SET", vip, holder), f"a client can write at {vip}")
        assert call(c, holder, "GET", vip) == holder
    return holder


def add_to_running_cluster(c):
    for name in c.nodes:
        wait_for_refusal(c, name, VIPS[0])
    for name in reversed(c.nodes):
        with c.redis(name) as earlier:
            add_vips(c, name)
            add_vips(c, name)
            assert earlier.call("PING") == "PONG"
        check_narrow(c, name)


def open_and_go_back(c, name):
    call(c, name, "CONFIG", "SET", "bind", "* -::*")
    call(c, name, "CONFIG", "REWRITE")
    c.clear_sysctls(name)
    c.remove_sysctl_files(name)
    status, said = go_back(c, name, c.address("client"))
    assert status != 0 and "Failed to bind" in said, said
    assert probe_second_network(c, name) == [True, True]

    assert go_back(c, name, c.address(name)) == (0, "OK\nOK\n")
    add_vips(c, name)
    check_narrow(c, name)


def restart_and_promote(c, name):
    wait_ready(c)
    c.stop_svipd(name)
    c.power_off(name)
    c.boot(name)
    wait_ready(c)
    check_narrow(c, name)
    done = c.svipctl(name, "handover", "--to", c.address(name), timeout=70)
    assert done.returncode == 0, done.stdout + done.stderr
    assert wait_for_service(c) == name


def crash_redis(c, holder):
    wait_ready(c)
    c.kill_redis(holder)
    successor = wait_for_service(c, but=[holder])
    c.start_redis(holder)
    return successor


def boot_without_sysctl(c, name, master):
    c.remove_sysctl_files(name)
    c.boot(name)
    c.wait_replicas(master, patience=60)
    assert list_listeners(c, name) == {c.address(name), "127.0.0.1"}
    wait_for_refusal(c, name, VIPS[0])
    add_vips(c, name)
    check_narrow(c, name)


@pytest.mark.parametrize("release, family", [("redis-6.2", 4), ("installed", 6), ("redis-8.8", 4)])
def test_redis_serves_the_vips_and_stays_off_a_second_network(make_cluster, monkeypatch, tmp_path, release, family):
    """`family` is that of the hosts' own addresses. There is always a VIP of each family."""
    if release != "installed":
        for program in built(f"servers/{release}/bin").glob(server("*")):
            (tmp_path / program.name).symlink_to(program)
        monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    c = make_cluster(kind=TwoNetworks, family=family, instances=[Instance(vips=VIPS)])
    add_to_running_cluster(c)
    for name in "h2", "h1":  # a standby, and the holder
        open_and_go_back(c, name)
    assert wait_for_service(c) == "h1"

    for name in "h2", "h3", "h1":
        restart_and_promote(c, name)
    holder = crash_redis(c, "h1")

    # After a power loss, nothing but the next holder's tickle ACKs can end an idle connection.
    subscribers = [c.subscriber(vip) for vip in VIPS]
    wait_ready(c)
    c.power_off(holder)
    successor = wait_for_service(c, but=[holder])
    eventually(lambda: all(subscriber.ended() for subscriber in subscribers), "the idle clients are reset")
    boot_without_sysctl(c, holder, successor)


def test_a_new_machine_with_a_copied_bind_listens_at_the_vips_after_replace_a_host(make_cluster):
    c = make_cluster(kind=TwoNetworks, instances=[Instance(vips=VIPS)])
    add_vips(c, "h3")
    c.power_off("h3")
    c.remove_sysctl_files("h3")
    c.boot("h3", programs=False)
    c.start_redis("h3")
    c.wait_replicas("h1", patience=60)
    assert "svipctl tune" in read_section("Replace a host")
    add_vips(c, "h3")
    assert list_listeners(c, "h3") == {c.address("h3"), "127.0.0.1", *VIPS}
