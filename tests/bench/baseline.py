# SPDX-License-Identifier: BSD-2-Clause
"""Builds the release with which svipd's idle cost is compared. The releases of the upgrade tests will not do: they are not optimised."""

import os
import shlex
import shutil
import subprocess
from pathlib import Path

from cluster import RELEASES, REPO, program

VERSION = RELEASES[-1]


def default_folder():
    return Path(program("svipd")).parent / "baseline" / VERSION


def present(folder):
    return all(os.access(folder / name, os.X_OK) for name in ("svipd", "svipctl"))


def _configure_arguments():
    """Those of the svipd that is measured, if its build directory is known."""
    status = Path(program("svipd")).with_name("config.status")
    given = subprocess.run([status, "--config"], text=True, capture_output=True, check=True).stdout if status.exists() else ""
    return [word for word in shlex.split(given) if word != "-C" and not word.startswith(("--cache-file", "--config-cache", "--srcdir"))]


def build(folder):
    """Puts the release's svipd and svipctl into the folder, unless they are there. Returns False if its commit is missing."""
    if present(folder):
        return True
    commit = dict(line.split() for line in (REPO / "tests/integration/releases").read_text().splitlines())[VERSION]
    archive = subprocess.run(["sh", "-c", 'git -c "safe.directory=*" -C "$0" archive "$1"', REPO, commit], capture_output=True)
    if archive.returncode != 0:
        return False
    source = folder / f"svipd-{VERSION}"
    source.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=source, check=True)
    subprocess.run(["sh", "-ec", f'exec >&2; autoreconf -fi; ./configure "$@"; make -s -j {os.cpu_count()} svipd svipctl', "sh",
                    *_configure_arguments()], cwd=source, check=True)
    for name in ("svipd", "svipctl"):
        (source / name).replace(folder / name)
    shutil.rmtree(source)
    return True
