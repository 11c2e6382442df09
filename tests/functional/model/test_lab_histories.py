# SPDX-License-Identifier: Apache-2.0
"""Random histories of a lab file lose no disk by mistake: see lab.py and lab_history.py.

SF_STEPS=N runs new seeds until they have made N steps. SF_SEED=N repeats a seed.
"""

import collections
import itertools
import os
import random

from model.lab_history import LabHistory
from support.cluster import LONG, seeded
from support.three_nodes import ThreeNodes

pytestmark = seeded
STEPS = int(os.environ.get("SF_STEPS", 20000 if LONG else 0))
ROUNDS = 25


def steps_in(counts):
    """The counts in parentheses say more about steps that were counted already."""
    return sum(count for what, count in counts.items() if not what.startswith("("))


class LabHistories(ThreeNodes):
    prefix, port = "labs", 18500
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": str(16 / os.cpu_count())}

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.counts = collections.Counter()

    def test_histories(self):
        if "SF_SEED" in os.environ:
            seeds = [int(os.environ["SF_SEED"])]
        elif STEPS:
            seeds = itertools.takewhile(lambda _: steps_in(self.counts) < STEPS, random.sample(range(10**9), STEPS))
        else:
            seeds = [1]
        for seed in seeds:
            with LabHistory(self.nodes, seed, self.counts) as history:
                for _ in range(ROUNDS):
                    if not history.play_round():
                        self.fail(history.story())
            print(f"\nseed {seed}: {steps_in(self.counts)} steps, {dict(self.counts)}", end=" ", flush=True)
        self.assertGreater(self.counts["(refused)"], 0)
