# SPDX-License-Identifier: Apache-2.0
"""Tests what a node does for its guests by its options and its disk, and when its work is cut short."""

from support.case import NodeTest
from support.cluster import gate, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate


class OwnStart(NodeTest):
    on_victim = True

    def restart(self, options=None, **variables):
        self.node.stop()
        self.node.start(options, **variables)

    def test_the_operator_can_switch_the_agent_off_for_new_instances(self):
        old = self.client.create("old", side_channels=None)
        self.addCleanup(self.restart)
        self.restart({"GUEST_AGENT": "false"})
        new = self.client.create("new", side_channels=None)
        for instance, has_agent in ((old, True), (new, False)):
            self.assertEqual(has_agent, self.client.wait(instance["uuid"], "created")["has_agent"])
            drive = b"".join(path.read_bytes() for path in self.node.folder(instance["uuid"]).glob("*.iso"))
            self.assertEqual((True, has_agent), (b"config-2" in drive, b"END_OF_AGENT" in drive))
        self.assertIn("GUEST_AGENT", self.client.refused(
            409, "POST", "/instances", {"name": "asks", "image": self.empty, "agent": True}))

    def test_a_delete_during_a_build_is_no_error(self):
        self.addCleanup(self.restart)
        self.restart(SF_HOLD_AT="build:config_drive")
        self.client.call("POST", "/networks", {"name": "brief", "netblock": "10.49.0.0/24"})
        logged = len(self.node.log.read_text())
        uuid = self.client.create("brief", network=[{"network_uuid": "brief"}])["uuid"]
        wait_for(lambda: list(self.node.folder(uuid).glob("*.iso")), 30, "the build has made the NIC")
        self.client.delete(uuid)
        self.assertNotRegex(self.node.log.read_text()[logged:], "instance failed|NICs are not")

    def test_check_finds_a_file_system_without_direct_io(self):
        self.bed.run("h2", "sh", "-ec", "mkdir /srv/ram; mount -t ramfs ram /srv/ram")
        self.addCleanup(self.bed.run, "h2", "sh", "-ec", "umount /srv/ram; rmdir /srv/ram")
        self.assertRegex(self.node.tool("check", options={"STORAGE_PATH": "/srv/ram/sf"}).stdout,
                         "disk +FAILED .* does not support O_DIRECT")

    def test_a_delete_removes_only_the_apparmor_profile_of_its_domain(self):
        """Test hosts have no AppArmor, so these files are empty. tests/package/machine has libvirt's own."""
        uuid = self.client.create("confined")["uuid"]
        self.client.wait(uuid, "created")
        ours, foreign = (f"/etc/apparmor.d/libvirt/libvirt-{one}" for one in (uuid, "0" * 8 + uuid[8:]))
        self.bed.run("h2", "sh", "-ec", f"mkdir -p /etc/apparmor.d/libvirt; touch {ours} {foreign}")
        self.addCleanup(self.bed.run, "h2", "rm", "-f", ours, foreign)
        self.client.delete(uuid)
        left = self.bed.run("h2", "find", "/etc/apparmor.d/libvirt", "-name", f"*{uuid[8:]}")
        self.assertEqual([foreign], left.split())


class OnXfs(ThreeNodes):
    prefix, port = "xfs", 19880
    hosts = ("h4",)

    @classmethod
    def make(cls, host, name):
        cls.mount_xfs(host, f"/srv/{name}", "4g")
        return super().make(host, name)

    def test_a_disk_has_the_extent_size_hint_of_qemu(self):
        client = self.nodes[0].client()
        uuid = client.create("box")["uuid"]
        client.wait(uuid, "created")
        self.addCleanup(client.delete, uuid)
        storage = self.nodes[0].options["STORAGE_PATH"]
        self.bed.run("h4", "qemu-img", "create", "-f", "qcow2", f"{storage}/qemu.qcow2", "1G")
        hints = [self.bed.run("h4", "xfs_io", "-r", "-c", "extsize", f"{storage}/{path}").split()[0]
                 for path in ("qemu.qcow2", f"instances/{uuid}/disk0.qcow2")]
        self.assertEqual(["[1048576]"] * 2, hints)
