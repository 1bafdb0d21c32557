# SPDX-License-Identifier: BSD-2-Clause
"""Mocks of cloud providers for a Subnets cluster. Each listens in the router's namespace, and moves an address by changing the
router's real route.

Tests run a mover only through the command methods, which point every endpoint, the metadata service included, at the mock.
"""

import hashlib
import hmac
import json
import re
import shutil
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

import netns
from routed import VIP, VIP6

ROOT = Path(__file__).resolve().parents[2]


class Provider:
    """calls: (host, what) of each API request. fault(host, what) may block, or return a reply (status, text) instead."""

    def __init__(self, cluster):
        self.cluster, self.calls, self.fault = cluster, [], lambda host, what: None
        provider = self

        class Handler(BaseHTTPRequestHandler):
            def handle_any(self):
                self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                status, text = provider.serve(cluster.host_of(self.client_address[0]), self)
                try:
                    self.send_response(status)
                    self.send_header("Content-Length", str(len(text.encode())))
                    self.end_headers()
                    self.wfile.write(text.encode())
                except OSError:  # the mover was killed
                    pass

            do_GET = do_POST = do_PUT = handle_any

            def log_message(self, *_):
                pass

        self.address = cluster.hosts["client"].router4
        with netns.inside(cluster.switch):
            self.server = ThreadingHTTPServer((self.address, 8080), Handler)
        self.url = f"http://{self.address}:8080"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def route(self, name, vip=VIP):
        host = self.cluster.hosts[name]
        netns.ip(f"route replace {vip} via {host.ip6 if ':' in vip else host.ip4}", ns=self.cluster.switch)

    def called(self, host, what):
        self.calls.append((host, what))
        return self.fault(host, what)

    def install(self, name):
        copy = shutil.copy(ROOT / "etc" / name, self.cluster.dir)
        Path(copy).chmod(0o755)  # a checkout may be writable by its group, which svipd refuses
        return copy

    def secret_file(self, name, text):
        path = self.cluster.dir / name
        path.write_text(text)
        path.chmod(0o640)
        shutil.chown(path, "root", "nogroup")
        return path


class Plain(Provider):
    """The contract and nothing more. A reply is the mover's exit status and its output."""

    def command(self):
        path = self.cluster.dir / "mover"
        if not path.exists():
            path.write_text(f"""#!/bin/sh
reply=$(curl -q -gsf --noproxy '*' "{self.url}/$1/$2") || exit 2
printf '%s\\n' "${{reply#? }}"
exit "${{reply%% *}}"
""")
            path.chmod(0o755)
        return [str(path)]

    def serve(self, host, request):
        _, verb, vip = request.path.split("/")
        if reply := self.called(host, verb):
            return 200, "%d %s" % reply
        if verb == "attach":
            self.route(host, vip)
        at = self.cluster.routed_to(vip)
        return 200, f"{int(at != host)} routed to {at}"


class Aws(Provider):
    """The EC2 Query API with Signature Version 4, and IMDSv2. A host's interface is eni-HOST unless `enis` says otherwise."""

    KEY, SECRET, TOKEN, SESSION, REGION = "ASIAMOCK", "mock/secret+key", "mock/role+token==", "mock-imds-session==", "eu-west-1"
    TRANSIENT = (("RequestLimitExceeded", 503), ("InternalError", 500), ("Unavailable", 503), ("IncorrectInstanceState", 400))

    def __init__(self, cluster):
        super().__init__(cluster)
        self.enis = {name: f"eni-{name}" for name in cluster.nodes}
        self.role = {"AccessKeyId": self.KEY, "SecretAccessKey": self.SECRET, "Token": self.TOKEN}
        self.tables = {table: {f"{VIP}/32": "eni-old", f"{VIP6}/128": "eni-old"} for table in ("rtb-a", "rtb-b")}
        self.secondary, self.elastic = {}, ("eni-old", "10.0.9.9")
        self.source_check, self.metadata_lag = False, 0
        self.stale, self.replaced = 0, {}  # for so many seconds DescribeRouteTables shows a replaced route's old target

    def command(self, *args, endpoint=None):
        return [self.install("mover-aws"), "-e", endpoint or self.url, "-m", self.url, *args]

    def command_without_endpoint(self, *args):
        """The mover chooses its endpoint. A wrapper of curl sends the request to the mock instead, with that URL in the header Endpoint."""
        wrapper = self.cluster.dir / "wrapper/curl"
        wrapper.parent.mkdir(exist_ok=True)
        wrapper.write_text(f"""#!/bin/sh
for argument; do
    shift
    case $argument in
    {self.url}/*) set -- "$@" "$argument" ;;
    *://*) set -- "$@" -H "Endpoint: $argument" {self.url}/ ;;
    *) set -- "$@" "$argument" ;;
    esac
done
exec {shutil.which("curl")} "$@"
""")
        for path in wrapper, wrapper.parent:
            path.chmod(0o755)
        return ["env", f"PATH={wrapper.parent}:/usr/bin:/bin", self.install("mover-aws"), "-m", self.url, *args]

    @staticmethod
    def error(code, status=400, message=""):
        return status, f"<Response><Errors><Error><Code>{code}</Code><Message>{message}</Message></Error></Errors></Response>"

    def metadata(self, host, request):
        if (request.command, request.path) == ("PUT", "/latest/api/token"):
            return (200, self.SESSION) if "X-aws-ec2-metadata-token-ttl-seconds" in request.headers else (400, "")
        if request.headers["X-aws-ec2-metadata-token"] != self.SESSION:
            return 401, ""
        mac, addresses = self.cluster.hosts[host].mac, [self.cluster.hosts[host].ip4]
        if request.path.endswith("local-ipv4s"):
            self.metadata_lag -= 1
            addresses += [a for a, eni in self.secondary.items() if eni == self.enis[host] and self.metadata_lag < 0]
        found = {"mac": mac, "placement/region": self.REGION, "network/interfaces/macs/": f"{mac}/",
                 f"network/interfaces/macs/{mac}/interface-id": self.enis[host],
                 f"network/interfaces/macs/{mac}/local-ipv4s": "\n".join(addresses),
                 "iam/security-credentials/": self.role and "redis",
                 "iam/security-credentials/redis": json.dumps(self.role, indent=2, separators=(",", " : ")),
                 }.get(request.path.removeprefix("/latest/meta-data/"))
        return (200, found) if found else (404, "")

    def is_signed(self, request):
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
                             request.headers.get("Authorization", ""))
        if not found or found[1] != self.KEY or not found[2].endswith(f"/{self.REGION}/ec2/aws4_request"):
            return False
        headers = "".join(f"{name}:{request.headers[name]}\n" for name in found[3].split(";"))
        canonical = "\n".join(["POST", "/", "", headers, found[3], hashlib.sha256(request.body.encode()).hexdigest()])
        key = f"AWS4{self.SECRET}".encode()
        for part in [*found[2].split("/"), "\n".join(["AWS4-HMAC-SHA256", request.headers["X-Amz-Date"], found[2],
                                                      hashlib.sha256(canonical.encode()).hexdigest()])]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == found[4] and request.headers["X-Amz-Security-Token"] == self.TOKEN

    def serve(self, host, request):
        if request.path.startswith("/latest/"):
            return self.metadata(host, request)
        if not self.is_signed(request):
            return self.error("AuthFailure", 401, f"the request was {request.headers}")
        p = dict(parse_qsl(request.body))
        action = p["Action"]
        if reply := self.called(host, action + " (dry)" * ("DryRun" in p)):
            return reply
        if "DryRun" in p:
            return self.error("DryRunOperation", 412)
        if p.get("RouteTableId", p.get("RouteTableId.1", "rtb-a")) not in self.tables:
            return self.error("InvalidRouteTableID.NotFound")
        return 200, f'<{action}Response xmlns="mock">\n {getattr(self, action)(host, p) or ""}\n</{action}Response>'

    def ReplaceRoute(self, host, p):
        cidr = p.get("DestinationCidrBlock") or p["DestinationIpv6CidrBlock"]
        table = self.tables[p["RouteTableId"]]
        if table.get(cidr) != p["NetworkInterfaceId"]:
            self.replaced[p["RouteTableId"], cidr] = table.get(cidr), netns.now() + self.stale
        table[cidr] = p["NetworkInterfaceId"]
        if p["RouteTableId"] == "rtb-a":
            self.route(p["NetworkInterfaceId"].removeprefix("eni-"), cidr.split("/")[0])

    def DescribeRouteTables(self, host, p):
        routes = {f"1{VIP}/32": self.enis[host], **self.tables[p["RouteTableId.1"]], "0.0.0.0/0": self.enis[host]}
        routes.update({cidr: old for (table, cidr), (old, until) in self.replaced.items()
                       if table == p["RouteTableId.1"] and netns.now() < until})
        tags = {cidr: "destinationIpv6CidrBlock" if ":" in cidr else "destinationCidrBlock" for cidr in routes}
        return "<routeTableSet><item><routeSet>%s</routeSet></item></routeTableSet>" % "".join(
            f"<item>\n  <{tags[cidr]}>{cidr}</{tags[cidr]}>\n  <networkInterfaceId>{eni}</networkInterfaceId>\n"
            "  <state>active</state>\n</item>" for cidr, eni in routes.items())

    def DescribeNetworkInterfaces(self, host, p):
        return f"<sourceDestCheck>{str(self.source_check).lower()}</sourceDestCheck>" + "".join(
            f"<item><privateIpAddress>{a}</privateIpAddress></item>" for a, eni in self.secondary.items()
            if eni == p["NetworkInterfaceId.1"])

    def AssignPrivateIpAddresses(self, host, p):
        assert p["AllowReassignment"] == "true"
        address = p["PrivateIpAddress.1"]
        self.secondary[address] = p["NetworkInterfaceId"]
        self.route(host, address)
        if self.elastic[1] == address:
            self.elastic = (p["NetworkInterfaceId"], address)

    def DescribeAddresses(self, host, p):
        return "<item><networkInterfaceId>%s</networkInterfaceId><privateIpAddress>%s</privateIpAddress></item>" % self.elastic

    def AssociateAddress(self, host, p):
        assert p["AllowReassociation"] == "true"
        self.elastic = (p["NetworkInterfaceId"], p["PrivateIpAddress"])


class Hetzner(Provider):
    """Floating IPs, one on each page. The server hN has the id 10N. An action is running until it is polled."""

    TOKEN = "mockHetznerToken0123456789"
    TRANSIENT = (("maintenance", 403), ("conflict", 409), ("resource_unavailable", 412), ("service_error", 422), ("locked", 423),
                 ("rate_limit_exceeded", 429), ("server_error", 500), ("timeout", 504))

    def __init__(self, cluster):
        super().__init__(cluster)
        self.ips = {7: {"ip": f"{VIP}1", "server": 101}, 8: {"ip": VIP, "server": None}, 9: {"ip": "fd99::/64", "server": 55}}
        self.read_only = self.unassign_first = False
        self.action = None
        self.file = self.secret_file("token", self.TOKEN + "\n")

    def command(self):
        return [self.install("mover-hetzner"), "-e", f"{self.url}/v1", "-m", self.url, "-t", str(self.file)]

    @staticmethod
    def error(code, status):
        return status, json.dumps({"error": {"code": code, "message": "it failed", "details": {}}})

    def serve(self, host, request):
        url = urlsplit(request.path)
        if url.path == "/hetzner/v1/metadata/instance-id":
            return 200, f"10{host[1]}"
        if request.headers["Authorization"] != f"Bearer {self.TOKEN}":
            return self.error("unauthorized", 401)
        if self.read_only and request.command != "GET":
            return self.error("token_readonly", 401)
        _, _, kind, *rest = url.path.split("/")
        what = "poll" if kind == "actions" else rest[2] if rest[1:] else "update" if rest else "list"
        if reply := self.called(host, what):
            return reply
        if what == "list":
            page = int(dict(parse_qsl(url.query))["page"])
            id_, ip = list(self.ips.items())[page - 1]
            # Text that looks like the fields must not be taken for them.
            entry = {"description": 'a \\ "ip": "%s", "server": 102 }]' % VIP, "labels": {"server": "102", "id": "1"},
                     "dns_ptr": [{"ip": VIP, "dns_ptr": "x"}], "home_location": {"id": 3}, "id": id_, "blocked": False, **ip}
            return 200, json.dumps({"floating_ips": [entry], "meta": {"pagination": {
                "next_page": page + 1 if page < len(self.ips) else None}}}, indent=page % 2 or None)
        if what == "update":
            return (200, "{}") if json.loads(request.body) == {} else self.error("invalid_input", 400)
        if what == "poll":
            id_, server = self.action
            self.ips[id_]["server"] = server
            if server:
                self.route(f"h{server - 100}", VIP6 if ":" in self.ips[id_]["ip"] else VIP)
        elif what == "assign" and self.unassign_first and self.ips[int(rest[0])]["server"]:
            return self.error("floating_ip_assigned", 422)
        else:
            self.action = int(rest[0]), json.loads(request.body).get("server")
        return 200 if what == "poll" else 201, json.dumps(
            {"action": {"resources": [{"id": 8}], "id": 13, "status": "success" if what == "poll" else "running", "error": None}})
