# SPDX-License-Identifier: Apache-2.0
"""Sums JUnit files for tests/run: results.py ROW.N.xml... ROW is the row of tests/tiers that has written the file.

Prints the lines "passed COUNT", "failed MODULE" for each failed case, "skipped PART REASON", and "took ROW SECONDS".
"""

import collections
import pathlib
import re
import sys
from xml.etree import ElementTree

passed, seconds = 0, collections.Counter()
for path in map(pathlib.Path, sys.argv[1:]):
    row = path.name.rsplit(".", 2)[0]
    for case in ElementTree.parse(path).iter("testcase"):
        properties = {one.get("name"): one.get("value") for one in case.iter("property")}
        if "processor_seconds" in properties:
            seconds[properties.get("row", row)] += float(properties["processor_seconds"])
        if {"failure", "error"} & {child.tag for child in case}:
            module = re.match(rf"tests\.({row}\.\w+\.test_\w+)", case.get("classname") or case.get("name"))
            print("failed", module[1] if module else row)
        elif (skip := case.find("skipped")) is None:
            passed += 1
        elif part := re.match(r"the tests of the (\w+) need .*", skip.get("message", "")):
            print("skipped", part[1], part[0])
print("passed", passed)
for row, used in seconds.items():
    print("took", row, round(used))
