#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy, shellcheck, flake8 and eslint on the files that were added after release 0.1.0:
lint.py BUILD. BUILD is a folder with compile_commands.json. Run it at the top of the sources.

The folder $SF_CACHE/lint remembers the files that have passed, by the content of all that the linter reads.
Files that are as in the commit LAST_LINTED have passed there. They are checked again after a change of a linter's
settings, and with SF_LONG=1, which also finds what a new header or linter does to them. With SF_LONG=1, clang-tidy's
analyzer follows calls deeply, which takes about twice as long."""

import collections
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

LAST_UNLINTED = "ebc1711"
LAST_LINTED = "519ef24b"  # To make CI quicker, name a later commit at which all files have passed.
ANALYSIS = "deep" if os.environ.get("SF_LONG") else "shallow"
MIN_UNIT_FILES = 16
SETTINGS = (".clang-tidy", ".flake8", ".eslintrc.json")
RULES = (*SETTINGS, __file__)
PROVISION = pathlib.Path(__file__).resolve().parents[2] / "vagrant/provision.sh"


def git(*words):
    return subprocess.check_output(["git", "-c", "safe.directory=*", *words], text=True).split("\0")[:-1]


def new_files(base):
    """Follows moves commit by commit, so an old file stays old however much it changes afterwards."""
    old = set(git("ls-tree", "-rz", "--name-only", base))
    moves = ("-z", "--name-status", "--find-renames", "-l0", "--diff-filter=R")
    moved = git("log", "--reverse", "--format=", *moves, f"{base}..") + git("diff", *moves, "HEAD")
    for source, target in zip(moved[1::3], moved[2::3]):
        if source in old:
            old.remove(source)
            old.add(target)
    present = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return sorted(path for path in set(present) - old if os.path.isfile(path))


def unchanged_since(commit):
    """The files that are as they were, unless the settings of a linter have changed."""
    changed = set(git("diff", "-z", "--name-only", "--no-renames", commit))
    return set() if changed & set(SETTINGS) else set(git("ls-tree", "-rz", "--name-only", commit)) - changed


def clang_tidy(source, checked, build):
    """Reports only findings in the files `checked`, so that old headers stay out."""
    line_filter = json.dumps([{"name": path} for path in checked])
    flags = ("-w", "-ferror-limit=0", '-DSF_RELEASE=""', "-Xclang", "-analyzer-config", "-Xclang", f"mode={ANALYSIS}")
    return ["clang-tidy-22", "--quiet", "-p", build, "--header-filter=.*", f"--line-filter={line_filter}",
            *(f"--extra-arg={flag}" for flag in flags), source]


def linter_of(path, build):
    """Returns the command that checks a file, or None if its kind has no linter."""
    first_line = pathlib.Path(path).read_bytes().partition(b"\n")[0]
    if path.endswith((".cc", ".h")):
        return clang_tidy(path, [path], build)
    if path.endswith(".py") or re.match(rb"#!.*python", first_line):
        return ["/usr/bin/python3", "-m", "flake8", path]
    if path.endswith(".sh") or re.match(rb"#!.*\b(ba)?sh\b", first_line):
        return ["shellcheck", "--external-sources", "--format=gcc", path]
    if path.endswith((".js", ".mjs")):
        # A Node.js that is not Debian's does not find Debian's modules by itself.
        return ["env", "NODE_PATH=/usr/share/nodejs", "/usr/bin/eslint", "--format=unix", path]
    return None


def findings(command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return f"FAILED: {' '.join(command)}\n{done.stdout}" if done.returncode else ""


def units(paths):
    """Groups the C++ files by directory, the largest group first. A small directory joins the unit of its parent."""
    groups = collections.defaultdict(list)
    for path in paths:
        if path.endswith((".cc", ".h")):
            groups[os.path.dirname(path)].append(path)
    while small := [name for name, files in groups.items() if "/" in name and len(files) < MIN_UNIT_FILES]:
        deepest = max(small, key=lambda name: name.count("/"))
        groups[os.path.dirname(deepest)] += groups.pop(deepest)
    return sorted(groups.values(), key=len, reverse=True)


def unit_findings(files, build):
    # Clang's analyzer looks into included sources only if the including file has this name.
    source = pathlib.Path(build, "lint", os.path.dirname(files[0]), "UnifiedSource.cc")
    source.parent.mkdir(parents=True, exist_ok=True)
    source.write_text("".join(f'#include "{os.path.abspath(path)}"\n' for path in files))
    return findings(clang_tidy(str(source), files, build))


class Passes:
    """The files that have passed, in any checkout. Each is an empty file in `folder`, named by a digest."""

    def __init__(self, folder, build):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        commands = pathlib.Path(build, "compile_commands.json")
        # Our own definitions only hold paths and the commit.
        flags = sorted(set(re.findall(r" (-std=\S+|-[fIU]\S+|-D(?!SF_)\S+)",
                                      commands.read_text().replace(os.getcwd(), ".") if commands.exists() else "")))
        self.include_path = [".", *(flag[2:] for flag in flags if flag.startswith("-I."))]
        packages = subprocess.check_output([PROVISION, "packages", "build", "lint"], text=True).split()
        self.tools = [ANALYSIS, flags, subprocess.check_output(["dpkg-query", "--show", "clang-tidy-*", *packages])]

    def mark(self, path):
        contents = [pathlib.Path(each).read_bytes() for each in (*RULES, *self.inputs(path))]
        return self.folder / hashlib.sha256(repr([self.tools, path, contents]).encode()).hexdigest()

    def inputs(self, path):
        """The file, and those of ours that it includes. Scripts compute such paths, so each may include any."""
        found = [path]
        for each in found:
            text = pathlib.Path(each).read_text()
            included = [os.path.normpath(os.path.join(folder, name))
                        for name in re.findall(r'(?m)^#include "(.*?)"', text)
                        for folder in (os.path.dirname(each), *self.include_path)]
            if re.search(r"(?m)^ *(\.|source) [\"$\w]", text):
                included += git("ls-files", "-z", "*.sh")
            found += sorted(set(filter(os.path.isfile, included)) - set(found))
        return found


def lint(base, build, cache, passed=frozenset()):
    """Returns the findings for each file that has a linter: an empty text if there are none."""
    commands = {path: command for path in new_files(base) if (command := linter_of(path, build))}
    passes = Passes(cache, build)
    marks = {path: passes.mark(path) for path in commands if path not in passed}
    unknown = {path: commands[path] for path, mark in marks.items() if not mark.exists()}
    print(f"checking {len(unknown)} of {len(commands)} files; the others have passed as they are", flush=True)
    results = run_linters(unknown, build)
    for path, found in results.items():
        if not found and passes.mark(path) == marks[path]:  # Somebody may have edited it meanwhile.
            marks[path].touch()
    return dict.fromkeys(commands, "") | results


def passed_together(files, build):
    """Returns the files that pass as one source. Those whose names collide there become a unit of their own."""
    found = unit_findings(files, build)
    colliding = [path for path in files if re.search(rf"/{re.escape(path)}:.*clang-diagnostic-error", found)]
    if 0 < len(colliding) < len(files):
        others = [path for path in files if path not in colliding]
        return passed_together(others, build) + passed_together(colliding, build)
    unnamed = [path for path in files if f"{path}:" not in found]
    if found and ("clang-diagnostic-error" in found or "warnings-as-errors]" not in found or unnamed == files):
        return []
    return unnamed


def run_linters(commands, build):
    """Most of clang-tidy's time goes into the headers of libraries, so it first checks a unit's files together.
    It then checks alone each file that has not passed there."""
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = {}
        for passed in pool.map(lambda files: passed_together(files, build), units(commands)):
            results |= dict.fromkeys(passed, "")
            print(f"{len(results)} of {len(commands)} files have passed", flush=True)
        others = {path: command for path, command in commands.items() if path not in results}
        return results | dict(zip(others, pool.map(findings, others.values())))


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        git("cat-file", "-e", LAST_UNLINTED)
    except subprocess.CalledProcessError:
        print(f"skipped: these sources lack commit {LAST_UNLINTED}: use a whole clone")
        return
    passed = set() if os.environ.get("SF_LONG") else unchanged_since(LAST_LINTED)
    results = lint(LAST_UNLINTED, sys.argv[1], f"{os.environ.get('SF_CACHE', sys.argv[1])}/lint", passed)
    bad = [text for text in results.values() if text]
    print(*bad, f"lint: {len(results)} files, {len(bad)} with findings", sep="\n")
    sys.exit(bool(bad))


if __name__ == "__main__":
    main()
