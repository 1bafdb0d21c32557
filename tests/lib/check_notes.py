# SPDX-License-Identifier: BSD-2-Clause
"""Reads the notes of `svipctl check` on a host with systemd, and runs their commands."""

import json

from netns import eventually
from servers import REDIS_PASSWORD, SENTINEL_PASSWORD


def notes(host, prefix=""):
    """The notes of a check in which systemd has answered. `prefix` is a command that runs svipctl."""
    def examined():
        rows = json.loads(host.sh(f"{prefix} svipctl -j check || :"))["checks"]
        return any(row["name"] == "systemd" for row in rows) and rows
    found = [row for row in eventually(examined, "check examines the units", patience=60) if row.get("note")]
    assert all(row["verdict"] == "ok" for row in found), found
    return found


def cure(host, rows):
    for command in (command for row in rows for command in row["remedy_commands"]):
        if command.startswith("svipctl tune"):
            command += " --yes || [ $? = 3 ]"  # what it leaves shows in the next check
        password = SENTINEL_PASSWORD if " SENTINEL " in command else REDIS_PASSWORD
        host.sh(f"echo {password} | {command}" if "--askpass" in command else command)
