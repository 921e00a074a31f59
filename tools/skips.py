#!/usr/bin/env python3
"""Fails if CTest has skipped a test that is not on a list. tools/test --all calls it.

    tools/skips.py LIST PRESET RESULTS

LIST has lines `PRESET TEST: REASON`. RESULTS is the file of `ctest --output-junit`.
"""

import re
import sys
from pathlib import Path
from xml.etree import ElementTree


def reasons_in(text: str, preset: str) -> dict[str, str]:
    """By the name of the test. A line without a reason allows nothing."""
    return dict(re.findall(rf"^{re.escape(preset)} (\S+): (\S.*)$", text, re.MULTILINE))


def main() -> int:
    if len(sys.argv) != 4:
        print("tools/skips.py: expected a list, a preset and a file of results", file=sys.stderr)
        return 2
    listing, preset, results = sys.argv[1:]
    try:
        reasons = reasons_in(Path(listing).read_text(), preset)
        tests = ElementTree.parse(results).findall("testcase")
    except (OSError, ElementTree.ParseError) as error:
        print(f"tools/skips.py: {error}", file=sys.stderr)
        return 2
    # CTest appends the value of a parameter to the name.
    skipped = [it.attrib["name"].split()[0] for it in tests
               if it.get("status") not in ("run", "fail")]
    for name in skipped:
        print(f"skipped {name}: {reasons.get(name, f'NOT ALLOWED; {listing} has no reason')}")
    return 0 if all(it in reasons for it in skipped) else 1


if __name__ == "__main__":
    sys.exit(main())
