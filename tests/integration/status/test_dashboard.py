# SPDX-License-Identifier: BSD-2-Clause
"""The queries of doc/grafana.json, answered by a real Prometheus before, during and after a failover."""

import http.client
import json
import os
import re
import shutil
import signal
from urllib.parse import urlencode

import netns
import pytest
from automatic import break_replication
from cluster import REPO
from netns import eventually
from prose import unwrap_prose
from servers import recipes
from web import LISTEN

PANELS = {p["title"]: [t["expr"] for t in p["targets"]] for p in json.loads((REPO / "doc/grafana.json").read_text())["panels"]}
SERVED, READY, BEHIND, WRONG, COST = list(PANELS.values())[:5]
PROGRAM = shutil.which("prometheus") or str(REPO / "build/tools/prometheus")
DEBIANS_FILE = REPO / "build/tools/prometheus.yml"


class Prometheus:
    def __init__(self, c, every="1s"):
        """Runs with Debian's configuration, changed as the manual says."""
        self.ns, self.answered = c.hosts["client"].ns, set()
        page = unwrap_prose((REPO / "doc/OPERATE.md").read_text())
        line, key, printed = re.search(r"## Monitoring\n.*?the line `(.*?)` below `(.*?)`.*?```yaml\n(.*?)```", page, re.S).groups()
        job = printed.replace("10.0.0.", "10.77.0.").replace("scrape_interval: 5s", f"scrape_interval: {every}")
        (c.dir / "prometheus.yml").write_text(DEBIANS_FILE.read_text().replace(f"\n{key}\n", f"\n{key}\n{line}\n") + job)
        shutil.copy(REPO / "doc/alerts.yml", c.dir)
        self.proc = netns.spawn(self.ns, [PROGRAM, f"--config.file={c.dir}/prometheus.yml", f"--storage.tsdb.path={c.dir}/tsdb",
                                          "--web.listen-address=127.0.0.1:9090"], c.dir / "prometheus.log")
        eventually(lambda: "Server is ready" in (c.dir / "prometheus.log").read_text(), "Prometheus runs", patience=60)

    def kill(self):
        netns.end_process(self.proc, signal.SIGKILL)

    def fetch(self, path):
        with netns.inside(self.ns):
            web = http.client.HTTPConnection("127.0.0.1", 9090, timeout=10)
            web.request("GET", "/api/v1/" + path)
        answer = json.load(web.getresponse())
        web.close()
        assert answer["status"] == "success", (path, answer)
        return answer["data"]

    def values(self, expr):
        query = expr.replace("$job", "svipd").replace("$vip", "mymaster").replace("$__rate_interval", "1m")
        return sorted(float(series["value"][1]) for series in self.fetch("query?" + urlencode({"query": query}))["result"])

    def shows(self, expr, right):
        """Waits for the right values of one query, and then runs all queries."""
        eventually(lambda: right(self.values(expr)), lambda: f"{expr}: {self.values(expr)}", patience=60, every=0.5)
        self.answered |= {each for panel in PANELS.values() for each in panel if self.values(each)}


def both_in_sync(lags):
    """Under writes a replica may always lack the latest one. It is in sync up to 1.5 s, and -1 means unknown."""
    return len(lags) == 2 and 0 <= min(lags) and max(lags) < 1.5


needs_prometheus = pytest.mark.skipif(not os.access(PROGRAM, os.X_OK) or not DEBIANS_FILE.exists(), reason="needs prometheus")


@pytest.mark.quick
def test_the_dashboard_never_mixes_clusters():
    """Two clusters may use one master name, and the panels add up by that name."""
    job, = (v for v in json.loads((REPO / "doc/grafana.json").read_text())["templating"]["list"] if v["name"] == "job")
    assert not job["multi"] and not job["includeAll"]
    assert [expr for panel in PANELS.values() for expr in panel if re.search(r'\b(svipd_\w+|up)\b(?!\{job=~"\$job")', expr)] == []


@pytest.mark.ci
@needs_prometheus
def test_monitoring_works_as_the_manual_prints_it(make_cluster):
    line, = recipes("OPERATE.md", "Monitoring", "ini")
    c = make_cluster(settings=dict([line.strip().split(" = ")]))
    p = c.add(Prometheus(c, every="5s"))
    p.shows('up{job="svipd"}', lambda v: v == [1, 1, 1])
    p.shows(SERVED[0], lambda v: v == [1])
    assert "SvipdNoHolder" in [rule["name"] for group in p.fetch("rules")["groups"] for rule in group["rules"]]


@needs_prometheus
def test_the_dashboard_follows_a_failover_that_loses_writes(make_cluster):
    c = make_cluster(settings={**LISTEN, "max-data-loss": '"6s"'})
    p = c.add(Prometheus(c))
    c.writer(rate=20)
    p.shows(SERVED[0], lambda v: v == [1])
    p.shows(READY[0], lambda v: v == [1])
    p.shows(BEHIND[0], both_in_sync)
    p.shows(WRONG[0], lambda v: v == [])

    c.handover("h1")
    master = c.wait_settled(but=["h1"])
    replicas = [name for name in c.nodes if name != master]
    p.shows(COST[2], lambda v: v in ([0], [-1]))
    p.shows(BEHIND[0], both_in_sync)
    for name in replicas:
        break_replication(c, name)
    p.shows(BEHIND[0], lambda v: len(v) == 2 and min(v) > 18)
    p.shows(READY[0], lambda v: v == [0])
    p.shows(WRONG[0], lambda v: 3 in v)

    c.power_off(master)
    p.shows(SERVED[0], lambda v: v == [0])
    p.shows(WRONG[1], lambda v: v == [1])
    eventually(lambda: c.status(replicas[0])["problems"][0]["cause"] == "max-data-loss", "no failover will come")
    done = c.svipctl(replicas[0], "handover", "--force", timeout=60)
    assert done.returncode == 0, done.stdout
    p.shows(SERVED[0], lambda v: v == [1])
    p.shows(COST[1], lambda v: v and v[0] > 1)
    p.shows(COST[2], lambda v: v and v[0] > 10)
    assert [expr for panel in PANELS.values() for expr in panel if expr not in p.answered] == []
