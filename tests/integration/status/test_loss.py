# SPDX-License-Identifier: BSD-2-Clause
"""What `history` says that a change of master has lost agrees with a writer's own count."""

import json
import time

import pytest

from automatic import break_replication, call, make_automatic
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

WRITE_BYTES = 40, 52  # one of a Writer's commands in the replication stream
HELLO_BYTES = 400     # a second, from all Sentinels


def verdict(c, name, new, *words, **fields):
    def last():
        return json.loads(c.svipctl(name, "-j", "history").stdout)["moves"][-1]

    def there():
        move = last()
        return c.host_of(move["to"]) == new and move.get("loss") in words and fields.items() <= move.items() and move
    return eventually(there, lambda: f"{name}: {words} {fields}: {last()}", patience=40)


def lost(c, writer, master):
    writer.wait_writing()
    with c.redis(master) as r:
        return writer.lost(r)


def test_a_handover_loses_nothing(cluster):
    c = cluster
    writer = c.writer()
    c.handover("h1")
    new = c.wait_settled(but=["h1"])
    assert lost(c, writer, new) == 0
    for name in c.nodes:
        verdict(c, name, new, "none", lost_bytes=0)
        eventually(lambda: "nothing was lost" in c.hosts[name].log(), "it is logged")
    assert c.svipctl("h1", "history").stdout.endswith("  nothing\n")
    assert 'svipd_vip_last_move_lossless{vip="mymaster"} 1' in c.svipctl("h1", "metrics").stdout


@pytest.mark.quick
def test_the_last_moments_of_a_crash_cannot_be_seen(make_cluster):
    c = make_automatic(make_cluster)
    writer = c.writer()
    time.sleep(1)
    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    count = lost(c, writer, new)
    for name in c.nodes:
        assert verdict(c, name, new, "none-known", "lost", loss_final=False)["lost_bytes"] <= count * WRITE_BYTES[1] * 2


@pytest.mark.parametrize("writes", [True, False], ids=["busy", "idle"])
def test_a_master_that_returns_from_a_partition_makes_the_answer_exact(make_cluster, writes):
    c = make_cluster()
    for name in ("h2", "h3"):  # as by default, so that the old master keeps its offset until svipd has reconnected
        call(c, name, "CONFIG", "SET", "repl-diskless-sync", "yes")
        call(c, name, "CONFIG", "SET", "repl-diskless-sync-delay", "5")
    direct = c.writer(vip=c.address("h1"), timeout=5)
    if not writes:
        direct.kill()
    time.sleep(2.5)
    c.isolate("h1", keep=["client"])
    began = time.monotonic()
    new = c.wait_settled(but=["h1"], patience=60)
    verdict(c, new, new, "none-known")
    c.heal()
    moves = [verdict(c, name, new, "lost" if writes else "none", loss_final=True) for name in c.nodes]
    if not writes:  # although its own Sentinel's hello messages have advanced its offset
        return
    seconds = time.monotonic() - began
    with c.redis(new) as r:
        count = direct.lost(r)
    print(count, "writes in", seconds, "s:", moves[0]["loss_text"])
    for move in moves:
        assert count * WRITE_BYTES[0] <= move["lost_bytes"] <= (count + 2) * WRITE_BYTES[1] + (seconds + 2) * HELLO_BYTES


def test_a_stale_replica_loses_what_it_lacks_and_everybody_is_told(make_cluster):
    c = make_cluster(down_after=3000)
    script = c.dir / "notify"
    script.write_text(f'#!/bin/sh\n[ $3 != LOSS ] || echo $SVIPD_REASON $SVIPD_LOST_BYTES $SVIPD_LOST_MS >>{c.hosts["h2"].dir}/told\n')
    script.chmod(0o755)
    c.write_config("h2", c.config(notify=f'"{script}"'))
    assert c.svipctl("h2", "reload").returncode == 0
    call(c, "h3", "CONFIG", "SET", "replica-priority", "0")
    writer = c.writer()
    break_replication(c, "h2")
    began = time.monotonic()
    time.sleep(4)
    c.power_off("h1")
    seconds = time.monotonic() - began
    c.wait_holder("h2", patience=60)
    count = lost(c, writer, "h2")
    move, _ = (verdict(c, name, "h2", "lost", loss_final=False) for name in ("h2", "h3"))
    print(count, "writes in", seconds, "s:", move["loss_text"], c.svipctl("h3", "history").stdout, c.svipctl("h3", "status").stdout)
    assert count * WRITE_BYTES[0] / 3 <= move["lost_bytes"] <= (count + 2) * WRITE_BYTES[1] + (seconds + 2) * HELLO_BYTES
    assert seconds / 4 <= move["lost_ms"] / 1000 <= seconds * 3
    told = c.hosts["h2"].dir / "told"
    eventually(lambda: told.exists() and told.read_text().startswith("lost "), told.read_text)
    eventually(lambda: "bytes were lost, about" in c.hosts["h3"].log(), "it is logged")
    assert "lost:     mymaster failed over" in c.svipctl("h3", "status").stdout
    assert "svipd_vip_last_loss_timestamp_seconds{" in c.svipctl("h3", "metrics").stdout
