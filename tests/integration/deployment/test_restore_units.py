# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl restore` under units as roles and tutorials write them."""

import pytest
from automatic import call
from restores import QUICK, assert_restored, await_line, begin_restore, change_unit, finish, follow, refusal, restore, with_backup
from servers import REDIS_PASSWORD, needs_systemd, write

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


def test_units_that_depend_on_redis_run_afterwards_and_do_not_start_it_early(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    sleep, redis = "[Service]\nExecStart=/bin/sleep infinity\n", "redis-server.service\nAfter=redis-server.service\n"
    units = {"exporter": f"Requires={redis}{sleep}", "bound": f"BindsTo={redis}{sleep}",
             "second": f"Requires=bound.service\n{sleep}", "unused": f"Requires={redis}{sleep}",
             "worker": f"Requires=redis-server.service\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nExecStart={CLI} BLPOP jobs 0\n"}
    for name, lines in units.items():
        write(h1.path(f"/etc/systemd/system/{name}.service"), f"[Unit]\n{lines}")
    change_unit(h1, "ExecStopPost=/bin/sleep 1")  # The worker restarts meanwhile.
    h1.sh("systemctl start exporter bound second worker")
    exporter = h1.sh("systemctl show -P MainPID exporter")
    assert "run again: bound.service" in finish(begin_restore(h1, "--yes", "backup.rdb"), 0)
    assert h1.sh("systemctl is-active bound second worker unused || :").split() == ["active"] * 3 + ["inactive"]
    assert h1.sh("systemctl show -P MainPID exporter") == exporter and "svipctl-restore" not in h1.sh("systemctl cat redis-server")
    assert_restored(c)

    write(h1.path("/etc/systemd/system/bound.service.d/broken.conf"), "[Service]\nExecStartPre=/bin/false\n")
    h1.sh("systemctl daemon-reload")
    result = restore(h1, "backup.rdb", status=1)
    assert "bound.service" in result["stopped_units"] and "bound.service" in result["state"]
    assert result["restored"] and not result["paused"]


def test_a_unit_that_has_stopped_with_redis_is_named_if_redis_stays_stopped(make_cluster):
    c, h1, h2, h3 = with_backup(make_cluster)
    write(h1.path("/etc/systemd/system/bound.service"), "[Unit]\nBindsTo=redis-server.service\n[Service]\nExecStart=/bin/sleep infinity\n")
    write(h1.path("/etc/stop-redis"), "#!/bin/sh\nkill -KILL $MAINPID\n", mode=0o755)
    change_unit(h1, "ExecStop=/bin/sh /etc/stop-redis")
    h1.sh("systemctl start bound; svipctl auto-failover pause")
    process = begin_restore(h1, "--yes", "backup.rdb")
    await_line(process, "a replica must take over")
    h1.sh("kill -TERM $(cat pid)")
    said = finish(process, 1)
    assert "redis-server.service is stopped" in said and "do not run now: bound.service" in said
