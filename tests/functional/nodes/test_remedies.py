# SPDX-License-Identifier: Apache-2.0
"""Types the remedies that sf status prints, in the states that they are for. tests/package/test_remedies.py has those
that need systemd."""

import hashlib
import re
import tempfile

from support import damage, disk_images, manual, remedies, stand_ins
from support.cluster import ci, cluster, gate, slow, wait_for
from support.sf_program import SfCommands
from support.small_disk import full_disk
from support.three_nodes import ThreeNodes

pytestmark = gate


def section_of(name: str) -> str:
    return manual.page("reference.md").partition(f"\n### {name}\n")[2].partition("\n#")[0]


class RemedyTest(SfCommands, ThreeNodes):
    options = {"LIBVIRT_URI": "test:///default", "NODE_LOST_GRACE": "30"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.admin
        cls.image = cluster().images.offer("/remedy/image", disk_images.raw())

    def remedy(self, name: str, seconds: int = 30) -> str:
        """Waits for a problem. Returns its remedy, which must be the one in the section that the status names."""
        remedy = remedies.wait_remedy(self.node, name, seconds)
        self.assertIn(remedy, section_of(name))
        return remedy

    def wait_end(self, name: str, seconds: int = 30) -> None:
        remedies.wait_end(self.node, name, seconds)

    def type(self, remedy: str, *parts: str, **values: str) -> str:
        """Types these parts of a remedy as one command, with values for the capitals. Returns its output."""
        for part in parts:
            self.assertIn(f"`{part}`", remedy)
        words = [values.get(word, word) for word in " ".join(parts).split()[1:]]
        status, shown = self.typed(*words, keys="y\n", then="y\n")
        self.assertEqual(0, status, shown)
        return shown


class DamagedImage(RemedyTest):
    prefix, port, hosts = "remedyimage", 23980, ("h1",)

    def test_the_operator_finds_the_image_of_a_tenant(self) -> None:
        data = disk_images.raw(b"golden")
        file = self.enterContext(tempfile.NamedTemporaryFile())
        file.write(data)
        file.flush()
        self.sf("image", "add", "golden", file.name, client=self.here)
        damage.change_byte(self.node.storage / "blobs" / hashlib.sha256(data).hexdigest(), 5)
        self.assertIn("not repaired", self.node.tool("verify").stdout)
        self.node.stop()  # A node counts the replicas at its start, and then only rarely.
        self.node.start()

        remedy = self.remedy("BlobsOutOfReach")
        self.assertRegex(self.type(remedy, "sf --namespace NAME image list", NAME="team"), "golden .*FILE MISSING")
        self.assertIn("no node has it",
                      self.type(remedy, "sf --namespace NAME image show IMAGE", NAME="team", IMAGE="golden"))


@ci
class LostNode(RemedyTest):
    prefix, port = "remedynode", 23990

    def test_a_node_that_is_gone_for_good(self) -> None:
        _, other, gone = self.nodes
        self.keep_role_from(gone)
        request = {"image": self.image, "memory": 64, "network": []}
        for node in (self.node, other):
            self.admin.call("POST", f"/nodes/{node.name}/drain")
        for name, fields in (("free", {}), ("pinned", {"placed_on": gone.name}), ("unsaved", {})):
            self.here.wait(self.here.call("POST", "/instances", {**request, "name": name, **fields})["uuid"], "created")
        for node in (self.node, other):
            self.sf("node", "undrain", node.name)
        for name in ("free", "pinned"):
            for words in (("poweroff", name), ("snapshot", name, "nightly"), ("start", name)):
                self.sf("instance", *words, client=self.here)
        wait_for(lambda: not any(one["last_copy"] for one in
                                 self.admin.call("GET", f"/nodes/{gone.name}/contents")["files"]), 30,
                 "another node has the snapshots")
        gone.kill()
        self.wait_state("dead", gone, [self.node], 15)
        self.bed.sql(self.database, f"UPDATE nodes SET heartbeat = heartbeat - 60 WHERE name = '{gone.name}'; SELECT 1")
        self.here.wait("unsaved", "error")

        remedy = self.remedy("InstancesInError")
        self.type(remedy, "sf instance restore INSTANCE", INSTANCE="team/free")
        self.type(remedy, "sf node recover NODE", NODE=gone.name)
        self.type(self.remedy("NodeSilent"), "sf node delete NODE", NODE=gone.name)
        wait_for(lambda: self.node.status()[0] == 0, 30, "all is well", self.node.status)
        self.assertEqual({"free": "on", "pinned": "on", "unsaved": "on"},
                         {one["name"]: one["power_state"] for one in self.here.call("GET", "/instances")})


@slow
class Reach(RemedyTest):
    prefix, port, hosts = "remedyreach", 24010, ("h1",)
    options = {**RemedyTest.options, "IMAGE_ALLOW": None}

    def setUp(self) -> None:
        self.node.stop()
        self.node.start(SF_SPEEDUP="30")

    def test_a_tenant_of_an_older_release(self) -> None:
        self.bed.sql(self.database, "UPDATE namespaces SET reach = NULL WHERE name = 'strangers'")
        self.type(self.remedy("ReachNotChosen"), "sf namespace reach NAME internet", NAME="strangers")
        self.wait_end("ReachNotChosen")

    def test_an_image_server_outside_the_reach(self) -> None:
        self.here.call("POST", "/groups", {"name": "web", "keep": 0,
                                           "instance": {"image": self.image, "memory": 64, "network": []}})
        self.sf("namespace", "reach", "team", "internet")
        remedy = self.remedy("ImageServerBlocked")
        needed, = re.findall(r"team needs (\S+)", self.node.status()[1])
        self.type(remedy, "sf namespace reach NAME LIST", NAME="team", LIST=f"internet,{needed}")
        self.wait_end("ImageServerBlocked")
        self.sf("group", "set", "web", "--keep", "1", client=self.here)
        wait_for(lambda: self.here.call("GET", "/groups/web")["complete"], 30, "a member has the image")


@slow
class Host(RemedyTest):
    prefix, port, hosts = "remedyhost", 24020, ("h2",)

    @classmethod
    def tearDownClass(cls) -> None:
        super().tearDownClass()
        cls.node.tool("clear-host").check_returncode()

    def test_a_full_system_disk(self) -> None:
        with full_disk(self.node, "/var/log"):
            remedy = self.remedy("SystemDiskFull")
            self.assertIn("100% /var/log", remedies.type_on(self.node, remedy, "df -h"))
            self.assertIn("/var/log", remedies.type_on(self.node, remedy, "df -i"))
            self.bed.run(self.node.host, "rm", "/var/log/ballast")
            self.wait_end("SystemDiskFull")

    def test_a_program_on_a_public_port(self) -> None:
        self.bed.sql(self.database, "REPLACE INTO cluster VALUES ('public_ports', '24029')")
        self.sf(*"instance create box 1 128 -d 1 -n default".split())
        self.sf(*"instance publish box 24029 --public".split())
        listen = "import socket, time; kept = socket.create_server(('', 24029)); time.sleep(600)"
        with stand_ins.running(self.bed, self.node.host, "python3", "-c", listen):
            self.assertRegex(remedies.type_on(self.node, self.remedy("PublicPortClosed"), "sudo ss -tulpn"),
                             ":24029 .*python3")
        self.wait_end("PublicPortClosed")


@slow
class Replicas(RemedyTest):
    prefix, port = "remedyfiles", 24060

    def test_a_file_for_which_only_a_drained_node_has_space(self) -> None:
        _, other, full = self.nodes
        full.stop()
        full.start({"DISK_RESERVE": str(1 << 20)})
        self.wait_well()
        self.admin.call("POST", f"/nodes/{other.name}/drain")
        self.admin.call("POST", "/artifacts/upload/notes", {"upload_uuid": self.admin.begin_upload(b"notes")})
        self.type(self.remedy("BlobsLackCopies", 150), "sf node undrain NODE", NODE=other.name)
        self.wait_end("BlobsLackCopies", 60)
