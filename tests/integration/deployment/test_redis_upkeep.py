# SPDX-License-Identifier: BSD-2-Clause
"""The procedures of doc/OPERATE.md as printed, with auto-failover on. Each is typed twice, on Redis and on Valkey."""

import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from automatic import break_replication, call, causes
from check_notes import cure, notes
from cluster import REPO
from netns import eventually, now
from outages import FailoverWatch
from procedures import (CONF, PAGES, SAFE, AclFileHost, DefaultUserHost, begin, fill, needs_hosts, on_hosts,
                        password_steps, read_section, served, start_again, untyped, whole_again)
from resp import RespError
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD, needs_systemd, servers, write

pytestmark = [pytest.mark.root, needs_systemd]
with_and_without_aclfile = pytest.mark.parametrize("kind", [DefaultUserHost, AclFileHost], ids=["inline", "aclfile"])


@pytest.mark.ci
def test_every_block_and_every_command_with_a_name_of_redis_is_typed_here():
    source = "".join(Path(__file__).with_name(f"test_{topic}.py").read_text()
                     for topic in ("redis_upkeep", "runbook", "host_changes", "additions"))
    for helper in "procedures", "upkeep":
        source += (REPO / f"tests/lib/{helper}.py").read_text()
    assert untyped("OPERATE.md", source, r"[^`\n]+ \$R-[^`\n]+|sentinel_cli [^`\n]+") == []
    for page in "RUNBOOK.md", "OPERATE.md":
        assert re.findall(r"redis-(?:cli|server|sentinel|check)|/(?:etc|lib)/redis", PAGES[page]) == []


def with_backup(make_cluster, redis=""):
    """h1 has a backup with one key of two."""
    c, hosts = servers(make_cluster, redis=redis, auto_failover="on")
    hosts["h1"].sh("redis-cli set old 1; redis-cli save; cp /var/lib/redis/dump.rdb backup.rdb; redis-cli set new 1")
    return c, hosts


def keys(c):
    found = []
    for name in c.nodes:
        with c.redis(name) as r:
            found.append(sorted(r.call("KEYS", "*")))
    return found


def restore_by_hand(host, file="dump.rdb", paused=True):
    """Steps 1 to 4 of "Restore without systemd"."""
    assert f"as `{file}`" in read_section("Restore without systemd")
    host.type("$R-check-rdb backup.rdb")
    if paused:
        host.type("svipctl auto-failover pause")
    host.sh(f"""systemctl stop $R-server; mkdir old; cd /var/lib/$R
        for file in dump.rdb appendonly.aof appendonlydir; do [ ! -e $file ] || mv $file ~/old; done
        install -o $R ~/backup.rdb {file}; systemctl start $R-server""")


def test_a_restored_backup_stays(make_cluster, record):
    c, hosts = with_backup(make_cluster)
    writer, since = c.writer(rate=20), now()
    hosts["h1"].sh("svipctl restore --yes backup.rdb")
    time.sleep(4)  # auto-failover would have acted
    writer.wait_writing()
    record("outage of a writer", writer.outage(since)[0] * 1000)
    assert [[key for key in found if not key.startswith("w:")] for found in keys(c)] == [["old"]] * 3
    assert (c.holders(), c.epoch()) == ({"h1"}, 0)
    assert "paused" not in hosts["h1"].sh("svipctl status")


def test_writes_are_refused_after_a_restore_until_a_replica_has_the_backup(make_cluster, record):
    """With the recommended settings, as the manual says."""
    c, hosts = with_backup(make_cluster, "min-replicas-to-write 1\nrepl-diskless-sync yes\nrepl-diskless-sync-delay 5\n")
    with subprocess.Popen(hosts["h1"].shell("svipctl restore --yes backup.rdb"), stdout=subprocess.PIPE, text=True) as restore:
        assert any(line.startswith("loaded:") for line in restore.stdout)
        started = now()
        with c.redis("h1") as r:
            with pytest.raises(RespError, match="NOREPLICAS"):
                r.call("SET", "late", "1")
            assert r.call("GET", "old") == "1"
        c.writer()
        refused = now() - started
        restore.communicate(timeout=60)
    record("writes refused after the start", refused * 1000)
    assert refused > 3 and "NOREPLICAS" in read_section("Restore a backup")
    assert (restore.returncode, c.holders(), c.epoch()) == (0, {"h1"}, 0)


@needs_hosts
@pytest.mark.parametrize("redis, file, paused", [("", "dump.rdb", True), (SAFE, "appendonly.aof", True), ("", "dump.rdb", False)],
                         ids=["snapshot", "append-only file", "without the pause"])
def test_a_restore_by_hand_stays_only_with_the_pause(make_cluster, redis, file, paused):
    c, h1, h2, h3 = begin(make_cluster, "redis", redis)
    h1.sh("svipctl backup backup.rdb")
    newer = fill(c, "h1", "newer")
    h1.sh("mkdir /etc/systemd/system/$R-server.service.d -p; cd /etc/systemd/system/$R-server.service.d;"
          "printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/env /usr/bin/redis-server /etc/redis/redis.conf --supervised systemd\\n"
          "ExecPaths=/usr/bin\\n' >env.conf; systemctl daemon-reload")
    h1.restores('follow "Restore without systemd" in OPERATE.md', status=1)
    restore_by_hand(h1, file, paused)
    h1.type("svipctl wait-ready 300")
    h1.type("$R-cli ROLE", says="^master" if paused else "^slave")
    h1.type("svipctl auto-failover resume")
    if paused and file == "dump.rdb":
        h1.type("$R-cli BGSAVE", says="Background saving started")
    time.sleep(4)  # auto-failover would have acted
    assert keys(c) == [["old"] if paused else sorted([*newer, "old"])] * 3


@on_hosts
@pytest.mark.parametrize("redis", ["", SAFE], ids=["snapshot", "append-only file"])
def test_two_backups_are_taken_and_restored(make_cluster, product, redis):
    c, h1, h2, h3 = begin(make_cluster, product, redis)
    for key in "first", "second":
        call(c, "h1", "SET", key, "1")
        eventually(lambda: call(c, "h2", "EXISTS", key), "the replica has the key")
        h2.follows("Take a backup")
    first, second = (file.read_bytes() for file in sorted(h2.path("/root").glob("backup-*")))

    for host, backup, error in (h1, first[:-20], "is damaged"), (h2, first, f"the master of mymaster is {c.address('h1')}"):
        host.path("/root/backup.rdb").write_bytes(backup)
        host.restores(error, status=1)
        assert not list(host.path(f"/var/lib/{product}").glob("before-restore-*"))
        assert "paused" not in host.sh("svipctl status") and keys(c) == [["first", "old", "second"]] * 3
    for backup, expected in (first, ["first", "old"]), (second, ["first", "old", "second"]):
        call(c, "h1", "SET", "newer", "1")
        h1.path("/root/backup.rdb").write_bytes(backup)
        h1.restores()
        time.sleep(4)  # auto-failover would have acted
        assert (keys(c), c.holders(), c.epoch()) == ([expected] * 3, {"h1"}, 0)
    assert len([old for old in h1.path(f"/var/lib/{product}").glob("before-restore-*") if any(old.iterdir())]) == 2
    start_again(c, (h1, h2, h3), "first", "second")

    break_replication(c, "h3")
    h3.follows("Take a backup", says="not in sync", status=1)
    assert not list(h3.path("/root").glob("backup-*"))


@on_hosts
def test_an_upgrade_costs_one_handover_and_leaves_no_host_with_other_data(make_cluster, product, record):
    """The restarts are real, the new version is not. A write that is not replicated stands for one that an older Redis has rejected."""
    c, *hosts = begin(make_cluster, product, redis="")
    hosts[0].stands_in("apt-get", "exit 100\n")
    hosts[0].follows("Upgrade Redis", status=100)
    for host in hosts:  # Debian's packages restart the services.
        host.stands_in("apt-get", f"case $* in *--download-only*) ;; *) systemctl restart {product}-server {product}-sentinel ;; esac\n")
    failovers, writer, since, master = c.add(FailoverWatch(c)), c.writer(rate=50), now(), "h1"
    for upgrades in 1, 2:
        for host in sorted(hosts, key=lambda host: host.name == master):
            if host.name == master:
                call(c, master, "EVAL", "redis.set_repl(redis.REPL_NONE); redis.call('SET', 'differs', 1)", "0")
            host.follows("Upgrade Redis")
        master = c.wait_settled(but=[master])
        assert c.epoch() == upgrades and [call(c, name, "EXISTS", "differs") for name in c.nodes] == [0] * 3
    writer.wait_writing()
    record("longest pause", writer.outage(since)[0] * 1000)
    with c.redis(master) as r:
        assert writer.lost(r) == 0 and failovers.outage_besides(writer, since) < 2
    start_again(c, hosts)


@needs_hosts
def test_updates_can_be_kept_from_redis(make_cluster):
    """test_package.py shows the effect of these files."""
    c, h1, *_ = begin(make_cluster, "redis", SAFE)
    h1.sh("mkdir -p /etc/apt/apt.conf.d")
    h1.follows("Upgrade Redis", 2)
    assert h1.sh("cat /etc/apt/apt.conf.d/51keep-redis") == 'Unattended-Upgrade::Package-Blacklist { "redis"; };\n'
    assert h1.sh("cat /etc/needrestart/conf.d/keep-redis.conf") == "$nrconf{override_rc}{qr(^redis-)} = 0;\n"


@needs_hosts
def test_a_replica_is_not_promoted_while_an_upgrade_pauses(make_cluster):
    """h3 stands for the upgraded replica. Its priority would make it the first choice."""
    c, h1, h2, h3 = begin(make_cluster, "redis", SAFE)
    call(c, "h3", "CONFIG", "SET", "replica-priority", 10)
    noted = h3.type("$R-cli CONFIG GET replica-priority").split()[1]
    h3.follows("Upgrade Redis", 1, says="^OK OK")
    start_again(c, (h1, h2, h3))
    eventually(lambda: "no: priority-0" in h1.type("svipctl members"), "h3 is ruled out", every=1)
    h1.sh("systemctl stop $R-server")
    assert c.wait_settled(but=["h1"], patience=90) == "h2"
    h1.sh("systemctl start $R-server")

    h3.follows("Upgrade Redis", 1, own={"priority 0": f"priority {noted}"}, says="^OK OK")
    for host in h1, h3, h2:
        host.type("svipctl wait-ready 300")
    h2.sh(f"svipctl handover --to {c.address('h3')}")
    assert served(c) == "h3"


@on_hosts
def test_restarts_and_stops_of_everything_keep_the_data(make_cluster, product):
    c, *hosts = begin(make_cluster, product, SAFE)
    written, master = [], hosts[0]
    hosts[0].sh("svipctl tune --yes")
    for heading in "Restart Redis everywhere", "Upgrade Redis":
        hosts[0].follows(heading, password="mistyped", says="NOAUTH", status=1)
    for turn in 1, 2:
        written += fill(c, master.name, f"turn {turn} ")
        for host in sorted(hosts, key=lambda host: host is master):
            host.follows("Restart Redis everywhere")
        holder = served(c, *written)
        master, *others = sorted(hosts, key=lambda host: host.name != holder)
        for host in *others, master:
            host.type("systemctl stop svipd")
        for command in "systemctl stop $R-sentinel", "systemctl stop $R-server":
            for host in master, *others:
                host.type(command)
        for host in master, *others:
            host.sh("systemctl start $R-server $R-sentinel svipd")
        master.type("svipctl wait-ready 300")
        assert (served(c, *written), c.epoch()) == (holder, turn)
    assert hosts[0].core_limit() == "1"


@on_hosts
@pytest.mark.parametrize("redis", ["", SAFE], ids=["snapshot", "append-only file"])
def test_a_backup_that_is_restored_while_everything_is_stopped_stays(make_cluster, product, redis):
    c, h1, h2, h3 = begin(make_cluster, product, redis)
    call(c, "h1", "SAVE")
    h1.sh("install -m 0600 /var/lib/$R/dump.rdb backup.rdb")
    fill(c, "h1", "newer")
    for host in h3, h2, h1:
        host.type("systemctl stop svipd")
    for command in "systemctl stop $R-sentinel", "systemctl stop $R-server":
        for host in h1, h2, h3:
            host.type(command)
    h1.type("systemctl start $R-sentinel svipd")
    files = h1.sh("ls -lR /var/lib/$R")
    for mistake, error in ("mv backup.rdb good.rdb", "backup.rdb"), ("head -c -20 good.rdb >backup.rdb", "is damaged"):
        h1.sh(mistake)
        h1.restores(error, status=1)
        assert h1.sh("ls -lR /var/lib/$R") == files
    h1.sh("mv good.rdb backup.rdb")
    with ThreadPoolExecutor() as pool:
        typing = pool.submit(h1.restores, "is down .* waiting: .* restored: ")
        eventually(lambda: typing.done() or h1.systemctl("is-active", f"{product}-server")[0] == 0, "Redis runs", patience=60, every=0.2)
        for host in h2, h3:  # They start soon enough for svipd to compare their newer data with the backup.
            host.sh("systemctl start $R-server $R-sentinel svipd")
        typing.result()
    time.sleep(4)  # auto-failover would have acted
    assert (keys(c), c.holders(), c.epoch()) == ([["old"]] * 3, {"h1"}, 0)
    start_again(c, (h1, h2, h3))


@on_hosts
@pytest.mark.parametrize("paused", [True, False], ids=["as printed", "without the pause"])
def test_a_restore_needs_the_pause_even_while_the_sentinels_are_stopped(make_cluster, product, paused):
    c, *hosts = begin(make_cluster, product, SAFE, kind=DefaultUserHost)
    h1 = hosts[0]
    call(c, "h1", "SAVE")
    h1.sh("install -m 0600 /var/lib/$R/dump.rdb backup.rdb")
    newer = fill(c, "h1", "newer")
    for host in hosts:
        host.type("systemctl stop $R-sentinel")
    time.sleep(3)  # The lease ends, and the VIP is held by consent.
    with ThreadPoolExecutor() as pool:
        typing = pool.submit(h1.restores) if paused else pool.submit(restore_by_hand, h1, "appendonly.aof", paused=False)
        eventually(lambda: typing.done() or not call(c, "h1", "EXISTS", *newer), "Redis has loaded the backup", patience=60, every=0.5)
        time.sleep(7)  # beyond repl-diskless-sync-delay
        for host in hosts:
            host.type("systemctl start $R-sentinel")
        typing.result()
    h1.type("svipctl wait-ready 300")
    assert keys(c) == [["old"] if paused else sorted([*newer, "old"])] * 3


@on_hosts
def test_an_edit_of_redis_conf_on_all_hosts_survives_the_restarts(make_cluster, product):
    c, *hosts = begin(make_cluster, product, SAFE)
    for host in hosts:
        host.sh("svipctl tune --yes")
    for value, master_is_first in ("201", False), ("202", True):
        master = served(c)
        for host in hosts:
            host.sh(f"echo acllog-max-len {value} >>/etc/$R/$R.conf")
        for host in sorted(hosts, key=lambda host: host.name == master, reverse=master_is_first):
            host.follows("Restart Redis everywhere")
        assert [call(c, host.name, "CONFIG", "GET", "acllog-max-len")[1] for host in hosts] == [value] * 3
    start_again(c, hosts)


@on_hosts
def test_a_timer_moves_the_master_back_to_the_preferred_host_unless_that_is_in_maintenance(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, SAFE)
    writer = c.writer(rate=50)
    h1.repeats("Prefer one host")
    h1.sh("systemctl start svipd-prefer.service")
    eventually(lambda: "runs the master already" in h1.journal(), h1.journal, every=1)
    assert (served(c), c.epoch()) == ("h1", 0)

    h1.type("svipctl maintenance on")
    h1.type("svipctl handover --all")
    eventually(lambda: call(c, "h1", "ROLE")[3:4] == ["connected"], "h1 is a replica", patience=40)
    hosts = {"h2": h2, "h3": h3}
    hosts[served(c)].type("svipctl wait-ready 300")
    h1.sh("systemctl start svipd-prefer.service")
    assert served(c) != "h1" and c.epoch() == 1

    h1.type("svipctl auto-failover pause")
    h1.type("svipctl maintenance off")
    eventually(lambda: c.holders() == {"h1"}, h1.journal, patience=200, every=1)
    writer.wait_writing()
    with c.redis("h1") as r:
        assert writer.lost(r) == 0
    h1.type("svipctl auto-failover resume")
    start_again(c, (h1, h2, h3))


@on_hosts
def test_a_reset_makes_the_sentinels_forget_a_replica_and_a_sentinel(make_cluster, product):
    c, *hosts = begin(make_cluster, product)
    stale = f"sentinel known-replica mymaster 127.0.0.1 6379\nsentinel known-sentinel mymaster {c.address('client')} 26379 {'a' * 40}"
    hosts[1].sh(f"systemctl stop $R-sentinel; echo '{stale}' >>/etc/$R/sentinel.conf; systemctl start $R-sentinel")
    hosts[0].reports("listed twice.*Reset the Sentinels")
    hosts[1].follows("Reset the Sentinels", sentinel_password="", says="NOAUTH", status=1)
    for host in hosts:
        assert "failover_in_progress" not in host.type("sentinel_cli -e SENTINEL MASTERS", says="flags")
    for host in hosts[1], *hosts:
        host.follows("Reset the Sentinels")
    assert [(view["replicas"], view["sentinels"]) for view in c.views().values()] == [(2, 3)] * 3
    for name in c.nodes:
        eventually(lambda: c.svipctl(name, "health").returncode == 0, lambda: causes(c, name), patience=70, every=1)
    assert (served(c), c.epoch()) == ("h1", 0)
    whole_again(c, hosts, ["old"])


@on_hosts
@with_and_without_aclfile
def test_the_append_only_file_keeps_transactions_although_the_default_user_is_disabled(
        make_cluster, product, kind):
    c, h1, h2, h3 = begin(make_cluster, product, redis="", kind=kind)
    call(c, "h1", "ACL", "SETUSER", "admin", "on", ">its-own", "~*", "&*", "+@all")
    for host in h3, h2, h1:  # Only the file of h1 can bring the data back.
        host.sh("systemctl stop svipd $R-sentinel")
    cli = "$R-cli --no-auth-warning --user admin --pass its-own"
    h1.sh(f"{cli} -e ACL SETUSER default reset")
    h1.type("$R-cli ACL SETUSER default '~*' '&*' +@all", "^OK", own={"$R-cli": cli})
    if kind is AclFileHost:
        h1.type("ACL SAVE", "^OK", own={"ACL": f"{cli} ACL"})
    h1.type("$R-cli CONFIG SET appendonly yes", "^OK", own={"$R-cli": cli})
    complete = "aof_rewrite_in_progress:0 aof_rewrite_scheduled:0 .*aof_last_bgrewrite_status:ok"
    eventually(lambda: re.search(complete, h1.type("$R-cli INFO persistence", own={"$R-cli": cli})), "it is written")
    h1.type("$R-cli CONFIG REWRITE", "^OK", own={"$R-cli": cli})
    h1.sh(f"printf '%s\\n' MULTI 'SET a 1' 'SET b 1' EXEC | {cli}; systemctl restart $R-server")
    assert h1.sh(f"{cli} EXISTS old a b").strip() == "3"
    assert "user default off" in h1.sh(f"{cli} ACL LIST")


@on_hosts
def test_the_append_only_file_is_turned_on_and_a_crash_meanwhile_loses_nothing(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="")
    written = fill(c, "h1", "key")
    assert "on each node: svipctl tune --append-only" in " ".join(h1.sh("svipctl check || :").split())
    for host in h3, h2:
        host.sh("svipctl tune --yes --append-only")

    call(c, "h1", "SAVE")
    call(c, "h1", "CONFIG", "SET", "rdb-key-save-delay", 2000000)  # the first file takes as long as with a large data set
    with ThreadPoolExecutor() as pool:
        typing = pool.submit(h1.sh, "! svipctl tune --yes")
        eventually(lambda: call(c, "h1", "CONFIG", "GET", "appendonly")[1] == "yes", "the rewrite has begun")
        h1.sh("sleep 2; systemctl kill -s KILL $R-server")
        typing.result()
    assert "appendonly yes" not in h1.path(f"/etc/{product}/{product}.conf").read_text()
    whole_again(c, (h1, h2, h3), written)

    h1.sh("svipctl wait-ready 300")
    h1.sh("svipctl tune --yes")
    for host in h1, h2, h3:  # The files alone have the data.
        host.sh("svipctl auto-failover pause; systemctl stop $R-server; rm -f /var/lib/$R/dump.rdb")
    for host in h1, h2, h3:
        host.sh("systemctl start $R-server")
    served(c, *written)
    assert [call(c, name, "CONFIG", "GET", "appendonly")[1] for name in c.nodes] == ["yes"] * 3
    h1.type("svipctl auto-failover resume")
    start_again(c, (h1, h2, h3), *written)


@on_hosts
def test_settings_and_the_cluster_key_are_changed(make_cluster, product):
    c, *hosts = begin(make_cluster, product)
    h1, h2, h3 = hosts
    for host in hosts:
        write(host.path("/etc/pam.d/runuser"), "auth sufficient pam_rootok.so\nsession required pam_permit.so\n")
        cure(host, [row for row in notes(host) if row["name"] == "failover-timeout"])

    for fence in "nftables", "required":
        edit = f"sed -i -e '/^fence/d' -e '/^cluster/a fence = {fence}'"
        h3.sh(f"cp {CONF} new.conf; {edit} new.conf")
        h3.type("svipctl config apply new.conf", "fence: can only be changed in the file on each host.*systemctl restart svipd", status=1)
        for host in h3, h2, h1:
            host.sh(f"{edit} {CONF}")
            host.type("runuser -u svipd -- svipd -t && systemctl restart svipd")
            if host is h3:
                h3.reports(r"fence in the file differs[^!]*next: copy[^!]*Change the configuration")
                assert "config apply" not in h3.sh("svipctl status")
        eventually(lambda: all(not c.status(n)["file"] and not c.status(n)["change"] for n in c.nodes), "the change is active", patience=40)
        assert all(re.search(f'fence = "?{fence}', host.path(CONF + ".inforce").read_text()) for host in hosts)
    assert (served(c), c.epoch()) == ("h1", 0)

    key = h1.sh("svipctl keygen").strip()
    for keys_in_file in (c.key, key), (key, c.key), (key,):  # the three steps of "The cluster key"
        for host in hosts:
            host.sh(f"printf '%s\\n' {' '.join(keys_in_file)} >/etc/svipd/key; svipctl reload")
    whole_again(c, hosts, ["old"])

    h1.path("/root/alerts.yml").write_text((REPO / "doc/alerts.yml").read_text())
    h1.repeats("Monitoring")
    assert set(re.findall(r'runbook_url: "(.*)#', h1.path("/root/alerts.yml").read_text())) == {"https://wiki.example.com/svipd/RUNBOOK.md"}

    holder = hosts[c.nodes.index(served(c))]
    holder.follows("Leaving svipd")
    for host in hosts:
        if host is not holder:
            host.repeats("Leaving svipd", 1)
    holder.follows("Leaving svipd", 2)
    holder.follows("Leaving svipd", 2, says="No main process", status=1)
    assert served(c) == holder.name


@on_hosts
@with_and_without_aclfile
def test_the_password_of_redis_is_changed_and_each_step_survives_a_restart(make_cluster, product, kind):
    c, *hosts = begin(make_cluster, product, kind=kind)
    add, use, remove = password_steps("Redis' password", "Redis", aclfile=kind is AclFileHost)
    old, new = REDIS_PASSWORD, "k7$Qx&/w#9z!p"
    for commands in add, use, remove:
        for host in hosts:
            for command in commands:
                if command.startswith("SENTINEL"):
                    host.enters_at_sentinel(command, new, SENTINEL_PASSWORD)
                else:
                    host.enters(command, new, c.redis_password)
            if commands is use:
                host.sh(f"echo '{new}' >/etc/svipd/redis.password; svipctl reload")
        c.redis_password = new
        start_again(c, hosts)
    for host in hosts:
        host.enters("PING", new, old, says="AUTH failed")
        eventually(lambda: c.svipctl(host.name, "health").returncode == 0, lambda: causes(c, host.name),
                   patience=40, every=1)
    hosts[0].type("svipctl handover mymaster")
    assert served(c) != "h1"


@on_hosts
def test_the_last_step_finds_sentinels_that_have_missed_the_new_password_of_redis(make_cluster, product):
    c, *hosts = begin(make_cluster, product, SAFE, kind=DefaultUserHost)
    add, use, remove = password_steps("Redis' password", "Redis")
    for_sentinel, = (command for command in use if command.startswith("SENTINEL"))
    new = "another"
    for commands in add, [command for command in use if command != for_sentinel], remove:
        for host in hosts:
            for command in commands:
                host.enters(command, new, c.redis_password)
            if commands is not add:
                host.sh(f"echo {new} >/etc/svipd/redis.password; svipctl reload")
        c.redis_password = new
    hosts[1].follows("Change a password by hand", password=new, says="WARNING|CRITICAL", status="[12]")

    for host in hosts:
        host.enters_at_sentinel(for_sentinel, new, SENTINEL_PASSWORD)
    for host in hosts[1], hosts[2], hosts[0]:
        host.follows("Change a password by hand", password=new, says="OK")
        host.type("$R-cli CONFIG GET masterauth", f"^masterauth {new} ", password=new)
    assert (served(c), c.epoch()) == ("h1", 0)
    hosts[0].switch_off()
    eventually(lambda: c.holders() & {"h2", "h3"}, c.describe, patience=40, every=0.5)
    served(c)


@on_hosts
@with_and_without_aclfile
def test_sentinels_password_is_changed_and_the_last_step_finds_a_host_that_was_missed(make_cluster, product, kind):
    c, *hosts = begin(make_cluster, product, kind=kind)
    add, use, remove = password_steps("Sentinel's password", "Sentinel", aclfile=kind is AclFileHost)

    def enter(some, password, commands, says="OK"):
        for host in some:
            for command in commands:
                host.enters_at_sentinel(command, new, password, says)

    for old, new, missed in (SENTINEL_PASSWORD, "another", hosts[2]), ("another", "a-third", None):
        enter(hosts, old, add)
        enter([host for host in hosts if host is not missed], old, use)
        for host in hosts:
            host.sh(f"echo {new} >/etc/svipd/sentinel.password; svipctl reload")
        enter(hosts, new, remove)
        c.sentinel_password = new
        if missed:
            missed.follows("Change a password by hand", sentinel_password=new, status="[12]")
            enter(hosts, new, add + use + remove)
        for host in reversed(hosts):
            host.follows("Change a password by hand", sentinel_password=new, says="OK 3 usable Sentinels")
        enter(hosts, old, ["PING"], says="WRONGPASS")
    assert (served(c), c.epoch()) == ("h1", 0)
    whole_again(c, hosts, ["old"])


@on_hosts
def test_a_load_of_more_than_90_s_ends_only_without_the_start_timeout(make_cluster, product):
    c, h1, h2, h3 = begin(make_cluster, product, redis="loading-process-events-interval-bytes 1024\n")
    h3.sh("svipctl tune --yes --cache")
    call(c, "h1", "MSET", *(f"{n:08}" for n in range(2000)))
    for host in h2, h3:
        eventually(lambda: call(c, host.name, "DBSIZE") > 1000, "the replica has the keys")
        host.sh("echo key-load-delay 110000 >>/etc/$R/$R.conf; systemctl stop $R-server; systemctl --no-block start $R-server")
    h3.sh("systemctl start $R-server", timeout=200)  # waits for the job
    assert h2.says("start operation timed out") and not h3.says("start operation timed out")
    assert h2.sh("systemctl show --value -p NRestarts -p ActiveState $R-server").split() == ["1", "activating"]
