# SPDX-License-Identifier: Apache-2.0
"""An image that many nodes need at once, on slow lines: it is passed on while it arrives."""

import os
import re
import unittest

from support import disk_images
from support.cluster import LONG, Bed, Node, alone, slow, wait_for

COUNT = 20 if LONG else 5
MEGABYTES = 50


@slow
@alone
class PassedOn(unittest.TestCase):
    """The nodes use libvirt's test driver. Only images matter here, and no instance has to start."""

    @classmethod
    def setUpClass(cls):
        cls.bed = Bed(1, COUNT - 1, f"/var/tmp/shakenfist-tests.lines.{os.getpid()}")
        cls.addClassCleanup(cls.bed.hosts, "down")
        cls.nodes = [Node(cls.bed, f"h{number}", name=f"line-{number}", database="sf_line", port=14500,
                          storage="/srv/line", LIBVIRT_URI="test:///default", CPU_OVERCOMMIT_RATIO="100")
                     for number in range(1, COUNT + 1)]
        for node in cls.nodes:
            node.log.unlink(missing_ok=True)  # The test would take the lines of an earlier run for its own.
        cls.nodes[0].bootstrap()
        for node in cls.nodes:
            cls.bed.run(node.host, "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "100mbit",
                        "burst", "256kb", "latency", "50ms")
            node.start(wait=False)
        for node in cls.nodes:
            wait_for(lambda node=node: node.answers() and node.figure('gossip_members{state="alive"}') == COUNT, 120,
                     f"{node.name} knows all", node.tail)

    def test_the_first_node_does_not_send_it_to_all(self):
        image = os.urandom(MEGABYTES << 20)
        folder = self.bed.settings["BED_WWW_DIR"]
        with open(f"{folder}/line.raw", "wb") as file:
            file.write(disk_images.raw() + image)
        url = f"{self.bed.settings['BED_WWW_URL']}/line.raw"
        client = self.nodes[0].client()
        client.create("first", url, placed_on=self.nodes[0].name)
        wait_for(lambda: "image fetched" in self.nodes[0].log.read_text(), 60, "the first node has it", self.nodes[0].tail)
        for node in self.nodes[1:]:
            client.create(f"on-{node.name}", url, placed_on=node.name)
        for node in self.nodes[1:]:
            wait_for(lambda: "image copied" in node.log.read_text(), 120, f"{node.name} has it", node.tail)
        logs = "".join(node.log.read_text() for node in self.nodes)
        givers = re.findall(r"image copied sha256=.*node=(\S+)", logs)
        self.assertEqual((1, COUNT - 1), (logs.count("image fetched url="), len(givers)))
        # It may send it again to a node that asks when the first copy is complete.
        self.assertLessEqual(givers.count(self.nodes[0].name), 2, givers)
