# SPDX-License-Identifier: BSD-2-Clause
"""What the processes of a group cost: processor time, memory and wake-ups, and the packets of their host."""

import contextlib
import ctypes
import os
import re
import time
from pathlib import Path
from typing import NamedTuple

from netns import libc, now

TICK = os.sysconf("SC_CLK_TCK")


class Process(NamedTuple):
    seconds: float  # of processor time, with that of the children that it has waited for
    wakes: int
    kib: int        # of private memory
    pss: int        # KiB, with its share of what it shares


class Sample(NamedTuple):
    when: float
    processes: dict
    packets: int


def _stat(pid):
    """The fields of /proc/PID/stat after the program's name."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def processor_seconds(pid):
    """Reads the CPU clock of a process, which counts the nanoseconds of all its threads. For its dead children there are only ticks."""
    clock = ctypes.c_int()
    if error := libc.clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value) + sum(map(int, _stat(pid)[13:15])) / TICK


def _process(pid):
    threads = "".join(path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/status"))
    memory = Path(f"/proc/{pid}/smaps_rollup").read_text()

    def total(name, text):
        return sum(map(int, re.findall(rf"^{name}:\s+(\d+)", text, re.M)))
    return Process(processor_seconds(pid), total("voluntary_ctxt_switches", threads), total("Private_(?:Clean|Dirty)", memory),
                   total("Pss", memory))


def _packets(pid):
    """How many packets the host of a process has sent and received."""
    counts = re.search(r"eth0:(.*)", Path(f"/proc/{pid}/net/dev").read_text())[1].split()
    return int(counts[1]) + int(counts[9])


def sample(group):
    """Reads the counters of a process group, given the id of its leader."""
    processes = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            if int(_stat(pid)[2]) == group:
                processes[pid] = _process(pid)
    return Sample(now(), processes, _packets(group))


def between(before, after):
    """Returns the cost between two samples, of the processes that are in both. `cpu` is in percent of a core; `wakes` and `packets`
    are per second."""
    seconds = after.when - before.when
    pairs = [(before.processes[pid], process) for pid, process in after.processes.items() if pid in before.processes]
    return {"seconds": round(seconds, 1),
            "cpu": round(100 * sum(b.seconds - a.seconds for a, b in pairs) / seconds, 4),
            "wakes": round(sum(b.wakes - a.wakes for a, b in pairs) / seconds, 1),
            "kib": sum(b.kib for _, b in pairs), "pss": sum(b.pss for _, b in pairs),
            "packets": round((after.packets - before.packets) / seconds, 1)}


def watch(groups, seconds):
    """Watches {name: process group} for so long. Returns {name: the result of between()}."""
    before = {name: sample(group) for name, group in groups.items()}
    time.sleep(seconds)
    return {name: between(before[name], sample(group)) for name, group in groups.items()}
