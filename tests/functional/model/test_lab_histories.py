# SPDX-License-Identifier: Apache-2.0
"""Random histories of a lab file lose no disk by mistake: see lab.py and lab_history.py.

SF_STEPS=N runs new seeds until they have made N steps. SF_SEED=N repeats a seed.
"""

import collections
import itertools
import os
import pathlib
import random
import unittest

from model import lab_history
from model.lab_history import LabHistory
from support.cluster import LONG
from support.three_nodes import ThreeNodes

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

    @unittest.skipUnless("SF_RELEASED" in os.environ, "a slow variant: tests/run --only upgrade")
    def test_the_rules_find_the_faults_of_an_older_sf(self):
        program = pathlib.Path(os.environ["SF_RELEASED"]) / "usr/bin/sf"
        missing = {lab_history.REFUSAL_KEEPS_DISKS, lab_history.DEADLINE_FOLLOWS_FILE, lab_history.DISK_STAYS,
                   lab_history.NO_TWINS}
        for seed in itertools.takewhile(lambda _: missing, range(100)):
            with LabHistory(self.nodes, seed, self.counts, program) as history:
                for _ in range(ROUNDS):
                    history.play_round()
                    found = missing & set(history.broken)
                    if found or history.is_lost():
                        break
                    history.broken.clear()
            missing -= found
            print(f"\nseed {seed}: {sorted(found)}", end=" ", flush=True)
        self.assertEqual(set(), missing)
