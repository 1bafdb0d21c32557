# SPDX-License-Identifier: BSD-2-Clause
"""People save the holder's ruleset with svipd's tables in it. nft loads all of a file or nothing."""

import re
import signal

import netns
import pytest
from cluster import Instance, program
from netns import eventually


def ms(text):
    return sum(int(n) * {"ms": 1, "s": 1000}[unit] for n, unit in re.findall(r"(\d+)(ms|s)", text))


@pytest.mark.parametrize("family, vips", [(4, ("10.77.0.50", "10.77.0.51")), (6, ("fd77::50",))], ids=["IPv4", "IPv6"])
def test_a_ruleset_saved_right_after_a_renewal_loads(make_cluster, family, vips):
    """That is when an element's `expires` is greatest. A longer lease makes renewals outlast the first timeout for certain."""
    c = make_cluster(hosts=1, family=family, instances=[Instance(vips=vips)])
    ns = c.hosts["h1"].ns

    def saves_load():
        eventually(lambda: c.instance("h1")["holding"], c.describe)
        for _ in range(10):
            renewed = c.observer.renewals(vips[0])
            eventually(lambda: c.observer.renewals(vips[0]) > renewed, "a renewal", every=0.002)
            saved = netns.run(ns, "nft", "list", "ruleset")
            times = re.findall(r"timeout (\w+) expires (\w+)", saved)
            assert times and all(ms(expires) <= ms(timeout) for timeout, expires in times), times
            netns.run(ns, "nft", "-c", "-f", "-", text="flush ruleset\n" + saved)

    saves_load()
    (c.dir / "new.conf").write_text(c.config(lease='"2s"'))
    assert c.svipctl("h1", "config", "apply", str(c.dir / "new.conf"), timeout=60).returncode == 0
    eventually(lambda: c.status("h1")["change"] is None, c.describe)
    saves_load()
    c.end("h1", "svipd", signal.SIGUSR2)
    c.start_svipd("h1")
    saves_load()
    assert c.observer.moves(vips[0]) == ["h1"]


def test_health_warns_about_a_saved_ruleset(make_cluster):
    """Older kernels refuse it at boot, when the interface doesn't exist yet."""
    c = make_cluster()
    file = c.dir / "nftables.conf"

    def health(*options):
        return netns.run(None, "unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/nftables.conf && "$@"; echo "status $?"',
                         str(file), program("svipctl"), "-s", c.hosts["h1"].socket, *options, "health")

    file.write_text("table ip mine {\n}\n")
    eventually(lambda: health().endswith("status 0\n"), health)
    file.write_text(netns.run(c.hosts["h1"].ns, "nft", "list", "ruleset"))
    said = health()
    assert said.startswith("SVIPD WARNING: /etc/nftables.conf") and said.endswith("status 1\n"), said
    assert '"saved-ruleset"' in health("-j")
    # On RHEL, /etc/sysconfig/nftables.conf only includes the files in /etc/nftables.
    (c.dir / "etc/nftables").mkdir(parents=True)
    file.rename(c.dir / "etc/nftables/main.nft")
    said = netns.run(None, "unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc && "$@"', str(c.dir / "etc"),
                     program("svipctl"), "-s", c.hosts["h1"].socket, "check", check=False)
    assert "/etc/nftables/main.nft contains" in said, said
