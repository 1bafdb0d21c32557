# SPDX-License-Identifier: BSD-2-Clause
"""The blocks of the manual that copy, move or replace Redis' files: with other places and names
than Debian's, on disks that are nearly full, and with TLS."""

import base64
import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from automatic import call, info
from certificates import Authority
from netns import eventually
from procedures import (PAGES, SAFE, DefaultUserHost, begin, fill, needs_hosts, on_hosts,
                        served)
from runbook import (WITHOUT_SAVE, Entry, Redis62Host, export_copy, keep_copy, read_kept_keys,
                     restore, wait_for_files)
from servers import Protected, write

KEEP = Entry("Keep a copy of the data")
WHERE = Entry("Where Redis has its files")
SYNCED = "appendonly yes\nappendfsync always\n"
NAMES = 'dbfilename data.rdb\nappendfilename "writes.aof"\nAppendDirName writes\n'
OWN_UNIT = {"variables": "UNIT=store"}
MB = 1 << 20
# Root's aliases on RHEL. Each question gets no answer, which counts as "no".
ALIASES = "alias cp='</dev/null cp -i' mv='</dev/null mv -i' rm='</dev/null rm -i'"


def start_alone(make_cluster, product, redis=SYNCED, kind=DefaultUserHost):
    """One host, whose Redis has the key "old". Only that Redis runs."""
    c = make_cluster(kind=Protected, start=False, hosts=1)
    host = c.add(kind(c, "h1", {}, redis, product))
    eventually(lambda: call(c, "h1", "SET", "old", "1"), "Redis runs", patience=60, every=0.5)
    host.sh("systemctl stop svipd $R-sentinel")
    return c, host


def list_files(host, *directories):
    return host.sh(f"find {' '.join(directories)} -type d -print -o ! -name .bash_history "
                   "-printf '%p %s %i\\n' | sort")


class MovedHost(DefaultUserHost):
    """The unit "store" runs Redis, with other names for all its files, in a directory behind a
    symbolic link. Debian's unit, redis.conf and directory are left over, with old files."""

    def _install_redis(self, owner, redis="", sentinel=""):
        super()._install_redis(owner, redis, sentinel)
        r = self.product
        conf = (self.root / f"etc/{r}/{r}.conf").read_text()
        write(self.root / f"etc/{r}/store.conf", f"{conf}dir /srv/link\n{NAMES}", *owner)
        write(self.root / "srv/data/writes/neighbour.aof.manifest", "of another Redis", *owner)
        os.chown(self.root / "srv/data", *owner)
        (self.root / "srv/link").symlink_to("data")
        for file in "dump.rdb", "appendonlydir/appendonly.aof.1.incr.aof":
            write(self.root / f"var/lib/{r}/{file}", "stale", *owner)
        write(self.root / "etc/systemd/system/store.service",
              f"[Service]\nType=notify\nUser={r}\n"
              f"ExecStart=/usr/bin/{r}-server /etc/{r}/store.conf --supervised systemd\n")

    def _power_on(self, *arguments):
        target = self.root / "etc/systemd/system/test.target"
        target.write_text(target.read_text().replace(f"{self.product}-server", "store"))
        super()._power_on(*arguments)


@on_hosts
def test_a_copy_has_the_data_wherever_the_settings_put_it(make_cluster, product):
    c, host = start_alone(make_cluster, product)
    host.sh("systemctl stop $R-server; cp /etc/$R/$R.conf plain.conf;"
            "mkdir -p /etc/systemd/system/$R-server.service.d /etc/$R/conf.d")
    drop_in = "/etc/systemd/system/$R-server.service.d/place.conf"
    places = {
        "conf": f"printf '%s' 'dir \"/srv/conf\"\n{NAMES}' >>/etc/$R/$R.conf",
        "include": f"printf '%s' '{NAMES}dir /srv/include' >/etc/$R/conf.d/place.conf;"
                   "echo \"include /etc/$R/conf.d/*.conf\" >>/etc/$R/$R.conf",
        "option": "printf 'ExecStart=\\nExecStart=%s\\n' \"/usr/bin/$R-server /etc/$R/$R.conf "
                  f"--dir /srv/option --dbfilename 6379.rdb --supervised systemd\" >>{drop_in}",
        "with space": "printf '%s\\n' 'dir \"/srv/with space\"' 'dbfilename \"a b.rdb\"' "
                      "'appenddirname \"c d\"' >>/etc/$R/$R.conf",
        "link": "rm -r /var/lib/$R; ln -s /srv/link /var/lib/$R",
    }
    for place, change in places.items():
        host.sh(f"cat plain.conf >/etc/$R/$R.conf; install -d -o $R '/srv/{place}';"
                f"printf '[Service]\\nReadWritePaths=/srv\\n' >{drop_in}; {change}\n"
                "systemctl daemon-reload; systemctl reset-failed; systemctl start $R-server")
        call(c, "h1", "SET", "running", "1")
        assert read_kept_keys(host, keep_copy(host)) == {"running"}, place
        call(c, "h1", "SET", "killed", "1")
        host.sh("systemctl kill -s STOP $R-server; systemctl --no-block stop $R-server;"
                "systemctl kill -s KILL $R-server || :; systemctl stop $R-server")
        assert read_kept_keys(host, keep_copy(host)) == {"running", "killed"}, place


@needs_hosts
def test_a_copy_stops_if_it_cannot_tell_where_the_data_is(make_cluster):
    c, host = start_alone(make_cluster, "redis", "")

    def stops(says, **options):
        host.follows("Keep a copy of the data", says=says, status=1, **options)
        assert not list(host.path("/root").glob("rescue-*"))

    stops("check the password", password="mistyped")
    stops("Redis has no files in /var/lib/redis", own=WITHOUT_SAVE)
    host.sh("mkdir /srv/edited -p; echo dir /srv/edited >>/etc/$R/$R.conf;"
            "systemctl kill -s STOP $R-server")
    stops("Redis runs with other settings", own=WITHOUT_SAVE)
    host.sh("systemctl kill -s CONT $R-server")
    for edit in "dir /srv/edited", "dbfilename edited.rdb", "appendonly yes":
        host.sh(f"echo {edit} >>/etc/$R/$R.conf")
        stops("Redis runs with other settings .* CONFIG REWRITE")
        call(c, "h1", "CONFIG", "REWRITE")
        copy = keep_copy(host)
        assert "old" in read_kept_keys(host, copy)
        KEEP.quote("Stop any private Redis on it, and remove its directory")
        host.sh(f"rm -r {copy}")

    call(c, "h1", "CONFIG", "SET", "requirepass", "")  # The client now begins with a complaint.
    host.sh("echo dbfilename edited.rdb >>/etc/$R/$R.conf")
    stops("Redis runs with other settings")
    host.sh("$R-cli -e CONFIG REWRITE")
    host.sh(f"rm -r {keep_copy(host)}")
    host.sh("systemctl stop $R-server; echo dir ./ >>/etc/$R/$R.conf")
    stops("'./' is no absolute path")


@on_hosts
def test_no_block_takes_leftovers_for_the_files_of_another_unit(make_cluster, product):
    c, host = start_alone(make_cluster, product, kind=MovedHost)
    call(c, "h1", "SAVE")
    host.sh("systemctl enable $R-server")
    host.stands_in("apt-get", "")
    WHERE.quote("`UNIT=redis@6379`")
    for state in "start", "stop":
        host.sh(f"systemctl {state} store")
        before = list_files(host, "/root", "/srv", "/var/lib/$R")
        options = {"says": f"cannot tell that {product}-server starts .* set UNIT", "status": 1}
        host.follows("Keep a copy of the data", **options)
        host.follows("Redis does not start", **options)
        host.follows("Redis does not start", 1, **options)
        host.follows("A replica has rejected commands", **options)
        host.follows("Undo an accidental FLUSHALL", 1, **options)
        if state == "start":
            host.follows("Undo an accidental FLUSHALL", **options)
            host.follows("Upgrade Redis", **options)
        assert list_files(host, "/root", "/srv", "/var/lib/$R") == before
        assert "old" in read_kept_keys(host, keep_copy(host, **OWN_UNIT))

    host.sh("echo port 6380 >>/etc/$R/$R.conf; rm -r /var/lib/$R/*; systemctl start $R-server")
    host.follows("Redis does not start", **options)  # That unit now runs another Redis.

    WHERE.quote("through a script or a container, or the host has no systemd, these blocks always stop")
    host.sh("sed -i 's|^ExecStart=|&/usr/bin/env |' /etc/systemd/system/store.service;"
            "systemctl daemon-reload")
    host.follows("Keep a copy of the data", says="^cannot tell that store", status=1, **OWN_UNIT)

    WHERE.quote("you must set `UNIT` even for the usual name")
    host.sh("systemctl disable --now $R-server")
    host.follows("Keep a copy of the data", **options)
    keep_copy(host, variables="UNIT=$R-server")


@needs_hosts
@pytest.mark.parametrize("product, redis", [("redis", SAFE), ("valkey", SAFE), ("valkey", "")],
                         ids=["redis", "valkey", "valkey-snapshot"])
def test_the_blocks_move_and_replace_the_files_of_another_unit(make_cluster, product, redis):
    c, *hosts = begin(make_cluster, product, redis, kind=MovedHost)
    h1, h2, h3 = hosts
    stale = [list_files(host, "/var/lib/$R") for host in hosts]
    h1.sh("$R-cli -a " + c.redis_password + " --rdb backup.rdb")
    newer = fill(c, "h1", "newer")
    h1.sh("systemctl enable $R-server")
    h1.restores(r"\(store.service\).* restored: ")
    assert [call(c, name, "EXISTS", "old", *newer) for name in c.nodes] == [1] * 3
    h1.sh("grep -rq newer /srv/data/before-restore-*")
    h1.sh("svipctl auto-failover pause; systemctl stop store")
    h1.restores("several units start a Redis on its port: name the right one with --unit", status=1)
    h1.sh("svipctl restore --yes --unit store backup.rdb; svipctl auto-failover resume")

    h3.stands_in("apt-get", "")
    for host, heading in (h2, "A replica has rejected commands"), (h3, "Upgrade Redis"):
        for command in "CONFIG SET replica-read-only no", "SET differs 1":
            call(c, host.name, *command.split())
        host.follows(heading, variables=f"UNIT=store; {ALIASES}")
        assert not list(host.path("/srv/data").glob("before-*"))
        assert call(c, host.name, "EXISTS", "old", "differs") == 1

    if redis:
        call(c, "h1", "FLUSHALL")
        said = h1.follows("Undo an accidental FLUSHALL", **OWN_UNIT)
        (file, offset), = re.findall(r"(\S+):(\d+):flushall", said, re.I)
        h1.sh(f"test -s before-repair-*/{file}")
        h1.follows("Undo an accidental FLUSHALL", 1, own={"FILE": file, "OFFSET": offset},
                   **OWN_UNIT)
        assert served(c) == "h1"
        for host, repair in (h2, 0), (h3, 1):
            wait_for_files(host)
            host.sh("systemctl stop store;"
                    "head -c 1000 /dev/zero | tee -a /srv/data/writes/*.incr.aof;"
                    "! systemctl start store")
            host.follows("Redis does not start", repair, **OWN_UNIT)
            host.type("svipctl wait-ready 300")
        h2.sh("ls /srv/data/damaged-*/writes/writes.aof.manifest")
        h3.sh("ls /root/damaged-*/writes/writes.aof.manifest")
    assert [call(c, name, "EXISTS", "old") for name in c.nodes] == [1] * 3
    assert [list_files(host, "/var/lib/$R") for host in hosts] == stale
    for host in hosts:
        host.sh("test -s /srv/data/writes/neighbour.aof.manifest")


def share_a_small_disk(host):
    """Puts /root and Redis' directory on one file system."""
    host.sh("""systemctl stop $R-server; mkdir /disk; mount -t tmpfs -o size=200m none /disk
               cp -a /root /var/lib/$R /disk
               mount --bind /disk/root /root; mount --bind /disk/$R /var/lib/$R
               systemctl start $R-server""")


def leave_free(host, size):
    used = shutil.disk_usage(host.path("/disk")).used
    host.sh(f"mount -o remount,size={used + int(size)} /disk")


@needs_hosts
@pytest.mark.parametrize("product, redis", [("redis", SYNCED), ("valkey", 'save ""\n')],
                         ids=["redis", "valkey-no files"])
def test_a_copy_leaves_room_for_a_resynchronisation_or_nothing(make_cluster, product, redis):
    c, host = start_alone(make_cluster, product, redis)
    share_a_small_disk(host)
    data = 10 * MB
    for n in range(100):
        call(c, "h1", "SET", f"large{n}", base64.b64encode(os.urandom(data * 3 // 400)).decode())
    WHERE.quote("`COPIES=/mnt/spare`")
    host.sh("mkdir -p /mnt/spare")
    for state in "start", "stop":
        host.sh(f"systemctl {state} $R-server")
        before = list_files(host, "/disk")
        for times in 0.5, 1.5, 2.5:
            leave_free(host, times * data)
            host.follows("Keep a copy of the data", says="needs .* free some space", status=1)
            assert list_files(host, "/disk") == before
        host.follows("Keep a copy of the data", says="or set COPIES", status=1)
        copy = keep_copy(host, variables="COPIES=/mnt/spare")
        assert copy.startswith("/mnt/spare/") and "large99" in read_kept_keys(host, copy)

        for times in range(3, 7):
            leave_free(host, times * data)
            if host.follows("Keep a copy of the data", status="0|1").endswith("exit 0"):
                break
        assert shutil.disk_usage(host.path("/disk")).free > data
        host.sh("grep -rq large99 rescue-*; rm -r rescue-*")

    host.sh("systemctl start $R-server; cp /var/lib/$R/dump.rdb backup.rdb")
    leave_free(host, data / 2)
    before = list_files(host, "/disk")
    host.sh("systemctl start svipd")
    host.restores("needs .* make room", status=1)
    host.follows("Take a backup", says="No backup was saved", status=1)
    assert list_files(host, "/disk") == before
    host.sh("systemctl stop svipd")
    leave_free(host, 3 * data)
    if "appendonly" in redis:
        call(c, "h1", "FLUSHALL")
        before = list_files(host, "/disk")
        leave_free(host, data / 2)
        host.follows("Undo an accidental FLUSHALL", says="or set COPIES", status=1)
    assert list_files(host, "/disk") == before


@needs_hosts
def test_the_snapshot_for_a_copy_on_another_disk_leaves_room_for_a_resynchronisation(make_cluster):
    """Without save points, the previous snapshot is small, so SAVE takes room for good."""
    c, host = start_alone(make_cluster, "redis", SYNCED + 'save ""\n')
    call(c, "h1", "SAVE")
    share_a_small_disk(host)
    data = 10 * MB
    for n in range(100):
        call(c, "h1", "SET", f"large{n}", base64.b64encode(os.urandom(data * 3 // 400)).decode())
    host.sh("mkdir -p /mnt/spare")
    elsewhere = {"variables": "COPIES=/mnt/spare"}
    leave_free(host, 1.5 * data)
    host.follows("Keep a copy of the data", status="0|1", **elsewhere)
    assert shutil.disk_usage(host.path("/disk")).free > data
    leave_free(host, 3 * data)
    assert "large99" in read_kept_keys(host, keep_copy(host, **elsewhere))
    assert shutil.disk_usage(host.path("/disk")).free > data


@needs_hosts
def test_a_small_disk_beside_that_of_redis_needs_room_only_for_the_copy(make_cluster):
    c, host = start_alone(make_cluster, "redis", SYNCED + 'save ""\n')
    data = 10 * MB
    for n in range(100):
        call(c, "h1", "SET", f"large{n}", base64.b64encode(os.urandom(data * 3 // 400)).decode())
    host.sh(f"systemctl stop $R-server; mkdir -p /mnt/small; mount -t tmpfs -o size={2 * data} small /mnt/small")
    assert "large99" in read_kept_keys(host, keep_copy(host, variables="COPIES=/mnt/small"))


@needs_hosts
def test_a_redis_on_a_full_disk_is_copied_elsewhere_by_its_append_only_file(make_cluster):
    c, host = start_alone(make_cluster, "redis")
    share_a_small_disk(host)
    call(c, "h1", "SET", "new", "1")
    host.sh("mkdir -p /mnt/spare")
    leave_free(host, MB / 2)
    host.follows("Keep a copy of the data", says="needs .* free some space exit", status=1, variables="COPIES=/mnt/spare")
    KEEP.quote("Redis has an append-only file, use `save=no` as below")
    assert "new" in read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE, variables="COPIES=/mnt/spare"))


@needs_hosts
def test_a_redis_that_is_small_on_disk_is_copied_after_a_save_by_hand(make_cluster):
    c, host = start_alone(make_cluster, "redis", 'save ""\n')
    share_a_small_disk(host)
    call(c, "h1", "SET", "in-the-snapshot", "1")
    call(c, "h1", "SAVE")
    keys = {f"short{n}" for n in range(100_000)}
    for first in range(0, len(keys), 5000):  # A call must be answered within 2 s.
        call(c, "h1", "EVAL", "for n = ARGV[1], ARGV[1] + 4999 do redis.call('SET', 'short' .. n, n) end", 0, first)
    leave_free(host, 2.5 * int(info(c, "h1")["used_memory"]))
    host.follows("Keep a copy of the data", says="needs .* free some space", status=1)
    assert read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE)) == {"in-the-snapshot"}
    KEEP.type(host, "$R-cli -e SAVE", says="^OK")
    assert read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE)) == keys | {"in-the-snapshot"}


@needs_hosts
@pytest.mark.parametrize("mishap", ["damage", "FLUSHALL"])
def test_a_repair_of_the_master_needs_no_room_for_a_resynchronisation(make_cluster, mishap):
    c, host = start_alone(make_cluster, "redis", SYNCED + 'save ""\n')
    share_a_small_disk(host)
    data = 10 * MB
    call(c, "h1", "SET", "large", os.urandom(data // 2).hex())
    if mishap == "FLUSHALL":
        call(c, "h1", "FLUSHALL")
        leave_free(host, 1.5 * data)
        host.follows("Undo an accidental FLUSHALL", says=":FLUSHALL exit")
        host.sh("grep -rq large before-repair-*")
        return
    host.sh("systemctl stop $R-server; head -c 1000 /dev/zero | tee -a /var/lib/$R/*/*.incr.aof")
    leave_free(host, 1.5 * data)  # The copy fits, but the file that perl writes does not.
    host.follows("Redis does not start", 1, says="No space left", status="[1-9][0-9]*")
    host.sh("diff -r damaged-*/appendonlydir /var/lib/$R/appendonlydir; rm -r damaged-*")
    leave_free(host, 2.5 * data)
    host.follows("Redis does not start", 1)
    assert call(c, "h1", "EXISTS", "old", "large") == 2


@needs_hosts
def test_a_copy_stops_if_redis_hides_its_settings_and_saves_elsewhere(make_cluster):
    c, host = start_alone(make_cluster, "redis", "")
    call(c, "h1", "SAVE")
    call(c, "h1", "ACL", "SETUSER", "default", "-config")
    host.sh(f"rm -r {keep_copy(host)}")
    host.sh("cd /var/lib/$R; cp dump.rdb stale.rdb; touch -d yesterday stale.rdb; echo dbfilename stale.rdb >>/etc/$R/$R.conf")
    host.follows("Keep a copy of the data", says="saved to another file", status=1)
    assert not list(host.path("/root").glob("rescue-*"))


@needs_hosts
def test_a_copy_on_a_host_without_svipd_says_which_file_it_needs(make_cluster, monkeypatch):
    c, host = start_alone(make_cluster, "redis")
    host.sh("cp /usr/share/svipd/shell.sh /root")
    monkeypatch.setattr("procedures.PREAMBLE", ". ./shell.sh")
    host.follows("Keep a copy of the data", says="^/root/redis-files.sh is missing: .* copy that file", status=1)
    host.sh("cp /usr/share/svipd/redis-files.sh /root")
    assert "old" in read_kept_keys(host, keep_copy(host))


@needs_hosts
def test_a_copy_works_after_the_advice_for_a_masked_unit(make_cluster):
    c, host = start_alone(make_cluster, "redis")
    host.sh("systemctl enable $R-server; systemctl mask --now $R-server")
    said = host.follows("Keep a copy of the data", variables="UNIT=$R-server", status=1)
    for command in re.findall("run '(.*?)'", said):
        host.sh(command)
    assert "old" in read_kept_keys(host, keep_copy(host))

    host.sh("systemctl mask --runtime $R-server")
    host.follows("Keep a copy of the data", says="it is masked", status=1)
    WHERE.type(host, "systemctl unmask $R-server", own={"unmask": "unmask --runtime"})
    assert "old" in read_kept_keys(host, keep_copy(host))
    assert host.systemctl("is-active", "redis-server")[0] != 0


@needs_hosts
def test_a_copy_that_finds_no_files_lists_those_with_other_names(make_cluster):
    c, host = start_alone(make_cluster, "redis", "")
    write(host.root / "etc/systemd/system/redis-server.service.d/options.conf",
          '[Service]\nEnvironment="OPTIONS=--dbfilename 6379.rdb"\nExecStart=\n'
          "ExecStart=/usr/bin/redis-server /etc/redis/redis.conf --supervised systemd $OPTIONS\n")
    host.sh("""systemctl stop $R-server; mv /var/lib/$R/dump.rdb /var/lib/$R/6379.rdb
               systemctl daemon-reload; systemctl start $R-server""")
    call(c, "h1", "SET", "new", "1")
    host.sh("systemctl stop $R-server")
    host.follows("Keep a copy of the data", status=1,
                 says=r" 6379\.rdb .*Redis has no files in /var/lib/redis exit")
    KEEP.quote("such as `dbfilename 6379.rdb`, to the end of redis.conf")
    host.sh("echo dbfilename 6379.rdb >>/etc/$R/$R.conf")
    assert read_kept_keys(host, keep_copy(host)) == {"old", "new"}


@needs_hosts
def test_a_copy_says_if_the_client_needs_another_port(make_cluster):
    c, host = start_alone(make_cluster, "redis")
    host.sh("echo port 6400 >>/etc/$R/$R.conf; systemctl restart $R-server")
    host.follows("Keep a copy of the data", says="cannot connect: add its -p", status=1)
    copy = keep_copy(host, own={"$R-cli": "$R-cli -p 6400"}, variables="REDIS_OPTIONS='-p 6400'")
    assert "old" in read_kept_keys(host, copy)


@on_hosts
def test_a_copy_of_the_whole_directory_is_read_with_its_append_only_file(make_cluster, product):
    """An operator may have made such a copy by hand."""
    c, host = start_alone(make_cluster, product)
    call(c, "h1", "SAVE")
    call(c, "h1", "SET", "after-the-snapshot", "1")
    host.sh("cp -a /var/lib/$R /root/by-hand")
    host.type("grep -iE '^(append|dbfilename|databases|loadmodule)' /etc/$R/$R.conf >$copy/settings", variables="copy=/root/by-hand")
    assert read_kept_keys(host, "/root/by-hand") == {"old", "after-the-snapshot"}


@on_hosts
def test_a_copy_waits_for_a_background_save_and_a_failed_one_is_removed(make_cluster, product):
    c, host = start_alone(make_cluster, product, "")
    call(c, "h1", "SAVE")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 300_000_000)
    call(c, "h1", "BGSAVE")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 0)
    call(c, "h1", "SET", "during-the-save", "1")
    with ThreadPoolExecutor() as pool:
        typing = pool.submit(keep_copy, host)
        eventually(lambda: typing.done() or "sleep\n" in host.sh("cat /proc/[0-9]*/comm || :"),
                   "the block waits", every=0.3)
        host.sh("pid=$(systemctl show -P MainPID $R-server);"
                "kill -KILL $(cat /proc/$pid/task/$pid/children)")
        copy = typing.result()
    assert "during-the-save" in read_kept_keys(host, copy)

    before = list_files(host, "/root/rescue-*")
    host.sh("chmod a-w /var/lib/$R")
    host.follows("Keep a copy of the data", says="^ERR", status=1)
    host.stands_in("cp", '/bin/cp "$@"; false\n')
    host.follows("Keep a copy of the data", own=WITHOUT_SAVE, status=1)
    assert list_files(host, "/root/rescue-*") == before
    host.sh("rm bin/cp")
    KEEP.quote("change the first line to `save=no`")
    assert "during-the-save" in read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE))

    # After SAVE, only the copy has the previous snapshot.
    host.sh("chmod u+w /var/lib/$R; rm -r rescue-*")
    host.stands_in(f"{product}-check-rdb", "false\n")
    host.follows("Keep a copy of the data", says="^OK failed: .* the previous snapshot", status=1)
    assert host.sh("ls rescue-*").split() == ["dump.rdb", "settings"]


@needs_hosts
def test_aliases_that_ask_neither_spoil_a_copy_nor_keep_a_failed_one(make_cluster):
    c, host = start_alone(make_cluster, "redis", "")
    call(c, "h1", "SAVE")
    call(c, "h1", "SET", "since-the-snapshot", "1")
    copy = keep_copy(host, variables=ALIASES)
    assert read_kept_keys(host, copy) == {"old", "since-the-snapshot"}

    host.sh(f"rm -r {copy}; chmod a-w /var/lib/$R")
    host.follows("Keep a copy of the data", says="^ERR", status=1, variables=ALIASES)
    assert not list(host.path("/root").glob("rescue-*"))
    host.stands_in("cp", "false\n")
    host.follows("Keep a copy of the data", own=WITHOUT_SAVE, status=1, variables=ALIASES)
    assert not list(host.path("/root").glob("rescue-*"))


def rewrite_during_copy(host, file="dump.rdb"):
    """Lets Redis rewrite its append-only file whenever a block has just copied that file."""
    host.stands_in("cp", f"""/bin/cp "$@"
        case "$*" in *{file}*)
        {host.product}-cli -e BGREWRITEAOF
        while {host.product}-cli INFO | grep -q aof_rewrite_in_progress:1; do sleep 0.1; done
        esac\n""")


@on_hosts
def test_a_rewrite_fails_only_a_copy_of_the_append_only_file(make_cluster, product):
    c, host = start_alone(make_cluster, product)
    call(c, "h1", "SAVE")
    rewrite_during_copy(host)
    host.follows("Keep a copy of the data", own=WITHOUT_SAVE, says="paste the block again", status=1)
    assert not list(host.path("/root").glob("rescue-*"))
    assert "old" in read_kept_keys(host, keep_copy(host))
    host.sh("rm bin/cp")
    assert "old" in read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE))


@needs_hosts
def test_what_was_copied_after_a_flushall_stays_although_a_rewrite_ends(make_cluster):
    c, host = start_alone(make_cluster, "redis")
    call(c, "h1", "FLUSHALL")
    rewrite_during_copy(host, ".incr.aof")
    host.follows("Undo an accidental FLUSHALL", says="cannot be loaded as a whole, but keep it", status=1)
    host.sh("grep -rqx 'old.' before-repair-*; ! grep -rqx 'old.' /var/lib/$R/appendonlydir")


@needs_hosts
def test_a_whole_copy_is_read_with_the_single_file_of_redis_6_2(make_cluster):
    settings = f"{SYNCED}appendfilename writes.aof\n"
    c, host = start_alone(make_cluster, "redis", settings, Redis62Host)
    assert info(c, "h1")["redis_version"].startswith("6.2.")
    running = keep_copy(host)
    rewrite_during_copy(host)
    assert "old" in read_kept_keys(host, keep_copy(host, own=WITHOUT_SAVE))
    host.sh("rm bin/cp")
    call(c, "h1", "SET", "since-the-snapshot", "1")
    host.sh("systemctl stop $R-server; rm /var/lib/$R/dump.rdb")
    assert b"since-the-snapshot" in export_copy(host, keep_copy(host)).read_bytes()
    assert "old" in read_kept_keys(host, running)


@on_hosts
def test_a_whole_copy_is_restored_while_a_host_is_off(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, SAFE)
    wait_for_files(h2)
    call(c, "h2", "SAVE")
    keys = fill(c, "h1", "since-the-snapshot")
    eventually(lambda: call(c, "h2", "EXISTS", keys[-1]), "h2 has all writes")
    h2.sh("systemctl kill -s KILL $R-server; systemctl stop $R-server")
    copy = keep_copy(h2)
    KEEP.quote("Do not restore the copy's dump.rdb")
    assert b"since-the-snapshot" not in h2.path(f"{copy}/dump.rdb").read_bytes()
    h2.sh("systemctl start $R-server")
    call(c, "h1", "DEL", *keys)
    h2.type("svipctl wait-ready 300")
    h3.switch_off()

    restore(h1, export_copy(h2, copy))
    assert served(c, *keys) == "h1"
    h3.switch_on()
    h3.type("svipctl wait-ready 300")
    assert served(c, *keys) == "h1" and call(c, "h3", "EXISTS", *keys) == len(keys)

    # Until the next rewrite, the restored file keeps a name without a number.
    assert read_kept_keys(h1, keep_copy(h1, own=WITHOUT_SAVE)) >= set(keys)
    restore(h1, h2.path(f"{copy}/backup.rdb"))


@needs_hosts
def test_a_copy_is_kept_and_read_with_tls(make_cluster):
    c, host = start_alone(make_cluster, "redis")
    Authority(host.path("/etc/redis"), "tls")
    host.sh("""cd /etc/$R; chown $R tls.*
               printf '%s\\n' 'port 0' 'tls-port 6379' "tls-cert-file $PWD/tls.crt" \\
                   "tls-key-file $PWD/tls.key" 'tls-auth-clients no' >>$R.conf
               systemctl restart $R-server""")
    host.follows("Keep a copy of the data", says="Redis does not answer", status=1)

    usual = "--tls --cacert /etc/redis/tls.crt"
    assert "Add none to a `$R-cli` that has the option `-s`" in PAGES["RUNBOOK.md"]
    copy = keep_copy(host, own={"$R-cli": f"$R-cli {usual}"}, variables=f"REDIS_OPTIONS='{usual}'")
    assert "old" in read_kept_keys(host, copy)
