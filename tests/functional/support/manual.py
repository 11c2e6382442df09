# SPDX-License-Identifier: Apache-2.0
"""Examples of the manual, for tests that execute them and compare their output.

A session is an indented block whose commands begin with "$ ". The lines below a command are its output."""

import pathlib
import re
import shlex

ROOT = pathlib.Path(__file__).resolve().parents[3]
BLOCK = re.compile(r"(?:^    .*\n|^\n(?=    ))+", re.M)
LEFT_OUT = "…"

# What differs from run to run or from machine to machine, and the word that replaces it before a comparison.
VARYING = (
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "UUID"),
    (r"\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b", "MAC"),
    (r"\b\d{4}-\d\d-\d\d[ T]\d\d:\d\d(:\d\d)?(Z| UTC)?", "TIME"),
    (r"\b\d+ (second|minute)s?\b", "AGE"),
    (r"\b\d+(\.\d+){3}(:\d{5})?\b", "ADDRESS"),
    (r"\b\d+\.\d+\.\d+(\+\S+)?", "RELEASE"),
    (r"\b\d+\.\d+\b", "FRACTION"),
    (r"\b[0-9a-f]{8,}\b", "ID"),
    (r"\bh[123]\b", "NODE"),
)
FIGURE = r"(\b\d+|FRACTION)( ?(ms|s|m|h|d|[KMGT]i?B)\b)?"


def page(name):
    return (ROOT / "docs" / name).read_text()


def section(heading, marks="#+"):
    """The text below a heading, up to the next one, whichever page it is on. Only headings with `marks` count."""
    found = []
    for path in (ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))):
        parts = re.split(rf"(?m)^{marks} (.*)\n", path.read_text())
        found += [text for title, text in zip(parts[1::2], parts[2::2]) if title == heading]
    if len(found) != 1:
        raise AssertionError(f"the manual has the heading '{heading}' {len(found)} times, and not once")
    return found[0]


def chapter(heading):
    """A section of the second level, with the sections below it."""
    return section(heading, "##")


def unindented(block):
    return re.sub(r"(?m)^    ", "", block).lstrip("\n")


def examples(heading):
    """The indented blocks of a section. Of a session, only the commands are returned."""
    blocks = [unindented(block) for block in BLOCK.findall(section(heading))]
    return ["".join(re.findall(r"(?m)^\$ (.*\n)", block)) or block for block in blocks]


def commands(heading):
    """The words of each command in it, one a line."""
    lines = "".join(examples(heading)).splitlines()
    return [words for line in lines if (words := shlex.split(line, comments=True))]


def session(text):
    """The commands of all sessions in a text, without their comments, each with the output that is shown."""
    found = []
    for block in map(unindented, BLOCK.findall(text)):
        parts = re.split(r"(?m)^\$ (.*?)(?:  +#.*)?\n", block)
        found += zip(parts[1::2], parts[2::2])
    return found


def files(text):
    """The files that a text asks its reader to save, by name."""
    return {name: unindented(block)
            for name, block in re.findall(rf"(?m)Save this as `(.*?)`:\n({BLOCK.pattern})", text)}


def comparable(output, figures):
    for pattern, word in (*VARYING, *([] if figures else [(FIGURE, "FIGURE")])):
        output = re.sub(pattern, word, output)
    return [" ".join(line.split()) for line in output.splitlines() if line.strip()]


def misfits(shown, printed, figures=True):
    """Compares the output that the manual shows with what a command has printed, and returns the differences.

    Each line that is shown needs a printed line of its own, in any order, because nodes and events have no fixed one.
    LEFT_OUT stands for any text, and on a line of its own for any further lines. Without `figures`, all numbers may
    differ: that is for output that describes the machine."""
    # The machine that runs the tests may really be overloaded.
    printed = re.sub(r"(?m)(^Notice: .*(overloaded \(|a small write).*\n)+(  .*\n)+", "", printed)
    if "Notice: " not in printed:
        printed = printed.replace("All else is well", "All is well")
    wanted, left = comparable(shown, figures), comparable(printed, figures)
    found = []
    # Whole lines choose first, so that a line with a gap does not take the only match of another one.
    for line in sorted((line for line in wanted if line != LEFT_OUT), key=lambda line: LEFT_OUT in line):
        pattern = ".*".join(map(re.escape, line.split(LEFT_OUT)))
        if match := next((one for one in left if re.fullmatch(pattern, one)), None):
            left.remove(match)
        else:
            found.append(f"not printed: {line}")
    return found + [f"not shown: {line}" for line in left if LEFT_OUT not in wanted]
