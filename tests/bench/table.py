# SPDX-License-Identifier: Apache-2.0
"""Prints the rows of one build/bench/SUITE.json as a table: table.py [BESIDE] FILE. With the rows of
another commit beside them, each row has our figure divided by the other one.

A row is {name, unit, ours, beside, theirs, ratio, target, met, runs}. `ours` and `theirs` are
medians over `runs` runs. `beside` names what was measured for comparison in the same run. `ratio`
is ours / theirs. `target` is the maximum for ours, or the minimum if the unit is a rate. Fields
that do not apply are null. Rows of figures.py also have `samples` and `their_samples`, which are not
printed. A suite with other columns names them: {columns, rows}.
"""

import json
import sys

COLUMNS = ("name", "unit", "ours", "beside", "theirs", "ratio", "target", "met", "runs")


def cell(value):
    if value is None:
        return "-"
    if isinstance(value, bool):
        return "yes" if value else "NO"
    if isinstance(value, float):
        return f"{value:.3g}" if abs(value) < 1000 else f"{value:.0f}"
    return str(value)


def lines(columns, rows):
    cells = [columns, *(tuple(cell(row.get(column)) for column in columns) for row in rows)]
    widths = [max(len(row[i]) for row in cells) for i in range(len(columns))]
    for row in cells:
        yield "  ".join(text.ljust(width) for text, width in zip(row, widths)).rstrip()


def read(path):
    with open(path, encoding="utf-8") as file:
        suite = json.load(file)
    return suite if isinstance(suite, dict) else {"columns": COLUMNS, "rows": suite}


def compare(rows, others):
    """Adds the figures of the other commit, and the ratio to it."""
    before = {row["name"]: row.get("ours") for row in others}
    for row in rows:
        row["other"] = before.get(row["name"])
        row["ours/other"] = row["ours"] / row["other"] if row.get("ours") and row["other"] else None


def main():
    *beside, own = sys.argv[1:]
    suite = read(own)
    if beside:
        compare(suite["rows"], read(beside[0])["rows"])
        suite["columns"] = ("name", "unit", "ours", "other", "ours/other")
    for line in lines(suite["columns"], suite["rows"]):
        print(line)


if __name__ == "__main__":
    main()
