# SPDX-License-Identifier: BSD-2-Clause
"""An address that another machine uses must not become a VIP."""

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import netns
import pytest
from cluster import Instance, program
from netns import eventually, ip
from servers import Server, needs_systemd
from setups import start_servers
from vips import OTHER, VIP, VIP6

pytestmark = pytest.mark.root

NODES = {4: ["10.77.0.11", "10.77.0.12", "10.77.0.13"], 6: ["fd77::11", "fd77::12", "fd77::13"]}
USABLE, FOREIGN, UNKNOWN = 0, 1, 3
OVERRIDE = "--allow-used-address"


def make_hosts(make_cluster):
    """Returns a cluster in which no program runs."""
    c = make_cluster(extra=["stranger"], start=False, probe=False)
    if c.observer is None:
        c.up()
    return c


def add_address(c, name, address, interface="eth0"):
    ip(f"addr add {address} dev {interface}" + " nodad" * (":" in address), ns=c.hosts[name].ns)


def add_second_network(c):
    """Gives every host an eth1 in 10.78.0.0/24 and fd78::/64. Returns the stranger's MAC address."""
    ip("link add br1 type bridge mcast_snooping 0", "link set br1 up", ns=c.switch)
    for n, name in enumerate([*c.nodes, "stranger"], 1):
        ns, mac = c.hosts[name].ns, f"02:78:00:00:00:0{n}"
        ip(f"link add {name}b type veth peer name eth1 address {mac} netns {ns}",
           f"link set {name}b master br1 up", ns=c.switch)
        ip("link set eth1 up", ns=ns)
        for address in f"10.78.0.{n}/24", f"fd78::{n}/64":
            add_address(c, name, address, "eth1")
    eventually(lambda: "scope link" in netns.run(c.hosts["h1"].ns, "ip", "-6", "addr", "show", "eth1", "up", "-tentative"),
               "eth1 is up")
    return mac


def check(c, interface, address, nodes=NODES[4], on="h1", privileged=True):
    """Returns the exit status and the output of `svipctl check-vip`."""
    svipctl = [program("svipctl")]
    if not privileged:
        svipctl = ["setpriv", "--reuid", "777", "--regid", "777", "--clear-groups", shutil.copy(svipctl[0], c.dir)]
    with netns.inside(c.hosts[on].ns):
        done = subprocess.run([*svipctl, "check-vip", interface, address, *nodes],
                              capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def assert_foreign(result, mac):
    assert result[0] == FOREIGN and f"the MAC address {mac}," in result[1], result


@pytest.mark.ci
@pytest.mark.parametrize("privileged", [True, False])
@pytest.mark.parametrize("interface, net", [("eth0", "10.77.0."), ("eth0", "fd77::"), ("eth1", "10.78.0."), ("eth1", "fd78::")])
def test_only_the_address_of_another_machine_is_foreign(make_cluster, interface, net, privileged):
    c = make_hosts(make_cluster)
    mac = add_second_network(c) if interface == "eth1" else c.hosts["stranger"].mac
    for name, number in ("stranger", 61), ("h1", 62), ("h3", 63):
        add_address(c, name, f"{net}{number}", interface)
    assert_foreign(check(c, interface, f"{net}61", privileged=privileged), mac)
    for number in 60, 62, 63:
        assert check(c, interface, f"{net}{number}", privileged=privileged) == (
            USABLE, f"no other machine answers for {net}{number} on {interface}\n")


def add_virtual_router(c, name, address, router):
    """Adds the address as keepalived's use_vmac does. Returns the virtual MAC address."""
    ns, mac = c.hosts[name].ns, f"00:00:5e:00:0{1 + (':' in address)}:{router}"
    ip(f"link add vrrp link eth0 address {mac} type macvlan mode private", "link set vrrp up", ns=ns)
    netns.run(ns, "sysctl", "-w", "net.ipv4.conf.eth0.arp_ignore=1", "net.ipv4.conf.vrrp.arp_ignore=1")
    add_address(c, name, address, "vrrp")
    return mac


@pytest.mark.ci
@pytest.mark.parametrize("family, net", [(4, "10.77.0."), (6, "fd77::"), (4, "fd77::")])
def test_a_virtual_router_is_foreign_unless_it_is_a_node(make_cluster, family, net):
    """The stranger forwards packets. Meanwhile a node answers the questions of another check."""
    c = make_hosts(make_cluster)
    mac = add_virtual_router(c, "stranger", f"{net}1", 11)
    add_virtual_router(c, "h2", f"{net}64", 22)
    netns.run(c.hosts["stranger"].ns, "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    with ThreadPoolExecutor() as pool:
        gateway = pool.submit(check, c, "eth0", f"{net}1", NODES[family])
        while not gateway.done():
            assert check(c, "eth0", f"{net}64", NODES[family])[0] == USABLE
        assert_foreign(gateway.result(), mac)
    assert check(c, "eth0", f"{net}64", NODES[family], on="h2")[0] == USABLE


@pytest.mark.ci
@pytest.mark.parametrize("has_link_local", [True, False])
def test_the_probe_makes_no_tentative_address_a_duplicate(make_cluster, has_link_local):
    c = make_hosts(make_cluster)
    h3 = c.hosts["h3"]
    if not has_link_local:
        ip("addr flush dev eth0 scope link", ns=c.hosts["h1"].ns)
    netns.run(h3.ns, "sysctl", "-w", "net.ipv6.conf.eth0.accept_dad=1", "net.ipv6.conf.eth0.dad_transmits=600")
    ip(f"addr del {h3.ip6}/64 dev eth0", f"addr add {h3.ip6}/64 dev eth0", "addr add fd77::63/64 dev eth0", ns=h3.ns)
    check(c, "eth0", "fd77::63", NODES[6])
    addresses = ip("addr show dev eth0", ns=h3.ns)
    assert addresses.count("tentative") == 2 and "dadfailed" not in addresses, addresses
    add_address(c, "stranger", "fd77::61")
    assert_foreign(check(c, "eth0", "fd77::61", NODES[6]), c.hosts["stranger"].mac)


@pytest.mark.ci
def test_a_node_with_an_ipv6_address_is_recognised_on_another_interface(make_cluster):
    c = make_hosts(make_cluster)
    mac = add_second_network(c)
    netns.run(c.hosts["stranger"].ns, "sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
    add_address(c, "stranger", "fd78::61", "eth1")
    add_address(c, "h3", "fd78::63", "eth1")
    assert_foreign(check(c, "eth1", "fd78::61", NODES[6]), mac)
    assert check(c, "eth1", "fd78::63", NODES[6])[0] == USABLE


@pytest.mark.ci
def test_a_node_that_answers_arp_only_for_the_interfaces_own_addresses_is_recognised(make_cluster):
    """The stranger is a router, which could pass a packet on to a node."""
    c = make_hosts(make_cluster)
    mac = add_second_network(c)
    for name in *c.nodes, "stranger":
        netns.run(c.hosts[name].ns, "sysctl", "-w", "net.ipv4.conf.all.arp_ignore=1")
    netns.run(c.hosts["stranger"].ns, "sysctl", "-w", "net.ipv4.ip_forward=1")
    for net in "10.78.0.", "fd78::":
        add_address(c, "stranger", f"{net}61", "eth1")
        add_address(c, "h3", f"{net}63", "eth1")
        assert_foreign(check(c, "eth1", f"{net}61"), mac)
        assert check(c, "eth1", f"{net}63")[0] == USABLE


@pytest.mark.ci
def test_a_node_does_not_hide_another_machine_and_a_departed_one_does_not_count(make_cluster):
    c = make_hosts(make_cluster)
    mac = c.hosts["stranger"].mac
    for name in "h1", "h2", "stranger":
        add_address(c, name, OTHER)
    for name in "h1", "h3", "stranger":
        assert_foreign(check(c, "eth0", OTHER, on=name), mac)
    add_address(c, "stranger", "10.77.0.61")
    assert_foreign(check(c, "eth0", "10.77.0.61", privileged=False), mac)  # which fills h1's cache
    ip("addr del 10.77.0.61/32 dev eth0", ns=c.hosts["stranger"].ns)
    assert check(c, "eth0", "10.77.0.61")[0] == USABLE
    ip(f"neigh replace 10.77.0.61 lladdr {mac} dev eth0 nud stale", ns=c.hosts["h1"].ns)
    assert check(c, "eth0", "10.77.0.61", privileged=False)[0] == USABLE


@pytest.mark.ci
def test_an_old_cache_entry_that_fails_and_is_dropped_at_once_means_that_nobody_answers(make_cluster):
    c = make_hosts(make_cluster)
    ns = c.hosts["h1"].ns
    netns.run(ns, "sysctl", "-w", "net.ipv4.neigh.eth0.delay_first_probe_time=2")  # It then fails between two looks.
    ip(f"neigh add {OTHER} lladdr 02:00:00:00:00:62 dev eth0 nud stale", ns=ns)
    with ThreadPoolExecutor() as pool:
        result = pool.submit(check, c, "eth0", OTHER, privileged=False)
        eventually(lambda: "FAILED" in netns.run(ns, "ip", "neigh", "show", OTHER), "the kernel gives up", patience=30)
        ip(f"neigh del {OTHER} dev eth0", ns=ns)
        assert result.result()[0] == USABLE


@pytest.mark.ci
def test_an_address_that_cannot_be_checked_is_not_called_unused(make_cluster):
    c = make_hosts(make_cluster)
    ip("link add eth2 type veth peer name other", "neigh add 10.77.0.62 lladdr 02:00:00:00:00:62 dev eth0", ns=c.hosts["h1"].ns)
    for interface, address, privileged, words in [
            ("eth0", "10.99.0.50", True, "not in the address's subnet"),
            ("eth0", "fd99::50", False, "not in the address's subnet"),
            ("eth0", "10.77.0.62", False, "needs root"),
            ("eth9", OTHER, True, "no such interface"),
            ("eth2", OTHER, True, "is down"),
            ("lo", OTHER, True, "neither ARP")]:
        status, text = check(c, interface, address, privileged=privileged)
        assert status == UNKNOWN and words in text, text
    add_address(c, "stranger", "10.99.0.50")
    assert_foreign(check(c, "eth0", "10.99.0.50"), c.hosts["stranger"].mac)
    assert check(c, OTHER, "eth0")[0] == 2


@pytest.mark.quick
def test_setup_and_generate_refuse_a_used_address_unless_they_are_told_otherwise(make_cluster):
    c, setup = start_servers(make_cluster, extra=["stranger"])
    stranger = c.hosts["stranger"]
    refusal = f"is in use on eth0 by the machine with the MAC address {stranger.mac}"
    add_address(c, "stranger", VIP6)
    setup.assert_refused(setup.run("--vip", VIP, "--vip", VIP6), f"{VIP6} {refusal}")

    ip("link add behind type veth peer name far", "link set behind up", "link set far up",
       f"route add {OTHER} dev behind", ns=stranger.ns)
    netns.run(stranger.ns, "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv4.conf.eth0.proxy_arp=1",
              "net.ipv4.neigh.eth0.proxy_delay=0")
    done = setup.run("--vip", OTHER)
    setup.assert_refused(done, f"{OTHER} {refusal}")
    assert OTHER in setup.assert_accepted(setup.run("--vip", OTHER, done.stderr.split()[-1]))["svipd.conf"]

    generate = "config", "generate", "--sentinel", setup.sentinel, "--vip"
    done = c.svipctl("h1", *generate, OTHER)
    assert (done.returncode, done.stdout) == (1, "") and refusal in done.stderr, done
    for arguments in [OTHER, OVERRIDE], [VIP]:
        done = c.svipctl("h1", *generate, *arguments)
        assert done.returncode == 0 and f'address   = {{ "{arguments[0]}" }}' in done.stdout, done
    done = c.svipctl("h1", *generate, "10.99.0.50")
    assert done.returncode == 0 and "cannot tell whether another machine uses 10.99.0.50" in done.stderr, done


@pytest.mark.ci
def test_proxy_arp_for_the_vip_does_not_keep_the_hosts_from_being_ready(make_cluster):
    c = make_cluster(extra=["stranger"], start=False, probe=False)
    c.start(svipd=False)
    stranger = c.hosts["stranger"]
    c.observer.excuse("stranger", VIP, "by proxy")
    ip("link add behind type veth peer name far", "link set behind up", "link set far up",
       f"route add {VIP} dev behind", ns=stranger.ns)
    netns.run(stranger.ns, "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv4.conf.eth0.proxy_arp=1")
    assert_foreign(check(c, "eth0", VIP), stranger.mac)
    for name in c.nodes:
        c.start_svipd(name)
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "90", timeout=110)
        assert done.returncode == 0, done


@pytest.mark.ci
def test_apply_and_rollback_refuse_only_a_new_address_that_is_used(make_cluster):
    c = make_cluster(extra=["stranger"], probe=False)
    mac, draft = c.hosts["stranger"].mac, c.dir / "draft.conf"
    for name in c.nodes:
        (c.write_config(name).parent / "own.conf").write_text("log-level = info\n")

    def apply(vips, *options, on="h2"):
        text = c.config(instances=[Instance(vips=vips)])
        draft.write_text("".join(line for line in text.splitlines(True) if "log-level" not in line) + 'include = "own.conf"\n')
        return c.svipctl(on, "config", "apply", str(draft), *options, timeout=60)

    def list_addresses():
        return {address.partition("/")[0] for name in c.nodes for address in c.instance(name)["addresses"]}
    for address, on in (OTHER, "h1"), (VIP6, "h2"):
        add_address(c, "stranger", address)
        done = apply((VIP, address), on=on)
        assert done.returncode == 1 and f"{address} is in use" in done.stderr and mac in done.stderr, done
    reply = json.loads(apply((VIP, OTHER), "-j").stdout)
    assert (reply["ok"], reply["error"]) == (False, "config-refused") and OVERRIDE in reply["message"]
    assert list_addresses() == {VIP}

    assert apply((VIP, OTHER), OVERRIDE).returncode == 0
    eventually(lambda: list_addresses() == {VIP, OTHER}, "the address is accepted")
    done = apply((VIP, OTHER, "10.77.0.61"))
    assert (done.returncode, done.stderr) == (0, ""), "an address that svipd has already is not checked"
    assert apply((VIP,)).returncode == 0
    eventually(lambda: list_addresses() == {VIP}, "the address is dropped")
    done = c.svipctl("h2", "config", "rollback", timeout=60)
    assert done.returncode == 1 and mac in done.stderr and list_addresses() == {VIP}, done


@pytest.mark.ci
def test_a_reload_refuses_a_new_address_that_is_used(make_cluster):
    c = make_cluster(hosts=1, extra=["stranger"], probe=False)
    add_address(c, "stranger", OTHER)
    included = c.hosts["h1"].dir / "vips.conf"
    head, vip_block = c.config(instances=[Instance(vips=(VIP, OTHER))]).split("\nvip ")
    included.write_text(f"vip {vip_block}")
    c.write_config("h1", f'{head}include = "vips.conf"\n')
    done = c.svipctl("h1", "reload", timeout=60)
    assert done.returncode == 1 and c.hosts["stranger"].mac in done.stderr and "restart" in done.stderr, done
    reply = json.loads(c.svipctl("h1", "-j", "reload", timeout=60).stdout)
    assert reply["error"] == "reload-refused" and OVERRIDE in reply["errors"][0]
    assert len(c.instance("h1")["addresses"]) == 1
    warning = "next start would take that address"
    for command in "status", "health":
        assert warning in " ".join(c.svipctl("h1", command).stdout.split())
    assert c.svipctl("h1", "health").returncode != 0

    assert c.svipctl("h1", "reload", OVERRIDE, timeout=60).returncode == 0
    assert "reload-failed" not in c.svipctl("h1", "-j", "status").stdout
    eventually(lambda: len(c.instance("h1")["addresses"]) == 2, "the address is accepted")
    done = c.svipctl("h1", "reload", timeout=60)
    assert (done.returncode, done.stderr) == (0, ""), "an address that svipd has already is not checked"


@pytest.mark.ci
@pytest.mark.redis7
@needs_systemd
def test_the_units_reload_refuses_it_too(make_cluster):
    c = make_cluster(hosts=1, extra=["stranger"], start=False, probe=False)
    h1 = c.add(Server(c, "h1", {}))
    add_address(c, "stranger", OTHER)
    eventually(lambda: c.holders() == {"h1"}, c.describe, patience=60)
    h1.sh('sed -i "/^ExecReload=/s,/.*/svipctl,$(command -v svipctl)," /etc/systemd/system/svipd.service\n'
          f"systemctl daemon-reload; sed -i s/{VIP}/{OTHER}/ /etc/svipd/svipd.conf")
    assert h1.systemctl("reload", "svipd")[0] != 0
    eventually(lambda: c.hosts["stranger"].mac in h1.journal(), h1.journal)
    assert c.holders() == {"h1"} and OTHER not in ip("addr show", ns=c.hosts["h1"].ns)
