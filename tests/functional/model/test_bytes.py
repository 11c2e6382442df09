# SPDX-License-Identifier: Apache-2.0
"""Random histories lose no disk, upload or snapshot: see ledger.py for the rules, and byte_history.py for the calls.

SF_STEPS=N runs new seeds until they have made N steps. SF_SEED=N repeats a seed.
"""

import collections
import functools
import math
import os
import pathlib
import random
import unittest

from model import ledger
from model.byte_history import ByteHistory
from model.kept_history import KeptHistory
from model.mixed_history import MixedHistory
from model.set_history import SetHistory
from support.cluster import LONG, SF, ci, gate, seeded
from support.stop_times import QuickNode
from support.three_nodes import ThreeNodes

pytestmark = [gate, seeded]
STEPS = int(os.environ.get("SF_STEPS", 3000 if LONG else 0))
STEPS_OF_SEED, MIXED_STEPS_OF_SEED, KEPT_STEPS_OF_SEED = 100, 40, 60


class WithoutGuests(ThreeNodes):
    """libvirt's test driver runs in libvirtd, so that the history can hold it."""

    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test+unix:///default", "CPU_OVERCOMMIT_RATIO": str(32 / os.cpu_count())}

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.counts = collections.Counter()


class Seeded(WithoutGuests):
    def play(self, kind, steps, cases):
        seeds = random.sample(range(10**9), math.ceil(STEPS / STEPS_OF_SEED)) or [1]
        for seed in [int(os.environ["SF_SEED"])] if "SF_SEED" in os.environ else seeds:
            with kind(self.nodes, seed, self.counts, SF) as history:
                try:
                    history.play(steps)
                except AssertionError as error:
                    self.fail("\n  ".join((*history.story, f"BROKEN with SF_SEED={seed}: {error}")))
            print(f"\nseed {seed}: {dict(self.counts)}", end=" ", flush=True)
        for case in cases:
            self.assertTrue(self.counts[case], self.counts)


@ci
class Bytes(Seeded):
    prefix, port = "bytes", 21300

    def test_histories(self):
        self.play(ByteHistory, STEPS_OF_SEED,
                  ("(refused)", "(overlaps)", "(restored)", "(undone)", "(changed)", "(truncated)",
                   "restore_from_damaged_replica", "restore_deleted", "clone", "take_in_series"))

    @gate
    def test_histories_with_resizes_and_moves(self) -> None:
        self.play(SetHistory, MIXED_STEPS_OF_SEED, ("resize", "move"))

    def test_mixed_histories(self):
        self.play(MixedHistory, MIXED_STEPS_OF_SEED,
                  ("(interrupted)", "(renamed)", "(passed on)", "clone", "undo_with_sf", "apply_unchanged_lab_file"))


class KeptBytes(Seeded):
    """The node has a file system of its own, so that the history can fill it."""

    prefix, port, hosts, kind = "keptbytes", 25720, ("h2",), QuickNode
    options = {**WithoutGuests.options, "DISK_RESERVE": "0"}

    @classmethod
    def make(cls, host, name):
        cls.mount = staticmethod(cls.mount_xfs(host, f"/srv/{name}", "14g"))
        return super().make(host, name)

    def cut_power(self):
        node, = self.nodes
        self.bed.hosts("crash", node.host)
        node.ended()
        self.bed.hosts("boot", node.host)
        self.mount()

    def test_each_ended_disk_can_be_restored_or_an_event_says_why_not(self):
        self.play(functools.partial(KeptHistory, cut_power=self.cut_power), KEPT_STEPS_OF_SEED,
                  ("(retried)", "(killed)", "(power cut)", "(evicted)", "(undeleted)", "rebuild_on_full_node"))


class FaultsOfARelease(WithoutGuests):
    """Shows that the rules find the known faults of the release in `build`."""

    build = pathlib.Path()

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = cls.build / "node/sf-node"
        return node

    def find(self, missing, kind, **options):
        for seed in range(100):
            with kind(self.nodes, seed, self.counts, self.build / "node/cli/sf", **options) as history:
                try:
                    history.play(STEPS_OF_SEED)
                except ledger.RuleBroken as broken:
                    missing.discard(broken.args[0])
                    print(f"\nseed {seed}: {broken.args[0]}; after {history.story[-1]}", end=" ", flush=True)
            if not missing:
                break
        self.assertEqual(set(), missing)


@unittest.skipUnless("SF_FAULTY" in os.environ, "a slow variant: SF_FAULTY names the build folder of commit 5172b2d")
class FaultsOfImages(FaultsOfARelease):
    prefix, port = "flawed", 21320
    build = pathlib.Path(os.environ.get("SF_FAULTY", ""))

    def test_the_rules_find_them(self):
        self.find({ledger.BAD_IS_REFUSED, ledger.SNAPSHOT_IS_DONE, ledger.SNAPSHOT_STAYS, ledger.IMAGE_IS_MEANT},
                  ByteHistory, can_return=False)


@unittest.skipUnless("SF_BUILD_6629EF9" in os.environ, "a slow variant: SF_BUILD_6629EF9 names that release's build")
class FaultsOfRestores(FaultsOfARelease):
    prefix, port = "mixed", 21330
    build = pathlib.Path(os.environ.get("SF_BUILD_6629EF9", ""))

    def test_the_rules_find_them(self):
        self.find({ledger.LAB_KEEPS_OTHERS, ledger.UNDO_IS_LAST_STARTED}, MixedHistory)
