# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl restore` under units as roles and tutorials write them."""

import pytest
from automatic import call
from restores import QUICK, assert_restored, change_unit, follow, refusal, restore, with_backup
from servers import REDIS_PASSWORD, needs_systemd

pytestmark = [pytest.mark.soak, pytest.mark.root, needs_systemd]

CLI = f"/usr/bin/redis-cli -a {REDIS_PASSWORD}"
START = "ExecStart=\nExecStart=/usr/bin/redis-server /etc/redis/redis.conf --supervised systemd --daemonize no"
HASTY = ["ExecStop=/bin/kill -s QUIT $MAINPID", "ExecStop=kill -9 $MAINPID", "ExecStop=/bin/kill --signal=SIGKILL $MAINPID",
         "ExecStop=/bin/sh -c 'kill -QUIT $(cat /run/redis.pid)'", "ExecStop=-/usr/bin/pkill -e -KILL redis-server",
         f"ExecStop={CLI} SHUTDOWN NOSAVE", "KillMode=none", "ExecStop=/bin/kill $MAINPID\nKillSignal=SIGKILL", "KillSignal=SIGQUIT"]
PATIENT = ["ExecStop=/bin/kill -s TERM $MAINPID", "ExecStop=/bin/kill -15 $MAINPID", "KillSignal=SIGINT", "TimeoutStopSec=1h",
           f"ExecStop={CLI} shutdown\nExecStop=-/bin/kill -9 $MAINPID\nKillMode=none", "ExecStop=/etc/init.d/redis-server stop",
           "ExecStop=/usr/bin/pkill -F /run/redis.pid", "TimeoutStopSec=1min 500ms"]


def test_a_unit_that_would_not_let_redis_save_is_refused_until_the_advice_is_followed(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    for lines in PATIENT:
        change_unit(h1, lines)
        restore(h1, "--dry-run", "backup.rdb", status=3)
    change_unit(h1, "[Unit]\nRefuseManualStop=yes")
    assert "RefuseManualStop" in refusal(h1, "--dry-run", "backup.rdb")
    for lines in HASTY:
        change_unit(h1, lines)
        assert "would lose the present data" in refusal(h1, "--dry-run", "backup.rdb"), lines
    change_unit(h1, "\n".join(HASTY))
    follow(h1, refusal(h1, "backup.rdb"), "mkdir")
    h1.sh(f"grep -rq newer49 {restore(h1, 'backup.rdb')['old_files']}")
    assert_restored(c)


def test_a_unit_that_sends_shutdown_saves_the_data_of_a_redis_without_save_points(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster, QUICK + 'save ""\n')
    change_unit(h1, f"ExecStop={CLI} shutdown")
    h1.sh(f"grep -rq newer49 {restore(h1, 'backup.rdb')['old_files']}")
    assert_restored(c)


def test_the_command_line_of_the_unit_counts(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    change_unit(h1, f"{START} --slaveof {c.address('h2')} 6379")
    assert f"would start as a replica of {c.address('h2')}" in refusal(h1, "backup.rdb")
    change_unit(h1, f'Environment="SAVE=900 1"\n{START} --save $SAVE')
    restore(h1, "backup.rdb")
    assert call(c, "h1", "CONFIG", "GET", "save")[1] == "900 1" and h1.path("/var/lib/redis/dump.rdb").exists()
