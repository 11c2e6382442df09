# SPDX-License-Identifier: Apache-2.0
"""Each rule of tiers.py finds its mistake."""

import unittest

from tiers import TABLE, check_tiers

FILES = {
    "tests/stages.sh": "stage_unit() {\nstage_functional() {\npackage_modules=(run)\nstage_package() {\n",
    "tests/functional/api/test_a.py": "class First(NodeTest):\n    def test_it(self):\n",
    TABLE: """# A comment.
tier run 10 the short ones
unit 6
functional.api.test_a.First.test_it 4
tier ci 20
functional.api.test_a 9
package.run 1
tier long.api 100
functional.api 50
unit 9
"""}


def findings(old="", new=""):
    files = FILES | {TABLE: FILES[TABLE].replace(old, new)}
    return [message.partition(":")[0] for _, _, message in check_tiers(list(files), files.get)]


class Tiers(unittest.TestCase):
    def test_a_whole_table_passes(self):
        self.assertEqual([], findings())

    def test_a_tier_keeps_its_budget(self):
        self.assertEqual(["the tier run needs 11 processor seconds, and its budget is 10"],
                         findings("unit 6", "unit 7"))

    def test_each_stage_and_module_needs_a_row(self):
        for row in ("unit 6", "package.run 1", "functional.api.test_a 9"):
            self.assertEqual([f"'{row.split()[0]}' has no row"], findings(row))
        self.assertEqual(["no part of --long runs the slow cases of 'functional.api.test_a'"],
                         findings("functional.api 50"))

    def test_each_row_names_one_test(self):
        self.assertEqual(["there is no test 'functional.api.test_a.First.test_that'"], findings("_it", "_that"))
        self.assertEqual(["'unit' has two rows"], findings("package.run 1", "package.run 1\nunit 1"))
        self.assertIn("write 'tier NAME BUDGET SUBJECT' or 'NAME SECONDS'", findings("unit 6", "unit"))
