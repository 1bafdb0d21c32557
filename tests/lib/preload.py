# SPDX-License-Identifier: BSD-2-Clause
"""Small libraries that make a program see another kernel, clock or name service than this machine has."""

import contextlib
import os
import subprocess
from pathlib import Path

import pytest

no_asan = pytest.mark.skipif("asan" in os.environ.get("SVIPD", ""), reason="the sanitizer wants to be loaded first")


def build(library):
    """Compiles preloads/NAME.c into a path that ends in NAME.so, and returns that path."""
    subprocess.run([*os.environ.get("CC", "cc").split(), "-shared", "-fPIC", "-O1", "-D_GNU_SOURCE", "-o", str(library),
                    str(Path(__file__).parent / "preloads" / f"{library.stem}.c")], check=True)
    return library


def preload(tmp_path_factory, name):
    """Builds NAME.c. Returns a context in which what is started has it; its arguments go into the environment, too."""
    library = tmp_path_factory.mktemp(name) / f"{name}.so"
    for folder in (library.parent, library.parent.parent):
        folder.chmod(0o755)
    build(library)

    @contextlib.contextmanager
    def inside(**variables):
        with pytest.MonkeyPatch.context() as patch:
            for key, value in {"LD_PRELOAD": library, **variables}.items():
                patch.setenv(key, str(value))
            yield
    return inside
