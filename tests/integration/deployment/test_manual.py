# SPDX-License-Identifier: BSD-2-Clause
"""What the manual says about passwords, the place of svipd's ACL user and multicast, and where its blocks stop."""

import re
import shutil
import subprocess
import textwrap

import netns
import pytest
from cluster import REPO, SENTINEL_PORT, server
from netns import eventually
from procedures import PREAMBLE, blocks_of, read_section
from readme_steps import read_steps, read_sudo_commands
from servers import recipes

PASSWORD = "a-password-of-this-test"


@pytest.mark.redis7
@pytest.mark.parametrize("kind", ["server", "sentinel"])
def test_a_server_starts_again_only_if_the_acl_line_is_where_the_manual_puts_it(make_cluster, kind):
    c = make_cluster(hosts=1, start=False, probe=False)
    host, sentinel = c.hosts["h1"], kind == "sentinel"
    user = re.findall(r"^user svipd .*\n", (REPO / "doc/svipd.conf.5").read_text(), re.M)[sentinel].replace("PASSWORD", PASSWORD)
    port, main, other = SENTINEL_PORT if sentinel else 6379, host.dir / "main.conf", host.dir / "other.conf"

    def starts(*commands):
        """Runs the server once, and has it rewrite its file. Returns whether it has started, and knows the user in the end."""
        process = netns.spawn(host.ns, [server("server"), str(main), *["--sentinel"] * sentinel], host.dir / "server.log")

        def answers():
            with c.redis("h1", port) as r:
                return r.call("PING")
        try:
            eventually(lambda: process.poll() is not None or answers(), "it answers or exits")
            if process.poll() is not None:
                return False
            with c.redis("h1", port) as r:
                for command in (*commands, "SENTINEL FLUSHCONFIG" if sentinel else "CONFIG REWRITE"):
                    assert r.call(*command.split()) == "OK"
                return r.call("AUTH", "svipd", PASSWORD) == "OK"
        finally:
            netns.end_process(process)

    def two_starts(in_main, in_other, *commands):
        main.write_text(f"port {port}\nprotected-mode no\ndir {host.dir}\n{in_main}")
        other.write_text(in_other)
        return starts(*commands), starts()

    create = user.replace("user", "ACL SETUSER", 1)
    assert two_starts(user, "") == (True, True)
    assert two_starts("", "", create) == (True, True)
    assert two_starts(f"aclfile {other}\n", user) == (True, True)
    assert two_starts(f"aclfile {other}\n", "", create, "ACL SAVE") == (True, True)
    assert two_starts(f"aclfile {other}\n{user}", "") == (False, False)
    assert two_starts(f"include {other}\n", user) == (True, False)


@pytest.mark.parametrize("family", [4, 6])
def test_the_manual_names_the_multicast_group_that_svipd_joins(make_cluster, family):
    section = (REPO / "doc/NETWORKS.md").read_text().split("## Ports")[1].split("\n## ")[0]
    group, = re.findall(r"\b239\.[\d.]+\d" if family == 4 else r"\bff15::[\da-f:]+", section)
    c = make_cluster(hosts=2, family=family, start=False, probe=False)
    c.start_svipd("h1")
    eventually(lambda: group in netns.run(c.hosts["h1"].ns, "ip", "maddr", "show", "dev", "eth0").split(), f"svipd has joined {group}")


def run_in_bash(block, typed=""):
    return subprocess.run(["bash", "-c", block], input=typed, capture_output=True, text=True, timeout=60)


@pytest.mark.ci
def test_passwords_that_sentinel_cannot_read_back_are_refused():
    guide = recipes("DEPLOY.md", "Redis and Sentinel on bare hosts")[0].partition("apt-get")[0] + ")"
    unusable = "", "a b", " a", "a ", "a\tb", "a\r", "it's", "'a'", 'a"b', "a\\b"
    for password in *unusable, "#k7$Qx&/w`9`z!p%s*\u00e4":
        for block, typed in (guide, f"{password}\nplain\n"), (guide, f"plain\n{password}\n"):
            assert run_in_bash(block, typed).returncode == (password in unusable), (block, typed)


def test_the_runbook_repairs_empty_passwords_in_sentinel_conf_where_none_is_needed(make_cluster):
    c = make_cluster(hosts=1, start=False, probe=False,
                     sentinel='sentinel auth-pass mymaster ""\nsentinel sentinel-pass "two words"\n')
    c.start(svipd=False)
    conf = c.hosts["h1"].dir / "sentinel.d/sentinel.conf"
    with c.redis("h1", SENTINEL_PORT) as s:
        s.call("SENTINEL", "FLUSHCONFIG")
    c.end("h1", "sentinel")
    c.start_sentinel("h1")
    assert c.hosts["h1"].procs["sentinel"].wait(60) == 1
    block = blocks_of("Sentinel cannot read its own file")[0].replace("/etc/$R/sentinel.conf", str(conf))
    assert run_in_bash("R=redis; systemctl() { :; }\n" + block).returncode == 0
    c.start_sentinel("h1")
    c.wait_sentinels()
    with c.redis("h1", SENTINEL_PORT) as s:
        s.call("SENTINEL", "SET", "mymaster", "auth-pass", "")
        s.call("SENTINEL", "CONFIG", "SET", "sentinel-pass", "")
    c.end("h1", "sentinel")
    c.start_sentinel("h1")
    c.wait_sentinels()


@pytest.mark.quick
def test_the_first_line_of_the_runbook_prepares_a_shell_on_a_host_without_svipd(make_cluster, tmp_path):
    c = make_cluster(hosts=1, start=False, probe=False)
    c.start(svipd=False)
    for port, password in (6379, "of redis $x"), (SENTINEL_PORT, " of\\sentinel"):
        with c.redis("h1", port) as r:
            r.call("ACL", "SETUSER", "admin", "on", f">{password}", "+@all")
    assert "%D%/shell.sh" in re.search("^dist_pkgdata_DATA.*", (REPO / "etc/local.mk").read_text(), re.M)[0]
    shutil.copy(REPO / "etc/shell.sh", tmp_path)
    first_line = PREAMBLE.replace("/usr/share/svipd", str(tmp_path))
    with netns.inside(c.hosts["h1"].ns):
        done = run_in_bash(f"""{first_line}
            echo $R; R={server("cli").removesuffix("-cli")} SENTINEL_OPTIONS='--user admin'
            (set -eu; $R-cli --user admin ACL WHOAMI; sentinel_cli ACL WHOAMI; find_files)""", "of redis $x\n of\\sentinel\n")
    product, redis_user, sentinel_user, refusal = done.stdout.strip().splitlines()
    assert product in ("redis", "valkey") and (redis_user, sentinel_user) == ("admin", "admin"), done
    assert done.returncode == 1 and refusal.startswith(f"{tmp_path}/redis-files.sh is missing")


@pytest.mark.ci
@pytest.mark.redis7
@pytest.mark.auto_failover_off
def test_the_runbook_gives_sentinels_user_what_a_failover_needs_and_no_more(make_cluster):
    """The user begins with only what Sentinel needs for monitoring. The old master is promoted last."""
    c = make_cluster(redis="user sentinel on >pw allchannels +ping +subscribe +role +publish +info +client|setname\n",
                     sentinel="sentinel auth-user mymaster sentinel\nsentinel auth-pass mymaster pw\n")
    assert "the old master's host when it is back" in read_section("The failover is overdue")
    for name in c.nodes:
        with netns.inside(c.hosts[name].ns):
            done = run_in_bash(f"R={server('cli').removesuffix('-cli')}\n{blocks_of('The failover is overdue')[0]}")
        assert (done.returncode, done.stdout, done.stderr) == (0, "OK\nOK\n", "")
        saved = re.search("^user sentinel .*", (c.hosts[name].dir / "redis-6379.d/redis.conf").read_text(), re.M)[0].split()
        assert "+config|rewrite" in saved and not {"+config", "+client"} & set(saved)
    for name in "h2", "h1":
        for command in ("wait-ready", "120"), ("handover", "--to", c.address(name)):
            done = c.svipctl(name, *command, timeout=130)
            assert done.returncode == 0, done
        with c.redis(name) as r:
            assert r.call("ACL", "LOG") == []


@pytest.mark.quick
def test_the_readme_is_short_and_its_setup_has_eight_plain_commands():
    assert len((REPO / "README.md").read_text().split()) <= 1500
    commands = "\n".join(read_steps()).splitlines()
    assert len(commands) <= 8
    assert [command for command in commands + read_sudo_commands()
            if re.search(r"[;&(`$\\]|<<|\|\|", command)] == []


# Nothing is executed under these definitions. Each command only logs itself, and fails if it is the chosen one. The rest
# of its pipeline then fails too, and is not logged, because it belongs to the same step.
PRETEND = r"""
PATH=/nonexistent HISTFILE= R=redis NEW=10.0.0.14 DIR=metrics OFFSET=1
pretend() {
    local input= IFS=' '
    if test -p /dev/stdin; then builtin read -r input || :; fi
    if test "$input" = failed; then builtin echo failed; return 1; fi
    builtin echo "$*" >>"$LOG"
    mapfile -t logged <"$LOG"
    local line count=0
    for line in "${logged[@]}"; do if test "$line" = "$*"; then count=$((count + 1)); fi; done
    if test "$count $*" = "$FAILING"; then builtin echo failed; return 1; fi
    builtin echo done
}
command_not_found_handle() { pretend "$@"; }
cd() { pretend cd "$@"; }
.() { pretend . "$@"; }
read() { pretend read "$@" && declare -g "${@: -1}=typed"; }
[() { pretend [ "$@"; }
date() { :; }
size_of() { builtin echo 1; }
unit=redis-server dir=/data copies=/root copy=/copy rdb=dump.rdb aof=appendonly.aof done=1 same_disk=1
dbfilename=$rdb appendonly=yes appendfilename=$aof appenddirname=appendonlydir
"""
# These change nothing, or remove only what the block has begun to write, so they may follow a failure.
HARMLESS = r"svipctl members|podman exec svipd svipctl wait-ready|jq .*|ls -lA|rm -rf /copy|rm -f (/copy/new|\S+\.part)"
HARMLESS += r"|mv metrics/svipd\.new metrics/svipd\.prom"  # An empty file must replace the old metrics.
# Each line of these blocks is an alternative to the others.
ALTERNATIVES = "./bootstrap demo", "ufw allow"


def command_blocks():
    """The blocks for a shell in the whole manual."""
    for page in REPO / "README.md", *sorted(REPO.glob("doc/**/*.md")):
        for language, block in re.findall(r"^ *```(\w*)\n(.*?)^ *```", page.read_text(), re.S | re.M):
            block = textwrap.dedent(block)
            is_for_shell = language == "sh" or not language and re.match(r"# 1\.|\./|svip(d|ctl) |system|apt", block)
            if is_for_shell and not block.startswith(("#!", *ALTERNATIVES)):
                yield from ((page.name, step) for step in re.split(r"^# \d+\. .*\n", block, flags=re.M) if step)


def paste(directory, block, failing=""):
    """Pastes a block into an interactive shell in which one command fails. Returns the commands that were run."""
    log, keys = directory / "log", directory / "keys"
    log.write_text("")
    keys.write_text(PRETEND + block)
    with keys.open() as stdin:
        done = subprocess.run(["/bin/bash", "--norc", "--noediting", "-i"], stdin=stdin, capture_output=True, text=True,
                              env={"LOG": str(log), "FAILING": failing}, cwd=directory, start_new_session=True,
                              timeout=60)
    assert not re.search("syntax error|unbound variable|event not found", done.stderr), block + done.stderr
    return log.read_text().splitlines()


def steps_after_a_failure(directory, block):
    """Lets each command of a block fail in turn, and yields it with the first that should not have followed it."""
    block = re.sub(r"(?<= )>>?(\$\(.*?\)|[/$\w][^\s;)]*)", ">/dev/null", block)
    block = re.sub(r"(?<!\S)\./bootstrap", "bootstrap", block)
    block = re.sub(r"(while|until) .*; do sleep 1; done", ":", block)  # A failed condition is no error.
    block = re.sub(r"(for host in \S+) [^;]*", r"\1", block)  # One host's failure does not concern the next.
    for variant in {re.sub(r"\bif .*?; then", f"if {answer}; then", block) for answer in ("true", "false")}:
        commands = paste(directory, variant)
        for n, command in enumerate(commands):
            run = paste(directory, variant, f"{commands[:n + 1].count(command)} {command}")
            assert run[:n + 1] == commands[:n + 1]
            yield from [(command, step) for step in run[n + 1:] if not re.fullmatch(HARMLESS, step)][:1]


@pytest.mark.ci
def test_no_pasted_block_goes_on_after_a_failed_command(tmp_path):
    blocks = list(command_blocks())
    assert {"README.md", "DEPLOY.md", "RUNBOOK.md"} <= {page for page, _ in blocks}
    assert list(steps_after_a_failure(tmp_path, "svipctl wait-ready\nreboot\n")) == [("svipctl wait-ready", "reboot")]
    assert list(steps_after_a_failure(tmp_path, "cli PING; echo RESET | cli\n")) == [("cli PING", "cli")]
    found = [f"{page}: after `{failed}` has failed, `{step}` runs"
             for page, block in blocks for failed, step in steps_after_a_failure(tmp_path, block)]
    assert not found, "\n".join(found)
