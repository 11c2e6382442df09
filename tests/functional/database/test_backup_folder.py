# SPDX-License-Identifier: Apache-2.0
"""`sf-node backup --to` collects the files of all nodes. tests/package/revival uses such a folder."""

import fcntl
import hashlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Callable

from support import damage, saved_directory
from support.cluster import Node, core, gate, slow, wait_for
from support.offsite import daily_schedule, offsite_script
from support.small_disk import small_disk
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

    def set_row(self, name: str, value: str) -> None:
        self.bed.sql(self.database, f"REPLACE INTO cluster VALUES ('{name}', '{value}')")
        self.addCleanup(self.bed.sql, self.database, f"DELETE FROM cluster WHERE name = '{name}'")

    def schedule(self, hours_ago: int = 0) -> None:
        self.set_row("backup_schedule", daily_schedule(self.first, FOLDER, hours_ago))

    def run_timer(self, status: int = 0) -> str:
        done = self.first.tool("backup", "--scheduled")
        self.assertEqual(status, done.returncode, done)
        return done.stdout + done.stderr

    def backdate_newest(self, days: int) -> pathlib.Path:
        self.schedule()
        return saved_directory.backdate(max(self.folder.glob("*.backup"), key=os.path.getmtime), days)

    def damage(self, file: pathlib.Path) -> bytes:
        file.write_bytes(b"oops" + file.read_bytes()[4:])
        return file.read_bytes()

    def damage_first_of_two_replicas(self, name: str) -> str:
        data = os.urandom(1000)
        digest, = {self.upload(node, name, data) for node in self.nodes}
        self.damage(self.first.storage / "blobs" / digest)
        return digest

    def test_the_timer_deletes_only_its_own_expired_backups_after_a_complete_run(self) -> None:
        files, backups = {}, {}
        for name, run, days in (("manual", self.save, 400), ("recent", self.run_timer, 13),
                                ("expired", self.run_timer, 15)):
            files[name] = self.upload(self.first, name)
            run()
            self.delete(name)
            backups[name] = self.backdate_newest(days)
        self.damage(self.first.storage / "blobs" / self.upload(self.first, "lost"))
        self.assertIn("is missing 1 of 1 files, so nothing was pruned", self.run_timer(status=1))
        self.delete("lost")
        whole = backups["recent"].read_bytes()
        self.damage(backups["recent"])
        self.assertIn(f"Unreadable: {FOLDER}/{backups['recent'].name}", self.run_timer(status=1))
        self.assertEqual(set(files.values()), self.saved())

        backups["recent"].write_bytes(whole)
        self.assertIn("Old files deleted: 2.", self.run_timer())
        self.assertEqual({files["manual"], files["recent"]}, self.saved())
        self.assertEqual(["manual", "recent"], [name for name, path in backups.items() if path.exists()])

        for path in set(self.folder.glob("*.backup")) - {backups["manual"]}:
            path.unlink()
        self.assertIn("no longer has its earlier backups", self.run_timer(status=1))
        shutil.rmtree(self.folder)
        self.assertIn("no longer has its earlier backups", self.run_timer(status=1))
        self.assertIn(f"has moved to node {self.first.name}", self.second.tool("backup", "--scheduled").stdout)
        self.assertFalse(self.folder.exists())

    def test_prune_leaves_the_daily_backups_and_their_files(self) -> None:
        files, backups = {}, {}
        for name, run in (("manual", self.save), ("daily", self.run_timer)):
            files[name] = self.upload(self.first, name)
            run()
            self.delete(name)
            backups[name] = self.backdate_newest(1)
        self.save("--prune")
        self.assertEqual({files["daily"]}, self.saved())
        self.assertEqual(["daily"], [name for name, path in backups.items() if path.exists()])

        backups["daily"].unlink()
        self.save("--prune")
        self.assertEqual(set(), self.saved())

    def test_the_timer_verifies_the_files_in_turn_and_verify_all_at_once(self) -> None:
        digests = {self.upload(self.first, name) for name in "abc"}
        self.save()
        self.schedule()
        for digest in digests:
            self.damage(self.folder / "blobs" / digest)
        for good in (1, 2, 3):
            self.assertIn("Replaced: ", self.run_timer())
            self.assertEqual(good, len(self.saved() & digests))
        for digest in digests:
            self.damage(self.folder / "blobs" / digest)
        self.assertIn("Files verified: 3 (3 damaged).", self.save("--verify"))
        self.assertEqual(digests, self.saved())

    @slow
    def test_a_damaged_file_stays_until_there_is_a_good_one(self) -> None:
        digest = self.upload(self.first, "rotten")
        self.save()
        self.backdate_newest(1)
        file = self.folder / "blobs" / digest
        rotten = self.damage(file)
        (self.first.storage / "blobs" / digest).write_bytes(bytes(len(rotten)))
        for flag in ("--verify", "--prune"):
            self.assertIn("is missing 1 of 1 files", self.save(flag, status=1))
        self.assertIn(f"{digest} (damaged)", self.first.tool("backup", "--list", FOLDER).stdout)
        self.delete("rotten")
        self.assertIn("earlier ones have damaged files", self.run_timer(status=1))
        self.second.wait_problem(f"the daily backup has damaged files; {FOLDER} on node {self.first.name}", 15)
        self.assertEqual(rotten, file.read_bytes())
        self.save("--prune")
        self.assertEqual(set(), self.saved())
        self.run_timer()
        wait_for(lambda: "backup has damaged" not in self.second.status()[1], 15, "the problem ends")

    def test_the_directory_of_an_earlier_release_stays_in_use(self) -> None:
        saved_directory.unpack_released(self.folder)
        label = self.folder / "cluster.json"
        before = {file: file.read_bytes() for file in self.folder.rglob("*") if file.is_file() and file != label}
        rows = [line.split() for line in self.first.tool("backup", "--list", FOLDER).stdout.splitlines()]
        self.assertEqual(["OWNER KIND NAME DISK", "team snapshot box/before vda", "team snapshot box/before vdc",
                          "team upload notes -", "team image web -"], [" ".join(row[:4]) for row in rows])
        self.assertRegex(rows[3][4], r"^2027-01-02T21:\d\d:\d\dZ$")
        self.assertEqual(b"notes\n", (self.bed.disk("h1") / rows[3][5].lstrip("/")).read_bytes())
        label.write_text(json.dumps(json.loads(label.read_text()) | {"cluster": self.cluster_id}))
        self.assertIn("Files verified: 4 (0 damaged).", self.save("--verify"))
        self.schedule()
        self.run_timer()
        self.assertEqual(before, {file: file.read_bytes() for file in before})

    @slow
    def test_a_late_daily_backup_is_a_problem_and_an_old_manual_one_a_notice(self) -> None:
        def wait_status(late: int, old: int) -> None:
            wait_for(lambda: [self.second.figure(f'condition{{name="Backup{name}"}}') for name in ("Late", "Old")]
                     == [late, old], 30, f"late is {late}, and old is {old}", lambda: self.second.status()[1])

        self.save()
        self.schedule(hours_ago=49)
        self.first.stop()
        self.second.wait_problem(f"has not succeeded for 2 days.*{self.first.name} should save to {FOLDER}")
        wait_status(late=1, old=0)
        self.first.start()
        self.run_timer()
        wait_status(late=0, old=0)

        then = int(time.time()) - 400 * 86400
        self.set_row("saved_at", str(then))
        self.assertEqual(0, self.second.tool("backup", "--off").returncode)
        self.assertEqual("The daily backup is disabled.\n", self.run_timer())
        wait_status(late=0, old=1)
        self.assertRegex(self.second.status()[1], "Notice: .*400 days old")
        self.assertEqual(then, self.second.figure("backup_timestamp_seconds"))

    @gate
    def test_an_unprotected_cluster_says_so_until_the_operator_decides(self) -> None:
        def wait_notices(*names: str) -> None:
            def found() -> tuple[str, ...]:
                self.second.client().call("GET", "/nodes")  # An idle node reads the settings only every 10 s.
                notices = self.client.call("GET", "/status")["notices"]
                return tuple(one["name"] for one in notices if one["name"] in ("NoBackup", "NoNotifications"))

            wait_for(lambda: found() == names, 15, f"the notices are {names}", found)

        self.bed.sql(self.database,
                     "DELETE FROM cluster WHERE name IN ('saved_at', 'backup_schedule', 'notifications')")
        wait_notices("NoBackup", "NoNotifications")
        _, text, _ = wait_for(lambda: (said := self.first.status())[0] == 0 and said, 30, "there is no problem",
                              lambda: self.first.status()[1])
        self.assertRegex(text, r"(?s)Notice: the cluster has no backup\n.*notify --off.*\nAll else is well\.\n$")
        self.first.tool("notify", "--off")
        wait_notices("NoBackup")
        self.first.tool("backup", "--off")
        wait_notices()

    def test_only_a_script_of_root_runs_and_it_cannot_vanish_unnoticed(self) -> None:
        self.save()
        self.schedule()
        with offsite_script(self.first, '#!/bin/sh\necho "copied $1"') as script:
            self.assertIn(f"copied {FOLDER}\n", self.run_timer())
            for mode, owner in ((0o775, 0), (0o755, 1000)):
                script.chmod(mode)
                os.chown(script, owner, 0)
                self.assertRegex(self.run_timer(status=1), r"(?s)^(?!.*copied /).*offsite-copy must belong to root")
        self.assertIn("cannot find /etc/shakenfist/offsite-copy", self.run_timer(status=1))
        self.second.wait_problem(f"the last off-site copy failed; {FOLDER} on node {self.first.name}", 15)

    def test_a_backup_follows_one_that_a_wrong_clock_has_dated_a_year_ahead(self) -> None:
        self.save()
        misdated = self.backdate_newest(-365)
        self.save()
        last, = set(self.folder.glob("*.backup")) - {misdated}
        head = json.loads(last.read_bytes().partition(b"\n")[0])
        self.assertGreater(head["sequence"], time.time() + 364 * 86400)

    @core
    def test_a_repeat_reads_only_new_files_and_only_prune_deletes(self) -> None:
        near, far = self.upload(self.first, "near"), self.upload(self.second, "far")
        self.assertRegex(self.save(), r"(?s)Files: 2 \(2 new\).*on this node's own disk")
        self.assertEqual({near, far}, self.saved())
        self.assertEqual([], [path for path in (self.folder, *self.folder.rglob("*")) if path.stat().st_mode & 0o077])
        self.assertNotIn("sfpass", (self.folder / "cluster.json").read_text())
        wait_for(lambda: " ago, with all files" in self.second.status()[1], 15, "sf status shows the age")

        next(self.folder.glob("*.backup")).rename(self.folder / f"{self.cluster_id[:8]}-2020-01-01T000000Z.backup")
        (self.second.storage / "blobs" / far).write_bytes(bytes(300_000))  # A second reading would fail.
        self.delete("near")
        new = self.upload(self.second, "new")
        self.assertIn("Files: 2 (1 new)", self.save())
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
        good, away = self.upload(self.first, "good"), self.upload(self.second, "away")
        damaged = self.damage_first_of_two_replicas("damaged")
        self.second.stop()
        said = self.save("--prune", status=1)
        self.assertRegex(said, f"Not saved: .*/away.*: node {self.second.name}: ")
        self.assertRegex(said, f"Not saved: .*/damaged.*: node {self.first.name}: the file is damaged")
        self.assertIn("is missing 2 of 3 files, so nothing was pruned", said)
        self.assertEqual({old, good}, self.saved())
        self.assertIn(good.encode(), max(self.backups().items())[1])
        wait_for(lambda: "Saved:      never" in self.first.status()[1], 15, "that backup does not count")

        self.second.start()
        self.wait_well()
        unnoticed = self.damage_first_of_two_replicas("unnoticed")
        self.assertIn(f"Warning: node {self.first.name}: the file is damaged", self.save())
        self.assertEqual({old, good, away, damaged, unnoticed}, self.saved())

    @slow
    def test_a_replica_that_a_backup_finds_damaged_is_repaired(self) -> None:
        replica = self.first.storage / "blobs" / self.damage_first_of_two_replicas("damaged")
        self.save()
        self.upload(self.first, "other")  # An idle node looks for requests only every five minutes.
        wait_for(lambda: damage.is_good(replica), 30, "it is repaired", self.first.tail)

    @slow
    def test_a_full_disk_is_usable_again_without_a_listed_file(self) -> None:
        self.enterContext(small_disk(self.first, FOLDER, "size=5m"))
        self.upload(self.first, "old", os.urandom(3 << 20))
        self.save()
        path = self.first.tool("backup", "--list", FOLDER).stdout.split()[-1]
        self.delete("old")
        self.upload(self.first, "new", os.urandom(3 << 20))
        self.assertIn("No space left", self.save("--prune", status=1))
        self.bed.run("h1", "rm", path)
        self.assertIn("Files: 1 (1 new)", self.save("--prune"))

    def test_the_timer_frees_a_full_disk_but_keeps_the_last_good_backup(self) -> None:
        self.enterContext(small_disk(self.first, FOLDER, "size=8m"))
        self.folder = self.bed.proc("h1") / f"root{FOLDER}"
        files, backups = {}, {}
        for name in ("oldest", "older", "good", "rotten"):
            files[name] = self.upload(self.first, name, os.urandom(1 << 20))
            self.save()
            self.delete(name)
            made = self.backdate_newest(30 - len(files))
            backups[name] = made.rename(made.with_name(made.name.replace("-", "-timer-", 1)))
        (self.folder / "blobs" / files.pop("rotten")).write_bytes(b"cut")
        self.bed.run("h1", "sh", "-c", f"! head -c 8M /dev/zero >{FOLDER}/ballast")

        small = self.upload(self.first, "small")
        self.damage(self.first.storage / "blobs" / self.upload(self.first, "lost", os.urandom(1000)))
        self.assertIn("is missing 1 of 2 files", self.run_timer(status=1))
        self.assertEqual(["older", "good", "rotten"], [name for name, path in backups.items() if path.exists()])
        wait_for(lambda: "Notice: the daily backup's disk" in self.second.status()[1], 15, "low space is a notice")

        self.upload(self.first, "huge", os.urandom(4 << 20))
        self.assertIn("No space left", self.run_timer(status=1))
        self.assertEqual(["good"], [name for name, path in backups.items() if path.exists()])
        self.assertEqual({files["good"], small}, self.saved())

    def check_timer_retries(self, repair: Callable[[], object]) -> None:
        self.schedule()
        with subprocess.Popen(self.first.command("backup", "--scheduled"), env=self.first.environment(), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as run:
            retries = any(line.startswith("Retrying in 10 s") for line in run.stdout)
            repair()
            said = run.communicate(timeout=180)[0]
        self.assertEqual((True, 0), (retries, run.returncode), said)

    @slow
    def test_the_timer_outlasts_a_short_outage_of_the_database(self) -> None:
        self.save()
        self.bed.hosts("cut", "h1", "infra", "--port", "3306")
        self.check_timer_retries(lambda: self.bed.hosts("heal"))

    @slow
    def test_the_timer_outlasts_the_restart_of_a_node_with_an_only_replica(self) -> None:
        self.save()
        digest = self.upload(self.second, "only")
        self.second.stop()
        self.check_timer_retries(self.second.start)
        self.assertEqual({digest}, self.saved())

    @slow
    def test_the_timer_gives_up_a_run_that_hangs(self) -> None:
        self.folder.mkdir()
        os.mkfifo(self.folder / "cluster.json")
        self.schedule()
        done = subprocess.run(self.first.command("backup", "--scheduled", program="node/sf-node-crashable"),
                              env=self.first.environment(SF_SPEEDUP="600"), text=True, capture_output=True, timeout=120)
        self.assertEqual(1, done.returncode)
        self.assertIn("no progress for 3 s", done.stderr)

    @slow
    def test_a_destination_that_ignores_or_refuses_chmod(self) -> None:
        self.folder.mkdir()
        for option, status, text in (("--chmod-ignore", 0, "Warning: the destination ignores chmod"),
                                     ("--chmod-deny", 1, f"cannot chmod {FOLDER}")):
            self.bed.run("h1", "bindfs", option, "--perms=a+rX", FOLDER, FOLDER)
            try:
                self.assertIn(text, self.save(status=status))
                self.assertIn(text, self.first.tool("backup", f"{FOLDER}/only-database").stderr)
            finally:
                self.bed.run("h1", "umount", FOLDER)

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
        self.assertIn("Files: 1 (0 new)", self.save())
        self.assertEqual(({kept}, []), (self.saved(), list(self.folder.rglob("*.partial"))))

    def test_a_folder_that_is_in_other_use_stays_as_it_is(self) -> None:
        self.assertIn("mount its disk", self.first.tool("backup", "--to", f"{FOLDER}/below/").stderr)
        (self.folder / "photos").mkdir(parents=True)
        self.folder.chmod(0o755)
        self.assertIn("contains other files", self.save(status=1))
        self.assertEqual((0o755, ["photos"]), (self.folder.stat().st_mode & 0o777, os.listdir(self.folder)))
        (self.folder / "photos").rmdir()
        with open(self.folder / "lock", "wb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("another backup is writing", self.save(status=1))
        (self.folder / "cluster.json").write_text(json.dumps({"cluster": "other"}))
        self.assertIn("backups of another cluster", self.save("--prune", status=1))
        self.assertEqual({}, self.backups())
