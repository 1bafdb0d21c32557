# SPDX-License-Identifier: BSD-2-Clause
"""svipctl config export and config import, between two directories that stand for two hosts."""

import base64
import hashlib
import json
import os
import pty
import shlex
import stat
import subprocess
from pathlib import Path

import pytest
from cluster import REPO, program

pytestmark = [pytest.mark.root, pytest.mark.quick]
KEY, OTHER_KEY = "ab" * 32, "cd" * 32
PASSWORD = b"caf\xe9 \"$x\\\r\n"  # not UTF-8
NOBODY = 65534


class Host:
    """Its commands see its own directory at the path that svipd.conf names."""

    def __init__(self, tmp_path: Path, name: str) -> None:
        self.root, self.shared = tmp_path / name, tmp_path / "a b"
        self.root.mkdir()
        self.shared.mkdir(exist_ok=True)
        self.dir, self.named = self.root / "svipd", self.shared / "svipd"

    def run(self, verb: str, data: bytes | None = None, before: str = "", after: str = "",
            **streams: int) -> subprocess.CompletedProcess:
        command = shlex.join([program("svipctl"), "config", verb, "--dir", str(self.named)])
        script = f'ip link set lo up; mount --bind "$0" "$1" || exit 9\n{before}\n{command} {after}'
        return subprocess.run(["unshare", "-mn", "sh", "-c", script, self.root, self.shared],
                              input=data, timeout=60, stderr=subprocess.PIPE,
                              **{"stdout": subprocess.PIPE, **streams})

    def write(self, name: str, content: bytes) -> None:
        self.dir.mkdir(exist_ok=True)
        (self.dir / name).write_bytes(content)
        (self.dir / name).chmod(0o600)
        for path in self.dir, self.dir / name:
            os.chown(path, NOBODY, NOBODY)

    def configure(self, more: str = "", key_file: str = "key") -> None:
        self.write(key_file, f"{KEY}\n".encode())
        self.write("redis.password", PASSWORD)
        self.write("svipd.conf", f"""cluster = "c"
            sentinels = {{ "10.77.0.11" }}
            nodes = {{ "10.77.0.11" }}
            user = nobody
            key-file = "{self.named}/{key_file}"
            redis-password-file = "{self.named}/redis.password"
            {more}
            vip "m" {{
                interface = "lo"
                address = {{ "10.77.0.50" }}
            }}\n""".encode())

    def export(self) -> bytes:
        done = self.run("export")
        assert done.returncode == 0, done
        return done.stdout

    def build_export(self, **changes: object) -> bytes:
        """Writes version 1 of the format. `changes` replace encoded files, and None removes one."""
        files = {path.name: encode(path.read_bytes()) for path in self.dir.iterdir()} | changes
        files = {f"{self.named}/{name}": text for name, text in files.items() if text is not None}
        compact = json.dumps(files, sort_keys=True, separators=(",", ":"))
        checksum = hashlib.blake2b(compact.encode(), digest_size=32).hexdigest()
        return json.dumps({"svipd-export": 1, "directory": str(self.named), "files": files,
                           "checksum": checksum}).encode()

    def list_files(self) -> dict[str, tuple]:
        """Returns what any write would change."""
        return {str(path.relative_to(self.root)): (path.lstat().st_ino, path.lstat().st_ctime_ns)
                for path in self.root.rglob("*")}

    def assert_refuses(self, data: bytes, words: str) -> None:
        before = self.list_files()
        done = self.run("import", data)
        errors = done.stderr.decode()
        assert (done.returncode, done.stdout) == (1, b""), done
        assert words in errors and errors.endswith("; nothing was changed\n"), errors
        assert KEY not in errors and encode(KEY.encode())[:12] not in errors
        assert self.list_files() == before


def encode(content: bytes) -> str:
    return base64.b64encode(content).decode()


@pytest.fixture
def hosts(tmp_path: Path) -> tuple[Host, Host]:
    first, second = Host(tmp_path, "first"), Host(tmp_path, "second")
    first.configure()
    return first, second


def test_an_import_writes_the_named_files_for_the_user_and_can_be_repeated(hosts):
    first, second = hosts
    first.write("svipd.conf.history", b"of the first host")
    assert second.run("import", first.export(), before="umask 777").returncode == 0
    assert {path.name: (stat.S_IMODE(path.stat().st_mode), path.stat().st_uid)
            for path in second.root.rglob("*")} == {
        "svipd": (0o750, NOBODY), "svipd.conf": (0o644, NOBODY), "key": (0o600, NOBODY),
        "redis.password": (0o600, NOBODY)}
    for path in second.dir.iterdir():
        assert path.read_bytes() == (first.dir / path.name).read_bytes()
    before = second.list_files()
    from_an_editor = b"\xef\xbb\xbf" + first.export().replace(b"\n", b"\r\n")
    for data in first.export(), from_an_editor:
        again = second.run("import", data)
        assert again.returncode == 0 and b"has these files already" in again.stdout
    assert second.list_files() == before


def test_version_1_of_the_format_stays_readable(hosts):
    first, second = hosts
    assert json.loads(first.export()) == json.loads(first.build_export())
    assert second.run("import", first.build_export()).returncode == 0


def test_neither_command_uses_a_terminal(hosts):
    first, _ = hosts
    ours, its = pty.openpty()
    for done in first.run("export", stdout=its), first.run("import", stdin=its):
        assert done.returncode == 1 and b"is a terminal" in done.stderr
    os.set_blocking(ours, False)
    with pytest.raises(BlockingIOError):
        os.read(ours, 1)
    os.close(ours)
    os.close(its)


def test_only_its_owner_may_read_an_export_in_a_file(hosts):
    first, _ = hosts
    assert first.run("export", before="umask 022", after='>"$0/export"').returncode == 0
    assert stat.S_IMODE((first.root / "export").stat().st_mode) == 0o600
    assert first.run("export", after=">/dev/full").returncode == 1


def test_a_configuration_with_an_error_is_not_exported(hosts):
    first, second = hosts
    (first.dir / "redis.password").unlink()
    for host, words in (first, b"redis.password"), (second, b"No such file"):
        done = host.run("export")
        assert (done.returncode, done.stdout) == (1, b"") and words in done.stderr


def test_input_that_is_cut_short_anywhere_is_refused(hosts):
    first, second = hosts
    export = first.export().rstrip()
    second.assert_refuses(b"", "is empty")
    for size in *range(1, 40), *range(40, len(export), 23), len(export) - 1:
        second.assert_refuses(export[:size], "is cut short")


def test_input_that_is_no_export_is_refused(hosts):
    first, second = hosts
    export = first.export()
    for data in ((first.dir / "svipd.conf").read_bytes(), KEY.encode(), b"{}", b"[1]", export * 2,
                 b"Welcome\n" + export, export.decode().encode("utf-16"), b"\x1f\x8b\0\0"):
        second.assert_refuses(data, "is not an export")
    assert first.run("import", b"", after="FILE").stderr == b"usage: svipctl config import <FILE\n"
    second.assert_refuses(export + b" " * (4 << 20), "is too large")
    for field, value, words in [("svipd-export", 2, "version 2"), ("files", [], "lacks"),
                                ("directory", None, "lacks"), ("directory", "/srv", "--dir /srv")]:
        second.assert_refuses(json.dumps({**json.loads(export), field: value}).encode(), words)


def test_an_export_that_has_been_changed_is_refused(hosts):
    first, second = hosts
    password = encode(PASSWORD).encode()
    second.assert_refuses(first.export().replace(password, password.lower()), "checksum is wrong")
    export = json.loads(first.export())
    del export["files"][f"{first.named}/redis.password"]
    second.assert_refuses(json.dumps(export).encode(), "checksum is wrong")


def test_an_export_with_a_wrong_file_is_refused(hosts):
    first, second = hosts
    for name, content, words in [
            ("key", None, "is not in the export"), ("svipd.conf", None, "is not in the export"),
            ("key", encode(b"short\n"), "is not a key"), ("key", "!", "is damaged"),
            ("key", 1, "is damaged"), ("redis.password", "", "is damaged"),
            ("redis.password", encode(b"x" * 1024), "too large"),
            ("svipd.conf", encode(b"colour = red\n"), "unknown key"),
            ("../outside", encode(b"x"), "names no such"), ("other", encode(b"x"), "names no such")]:
        second.assert_refuses(first.build_export(**{name: content}), words)


def test_a_host_of_another_cluster_keeps_its_files(hosts):
    first, second = hosts
    for key in OTHER_KEY, f"{OTHER_KEY}\n{KEY}", "":
        second.write("key", key.encode())
        second.assert_refuses(first.export(), "this host has another key")
    (second.dir / "key").unlink()
    second.configure(key_file="its.key")
    second.assert_refuses(first.export(), "svipd.conf: differs from the export's")


def test_a_key_file_that_differs_in_a_further_key_is_refused(hosts):
    first, second = hosts
    for theirs, ours in ([KEY], [KEY, OTHER_KEY]), ([KEY, OTHER_KEY], [KEY]), ([KEY, OTHER_KEY], [KEY, "c" * 32 + "d" * 32]):
        first.write("key", "\n".join(theirs).encode())
        second.write("key", "\n".join(ours).encode())
        second.assert_refuses(first.export(), "differs in a further one")
    second.write("key", f"{KEY}\r\n{OTHER_KEY}\r\n".encode())
    assert second.run("import", first.export()).returncode == 0


def test_a_host_with_the_same_key_gets_the_new_files_and_keeps_the_old(hosts):
    first, second = hosts
    second.configure("lease = 3s")
    second.write("key", f"# ours\r\n{KEY.upper()}".encode())
    second.write("svipd.conf.importing", b"left by a power cut")
    before = {path.name: path.read_bytes() for path in second.dir.iterdir()}
    assert second.run("import", first.export()).returncode == 0
    assert {path.name: path.read_bytes() for path in second.dir.iterdir()} == {
        "key": before["key"], "redis.password": PASSWORD, "svipd.conf.replaced": before["svipd.conf"],
        "svipd.conf": (first.dir / "svipd.conf").read_bytes()}


def test_an_import_writes_through_no_link(hosts):
    first, second = hosts
    second.configure("lease = 3s")
    (second.dir / "svipd.conf").rename(second.root / "deployed")
    (second.dir / "svipd.conf").symlink_to("../deployed")
    second.assert_refuses(first.export(), "is a symbolic link")
    (second.root / "deployed").unlink()
    second.assert_refuses(first.export(), "move it away")


def test_a_full_disk_leaves_no_file(hosts):
    first, second = hosts
    done = second.run("import", first.export(), before='mount -t tmpfs -o size=8k none "$1"',
                      after='|| ls -A "$1"')
    assert done.stdout == b"" and b"free some space" in done.stderr


def test_an_import_names_each_file_that_the_host_lacks(hosts):
    first, second = hosts
    needed = [first.shared / name for name in ("ca.crt", "host.crt", "host.key", "notify", "pw")]
    first.configure("""tls {{
        ca-file = "{}"
        cert-file = "{}"
        key-file = "{}"
        }}
        notify = "{}"
        sentinel-password-file = "{}"
        """.format(*needed))
    done = second.run("import", first.build_export())
    assert done.returncode == 3 and (second.dir / "svipd.conf").exists()
    assert [path for path in needed if f'"{path}"' not in done.stderr.decode()] == []


def test_a_key_in_another_directory_is_compared_but_not_written(hosts):
    first, second = hosts
    first.configure(key_file="../key")
    exported = first.run("export")
    assert exported.returncode == 0 and b"../key: is not in the directory" in exported.stderr
    done = second.run("import", exported.stdout)
    assert done.returncode == 3 and b'../key" does not exist' in done.stderr
    assert not (second.root / "key").exists()
    second.write("../key", OTHER_KEY.encode())
    second.assert_refuses(exported.stdout, "this host has another key")


def test_each_host_needs_its_own_included_file(hosts):
    first, second = hosts
    first.configure('include = { "host.conf" }')
    first.write("host.conf", b"metrics-listen = 9478\n")
    exported = first.run("export")
    assert exported.returncode == 0 and b"host.conf: is an included file" in exported.stderr
    second.assert_refuses(exported.stdout, '"host.conf": there is no such file')
    second.write("host.conf", b"# its own\n")
    assert second.run("import", exported.stdout).returncode == 0
    assert (second.dir / "host.conf").read_text() == "# its own\n"


@pytest.mark.parametrize("export", sorted(REPO.glob("tests/unit/released/*/export")), ids=lambda path: path.parent.name)
def test_the_export_of_a_release_is_imported_whole(export, tmp_path):
    stored = json.loads(export.read_text())
    # The program is opened first, because it may be below /run, too.
    script = 'ip link set lo up; exec 3<"$1"; mount --bind "$0" /run || exit 9; exec /proc/self/fd/3 config import --dir "$2"'
    with export.open() as data:
        subprocess.run(["unshare", "-mn", "sh", "-c", script, tmp_path, program("svipctl"), stored["directory"]],
                       stdin=data, timeout=60, check=True)
    assert len(stored["files"]) == 3
    for path, content in stored["files"].items():
        assert (tmp_path / Path(path).relative_to("/run")).read_bytes() == base64.b64decode(content)
