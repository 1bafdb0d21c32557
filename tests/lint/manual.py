# SPDX-License-Identifier: BSD-2-Clause
"""Checks that references into the manual lead somewhere, and that its lists match the tables in the source. Speaks TAP.

It needs no build, except to check the installed copy, which it does when it runs in a build directory.
help.sh checks the commands and options, and test_conf_digest.c the keys' defaults.
"""

import os
import re
import subprocess
import sys
import tempfile
from functools import lru_cache
from pathlib import Path
from typing import Iterator

TOP = Path(__file__).resolve().parents[2]
MARKDOWN = [TOP / "README.md", TOP / "NEWS.md", TOP / "HACKING.md", TOP / "tests/RULES.md", TOP / "tests/PLATFORMS.md",
            TOP / "tests/bench/MEASUREMENTS.md", *sorted(TOP.glob("doc/**/*.md"))]
# All pages, by the names with which a text refers to them.
PAGES = {page.name: page for page in MARKDOWN} | {f"{page.stem}({page.suffix[1:]})": page for page in TOP.glob("doc/*.[58]")}

WORDS_MAX = 71500  # of the operator's manual, as wc -w counts them

# Each table of codes: its page, its heading, the source files, and the pattern of a code in those files.
CODES = [
    ("SCRIPTING.md", "Reason codes", "state_names.c", r'\[WHY_\w+\] = "([a-z-]+)"'),
    ("SCRIPTING.md", "Cause codes", "causes.c", r'\{ (CODE_(?!NONE)\w+),\s+CAUSE_OF'),
    ("SCRIPTING.md", "Readiness codes", "readiness*.c", r'(?:readiness_refuse\(\s*[^,]+,|\.cause =|worsen\(s, \w+,)\s+(CODE_(?!NONE)\w+)'),
    ("SCRIPTING.md", "Move codes", "move_json.c", r'\[MOVE_(?!BY_)\w+\] = "([a-z-]+)"'),
    ("FAILOVER.md", "Triggers", "trigger.c", r'\[TRIGGER_(?!NONE)\w+\] = \{ "([a-z-]+)"'),
    ("SCRIPTING.md", "The report of a loss", "loss.c", r'\[LOSS_\w+\] = "([a-z-]+)"'),
]


@lru_cache(maxsize=None)
def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def source(pattern: str) -> str:
    return "".join(map(read, sorted(TOP.glob(f"src/*/**/{pattern}"))))


def find(pattern: str, text: str) -> set[str]:
    return set(re.findall(pattern, text, re.M | re.S))


def prose(page: Path) -> str:
    """Returns the page with its code blocks blanked out. Line numbers stay the same."""
    return re.sub(r"```.*?```", lambda block: "\n" * block[0].count("\n"), read(page), flags=re.S)


def headings(page: Path) -> set[str]:
    return {heading.replace("`", "") for heading in find(r"^(?:#+|\.S[hs]) ([^\n]+)", prose(page))}


def anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def section(page: str, heading: str) -> str:
    """Returns the text from this heading to the next one of any level."""
    return read(PAGES[page]).partition(f"# {heading}\n")[2].partition("\n##")[0]


def place(path: Path, match: re.Match[str], top: Path = TOP) -> str:
    line = match.string.count("\n", 0, match.start()) + 1
    return f"{path.relative_to(top)}:{line}"


def missing(where: str, listed: set[str], real: set[str]) -> Iterator[str]:
    if not real:
        yield f"{where}: found nothing in the source to compare with; update the pattern in tests/lint/manual.py"
    for name in sorted(real - listed):
        yield f"{where} lacks {name}"


def differences(where: str, listed: set[str], real: set[str]) -> Iterator[str]:
    yield from missing(where, listed, real)
    for name in sorted(listed - real):
        yield f"{where} has {name}, but the source does not"


def find_dead_links(pages: list[Path], top: Path) -> Iterator[str]:
    for page in pages:
        for link in re.finditer(r"\]\((?!\w+:)([^)#\s]*)#?([^)\s]*)\)", prose(page)):
            target = page.parent / (link[1] or page.name)
            if not target.exists():
                yield f"{place(page, link, top)}: there is no file {link[1]}"
            elif link[2] and link[2] not in map(anchor, headings(target)):
                yield f"{place(page, link, top)}: {target.name} has no heading for #{link[2]}"


def links_lead_to_files_and_headings() -> Iterator[str]:
    yield from find_dead_links(MARKDOWN, TOP)


def links_work_in_the_installed_manual() -> Iterator[str]:
    with tempfile.TemporaryDirectory() as stage:
        make = subprocess.run(["make", "-s", "install-data", f"DESTDIR={stage}", "docdir=/installed"], env={**os.environ, "MAKEFLAGS": ""},
                              capture_output=True, text=True)
        if make.returncode != 0:
            yield from f"make install-data has failed:\n{make.stderr}".splitlines()
            return
        Path(stage, "installed/COPYING").unlink()  # The packages keep the licence elsewhere.
        yield from find_dead_links(sorted(Path(stage).glob("installed/**/*.md")), Path(stage))


def sections_that_are_cited_by_name_exist() -> Iterator[str]:
    """Covers a page's name, followed by a comma and a heading in quotes or in capitals, in pages, messages and comments."""
    gap = r"\s+(?:[*#]\s+)?"  # may lead to the next line of a comment
    citation = re.compile(rf'({"|".join(map(re.escape, PAGES))}),{gap}(?:\\?"([^"\\]+)\\?"|\.Dq (.+?)(?: [.,])?\n|'
                          r'([A-Z](?:[A-Z -]|\n(?!\n))+[A-Z])\b(?!\.md))')
    others = (path for pattern in ("src/*/**/*.[ch]", "include/*/*.h", "etc/**/*") for path in sorted(TOP.glob(pattern)) if path.is_file())
    for path in (*PAGES.values(), *others):
        for cited in citation.finditer(read(path)):
            heading = re.sub(gap, " ", cited[2] or cited[3] or cited[4])
            if heading not in headings(PAGES[cited[1]]):
                yield f'{place(path, cited)}: {cited[1]} has no section "{heading}"'


def procedures_that_advice_names_exist() -> Iterator[str]:
    """Covers a heading in quotes, followed by "in" and a page's name, in the strings of the source."""
    for path in sorted(TOP.glob("src/*/**/*.[ch]")):
        for cited in re.finditer(r'\\"([^"\\]+)\\" in (\w+\.md|\w[\w.]*\([58]\))', read(path)):
            if cited[2] not in PAGES or cited[1] not in headings(PAGES[cited[2]]):
                yield f'{place(path, cited)}: {cited[2]} has no section "{cited[1]}"'


def every_page_is_installed_and_linked_from_the_readme() -> Iterator[str]:
    pages = {str(page.relative_to(TOP / "doc")) for page in PAGES.values() if TOP / "doc" in page.parents}
    yield from missing("doc/local.mk", find(r"%D%/(\S+)", read(TOP / "doc/local.mk")), pages)
    yield from missing("README.md", find(r"\]\(doc/([\w.]+)", read(TOP / "README.md")), {page for page in pages if "/" not in page})


def the_operators_manual_is_short_enough() -> Iterator[str]:
    pages = [TOP / "README.md", *(page for page in PAGES.values() if page.parent == TOP / "doc")]
    words = sum(len(read(page).split()) for page in pages)
    if words > WORDS_MAX:
        yield f"README.md and doc/ have {words} words, more than {WORDS_MAX}: delete what stands elsewhere, or what only a developer needs"


def the_lists_of_keys_match_the_source() -> Iterator[str]:
    page = read(PAGES["svipd.conf(5)"])
    rows = re.findall(r'^\t\{ "([a-z-]+)", (.*?)\},$', source("conf_keys.c"), re.M | re.S)
    yield from differences("svipd.conf(5)", find(r"^\.It Ic ([a-z-]+) No =", page), {key for key, _ in rows})
    for intro, mark in (("apply to that master only:", "ANYWHERE|CONF_VIP"), ("A restart is required to change", r"\.restart = true")):
        sentence = page.partition(intro)[2].partition(" .\n")[0]
        yield from differences(f'svipd.conf(5): the list after "{intro}"', find(r"(?:\.Ic|,) ([a-z-]+)", sentence),
                               {key for key, row in rows if re.search(mark, row)})


def the_tables_of_codes_match_the_source() -> Iterator[str]:
    words = dict(re.findall(r'CODE\((\w+), "(.+)"', source("cause_code.def")))
    words |= {f"CODE_{name}": word for name, word in re.findall(r'\[WHY_(\w+)\] = "(.+)"', source("state_names.c"))}
    for page, heading, files, pattern in CODES:
        real = {words.get(code, code) for code in find(pattern, source(files))}
        yield from differences(f'{page}, "{heading}"', find(r"^\| `([a-z0-9-]+)` \|", section(page, heading)), real)


def the_table_of_metrics_matches_the_source() -> Iterator[str]:
    listed = find(r"[|,]\s+`([a-z_]+)`", section("SCRIPTING.md", "Metrics"))
    yield from differences('SCRIPTING.md, "Metrics"', listed, find(r'(?:^\t\{ [A-Z]+|\w\(to(?:, status)?), "([a-z_]+)",', source("metrics.c")))


def the_fields_and_steps_of_the_status_are_listed() -> Iterator[str]:
    blocks = " ".join(find(r"```(.*?)```", read(PAGES["SCRIPTING.md"])) | find(r"`(\w+)`", prose(PAGES["SCRIPTING.md"])))
    real = find(r'(?:\bput\w*\(\s*\w+,|\[STEP_\w+\] =)\s+"([a-z_-]+)"', source("status_json.c"))
    yield from missing('SCRIPTING.md, "JSON output"', find(r"[\w-]+", blocks), real)


def the_rates_and_exceptions_of_the_search_match_the_source() -> Iterator[str]:
    text, search = section("RULES.md", "The random search"), TOP / "tests/scenario/search"
    rates = re.findall(r'\] = \{ "([a-z-]+)", (\d+), (\d+) \}', read(search / "verdict.c"))
    in_source = ({f"{rule} at {n}" for rule, n, _ in rates}, {f"{rule} at {n}" for rule, _, n in rates if n != "0"})
    for part, expected in zip(text.split("### Blackouts"), in_source):
        listed = {f"{rule} at {n}" for rule, n in re.findall(r"^\| `([a-z-]+)` \| (\d+) \|", part, re.M)}
        yield from differences("RULES.md: a table of rules", listed, expected)
    yield from differences("RULES.md: the table of exceptions", find(r"^\| `([a-z-]+)` \| `", text), find(r'"([a-z-]+)"', read(search / "exceptions.def")))


def each_alert_names_the_first_command_of_its_runbook_entry() -> Iterator[str]:
    command = re.compile(r"svipctl((?: --cluster)? [a-z]+)")
    for alert, description in re.findall(r"- alert: (\w+).*?description: ([^\n]+)", read(TOP / "doc/alerts.yml"), re.S):
        if alert not in headings(PAGES["RUNBOOK.md"]):
            continue
        entry = " ".join(section("RUNBOOK.md", alert).split())
        named, first = command.search(description), command.search(entry)
        if (named and named[0]) != (first and first[0]):
            yield f"{alert}: alerts.yml names {named and named[0]}, but RUNBOOK.md begins with {first and first[0]}"


def acl_rules_in_advice_are_quoted() -> Iterator[str]:
    """In a shell, an unquoted +config|get is a pipe, and grants all of CONFIG."""
    for path in (PAGES["RUNBOOK.md"], *sorted(TOP.glob("src/*/**/*.[ch]"))):
        for rule in re.finditer(r"(?m)^(?!\s*/?\* ).*?(?<!')(\+[a-z]+\|[a-z-]+)(?![`a-z-])", read(path)):
            yield f"{place(path, rule)}: {rule[1]} lacks quotes"


def main() -> int:
    checks = (links_lead_to_files_and_headings, sections_that_are_cited_by_name_exist, procedures_that_advice_names_exist,
              every_page_is_installed_and_linked_from_the_readme, the_operators_manual_is_short_enough,
              the_lists_of_keys_match_the_source, the_tables_of_codes_match_the_source, the_table_of_metrics_matches_the_source,
              the_fields_and_steps_of_the_status_are_listed, the_rates_and_exceptions_of_the_search_match_the_source,
              each_alert_names_the_first_command_of_its_runbook_entry, acl_rules_in_advice_are_quoted)
    if Path("config.status").exists():
        checks += (links_work_in_the_installed_manual,)
    status = 0
    print(f"1..{len(checks)}")
    for number, check in enumerate(checks, 1):
        findings = list(check())
        print(f"{'not ok' if findings else 'ok'} {number} - {check.__name__.replace('_', ' ')}")
        for finding in findings:
            print(f"# {finding}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
