# SPDX-License-Identifier: BSD-2-Clause
"""Runs `svipctl restore` on hosts with systemd, and looks at what it has left."""

import json
import subprocess
import time

from procedures import DefaultUserHost, begin, fill, served
from runbook import Redis62Host
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, write

QUICK = "repl-diskless-sync-delay 0\n"


class Redis8Host(Redis62Host):
    build = "redis-8.8"


class ValkeyHost(Redis62Host):
    build = "valkey-9.1"


def begin_restore(host, *args):
    return subprocess.Popen(host.shell(f"echo $$ >pid; exec svipctl restore {' '.join(args)}"), text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def finish(process, status):
    said = process.stdout.read()
    process.communicate(timeout=200)
    print(said)
    assert process.returncode == status, said
    return " ".join(said.split())


def await_line(process, words):
    assert any(words in line for line in process.stdout)


def restore(host, *args, status=0):
    """Returns the result in JSON."""
    return json.loads(finish(begin_restore(host, "-j", "--yes", *args), status))


def list_files(host):
    return host.sh("find /var/lib/redis -printf '%p %i\\n' | sort")


def refusal(host, *args, after_timed_save=False):
    """Returns the message of a failure that must have changed nothing. The save that the command times renews the snapshot."""
    def look():
        files = [line for line in list_files(host).splitlines() if not (after_timed_save and "/redis/dump.rdb " in line)]
        return files, host.sh("systemctl show -p MainPID 'redis-server*'")
    before = look()
    result = restore(host, *args, status=1)
    assert look() == before and not result["paused"] and result["state"] == "No data was changed."
    return result["message"]


def keys(c, names=None, port=6379):
    found = []
    for name in names or c.nodes:
        with c.redis(name, port) as r:
            found.append(sorted(key for key in r.call("KEYS", "*") if key != "probe"))
    return found


def auto_failover(c):
    return c.status("h1")["auto_failover"]


def with_backup(make_cluster, redis=QUICK, kind=DefaultUserHost, **settings):
    """h1 has a backup with the key "old". The cluster also has newer keys."""
    c, *hosts = begin(make_cluster, "redis", redis, kind=kind, **settings)
    hosts[0].sh("svipctl backup backup.rdb")
    fill(c, "h1", "newer")
    return c, *hosts


def assert_restored(c, names=None):
    assert keys(c, names) == [["old"]] * len(names or c.nodes)
    time.sleep(4)  # auto-failover would have acted
    assert (served(c), keys(c, names), auto_failover(c)) == ("h1", [["old"]] * len(names or c.nodes), "on")


def change_unit(host, lines, name="own"):
    """Adds a drop-in to Redis' unit. Debian's unit lets it run no other programs."""
    write(host.path(f"/etc/systemd/system/redis-server.service.d/{name}.conf"), f"[Service]\nExecPaths=/usr\n{lines}\n")
    host.sh("systemctl daemon-reload")


def follow(host, advice, first, last="; then run this"):
    """Runs the command that begins with the text `first`, and ends before `last`. It may ask for Sentinel's password."""
    command = advice[advice.index(first):].split(last)[0]
    host.sh(f"export REDISCLI_AUTH={SENTINEL_PASSWORD if 'SENTINEL' in command else REDIS_PASSWORD}\n{command.replace(' --askpass', '')}")
