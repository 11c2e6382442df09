# SPDX-License-Identifier: Apache-2.0
"""Snapshots in a backup directory: pruning keeps the last one, and the manual leads back to an instance."""

import pathlib
import shutil
import subprocess
import tempfile

from instances.test_restore import MarkedBox
from model import marks
from support import manual, saved_directory
from support.cluster import BUILD, gate, slow, wait_for

pytestmark = gate
DIRECTORY = "/srv/saved-snapshots"


class SavedBox(MarkedBox):
    """Each test needs a cluster of its own, because the file of an earlier one would be saved, too."""

    hosts = ("h1",)

    def setUp(self) -> None:
        super().setUp()
        self.directory = self.bed.disk("h1") / DIRECTORY.lstrip("/")
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)

    def prune(self) -> str:
        for age, backup in enumerate(sorted(self.directory.glob("*.backup"))):
            saved_directory.backdate(backup, 9 - age)
        done = self.node.tool("backup", "--to", DIRECTORY, "--prune")
        self.assertEqual(0, done.returncode, done)
        return done.stdout + done.stderr

    def saved_marks(self) -> list[bytes]:
        return [marks.mark_in(file.read_bytes()) for file in self.directory.glob("blobs/*")]

    def listed(self) -> list[list[str]]:
        """Lists the directory outside the hosts, where there is no cluster."""
        words = manual.commands("Getting one file back")[0][2:-1]
        text = subprocess.check_output([BUILD / self.node.program, *words, self.directory], env={}, text=True)
        return [line.split() for line in text.splitlines()[1:]]

    def mark_of_instance_from(self, file: str) -> bytes:
        with tempfile.TemporaryDirectory() as home:
            script = manual.examples("Getting one file back")[1].replace("sudo ", "").replace("PATH", file)
            done = subprocess.run(["sh", "-ec", script], cwd=home, env=self.environment(HOME=home),
                                  capture_output=True)
        self.assertEqual(0, done.returncode, done)
        instance = self.client.wait("box2", "created")
        self.assertEqual("on", instance["power_state"])
        return marks.mark_on_disk(self.node, instance["uuid"])


class SavedSnapshots(SavedBox):
    prefix, port = "lastsaved", 15770

    def test_the_last_snapshot_stays_until_there_is_a_newer_one_or_no_instance(self) -> None:
        older, last = self.snapshot("base"), self.snapshot("nightly")
        self.bed.sql(self.database, "UPDATE artifacts SET created_at = created_at - 86400 *"
                     " IF(source_url LIKE '%/nightly', 365.5, 400)")
        self.assertIn("Longest time since an instance's last snapshot, in days: 365 (team/box).", self.prune())
        self.sf("instance", "delete-snapshot", "box", "nightly")
        uuid = self.rebuild()["uuid"]
        # Without the daemon, this snapshot stays under way.
        self.node.stop()
        self.bed.sql(self.database, "INSERT INTO snapshots (blob_uuid, artifact_uuid, instance_uuid, node, device,"
                     f" state, error_message, created_at) VALUES ('', '', '{uuid}', '', 'vda', 'creating', '', 0)")
        said = [self.prune(), self.prune()]
        self.bed.sql(self.database, "DELETE FROM snapshots")
        self.node.start()
        wait_for(lambda: "started again" in self.client.history(uuid), 10, "the test driver has its domain again")
        self.assertCountEqual(older + last, self.saved_marks())
        for text in said:
            self.assertRegex(text, "(?s)without a snapshot: 0.*Kept snapshot box/nightly.*team/box is in progress")

        newer = self.snapshot("nightly")
        self.assertNotIn("Kept", self.prune())
        self.assertCountEqual(older + newer, self.saved_marks())
        for name in ("base", "nightly"):
            self.sf("instance", "delete-snapshot", "box", name)
        self.assertIn("Instances outside groups without a snapshot: 1.", self.prune())
        rows = self.listed()
        self.assertEqual([["team", "snapshot", "box/nightly", disk] for disk in ("vda", "vdc")],
                         [row[:4] for row in rows])
        self.assertEqual(newer[0], self.mark_of_instance_from(rows[0][-1]))

        self.sf("instance", "delete", "box")
        self.prune()
        self.assertEqual(([newer[0]], 1), (self.saved_marks(), len(list(self.directory.glob("*.backup")))))


@slow
class SavedThinSnapshots(SavedBox):
    prefix, port = "thinsaved", 15770

    def test_a_thin_snapshot_stays_and_returns_with_its_base(self) -> None:
        written = self.write()
        self.client.take_unnamed_snapshot("box", thin=True)
        self.prune()
        taken, = [one for one in self.client.call("GET", "/artifacts") if one["source_url"].endswith("/vda")]
        self.client.call("DELETE", f"/artifacts/{taken['uuid']}")
        self.assertIn("Kept snapshot box of team", self.prune())
        thin, base = [row for row in self.listed() if row[3] == "vda"]
        self.assertEqual(("snapshot", "base"), (thin[1], base[1]))
        with tempfile.TemporaryDirectory() as home:
            shutil.copy(thin[-1], pathlib.Path(home, "thin.qcow2"))
            shutil.copy(base[-1], pathlib.Path(home, base[2]))
            subprocess.run(manual.commands("Getting one file back")[-1], cwd=home, check=True)
            self.assertEqual(written[0], self.mark_of_instance_from(f"{home}/disk.qcow2"))
