# SPDX-License-Identifier: Apache-2.0
"""libvirtd is killed as it begins to copy a disk. Its successor then has a job that it cannot end."""

import os
import signal
import time

from support.case import NodeTest
from support.cluster import slow, wait_for

TPMS = "var/lib/libvirt/swtpm"


class InterruptedCopy(NodeTest):
    on_victim = True

    def setUp(self) -> None:
        super().setUp()
        self.uuid = self.client.create("box", memory=128, windows=True, uefi=True)["uuid"]
        self.client.wait(self.uuid, "created")
        self.addCleanup(self.client.delete, self.uuid)
        self.domain = self.node.domain(self.uuid)
        self.root = self.bed.proc(self.node.host) / "root"

    def kill_libvirtd_in_its_job(self) -> bool:
        """Returns False if libvirtd does not begin the job, because one of the node's polls has locked the domain."""
        status, deadline = self.root / f"run/libvirt/qemu/{self.domain}.xml", time.monotonic() + 10
        while "async='backup'" not in status.read_text():
            if time.monotonic() > deadline:
                return False
            time.sleep(0.05)
        self.bed.hosts("kill", self.node.host, "libvirtd")
        return True

    def interrupt_snapshot(self) -> str:
        """libvirtd records its job, and then waits for QEMU, which is stopped. Returns the snapshot's error."""
        qemu = self.node.qemu(self.uuid)
        for _ in range(5):
            os.kill(qemu, signal.SIGSTOP)
            try:
                asked, = self.client.call("POST", "/instances/box/snapshot", {}).values()
                is_killed = self.kill_libvirtd_in_its_job()
            finally:
                os.kill(qemu, signal.SIGCONT)
            if is_killed:
                self.bed.hosts("start", self.node.host, "libvirtd")
                return self.client.wait_snapshot(self.uuid, asked["blob_uuid"])["error_message"]
            self.client.wait_snapshot(self.uuid, asked["blob_uuid"])
        self.fail(f"libvirtd has begun no job\n{self.node.tail()}")

    def test_the_failure_names_a_remedy_that_works_and_loses_nothing(self) -> None:
        self.assertEqual("created", self.client.take_named_snapshot("box", "before")["state"])
        for message in (self.interrupt_snapshot(), self.client.take_named_snapshot("box", "again")["error_message"]):
            self.assertIn("stop the instance and start it again", message)

        self.client.call("POST", "/instances/box/poweroff")
        variables, tpm_mark = self.node.folder(self.uuid) / "nvram.fd", self.root / f"{TPMS}/{self.uuid}/mark"
        variables.write_bytes(variables.read_bytes()[:-4] + b"mark")
        tpm_mark.touch()
        self.client.call("POST", "/instances/box/poweron")
        self.assertEqual((b"mark", True), (variables.read_bytes()[-4:], tpm_mark.exists()))
        self.assertEqual("created", self.client.take_named_snapshot("box", "after")["state"])

    @slow
    def test_a_start_also_ends_a_job_that_the_node_has_not_noticed(self) -> None:
        self.interrupt_snapshot()
        self.node.virsh("metadata", self.domain, "urn:shakenfist:stale-job", "--config", "--remove")
        self.client.call("POST", "/instances/box/poweroff")
        self.client.request("POST", "/instances/box/poweron")
        wait_for(lambda: self.client.show("box")["power_state"] == "on", 60, "it runs", self.node.tail)
        self.assertEqual("created", self.client.take_named_snapshot("box", "after")["state"])
