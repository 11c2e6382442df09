# SPDX-License-Identifier: Apache-2.0
"""The base of all functional tests: a node, and a separate namespace on it."""

import base64
import os
import subprocess
import unittest
import uuid

from support import disk_images
from support.cluster import AGAINST, GUESTS, ROOT, cluster, wait_for

HALVED = ("cpus", "memory", "disk", "addresses")  # A new namespace may use half of these.


class NodeTest(unittest.TestCase):
    """Tests of one node. Their instances are in separate namespaces, which are emptied afterwards.
    The class fails if deleted instances left anything on the host."""

    on_victim = False  # for tests that stop, kill or reboot what they run on
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster()
        cls.bed = cls.cluster.bed
        cls.images = cls.cluster.images
        cls.node = cls.choose_node()
        cls.admin = cls.node.client()
        cls.clients = []
        cls.addClassCleanup(cls.empty_namespaces)
        cls.client = cls.new_namespace()
        cls.empty = cls.images.offer("/empty.qcow2", disk_images.qcow2())

    @classmethod
    def choose_node(cls):
        return cls.cluster.victim if cls.on_victim else cls.cluster.node

    @classmethod
    def new_namespace(cls, has_default_quota=False):
        """A client in a new namespace. The default quota would depend on the free space of this machine."""
        name = f"t-{cls.__name__.lower()}-{uuid.uuid4().hex[:6]}"
        cls.admin.call("POST", "/auth/namespaces",
                       {"namespace": name, "key_name": "k", "key": "secret"})
        if not has_default_quota:
            cls.admin.call("PUT", f"/auth/namespaces/{name}/limits", dict.fromkeys(HALVED))
        if AGAINST:  # The tests' image server probably has a private address.
            cls.admin.call("PUT", f"/auth/namespaces/{name}/reach", {"reach": None})
        cls.clients.append(cls.node.client(name, "secret"))
        return cls.clients[-1]

    @classmethod
    def empty_namespaces(cls):
        deleted = []
        for client in cls.clients:
            deleted += cls.admin.call("DELETE", "/instances",
                                      {"confirm": True, "namespace": client.namespace})
        for instance in deleted:
            cls.admin.wait(instance, "deleted", 60)
        left = [trace for instance in deleted for trace in cls.node.leftovers(instance)] \
            if deleted and not AGAINST and cls.node.leftovers() else []
        if left:
            raise AssertionError(f"deleted instances of {cls.__name__} left behind: {left}")
        for client in cls.clients:  # Some tests have already done that.
            cls.admin.request("DELETE", "/networks", {"confirm": True, "namespace": client.namespace})
            cls.admin.request("DELETE", f"/auth/namespaces/{client.namespace}")

    def offer(self, name, script):
        """Offers an image under a path that no other test has; returns its URL."""
        return self.images.offer(self.path(name), script)

    def path(self, name):
        return f"/{self.id().rpartition('.')[2]}-{os.getpid()}/{name}"

    def wait_power(self, instance, state, seconds=30, client=None):
        client = client or self.client
        wait_for(lambda: client.show(instance)["power_state"] == state, seconds,
                 f"power_state of {instance} is {state}",
                 lambda: f"{client.show(instance)}\n{client.history(instance)}\n{self.node.tail()}")


def guest(name):
    """The bytes of a guest image of tests/guests. Few tests need a Debian or sshd, so the first of them builds it."""
    if name == "tiny-openssh" and not AGAINST:
        subprocess.run([ROOT / "tests/guests/tiny", "openssh"], check=True, timeout=3600)
    if name.startswith("debian") and not AGAINST:
        subprocess.run([ROOT / "tests/guests/debian", name.removeprefix("debian")], check=True, timeout=3600)
    path = GUESTS / f"{name}.qcow2"
    if not path.exists():
        raise (unittest.SkipTest if AGAINST else AssertionError)(f"{path} is not built: see tests/guests")
    return path.read_bytes()


def cloud_init_archive():
    """The path of a tar file with the real cloud-init and its Python."""
    subprocess.run([ROOT / "tests/guests/cloud-init"], check=True, timeout=3600)
    return GUESTS / "cloud-init.tar"


def user_data(script):
    """A script in the format of the API."""
    return base64.b64encode(script.encode()).decode()
