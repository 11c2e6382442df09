# SPDX-License-Identifier: Apache-2.0
"""Examples of the manual, for tests that execute them."""

import re
import shlex

from support.cluster import ROOT


def section(heading):
    """The text below a heading, up to the next one, whichever page it is on."""
    for page in (ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))):
        parts = re.split(r"(?m)^#+ (.*)\n", page.read_text())
        if heading in parts[1::2]:
            return parts[2 + 2 * parts[1::2].index(heading)]
    raise AssertionError(f"no page of the manual has a heading '{heading}'")


def examples(heading):
    """The indented blocks of a section."""
    return [re.sub(r"(?m)^    ", "", block).lstrip("\n")
            for block in re.findall(r"(?:^    .*\n|^\n(?=    ))+", section(heading), re.M)]


def commands(heading):
    """The words of each command in it, one a line."""
    lines = "".join(examples(heading)).splitlines()
    return [words for line in lines if (words := shlex.split(line, comments=True))]
