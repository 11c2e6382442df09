# SPDX-License-Identifier: Apache-2.0
"""`sf-node backup --to` collects the files of all nodes. tests/package/revival uses such a folder."""

import fcntl
import hashlib
import json
import os
import shutil
import signal
import subprocess

from support.cluster import Node, wait_for
from support.three_nodes import ThreeNodes

FOLDER = "/srv/saved"


class BackupFolder(ThreeNodes):
    prefix, port = "saving", 15760
    hosts = ("h1", "h2")
    options = {"BLOB_COPIES": "1"}

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.first, self.second = self.nodes
        self.client = self.first.client()
        self.folder = self.bed.disk("h1") / FOLDER.lstrip("/")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def upload(self, node: Node, name: str, data: bytes = b"") -> str:
        """Returns the digest."""
        data = data or os.urandom(300_000)
        client = node.client()
        made = client.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": client.begin_upload(data)})
        self.addCleanup(self.client.request, "DELETE", f"/artifacts/{made['uuid']}")
        return hashlib.sha256(data).hexdigest()

    def delete(self, name: str) -> None:
        uuid, = [one["uuid"] for one in self.client.call("GET", "/artifacts") if one["source_url"].endswith(f"/{name}")]
        self.client.call("DELETE", f"/artifacts/{uuid}")

    def save(self, *flags: str, status: int = 0) -> str:
        done = self.first.tool("backup", "--to", FOLDER, *flags)
        self.assertEqual(status, done.returncode, done)
        return done.stdout + done.stderr

    def saved(self) -> set[str]:
        return {hashlib.sha256(file.read_bytes()).hexdigest() for file in (self.folder / "blobs").iterdir()}

    def backups(self) -> dict[str, bytes]:
        return {file.name: file.read_bytes() for file in self.folder.glob("*.backup")}

    def test_a_repeat_reads_only_new_files_and_only_prune_deletes(self) -> None:
        near, far = self.upload(self.first, "near"), self.upload(self.second, "far")
        self.assertRegex(self.save(), "(?s)Files: 2, of which 2 new.*on this node's own disk")
        self.assertEqual({near, far}, self.saved())
        self.assertEqual([], [path for path in (self.folder, *self.folder.rglob("*")) if path.stat().st_mode & 0o077])
        self.assertNotIn("sfpass", (self.folder / "cluster.json").read_text())
        wait_for(lambda: " ago, with all files" in self.second.status()[1], 15, "sf status shows the age")

        next(self.folder.glob("*.backup")).rename(self.folder / f"{self.cluster_id[:8]}-2020-01-01T000000Z.backup")
        (self.second.storage / "blobs" / far).write_bytes(bytes(300_000))  # A second reading would fail.
        self.delete("near")
        new = self.upload(self.second, "new")
        self.assertIn("Files: 2, of which 1 new", self.save())
        self.assertEqual(({near, far, new}, 2), (self.saved(), len(self.backups())))

        (self.folder / "notes").write_text("of the operator")
        self.save("--prune")
        self.assertEqual(({far, new}, 1), (self.saved(), len(self.backups())))
        self.assertTrue((self.folder / "notes").exists())

    def test_files_that_no_node_provides_are_named_and_the_rest_is_saved(self) -> None:
        old = self.upload(self.first, "old")
        self.save()
        self.delete("old")
        self.bed.sql(self.database, "DELETE FROM cluster WHERE name = 'saved_at'; SELECT 1")
        data = os.urandom(1000)
        good, away = self.upload(self.first, "good"), self.upload(self.second, "away")
        damaged = self.upload(self.first, "damaged", data)
        self.upload(self.second, "damaged", data)
        (self.first.storage / "blobs" / damaged).write_bytes(bytes(len(data)))
        self.second.stop()
        said = self.save("--prune", status=1)
        self.assertRegex(said, f"Not saved: .*/away.*: node {self.second.name}: ")
        self.assertRegex(said, f"Not saved: .*/damaged.*: node {self.first.name}: the file is damaged")
        self.assertIn("lacks 2 of 3 files, so nothing is pruned", said)
        self.assertEqual({old, good}, self.saved())
        self.assertIn(good.encode(), max(self.backups().items())[1])
        wait_for(lambda: "Saved:      never" in self.first.status()[1], 15, "that backup does not count")

        self.second.start()
        self.wait_well()
        self.assertIn(f"Warning: node {self.first.name}: the file is damaged", self.save())
        self.assertEqual({old, good, away, damaged}, self.saved())

    def test_an_interrupted_run_leaves_the_last_backup(self) -> None:
        kept = self.upload(self.first, "kept")
        self.save()
        before = self.backups()
        self.upload(self.first, "large", os.urandom(3 << 20))
        # The kernel kills it in the middle of the large file.
        limited = ["prlimit", "--core=0", f"--fsize={2 << 20}",
                   *self.first.command("backup", "--to", FOLDER, "--prune")]
        done = subprocess.run(limited, env=self.first.environment(), capture_output=True, timeout=120)
        self.assertIn(done.returncode, (-signal.SIGXFSZ, 128 + signal.SIGXFSZ), done)
        self.assertEqual(1, len(list(self.folder.glob("blobs/*.partial"))))
        self.assertEqual(before, self.backups())
        self.delete("large")
        self.assertIn("Files: 1, of which 0 new", self.save())
        self.assertEqual(({kept}, []), (self.saved(), list(self.folder.rglob("*.partial"))))

    def test_a_folder_that_is_in_other_use_stays_as_it_is(self) -> None:
        self.assertIn("mount its disk", self.first.tool("backup", "--to", f"{FOLDER}/below/").stderr)
        (self.folder / "photos").mkdir(parents=True)
        self.folder.chmod(0o755)
        self.assertIn("has other files", self.save(status=1))
        self.assertEqual((0o755, ["photos"]), (self.folder.stat().st_mode & 0o777, os.listdir(self.folder)))
        (self.folder / "photos").rmdir()
        with open(self.folder / "lock", "wb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("another backup writes", self.save(status=1))
        (self.folder / "cluster.json").write_text(json.dumps({"cluster": "other"}))
        self.assertIn("backups of another cluster", self.save("--prune", status=1))
        self.assertEqual({}, self.backups())
