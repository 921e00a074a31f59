#!/usr/bin/env python3
"""Fails if a page is not in the index, if a relative link leads to no file or section, or if a page
has sample output that no test checks.

    check_index.py SOURCE
"""

import pathlib
import re
import sys

LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)[^)]*\)")


def links_of(page):
    """Pairs of a file and a section, which may be empty."""
    prose = re.sub(r"^```.*?^```$|`[^`\n]*`|^    [^\n]*", "", page.read_text(), flags=re.M | re.S)
    return {((page.parent / (path or page.name)).resolve(), section)
            for path, section in LINK.findall(prose)}


def targets_of(page):
    return {target for target, _ in links_of(page)}


def sections_of(page):
    headings = re.findall(r"^#+ (.*)", page.read_text(), flags=re.M)
    return {re.sub(r"[^\w -]", "", it.lower()).replace(" ", "-") for it in headings}


def unchecked_samples(source, pages):
    checked = {source / line for it in source.glob("tests/docs/*_pages.txt")
               for line in it.read_text().splitlines()}
    for page in pages:
        text = page.read_text()
        if re.search(r"^    \$ ", text, flags=re.M):
            yield f"{page}: an indented block has a prompt; make it a block ```console"
        if "```console" in text and page not in checked:
            yield f"{page}: has sample output, but is in no list tests/docs/*_pages.txt"


def main():
    source = pathlib.Path(sys.argv[1]).resolve()
    index, pages = source / "docs/README.md", sorted((source / "docs").rglob("*.md"))
    # The architecture lists the decisions.
    listed = {index} | targets_of(index) | {
        it for it in targets_of(source / "docs/ARCHITECTURE.md") if it.parent.name == "decisions"}
    problems = [f"{it}: not in the index" for it in pages if it not in listed]
    pages += [source / "README.md", source / "bench/RESULTS.md"]
    problems += unchecked_samples(source, pages)
    for page in pages:
        for target, section in sorted(links_of(page)):
            if not target.exists():
                problems.append(f"{page}: dead link to {target}")
            elif section and section not in sections_of(target):
                problems.append(f"{page}: {target} has no section {section}")
    sys.exit("\n".join(problems) or None)


main()
