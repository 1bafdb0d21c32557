# SPDX-License-Identifier: BSD-2-Clause
"""svipd's HTTP server: metrics and health checks."""

import http.client
import socket

import netns
from netns import PATIENCE, eventually

PORT = 9478
MASTER, REPLICA = "/master/mymaster", "/replica/mymaster"
LISTEN = {"metrics-listen": f'"0.0.0.0:{PORT}"'}


class Web:
    """Asks a host's svipd from the client."""

    def __init__(self, c, name, source="client"):
        self.c, self.name, self.source = c, name, source

    def ask(self, method="GET", path="/metrics", limit=5):
        with netns.inside(self.c.hosts[self.source].ns):
            web = http.client.HTTPConnection(self.c.address(self.name), PORT, timeout=limit)
            web.connect()
        try:
            web.request(method, path)
            answer = web.getresponse()
            return answer.status, answer.read().decode(), answer
        finally:
            web.close()

    def open(self):
        with netns.inside(self.c.hosts[self.source].ns):
            return socket.create_connection((self.c.address(self.name), PORT), timeout=5)


def served(make_cluster, **options):
    return make_cluster(settings={"metrics-listen": f'"0.0.0.0:{PORT}"'}, **options)


def ask(c, name, path, method="GET", limit=5):
    try:
        return Web(c, name).ask(method, path, limit)[:2]
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)


def wait_passing(c, path, names, patience=PATIENCE):
    """Waits until exactly these nodes pass the check, and the others answer 503."""
    def answers():
        return {n: ask(c, n, path) for n in c.nodes}
    eventually(lambda: all(a[0] == (200 if n in names else 503) for n, a in answers().items()),
               lambda: f"{path} passes on {names}: {answers()}", every=0.1, patience=patience)
