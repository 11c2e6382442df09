# SPDX-License-Identifier: Apache-2.0
"""A named snapshot outlives its instance: restores, clones and series, judged by the marks on the disks."""

import concurrent.futures
import json
import re
import shutil
import unittest

from instances import test_restore
from model import marks
from support import saved_directory
from support.case import user_data
from support.client import SSH_KEY
from support.cluster import Node, cluster, slow
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfCommands


class SnapshotCase(test_restore.MarkedBox):
    def instance(self, line, **options):
        return self.sf("instance", *line.split(), **options)

    def refused(self, status, line, **options):
        return self.fails(status, "instance", *line.split(), **options)

    def warnings(self, line):
        done = self.run_sf("instance", *line.split())
        self.assertEqual(0, done.returncode, done)
        return done.stderr

    def listed(self):
        return json.loads(self.sf("--json", "instance", "snapshots"))

    def create(self, **fields):
        return self.client.wait(self.client.call("POST", "/instances", {**self.request, **fields})["uuid"], "created")

    def clone(self, *flags):
        """Returns the clone and its marks."""
        made = json.loads(self.sf("--json", "instance", "create", "copy", "--snapshot", "box/before", "-I", SSH_KEY,
                                  *flags))
        return made, [marks.mark_on_disk(self.node_named(made["node"]), made["uuid"], disk) for disk in (0, 1)]


@slow
class AfterDeletion(SnapshotCase):
    prefix, port = "outlives", 22770

    def exposed_box(self, network):
        """Its addresses are not the first free ones."""
        self.instance("delete box")
        self.sf("network", "create", network, "10.7.0.0/24")
        self.create(name="first", network=[{"network_uuid": network, "float": True, "open_ports": [22]}])
        box = self.create(network=[{"network_uuid": network, "float": True, "open_ports": [22]}], ports=[{"port": 80}],
                          metadata={"tags": ["web"]}, user_data=user_data("true"), delete_after=3600, lease=True)
        self.instance("delete first")
        return box

    def test_the_same_guest_returns_and_a_clone_is_another_one(self):
        old, written = self.exposed_box("same"), self.snapshot()
        self.instance("delete box")
        self.assertRegex(self.instance("snapshots"), "team +box +before .* instance deleted")
        self.assertIn("before", self.instance("snapshots box"))
        self.assertRegex(self.warnings("restore box"), r"\Asf: using the newest snapshot, before, .*\n\Z")
        box = self.client.show("box")
        self.assertEqual(written, self.read())
        for field in ("disks", "metadata", "user_data", "memory", "requested_placement"):
            self.assertEqual(old[field], box[field], field)
        (was,), (nic,) = old["interfaces"], box["interfaces"]
        for field in was.keys() - {"uuid", "instance_uuid", "version"}:
            self.assertEqual(was[field], nic[field], field)
        self.assertIn(old["uuid"].encode(), (self.node.folder(box["uuid"]) / "config.iso").read_bytes())

        copy, found = self.clone("--password", "--memory", "128")
        self.assertEqual((written, None, 128, SSH_KEY.strip()),
                         (found, copy["user_data"], copy["memory"], copy["ssh_key"]))
        self.assertTrue(copy["password"])
        for field in ("ipv4", "macaddr"):
            self.assertNotEqual(nic[field], copy["interfaces"][0][field])
        self.assertEqual([], self.client.call("GET", "/instances/copy/ports"))
        self.assertEqual([], self.client.call("GET", "/instances/copy/named-snapshots"))
        for one in (box, copy):
            self.assertIsNone(one["delete_at"])
            self.client.refused(409, "POST", f"/instances/{one['uuid']}/lease")

    def test_it_warns_of_what_it_cannot_give_back(self):
        (was,), written = self.exposed_box("taken")["interfaces"], self.snapshot()
        self.instance("delete box")
        floating = {"network_uuid": "taken", "float": True, "open_ports": [22]}
        self.create(name="heir", ports=[{"port": 80}], network=[
            {**floating, "address": was["ipv4"], "macaddress": was["macaddr"]},
            floating])
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        said = self.warnings("restore box before")
        for lost in (was["ipv4"], was["macaddr"], was["floating"], "port 80", "binding to a node"):
            self.assertIn(lost, said)
        self.assertEqual(written, self.read())
        self.instance("delete box heir")
        self.sf("network", "delete", "taken")
        self.assertIn(f"macaddress={was['macaddr']}", self.warnings("restore box before"))
        self.assertEqual(written, self.read())

    def test_nothing_is_guessed_among_namesakes(self):
        older = self.snapshot()
        self.instance("delete box")
        second = self.create()
        self.assertIn("--as NAME", self.refused(REFUSED, "restore box before"))
        self.assertIn("--as NAME", self.refused(REFUSED, f"restore {self.first['uuid']} before"))
        self.snapshot()
        self.instance("delete box")
        for line in ("restore box", "delete-snapshot box before", "create copy --snapshot box/before"):
            said = self.refused(REFUSED, line)
            self.assertCountEqual([self.first["uuid"], second["uuid"]], re.findall(r"[-0-9a-f]{36}", said))
        self.instance(f"restore {self.first['uuid']} before")
        self.instance(f"restore {second['uuid']} before --as other")
        self.assertEqual(older, self.read())
        self.instance("delete box")
        self.instance("delete-snapshot box before")
        self.assertEqual(["other"], [one["instance_name"] for one in self.listed()])
        self.instance("delete other")
        self.assertIn("sf instance snapshots", self.refused(NOT_FOUND, "restore other"))
        self.assertEqual(["box"], [one["instance_name"] for one in self.listed()])

    def test_a_guest_is_not_restored_twice(self):
        self.snapshot("one")
        self.snapshot("two")
        self.instance("delete box")
        paths = [f"/named-snapshots/{one['artifact_uuid']}/restore" for one in self.listed()]

        def restore(number):
            client = self.nodes[number % 2].client("team", self.client.key)
            return client.request("POST", paths[number // 3], {"name": f"twin{number}"}).status

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual([200] + [409] * 5, sorted(pool.map(restore, range(6))))

    def test_a_series_deletes_only_its_own_and_only_after_a_success(self):
        def names():
            return [one["name"] for one in self.listed()]

        self.write()
        self.instance("snapshot box nightly --keep 1")
        self.instance("delete box")
        self.create()
        self.snapshot("nightly")
        self.instance("snapshot box nightly-db --keep 1")
        others, series = names(), []
        for _ in range(3):
            series.append(re.search(r"nightly-\d{8}-\d{6}", self.instance("snapshot box nightly --keep 2"))[0])
        self.assertEqual(others + series[1:], names())
        self.limit(disk=2)
        self.assertIn("quota exceeded", self.refused(REFUSED, "snapshot box nightly --keep 1"))
        self.assertEqual(others + series[1:], names())

    def test_a_guess_works_or_names_the_command(self):
        self.assertIn("sf instance snapshot box NAME", self.refused(NOT_FOUND, "restore box"))
        before = self.write()
        self.instance("snapshot box good")
        later = self.write()
        for status, line, text in ((USAGE, "rollback box", "restore"), (USAGE, "revert box", "restore"),
                                   (USAGE, "clone box", "--snapshot"),
                                   (REFUSED, "rebuild box good", "sf instance restore box good"),
                                   (NOT_FOUND, "restore box bad", "has good"),
                                   (REFUSED, "restore box good --as other", "cannot rename it"),
                                   (USAGE, "snapshot box --keep 2", "requires a snapshot name"),
                                   (USAGE, "snapshot box good --keep 0", "at least 1"),
                                   (USAGE, "create copy --snapshot good", "INSTANCE/SNAPSHOT"),
                                   (USAGE, "create copy --snapshot /good", "empty"),
                                   (USAGE, "create copy --snapshot box/good --uefi", "cannot be used with")):
            self.assertIn(text, self.refused(status, line))
        self.assertIn("will be restored to snapshot good", self.typed("instance", "restore", "box", keys="n\n")[1])
        self.assertEqual(later, self.read())
        flags = f"good --cpus 2 --memory 96 --disk-size 3G -p {self.other.name} --yes"
        self.assertEqual(0, self.typed("instance", "restore", "box", *flags.split())[0])
        box = self.client.show("box")
        self.assertEqual((before, 2, 96, 3 << 30, self.other.name),
                         (self.read(), box["cpus"], box["memory"], self.sizes()[0], box["node"]))
        self.instance("restore box --undo")
        self.assertEqual(later, self.read())

    def test_a_newer_snapshot_without_a_name_is_not_passed_over(self):
        self.snapshot()
        later = self.write()
        self.client.take_unnamed_snapshot("box")
        said = self.refused(REFUSED, "restore box")
        self.assertIn("sf instance restore box before", said)
        self.sf("instance", *re.search("create NAME[^;]*", said)[0].split(), "-I", "")
        made = self.client.show("NAME")
        self.assertEqual(later[0], marks.mark_on_disk(self.node_named(made["node"]), made["uuid"]))
        self.instance("delete box")
        self.assertIn("is unnamed", self.refused(REFUSED, "restore box"))

    def test_an_image_of_several_disks_warns_and_own_images_come_first(self):
        self.snapshot()
        taken, = self.client.call("GET", "/instances/box/named-snapshots")
        self.assertIn("only the first disk",
                      self.warnings(f"create half 1 128 -d sf://snapshot/{taken['artifact_uuid']}"))
        self.client.call("POST", "/label/mine", {"blob_uuid": taken["disks"][0]["blob_uuid"]})
        self.assertIn("available images: mine, ", self.refused(REFUSED, "rebuild box unheard-of"))
        self.assertRegex(self.typed("image", "list")[1].splitlines()[1], "^mine ")

    def test_a_terminal_asks_if_a_name_is_unknown(self):
        status, shown = self.typed("instance", "delete", "box", "before", keys="n\n")
        self.assertEqual((REFUSED, "created"), (status, self.client.show(self.first["uuid"])["state"]))
        self.assertIn("delete-snapshot", shown)
        self.refused(NOT_FOUND, "delete box before")
        self.client.wait(self.first["uuid"], "deleted")


@slow
class StoredByRelease030(SfCommands, unittest.TestCase):
    """Its snapshots have no record of the instance's metadata."""

    def test_its_snapshot_is_restored(self):
        self.node = Node(cluster().bed, "h1", name="saved-1", database="sf_outlived", port=22780,
                         storage="/srv/outlived", LIBVIRT_URI="test+unix:///default")
        cluster().nodes.append(self.node)
        saved = self.node.storage.with_name("outlived-backup")
        saved_directory.unpack_released(saved)
        backup, = saved.glob("*.backup")
        self.assertEqual(0, self.node.tool("restore", f"/srv/{saved.name}/{backup.name}").returncode)
        shutil.copytree(saved / "blobs", self.node.storage / "blobs")
        (self.node.storage / "instances").mkdir()
        self.node.start()
        self.addCleanup(self.node.kill)
        self.client = self.node.client("team", "secret")

        self.sf("instance", "delete", "box")
        self.warns("metadata", "instance", "restore", "box", "before", "--stopped")
        box = self.client.wait("box", "created")
        snapshot, = self.client.call("GET", "/named-snapshots")
        for position, disk in enumerate(snapshot["disks"]):
            digest = self.client.call("GET", f"/blobs/{disk['blob_uuid']}")["sha256"]
            self.node.bed.run("h1", "qemu-img", "compare", "-U", f"/srv/{saved.name}/blobs/{digest}",
                              f"/srv/outlived/instances/{box['uuid']}/disk{position}.qcow2")
        self.assertEqual(2, len(snapshot["disks"]))
