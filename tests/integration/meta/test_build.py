# SPDX-License-Identifier: BSD-2-Clause
"""Properties of the executables, and code that must also work with musl."""

import re
import shutil
import subprocess

import pytest
from cluster import REPO, program
from preload import no_asan

SCHEDULING = r"""
#include <stdio.h>
#include "os/realtime.h"

int main(void)
{
	struct realtime got;

	realtime_init(&got);
	printf("%d %d", got.schedule, realtime_policy());
	realtime_child();
	printf(" %d", realtime_policy());
}
"""


def run(*argv, **options):
    return subprocess.run(argv, text=True, stdout=subprocess.PIPE, check=True, **options).stdout


@pytest.mark.ci
@no_asan
@pytest.mark.parametrize("name", ["svipd", "svipctl"])
def test_large_static_buffers_are_not_in_the_executable(name):
    """One non-zero initialiser, such as .fd = -1, puts the whole struct into .data."""
    symbols = [line.split() for line in run("nm", "--size-sort", "--radix=d", program(name)).splitlines()]
    if not symbols:
        pytest.skip("the executable is stripped")
    assert [s for s in symbols if s[1] in "dD" and int(s[0]) > 16384] == []


@pytest.mark.ci
def test_no_source_uses_the_scheduling_calls_that_musl_lacks():
    calls = re.compile(r"\bsched_[gs]et(scheduler|param)\([^)]")
    assert [file.name for file in REPO.glob("src/**/*.c") if calls.search(file.read_text())] == []


@pytest.mark.ci
@pytest.mark.skipif(not shutil.which("musl-gcc"), reason="needs musl-gcc (Debian: musl-tools)")
def test_real_time_priority_is_set_and_dropped_with_musl(tmp_path):
    if subprocess.run(["chrt", "--fifo", "1", "true"]).returncode != 0:
        pytest.skip("missing privilege: real-time scheduling")
    run("musl-gcc", "-D_GNU_SOURCE", f"-I{REPO}/include", f"-I{REPO}/src", "-o", tmp_path / "test", REPO / "src/os/realtime.c",
        "-xc", "-", input=SCHEDULING)
    assert run(tmp_path / "test") == "0 1 0", "no error, SCHED_FIFO, SCHED_OTHER"
