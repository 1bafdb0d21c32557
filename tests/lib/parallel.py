# SPDX-License-Identifier: BSD-2-Clause
"""The queue from which the pytest processes of `tests/integration/run -j N` take their tests, and the summary of their results.

A process claims a test by making a directory in the queue, which lasts for one run. The results have a directory of their own, and a
test that has a result there does not run again. So a run that keeps this directory goes on where it was interrupted.

    parallel.py QUEUE RESULTS    prints the summary, and exits with 1 unless every test has passed or was skipped
"""

import fcntl
import hashlib
import json
import os
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

PROGRESS_FD = 3  # opened by tests/integration/run
# The deadlines in the tests hold with this many clusters on two cores. Further processes start a test only while there is spare CPU.
STEADY_WORKERS = 4
SPARE_SHARE = 0.4  # of all cores; it leaves room for the running tests' bursts, such as a boot
SAMPLE_SECONDS = 2
SLOWEST_FILES = 10


def name_file(nodeid: str) -> str:
    return hashlib.sha256(nodeid.encode()).hexdigest()


def write_whole(path: Path, value: Any) -> None:
    """An interruption leaves either all of the file or none."""
    partial = path.with_suffix(f".{os.getpid()}")
    with open(partial, "w") as file:
        json.dump(value, file)
        file.flush()
        os.fsync(file.fileno())
    partial.rename(path)


def read_result(results: Path, nodeid: str) -> dict[str, Any]:
    """A test without a result has failed, for example because its process has crashed."""
    path = results / name_file(nodeid)
    if path.exists():
        return json.loads(path.read_text())
    return {"outcome": "failed", "seconds": 0, "reason": "(it has no result)", "failures": []}


def read_cpu_ticks() -> tuple[int, int]:
    """The spare ticks and all ticks since the boot. What runs with a positive nice value gives way, and so counts as spare."""
    with open("/proc/stat") as stat:
        user, nice, system, idle, *others = map(int, stat.readline().split()[1:9])
    return nice + idle, user + nice + system + idle + sum(others)


def measure_spare_share() -> float:
    spare_before, all_before = read_cpu_ticks()
    time.sleep(SAMPLE_SECONDS)
    spare, all_ticks = read_cpu_ticks()
    return (spare - spare_before) / (all_ticks - all_before)


def describe_failures(reports: list[pytest.TestReport]) -> list[str]:
    """The errors, and then the output of all phases: booted hosts print their journals only when the test is torn down."""
    errors = [report.longreprtext for report in reports if report.failed]
    sections = dict(section for report in reports for section in report.sections)
    return errors and errors + [f"---- {title} ----\n{text}" for title, text in sections.items()]


class Worker:
    """The pytest plugin of one process. They count from 1; number 0 runs after the others, and takes the tests marked `alone`."""

    def __init__(self, number: int, queue: Path, results: Path) -> None:
        self.number, self.queue, self.results = number, queue, results
        self.reports: list[pytest.TestReport] = []

    def choose_tests(self, items: list[pytest.Item]) -> list[pytest.Item]:
        """Only the first process takes the tests marked `heavy`, so that they never meet. It begins with them, as they take longest."""
        alone = [item for item in items if item.get_closest_marker("alone")]
        heavy = [item for item in items if item.get_closest_marker("heavy") and item not in alone]
        others = [item for item in items if item not in alone and item not in heavy]
        if alone:
            (self.queue / "alone").touch()
        return {0: alone, 1: heavy + others}.get(self.number, others)

    def is_open(self, item: pytest.Item) -> bool:
        return not (self.queue / name_file(item.nodeid)).exists() and not (self.results / name_file(item.nodeid)).exists()

    def claim(self, item: pytest.Item) -> bool:
        try:
            (self.queue / name_file(item.nodeid)).mkdir()
        except FileExistsError:
            return False
        return True

    def wait_for_spare_cpu(self, items: list[pytest.Item]) -> None:
        """One process measures at a time, so that the next one sees the load of the test that has just begun."""
        with open(self.queue / "measuring", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            while any(map(self.is_open, items)) and measure_spare_share() < SPARE_SHARE:
                pass

    def take_test(self, items: list[pytest.Item]) -> pytest.Item | None:
        """Removes the claimed test from the list, and with it those before it, which others have taken."""
        if self.number > STEADY_WORKERS:
            self.wait_for_spare_cpu(items)
        while items:
            item = items.pop(0)
            if self.is_open(item) and self.claim(item):
                return item
        return None

    def store_result(self, item: pytest.Item) -> None:
        failures = describe_failures(self.reports)
        outcome = "failed" if failures else "skipped" if any(report.skipped for report in self.reports) else "passed"
        reason = next((report.longrepr[2] for report in self.reports if isinstance(report.longrepr, tuple)), "")
        seconds = sum(report.duration for report in self.reports)
        write_whole(self.results / name_file(item.nodeid), {"outcome": outcome, "seconds": seconds, "reason": reason, "failures": failures})

    def print_result(self, item: pytest.Item) -> None:
        result = read_result(self.results, item.nodeid)
        count, word = len(os.listdir(self.results)), {"passed": "ok", "failed": "FAILED", "skipped": "skip"}[result["outcome"]]
        lines = [f"[{count:3}/{len(item.session.items)}] {word:6} {result['seconds']:3.0f} s  {item.nodeid}", *result["failures"]]
        with open(PROGRESS_FD, "w", errors="replace", closefd=False) as progress:
            progress.write("\n".join(lines) + "\n")

    def print_earlier_failures(self, items: list[pytest.Item]) -> None:
        for item in items:
            if read_result(self.results, item.nodeid)["failures"]:
                self.print_result(item)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.reports.append(report)

    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if session.testsfailed or session.config.option.collectonly:
            return None  # pytest reports an error of the collection itself
        write_whole(self.queue / "tests", [item.nodeid for item in session.items])
        if self.number == 1:
            self.print_earlier_failures(session.items)
        items = self.choose_tests(session.items)
        while not session.shouldfail and (item := self.take_test(items)):
            self.reports = []
            item.config.hook.pytest_runtest_protocol(item=item, nextitem=None)
            if session.shouldstop:
                break  # the interruption may have failed the test
            self.store_result(item)
            self.print_result(item)
        return True


def print_summary(queue: Path, results: Path) -> bool:
    """Returns whether all tests have passed or were skipped."""
    by_test = {nodeid: read_result(results, nodeid) for nodeid in json.loads((queue / "tests").read_text())}
    seconds: Counter[str] = Counter()
    for nodeid, result in by_test.items():
        seconds[nodeid.partition("::")[0]] += result["seconds"]
    print("The slowest files, by the sum of their tests:")
    for file, total in seconds.most_common(SLOWEST_FILES):
        print(f"{total:6.0f} s  {file}")
    skips = Counter(result["reason"].removeprefix("Skipped: ") for result in by_test.values() if result["outcome"] == "skipped")
    for reason, count in skips.items():
        print(f"SKIPPED [{count}] {reason}")
    for nodeid, result in by_test.items():
        if result["outcome"] == "failed":
            print(f"FAILED {nodeid} {result['reason']}".rstrip())
    counts = Counter(result["outcome"] for result in by_test.values())
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return counts["failed"] == 0


if __name__ == "__main__":
    sys.exit(0 if print_summary(Path(sys.argv[1]), Path(sys.argv[2])) else 1)
