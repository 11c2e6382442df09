# SPDX-License-Identifier: Apache-2.0
"""The functional tests, run against an existing cluster: here a node of ours, by its API alone."""

import os
import re
import subprocess
import sys

from support.case import NodeTest
from support.cluster import ROOT, SYSTEM_KEY, gate

pytestmark = gate
PYTEST = (sys.executable, "-B", "-m", "pytest", "-v", "-p", "no:cacheprovider", "--against",
          ROOT / "tests/functional/networks/test_networks.py")


class Against(NodeTest):
    def run_tests(self, *words, **settings):
        environment = {"PATH": os.environ["PATH"], "SF_BUILD": "/nowhere", "COLUMNS": "300", **settings}
        return subprocess.run([*PYTEST, *words], env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)

    def test_a_cluster_that_is_there_is_tested_by_its_api_and_left_as_it_was(self):
        before = self.namespaces()
        done = self.run_tests("--only=test_networks.Networks", "--only=test_networks.HostReboot",
                              SHAKENFIST_API_URL=self.node.url,
                              SHAKENFIST_NAMESPACE="system", SHAKENFIST_KEY=SYSTEM_KEY)
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertRegex(done.stdout, r"test_create_show_list_delete PASSED")
        self.assertRegex(done.stdout, r"HostReboot.* SKIPPED \(needs more of a node")
        self.assertEqual(before, self.namespaces())

    def test_without_a_cluster_it_says_what_it_needs(self):
        done = self.run_tests(SHAKENFIST_API_URL=self.node.url,
                              SHAKENFIST_NAMESPACE="team", SHAKENFIST_KEY="k")
        self.assertEqual(1, done.returncode)
        self.assertIn("its system key", done.stdout)
        self.assertFalse(re.search("Traceback", done.stdout), done.stdout)

    def namespaces(self):
        return {namespace["name"] for namespace in self.admin.call("GET", "/auth/namespaces")}
