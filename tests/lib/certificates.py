# SPDX-License-Identifier: BSD-2-Clause
"""Certificates, and a Redis and Sentinel that require them."""

import shutil
import ssl
import subprocess

# Relative paths: each server's folder is below its host's.
SERVER = """port 0
tls-port {port}
tls-replication yes
tls-cert-file ../host.crt
tls-key-file ../host.key
tls-ca-cert-file ../ca.crt
"""


def openssl(*args):
    subprocess.run(["openssl", *map(str, args)], check=True, capture_output=True, text=True)


class Authority:
    """Signs certificates into its folder."""

    def __init__(self, folder, name, days=400):
        self.folder, self.crt, self.key = folder, folder / f"{name}.crt", folder / f"{name}.key"
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", days,
                "-subj", f"/CN={name}", "-keyout", self.key, "-out", self.crt)

    def sign(self, name, *names, days=100, folder=None):
        """NAME.crt and NAME.key, for these ("IP:10.77.0.11", "DNS:a.example.com"). Readable by svipd's user."""
        path = (folder or self.folder) / name
        request = path.with_suffix(".csr")
        openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                *(["-addext", "subjectAltName=" + ",".join(names)] if names else []),
                "-keyout", path.with_suffix(".key"), "-out", request)
        openssl("x509", "-req", "-in", request, "-CA", self.crt, "-CAkey", self.key, "-CAcreateserial", "-days", days,
                "-copy_extensions", "copyall", "-out", path.with_suffix(".crt"))
        shutil.chown(path.with_suffix(".key"), "nobody", "nogroup")


def block(c, **changes):
    """The tls block of svipd.conf."""
    values = {"ca-file": c.dir / "ca.crt", "cert-file": c.dir / "svipd.crt", "key-file": c.dir / "svipd.key",
              **{k.replace("_", "-"): v for k, v in changes.items()}}
    return "tls {\n" + "".join(f'\t{k} = "{v}"\n' for k, v in values.items() if v is not None) + "}\n"


def secure(c, names=None):
    """Issues the certificates, for each host's address or for names(host), and starts Redis and Sentinel."""
    c.authority = Authority(c.dir, "ca")
    c.authority.sign("svipd")
    for name in c.nodes:
        shutil.copy(c.authority.crt, c.hosts[name].dir)
        c.authority.sign("host", *(names(name) if names else [f"IP:{c.address(name)}"]), folder=c.hosts[name].dir)
        c.write_config(name, c.config() + block(c))
    c.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    c.tls.check_hostname = False
    c.tls.load_verify_locations(c.authority.crt)
    c.tls.load_cert_chain(c.dir / "svipd.crt", c.dir / "svipd.key")
    c.start(svipd=False)
