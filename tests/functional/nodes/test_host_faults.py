# SPDX-License-Identifier: Apache-2.0
"""A fault of the host passes, and leaves no instance in error."""

import contextlib
import os
import resource
import signal

from support.cluster import gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within


class HostFaults(ThreeNodes):
    prefix, port = "faulty", 17200
    hosts = ("h3",)

    def setUp(self):
        super().setUp()
        self.node, = self.nodes
        self.client = self.node.client()
        self.addCleanup(self.delete_all)
        network = self.client.call("POST", "/networks", {"name": "net", "netblock": "10.34.0.0/24"})
        self.uuid = self.client.create("one", network=[{"network_uuid": network["uuid"]}])["uuid"]
        self.client.wait(self.uuid, "created")
        self.away = self.node.storage / "away"

    def crash(self):
        self.node.stop()
        os.kill(self.node.qemu(self.uuid), signal.SIGKILL)
        wait_for(lambda: not self.node.domains("--state-running"), 10, "libvirt has noticed it")

    def wait_running(self):
        wait_for(lambda: self.node.qemu(self.uuid) and self.client.show(self.uuid)["power_state"] == "on", 30,
                 "it runs", self.node.tail)
        view = self.client.show(self.uuid)
        self.assertEqual("created", view["state"])
        self.assertFalse(view["error_message"])

    def test_the_node_waits_for_a_late_disk(self):
        self.crash()
        (self.node.storage / "instances").rename(self.away)
        self.node.start(wait=False)
        wait_for(lambda: "waiting for the disk" in self.node.tail(3), 20, "it waits", self.node.tail)
        self.away.rename(self.node.storage / "instances")
        wait_for(self.node.answers, 20, "it starts", self.node.tail)
        self.wait_running()

    @slow
    def test_an_instance_waits_for_its_folder_and_says_so(self):
        self.crash()
        self.node.folder(self.uuid).rename(self.away)
        self.node.start()
        wait_for(lambda: self.client.show(self.uuid)["error_message"], 20, "it says why it is off")
        view = self.client.show(self.uuid)
        self.assertEqual(("created", "off"), (view["state"], view["power_state"]))
        self.node.wait_problem("cannot start it and keeps retrying")
        self.away.rename(self.node.folder(self.uuid))
        self.wait_running()

    @gate
    def test_an_instance_in_error_can_be_started_again(self):
        self.crash()
        disk = self.node.folder(self.uuid) / "disk0.qcow2"
        disk.rename(self.away)
        self.node.start()
        self.client.wait(self.uuid, "error")
        self.away.rename(disk)
        self.client.call("POST", f"/instances/{self.uuid}/poweron")
        self.wait_running()

    def test_guests_and_filters_return_without_the_database(self):
        self.crash()
        self.addCleanup(self.node.start)
        self.addCleanup(self.node.kill)
        self.node.start({"SQL_URL": "mysql://nobody:none@127.0.0.1:1/away"})
        wait_for(lambda: self.node.domains("--state-running"), 30, "it runs", self.node.tail)

        def tables():
            listed = self.bed.run(self.node.host, "nft", "list", "tables", "netdev").splitlines()
            return sorted(line for line in listed if self.cluster_id[:8] in line)

        before = tables()
        self.assertEqual(2, len(before), before)
        self.bed.run(self.node.host, "nft", ";".join(f"delete {table}" for table in before))
        with within(5):  # sooner than the periodic pass
            wait_for(lambda: tables() == before, 5, "the filters are back", self.node.tail)
        wait_for(lambda: "filters of guests were removed" in self.node.tail(), 5, "that is logged", self.node.tail)

    @slow
    @timed
    def test_removed_filters_return_in_time(self):
        self.test_guests_and_filters_return_without_the_database()

    @slow
    def test_a_snapshot_that_begins_late_succeeds(self):
        qemu = self.node.qemu(self.uuid)
        os.kill(qemu, signal.SIGSTOP)
        try:
            self.client.call("POST", f"/instances/{self.uuid}/snapshot", {})
            wait_for(lambda: "no answer within" in self.node.tail(), 60, "libvirt is late", self.node.tail)
        finally:
            os.kill(qemu, signal.SIGCONT)
        wait_for(lambda: "snapshot taken" in self.client.history(self.uuid), 30, "it is taken", self.node.tail)


@slow
class StalledJobs(ThreeNodes):
    """The status and the metrics name a node that runs but cannot work, until the fault ends."""

    prefix, port = "stalled", 17340

    def test_faults_are_named_with_their_errors_and_heal(self) -> None:
        frozen, unwritable, exhausted = self.nodes
        self.wait_well()
        with contextlib.ExitStack() as faults:
            for daemon in ("libvirtd", "dockerd"):
                self.bed.hosts("freeze", frozen.host, daemon)
                faults.callback(self.bed.hosts, "thaw", frozen.host, daemon)
            self.bed.run(unwritable.host, "chattr", "+i", unwritable.options["STORAGE_PATH"])
            faults.callback(self.bed.run, unwritable.host, "chattr", "-i", unwritable.options["STORAGE_PATH"])
            limits = resource.prlimit(exhausted.pid, resource.RLIMIT_NOFILE)
            resource.prlimit(exhausted.pid, resource.RLIMIT_NOFILE, (8, limits[1]))
            faults.callback(resource.prlimit, exhausted.pid, resource.RLIMIT_NOFILE, limits)

            frozen.wait_problem(f"{frozen.name}: not creating .*last error: .*libvirt", 120)
            frozen.wait_problem(f"{frozen.name}.*: cannot run the network services")
            frozen.wait_problem(f"{unwritable.name}: .*test write.*last error: .*not permitted")
            # It can accept a request whenever one of its first descriptors is free.
            frozen.wait_problem(f"{exhausted.name}: (API not responding|sf-node has reached its limit of 8 open files)")
            wait_for(lambda: unwritable.figure('condition{name="DiskUnwritable"}') == 1, 5, "the alert agrees")
            public = unwritable.client().bare("GET", "/healthz", headers={"Authorization": "Node wrong"}).text
            self.assertIn("DiskUnwritable", public)
            self.assertNotIn("last error", public)
        wait_for(lambda: frozen.status()[0] == 0, 120, "all has healed", lambda: frozen.status()[1])
