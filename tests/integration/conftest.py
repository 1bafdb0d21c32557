# SPDX-License-Identifier: BSD-2-Clause
"""Fixtures: clusters that are checked and removed at the end of each test, and the record of what was measured.

    ./run                              all tests, four at a time
    ./run -j 4 --tier quick            those of ./bootstrap check
    ./run test_failover.py -k planned  some of them, one after the other

In the environment: SVIPD and SVIPCTL (the programs to test), SVIP_RESULTS (a file that gets a JSON line for each
measurement), SVIP_KEEP (a directory that gets all files of clusters of failed tests), SVIP_LOSS_SECONDS (how long
the tests under loss run, 60), SVIP_FAILOVERS (how many failovers in a row, 2), SVIP_MOVES (moves of each kind under
clients, 2), SVIP_SEED (of the tests that draw at random), SVIP_RESTARTS (of the holder in a row, 5), SVIP_GENTLE (not
empty: at a test's end the daemons are stopped, not killed, so that a build with --enable-coverage writes down what has
run; `make coverage-report` then tells), SVIP_SOAK (not empty: also the tests marked `soak`, which take many
minutes each). pytest.ini explains the marks.
"""

import ctypes
import json
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import netns
import parallel
import pytest
from _pytest.runner import runtestprotocol
from cluster import Cluster, close_all, program, server_version

# Helpers whose failed assertions shall show their values, as those of tests do.
pytest.register_assert_rewrite("announcements", "certificates", "configs", "connections", "diagnoses", "handovers", "hostnames",
                               "initscript", "nat", "restarts", "web")

PR_SET_CHILD_SUBREAPER = 36
TIERS = ("quick", "ci")

_recorded = []
_again = []
_stalls = None

# A process of its own that only sleeps, and says when it slept too long: the machine stood still, or was taken away by others.
STALL = 0.3
WATCH = f"""
import time
last = time.monotonic()
while True:
    time.sleep(0.02)
    t = time.monotonic()
    if t - last > {STALL}:
        print(last, t, flush=True)
    last = t
"""


def pytest_addoption(parser):
    parser.addoption("--tier", choices=(*TIERS, "release"),
                     help="only the tests with this mark, with fixed seeds; release: those with neither mark, except long watches")
    parser.addoption("--queue", type=Path, help="for ./run: the directory in which parallel processes claim their tests")
    parser.addoption("--results", type=Path, help="for ./run: the directory that gets their results")
    parser.addoption("--worker", type=int, help="for ./run: the number of this process")


def pytest_configure(config):
    if config.option.queue:
        config.pluginmanager.register(parallel.Worker(config.option.worker, config.option.queue, config.option.results))
    if config.option.tier:
        for name in ("SEED", "SVIP_SEED"):
            os.environ.setdefault(name, "1")


def case_of(item):
    """The id of a parametrized test's case, as pytest prints it in brackets."""
    return item.name.partition("[")[2][:-1]


def tier_of(item):
    """The first tier whose mark the test has. A mark with arguments applies only to the cases that it names."""
    unmarked = None if item.get_closest_marker("watch") else "release"
    return next((tier for tier in TIERS for mark in item.iter_markers(tier) if not mark.args or case_of(item) in mark.args), unmarked)


def check_named_cases(items):
    """A case that was renamed must not drop out of its tier unnoticed."""
    cases = {(item.function, case_of(item)) for item in items}
    unknown = {f"{item.originalname}[{case}]" for item in items for tier in TIERS for mark in item.iter_markers(tier)
               for case in mark.args if (item.function, case) not in cases}
    if unknown:
        raise pytest.UsageError(f"marks name cases that do not exist: {', '.join(sorted(unknown))}")


def missing_privilege(item):
    """What the test needs and this machine does not allow, or None. ./run has tried that."""
    namespaces = os.environ.get("SVIP_NAMESPACES", "root")
    needs_root = item.get_closest_marker("root")
    if namespaces == "none" and (needs_root or "namespaces" in item.fixturenames):
        return "network namespaces"
    return "root" if namespaces == "user" and needs_root else None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    tier = config.option.tier
    if tier and not any("[" in argument for argument in config.args):
        check_named_cases(items)
    for item in items:
        if item.get_closest_marker("redis7") and server_version() < (7, 0):
            item.add_marker(pytest.mark.skip(reason="needs Redis 7.0 or later"))
        if missing := missing_privilege(item):
            item.add_marker(pytest.mark.skip(reason=f"missing privilege: {missing}"))

    def wanted(item):
        return tier in (None, tier_of(item)) and (os.environ.get("SVIP_SOAK") or not item.get_closest_marker("soak"))
    config.hook.pytest_deselected(items=[item for item in items if not wanted(item)])
    items[:] = filter(wanted, items)


def pytest_sessionstart(session):
    global _stalls

    def end(*_):
        session.shouldstop = "ended by a signal"  # in case the test's cleanup replaces the exception with another
        pytest.exit(session.shouldstop, 143)
    for sig in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(sig, end)
    _stalls = tempfile.NamedTemporaryFile("r+")
    session.watch = subprocess.Popen([sys.executable, "-c", WATCH], stdout=_stalls)


def pytest_sessionfinish(session):
    close_all()
    session.watch.kill()
    session.watch.wait()


def stalls(since):
    _stalls.seek(0)
    spans = [tuple(map(float, line.split())) for line in _stalls if line.endswith("\n")]
    return [(begin, end) for begin, end in spans if end > since]


def pytest_runtest_protocol(item, nextitem):
    """A test that failed while the machine itself stood still for a good part of a lease is run again, and says so.

    Not when a checker found something: there must never be two holders, whatever the machine does. Nor in the tests of a release,
    whose own load could be the cause.
    """
    repeats = 0 if item.config.option.tier == "release" else 2
    for again in range(repeats + 1):
        since = time.monotonic()
        item.problems = []
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        reports = runtestprotocol(item, nextitem=nextitem, log=False)
        stood = stalls(since)
        what = ", ".join(f"{end - begin:.2f} s" for begin, end in stood)
        if again < repeats and stood and not item.problems and any(r.failed for r in reports):
            _again.append(f"{item.nodeid}: run again, for the machine stood still: {what}")
            _again.extend(str(r.longrepr).splitlines()[-1] for r in reports if r.failed)
            continue
        for report in reports:
            if stood and report.failed:
                report.sections.append(("the machine stood still", what))
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
        return True


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """Runs the test and then the checkers, so that what they find is the test's failure."""
    names = pyfuncitem._fixtureinfo.argnames
    netns.deadlines_allowed = tier_of(pyfuncitem) != "quick"
    try:
        pyfuncitem.obj(**{name: pyfuncitem.funcargs[name] for name in names})
    finally:
        problems = pyfuncitem.problems = [p for cluster in getattr(pyfuncitem, "clusters", []) for p in cluster.problems()]
    assert not problems, "\n".join(problems)
    return True


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        for cluster in getattr(item, "clusters", []):
            report.sections.append((f"cluster {cluster.prefix}", story(cluster)))


def story(cluster):
    """What is worth reading after a failure."""
    parts = []
    if cluster.observer:
        try:
            parts += [str(h) for h in cluster.observer.holds()] + [f"PROBLEM: {p}" for p in cluster.problems()[:5]]
        except RuntimeError as error:
            parts.append(str(error))
    for host in cluster.hosts.values():
        lines = host.log().splitlines()
        if lines:
            parts += [f"--- svipd on {host.name} ({len(lines)} lines)", *lines[-60:]]
    keep = os.environ.get("SVIP_KEEP")
    if keep and cluster.dir.exists():
        os.system(f"mkdir -p '{keep}' && cp -r '{cluster.dir}' '{keep}/'")
        parts.append(f"all files are in {keep}/{cluster.dir.name}")
    return "\n".join(parts)


@pytest.fixture
def slow_first_process():
    """Orphans become this process' children and stay uncollected until the test's end."""
    libc = ctypes.CDLL(None, use_errno=True)
    assert libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0
    yield
    libc.prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)


@pytest.fixture
def namespaces():
    """A test or fixture that makes network namespaces requests this, so that it is skipped where they do not work."""


@pytest.fixture
def make_cluster(request, namespaces):
    """make_cluster(**options) -> a Cluster with a network and a prober; start=False: no programs yet.

    It has `auto-failover = on`, unless it runs a release or the test is marked `auto_failover_off`.
    At the end of the test every cluster is checked: never two holders, never two answerers, nothing has crashed.
    """
    made = request.node.clusters = []

    def make(start=True, probe=True, settle=True, kind=Cluster, **options):
        program("svipd"), program("svipctl")
        cluster = kind(**options)
        if not options.get("release") and not request.node.get_closest_marker("auto_failover_off"):
            cluster.settings.setdefault("auto-failover", '"on"')
        if mark := request.node.get_closest_marker("ports"):
            cluster.ports = mark.args[0]
        made.append(cluster)
        cluster.up()
        if probe:
            cluster.prober()
        if start:
            cluster.start()
            if settle:
                for instance in cluster.instances:
                    cluster.wait_holder("h1", instance=instance)
                cluster.wait_peers()
                cluster.await_offsets()
        return cluster

    yield make
    for cluster in made:
        cluster.close()


@pytest.fixture
def cluster(make_cluster):
    """Three hosts, all well, h1 holds."""
    return make_cluster()


@pytest.fixture
def record(request):
    """record(what, value): notes a measurement; a JSON line in $SVIP_RESULTS, and a median at the end."""
    def note(what, value, **more):
        line = {"test": request.node.name, "what": what, "value": round(value, 3), **more}
        _recorded.append(line)
        path = os.environ.get("SVIP_RESULTS")
        if path:
            with open(path, "a") as f:
                f.write(json.dumps(line) + "\n")
    return note


def pytest_terminal_summary(terminalreporter, config):
    for line in _again:
        terminalreporter.write_line(line)
    if not _recorded or config.option.tier:
        return
    rows = {}
    for line in _recorded:
        rows.setdefault((line["test"], line["what"]), []).append(line["value"])
    terminalreporter.write_line("")
    terminalreporter.write_line(f"{'median, ms':>12} {'n':>3}  what (test)")
    for (test, what), values in rows.items():
        terminalreporter.write_line(f"{statistics.median(values):12.1f} {len(values):3}  {what} ({test})")
