# SPDX-License-Identifier: BSD-2-Clause
"""Measures `svipctl backup` and `svipctl restore` with 1 GB, against the same steps in a shell."""

import os
import shlex

import pytest
from automatic import call
from netns import now
from procedures import PREAMBLE, DefaultUserHost, begin
from servers import REDIS_PASSWORD, needs_systemd

pytestmark = [pytest.mark.soak, pytest.mark.alone, pytest.mark.root, needs_systemd]

KEYS, VALUE_BYTES, BATCH, ROUNDS = 1 << 20, 1024, 1024, 3
BACKUPS = {
    "svipctl": "svipctl backup backup.rdb",
    "shell": "$R-cli --rdb backup.part; $R-check-rdb backup.part; mv backup.part backup.rdb",
}
RESTORES = {
    "svipctl": "svipctl restore --yes backup.rdb",
    "shell": """$R-check-rdb backup.rdb; find_files; install -o $R -m 0660 ~/backup.rdb restore.part
        svipctl auto-failover pause; old=$(mktemp -d before-restore-XXXX)
        systemctl stop $unit; move_files $old $rdb $aof; mv restore.part $dbfilename; systemctl start $unit
        svipctl wait-ready 300; svipctl auto-failover resume; find_files""",
}


def measure_seconds(host, commands):
    script = f"{{ {PREAMBLE}\n}} <<<$'{REDIS_PASSWORD}\\n'; set -e; {commands}"
    host.sh("svipctl wait-ready 300; sync", timeout=400)
    began = now()
    host.sh(f"bash -c {shlex.quote(script)}", timeout=900)
    return now() - began


def test_the_speed_with_one_gigabyte(make_cluster, record):
    c, h1, h2, h3 = begin(make_cluster, "redis", "", kind=DefaultUserHost)
    for host in h1, h2, h3:  # On a busy machine, the last snapshot can take longer than the default.
        host.type("sentinel_cli", own={"sentinel_cli": "sentinel_cli -e SENTINEL SET mymaster down-after-milliseconds 120000"})
    with c.redis("h1") as r:
        r.sock.settimeout(120)
        for first in range(0, KEYS, BATCH):
            r.call("MSET", *(word for n in range(first, first + BATCH) for word in (f"key{n}", os.urandom(VALUE_BYTES))))
            r.call("WAIT", 2, 1000)
    for _ in range(ROUNDS):
        for way, commands in BACKUPS.items():
            h1.sh("rm -f backup.rdb")
            record(f"backup by {way}, s", measure_seconds(h1, commands))
        for way, commands in RESTORES.items():
            record(f"restore by {way}, s", measure_seconds(h1, commands))
            assert [call(c, name, "DBSIZE") for name in c.nodes] == [KEYS + 1] * 3
            h1.sh("rm -r /var/lib/$R/before-restore-*")
