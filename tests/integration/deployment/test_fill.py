# SPDX-License-Identifier: BSD-2-Clause
"""The commands of "Fill a new cluster" in doc/MIGRATE.md, as printed, on Redis and on Valkey."""

import re
import shlex
import time
from pathlib import Path

import pytest
from automatic import call
from cluster import SENTINEL_PORT, Cluster
from netns import eventually
from procedures import (SAFE, DefaultUserHost, begin, blocks_of, on_hosts, read_section, served,
                        whole_again)
from servers import REDIS_PASSWORD, write

SENTINEL_WOULD_ACT = 45  # seconds: down-after-milliseconds, three periods of INFO, and an election
OLD_SENTINEL_WOULD_ACT = 25  # seconds: it demotes a replica that has called itself a master for 8 s, and asks every 10 s
OLD_SENTINEL_PASSWORD = "a-password-for-the-old-sentinel"
SECTION = read_section("Fill a new cluster")


@pytest.mark.ci
def test_every_command_that_fills_a_cluster_is_typed_here():
    source = Path(__file__).read_text()
    commands = re.findall(r"`((?:svipctl|systemctl|sentinel_cli|\$R-cli) [^`]+)`", SECTION)
    assert commands and [command for command in commands if f'"{command}"' not in source] == []
    followed = {int(block) for block in re.findall(r'(?:follows|repeats)\("Fill a new cluster", (\d)', source)}
    assert followed == set(range(len(blocks_of("Fill a new cluster"))))


class OldHost(DefaultUserHost):
    """A master without svipd. It has a Sentinel of its own, which knows it by the same name as the new cluster's master."""

    has_sentinel = True

    def __init__(self, c, product, password):
        self.passwords = {"password": password, "sentinel_password": OLD_SENTINEL_PASSWORD}
        super().__init__(c, "old", {}, product=product)

    def _install_redis(self, owner, redis="", sentinel=""):
        r, password = self.product, self.passwords["password"]
        common = f"bind *\nprotected-mode no\ndir /var/lib/{r}\n"
        sentinel = f"requirepass {OLD_SENTINEL_PASSWORD}\nsentinel monitor mymaster {self.c.address('old')} 6379 1\n"
        if password:
            redis, sentinel = f"requirepass {password}\n", f"{sentinel}sentinel auth-pass mymaster {password}\n"
        for path, text in (f"etc/{r}/{r}.conf", common + redis), (f"etc/{r}/sentinel.conf", common + sentinel), (f"var/lib/{r}/.keep", ""):
            write(self.root / path, text, *owner)

    def _install_svipd(self, settings):
        """It has none, only the copy of /usr/share/svipd that the procedure asks for."""
        self._install_scripts()

    def use_old_client(self):
        """Before 6.2, redis-cli has no option -e."""
        self.stands_in(f"{self.product}-cli", f"""
            case " $* " in *" -e "*) echo "Unrecognized option: '-e'"; exit 1 ;; esac
            exec /usr/bin/{self.product}-cli "$@"
            """)

    def type(self, command, *arguments, **options):
        return super().type(command, *arguments, **self.passwords, **options)

    def ask_sentinel(self, *words):
        with Cluster.redis(self.c, "old", SENTINEL_PORT) as sentinel:
            sentinel.call("AUTH", OLD_SENTINEL_PASSWORD)
            return sentinel.call("SENTINEL", *words, "mymaster")

    def serve(self, key):
        """Writes a key like a client that asks Sentinel whenever it connects."""
        if self.has_sentinel:
            assert self.ask_sentinel("GET-MASTER-ADDR-BY-NAME")[0] == self.c.address("old")
        with Cluster.redis(self.c, "old") as redis:
            if self.passwords["password"]:
                redis.call("AUTH", self.passwords["password"])
            return redis.call("SET", key, "1")


@on_hosts
@pytest.mark.parametrize("password, has_sentinel", [
    pytest.param(REDIS_PASSWORD, True, id="same password"),
    pytest.param("an0ther$one!", True, id="another password"),
    pytest.param("", True, id="no password"),
    pytest.param(REDIS_PASSWORD, False, id="no Sentinel")])
def test_a_new_cluster_gets_and_keeps_every_write_of_a_running_server(
        make_cluster, product, password, has_sentinel):
    """Only with the same password can the old Sentinel log in to the new master, and demote it."""
    c, *hosts = begin(make_cluster, product, redis=SAFE, extra=["old"], kind=DefaultUserHost)
    h1, old = hosts[0], c.add(OldHost(c, product, password))
    eventually(lambda: old.serve("old"), "the old server runs", patience=60, every=0.5)
    old.use_old_client()
    if not has_sentinel:
        old.sh("systemctl stop $R-sentinel")
        old.has_sentinel = False
    call(c, "h1", "SET", "only-here", "1")
    eventually(lambda: call(c, "h2", "EXISTS", "only-here"), "the replica has the key")

    if "(OPERATE.md#take-a-backup)" in SECTION.split("\n2. ")[0]:
        hosts[1].follows("Take a backup")
    for host in hosts:
        host.type("systemctl stop $R-sentinel")
    # The old server rejects this user, as a Redis before 6.0 rejects the `default` that `svipctl password` leaves.
    call(c, "h1", "CONFIG", "SET", "masteruser", "unknown")
    h1.repeats("Fill a new cluster", 0, says="^OK OK OK",
               own={"10.0.0.9": c.address("old"), "read -rsp": f"read <<<{shlex.quote(password)} -rsp"})
    keys = [f"meanwhile{second}" for second in range(SENTINEL_WOULD_ACT)]
    for key in keys:
        old.serve(key)
        time.sleep(1)
    for host in hosts:
        host.reports('next: if the master is copying another server, first finish "Fill a new cluster"')
    h1.type("$R-cli ROLE", " connected ")
    assert not call(c, "h1", "EXISTS", "only-here")
    hosts[1].sh("grep -q only-here backup-*.rdb")
    same_offset = rf"ip={c.address('h1')},\S*offset=(\d+),.* master_repl_offset:\1 "
    eventually(lambda: re.search(same_offset, old.type("$R-cli INFO replication")), "the copy is complete", every=0.5)

    if has_sentinel:
        assert old.ask_sentinel("REPLICAS"), "the old Sentinel has discovered the new master"
        old.follows("Fill a new cluster", 1, says="^OK")
    h1.repeats("Fill a new cluster", 2, says="^OK OK OK exit")
    for host in hosts:
        host.type("systemctl start $R-sentinel")
    h1.type("svipctl wait-ready")
    assert call(c, "h1", "CONFIG", "GET", "masterauth")[1] == REDIS_PASSWORD

    if has_sentinel:
        old.sh("systemctl restart $R-sentinel")  # as at a reboot
    for second in range(OLD_SENTINEL_WOULD_ACT if has_sentinel else 1):
        assert call(c, "h1", "ROLE")[0] == "master", "the old Sentinel has demoted the new master"
        keys.append(f"afterwards{second}")
        call(c, "h1", "SET", keys[-1], "1")
        time.sleep(1)
    assert served(c, *keys) == "h1"
    whole_again(c, hosts, keys)
