# SPDX-License-Identifier: BSD-2-Clause
"""Restarting svipd or Sentinel, and what svipd leaves for its successor."""

import signal
import struct

from netns import from_svipd

BY_LEASE, BY_CONSENT = 1, 2  # enum held of src/vip/holds.c
GOES_ON = "resuming the previous process's lease"


def lease_end(c, name, rate=1.0):
    """What the holder has told the kernel last, from its record for a successor, as now() has it. None: it has let go."""
    record = next(c.hosts[name].dir.glob("*.holds")).read_bytes()  # struct record of src/vip/holds.c
    assert record.startswith(b"SVIPHLD1")
    return from_svipd(struct.unpack_from("=q", record, 136)[0], rate) if record[81] in (BY_LEASE, BY_CONSENT) else None


def replace(c, name, release, sig=signal.SIGUSR2):
    """Ends svipd there and starts that of another release."""
    assert c.end(name, "svipd", sig) == (-sig if sig == signal.SIGKILL else 0)
    c.hosts[name].release = release
    c.start_svipd(name)
    assert c.status(name), c.hosts[name].log()[-2000:]


def restart(c, names, files=None):
    """Kills these Sentinels and starts them again, with the files of before when there are any."""
    for name in names:
        c.end(name, "sentinel")
    for name in names:
        if files:
            (c.hosts[name].dir / "sentinel.d/sentinel.conf").write_text(files[name])
        c.start_sentinel(name)
