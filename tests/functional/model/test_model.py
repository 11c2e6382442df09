# SPDX-License-Identifier: Apache-2.0
"""Random histories of calls on three nodes keep the promises of the manual: see model/.

SF_STEPS=N runs new seeds until N steps have made calls. SF_SEED=N repeats a seed. With SF_SHRINK=1, Hypothesis
takes some minutes to shorten a history that fails.
"""

import itertools
import os
import random
import subprocess

import hypothesis
from hypothesis.stateful import run_state_machine_as_test

from support.cluster import LONG, cluster, seeded, wait_for
from model import machine
from model.group_steps import GroupSteps
from model.requests import FILES
from model.steps import WITHOUT_STEP, AllSteps, StopSteps
from support.pci import MadeUpPci
from support.stop_times import QuickNode
from support.three_nodes import ThreeNodes

pytestmark = seeded
STEPS = int(os.environ.get("SF_STEPS", 5000 if LONG else 0))
PHASES = [hypothesis.Phase.generate] + [hypothesis.Phase.shrink] * ("SF_SHRINK" in os.environ)


class Model(ThreeNodes):
    """libvirt's test driver runs in libvirtd, so that domains outlive a daemon, and the test can play their guests."""

    prefix, port = "model", 17400
    kind = QuickNode
    options = {"LIBVIRT_URI": "test+unix:///default", "CPU_OVERCOMMIT_RATIO": str(6 / os.cpu_count()),
               "IMAGE_CHECK_INTERVAL": "600"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        for node in cls.nodes:
            # The driver forgets its domains when its last client leaves.
            command = cls.bed.inside(node.host, "virsh", "-c", cls.options["LIBVIRT_URI"])
            cls.addClassCleanup(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL).communicate)
        # The cluster has only one card, so that it is often taken.
        pci = MadeUpPci(cls.bed, cls.nodes[0].host)
        cls.addClassCleanup(pci.close)
        pci.add_card("01")
        wait_for(lambda: cls.admin.call("GET", "/devices"), 60, "the node offers its card")
        urls = [cluster().images.offer(f"/model/{name}", data) for name, data in FILES.items()]
        machine.Machine.nodes, machine.Machine.images = cls.nodes, urls[0].rpartition("/")[0]

    def run_seed(self, seed):
        steps, length = (GroupSteps, 40) if seed % 3 == 0 else (StopSteps, 40) if seed % 6 == 2 else (AllSteps, 100)
        settings = hypothesis.settings(
            max_examples=14, stateful_step_count=length, deadline=None, database=None, phases=PHASES,
            report_multiple_bugs=False, suppress_health_check=list(hypothesis.HealthCheck),
            verbosity=hypothesis.Verbosity.quiet)
        machine.FAILURES.clear()
        played = []

        def is_worth_playing(history):
            """Hypothesis begins with ten tiny histories, and then varies a long one."""
            if not played and len(history) >= length // 2:
                played.append(history)
                return True
            return bool(machine.FAILURES)

        try:
            run_state_machine_as_test(hypothesis.seed(seed)(lambda: steps(is_worth_playing)), settings=settings)
        except Exception:  # Hypothesis has an error of its own for a failure that does not repeat.
            if not machine.FAILURES:
                raise
        if machine.FAILURES:
            calls, error = min(machine.FAILURES, key=lambda failure: len(failure[0]))
            self.fail("\n  ".join((f"SF_SEED={seed}", *calls, f"BROKEN: {error}")))

    def test_histories(self):
        self.wait_well()
        if "SF_SEED" in os.environ:
            seeds = [int(os.environ["SF_SEED"])]
        elif STEPS:
            seeds = itertools.takewhile(lambda _: machine.COUNTS.total() < STEPS, random.sample(range(10**9), STEPS))
        else:
            seeds = (1, 2, 3)
        for seed in seeds:
            self.run_seed(seed)
            print(f"\nseed {seed}: {dict(machine.COUNTS)}", end=" ", flush=True)
        self.assertGreater(machine.COUNTS["accepted"], 0)

    def test_each_route_that_changes_something_has_a_step_or_a_reason(self):
        paths = self.admin.call("GET", "/openapi.json")["paths"]
        routes = {f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "get"}
        self.assertEqual(routes, machine.ROUTES.union(*WITHOUT_STEP.values()))
