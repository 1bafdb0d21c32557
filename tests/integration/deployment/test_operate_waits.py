# SPDX-License-Identifier: BSD-2-Clause
"""What doc/OPERATE.md tells an operator to wait for must be what `svipctl status` prints."""

import re

import pytest
from diagnoses import flat
from netns import eventually
from procedures import read_section


def read_awaited_words(heading):
    sentence, = re.findall(r"until `svipctl status` no longer (.*?)\.", read_section(heading))
    return tuple(re.findall("`(.*?)`", sentence))


@pytest.mark.ci
def test_status_prints_the_quoted_words_until_a_change_has_ended(make_cluster):
    for heading in "Replace a host at another address", "Remove a host", "Add a host", "Change the Sentinels":
        assert "until [the change has ended](#change-the-configuration)" in read_section(heading)
    awaited = read_awaited_words("Change the configuration")
    assert awaited, "the manual quotes nothing that status prints"
    c = make_cluster(extra=["h4"], lease=8)  # The change lasts longer than a lease.
    seen = set()

    def find_words():
        said = flat(c.svipctl("h2", "status").stdout)
        found = {words for words in awaited if words in said}
        seen.update(found)
        return found

    new = c.dir / "new.conf"
    nodes = ", ".join(f'"{c.address(name)}"' for name in (*c.nodes, "h4"))
    new.write_text(c.config(nodes=f"{{ {nodes} }}"))
    done = c.svipctl("h2", "config", "apply", str(new), "--absent-ok", c.address("h4"), timeout=60)
    assert done.returncode == 0 and find_words(), done.stdout + done.stderr

    c.cut("h2", "h3")
    c.end("h2", "svipd")  # Its successor has to hear from h3 again.
    c.start_svipd("h2")
    assert c.status("h2")["change"]["waits_for"] and find_words()
    c.heal()
    eventually(lambda: not find_words(), "the wait of the manual ends", patience=90, every=0.2)
    assert not c.status("h2")["change"] and seen == set(awaited)
