# SPDX-License-Identifier: BSD-2-Clause
"""Hosts with a real systemd, the distribution's units for Redis and Sentinel, and all default timings, for the recipes in doc/."""

import os
import re
import shutil
import stat
import subprocess
import textwrap
import threading
import time
from pathlib import Path

import pytest
from cluster import REPO, SENTINEL_PORT, Cluster, program
from machine import Machine, cgroups
from netns import eventually

UID = 777
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
REDIS_PASSWORD, SENTINEL_PASSWORD = "a-password-for-redis", "a-password-for-sentinel"

needs_systemd = pytest.mark.skipif(
    not shutil.which("systemd-nspawn") or not cgroups() or not Path("/lib/systemd/system/redis-sentinel.service").exists(),
    reason="needs systemd-nspawn, cgroup2, and Debian's units for Redis")


def built(pattern):
    """A file that ./bootstrap soak-deps makes in the build directory. The test is skipped without it."""
    return next(Path(program("svipd")).parent.glob(pattern), None) or pytest.skip(f"needs {pattern}: ./bootstrap soak-deps")


def recipes(page, heading, language="sh"):
    """The blocks of code in a section of a page in doc/."""
    section = re.search(rf"^## {heading}\n(.*?)(?=^## |\Z)", (REPO / "doc" / page).read_text(), re.S | re.M)[1]
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?)^ *```", section, re.S | re.M)]


def write(path, text, uid=0, gid=0, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    for each in (path, path.parent):
        os.chown(each, uid, gid)


def install_drop_ins(directory: Path, source: Path = REPO) -> None:
    """Replaces svipd's drop-ins in a directory of units with those that `source` would install."""
    for old in directory.glob("*.service.d/svipd-stop.conf"):
        old.unlink()
    units = re.search(r"^drop_in_units = (.*)", (source / "etc/local.mk").read_text(), re.M)
    for unit in units[1].split():
        write(directory / f"{unit}.service.d/svipd-stop.conf",
              (source / "etc/stop-order.conf").read_text())


def add_missing_libraries(system: Path, usr: Path) -> None:
    """Copies into `usr` those libraries of this machine that svipd needs, and that another Debian lacks."""
    needed = subprocess.check_output(["ldd", program("svipd"), program("svipctl")], text=True)
    for library in set(re.findall(r"=> (?:/usr)?/(lib\S+)", needed)):
        if not (system / "usr" / library).exists():
            (usr / library).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(Path("/usr", library), usr / library)


class Server(Machine):
    """A host with Redis, Sentinel and svipd. When it has shut down, its link goes down and it boots again.

    With product="valkey" it is a Debian 13 with Valkey's packages, and has none of Redis' names. Scripts find the product in $R.
    """

    product = "redis"
    off_seconds: float = 3  # between a shutdown and the next boot

    def __init__(self, c, name, settings, redis="", product="redis"):
        super().__init__(c, name, Path("/") if product == "redis" else built("soak/valkey").resolve())
        self.product = product
        self.owner = tuple(map(int, re.search(rf"^{product}:x:(\d+):(\d+)", (self.root / "etc/passwd").read_text(), re.M).groups()))
        self._install_redis(self.owner, redis)
        self._install_svipd(settings)
        write(self.root / "etc/systemd/system/test.target",
              f"[Unit]\nWants=basic.target {product}-server.service {product}-sentinel.service svipd.service\n")
        (self.root / "root").mkdir()
        self._power_on("test.target", "--capability=CAP_NET_ADMIN,CAP_NET_RAW")

    def _power_on(self, *arguments):
        self.boots, self.ended, self.arguments = 0, threading.Event(), arguments
        self._boot()
        self.thread = threading.Thread(target=self._supervise, daemon=True)
        self.thread.start()

    def _install_redis(self, owner, redis="", sentinel=""):
        master, r = self.c.address("h1"), self.product
        common = f"bind *\nprotected-mode no\ndir /var/lib/{r}\n"
        for path, text in ((f"etc/{r}/{r}.conf", common + redis + (f"replicaof {master} 6379\n" if self.name != "h1" else "")),
                           (f"etc/{r}/sentinel.conf", common + f"sentinel monitor mymaster {master} 6379 2\n" + sentinel),
                           (f"var/lib/{r}/.keep", "")):
            write(self.root / path, text, *owner)

    def _install_scripts(self):
        for script in "shell.sh", "redis-files.sh":  # The manual names the path in the package.
            write(self.usr / "share/svipd" / script, (REPO / "etc" / script).read_text())

    def _install_svipd(self, settings):
        unit = (Path(program("svipd")).parent / "etc/svipd.service").read_text()
        prefix = self.usr / re.search("ExecStart=/usr/(.*)sbin/svipd", unit)[1]
        for name, source in (("sbin/svipd", program("svipd")), ("bin/svipctl", program("svipctl")),
                             ("libexec/svipd/stop-or-leave", REPO / "etc/stop-or-leave")):
            (prefix / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, prefix / name)
        self._install_scripts()
        add_missing_libraries(self.system, self.usr)
        for file, line in (("passwd", f"svipd:x:{UID}:{UID}::/:/usr/sbin/nologin\n"), ("group", f"svipd:x:{UID}:\n")):
            path = self.root / "etc" / file
            path.write_text(re.sub("^svipd:.*\n", "", path.read_text(), flags=re.M) + line)
        write(self.root / "etc/systemd/system/svipd.service", unit)
        for name in "svipd-stop.service", "svipd-edits@.service":
            shutil.copy(Path(program("svipd")).parent / "etc" / name, self.root / "etc/systemd/system")
        install_drop_ins(self.root / "etc/systemd/system")
        write(self.root / "etc/svipd/key", self.c.key + "\n", UID, UID, 0o600)
        text = self.c.config(key_file='"/etc/svipd/key"', user=None, group=None, log_level=None, **{"lease": None, **settings})
        write(self.root / "etc/svipd/svipd.conf", text, UID, UID)

    def _boot(self):
        self.start(*self.arguments)
        pid = eventually(self.init_pid, f"systemd runs on {self.name}", every=0.1, patience=30)
        eventually(lambda: self.systemctl("is-active", "basic.target")[0] == 0, "an sshd would be started", every=0.2, patience=30)
        (self.c.dir / f"{self.name}.pid").write_text(pid + "\n")
        self.host.socket = f"/proc/{pid}/root/run/svipd/svipd.sock"
        self.boots += 1

    def _supervise(self):
        while not self.ended.wait(0.1):
            if self.proc.poll() is not None:
                (self.c.dir / f"{self.name}.pid").unlink()
                self.c.power_off(self.name)
                Machine.kill(self)
                time.sleep(self.off_seconds)
                self.c.boot(self.name, programs=False)
                self._boot()

    def shell(self, script):
        """The command line that runs a script there."""
        return ["nsenter", "-t", self.init_pid(), "-a", "env", "-i", f"PATH={PATH}", "HOME=/root", f"R={self.product}",
                "sh", "-ec", f"cd\n{script}"]

    def sh(self, script, timeout=120):
        """Runs commands as root, and stops at the first that fails. Returns their output."""
        done = subprocess.run(self.shell(script), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=timeout)
        assert done.returncode == 0, f"on {self.name}: {script}\n{done.stdout}"
        return done.stdout

    def path(self, path):
        """A file of the running host."""
        return Path(f"/proc/{self.init_pid()}/root{path}")

    def core_limit(self) -> str:
        """The soft limit of the running Redis."""
        return self.sh("grep 'core file' /proc/$(systemctl show -P MainPID $R-server)/limits").split()[4]

    def reboot(self):
        boots = self.boots
        self.systemctl("--no-block", "reboot")
        eventually(lambda: self.boots > boots, f"{self.name} is back", every=0.3, patience=180)

    def lose_power(self):
        """It boots again by itself. Returns when it was cut off."""
        when = self.c.power_off(self.name)
        (self.group / "cgroup.kill").write_text("1")
        return when

    def kill(self):
        self.ended.set()
        self.thread.join(60)
        print(f"--- {self.name}\n" + self.journal("-o", "short-precise", "-n", "120", "-u", "svipd"))
        super().kill()


def servers(make_cluster, redis="", **settings):
    c = make_cluster(start=False)
    hosts = {name: c.add(Server(c, name, settings, redis)) for name in c.nodes}
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "90", timeout=110)
        assert done.returncode == 0, done.stdout + done.stderr
    return c, hosts


class Protected(Cluster):
    """Redis and Sentinel have a password each. A test that changes one also sets it here."""

    redis_password, sentinel_password = REDIS_PASSWORD, SENTINEL_PASSWORD

    def redis(self, name, port=6379):
        link = super().redis(name, port)
        link.call("AUTH", self.sentinel_password if port == SENTINEL_PORT else self.redis_password)
        return link

    def writer(self, **options):
        return super().writer(password=self.redis_password, **options)


class Debian(Server):
    """A whole Debian of its own, in which packages can be installed. It has no svipd yet. `root` has the files that were changed."""

    def __init__(self, c, name, *options, system="soak/host"):
        self.base = built(system).resolve()
        self.c, self.name, self.host, self.dir = c, name, c.hosts[name], c.dir / f"machine-{name}"
        self.root, self.group = self.dir / "root", cgroups() / (c.prefix + name)
        for directory in (self.root / "var/log/journal", self.dir / "work", self.dir / "merged"):
            directory.mkdir(parents=True)
        self._configure_redis()
        write(self.root / "etc/machine-id", os.urandom(16).hex() + "\n")
        # Whiteouts: these are installed, but not enabled.
        for unit in ("multi-user.target.wants/keepalived.service", "default.target.wants/podman-restart.service",
                     "default.target.wants/podman.service", "default.target.wants/podman-auto-update.service",
                     "sockets.target.wants/podman.socket", "timers.target.wants"):
            path = self.root / "etc/systemd/system" / unit
            path.parent.mkdir(parents=True, exist_ok=True)
            os.mknod(path, stat.S_IFCHR, 0)
        self._power_on("default.target", "--capability=CAP_NET_ADMIN,CAP_NET_RAW", "--resolv-conf=off", "--link-journal=no", *options)

    def _configure_redis(self):
        owner = (self.base / "var/lib/redis").stat()
        self._install_redis((owner.st_uid, owner.st_gid), f"requirepass {REDIS_PASSWORD}\nmasterauth {REDIS_PASSWORD}\n",
                            f"sentinel auth-pass mymaster {REDIS_PASSWORD}\nrequirepass {SENTINEL_PASSWORD}\n")

    def _nspawn(self):
        mount = f"mount -t overlay -o lowerdir={self.base},upperdir={self.root},workdir={self.dir}/work overlay {self.dir}/merged"
        return ["unshare", "-m", "--propagation", "slave", "sh", "-c", f'{mount} && exec "$@"', "sh", "systemd-nspawn", "-D", f"{self.dir}/merged"]

    def configure_svipd(self):
        """The files of the README, owned by root."""
        self.sh("mkdir -p /etc/svipd")
        passwords = {f"{what}_password_file": f'"/etc/svipd/{what}.password"' for what in ("redis", "sentinel")}
        self.path("/etc/svipd/svipd.conf").write_text(self.c.config(
            key_file='"/etc/svipd/key"', user=None, group=None, lease=None, log_level=None, auto_failover="on", **passwords))
        self.sh(f"cd /etc/svipd; umask 077; echo {self.c.key} >key; echo {REDIS_PASSWORD} >redis.password;"
                f"echo {SENTINEL_PASSWORD} >sentinel.password")


class Bare(Debian):
    """A Debian without Redis: this release, or Debian 13 for Valkey. Its apt offers the packages from a directory."""

    def __init__(self, c: Cluster, name: str, product: str) -> None:
        self.product = product
        super().__init__(c, name, system="soak/host" if product == "redis" else "soak/valkey")
        for part in "tools", "server", "sentinel":
            self._repack(f"{product}-{part}")
        self.sh("""
            rm -f /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/99needrestart
            echo 'deb [trusted=yes] copy:/srv ./' >/etc/apt/sources.list
            apt-get purge -y $R-tools
            cd /srv
            for deb in *.deb; do
                dpkg-deb -f $deb; echo Filename: ./$deb; stat -c 'Size: %s' $deb
                echo SHA256: $(sha256sum $deb | cut -c-64); echo
            done >Packages""", timeout=300)

    def _configure_redis(self) -> None:
        """The packages' own files stay."""

    def _repack(self, package: str) -> None:
        """Makes a package from its files in the system, where it has never run, because no mirror is in reach."""
        script = f"""
            mkdir -p DEBIAN
            dpkg-query --root={self.base} -s {package} | sed '/^Status:/d; /^Conffiles:/d; /^ \\//d' >DEBIAN/control
            for file in {self.base}/var/lib/dpkg/info/{package}.*; do cp -p $file DEBIAN/${{file##*.}}; done
            sed 's|^/||; /^lib$/d' DEBIAN/list |  # /lib is a link
                tar -C {self.base} --no-recursion --ignore-failed-read -cT - | tar -x
            rm DEBIAN/list
            dpkg-deb --root-owner-group -Znone -b . {self.dir}/{package}.deb"""
        (self.dir / package).mkdir()
        subprocess.run(["sh", "-ec", script], cwd=self.dir / package, check=True)
        shutil.move(self.dir / f"{package}.deb", self.path("/srv"))


def debians(make_cluster, options=lambda c, name: (), system="soak/host", **cluster):
    c = make_cluster(kind=Protected, start=False, **cluster)
    hosts = {name: c.add(Debian(c, name, *options(c, name), system=system)) for name in c.nodes}
    eventually(lambda: [(v["replicas"], v["sentinels"]) for v in c.views().values()] == [(2, 3)] * 3, c.views, patience=90)
    return c, hosts
