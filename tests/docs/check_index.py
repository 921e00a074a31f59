#!/usr/bin/env python3
"""Fails if a page is not in the index, or if a relative link leads nowhere.

    check_index.py SOURCE
"""

import pathlib
import re
import sys

LINK = re.compile(r"\]\((?!https?:)([^)#\s]+)[^)]*\)")


def targets_of(page):
    prose = re.sub(r"^```.*?^```$|`[^`\n]*`|^    [^\n]*", "", page.read_text(), flags=re.M | re.S)
    return {(page.parent / it).resolve() for it in LINK.findall(prose)}


def main():
    source = pathlib.Path(sys.argv[1]).resolve()
    index, pages = source / "docs/README.md", sorted((source / "docs").rglob("*.md"))
    # The architecture lists the decisions.
    listed = {index} | targets_of(index) | {
        it for it in targets_of(source / "docs/ARCHITECTURE.md") if it.parent.name == "decisions"}
    problems = [f"{it}: not in the index" for it in pages if it not in listed]
    for page in [*pages, source / "README.md", source / "bench/RESULTS.md"]:
        problems += [f"{page}: dead link to {it}" for it in targets_of(page) if not it.exists()]
    sys.exit("\n".join(problems) or None)


main()
