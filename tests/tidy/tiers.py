# SPDX-License-Identifier: Apache-2.0
"""Checks tests/tiers: each test runs in some tier, each row names a test, and each tier keeps its budget."""

import dataclasses
import re
from collections.abc import Callable, Iterator

TABLE = "tests/tiers"
TOOLS = {"coverage", "clang-tidy"}  # These stages only report, and run on demand.
IN_CI = {"format", "tidy", "unit", "sim", "host", "scripts", "quickstart", "lint", "release"}

Reader = Callable[[str], str]
Findings = Iterator[tuple[str, int, str]]


@dataclasses.dataclass
class Row:
    line: int
    name: str
    seconds: int
    tier: str

    @property
    def is_long(self) -> bool:
        return self.tier.startswith("long.")


def check_tiers(files: list[str], read: Reader) -> Findings:
    budgets: list[Row] = []
    rows: list[Row] = []
    for number, line in enumerate(read(TABLE).split("\n"), 1):
        if found := re.fullmatch(r"tier (run|ci|long\.\S+) +(\d+)( .*)?", line):
            budgets.append(Row(number, found[1], int(found[2]), found[1]))
        elif budgets and (found := re.fullmatch(r"([\w.-]+) +(\d+)( +#.*)?", line)):
            rows.append(Row(number, found[1], int(found[2]), budgets[-1].name))
        elif line and not line.startswith("#"):
            yield TABLE, number, "write 'tier NAME BUDGET SUBJECT' or 'NAME SECONDS'"
    for budget in budgets:
        if (used := sum(row.seconds for row in rows if row.tier == budget.name)) > budget.seconds:
            yield TABLE, budget.line, (f"the tier {budget.name} needs {used} processor seconds, and its budget is "
                                       f"{budget.seconds}: make a test cheaper, or move it to a later tier")
    modules = find_modules(files, read)
    yield from check_rows(rows, modules)
    yield from check_modules(rows, modules)


def find_modules(files: list[str], read: Reader) -> dict[str, str]:
    """The names of all stages and modules, each with its source if rows may name parts of it."""
    stages = read("tests/stages.sh")
    modules = dict.fromkeys(set(re.findall(r"(?m)^stage_([\w-]+)\(\)", stages)) - TOOLS - {"table"}, "")
    for stage, names in re.findall(r"(?m)^(\w+)_modules=\((.*)\)", stages):
        modules |= {f"{stage}.{name}": "" for name in names.split()}
    for path in files:
        if found := re.fullmatch(r"tests/functional/(\w+)/(test_\w+)\.py", path):
            modules[f"functional.{found[1]}.{found[2]}"] = read(path)
        elif found := re.fullmatch(r"tests/host/(\w+)_test\.cc", path):
            modules[f"host.{found[1]}"] = ""
        elif (found := re.fullmatch(r"tests/bench/(\w+)(\.py)?", path)) and read(path).startswith("#!"):
            modules[f"bench.{found[1]}"] = ""
    return modules


def is_part(name: str, whole: str) -> bool:
    return f"{name}.".startswith(f"{whole}.")


def exists(name: str, modules: dict[str, str]) -> bool:
    words = name.split(".")
    module = ".".join(words[:3])
    return any(is_part(each, module) for each in modules) and all(
        re.search(rf"\b(class|def) {word}\(", modules[module]) for word in words[3:])


def check_rows(rows: list[Row], modules: dict[str, str]) -> Findings:
    seen = set()
    for row in rows:
        if not exists(row.name, modules):
            yield TABLE, row.line, f"there is no test '{row.name}'"
        elif (row.name, row.is_long) in seen:
            yield TABLE, row.line, f"'{row.name}' has two rows"
        seen.add((row.name, row.is_long))


def check_modules(rows: list[Row], modules: dict[str, str]) -> Findings:
    for name in sorted(modules):
        covering = [row for row in rows if is_part(name, row.name)]
        if name.startswith("functional."):
            if not any(row.name == name for row in covering):
                yield TABLE, 1, f"'{name}' has no row: add it to the tier ci, with its processor seconds"
            elif not any(row.is_long for row in covering):
                yield TABLE, 1, f"no part of --long runs the slow cases of '{name}': add its folder to one"
        elif name in IN_CI and all(row.is_long for row in covering):
            yield TABLE, 1, f"'{name}' has no row: it must be in the tier run or ci"
        elif not covering and not any(other.startswith(f"{name}.") for other in modules):
            yield TABLE, 1, f"'{name}' has no row: add it to a tier, with its processor seconds"
