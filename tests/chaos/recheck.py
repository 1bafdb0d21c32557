# SPDX-License-Identifier: BSD-2-Clause
"""check [-m] FILE...: checks records of chaos again; -m: the tables as Markdown. Exit status 1 when one shows a violation."""

import sys

import chaos
from checker import Figures

files = [a for a in sys.argv[1:] if a != "-m"]
if not files:
    sys.exit(__doc__)
total = Figures()
bad = [path for path in files if chaos.verdict(path, total=total)]
if "-m" in sys.argv:
    print(*total.markdown(), sep="\n")
elif len(files) > 1:
    print("all:", *total.lines(), sep="\n  ")
sys.exit(1 if bad else 0)
