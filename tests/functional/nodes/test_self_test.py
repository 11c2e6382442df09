# SPDX-License-Identifier: Apache-2.0
"""A node whose real libvirt or QEMU cannot start domains finds that out, and steps back."""

import contextlib
import glob
from collections.abc import Iterator

from support.cluster import Node, gate, slow, wait_for
from support.small_disk import full_disk, small_disk
from support.three_nodes import ThreeNodes

pytestmark = gate


class HastyNode(Node):
    def start(self) -> None:
        super().start(SF_SPEEDUP="20")


@contextlib.contextmanager
def mounted(node: Node, source: str, path: str, options: str = "rw") -> Iterator[None]:
    node.bed.run(node.host, "mount", "--bind", "-o", options, source, path)
    try:
        yield
    finally:
        node.bed.run(node.host, "umount", "--lazy", path)


class SelfTest(ThreeNodes):
    prefix, port, kind = "selftest", 19340, HastyNode
    hosts = ("h1", "h3")

    def setUp(self) -> None:
        super().setUp()
        self.healthy, self.sick = self.nodes
        self.client = self.healthy.client()
        self.addCleanup(self.delete_all)
        self.wait_well()

    def ranks_last(self) -> bool:
        last = self.client.create("plan", dry_run=True)["ranked"][-1]
        return last["node"] == self.sick.name and "cannot build" in str(last)

    def traces(self) -> set[str]:
        listed = self.sick.virsh("list", "--all") + self.bed.run(self.sick.host, "ls", "-R", "/var/log/libvirt")
        return {word for word in listed.split() if "self-test" in word}

    def check_steps_back(self, fault: contextlib.AbstractContextManager, cause: str) -> None:
        earlier = self.traces()  # Another module may have killed a daemon during its self-test.
        with fault:
            self.client.wait(self.client.create("first", placed_on=self.sick.name)["uuid"], "error")
            self.healthy.wait_problem(f"{self.sick.name}: cannot build instances; .*the self-test .*{cause}", 10)
            wait_for(self.ranks_last, 5, "new instances go elsewhere", self.sick.tail)
            self.assertRegex(self.sick.tool("check").stdout, f"self-test +FAILED .*{cause}")
        wait_for(lambda: not self.ranks_last(), 10, "the node returns", self.sick.tail)
        self.assertEqual(["first"], [one["name"] for one in self.client.call("GET", "/instances")])
        wait_for(lambda: self.traces() <= earlier, 5, "the test leaves nothing behind", self.traces)

    def test_no_space_for_definitions(self) -> None:
        self.check_steps_back(full_disk(self.sick, "/etc/libvirt/qemu"), "No space left")

    @slow
    def test_no_inodes_for_logs(self) -> None:
        self.check_steps_back(small_disk(self.sick, "/var/log/libvirt/qemu", "nr_inodes=1"), "No space left")

    @slow
    def test_a_read_only_system_disk_is_found_without_an_instance(self) -> None:
        with mounted(self.sick, "/var/lib/libvirt/qemu", "/var/lib/libvirt/qemu", "ro"):
            self.healthy.wait_problem(f"{self.sick.name}: cannot build instances; .*Read-only file system", 10)
            wait_for(self.ranks_last, 5, "new instances go elsewhere", self.sick.tail)
        wait_for(lambda: not self.ranks_last(), 10, "the node returns", self.sick.tail)

    @slow
    def test_no_spice_module_is_found_by_the_hourly_test(self) -> None:
        module, = glob.glob("/usr/lib/*/qemu/ui-spice-core.so")
        self.sick.stop()
        self.addCleanup(self.sick.stop)
        Node.start(self.sick, SF_SPEEDUP="300")
        with mounted(self.sick, "/dev/null", module):
            self.healthy.wait_problem(f"{self.sick.name}: cannot build instances; (?i:.*the self-test .*spice)", 30)
        wait_for(lambda: "self-test" not in self.healthy.status()[1], 10, "the node returns", self.sick.tail)

    @slow
    def test_no_video_firmware_also_after_a_restart(self) -> None:
        with mounted(self.sick, "/dev/null", "/usr/share/seabios/vgabios-cirrus.bin"):
            self.client.wait(self.client.create("first", placed_on=self.sick.name)["uuid"], "error")
            self.sick.wait_problem("the self-test .*vgabios", 10)
            self.sick.stop()
            self.sick.start()
            self.sick.wait_problem("the self-test .*vgabios", 10)
        wait_for(lambda: "self-test" not in self.sick.status()[1], 10, "the node returns", self.sick.tail)

    @slow
    def test_an_instance_that_fails_alone_does_not_mark_the_node(self) -> None:
        uuid = self.client.wait(self.client.create("broken", placed_on=self.sick.name)["uuid"], "created")["uuid"]
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        logged = len(self.sick.log.read_text())
        with open(self.sick.folder(uuid) / "disk0.qcow2", "r+b") as disk:
            disk.seek(47)  # Only QEMU notices that the L1 table is not aligned.
            disk.write(b"\1")
        self.assertNotEqual(200, self.client.request("POST", f"/instances/{uuid}/poweron").status)
        wait_for(lambda: "self-test has passed" in self.sick.log.read_text()[logged:], 10, "it passes", self.sick.tail)
        self.assertNotIn("cannot build", self.sick.log.read_text()[logged:])

    def test_low_space_and_few_inodes_are_problems(self) -> None:
        with full_disk(self.sick, "/var/log"):
            self.healthy.wait_problem(f"{self.sick.name}: /var/log has 0 MB free", 5)
        with small_disk(self.sick, "/var/log", "nr_inodes=100"):
            self.bed.run(self.sick.host, "touch", *(f"/var/log/{number}" for number in range(97)))
            self.healthy.wait_problem(rf"{self.sick.name}: /var/log has \d free inodes", 5)
        self.assertNotIn("/var/log", self.healthy.status()[1])
