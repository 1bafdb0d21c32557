# SPDX-License-Identifier: BSD-2-Clause
"""Filling a Markdown page must change only where the lines of its prose end."""

import subprocess

import prose
import pytest
from cluster import REPO

pytestmark = pytest.mark.ci

LONG = "one two three four five"


@pytest.mark.parametrize("page, filled", [
    ("one\ntwo three four five\n\nsix\n", "one two three\nfour five\n\nsix\n"),
    ("run (`a  b c d e f g`), now", "run\n(`a  b c d e f g`),\nnow"),
    ("run ``a ` b c d e f`` now", "run\n``a ` b c d e f``\nnow"),
    ("see [a `]` b\nc](d.md). Now", "see\n[a `]` b c](d.md).\nNow"),
    ("it waits 1000 ms.", "it waits\n1000 ms."),
    ("- one two three\n  - four five six\n- x\ny",
     "- one two\n  three\n  - four five\n    six\n- x y"),
    ("9. one\n10. two\n\n    three four", "9. one\n10. two\n\n    three\n    four"),
    ("see step\n2. Go", "see step 2.\nGo"),
    ("> one two three\n>\n> - four five six", "> one two\n> three\n>\n> - four five\n>   six"),
    *((f"one two three {word} x", f"one two\nthree {word} x")
      for word in ("-", "+", "*", "1.", "2)", "##", ">a", "|", "===", "<p>", "~~~", "```")),
])
def test_prose_is_filled_and_then_stays_the_same(page, filled):
    assert prose.fill_prose(page, 13) == filled
    assert prose.fill_prose(filled, 13) == filled


@pytest.mark.parametrize("block", [
    f"# {LONG}",
    f"| {LONG} |\n|---|\n",
    f"<!-- {LONG}\n\n{LONG} -->",
    f"````sh\n{LONG}\n```\n\n{LONG}\n````",
    f"1. a\n   ```\n   {LONG}\n   ```",
    f"\n    {LONG}",
    f"\n{LONG}\\\na\n",
])
def test_other_blocks_are_left_alone(block):
    assert prose.fill_prose(f"a\nb\n{block}\nc\nd\n", 13) == f"a b\n{block}\nc d\n"


def test_the_command_fills_a_file_and_unwrapping_undoes_that(tmp_path):
    page, text = tmp_path / "page.md", f"- {'µ' * 96} a b\n"
    page.write_text(text, encoding="utf-8")
    subprocess.run([prose.__file__, page], check=True)
    filled = page.read_text(encoding="utf-8")
    assert filled == text.replace(" b", "\n  b")
    assert prose.unwrap_prose(filled) == text


@pytest.mark.parametrize("width", [1, 20, 24, 100])
def test_an_installed_page_says_in_the_source_once_wherever_its_lines_end(width):
    page = prose.fill_prose("[It](tests/A.md) in the source has [more](doc/B.md)\n", width)
    command = ["sed", "-E", "-f", REPO / "doc/installed-links.sed"]
    installed = subprocess.check_output(command, input=page, text=True)
    assert prose.unwrap_prose(installed) == "It (tests/A.md in the source) has [more](B.md)\n"
