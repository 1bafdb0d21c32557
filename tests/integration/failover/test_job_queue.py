# SPDX-License-Identifier: BSD-2-Clause
"""A job queue of the kind that doc/CLIENTS.md advises, at the VIP."""

import contextlib
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from netns import eventually
from resp import Resp, RespError

JOBS = 200000  # more than the workers can take during the test


def test_a_queue_that_takes_its_jobs_with_blmove_loses_none_in_handovers(make_cluster):
    c = make_cluster()
    with c.redis("h1") as r:
        for first in range(0, JOBS, 1000):
            r.call("RPUSH", "waiting", *range(first, first + 1000))
    ended, taken = threading.Event(), []

    def work():
        while not ended.wait(0.05):
            with contextlib.suppress(OSError, RespError), Resp(c.all_vips()[0], 6379, ns=c.hosts["client"].ns) as link:
                while not ended.is_set():
                    job = link.call("BLMOVE", "waiting", "running", "LEFT", "RIGHT", 1)
                    time.sleep(0.005)
                    link.call("SADD", "done", job)
                    link.call("LREM", "running", 1, job)
                    taken.append(job)
    with ThreadPoolExecutor(4) as pool:
        workers = [pool.submit(work) for _ in range(4)]
        try:
            for name in "h2", "h3", "h1":
                for command in ("wait-ready", "120"), ("handover", "--to", c.address(name)):
                    done = c.svipctl(name, *command, timeout=130)
                    assert done.returncode == 0, done
                before = len(taken)
                eventually(lambda: len(taken) > before + 10, "the workers go on")
        finally:
            ended.set()
    assert [worker.exception() for worker in workers] == [None] * 4
    with c.redis("h1") as r:
        kept = {*r.call("SMEMBERS", "done"), *r.call("LRANGE", "running", 0, -1), *r.call("LRANGE", "waiting", 0, -1)}
    assert len(kept) == JOBS
