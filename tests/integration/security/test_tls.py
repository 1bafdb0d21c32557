# SPDX-License-Identifier: BSD-2-Clause
"""TLS to Sentinel and Redis, with certificates on both sides; and what is said when one of them doesn't fit."""

import json
import shutil
import time

import netns
import pytest
from certificates import SERVER, Authority, block, openssl, secure
from cluster import SENTINEL_PORT, program, server_version
from netns import eventually


@pytest.fixture
def secured(make_cluster):
    """Redis and Sentinel speak TLS alone, and want certificates of clients. svipd doesn't run yet."""
    c = make_cluster(start=False, redis=SERVER.format(port=6379), sentinel=SERVER.format(port=SENTINEL_PORT), lease=4.0)
    secure(c)
    return c


def start(c):
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_holder("h1")
    c.wait_peers()
    for name in c.nodes:  # two are enough for a lease
        eventually(lambda: [s["state"] for s in sentinels(c, name)] == ["connected"] * 3, lambda: f"{sentinels(c, name)}")


def sentinels(c, name):
    return json.loads(c.svipctl(name, "-j", "sentinels").stdout)["sentinels"]


@pytest.mark.ci
def test_failovers_and_a_handover_go_by_tls_as_without(secured):
    c = secured
    start(c)
    c.sentinel_failover()
    c.wait_named("h1")
    c.wait_settled()
    c.wait_sentinels()
    c.handover(c.named())
    c.wait_settled()
    c.wait_sentinels()
    old = c.named()
    c.kill_redis(old)
    c.wait_named(old)
    c.wait_settled(but=(old,))


def test_who_does_not_fit_is_told_why_and_takes_nothing(secured):
    c = secured
    foreign = Authority(c.dir, "other")
    foreign.sign("foreign")
    (c.dir / "namesake").mkdir()
    namesake = Authority(c.dir / "namesake", "ca")
    namesake.sign("twin", folder=c.dir)
    plain, certificate = c.config(), {"cert_file": c.dir / "foreign.crt", "key_file": c.dir / "foreign.key"}
    for text, want in [
            (plain, "does it require TLS?"),
            (plain + block(c, cert_file=None, key_file=None), "it requires a client certificate"),
            (plain + block(c, **certificate), "it refuses this node's certificate: unknown CA"),
            (plain + block(c, ca_file=foreign.crt), "certificate's issuer is not in ca-file: CN = ca"),
            (plain + block(c, cert_file=c.dir / "twin.crt", key_file=c.dir / "twin.key"), "it refuses this node's certificate"),
            (plain + block(c, server_name="other.example.com"),
             "its certificate isn't for other.example.com, but for IP Address:10.77.0.1")]:
        c.write_config("h1", text)
        c.start_svipd("h1")
        eventually(lambda: all(want in (s["error"] or "") for s in sentinels(c, "h1")), lambda: f"{want}: {sentinels(c, 'h1')}")
        eventually(lambda: want in (c.instance("h1")["redis_error"] or ""), lambda: f"{want}: {c.instance('h1')}")
        eventually(lambda: {"redis-tls", "sentinel-tls"} <= {x["cause"] for x in c.status("h1")["causes"]},
                   lambda: f"{want}: {c.status('h1')['causes']}")
        assert want.split()[-1] in c.svipctl("h1", "why", "mymaster").stdout
        assert want in c.hosts["h1"].log()
        c.stop_svipd("h1")
        (c.hosts["h1"].dir / "svipd.log").unlink()
    assert c.observer.holds() == []


def test_a_master_whose_certificate_svipd_refuses_is_followed_by_the_sentinels_word(secured):
    c = secured
    other = Authority(c.dir, "other")
    c.tls.load_verify_locations(other.crt)
    for name in c.nodes:  # Redis and Sentinel believe both authorities, svipd the first one
        with (c.hosts[name].dir / "ca.crt").open("a") as f:
            f.write(other.crt.read_text())
        c.end(name, "sentinel")
        c.start_sentinel(name)
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "tls-ca-cert-file", "../ca.crt")
    c.wait_sentinels()
    start(c)
    for name in ("h2", "h3"):
        other.sign("host", f"IP:{c.address(name)}", folder=c.hosts[name].dir)
        with c.redis(name) as r:
            r.call("CONFIG", "SET", "tls-cert-file", "../host.crt")
    c.sentinel_failover()
    new = c.wait_settled(but=["h1"])
    assert "certificate's issuer is not in ca-file" in c.instance(new)["redis_error"]


@pytest.mark.quick
def test_a_certificate_from_another_ca_of_the_same_name_is_blamed(secured):
    """Without key identifiers, only the signature tells the two CAs apart."""
    c = secured
    folder = c.hosts["h1"].dir
    (folder / "namesake").mkdir()
    namesake = Authority(folder / "namesake", "ca")
    (folder / "extensions").write_text("authorityKeyIdentifier=none\n")
    openssl("x509", "-req", "-in", folder / "host.csr", "-CA", namesake.crt, "-CAkey", namesake.key, "-CAcreateserial",
            "-copy_extensions", "copyall", "-extfile", folder / "extensions", "-out", folder / "host.crt")
    c.end("h1", "sentinel")
    c.start_sentinel("h1")
    c.start_svipd("h2")
    want = "its certificate was signed by another CA than the known one of the same name: CN = ca"
    eventually(lambda: sentinels(c, "h2")[0]["error"] == want, lambda: sentinels(c, "h2")[0])


@pytest.mark.ci
def test_the_advice_names_tls_if_the_sentinels_reach_no_redis(secured):
    c = secured
    start(c)
    for name in c.sentinels:
        c.end(name, "sentinel")
        conf = c.hosts[name].dir / "sentinel.d/sentinel.conf"
        conf.write_text(conf.read_text().replace("tls-replication yes", ""))
        c.start_sentinel(name)
    for name in "h1", "h2":
        eventually(lambda: any("`tls-replication yes`" in (p["next"] or "") for p in c.status(name)["problems"]),
                   lambda: c.svipctl(name, "status").stdout, patience=90, every=0.5)


@pytest.mark.quick
def test_renewed_certificates_are_taken_over_by_a_reload_and_nothing_moves(secured):
    c = secured
    start(c)
    new = Authority(c.dir, "new")
    (c.dir / "ca.crt").write_text(c.authority.crt.read_text() + new.crt.read_text())
    new.sign("svipd")
    for name in c.nodes:
        done = c.svipctl(name, "reload")
        assert done.returncode == 0, done.stdout + done.stderr
    c.end("h2", "sentinel")  # comes back with a certificate of the new authority, and believes no other
    new.sign("host", f"IP:{c.address('h2')}", folder=c.hosts["h2"].dir)
    shutil.copy(new.crt, c.hosts["h2"].dir / "ca.crt")
    c.start_sentinel("h2")
    for name in c.nodes:
        eventually(lambda: [s["state"] for s in sentinels(c, name)] == ["connected"] * 3, lambda: f"{sentinels(c, name)}")
    c.end("h1", "svipd")  # and the next process takes over within the lease
    c.start_svipd("h1")
    eventually(lambda: c.instance("h1")["holding"], lambda: c.describe())
    assert [h.host for h in c.observer.holds()] == ["h1"]


def test_a_sentinel_whose_certificate_is_not_good_is_one_less(secured):
    c = secured
    start(c)
    for of, days, want in (("h1", 2, "its certificate isn't for 10.77.0.13, but for IP Address:10.77.0.11"),
                           ("h3", 0, "its certificate expired on ")):
        c.end("h3", "sentinel")
        c.authority.sign("host", f"IP:{c.address(of)}", folder=c.hosts["h3"].dir, days=days)
        if days == 0:
            time.sleep(1.1)  # it is good until now, in whole seconds
        c.start_sentinel("h3")

        def told(want=want):
            said = sentinels(c, "h1")
            return want in (said[2]["error"] or "") and [s["state"] for s in said] == ["connected", "connected", "tls-failed"]
        eventually(told, lambda: f"{sentinels(c, 'h1')}")
    assert [h.host for h in c.observer.holds()] == ["h1"]


def test_an_expiry_is_reported_two_weeks_ahead(secured):
    c = secured
    unused = Authority(c.dir, "unused", days=1)
    (c.dir / "ca.crt").write_text(c.authority.crt.read_text() + unused.crt.read_text())
    start(c)

    def days():
        return {x["name"]: round((x["expires_us"] / 1e6 - time.time()) / 86400) for x in c.status("h1")["certificates"]}

    def warning():
        return " ".join(x["text"] for x in c.status("h1")["causes"] if x["cause"] == "certificate-expiry")

    good = {"cert-file": 100, "ca-file": 400, "10.77.0.11:6379": 100, **{f"{c.address(n)}:{SENTINEL_PORT}": 100 for n in c.nodes}}
    eventually(lambda: days() == good, lambda: f"{days()}")
    assert not warning()

    c.authority.sign("svipd", days=10)
    c.authority.sign("host", f"IP:{c.address('h1')}", folder=c.hosts["h1"].dir, days=5)
    with c.redis("h1") as r:  # svipd's connection stays open, with the old certificate
        r.call("CONFIG", "SET", "tls-cert-file", str(c.hosts["h1"].dir / "host.crt"))
    assert c.svipctl("h1", "reload").returncode == 0
    eventually(lambda: days() == {**good, "cert-file": 10, "10.77.0.11:6379": 5}, lambda: f"{days()}", patience=30)
    assert "the local Redis, 10.77.0.11:6379, expires in" in warning() and "and 1 more" in warning()


def test_sentinel_alone_may_speak_it(make_cluster):
    c = make_cluster(start=False, sentinel="tls-port 26380\ntls-auth-clients no\ntls-cert-file ../host.crt\n"
                     "tls-key-file ../host.key\ntls-ca-cert-file ../../ca.crt\n")
    authority = Authority(c.dir, "ca")
    listed = ", ".join(f'"{c.address(n)}:26380"' for n in c.nodes)
    for name in c.nodes:
        authority.sign("host", f"DNS:{name}.example.com", folder=c.hosts[name].dir)
        c.write_config(name, c.config(sentinels="{ " + listed + " }")
                       + block(c, cert_file=None, key_file=None, server_name=".example.com", **{"with": "sentinel"}))
    c.start(svipd=False)
    start(c)


def test_a_configuration_is_generated_by_tls(secured):
    c = secured
    files = [f"--cacert={c.dir}/ca.crt", f"--cert={c.dir}/svipd.crt", f"--key={c.dir}/svipd.key"]

    def generate(*args):
        return netns.run(c.hosts["h2"].ns, "sh", "-c", '"$@" 2>&1', "sh", program("svipctl"), "config", "generate",
                         "--sentinel", f"{c.address('h1')}:{SENTINEL_PORT}", *args, check=False)
    text = generate(*files)
    assert 'vip "mymaster"' in text and f'\tcert-file = "{c.dir}/svipd.crt"' in text, text
    other = Authority(c.dir, "other")
    text = generate(f"--cacert={other.crt}", *files[1:])
    assert 'vip "mymaster"' not in text and "its certificate was not issued by the CA in --cacert" in text, text


@pytest.mark.ci
def test_steering_works_if_the_certificate_names_the_user(make_cluster):
    """`default` is off, so a question about its permissions would deny everything."""
    if server_version() < (8, 6):
        pytest.skip("needs tls-auth-clients-user: Redis 8.6 or Valkey 9")
    users = "tls-auth-clients-user CN\nuser default off\n" + "".join(f"user {name} on ~* &* +@all\n" for name in ("svipd", "host"))
    c = make_cluster(start=False, redis=SERVER.format(port=6379) + users, sentinel=SERVER.format(port=SENTINEL_PORT), lease=4.0)
    secure(c)
    with c.redis("h2") as r:
        r.call("CONFIG", "SET", "replica-priority", "50")
    start(c)
    done = c.svipctl("h1", "handover", "mymaster", "--to", c.address("h3"), timeout=60)
    assert done.returncode == 0, done
    c.wait_holder("h3")
