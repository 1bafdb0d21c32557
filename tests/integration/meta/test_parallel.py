# SPDX-License-Identifier: BSD-2-Clause
"""`run -j`, with small tests that note when they begin and end."""

import os
import subprocess

import pytest
from cluster import REPO
from netns import eventually

pytestmark = pytest.mark.ci

PREAMBLE = """
import os, pathlib, time, pytest
HERE = pathlib.Path(__file__).parent
@pytest.fixture(autouse=True)
def note(request):
    print("begin", request.node.name, file=open(HERE / "events", "a"), flush=True)
    yield
    print("end", request.node.name, file=open(HERE / "events", "a"), flush=True)
"""


def begin_run(directory, jobs, tests, *options):
    (directory / "test_small.py").write_text(PREAMBLE + tests)
    return subprocess.Popen([REPO / "tests/integration/run", "-j", str(jobs), "--keep", directory / "results", "-c", "pytest.ini",
                             "-p", "conftest", *options, directory / "test_small.py"],
                            stdout=subprocess.PIPE, text=True, env={**os.environ, "PYTEST_ADDOPTS": ""})


def finish(process):
    lines = process.communicate(timeout=120)[0].splitlines()
    return process.returncode, lines[-1], "\n".join(lines)


def read_events(directory):
    return (directory / "events").read_text().splitlines()


def test_an_interrupted_run_goes_on_and_keeps_its_failures(tmp_path):
    tests = """
def test_good(): pass
def test_bad(): assert False, "the " + "details"
def test_long():
    if not (HERE / "hurry").exists(): time.sleep(100)
"""
    first = begin_run(tmp_path, 1, tests)
    assert any("the details" in line for line in first.stdout)
    eventually(lambda: "begin test_long" in read_events(tmp_path), "the last test runs")
    first.terminate()
    first.communicate(timeout=60)
    (tmp_path / "hurry").touch()

    status, last, said = finish(begin_run(tmp_path, 2, tests))
    assert (status, last) == (1, "2 passed, 1 failed, 0 skipped") and "the details" in said
    assert [event for event in read_events(tmp_path) if "begin" in event] == [
        "begin test_good", "begin test_bad", "begin test_long", "begin test_long"]


def test_a_test_whose_process_dies_has_failed(tmp_path):
    status, last, said = finish(begin_run(tmp_path, 2, "def test_dies(): os._exit(0)\ndef test_good(): pass\n"))
    assert (status, last) == (1, "1 passed, 1 failed, 0 skipped") and "test_dies (it has no result)" in said


def test_heavy_tests_never_meet_and_one_that_is_alone_comes_last(tmp_path):
    tests = """
@pytest.mark.alone
def test_alone(): pass
@pytest.mark.heavy
@pytest.mark.parametrize("n", range(3))
def test_heavy(n): time.sleep(0.5)
"""
    assert finish(begin_run(tmp_path, 3, tests))[:2] == (0, "4 passed, 0 failed, 0 skipped")
    names = ["test_heavy[0]", "test_heavy[1]", "test_heavy[2]", "test_alone"]
    assert read_events(tmp_path) == [f"{what} {name}" for name in names for what in ("begin", "end")]


def test_a_release_runs_what_ci_does_not_except_the_watches(tmp_path):
    tests = """
def test_unmarked(): pass
@pytest.mark.ci("1")
@pytest.mark.parametrize("n", [1, 2])
def test_case(n): pass
@pytest.mark.quick
def test_quick(): pass
@pytest.mark.watch
def test_watch(): pass
"""
    assert finish(begin_run(tmp_path, 1, tests, "--tier", "release"))[:2] == (0, "2 passed, 0 failed, 0 skipped")
    assert read_events(tmp_path)[::2] == ["begin test_unmarked", "begin test_case[2]"]
