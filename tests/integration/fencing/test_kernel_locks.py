# SPDX-License-Identifier: BSD-2-Clause
"""Another program keeps the kernel busy for longer than any lease: it holds the lock for interfaces and addresses (RTNL), which is one for all
namespaces, or the one for packet filters. Whoever asks for it waits inside the kernel."""

import signal
import subprocess
import time
from pathlib import Path

import netns
import pytest
from cluster import Instance
from configs import in_force, sentinels
from netns import eventually, ip, now
from scale import Many
from preload import no_asan, preload

pytestmark = [pytest.mark.root, pytest.mark.alone]

VIP = "10.77.0.50"
HANGS = ("lease-expired", "clock-jump", "was stalled", "redis-gone")


class Lock:
    """Holds RTNL for so many seconds or more: one order moves a group of interfaces into another namespace."""

    def __init__(self, c, seconds, name="lock"):
        self.spaces = [f"{c.prefix}{name}{i}" for i in (1, 2)]  # removed with the cluster's
        ip(*(f"netns add {n}" for n in self.spaces))
        self._make(7, 5)
        began = now()
        self._move(7).wait(60)
        number = int(2 * seconds * 5 / (now() - began)) + 1
        assert number < 5000, "this machine moves interfaces too quickly for this"
        self._make(8, number)

    def _make(self, group, number):
        ip(*(f"link add g{group}-{i} group {group} type veth peer name p{group}-{i}" for i in range(number)), ns=self.spaces[0])

    def _move(self, group):
        return subprocess.Popen(["ip", "-n", self.spaces[0], "link", "set", "group", str(group), "netns", self.spaces[1]])

    def take(self):
        self.order = self._move(8)

    def held(self):
        return self.order.poll() is None

    def wait(self):
        """Until it is free again; returns when that was."""
        assert self.order.wait(60) == 0
        return now()


@pytest.mark.parametrize("fence", ["nftables", "lifetime"])
def test_a_hold_goes_on_while_another_program_has_the_kernels_lock(make_cluster, record, fence):
    c = make_cluster(settings={"fence": f'"{fence}"'})
    writer, lock = c.writer(), Lock(c, 4 * c.lease)
    before = c.instance("h1")
    since = now()
    lock.take()
    asked = 0
    while lock.held():
        assert c.instance("h1")["holding"], "and it answers its operator"
        asked += 1
    free = lock.wait()
    assert asked > 10 and free - since > 2 * c.lease, "it was held long enough to show something"
    writer.wait_writing()
    record(f"longest gap between writes, {fence}", writer.outage(since)[0] * 1000)
    assert writer.outage(since, free)[0] < c.lease
    eventually(lambda: now() > free + 2 * c.lease)
    # When the lock is free Linux removes an address whose lifetime it wanted to end meanwhile, prolonged or not; svipd puts it back.
    assert set(c.observer.moves(VIP)) == {"h1"} == c.holders()
    after = c.instance("h1")
    assert (after["state"], after["epoch"]) == (before["state"], before["epoch"]) == ("master", before["epoch"])
    for name in c.nodes:
        assert not [line for line in c.hosts[name].log().splitlines() if any(word in line for word in HANGS)]


def test_a_move_that_has_to_wait_for_the_lock_ends_when_it_is_free(make_cluster, record):
    c = make_cluster()
    lock = Lock(c, 5 * c.lease)
    lock.take()
    c.sentinel_failover(via="h2")
    new = c.wait_named("h1")
    eventually(lambda: not c.instance("h1")["holding"], "h1 lets go")
    assert lock.held(), "all of this came to pass meanwhile"
    free = lock.wait()
    assert c.wait_settled(but=["h1"]) == new
    record("lock free to held", (c.observer.holds(VIP)[-1].start - free) * 1000)
    assert set(c.observer.moves(VIP)[1:]) == {new}


def push_ahead(c, text, names=("h2", "h3")):
    """The others reload this file, so a reload on h1 makes it take effect at once."""
    for name in names:
        c.write_config(name, text)
        assert c.svipctl(name, "reload").returncode == 0
    c.write_config("h1", text)
    time.sleep(0.6)  # a heartbeat


def test_a_reload_is_not_lost_to_the_lock(make_cluster):
    """An address has to go for it. svipctl waits for a moment; nobody would repeat the signal."""
    c = make_cluster(instances=[Instance(), Instance("second", 6380, ("10.77.0.51",))])
    short, lock = Lock(c, 0.3, "short"), Lock(c, 2 * c.lease)
    push_ahead(c, c.config(c.instances[:1]))
    short.take()
    time.sleep(0.1)
    assert short.held()
    done = c.svipctl("h1", "reload")
    assert done.returncode == 0, done
    push_ahead(c, c.config())
    assert c.svipctl("h1", "reload").returncode == 0
    c.wait_holder("h1", instance=c.instances[1])
    push_ahead(c, c.config(c.instances[:1]))
    lock.take()
    time.sleep(0.2)
    c.signal("h1", signal.SIGHUP)
    time.sleep(0.5)
    assert lock.held() and len(c.status("h1")["instances"]) == 2
    eventually(lambda: len(c.status("h1")["instances"]) == 1, c.describe, patience=30)
    assert "reload refused" not in c.hosts["h1"].log()


def test_new_sentinels_wait_for_the_new_addresses_that_wait_for_the_lock(make_cluster):
    """The standbys activate the file's addresses at once. The change of the Sentinels must begin from that configuration on all nodes."""
    c = make_cluster(lease=6.0)
    c.wait_peers()
    text = c.config(sentinels=sentinels(c, "h1", "h2")) + 'vip "more" { interface = "eth0" address = "10.77.0.59" }\n'
    lock = Lock(c, 0.75)
    for name in c.nodes:
        c.write_config(name, text)
    for name in "h1", "h2":
        assert c.svipctl(name, "reload").returncode == 0
    lock.take()
    time.sleep(0.1)
    # The probe of the new address would outlast the lock.
    assert c.svipctl("h3", "reload", "--allow-used-address").returncode == 0 and lock.held()
    lock.wait()
    eventually(lambda: all("is active" in c.hosts[name].log() for name in c.nodes), c.describe, patience=60)
    assert not [name for name in c.nodes if "the nodes disagree" in c.hosts[name].log()]
    assert in_force(c, c.nodes, 1) and set(c.observer.moves(VIP)) == {"h1"}


def test_a_holder_killed_while_its_order_waits_leaves_no_address_behind(make_cluster, record):
    """Where the lifetime is all that ends a hold: it mustn't begin anew when the lock is free."""
    c = make_cluster(settings={"fence": '"lifetime"'})
    lock = Lock(c, 5 * c.lease)
    lock.take()
    time.sleep(2 * c.lease)  # each renewal prolongs it, so an order waits by now
    assert lock.held()
    c.end("h1", "svipd", signal.SIGKILL, timeout=60)
    free = lock.wait()
    c.wait_holder(None, deadline=c.bound)
    end = c.observer.holds(VIP)[-1].end
    record("lock free to no address", (end - free) * 1000)
    assert end - free < c.lease


def test_another_programs_large_packet_filter_costs_nothing(cluster):
    """Its transaction takes seconds, and every other one in the kernel has to wait for it; so has whoever is to run on the same processor,
    if the kernel doesn't interrupt its own work."""
    h1, before = cluster.hosts["h1"], len(cluster.observer.holds(VIP))
    many = ",".join(f"{11 + (i >> 14)}.{i >> 6 & 255}.{(i & 63) * 4}.0/24" for i in range(250000))
    (h1.dir / "block.nft").write_text("table ip geo { set block { type ipv4_addr; flags interval; elements = { "
                                      f"{many} }}\n}}\n}}\n")
    cpu = Path(f"/proc/{h1.procs['svipd'].pid}/stat").read_text().split()[38]
    load = subprocess.Popen(["ip", "netns", "exec", h1.ns, "taskset", "-c", cpu, "nft", "-f", str(h1.dir / "block.nft")])
    while load.poll() is None:  # a test of the kernel doesn't wait for it in the loop either
        cluster.svipctl("h1", "check")
    assert load.returncode == 0
    assert len(cluster.observer.holds(VIP)) == before and cluster.instance("h1")["holding"]
    netns.run(h1.ns, "nft", "delete table ip geo")


@no_asan
def test_a_reload_leaves_no_address_outside_the_packet_filter(make_cluster, tmp_path_factory):
    """The lock is free when svipd tries it, and taken when the address is to go. The filter forgets the address with the reload."""
    with preload(tmp_path_factory, "slowdel")():
        c = make_cluster(instances=[Instance(), Instance("second", 6380, ("10.77.0.51",))], lease=3.0)
    push_ahead(c, c.config(c.instances[:1]))
    assert c.svipctl("h1", "reload").returncode == 0
    assert "10.77.0.51" not in ip("address show", ns=c.hosts["h1"].ns)
    assert "the kernel keeps" not in c.hosts["h1"].log() and "has not removed" not in c.hosts["h1"].log()
    assert c.observer.moves(VIP) == ["h1"]


def test_a_reload_waits_for_hundreds_of_removals():
    """Together they take longer than the loop waits for a lock. Wants an idle machine."""
    with Many(400, 1) as c:
        c.start()
        eventually(lambda: c.held("h1") == 400, "h1 holds all", patience=60)
        time.sleep(3)  # so many takes may have made the loop stop waiting
        push_ahead(c, c.config(c.names[:1]), c.nodes[1:])
        assert c.svipctl("h1", "reload").returncode == 0
        assert c.held("h1") == 1 and "the kernel keeps" not in c.hosts["h1"].log() and "has not removed" not in c.hosts["h1"].log()
