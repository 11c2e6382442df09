# SPDX-License-Identifier: Apache-2.0
"""No mark of an owner reaches a stranger, unless it was shared: see owners.py and stranger.py.

SF_SEEDS=N runs N new seeds. SF_SEED=N repeats a seed.
"""

import os
import random
import unittest

from model import test_bytes
from model.owners import Owners
from model.stranger import Stranger
from support.cluster import LONG, ci, gate, seeded

pytestmark = [gate, seeded]
SEEDS = int(os.environ.get("SF_SEEDS", 20 if LONG else 0))
STEPS = 16


class Histories(test_bytes.WithoutGuests):
    def play(self, seed):
        """Returns the story, and the leaks."""
        with Owners(self.nodes, seed, self.counts) as owners, Stranger(owners) as stranger:
            owners.make_one_of_everything()
            owners.play(STEPS)
            kept = owners.admin.call("GET", f"/kept-disks?namespace={owners.tenant}")
            stranger.try_everything()
            left = owners.clients[owners.tenant].call("GET", "/kept-disks")
            self.assertEqual([one["uuid"] for one in kept], [one["uuid"] for one in left])
            self.assertTrue(left)
        print(f"\nseed {seed}: {list(stranger.leaks) or 'no leaks'}", end=" ", flush=True)
        return owners.story, stranger.leaks


@ci
class TwoStrangers(Histories):
    prefix, port = "marks", 24400

    def test_no_secret_mark_reaches_the_stranger(self):
        seeds = random.sample(range(10**9), SEEDS) or [1]
        for seed in [int(os.environ["SF_SEED"])] if "SF_SEED" in os.environ else seeds:
            story, leaks = self.play(seed)
            if leaks:
                self.fail("\n  ".join((*story, *(f"LEAK with SF_SEED={seed}: {attempt} gives the {kind} mark {place}"
                                                 for (attempt, kind), place in leaks.items()))))
        # Her search works, because she finds what is shared.
        for attempt in ("name_shared_file", "save_thin_over_shared_file"):
            self.assertTrue(self.counts[f"(shared, by {attempt})"], self.counts)


@unittest.skipUnless("SF_BUILD_9DFDEFDF" in os.environ, "a slow variant: SF_BUILD_9DFDEFDF names that release's build")
class LeaksOfARelease(Histories):
    prefix, port = "leaky", 24410

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = f"{os.environ['SF_BUILD_9DFDEFDF']}/node/sf-node"
        return node

    def test_the_stranger_finds_them(self):
        missing = {("list_images", "name"), *((attempt, "disk") for attempt in (
            "fetch_by_digest", "boot_by_digest", "upload_known_file", "serve_known_file", "name_shared_file",
            "save_thin_over_shared_file"))}
        for seed in range(1, 21):
            missing -= self.play(seed)[1].keys()
            if not missing:
                break
        self.assertEqual(set(), missing)
