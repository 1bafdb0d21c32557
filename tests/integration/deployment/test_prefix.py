# SPDX-License-Identifier: BSD-2-Clause
"""An installation in /opt/svipd on booted hosts, as doc/DEPLOY.md and the README print it."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from check_notes import cure, notes
from cluster import program
from migrations import check_reboot_and_failover, wait_ready
from readme_steps import at_a_terminal, copy_and_start, set_up_first_host
from servers import debians, needs_systemd, recipes

pytestmark = [pytest.mark.soak, needs_systemd]


def stage_installation(directory):
    """Returns the /opt/svipd that make installs. The programs do not depend on the prefix, so
    they are copied from the build under test, and nothing is compiled."""
    makefile = Path(program("svipd")).with_name("Makefile").read_text()
    source = re.search("^abs_top_srcdir = (.*)", makefile, re.M)[1]
    (directory / "source").symlink_to(source)  # configure refuses a path with white space
    for name in "svipd", "svipctl":
        shutil.copy(program(name), directory)
    subprocess.run(["source/configure", "-q", "--prefix=/opt/svipd",
                    "--disable-dependency-tracking"], cwd=directory, check=True)
    subprocess.run(["make", "-s", "-o", "Makefile", "-o", "svipd", "-o", "svipctl", "install-exec",
                    "install-data", f"DESTDIR={directory}/stage"], cwd=directory, check=True)
    return directory / "stage/opt/svipd"


def test_an_installation_with_another_prefix_boots_and_hands_over_at_a_shutdown(
        make_cluster, tmp_path):
    c, hosts = debians(make_cluster)
    h1, files = hosts["h1"], stage_installation(tmp_path)
    block, = recipes("DEPLOY.md", "Other distributions, other prefixes")
    for host in hosts.values():
        shutil.copytree(files, host.path("/opt/svipd"), symlinks=True)
        at_a_terminal(host, block)
    set_up_first_host(hosts)
    copy_and_start(c, hosts)
    wait_ready(hosts)
    writer = c.writer(rate=50, timeout=0.3)
    for host in hosts.values():
        found = notes(host)
        assert not {"stop-order", "unit-disabled"} & {row["name"] for row in found}
        cure(host, found)
        ordered = host.sh("systemctl show -P After svipd-stop").split()
        assert "redis-sentinel.service" in ordered, "only a drop-in orders this unit"

    check_reboot_and_failover(c, hosts, writer)
    before, _ = h1.journal().split("Stopping redis-", 1)
    assert "handover: done" in before and "Stopped svipd.service" in before
