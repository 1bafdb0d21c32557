# SPDX-License-Identifier: BSD-2-Clause
"""The image of etc/Containerfile, run as doc/NETWORKS.md says, on Debian hosts whose Redis and Sentinel have passwords."""

import shutil

import pytest
from cluster import REPO
from netns import eventually
from servers import built, debians, needs_systemd, recipes

pytestmark = [pytest.mark.soak, pytest.mark.heavy, pytest.mark.auto_failover_off, needs_systemd]

# The hosts are containers themselves: they have no cgroup controllers, and cannot raise limits.
NESTED = """[containers]
cgroups = "disabled"
pids_limit = 0
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
keyring = false
"""


def nested(c, name):
    """Podman's storage is an overlay, which cannot be on another."""
    (c.dir / f"storage-{name}").mkdir()
    return (f"--bind={c.dir}/storage-{name}:/var/lib/containers", f"--bind-ro={built('soak/image.tar').resolve()}:/root/image.tar")


def test_it_serves_with_passwords_hands_over_and_survives_a_reboot(make_cluster):
    _, start = recipes("NETWORKS.md", "Containers")  # ./bootstrap soak-deps has built the image
    start, wait = start.strip().rsplit("\n", 1)
    c, hosts = debians(make_cluster, nested)
    for host in hosts.values():
        host.path("/etc/containers/containers.conf").write_text(NESTED)
        host.sh("podman load -i image.tar; mkdir etc", timeout=300)
        shutil.copy(REPO / "etc/compose.yaml", host.path("/root/etc"))
        host.configure_svipd()
        host.sh(start)
    hosts["h1"].sh(start)  # An operator pastes the block again if a step has failed.
    assert hosts["h1"].sh("grep -c ^state-directory /etc/svipd/svipd.conf").strip() == "1"
    hosts["h1"].sh(wait)
    c.wait_holder("h1")
    writer = c.writer()

    def started():
        return hosts["h1"].sh("podman ps --format '{{.StartedAt}}'")
    before = started()
    hosts["h1"].sh("podman kill -s USR2 svipd")
    eventually(lambda: started() not in ("", before), "the container is started again", every=0.3, patience=30)
    hosts["h1"].sh(wait)

    hosts["h1"].sh("podman exec svipd svipctl handover --all")
    new = c.wait_settled(but=["h1"])
    hosts["h1"].reboot()
    eventually(started, lambda: hosts["h1"].journal("-u", "podman-restart"), every=0.5, patience=60)
    hosts["h1"].sh(wait)

    hosts[new].sh(wait)
    hosts[new].sh("podman stop svipd")
    writer.wait_writing()
    with c.redis(c.wait_settled(but=[new])) as r:
        assert writer.lost(r) == 0
