# SPDX-License-Identifier: BSD-2-Clause
"""The warnings of files from which a running Sentinel or svipd could not start again."""

import json
import subprocess

import pytest
from cluster import SENTINEL_PORT, server


def warnings(c, host, name):
    rows = json.loads(c.svipctl(host, "-j", "check", timeout=30).stdout)["checks"]
    return [row for row in rows if row["name"] == name and (row["verdict"] != "ok" or row.get("note"))]


def is_rejected_by_sentinel(c, host, tmp_path):
    """Starts a second Sentinel from a copy of the file. If it accepts that, it exits because the port is in use."""
    copy = tmp_path / "sentinel.conf"
    copy.write_bytes((c.hosts[host].dir / "sentinel.d/sentinel.conf").read_bytes())
    argv = ["ip", "netns", "exec", c.hosts[host].ns, server("sentinel"), copy]
    ended = subprocess.run(argv, capture_output=True, text=True, timeout=30)
    rejected = "FATAL CONFIG FILE ERROR" in ended.stderr
    assert rejected or "already in use" in ended.stdout, ended
    return rejected


@pytest.mark.ci
def test_check_warns_of_a_password_exactly_if_sentinel_cannot_read_it_back(cluster, tmp_path):
    with cluster.redis("h3", SENTINEL_PORT) as sentinel:
        for password in "hunter two", "hunter's", "hunter$&/#\\!":
            sentinel.call("SENTINEL", "SET", "mymaster", "auth-pass", password)
            found = warnings(cluster, "h3", "sentinel-file")
            assert len(found) == is_rejected_by_sentinel(cluster, "h3", tmp_path), password
            if "'" in password:  # no server saves that correctly
                assert f"{cluster.hosts['h3'].dir}/sentinel.d/sentinel.conf, line " in found[0]["detail"]
                assert "auth-pass" in found[0]["detail"] and "hunter" not in json.dumps(found)
                assert warnings(cluster, "h2", "sentinel-file") == []


@pytest.mark.ci
@pytest.mark.root
def test_check_reads_svipd_conf_as_the_next_start_would(cluster):
    c, good, key = cluster, cluster.config(), cluster.dir / "key"
    for text, words in (("", "is missing"), ('max-data-los = "10s"\n' + good, "svipd.conf:1: "),
                        (c.config(key_file='"/nowhere"'), '"/nowhere" does not exist'),
                        (c.config(nodes='{ "10.77.0.12", "10.77.0.13" }'), "no address of this host")):
        path = c.write_config("h1", text)
        row, = warnings(c, "h1", "config-file")
        assert row["verdict"] == "degraded" and str(path) in row["detail"] and words in row["detail"], row
    c.write_config("h1", good + "# reviewed\n")
    assert warnings(c, "h1", "config-file") == []

    # A svipd that is started as root can read what its own user cannot.
    key.chmod(0)
    assert warnings(c, "h1", "config-file") == []
    path = c.write_config("h1", "nonsense = 1\n" + good)
    assert len(warnings(c, "h1", "config-file")) == 1
    path.chmod(0)
    assert warnings(c, "h1", "config-file") == []
