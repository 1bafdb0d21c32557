# SPDX-License-Identifier: BSD-2-Clause
"""The shell code of the Ansible role, with stubs for systemctl and svipctl, in each state that a unit can have."""

import json
import os
import subprocess
import textwrap

import pytest
from cluster import REPO

pytestmark = pytest.mark.ci

ROLE = REPO / "etc/ansible/roles/svipd"


def run_with_stubs(directory, script, state, svipctl="exit 1"):
    stubs = {"systemctl": f'[ "$1" = -q ] || echo {state}; [ {state} = active ]', "svipctl": svipctl,
             "runuser": ":", "sleep": ":"}
    for name, body in stubs.items():
        (directory / name).write_text(f"#!/bin/sh\n{body}\n")
        (directory / name).chmod(0o755)
    return subprocess.run(["sh", "-c", script], cwd=directory, capture_output=True, text=True, timeout=60,
                          env={"PATH": f"{directory}:{os.environ['PATH']}"})


def read_script(file):
    text = (ROLE / file).read_text().split("ansible.builtin.shell: |\n")[1].split("  environment:")[0]
    return textwrap.dedent("".join(line for line in text.splitlines(True) if line.startswith("    ")))


@pytest.mark.parametrize("state, svipctl, runs", [
    ("active", "exit 1", True), ("activating", ":", True), ("activating", "[ -e asked ] || ! touch asked", True),
    ("activating", "exit 1", False), ("inactive", "exit 1", False)])
def test_a_starting_svipd_counts_as_running_unless_it_never_answers(tmp_path, state, svipctl, runs):
    assert (run_with_stubs(tmp_path, read_script("tasks/running.yml"), state, svipctl).returncode == 0) == runs


@pytest.mark.parametrize("state, runs", [
    ("active", True), ("activating", True), ("inactive", False), ("failed", False)])
def test_a_starting_svipd_is_reloaded_and_a_starting_keepalived_is_seen(tmp_path, state, runs):
    reloaded = "reload" in run_with_stubs(tmp_path, read_script("handlers/main.yml"), state, 'echo "$1"').stdout
    shown = run_with_stubs(tmp_path, f"sh {ROLE}/files/keepalived-switch show missing.conf", state).stdout
    assert [reloaded, json.loads(shown)["keepalived"]] == [runs, runs]
