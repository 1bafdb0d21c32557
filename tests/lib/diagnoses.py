# SPDX-License-Identifier: BSD-2-Clause
"""Reading what svipctl says is wrong."""

import json


def flat(text):
    return " ".join(text.split())


def causes(c, name):
    return {cause["cause"]: cause for cause in c.status(name)["causes"]}


def verdict(c, name, seconds=0):
    """The cause that stands against it; None: ready."""
    done = c.svipctl(name, "-j", "wait-ready", str(seconds), timeout=seconds + 20)
    answer = json.loads(done.stdout)
    assert done.returncode == (0 if answer["ready"] else 1)
    assert answer["ready"] or answer["instances"][0]["next"]
    return answer["instances"][0]["cause"]
