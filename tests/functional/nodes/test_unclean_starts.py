# SPDX-License-Identifier: Apache-2.0
"""A daemon that keeps crashing is a problem, even if no other node notices."""

import os
import signal

from support.cluster import gate
from support.three_nodes import ThreeNodes

pytestmark = gate


class UncleanStarts(ThreeNodes):
    prefix, port = "unclean", 19810
    hosts = ("h2",)

    def test_three_crashes_are_a_problem_and_clean_restarts_are_none(self) -> None:
        node, = self.nodes
        node.counts_crashes = True

        def restart(*signals: signal.Signals) -> str:
            for one in signals:
                os.kill(node.pid, one)
                node.ended()
                node.start(NOTIFY_SOCKET="/nonexistent")  # Under systemd, SIGINT announces a restart.
            return str(node.client().call("GET", "/status")["problems"])

        self.assertNotIn("UncleanStarts", restart(signal.SIGTERM, signal.SIGINT, signal.SIGTERM, signal.SIGINT))
        self.assertNotIn("UncleanStarts", restart(signal.SIGKILL, signal.SIGKILL))
        self.assertIn("UncleanStarts", restart(signal.SIGKILL))
        node.wait_problem(f"{node.name}: sf-node has crashed or lost power 3 times within a day")
        self.assertEqual(1, node.figure('condition{name="UncleanStarts"}'))
        self.assertNotIn("UncleanStarts", restart(signal.SIGINT))
