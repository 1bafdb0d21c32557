# SPDX-License-Identifier: BSD-2-Clause
"""The supplied movers by themselves, against the mocks of tests/lib/clouds.py, and against moto if moto_server is in PATH."""

import re
import shutil
import subprocess
import threading
import urllib.request
from pathlib import Path
from urllib.parse import urlencode

import netns
import pytest
from clouds import ROOT, Aws, Hetzner
from netns import eventually
from routed import VIP, VIP6, Subnets

pytestmark = [pytest.mark.root, pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")]
SECRETS = (Aws.SECRET, Aws.TOKEN, Aws.SESSION, Hetzner.TOKEN)


@pytest.fixture
def network():
    with Subnets(hosts=2) as c:
        c.up()
        yield c


@pytest.fixture
def aws(network):
    provider = Aws(network)
    yield provider
    provider.close()


@pytest.fixture
def hetzner(network):
    provider = Hetzner(network)
    yield provider
    provider.close()


def run(provider, host, command, verb, address=VIP, state="master", **variables):
    """Returns the exit status and the last line."""
    with netns.inside(provider.cluster.hosts[host].ns):
        done = subprocess.run([*command, verb, address], env={"PATH": "/usr/bin:/bin", "SVIPD_STATE": state, **variables},
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, user="nobody",
                              group="nogroup", cwd="/")
    assert not [s for s in SECRETS if s in done.stdout]
    return done.returncode, done.stdout.splitlines()[-1]


def moves(provider, command, address=VIP, takes_away=True):
    """To h1 and on to h2. A check never moves anything, on a standby either."""
    for host, other in (("h1", "h2"), ("h2", "h1")):
        for verb, state, status in (("check", "backup", 1), ("check", "master", 1), ("attach", "master", 0),
                                    ("attach", "master", 0)):
            result = run(provider, host, command, verb, address, state)
            assert result[0] == status, (host, verb, state, result)
        if takes_away:
            assert run(provider, other, command, "check", address, "backup")[0] == 1
        assert run(provider, host, command, "check", address)[0] == 0


def no_process_shows_a_secret(provider, command):
    """While each request of an attach is being answered."""
    shown, serve, lock = [], provider.serve, threading.Lock()

    def look(host, request):
        with lock:
            for pid in netns.run(None, "ip", "netns", "pids", provider.cluster.hosts[host].ns).split():
                for what in ("cmdline", "environ"):
                    try:
                        shown.append(Path(f"/proc/{pid}/{what}").read_text())
                    except OSError:
                        pass
        return serve(host, request)

    provider.serve = look
    assert run(provider, "h1", command, "attach")[0] == 0
    assert any(text.startswith("curl") for text in shown)
    assert not [s for s in SECRETS for text in shown if s in text]


# ---- AWS ----

@pytest.mark.parametrize("address", [VIP, VIP6])
def test_aws_route_is_moved_in_all_tables(aws, address):
    moves(aws, aws.command("route", "rtb-a,rtb-b"), address)
    assert aws.cluster.routed_to(address) == "h2"
    assert [sorted(t.values()) for t in aws.tables.values()] == [["eni-h2", "eni-old"]] * 2


def test_aws_wrong_table_does_not_keep_the_others_from_moving(aws):
    command = aws.command("route", "rtb-typo,rtb-a")
    assert run(aws, "h1", command, "check")[0] == 1
    assert run(aws, "h1", command, "attach") == (3, f"ReplaceRoute of {VIP}/32 in rtb-typo: InvalidRouteTableID.NotFound")
    assert aws.cluster.routed_to() == "h1"


def test_aws_moves_nothing_for_an_interface_that_does_not_exist(aws):
    command = aws.command("route", "rtb-a")
    status, message = run(aws, "h1", command, "attach", SVIPD_INTERFACE="nosuch0")
    assert status == 3 and "no interface nosuch0" in message
    assert aws.tables["rtb-a"][f"{VIP}/32"] == "eni-old"
    # The VIP may be on an interface that EC2 does not know. Its traffic then arrives on the primary one.
    assert run(aws, "h1", command, "attach", SVIPD_INTERFACE="lo") == (0, "routed to eni-h1")


def test_aws_standby_finds_what_would_break_an_attach(aws):
    command = aws.command("route", "rtb-a")
    aws.source_check = True
    assert run(aws, "h1", command, "check", state="backup") == (
        3, "eni-h1 would drop the traffic: turn off its source/destination check")
    aws.fault = lambda host, what: what.startswith("ReplaceRoute") and aws.error("UnauthorizedOperation", 403)
    assert run(aws, "h1", command, "check", state="backup") == (
        3, "ReplaceRoute: UnauthorizedOperation: allow ec2:ReplaceRoute in the IAM policy")
    aws.tables["rtb-a"].clear()
    assert run(aws, "h1", command, "check", state="backup") == (3, f"rtb-a has no route for {VIP}/32: create it")


def test_aws_secondary_address_is_attached_when_the_metadata_has_it(aws):
    aws.metadata_lag = 2
    assert run(aws, "h2", aws.command("secondary"), "attach")[0] == 0
    assert aws.metadata_lag == -1
    moves(aws, aws.command("secondary"))
    assert aws.cluster.routed_to() == "h2"


def test_aws_elastic_ip_is_associated_once_and_then_follows_the_address(aws):
    moves(aws, aws.command("elastic", "eipalloc-1"))
    assert aws.elastic == ("eni-h2", VIP)
    assert [call for call in aws.calls if call[1] == "AssociateAddress"] == [("h1", "AssociateAddress")]


def test_aws_elastic_ip_moves_alone_between_primary_addresses(aws):
    moves(aws, aws.command("-p", "elastic", "eipalloc-1"))
    assert aws.elastic == ("eni-h2", aws.cluster.hosts["h2"].ip4) and not aws.secondary


@pytest.mark.parametrize("mode", [("route", "rtb-a"), ("secondary",), ("elastic", "eipalloc-1")], ids=lambda mode: mode[0])
def test_aws_failure_is_never_taken_for_elsewhere(aws, mode):
    for reply in (aws.error("RequestLimitExceeded", 503), (502, "Bad Gateway"), (200, "<html>a portal</html>")):
        aws.fault = lambda host, what, reply=reply: reply
        assert [run(aws, "h1", aws.command(*mode), verb)[0] for verb in ("check", "attach")] == [2, 2]
    closed = f"http://{aws.address}:1"
    assert run(aws, "h1", aws.command(*mode, endpoint=closed), "check")[0] == 2


def test_aws_transient_errors_need_no_person(aws):
    for code, status in aws.TRANSIENT:
        aws.fault = lambda host, what, reply=aws.error(code, status): reply
        assert run(aws, "h1", aws.command("route", "rtb-a"), "attach") == (2, f"ReplaceRoute: {code}")


@pytest.mark.parametrize("mode, action, code", [(("route", "rtb-a"), "ReplaceRoute", "InvalidNetworkInterfaceID.NotFound"),
                                                (("elastic", "eipalloc-1"), "AssociateAddress", "InvalidParameterValue")])
def test_aws_attach_waits_for_what_ec2_does_not_know_yet(aws, mode, action, code):
    aws.fault = lambda host, what: what == action and aws.calls.count((host, what)) == 1 and aws.error(code)
    assert run(aws, "h1", aws.command(*mode), "attach")[0] == 0


def test_aws_the_default_endpoint_is_in_the_domain_of_the_regions_partition(aws):
    domains = {"eu-west-1": "amazonaws.com", "us-gov-west-1": "amazonaws.com", "cn-north-1": "amazonaws.com.cn", "eusc-de-east-1": "amazonaws.eu",
               "us-iso-east-1": "c2s.ic.gov", "us-isob-east-1": "sc2s.sgov.gov", "us-isof-south-1": "csp.hci.ic.gov", "eu-isoe-west-1": "cloud.adc-e.uk"}
    endpoints, serve = [], aws.serve
    aws.serve = lambda host, request: endpoints.append(request.headers["Endpoint"]) or serve(host, request)
    for region, domain in domains.items():
        aws.REGION = region
        assert run(aws, "h1", aws.command_without_endpoint("route", "rtb-a"), "attach")[0] == 0
        assert endpoints[-1] == f"https://ec2.{region}.{domain}/"


@pytest.mark.parametrize("field", ["SESSION", "REGION"])
def test_aws_text_from_the_metadata_service_is_no_option_for_curl(aws, field):
    agents, serve = set(), aws.serve
    aws.serve = lambda host, request: agents.add(request.headers["User-Agent"]) or serve(host, request)
    setattr(aws, field, 'x"\nuser-agent = "added')
    status, line = run(aws, "h1", aws.command("secondary"), "attach")
    assert "added" not in agents and not aws.calls
    assert status == 2 and "invalid" in line and "added" not in line


def test_aws_credentials_come_from_a_file_or_the_role(aws):
    aws.role = None
    assert run(aws, "h1", aws.command("secondary"), "attach") == (
        3, "this instance has no IAM role: attach one, or give credentials with -c")
    text = (f"[other]\naws_access_key_id = X\n[default]\r\naws_access_key_id = {aws.KEY}\r\n"
            f"aws_secret_access_key={aws.SECRET}\naws_session_token = {aws.TOKEN}")
    path = aws.secret_file("credentials", text)
    command = aws.command("-c", str(path), "secondary")
    assert run(aws, "h1", command, "attach")[0] == 0
    for wrong, mode, says in ((text.replace(aws.SECRET, "wrong"), 0o640, "AuthFailure"), ("", 0o640, "has no valid"),
                              (text.replace(aws.SECRET, aws.SECRET + '"'), 0o640, "has no valid"),
                              (text, 0o644, "chmod o-r"), (text, 0o600, "can't be read by nobody")):
        path.write_text(wrong)
        path.chmod(mode)
        status, line = run(aws, "h1", command, "check")
        assert status == 3 and says in line


def test_aws_wrong_arguments_need_a_person(aws):
    for args, verb, address in ((("route",), "check", VIP), (("route", "vpc-1"), "check", VIP), (("secondary",), "detach", VIP),
                                (("secondary",), "attach", VIP6), (("-p", "secondary"), "check", VIP)):
        assert run(aws, "h1", aws.command(*args), verb, address)[0] == 3
    assert not aws.calls


def test_aws_secrets_are_in_no_arguments(aws):
    no_process_shows_a_secret(aws, aws.command("elastic", "eipalloc-1"))


@pytest.mark.skipif(not shutil.which("moto_server"), reason="needs moto_server")
def test_aws_against_moto_with_the_documented_policy(aws):
    c, url = aws.cluster, f"http://{aws.address}:5000"
    moto = netns.spawn(c.switch, [shutil.which("moto_server"), "-H", aws.address, "-p", "5000"], c.dir / "moto.log")

    def post(path, body, headers):
        with netns.inside(c.switch):
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            return opener.open(urllib.request.Request(url + path, body.encode(), headers), timeout=120).read().decode()

    def ask(action, *fields, service="ec2", **parameters):
        text = post("/", urlencode({"Action": action, **parameters}), {
            "Authorization": f"AWS4-HMAC-SHA256 Credential=x/20200101/{aws.REGION}/{service}/aws4_request, Signature=x"})
        return [re.search(f"<{field}>([^<]+)", text)[1] for field in fields]

    try:
        eventually(lambda: "Running on" in (c.dir / "moto.log").read_text(), "moto listens", patience=120)
        vpc, = ask("CreateVpc", "vpcId", CidrBlock="10.0.0.0/16")
        subnet, = ask("CreateSubnet", "subnetId", VpcId=vpc, CidrBlock="10.0.0.0/20")
        for name in (*c.nodes, "client"):
            aws.enis[name], = ask("CreateNetworkInterface", "networkInterfaceId", SubnetId=subnet, PrivateIpAddress=c.hosts[name].ip4)
            ask("ModifyNetworkInterfaceAttribute", NetworkInterfaceId=aws.enis[name], **{"SourceDestCheck.Value": "false"})
        table, = ask("CreateRouteTable", "routeTableId", VpcId=vpc)
        ask("CreateRoute", RouteTableId=table, DestinationCidrBlock=f"{VIP}/32", NetworkInterfaceId=aws.enis["client"])
        allocation, = ask("AllocateAddress", "allocationId", Domain="vpc")
        policy = re.search(r"```json\n(.*?)```", (ROOT / "doc/NETWORKS.md").read_text(), re.S)[1]
        files = {}
        for user in ("allowed", "denied"):
            ask("CreateUser", service="iam", UserName=user)
            keys = ask("CreateAccessKey", "AccessKeyId", "SecretAccessKey", service="iam", UserName=user)
            files[user] = aws.secret_file(user, "aws_access_key_id = %s\naws_secret_access_key = %s\n" % tuple(keys))
        files["wrong"] = aws.secret_file("wrong", files["allowed"].read_text().rstrip() + "x\n")
        ask("PutUserPolicy", service="iam", UserName="allowed", PolicyName="mover", PolicyDocument=policy)
        post("/moto-api/reset-auth", "0", {"Content-Type": "text/plain"})  # signatures and policies count from here on

        def command(*args, user="allowed"):
            return aws.command("-c", str(files[user]), *args, endpoint=url)

        moves(aws, command("route", table))
        for user in ("denied", "wrong"):
            assert run(aws, "h1", command("route", table, user=user), "attach")[0] == 3
        moves(aws, command("-p", "elastic", allocation))
        # moto leaves a reassigned address on the old interface, too, and its metadata service is the mock's.
        aws.secondary["10.0.5.50"] = aws.enis["h1"]
        assert [run(aws, "h1", command("secondary"), verb, "10.0.5.50")[0] for verb in ("check", "attach", "check")] == [1, 0, 0]
    finally:
        netns.end_process(moto)


# ---- Hetzner Cloud ----

@pytest.mark.parametrize("address, number", [(VIP, 8), (VIP6, 9)])
def test_hetzner_floating_ip_is_found_by_its_address_and_moved(hetzner, address, number):
    moves(hetzner, hetzner.command(), address)
    assert hetzner.cluster.routed_to(address) == "h2"
    assert {n: ip["server"] for n, ip in hetzner.ips.items()} == {7: 101, 8: None, 9: 55, number: 102}
    assert [host for host, what in hetzner.calls if what == "assign"] == ["h1", "h2"]


def test_hetzner_floating_ip_is_unassigned_first_if_the_api_insists(hetzner):
    hetzner.unassign_first = True
    assert run(hetzner, "h1", hetzner.command(), "attach", VIP6) == (0, "Floating IP 9 is assigned to server 101")
    assert hetzner.cluster.routed_to(VIP6) == "h1"


def test_hetzner_failure_is_never_taken_for_elsewhere_or_for_success(hetzner):
    failed = (200, '{"action": {"id": 13, "status": "error", "error": {"code": "action_failed"}}}')
    for at, reply, verb in (("list", hetzner.error("rate_limit_exceeded", 429), "check"), ("list", (200, "<html>"), "check"),
                            ("assign", hetzner.error("locked", 423), "attach"), ("poll", failed, "attach")):
        hetzner.fault = lambda host, what, at=at, reply=reply: what == at and reply
        assert run(hetzner, "h1", hetzner.command(), verb)[0] == 2


def test_hetzner_errors_are_judged_by_their_code(hetzner):
    lasting = (("unauthorized", 401), ("token_readonly", 403), ("forbidden", 403), ("not_found", 404), ("invalid_input", 422))
    for errors, expected in ((hetzner.TRANSIENT, 2), (lasting, 3)):
        for code, status in errors:
            hetzner.fault = lambda host, what, reply=hetzner.error(code, status): what == "assign" and reply
            result = run(hetzner, "h1", hetzner.command(), "attach")
            assert result[0] == expected and code in result[1], result
    hetzner.fault = lambda host, what: (403, "<html>a proxy</html>")
    assert run(hetzner, "h1", hetzner.command(), "check")[0] == 2


def test_hetzner_id_that_is_no_number_goes_into_no_url(hetzner):
    hetzner.ips[8]["id"] = "../servers/1"
    assert run(hetzner, "h1", hetzner.command(), "attach")[0] == 2
    assert {what for _, what in hetzner.calls} == {"list"}


def test_hetzner_standby_finds_what_would_break_an_attach(hetzner):
    def check(address=VIP):
        status, line = run(hetzner, "h1", hetzner.command(), "check", address, "backup")
        assert status == 3
        return line

    assert "no such Floating IP" in check("fd99:0:0:1::50")
    hetzner.read_only = True
    assert "token_readonly" in check()
    hetzner.ips[8]["blocked"] = True
    assert "is blocked" in check()
    for text, says in (("wrong", "unauthorized"), (f"{hetzner.TOKEN}\nmore", "nothing else"), ("", "nothing else")):
        hetzner.file.write_text(text)
        assert says in check()


def test_hetzner_token_is_in_no_arguments(hetzner):
    no_process_shows_a_secret(hetzner, hetzner.command())
