#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy, shellcheck, flake8 and eslint on the files that were added after release 0.1.0:
lint.py BUILD. BUILD is a folder with compile_commands.json. Run it at the top of the sources."""

import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys

LAST_UNLINTED = "ebc1711"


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


def clang_tidy(source, checked, build):
    """Reports only findings in the files `checked`, so that old headers stay out."""
    line_filter = json.dumps([{"name": path} for path in checked])
    return ["clang-tidy", "--quiet", "-p", build, "--header-filter=.*", f"--line-filter={line_filter}",
            "--extra-arg=-w", source]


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


def batches(paths, build):
    """Yields the C++ files of each folder, and a command that checks them as one source."""
    folders = collections.defaultdict(list)
    for path in paths:
        if path.endswith((".cc", ".h")):
            folders[os.path.dirname(path)].append(path)
    for folder, files in sorted(folders.items(), key=lambda item: -len(item[1])):
        # Clang's analyzer looks into included sources only if the including file has this name.
        source = pathlib.Path(build, "lint", folder, "UnifiedSource.cc")
        source.parent.mkdir(parents=True, exist_ok=True)
        source.write_text("".join(f'#include "{os.path.abspath(path)}"\n' for path in files))
        yield files, clang_tidy(str(source), files, build)


def lint(base, build):
    """Returns the findings for each file that has a linter: an empty text if there are none.

    Most of clang-tidy's time goes into the headers of libraries, so it first checks a folder's files together.
    If that fails, if only because two files use one name, it checks each of them alone."""
    commands = {path: command for path in new_files(base) if (command := linter_of(path, build))}
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        together = [(files, pool.submit(findings, command)) for files, command in batches(commands, build)]
        results = {path: "" for files, found in together if not found.result() for path in files}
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
    results = lint(LAST_UNLINTED, sys.argv[1])
    bad = [text for text in results.values() if text]
    print(*bad, f"test cases: {len(results)} | {len(results) - len(bad)} passed | {len(bad)} failed", sep="\n")
    sys.exit(bool(bad))


if __name__ == "__main__":
    main()
