# SPDX-License-Identifier: Apache-2.0
"""Groups at full size: a node that is lost with sixty members, and a node that is killed while it makes some."""

import os
import random
import time

from support.cluster import LONG, Node, alone, seeded, slow, wait_for
from support.group_nodes import GroupNodes

MEMBERS = 60 if LONG else 6
KILLS = 100 if LONG else 3
GRACE = 30
SEED = 20261223


@slow
@alone
class Herd(GroupNodes):
    """The members have empty disks, so no boot is counted."""

    prefix, port, netblock = "herd", 16000, "10.17.0.0/24"
    options = {"NODE_LOST_GRACE": str(GRACE), "CPU_OVERCOMMIT_RATIO": "100", "RAM_OVERCOMMIT_RATIO": "10"}
    complete_within, deleted_within = 180, 120

    def check_addresses(self, keep):
        """One instance for each place, and one address for each instance."""
        owners = [row[0] for row in self.bed.sql(self.database, "SELECT instance_uuid FROM interfaces WHERE live = 1")]
        members = [one["uuid"] for one in self.show()["members"]]
        self.assertEqual(keep, len(members))
        self.assertEqual(sorted(members), sorted(owners))

    def test_the_members_of_a_node_without_power_are_made_elsewhere_once(self):
        def cut_power(node):
            node.kill()
            self.bed.run(node.host, "pkill", "-KILL", "qemu-system")
        self.lose("without power", MEMBERS, cut_power)

    # The members of these two run on, and would leave no processor time for the others if there were sixty.

    def test_the_members_of_a_frozen_node_are_made_elsewhere_once(self):
        self.addCleanup(self.nodes[2].kill)
        self.lose("that is frozen", MEMBERS // 3, Node.freeze, Node.thaw)

    def test_the_members_of_a_node_that_is_cut_off_are_made_elsewhere_once(self):
        self.addCleanup(self.bed.hosts, "heal")
        self.lose("that is cut off", MEMBERS // 3,
                  lambda node: self.bed.hosts("cut", node.host), lambda _: self.bed.hosts("heal"))

    def lose(self, which, members, how, bring_back=Node.start):
        lost = self.nodes[2]
        self.wait_well()
        for other in self.nodes[:2]:
            self.client.call("POST", f"/nodes/{other.name}/drain")
            self.addCleanup(self.client.call, "POST", f"/nodes/{other.name}/undrain")
        self.create(keep=members)
        self.assertEqual({lost.name}, {one["node"] for one in self.wait_complete()["members"]})
        for other in self.nodes[:2]:
            self.client.call("POST", f"/nodes/{other.name}/undrain")
        self.keep_role_from(lost)
        before = self.instances()
        how(lost)
        wait_for(lambda: lost.name not in {one["node"] for one in self.show()["members"]},
                 GRACE + 60, "no member is left there", self.nodes[0].tail)
        self.wait_complete()
        self.assertEqual(members, sum(len(node.domains("--state-running")) for node in self.nodes[:2]))
        bring_back(lost)
        wait_for(lambda: not lost.domains(), 10, "nothing is left there", lost.tail)
        self.check_addresses(members)
        self.assertEqual(members, len(self.instances() - before))

    def instances(self):
        """The UUIDs of all instances, also of deleted ones."""
        return {uuid for uuid, in self.bed.sql(self.database, "SELECT uuid FROM instances")}

    @seeded
    def test_a_maker_that_is_killed_makes_none_too_many(self):
        chance = random.Random(SEED)
        keep = 4
        self.create(keep=keep)
        self.wait_complete()
        for _ in range(KILLS):
            members = self.show()["members"]
            for member in chance.sample(members, chance.randint(1, keep)):
                self.client.call("DELETE", f"/instances/{member['uuid']}")
            time.sleep(chance.uniform(0, 1.5))
            maker = self.node_named(self.holder(self.nodes[0])[0])
            maker.kill()
            maker.start()
            self.wait_complete()
            self.check_addresses(keep)
        self.assertEqual(keep, sum(len(node.domains()) for node in self.nodes))
