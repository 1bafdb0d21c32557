# SPDX-License-Identifier: BSD-2-Clause
# Adapts the links of a page to the installed manual (sed -E). tests/lint/manual.py checks the result.

# A link is always on one line, but the words "in the source" after it may continue on the next.
:join
/\]\([^)]*\)(\s+in(\s+the)?)?$/ {
	$! {
		N
		b join
	}
}

# Manual pages are read with man(1), so only their names remain.
s,\[([^]]*)\]\((doc/)?[a-z.]+\.[58]\),\1,g

# HACKING.md and the tests' pages are not installed, and each package has its own place for the licence.
s,\[(COPYING|HACKING\.md|tests/[^]]*)\]\([^)]*\)(\s+in\s+the\s+source)?,\1 in the source,g
s,\[([^]]*)\]\((\.\./)*(HACKING\.md|tests/[^)#]*)[^)]*\)(\s+in\s+the\s+source)?,\1 (\3 in the source),g

s,\]\((\.\./)?etc/,](examples/,g
s,\]\(doc/,](,g
s,\.\./(README|NEWS)\.md,\1.md,g
