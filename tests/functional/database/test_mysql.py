# SPDX-License-Identifier: Apache-2.0
"""A cluster on a real MySQL, over TCP without TLS and with a password. Other tests use MariaDB."""

import shutil
import subprocess
import time
import unittest

from support import disk_images
from support.cluster import ROOT, Node, cluster, gate, slow, wait_for
from support.galera import Load
from support.three_nodes import ThreeNodes
from support.times import timed

pytestmark = gate
FROZEN = 45  # seconds
BACK = 10    # maximum seconds until all nodes write again


class MySqlBed:
    """The test hosts, with a MySQL in addition to MariaDB. Created once; end() stops it."""

    def __init__(self, bed, version):
        self.bed = bed
        files = subprocess.run([ROOT / "tests/mysql", *version], stdout=subprocess.PIPE, text=True, check=True)
        self.hosts("mysql", "up", files.stdout.strip())

    def __getattr__(self, name):
        return getattr(self.bed, name)

    def end(self):
        self.hosts("mysql", "down")

    def sql(self, database, statement):
        lines = self.hosts("mysql", "sql", f"USE `{database}`; {statement}").stdout
        return [line.split("\t") for line in lines.splitlines()]

    def sql_url(self, database):
        return f"mysql://sf:sfpass@{self.settings['BED_INFRA']}:3307/{database}"


class MySql(ThreeNodes):
    prefix, port = "mysql", 16100
    version = ()  # that of Debian
    says = "9."

    @classmethod
    def make_bed(cls):
        bed = MySqlBed(cluster().bed, cls.version)
        cls.addClassCleanup(bed.end)
        bed.hosts("mysql", "create", f"sf_{cls.prefix}")
        return bed

    @classmethod
    def make(cls, host, name):
        node = Node(cls.bed, host, name=name, database=cls.database, port=cls.port,
                    storage=f"/srv/{name}", SQL_URL=cls.bed.sql_url(cls.database))
        # The cluster is new, but its hosts may be older: delete the secrets of an earlier cluster.
        (node.storage / "secrets.json").unlink(missing_ok=True)
        return node

    def setUp(self):
        super().setUp()
        self.wait_well()

    def create(self, client, name, **fields):
        image = cluster().images.offer("/mysql/empty.qcow2", disk_images.qcow2())
        uuid = client.create(name, image, **fields)["uuid"]
        client.wait(uuid, "created")
        return uuid

    def test_an_instance_is_made_copied_and_deleted(self):
        first, second, _ = self.nodes
        self.assertIn(self.says, self.bed.sql("mysql", "SELECT VERSION()")[0][0])
        checked = first.tool("check").stdout
        self.assertRegex(checked, r"(?m)^MySQL +ok +max_connections=\d+, .*max_connect_errors=100")
        client = first.client()
        network = client.call("POST", "/networks", {
            "name": "front", "netblock": "10.34.0.0/24", "provide_dhcp": True,
            "provide_nat": True})["uuid"]
        uuid = self.create(client, "web1", placed_on=second.name,
                           network=[{"network_uuid": network}])
        blob = client.call("POST", f"/instances/{uuid}/snapshot", {"thin": True})["vda"]["blob_uuid"]
        wait_for(lambda: {one["blob_uuid"]: one["state"] for one in client.call(
            "GET", f"/instances/{uuid}/snapshot")}.get(blob) == "created", 60, "it is copied", second.tail)
        blobs = {one["uuid"]: one for one in client.call("GET", "/blobs")}
        self.assertIn(blobs[blob]["depends_on"], blobs)
        self.delete_all()

    @slow
    def test_the_network_services_are_taken_over(self):
        name, term = self.holder(self.nodes[0])
        lost = self.node_named(name)
        others = [node for node in self.nodes if node is not lost]
        lost.kill()
        for node in others:
            wait_for(lambda node=node: self.holder(node)[0] not in ("", name)
                     and self.holder(node)[1] > term, 60, f"{node.name} sees another serve", node.tail)
        self.assertEqual(*map(self.holder, others))

    # In an earlier version, the nodes made so many connections during such an outage that the
    # server refused them afterwards, until somebody ran FLUSH HOSTS.
    @slow
    @timed
    def test_frozen_for_45_s_it_is_missed_and_no_node_is_refused_afterwards(self):
        with Load(self.nodes) as load:
            load.wait_acknowledged(time.monotonic(), BACK, self.nodes[0].tail)
            self.bed.hosts("mysql", "freeze")
            ends = time.monotonic() + FROZEN
            try:
                wait_for(lambda: time.monotonic() > ends, FROZEN + 1, "the time is over")
            finally:
                self.bed.hosts("mysql", "thaw")
            load.wait_acknowledged(time.monotonic(), BACK, self.nodes[0].tail)
        self.assertEqual([], load.wrong)
        for node in self.nodes:
            node.client().call("POST", "/networks", {
                "name": f"after-{node.name}", "netblock": "10.35.0.0/24", "provide_dhcp": False,
                "provide_nat": False})
        self.delete_all()

    @slow
    def test_a_backup_of_mariadb_is_restored_on_it(self):
        """MySQL returns the same rows in its own backup."""
        name = f"{self.prefix}-moved"
        old = Node(self.bed.bed, "h1", name=name, port=self.port + 10, storage=f"/srv/{name}")
        self.bed.hosts("mysql", "create", old.database)
        old.bootstrap()
        old.start()
        self.addCleanup(old.kill)
        client = old.client()
        kept = self.create(client, "kept")
        qemu = old.qemu(kept)
        old.stop()
        files = [f"/srv/{name}-{number}.backup" for number in range(2)]
        on_mysql = {"SQL_URL": self.bed.sql_url(old.database)}
        for words, options in ((("backup", files[0]), None), (("restore", files[0]), on_mysql),
                               (("backup", files[1]), on_mysql)):
            done = old.tool(*words, options=options)
            self.assertEqual(0, done.returncode, done)
        before, after = (self.bed.disk("h1").joinpath(file.lstrip("/")).read_text().splitlines()[1:-1]
                         for file in files)
        self.assertEqual(before, after)
        old.start(on_mysql)
        client.wait(kept, "created")
        self.assertEqual(qemu, old.qemu(kept))
        client.delete(kept)


@slow
@unittest.skipUnless(shutil.which("micromamba"), "needs micromamba")
class MySql84(MySql):
    prefix, port = "mysql84", 16600
    version, says = ("8.4",), "8.4."


@slow
@unittest.skipUnless(shutil.which("micromamba"), "needs micromamba")
class MySql80(MySql):
    prefix, port = "mysql80", 16700
    version, says = ("8.0",), "8.0."
