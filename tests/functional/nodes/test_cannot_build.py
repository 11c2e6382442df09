# SPDX-License-Identifier: Apache-2.0
"""A node that cannot build steps back, and work that makes no progress is named."""

import contextlib
import os
import resource
import signal
import subprocess

from support import disk_images
from support.cluster import cluster, gate, slow, wait_for
from support.image_server import Held, Status
from support.libvirt_relay import BEGIN_BACKUP, DEFINE, LIST, SUSPEND, LibvirtRelay
from support.three_nodes import ThreeNodes

pytestmark = gate


def causes(client, name):
    return [cause for problem in client.call("GET", "/status")["problems"] if problem["name"] == name
            for cause in problem["causes"]]


class CannotBuild(ThreeNodes):
    """New instances prefer the node that gets the faults, by their affinity."""

    prefix, port = "unfit", 19310
    hosts = ("h1", "h3")
    options = {"LIBVIRT_URI": "test:///default"}

    def setUp(self):
        super().setUp()
        self.healthy, self.sick = self.nodes
        self.client = self.healthy.client()
        self.addCleanup(self.delete_all)
        self.wait_well()
        self.client.create("anchor", placed_on=self.healthy.name, metadata={"tags": ["anchor"]})
        self.wait_first(self.sick)

    def create(self, name, image=None, **fields):
        return self.client.create(name, image, metadata={"affinity": {"anchor": -1}}, **fields)

    def wait_first(self, node):
        def ranked():
            return [one["node"] for one in self.create("plan", dry_run=True)["ranked"]]

        wanted = [node.name] + [other.name for other in self.nodes if other is not node]
        wait_for(lambda: ranked() == wanted, 40, f"{node.name} ranks first", self.sick.tail)

    def node_of_upload(self):
        upload = self.sick.client().call("POST", "/upload")
        self.client.call("DELETE", f"/upload/{upload['uuid']}")
        return upload["node"]

    @contextlib.contextmanager
    def read_only(self, name):
        """Begins when the node has stepped back, and yields the cause that the status names."""
        path = f"{self.sick.options['STORAGE_PATH']}/{name}"
        self.bed.run(self.sick.host, "mount", "--bind", "-o", "ro", path, path)
        try:
            cause, = wait_for(lambda: causes(self.client, "CannotBuild"), 15, "the status names it", self.sick.tail)
            self.wait_first(self.healthy)
            wait_for(lambda: self.node_of_upload() == self.healthy.name, 5, "it passes uploads on", self.sick.tail)
            yield cause
        finally:
            self.bed.run(self.sick.host, "umount", "--lazy", path)

    def test_work_goes_elsewhere_while_a_node_cannot_write(self):
        bad = self.client.create("bad", cluster().images.offer("/unfit/bad", Status(404)), placed_on=self.sick.name)
        self.client.wait(bad["uuid"], "error")
        self.assertEqual([], causes(self.client, "CannotBuild"))
        with self.read_only("instances") as cause:
            self.assertRegex(cause, f"^{self.sick.name}: .*/instances: Read-only file system")
            self.assertEqual(self.healthy.name, self.client.wait(self.create("new")["uuid"], "created")["node"])
        self.wait_first(self.sick)
        self.assertEqual([], causes(self.client, "CannotBuild"))

    @slow
    def test_a_node_that_cannot_write_has_another_one_download(self):
        with self.read_only("images"):
            url = cluster().images.offer("/unfit/good", disk_images.qcow2())
            artifact = self.sick.client().call("POST", "/artifacts", {"url": url})
            self.client.wait(artifact["uuid"], "created", kind="artifacts")

    @slow
    def test_a_node_without_descriptors_ranks_last(self):
        limits = resource.prlimit(self.sick.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.sick.pid, resource.RLIMIT_NOFILE, (16, limits[1]))
        try:
            self.wait_first(self.healthy)
        finally:
            resource.prlimit(self.sick.pid, resource.RLIMIT_NOFILE, limits)
        self.wait_first(self.sick)

    @contextlib.contextmanager
    def download_at_sick_node(self, path):
        with Held(disk_images.qcow2() + path.encode()) as held:
            artifact = self.sick.client().call("POST", "/artifacts", {"url": cluster().images.offer(path, held)})
            wait_for(self.sick.downloads, 10, "the download begins", self.sick.tail)
            yield
        self.client.wait(artifact["uuid"], "created", kind="artifacts")

    @slow
    def test_the_download_of_a_dead_node_is_taken_over(self):
        with self.download_at_sick_node("/unfit/orphan"):
            self.sick.kill()

    @slow
    def test_the_download_of_a_sick_node_is_taken_over_with_its_lock(self):
        with self.download_at_sick_node("/unfit/locked"), self.read_only("instances"):
            wait_for(self.healthy.downloads, 15, "the healthy node downloads it", self.healthy.tail)


@slow
class LostCalls(ThreeNodes):
    """libvirtd and QEMU are real. A relay in front of libvirtd holds back single calls."""

    prefix, port = "unheard", 19320
    hosts = ("h3",)
    options = {"LIBVIRT_URI": "qemu+unix:///system?socket=/run/libvirt-relay"}

    @classmethod
    def setUpClass(cls):
        run = f"{cluster().bed.proc('h3')}/root/run"
        cls.relay = LibvirtRelay(f"{run}/libvirt-relay", f"{run}/libvirt/libvirt-sock")
        cls.addClassCleanup(cls.relay.close)
        super().setUpClass()
        cls.make_team()
        cls.node, = cls.nodes

    def test_an_instance_is_switched_off_and_deleted_after_a_lost_call(self):
        uuid = self.here.wait(self.here.create("box")["uuid"], "created")["uuid"]
        with self.relay.holding(SUSPEND):
            self.here.refused(503, "POST", f"/instances/{uuid}/pause")
            self.here.call("POST", f"/instances/{uuid}/snapshot", {})
            self.here.call("POST", f"/instances/{uuid}/poweroff")
            self.assertEqual("off", self.here.show(uuid)["power_state"])
            self.assertIn("box may still start", self.here.refused(503, "POST", f"/instances/{uuid}/poweron"))
            self.here.delete(uuid)
        self.assertEqual([], self.node.leftovers(uuid))

    def test_a_snapshot_outlasts_a_poll_that_holds_the_lock_of_its_domain(self):
        uuid = self.here.wait(self.here.create("starved")["uuid"], "created")["uuid"]
        self.addCleanup(self.here.delete, uuid)
        domain, qemu = self.node.domain(uuid), self.node.qemu(uuid)
        poll = self.bed.inside(self.node.host, "virsh", "-c", "qemu:///system", "dommemstat", domain)
        with self.relay.holding(BEGIN_BACKUP) as is_held:
            blob = self.here.call("POST", f"/instances/{uuid}/snapshot", {})["vda"]["blob_uuid"]
            wait_for(is_held, 10, "the copy is about to begin", self.node.tail)
            os.kill(qemu, signal.SIGSTOP)
            self.addCleanup(subprocess.Popen(poll, stdout=subprocess.DEVNULL).wait)
            self.addCleanup(os.kill, qemu, signal.SIGCONT)
            wait_for(lambda: "occupied" in self.node.virsh("domcontrol", domain), 10, "the poll has the lock")
        # This poll asks for the lock after the snapshot, so it also gives up after it.
        self.assertIn("cannot acquire state change lock",
                      subprocess.run(poll, text=True, capture_output=True, timeout=180).stderr)
        self.assertEqual([], causes(self.admin, "CannotBuild"))
        os.kill(qemu, signal.SIGCONT)
        self.assertEqual("created", self.here.wait_snapshot(uuid, blob)["state"], self.here.history(uuid))

    def test_a_node_cannot_build_while_libvirt_does_not_list_its_domains(self):
        with self.relay.holding(LIST):
            uuid = self.here.create("waiting")["uuid"]
            cause, = wait_for(lambda: causes(self.here, "CannotBuild"), 40, "the owner sees it", self.node.tail)
            self.assertEqual(f"waiting: node {self.node.name} cannot build or delete it right now", cause)
            self.node.wait_problem("cannot build instances; libvirt")
        self.here.wait(uuid, "created")
        wait_for(lambda: not causes(self.admin, "CannotBuild"), 10, "the node returns", self.node.tail)
        self.here.delete(uuid)

    def test_a_late_start_holds_back_the_deletion_and_the_owner_sees_why(self):
        with self.relay.holding(DEFINE) as is_held:
            uuid = self.here.create("late")["uuid"]
            wait_for(is_held, 10, "the start is held", self.node.tail)
            self.here.call("DELETE", f"/instances/{uuid}")
            cause, = wait_for(lambda: causes(self.here, "NoProgress"), 90, "the owner sees it", self.node.tail)
            self.assertRegex(cause,
                             f"instance late: no progress on node {self.node.name}: libvirt: "
                             ".* still waiting for .* earlier request")
            self.assertIn("no progress", self.here.history(uuid))
            self.assertIn("systemctl restart libvirtd", self.node.status()[1])
            self.node.wait_problem(r"cannot build instances; .*\(self-test\)")
            self.assertEqual([], causes(self.node.client("strangers", "secret"), "NoProgress"))
        self.assertIsNone(self.here.wait(uuid, "deleted")["error_message"])
        self.assertEqual([], self.node.leftovers(uuid))
        wait_for(lambda: not causes(self.admin, "NoProgress"), 10, "the problem ends", self.node.tail)
        wait_for(lambda: not causes(self.admin, "CannotBuild"), 60, "the self-test passes", self.node.tail)
