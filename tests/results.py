# SPDX-License-Identifier: Apache-2.0
"""Sums JUnit files for tests/run: results.py NAME.N.xml... NAME is the stage or module that has written the file.

Prints the lines "passed COUNT", "failed MODULE" for each failed case, "skipped PART REASON", and "took MODULE SECONDS".
"""

import collections
import pathlib
import re
import sys
from xml.etree import ElementTree

passed, seconds = set(), collections.Counter()
for path in map(pathlib.Path, sys.argv[1:]):
    writer = path.name.rsplit(".", 2)[0]
    for case in ElementTree.parse(path).iter("testcase"):
        name = case.get("classname") or case.get("name", "")
        functional = re.match(rf"tests\.({writer}\.\w+\.test_\w+)", name)
        module = functional[1] if functional else writer
        for used in case.findall("*/property[@name='processor_seconds']"):
            seconds[module] += float(used.get("value"))
        if {"failure", "error"} & {child.tag for child in case}:
            print("failed", module)
        elif (skip := case.find("skipped")) is None:
            passed.add((name, case.get("name")) if functional else case)  # A flaky module runs twice.
        elif part := re.match(r"the tests of the (\w+) need .*", skip.get("message", "")):
            print("skipped", part[1], part[0])
print("passed", len(passed))
for module, used in seconds.items():
    print("took", module, round(used))
