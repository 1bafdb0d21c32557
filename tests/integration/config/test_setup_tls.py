# SPDX-License-Identifier: BSD-2-Clause
"""Certificates as people make them: what svipd accepts, `setup` and `config generate` accept."""

import os
import shlex
import shutil

import pytest
from certificates import SERVER, openssl, secure
from cluster import SENTINEL_PORT, program
from setups import UID, Setup, list_settings, wait_for_run_ids

pytestmark = [pytest.mark.ci, pytest.mark.root]


def issue(path, subject, issuer, *extensions):
    """Writes PATH.crt and PATH.key, and returns their contents."""
    crt, key = path.with_suffix(".crt"), path.with_suffix(".key")
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", subject, "-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key", "-out", crt,
            "-keyout", key, *(word for one in extensions for word in ("-addext", one)))
    return crt.read_text(), key.read_text()


def start_servers(make_cluster):
    c = make_cluster(hosts=1, start=False, probe=False, down_after=30000,
                     redis=SERVER.format(port=6379), sentinel=SERVER.format(port=SENTINEL_PORT))
    secure(c)
    wait_for_run_ids(c)
    return c, Setup(c, has_user=False)


def generate(setup, *args):
    words = program("svipctl"), "config", "generate", "--sentinel", setup.sentinel, *args
    return setup.run_script(shlex.join(map(str, words)))


def assert_all_accept(c, setup, *args):
    """Returns the settings with which svipd has acquired the VIP."""
    generated = generate(setup, *args)
    assert generated.returncode == 0, generated
    files = setup.assert_accepted(setup.run(*args))
    assert set(files) == {"svipd.conf", "key"}, "the certificates stay where they are"
    c.write_config_anew("h1", "user = nobody\ngroup = nogroup\n" + files["svipd.conf"])
    c.start_svipd("h1")
    c.wait_holder("h1", patience=40)
    c.stop_svipd("h1")
    return list_settings(files["svipd.conf"])


def test_a_client_certificate_may_come_with_its_intermediate_and_its_key(make_cluster):
    c, setup = start_servers(make_cluster)
    root = c.authority.crt.read_text()
    middle, _ = issue(c.dir / "middle", "/CN=Issuer", c.dir / "ca")
    leaf, key = issue(c.dir / "leaf", "/CN=client", c.dir / "middle", "basicConstraints=CA:false")
    for trusted, own in [(root, leaf + middle), (root + middle, leaf), (root + middle, key + leaf),
                         (root, key + leaf + middle + root),
                         (root, f"Bag Attributes\n{leaf}{key}{middle}".replace("\n", "\r\n"))]:
        ca, cert = c.write_key(trusted, name="trusted.pem"), c.write_key(own, name="own.pem")
        assert_all_accept(c, setup, "--cacert", ca, "--cert", cert,
                          "--key", cert if "PRIVATE" in own else c.dir / "leaf.key")


def test_a_common_name_is_used_if_it_works_and_otherwise_the_need_is_named(make_cluster):
    c, setup = start_servers(make_cluster)
    args = "--cacert", c.authority.crt, "--cert", c.dir / "svipd.crt", "--key", c.dir / "svipd.key"

    def restart_as(subject):
        issue(c.hosts["h1"].dir / "host", subject, c.dir / "ca", "basicConstraints=CA:false")
        c.end("h1", "sentinel")
        c.kill_redis("h1")
        c.start(svipd=False)
        wait_for_run_ids(c)
    for subject in "/O=Example", "/CN=Redis Server", "/CN=10.77.0.11":
        restart_as(subject)
        for done in generate(setup, *args), setup.run(*args):
            setup.assert_refused(done, "no host name as its common name: svipd needs")
    for subject, name in ("/CN=*.example.test", ".example.test"), ("/CN=A, B/CN=db/C=DE", "db"):
        restart_as(subject)
        assert f'server-name = "{name}"' in assert_all_accept(c, setup, *args)

    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "requirepass", "r3dis")
    setup.assert_refused(setup.type_answers([], *args), "add --server-name db")
    setup.assert_accepted(setup.type_answers(["r3dis\n"], *args, "--server-name", "db"))


@pytest.mark.parametrize("directory", ["svipd", "it's #1 & more"])
@pytest.mark.parametrize("mode", [0o755, 0o770], ids=["open", "closed"])
def test_the_commands_for_the_files_of_redis_give_svipd_copies(make_cluster, directory, mode):
    c, _ = start_servers(make_cluster)
    setup, of_redis = Setup(c), c.dir / "redis"
    setup.dir = setup.dir.with_name(directory)
    of_redis.mkdir()
    ca, cert, key = (shutil.copy(c.dir / name, of_redis)
                     for name in ("ca.crt", "svipd.crt", "svipd.key"))
    modes = {of_redis: mode, ca: 0o644, cert: 0o644, key: 0o600}
    for path in modes:
        os.chown(path, UID + 1, UID + 1)
        os.chmod(path, modes[path])
    done = setup.run("--cacert", ca, "--cert", cert, "--key", key)
    assert done.returncode == 0 and setup.check_as_service().returncode == 1
    assert done.stderr.count("svipctl: ") == (1 if mode == 0o755 else 3), done
    setup.paste_advice(done)
    assert (checked := setup.check_as_service()).returncode == 0, checked
    assert all((os.stat(path).st_uid, os.stat(path).st_mode & 0o777) == (UID + 1, modes[path])
               for path in modes)
