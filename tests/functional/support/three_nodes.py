# SPDX-License-Identifier: Apache-2.0
"""The base of tests of a cluster: a node on each of three hosts, all with one database."""

import json
import os
import subprocess
import unittest

from support.cluster import Node, cluster, wait_for
from support.times import within


class ThreeNodes(unittest.TestCase):
    """Each test begins with all three nodes running. Each class of tests has a separate cluster."""

    maxDiff = None
    prefix = ""  # of the names of the nodes, the database and the folders
    port = 0     # must differ from the ports of nodes that outlive their tests, such as the shared ones
    hosts = ("h1", "h2", "h3")
    kind = Node
    options = {}  # settings of every node, in addition to those of all tests
    multihomed = False  # whether each host has a second IPv4 address, as for a management network

    @classmethod
    def setUpClass(cls):
        cls.bed = cls.make_bed()
        if cls.multihomed:
            for host in cls.hosts:
                address = f"{cls.second_address(host)}/24"
                cls.bed.run(host, "ip", "address", "replace", address, "dev", "eth0")
                cls.addClassCleanup(cls.bed.run, host, "ip", "address", "flush", "dev", "eth0", "to", address)
        cls.database = f"sf_{cls.prefix}"
        cls.nodes = [cls.make(host, f"{cls.prefix}-{host[1:]}") for host in cls.hosts]
        cluster().nodes += cls.nodes
        cls.nodes[0].bootstrap()
        for node in cls.nodes:
            node.start()
        cls.cluster_id = cls.nodes[0].cluster_id

    @classmethod
    def tearDownClass(cls):
        for node in cls.nodes:
            if node.running():
                node.kill()
            # Guests run on after their daemon has ended, and would slow down all later tests.
            for domain in node.domains():
                if domain in node.domains("--state-running"):
                    node.virsh("destroy", domain)
                node.virsh("undefine", "--nvram", "--checkpoints-metadata", domain)

    @staticmethod
    def second_address(host):
        return f"198.18.7.{host[1:]}"

    @classmethod
    def make_bed(cls):
        return cluster().bed

    @classmethod
    def make(cls, host, name):
        return cls.kind(cls.bed, host, name=name, database=cls.database, port=cls.port,
                    storage=f"/srv/{name}", **cls.options)

    @classmethod
    def mount_xfs(cls, host, path, size):
        """Gives a host a file system of its own, until the class ends. Returns a function that mounts it again, as
        after a reboot."""
        image = cls.bed.dir / f"{cls.prefix}.raw"
        cls.addClassCleanup(image.unlink)
        subprocess.run(["mkfs.xfs", "-q", "-d", f"file,name={image},size={size}"], check=True)
        loop = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        cls.addClassCleanup(subprocess.run, ["losetup", "--detach", loop], check=True)
        device = os.stat(loop).st_rdev

        def mount():
            cls.bed.run(host, "sh", "-ec", f"""mknod /dev/xfs b {os.major(device)} {os.minor(device)}
                mount --mkdir /dev/xfs {path}; rm /dev/xfs""")
        mount()
        cls.addClassCleanup(cls.bed.run, host, "umount", "--lazy", path)
        return mount

    @classmethod
    def make_team(cls):
        """Creates the namespaces team, for clients of the nodes, and
        strangers, with the same key. They reach everything, because the tests' outside has private addresses."""
        cls.admin = cls.nodes[0].client()
        for name in ("team", "strangers"):
            cls.admin.call("POST", "/auth/namespaces",
                           {"namespace": name, "key_name": "k", "key": "secret"})
            cls.admin.call("PUT", f"/auth/namespaces/{name}/reach", {"reach": None})
        cls.here, *cls.others = [node.client("team", "secret") for node in cls.nodes]

    def setUp(self):
        for node in self.nodes:
            if not node.running():
                node.start()

    def delete_all(self):
        """Deletes the objects of the namespace system: first instances, and then networks."""
        client = next(node for node in self.nodes if node.running()).client()
        for instance in client.call("DELETE", "/instances", {"confirm": True, "namespace": "system", "purge": True}):
            client.wait(instance, "deleted", 60)
        client.erase_kept_disks()
        client.call("DELETE", "/networks", {"confirm": True, "namespace": "system"})

    # ---- what the nodes see ----------------------------------------------------------------------

    def members(self, node):
        return {one["name"]: one for one in node.members()}

    def states(self, node):
        return {name: one["state"] for name, one in self.members(node).items()}

    def wait_well(self, nodes=None, seconds=30):
        """Waits until each node sees all of them alive, knows their resources, and sees
        exactly one holder of the role."""
        nodes = nodes or self.nodes
        names = {node.name for node in nodes}

        def well(node):
            seen = self.members(node)
            return ({n for n, one in seen.items() if one["state"] == "alive" and one["limit"]} >= names
                    and len([one for one in seen.values() if one["role"]]) == 1)

        for node in nodes:
            wait_for(lambda node=node: well(node), seconds, f"{node.name} sees all of {names}",
                     lambda node=node: f"{json.dumps(self.members(node), indent=1)}\n{node.tail()}")

    def wait_successors(self, node):
        """A new node first builds the image of its services. Until then, nobody hands the role over to it."""
        wait_for(lambda: all(self.members(node)[other.name]["ready_to_serve"] for other in self.nodes), 60,
                 f"{node.name} knows that all nodes can serve the networks", node.tail)

    def wait_state(self, state, of, at, seconds):
        for node in at:
            with within(seconds):
                wait_for(lambda node=node: self.states(node).get(of.name) == state, seconds,
                         f"{node.name} sees {of.name} {state}",
                         lambda node=node: f"{self.states(node)}\n{node.tail()}")

    def holder(self, node):
        found = [one for one in self.members(node).values() if one["role"]]
        return (found[0]["name"], found[0]["role_term"]) if found else ("", 0)

    def node_named(self, name):
        return next(node for node in self.nodes if node.name == name)

    def keep_role_from(self, node):
        """Returns when all nodes are well and a node other than this one serves the networks."""
        self.wait_well()
        if self.holder(node)[0] == node.name:
            self.wait_successors(node)
            node.stop()
            node.start()
            self.wait_well()
