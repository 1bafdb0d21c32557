# SPDX-License-Identifier: BSD-2-Clause
"""Real servers and the fakes of tests/scenario behind one interface, which keeps a transcript of what they say.

Both begin with the master on A, replicas on B and C, and the keys 1 to 1000 in memory and in each snapshot. No svipd runs.
"""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from cluster import SENTINEL_PORT, Cluster, program, server, server_version
from resp import Resp, RespError, encode, pairs

HOSTS = {"A": "h1", "B": "h2", "C": "h3"}
KEYS = 1000
PATIENCE = 45

# The fields of INFO, by how they are compared. The fakes' writes have other sizes, and no two runs take the same time.
EXACT = """role master_host master_port master_link_status master_sync_in_progress slave_priority replica_announced connected_slaves
    min_slaves_good_slaves repl_backlog_active repl_backlog_size loading rdb_changes_since_last_save rdb_last_bgsave_status aof_enabled
    aof_last_write_status errorstat_NOREPLICAS expired_keys rdb_last_load_keys_expired maxmemory maxmemory_policy
    unexpected_error_replies tcp_port master_failover_state""".split()
IDS = "run_id master_replid master_replid2".split()
OFFSETS = "master_repl_offset slave_repl_offset second_repl_offset".split()
AMOUNTS = """master_link_down_since_seconds master_last_io_seconds_ago uptime_in_seconds aof_current_size used_memory mem_not_counted_for_evict
    mem_clients_normal connected_clients maxclients""".split()

SENTINEL_FIELDS = """ip port flags failover-state role-reported config-epoch num-slaves num-other-sentinels quorum failover-timeout
    down-after-milliseconds parallel-syncs master-link-status master-host slave-priority""".split()
EVENTS = re.compile(r" ([-+](?:[so]down|tilt|try-failover|elected-leader|selected-slave|promoted-slave|switch-master|reset-master"
                    r"|failover-state-(?:wait|reconf)\S+|failover-(?:end|abort)\S*|slave-reconf\S+|convert-to-slave)) (?!sentinel)(.*)")


def read(connection):
    """The next reply. An error is reduced to its code, as in "-LOADING"."""
    try:
        return connection.read()
    except RespError as error:
        return "-" + str(error).split()[0]


class Servers:
    """What sequences do with either kind. The methods named see_* add to the transcript."""

    def __init__(self):
        self.transcript = []
        self._ids = {"0" * 40: 0}

    def see(self, what, value):
        self.transcript.append(re.sub(r"10\.\d+\.0\.1([1-3])", lambda m: "ABC"[int(m[1]) - 1], f"{what}: {value}"))

    def call(self, host, commands, timeout=PATIENCE):
        """Sends commands, with ";" between them, to the host's Redis or Sentinel. Returns their replies."""
        port = SENTINEL_PORT if commands.startswith(("SENTINEL", "INFO sentinel")) else 6379
        return self._call(host, port, commands.format(**{h: self.address(h) for h in HOSTS}), timeout)

    def see_call(self, host, commands, timeout=PATIENCE):
        self.see(f"{host} {commands}", self.call(host, commands, timeout))

    def info(self, host, command="INFO"):
        """Empty if the server does not answer."""
        return dict(re.findall(r"^(\w+):(.*)\r$", self.call(host, command)[0], re.M))

    def offset(self, host):
        return int(self.info(host)["master_repl_offset"])

    def see_info(self, hosts):
        for host in hosts:
            info = self.info(host)
            seen = {name: info.get(name) for name in EXACT}
            seen |= {name: self._ids.setdefault(info[name], len(self._ids)) for name in IDS}
            seen |= {name: info.get(name) and min(int(info[name]), 2) for name in OFFSETS}
            seen |= {name: info.get(name) and min(int(info[name]), 0) for name in AMOUNTS}
            seen["backlog ends at the offset"] = (int(info["repl_backlog_first_byte_offset"]) + int(info["repl_backlog_histlen"])
                                                  == int(info["master_repl_offset"]) + 1)
            seen["replicas"] = sorted(value.split(",offset")[0] for name, value in info.items() if re.fullmatch(r"slave\d", name))
            seen["keys"] = "loading" if info["loading"] == "1" else info.get("db0", "").split(",avg_ttl")[0]
            for name, value in seen.items():
                self.see(f"{host} {name}", value)

    def master(self, sentinel):
        return pairs(self.call(sentinel, "SENTINEL MASTER mymaster")[0])

    def replica(self, sentinel, host):
        listed = map(pairs, self.call(sentinel, "SENTINEL REPLICAS mymaster")[0])
        return next((r for r in listed if r["ip"] == self.address(host)), {})

    def see_instance(self, fields):
        self.see("fields", [name for name in fields if name != "link-refcount"])
        for name in SENTINEL_FIELDS:
            self.see(name, fields.get(name))

    def events(self, sentinel):
        return [(event, text.split(" #quorum")[0]) for event, text in EVENTS.findall(self._log(sentinel))]

    def see_events(self, sentinel, last):
        """Waits for an event, and notes all up to that one."""
        self.until(lambda: last in dict(self.events(sentinel)), last)
        for event, text in self.events(sentinel):
            self.see(event, text)
            if event == last:
                break

    def until(self, condition, what):
        for _ in range(PATIENCE * 20):
            if condition():
                return
            self.sleep(0.05)
        raise AssertionError(f"{type(self).__name__}: not within {PATIENCE} s: {what}")

    def until_info(self, host, **fields):
        self.until(lambda: {k: str(v) for k, v in fields.items()}.items() <= self.info(host).items(), f"{host} has {fields}")

    def until_exit(self, host):
        self.until(lambda: self.call(host, "PING") == ["-CLOSED"], f"{host} exits")


class Fakes(Servers):
    """The other end of tests/scenario/console.c."""

    def __init__(self, sentinels):
        super().__init__()
        scenarios = Path(program("svipd")).parent / "tests/scenario/scenarios"
        assert scenarios.exists(), f"no {scenarios}: make check builds it"
        self.process = subprocess.Popen([scenarios, "console", "sentinel" if sentinels else "redis"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.file = self.process.stdout

    read = Resp.read

    def close(self):
        self.process.communicate(timeout=PATIENCE)

    def _send(self, *words):
        self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        self.process.stdin.flush()

    def do(self, verb, host, number=0):
        self._send(verb, host, int(number))
        self.read()

    def _call(self, host, port, commands, timeout):
        self.do("timeout", host, timeout * 1000)
        self._send("call", host, port, commands)
        return [read(self) for _ in commands.split(";")]

    def _log(self, host):
        self._send("record", host, 0, f"sentinel.{host} event")
        return "\n".join(self.read())

    def address(self, host):
        return f"10.0.0.1{HOSTS[host][1]}"

    def sleep(self, seconds):
        self.do("run", "A", seconds * 1000)

    # The fakes' clock stands still between two steps, so no phase needs to be prolonged.

    def slow_keys(self, host: str) -> contextlib.nullcontext:
        return contextlib.nullcontext()

    def postpone_sync(self, master: str) -> contextlib.nullcontext:
        return contextlib.nullcontext()


class RealServers(Servers):
    """A Cluster that has not been started, with the preload baddisk. It has a method for each verb that a sequence uses."""

    # The fakes have the defaults of Redis 7.0. Valkey has a larger backlog, and Redis 6.2 synchronises through the disk.
    OPTIONS = {"down_after": 30000, "failover_timeout": 180000,
               "redis": "save 3600 1\nrepl-backlog-size 1mb\nrepl-diskless-sync yes\n"
                        + "loading-process-events-interval-bytes 1024\n" * (server_version() >= (7, 0))}

    def __init__(self, c, sentinels):
        super().__init__()
        self.c = c
        if not sentinels:
            c.sentinels = []
        c.start(svipd=False)
        with c.redis("h1") as r:
            r.call("MSET", *(word for key in range(1, KEYS + 1) for word in (key, os.urandom(200))))
        for host in HOSTS:
            self.until(lambda: self.call(host, "DBSIZE") == [KEYS], f"{host} has the keys")
            # SAVE is refused until Redis has collected the child of the first synchronisation.
            self.until(lambda: self.call(host, "SAVE") == ["OK"], f"{host} has saved them")

    def _call(self, host, port, commands, timeout):
        commands, replies = commands.split(";"), []
        try:
            with self.c.redis(HOSTS[host], port) as r:
                r.sock.settimeout(timeout)
                r.sock.sendall(b"".join(encode(*command.split()) for command in commands))
                for _ in commands:
                    replies.append(read(r))
        except OSError as error:
            replies += ["-TIMEOUT" if isinstance(error, TimeoutError) else "-CLOSED"] * (len(commands) - len(replies))
        return replies

    def _log(self, host):
        return self.c.hosts[HOSTS[host]].log("sentinel")

    def address(self, host):
        return self.c.address(HOSTS[host])

    def sleep(self, seconds):
        time.sleep(seconds)

    @contextlib.contextmanager
    def slow_keys(self, host: str) -> Iterator[None]:
        """Keeps a load, a save or a transfer that has been given a duration from ending before the block does."""
        mark = self.c.hosts[HOSTS[host]].dir / "slow"
        mark.touch()
        yield
        mark.unlink()

    @contextlib.contextmanager
    def postpone_sync(self, master: str) -> Iterator[None]:
        """Keeps the master from beginning a full resynchronisation before the block ends."""
        setting, delay = self._redis(HOSTS[master], "CONFIG", "GET", "repl-diskless-sync-delay")
        self._redis(HOSTS[master], "CONFIG", "SET", setting, 3600)
        yield
        self._redis(HOSTS[master], "CONFIG", "SET", setting, delay)

    def do(self, verb, host, number=0):
        getattr(self, "_" + verb)(HOSTS[host], number)

    def _redis(self, name, *words):
        with self.c.redis(name) as r:
            return r.call(*words)

    def _add_to_file(self, name, key, value):
        with open(self.c.hosts[name].dir / "redis-6379.d/redis.conf", "a") as conf:
            print(key, f'"{value}"', file=conf)

    def _set(self, name, key, value):
        self._redis(name, "CONFIG", "SET", key, value)
        self._add_to_file(name, key, value)

    def _crash(self, name, _):
        self.c.kill_redis(name)

    def _stop(self, name, _):
        self.c.signal(name, signal.SIGTERM, "redis-6379")

    def _start(self, name, loading_ms):
        if stopped := self.c.hosts[name].procs.get("redis-6379"):
            stopped.wait(PATIENCE)
        self._add_to_file(name, "key-load-delay", loading_ms * 1000 // KEYS)
        self.c.start_redis(name)

    def _freeze(self, name, frozen):
        self.c.signal(name, signal.SIGSTOP if frozen else signal.SIGCONT, "redis-6379")

    def _use_aof(self, name, _):
        self._set(name, "appendonly", "yes")
        self.until(lambda: "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0" in self._redis(name, "INFO"), "the AOF is written")

    def _persist_nothing(self, name, _):
        self._set(name, "save", "")
        (self.c.hosts[name].dir / "redis-6379.d/dump.rdb").unlink()

    def _wipe(self, name: str, _: object) -> None:
        self.c.wipe_redis(name)

    def _edit_password(self, name, _):
        self._add_to_file(name, "masterauth", "")

    def _reject_writes(self, name, _):
        self._add_to_file(name, "rename-command SET", "")
        self._redis(name, "SAVE")
        self.c.kill_redis(name)
        self.c.start_redis(name)

    def _lock_out(self, name, locked):
        self._set(name, "masterauth", "outdated" if locked else "")
        if locked:
            self._redis(name, "CLIENT", "KILL", "TYPE", "master")

    def _overflow(self, name, _):
        for _ in range(3):  # Redis trims its backlog by whole blocks
            self._redis(name, "PUBLISH", "large", bytes(1 << 20))
        self._redis(name, "SET", "large", "x")

    def _sync_ms(self, _, ms):
        self._set("h1", "repl-diskless-sync-delay", ms // 1000)

    def _transfer_ms(self, _, ms):
        self._redis("h1", "CONFIG", "SET", "rdb-key-save-delay", ms * 1000 // KEYS)

    def _rewrite_ms(self, name, ms):
        if server("server") == "valkey-server":  # 9.1 needs no rewrite if it has stored the master's snapshot
            self._set(name, "repl-diskless-load", "swapdb")
        self._redis(name, "CONFIG", "SET", "rdb-key-save-delay", ms * 1000 // KEYS)

    def _final_save_ms(self, name, ms):
        self._redis(name, "CONFIG", "SET", "rdb-key-save-delay", ms * 1000 // KEYS)

    def _load_ms(self, name, ms):
        self._set(name, "key-load-delay", ms * 1000 // KEYS)

    def _diskless(self, name, _):
        """Redis 7.0 loads from the socket only into an empty database, so this empties it, as later versions do when the load begins."""
        self._set(name, "repl-diskless-load", "on-empty-db")
        self._set(name, "replica-read-only", "no")
        self._redis(name, "FLUSHALL")

    def _stall_disk(self, name, ms):
        """The time counts from the next fsync(), however late the sequence causes that."""
        (self.c.hosts[name].dir / "stalled").write_text(str(ms))

    def _fill_disk(self, name, full):
        mark = self.c.hosts[name].dir / "full"
        if full:
            mark.touch()
        else:
            mark.unlink()

    def _fail_rewrites(self, name, fail):
        """A rewrite's child calls fsync(), while its parent calls only fdatasync()."""
        self._fill_disk(name, fail)

    def _power_off(self, name, _):
        self.c.power_off(name)


class StalledServers(RealServers):
    """Real servers that keep running while the test stands still. It does so once, after the given step."""

    def __init__(self, c: Cluster, sentinels: bool, step: str, seconds: int) -> None:
        self.step, self.seconds, self.has_stalled = step, seconds, False
        super().__init__(c, sentinels)

    def _stall_after(self, step: str) -> None:
        if step == self.step and not self.has_stalled:
            self.has_stalled = True
            time.sleep(self.seconds)

    def do(self, verb: str, host: str, number: int = 0) -> None:
        super().do(verb, host, number)
        self._stall_after(f"{verb} {host} {int(number)}")

    def until(self, condition: Callable[[], object], what: str) -> None:
        super().until(condition, what)
        self._stall_after(what)
