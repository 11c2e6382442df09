# SPDX-License-Identifier: Apache-2.0
"""Two lists show whether the data of instances is safe: the age of their snapshots, and the fill of their disks."""

import re

from support.cluster import gate, wait_for
from support.sf_program import SfTest

pytestmark = gate


class Overview(SfTest):
    def setUp(self) -> None:
        super().setUp()
        self.client = self.new_namespace()

    def create(self, name: str, **fields: object) -> str:
        return self.client.wait(self.client.create(name, **fields)["uuid"], "created")["uuid"]

    def ages(self, *flags: str, **options: object) -> dict[str, str]:
        shown = self.typed("instance", "list", *flags, **options)[1]
        ages = dict(re.findall(r"(?m)^(\S+) .* (\d+ \w+) ago", shown))
        self.assertEqual(bool(ages), "LAST SNAPSHOT" in shown, shown)
        return ages

    def take_snapshot(self, instance: str, days_ago: int) -> dict:
        snapshot = self.client.take_named_snapshot(instance, f"day{days_ago}")
        self.bed.sql(self.node.database, f"UPDATE artifacts SET created_at = created_at - {days_ago * 86400 + 60}"
                                         f" WHERE uuid = '{snapshot['artifact_uuid']}'")
        return snapshot

    def test_the_list_has_the_age_of_the_last_snapshot_that_can_be_restored(self) -> None:
        for name in ("db", "web"):
            self.create(name)
        self.assertEqual({}, self.ages())
        piped = self.sf("instance", "list").splitlines()[0]
        self.take_snapshot("db", days_ago=5)
        newest = self.take_snapshot("db", days_ago=3)
        self.assertEqual({"db": "3 days"}, self.ages())
        self.assertEqual("3 days", self.ages(client=self.admin)["db"])
        self.assertEqual(piped, self.sf("instance", "list").splitlines()[0])

        blob = newest["disks"][0]["blob_uuid"]
        digest = self.client.call("GET", f"/blobs/{blob}")["sha256"]
        next(self.node.storage.glob(f"blobs/**/{digest}")).unlink()
        self.bed.sql(self.node.database, f"DELETE FROM blob_locations WHERE blob_uuid = '{blob}'")
        self.run_sf("instance", "rebuild", "db", "--yes")
        self.assertEqual({"db": "5 days"}, self.ages())

    def test_usage_shows_how_full_the_file_of_each_disk_is(self) -> None:
        uuid = self.create("box", disk=[{"size": 2}, {"size": 1}, {"size": 1, "type": "cdrom"}])
        self.sf("instance", "poweroff", "box")
        disk = f"{self.node.options['STORAGE_PATH']}/instances/{uuid}/disk1.qcow2"
        self.bed.run(self.node.host, "qemu-io", "-f", "qcow2", "-t", "unsafe", "-c", "write -q 0 400M",
                     "-c", "discard -q 0 300M", "-d", "unmap", disk)
        self.sf("instance", "poweron", "box")
        wait_for(lambda: any(disk["allocated"] > 1 << 20 for one in self.client.call("GET", "/usage")
                             for disk in one["disks"]), 60, "the node has read the usage")
        self.assertRegex(self.typed("instance", "usage")[1], r"vda 0% of 2.0 GiB, vdc 10% of 1.0 GiB\s*\Z")
