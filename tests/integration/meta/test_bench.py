# SPDX-License-Identifier: BSD-2-Clause
"""The benchmark's report must find what is off in "What happens when", and must not hide a repeated job. No cluster
runs here."""

import json
import re
import sys

import bench
import everyday
import everyday_hosts
import everyday_table
import jobs
import pytest
import report
from cluster import REPO
from prose import fill_prose

pytestmark = pytest.mark.ci

PAGE = f"""## What happens when

| event | what svipd does | clients wait for about | lost writes | the wait with another setting |
|---|---|---|---|---|
| The host loses power | Fails over (`host-down`) | 5 s | nothing | `lease = 1s`: 2 to 3 s |
| You stop svipd | Releases the VIP after 60 s | {everyday_table.ENDLESS} | nothing | |

- *You stop svipd*, or the entry with `lease = 1s`: 9 s, for some reason.

**With all [recommended settings](OPERATE.md),** these waits differ:

- *The host loses power*: 20 s.
"""
POWER = {"bench": "everyday", "event": "power", "hosts": "table", "setting": "", "action": "Fails over",
         "triggers": ["host-down"], "released": 1, "outage": 5100, "lost_span": 0, "problems": []}
STOP = {**POWER, "event": "svipd-stop", "action": "Releases the VIP", "triggers": [], "released": 60100, "outage": None}
SHORT_LEASE = {**POWER, "setting": "lease = 1s", "outage": 2500}


@pytest.fixture
def page(monkeypatch):
    monkeypatch.setattr(everyday_table, "read_promises", lambda: PAGE)


def test_each_row_of_the_manual_has_an_event_and_can_be_judged():
    entries = everyday_table.read_entries(everyday_table.read_promises())
    assert {entry.event for entry in entries} == set(everyday.EVENTS)
    assert {entry.hosts for entry in entries if not entry.action and not entry.setting} == {"typical", "recommended"}
    assert all(everyday_table.judge_entry(entry, [{**POWER, "outage": 10**6}]) for entry in entries)


def test_the_entries_do_not_depend_on_where_the_lines_end():
    assert everyday_table.read_entries(fill_prose(PAGE, 1)) == everyday_table.read_entries(PAGE)


def test_only_the_generated_passage_of_a_page_is_filled(tmp_path):
    path, word = tmp_path / "page.md", "x" * 99
    path.write_text(f"a\nb\n{report.BEGIN}\nold\n{report.END}\n")
    report.put(path, f"{word} y\n")
    assert path.read_text() == f"a\nb\n{report.BEGIN}\n{word}\ny\n{report.END}\n"


def test_a_row_without_an_event_is_refused():
    with pytest.raises(SystemExit, match='"The host melts" names 0 events'):
        everyday_table.read_entries(PAGE.replace("loses power", "melts"))


def test_runs_that_agree_with_the_page_are_not_reported(page):
    runs = [POWER, STOP, {**POWER, "hosts": "typical"}, {**POWER, "hosts": "recommended", "outage": 20000},
            *({**run, "hosts": "typical", "outage": 9000} for run in (STOP, SHORT_LEASE))]
    assert "Entries played: 6 of 8. Entries that are off: 0." in report.compare_everyday(runs)


@pytest.mark.parametrize("run, words", [
    ({**POWER, "outage": 6500}, 'wait for 6.5 s, not "5 s"'),
    ({**POWER, "outage": 3500}, 'wait for 3.5 s, not "5 s"'),
    ({**POWER, "outage": None}, "wait for ever"),
    ({**POWER, "action": "Hands over"}, 'the action is "Hands over"'),
    ({**POWER, "triggers": ["redis-down"]}, "(redis-down)"),
    ({**POWER, "lost_span": 5}, "5 ms of writes are lost"),
    ({**SHORT_LEASE, "problems": ["two holders"]}, "two holders"),
    ({**SHORT_LEASE, "hosts": "typical"}, 'with only snapshots: clients wait for 2.5 s, not "9 s"'),
    ({**POWER, "hosts": "recommended"}, 'with the recommended settings: clients wait for 5.1 s, not "20 s"'),
    ({**STOP, "hosts": "recommended", "outage": 9000}, "wait for 9.0 s"),
    ({**STOP, "outage": 500}, "wait for 0.5 s"),
    ({**STOP, "released": 500}, "not released after 60 s"),
])
def test_an_entry_that_is_off_is_reported(page, run, words):
    assert words in report.compare_everyday([run]).partition("Entries that are off: 1.")[2]


@pytest.mark.parametrize("action, right, off", [("Fails over", 2, True), ("Fails over if it can", 2, False),
                                                ("Fails over if it can", 1, True)])
def test_only_an_action_with_a_condition_may_differ_in_a_minority_of_runs(action, right, off):
    entry = everyday_table.Entry("power", "table", "", "5 s", f"{action} (`host-down`)", "nothing")
    assert bool(everyday_table.judge_entry(entry, [POWER] * right + [{**POWER, "action": "Keeps the VIP"}])) == off


@pytest.mark.parametrize("event, hosts, setting, outage", [
    ("kill", "table", "", 850), ("segfault", "table", "", 6000), ("segfault", "recommended", "", 1100),
    ("segfault", "table", "crash-memcheck-enabled no", 1100), ("kill-restart-small", "recommended", "", 800)])
def test_the_manual_states_what_a_crash_and_the_recommended_settings_cost(event, hosts, setting, outage):
    entries = everyday_table.read_entries(everyday_table.read_promises())
    wait, = (entry.wait for entry in entries if entry[:3] == (event, hosts, setting))
    assert everyday_table.fits_time(wait, outage / 1000)


def test_the_recommended_hosts_have_each_setting_of_redis_that_the_manual_recommends():
    page = (REPO / "doc/OPERATE.md").read_text()
    table = "\n".join(re.findall(r"^\| redis.conf.*?(?=^\| sentinel.conf)", page, re.S | re.M))
    cells = " ".join(line.split("|")[2] for line in table.splitlines() if line.startswith("|"))
    defaults = {"repl-diskless-sync yes", "repl-diskless-sync-delay 5"}
    recommended = set(re.findall(r"`([a-z-]+ \w+)`", cells)) - defaults
    assert "appendonly yes" in recommended and recommended <= set(everyday_hosts.RECOMMENDED.redis.splitlines())


def test_the_readme_has_five_rows_and_does_not_take_a_crash_for_a_kill():
    runs = [{"bench": "scene", "timing": "default", "who": "svipd", "scene": scene, "outage": outage, "lost": 0}
            for scene, outage in (("kill", 840), ("segfault", 9000), ("segfault-untested", 1100))]
    rows = report.headline(runs).splitlines()[2:]
    assert len(rows) == 5 and rows[0].startswith("| the master's Redis is killed | 0.84 s |")


def test_the_crash_on_tuned_hosts_counts_only_their_runs():
    crash = {**POWER, "event": "segfault", "hosts": "recommended", "lost": 1}
    runs = [{**crash, "outage": ms} for ms in (800, 900, 1400)] + [{**crash, "hosts": "table", "outage": 6000}]
    assert "| 3 | 0.90 | 1.4 | 3 |" in report.tabulate_tuned_crashes(runs)


def test_at_most_two_clusters_with_a_gigabyte_run_at_a_time(monkeypatch):
    monkeypatch.setattr(sys, "argv", ["bench", "--jobs", "12"])
    widths = {job.name: width for pool, width in bench.plan_pools(bench.arguments()) for job in pool}
    assert {width for name, width in widths.items() if "segfault" in name} == {2}
    assert widths["scenes tuned segfault-untested default"] == widths["everyday segfault recommended"] == 2
    assert (widths["scenes svipd kill default"], widths["everyday kill recommended"]) == (12, 8)


def test_repeated_jobs_are_counted(tmp_path):
    runs = [("failed", 1, "error"), ("passed", 1, "scene"), ("late", 1, "skipped"), ("once", 1, "scene"),
            ("once", 1, "scene"), *[(job, 2, "scene") for job in ("failed", "passed", "passed", "late")]]
    path = tmp_path / "bench.jsonl"
    path.write_text("\n".join(json.dumps({"job": job, "run": run, "bench": kind, "load": 1})
                              for job, run, kind in runs))
    preface = report.preface(jobs.read(path))
    assert "repeated 2 jobs, 1 of them after a failed attempt." in preface


def test_the_preface_is_silent_on_what_has_not_happened():
    once = {"job": "once", "bench": "scene", "load": 1, "earlier": None}
    again = {"job": "again", "bench": "scene", "load": 2, "earlier": "failed"}
    assert report.preface([once]) == "The machine's load was between 1 and 1.\n\n"
    assert report.preface([once, again]).endswith("2. The benchmark repeated 1 job after a failed attempt.\n\n")
    assert report.preface([{**again, "earlier": "passed"}]).endswith("repeated 1 job.\n\n")
