#!/usr/bin/python3
# SPDX-License-Identifier: BSD-2-Clause
"""Fills the prose of Markdown pages to 100 columns, in place. It moves only white space, and leaves
tables, headings, comments and code blocks alone.

A code span or a link is never broken, so that it can be copied, and so that a test can find it on
one line. One that is wider than the page gets a line of its own.
"""

import argparse
import re
from pathlib import Path

WIDTH = 100

CODE_SPAN = r"(?P<ticks>`+)(?!`).*?(?<!`)(?P=ticks)(?!`)"
LINK = r"\[(?:`[^`]*`|\[[^][]*\]|[^][`])*\]\([^)]*\)"
WORD = re.compile(rf"(?:\\.|{CODE_SPAN}|{LINK}|<!--.*?-->|`+|[^ \t])+")
# A word that would, or might, open another kind of block if a line began with it.
MARKUP = re.compile(r"(?:[-+*_=:]+|#+|\d+[.)])$|[<>|]|```|~~~")
UNIT = re.compile(r"(?:[mµ]?s|[kKMG]i?B|%)\W*$")

ITEM = re.compile(r" *(?:(?:[-+*]|\d+[.)]) +)+")
QUOTE = re.compile(r" *> ?")
FENCE = re.compile(r"`{3,}(?!.*`)|~{3,}")
# The first line of a block that is neither a paragraph nor a list.
OTHER = re.compile(rf"#+ |[>|]|<!--|</?\w+[ >]|[-=*_][-=*_ ]*$|\[[^]]+\]: |{FENCE.pattern}")


def split_words(text: str) -> list[str]:
    """Returns the pieces between which a line may end. A number keeps its unit."""
    words: list[str] = []
    for word in (found[0] for found in WORD.finditer(text)):
        if words and (MARKUP.match(word) or words[-1][-1].isdigit() and UNIT.match(word)):
            words[-1] += " " + word
        else:
            words.append(word)
    return words


def fill_paragraph(lines: list[str], prefix: str, width: int) -> list[str]:
    """`prefix` is the indentation of the first line, with its list marker. A paragraph with a hard
    line break stays as it is."""
    if any(line.endswith(("  ", "\\")) for line in lines[:-1]):
        return lines
    first, *words = split_words(" ".join(map(str.strip, [lines[0][len(prefix):], *lines[1:]])))
    filled = [prefix + first]
    for word in words:
        if len(filled[-1]) + 1 + len(word) <= width:
            filled[-1] += " " + word
        else:
            filled.append(" " * len(prefix) + word)
    return filled


def measure_indent(line: str) -> int:
    return len(line.expandtabs(4)) - len(line.expandtabs(4).lstrip())


def ends_paragraph(line: str, margin: int) -> bool:
    """A number other than 1 continues a list, but cannot begin one in the middle of a paragraph."""
    if item := ITEM.match(line):
        return measure_indent(line) < margin or item[0].split()[0][:-1] in ("", "1")
    return not line.strip() or bool(OTHER.match(line.lstrip()))


def count_block_lines(text: str, following: list[str], margin: int) -> int:
    """Returns the length of the block that begins with `text`, in a list item with this margin."""
    if fence := FENCE.match(text):
        is_last = [False, *(re.match(rf"\s*{fence[0]}+\s*$", line) for line in following)]
    elif text.startswith("<!--"):
        is_last = ["-->" in line for line in (text, *following)]
    elif text.startswith(">"):
        is_last = [not QUOTE.match(line) for line in following]
    elif text.startswith("<"):
        is_last = [not line.strip() for line in following]
    elif OTHER.match(text):
        return 1
    else:
        is_last = [ends_paragraph(line, margin) for line in following]
    return next((count for count, last in enumerate(is_last, 1) if last), 1 + len(following))


def fill_quote(lines: list[str], prefix: str, width: int) -> list[str]:
    quoted = "\n".join(line.partition(">")[2].removeprefix(" ") for line in lines)
    filled = fill_prose(quoted, width - len(prefix) - 2).split("\n")
    return [(" " * len(prefix) if n else prefix) + (f"> {line}" if line else ">")
            for n, line in enumerate(filled)]


def fill_prose(page: str, width: int = WIDTH) -> str:
    """Returns the page with its paragraphs filled. The rows of a table must begin with "|"."""
    lines, filled = page.split("\n"), []
    margins = [0]  # the column at which the text of each open list item begins
    while lines:
        indent = measure_indent(lines[0])
        while lines[0].strip() and indent < margins[-1]:
            margins.pop()
        item = ITEM.match(lines[0])
        text = lines[0][item.end():] if item else lines[0].lstrip()
        if not text.strip() or indent >= margins[-1] + 4:  # empty, or indented code
            filled.append(lines.pop(0))
            continue
        prefix = lines[0].removesuffix(text)
        if item:
            margins.append(len(prefix))
        count = count_block_lines(text, lines[1:], margins[-1])
        block, lines = lines[:count], lines[count:]
        if text.startswith(">"):
            block = fill_quote(block, prefix, width)
        elif not OTHER.match(text):
            block = fill_paragraph(block, prefix, width)
        filled += block
    return "\n".join(filled)


def unwrap_prose(page: str) -> str:
    """Puts each paragraph on one line, for a test that quotes the page's words."""
    return fill_prose(page, width=2 * len(page))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pages", metavar="FILE", type=Path, nargs="+")
    for page in parser.parse_args().pages:
        try:
            page.write_text(fill_prose(page.read_text(encoding="utf-8")), encoding="utf-8")
        except (OSError, UnicodeError) as error:
            parser.exit(1, f"{parser.prog}: {page}: {error}\n")


if __name__ == "__main__":
    main()
