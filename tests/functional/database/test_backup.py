# SPDX-License-Identifier: Apache-2.0
"""A cluster loses its database, and gets it back from a backup that was made under load. Objects
that were created or deleted after the backup are treated as the manual says."""

import hashlib
import itertools
import json
import os
import pty
import subprocess

from support import disk_images
from support.cluster import Node, cluster, slow, wait_for
from support.galera import Load
from support.manual import commands
from support.three_nodes import ThreeNodes

# The commands of the manual, without the name of the file.
BACKUP, RESTORE = [words[1:-1] for words in commands("Backup and restore")]
BYTES = b"what somebody has uploaded\n" * 5000


def rewritten(text, change):
    """Changes the lines of a backup by `change`, and corrects its checksum."""
    lines = [json.loads(line) for line in text.splitlines()[:-1]]
    change(lines)
    body = "".join(json.dumps(line) + "\n" for line in lines)
    return body + json.dumps({"lines": len(lines), "sha256": hashlib.sha256(
        body.encode()).hexdigest()}) + "\n"


def forget_heartbeats(lines):
    """Without recent heartbeats in it, a restored backup can be replaced at once."""
    begin = next(i for i, line in enumerate(lines) if isinstance(line, dict) and line.get("table") == "nodes")
    for row in itertools.takewhile(lambda line: isinstance(line, list), lines[begin + 1:]):
        row[lines[begin]["columns"].index("heartbeat")] = "0"


class Backup(ThreeNodes):
    prefix, port = "backup", 15700
    hosts = ("h1", "h2")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.client = cls.nodes[0].client()
        cls.image = cluster().images.offer("/backup/empty.qcow2", disk_images.qcow2())
        cls("setUp").wait_well()
        cls.file = f"/srv/{cls.prefix}.backup"

    # ---- files, by their paths on hosts and on this machine --------------------------------------

    def path(self, name, node=None):
        return self.bed.disk((node or self.nodes[0]).host) / name.lstrip("/")

    def write(self, name, text):
        self.path(name).write_text(text)
        self.addCleanup(self.path(name).unlink, missing_ok=True)
        return name

    def backup(self):
        done = self.nodes[0].tool(*BACKUP, self.file)
        self.assertEqual(0, done.returncode, done)
        self.assertRegex(done.stderr, rf"Backed up cluster {self.cluster_id} as of 20\d\d-.*Z")
        self.addCleanup(self.path(self.file).unlink, missing_ok=True)
        return self.path(self.file).read_text()

    # ---- databases -------------------------------------------------------------------------------

    def make_database_anew(self):
        self.bed.hosts("db", "sql", f"DROP DATABASE `{self.database}`")
        self.bed.hosts("db", "create", self.database)

    def elsewhere(self):
        """A node that never runs, with an empty database."""
        database = f"sf_{self.prefix}_other"
        self.bed.hosts("db", "sql", f"DROP DATABASE IF EXISTS `{database}`")
        return Node(self.bed, "h1", name=f"{self.prefix}-other", database=database)

    def tables(self, database):
        return self.bed.sql("information_schema", "SELECT table_name FROM tables WHERE"
                            f" table_schema = '{database}' ORDER BY 1")

    def sums(self, database):
        """The checksums of all tables, to notice any change."""
        names = ",".join(f"`{database}`.`{name}`" for name, in self.tables(database))
        return self.bed.sql(database, f"CHECKSUM TABLE {names}") if names else []

    # ---- loss and restore ------------------------------------------------------------------------

    def make_things(self):
        team = self.here
        network = team.call("POST", "/networks", {
            "name": "kept", "netblock": "10.33.0.0/24", "provide_dhcp": True, "provide_nat": False})
        team.wait(network["uuid"], "created", kind="networks")
        upload = team.call("POST", "/upload")["uuid"]
        team.request("POST", f"/upload/{upload}", BYTES, {"Content-Type": "application/octet-stream"})
        artifact = team.call("POST", "/artifacts/upload/kept", {"upload_uuid": upload})
        made = {"network": network["uuid"], "blob": artifact["blob_uuid"]}
        for name in ("kept", "doomed"):
            made[name] = team.create(name, self.image, placed_on=self.nodes[1].name,
                                     network=[{"network_uuid": network["uuid"]}])["uuid"]
        for name in ("kept", "doomed"):
            team.wait(made[name], "created")
        return made

    def grant_access(self):
        for name in ("friend", "former"):
            self.admin.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "only", "key": name})
            self.admin.call("POST", "/auth/namespaces/team/trust", {"external_namespace": name})
        for space, name, rights in (("team", "lent", {}), ("team", "leaked", {}), ("team", "look", {"read_only": True}),
                                    ("friend", "look", {"read_only": True})):
            self.admin.call("POST", f"/auth/namespaces/{space}/keys", {"key_name": name, "key": name, **rights})

    def revoke_access(self):
        for path in ("team/keys/lent", "team/keys/look", "friend/keys/only", "former"):
            self.admin.call("DELETE", f"/auth/namespaces/{path}")
        self.admin.call("PUT", "/auth/namespaces/team/keys/leaked", {"key": "another one"})

    def assert_access_stays_revoked(self):
        for space, key, status in (("team", "lent", 401), ("team", "leaked", 401), ("team", "look", 401),
                                   ("former", "former", 401), ("friend", "friend", 401), ("friend", "look", 200)):
            answer = self.others[0].bare("POST", "/auth", {"namespace": space, "key": key})
            self.assertEqual(status, answer.status, (space, key))
        self.assertEqual(["system", "friend"], self.admin.call("GET", "/auth/namespaces/team")["trust"]["full"])

    def test_a_lost_database_is_restored_and_the_nodes_go_on_where_it_was(self):
        first, second = self.nodes
        self.grant_access()
        made = self.make_things()
        qemu = second.qemu(made["kept"])
        self.assertTrue(qemu)
        with Load(self.nodes) as load:
            load.wait_acknowledged(0, 30, first.tail)
            before = set(load.made), set(load.deleted)
            began = len(load.times)
            self.backup()
            wait_for(lambda: len(load.times) > began, 30, "the load went on", first.tail)
        self.assertEqual([], load.wrong)
        self.revoke_access()
        self.here.delete(made["doomed"])
        late = self.here.create("late", self.image, placed_on=second.name)["uuid"]
        self.here.wait(late, "created")

        self.lose_the_database(made, qemu)
        self.restore()

        for node in self.nodes:
            node.start()
        self.wait_well()
        self.assertEqual(self.cluster_id, self.bed.sql(
            self.database, "SELECT value FROM cluster WHERE name = 'id'")[0][0])
        view = self.here.wait(made["kept"], "created")
        self.assertEqual("on", view["power_state"])
        self.assertEqual(qemu, second.qemu(made["kept"]))
        self.assertIn(made["network"], {one["network_uuid"] for one in view["interfaces"]})
        answer = self.others[0].request("GET", f"/blobs/{made['blob']}/data")
        self.assertEqual(BYTES, answer.data)
        self.assert_written(*before)
        self.assert_whole()
        self.assert_as_documented(made["doomed"], late)
        self.assert_access_stays_revoked()
        after = self.here.create("after", self.image, placed_on=first.name,
                                 network=[{"network_uuid": made["network"]}])["uuid"]
        self.here.wait(after, "created")
        for uuid in (after, made["kept"], made["doomed"]):
            self.here.delete(uuid)
        self.delete_all()

    def lose_the_database(self, made, qemu):
        """Replaces the database by an empty one, which is wrong. Nodes that run must notice it, and
        nodes that are started must refuse it."""
        first, second = self.nodes
        self.make_database_anew()
        refused = first.tool(*RESTORE, self.file)
        self.assertEqual(1, refused.returncode, refused)
        self.assertIn("the database is in use from", refused.stderr)
        self.assertIn("stop sf-node on all nodes", refused.stderr)
        self.assertEqual([], self.tables(self.database))
        mark = len(second.log.read_text())  # The node logs it once, maybe before the command has ended.
        self.assertEqual(0, first.tool("migrate").returncode)
        wait_for(lambda: "nothing is reconciled for now error=the database does not belong to cluster"
                 in second.log.read_text()[mark:], 30, "it sees that this is not its database",
                 second.tail)
        for node in self.nodes:
            node.stop()
        first.start(wait=False)
        self.assertEqual(1, first.ended())
        self.assertIn("if its database was lost, restore a backup", first.tail())
        self.assertEqual(qemu, second.qemu(made["kept"]))
        self.assertTrue(second.folder(made["kept"]).is_dir())

    def restore(self):
        first = self.nodes[0]
        before = self.sums(self.database)
        refused = first.tool(*RESTORE, self.file)
        self.assertEqual(1, refused.returncode, refused)
        self.assertIn("not empty", refused.stderr)
        self.assertIn("--replace", refused.stderr)
        self.assertEqual(before, self.sums(self.database))
        done = first.tool("restore", "--replace", self.file)
        self.assertEqual(0, done.returncode, done)
        self.assertRegex(done.stdout, rf"Restored cluster {self.cluster_id} as of .*Start its nodes")
        remedy = "Once the nodes are up, run: sudo sf --local namespace add-key"
        self.assertEqual(["Left out key look of namespace team, which was deleted after the backup.",
                          "Left out key only of namespace former, which was deleted after the backup.",
                          "Left out key only of namespace friend, which was deleted after the backup.",
                          "Left out key leaked of namespace team, which was replaced after the backup.",
                          "Left out key lent of namespace team, which was deleted after the backup.",
                          "Left out the trust of namespace team in former, which was removed after the backup.",
                          f"Namespace former has no key left. {remedy} former KEYNAME -",
                          "Namespace friend has no key left, except read-only or expired ones. "
                          f"{remedy} friend KEYNAME -"], done.stdout.splitlines()[1:-1])

    def assert_written(self, made, deleted):
        """Everything that was acknowledged before the backup began is in it."""
        for path in made:
            self.assertNotEqual("deleted", self.client.call("GET", path)["state"], path)
        for path in deleted:
            answer = self.client.request("GET", path)
            if answer.status != 404:
                self.assertIn(answer.json["state"], ("delete-wait", "deleted"), path)

    def assert_whole(self):
        """The backup shows one moment: rows that are written together are both there."""
        for sql in ("SELECT i.uuid FROM instances i LEFT JOIN instance_disks d ON d.instance_uuid = i.uuid"
                    " WHERE d.device IS NULL AND i.state <> 'deleted'",
                    "SELECT a.address FROM addresses a LEFT JOIN interfaces f ON f.uuid = a.owner_uuid"
                    " LEFT JOIN networks n ON n.uuid = a.owner_uuid"
                    " WHERE f.uuid IS NULL AND n.uuid IS NULL"):
            self.assertEqual([], self.bed.sql(self.database, sql))

    def assert_as_documented(self, doomed, late):
        """An instance that was deleted after the backup is in error, with an explanation. One that
        was created after the backup is removed."""
        second = self.nodes[1]
        view = wait_for(lambda: (view := self.here.show(doomed))["state"] == "error" and view, 30,
                        "what has no disks is in error", second.tail)
        self.assertIn("could not be restarted", view["error_message"])
        self.assertFalse(second.folder(doomed).exists())
        self.assertEqual([], [name for name in second.domains() if name.endswith(doomed)])
        self.assertEqual(404, self.here.request("GET", f"/instances/{late}").status)
        wait_for(lambda: not second.leftovers(late), 30, "what no row knows is removed", second.tail)

    # ---- refused backups -------------------------------------------------------------------------

    def test_a_file_that_is_not_right_changes_nothing(self):
        text = self.backup()
        self.assertEqual(0, (self.path(self.file).stat().st_mode & 0o077))
        head = json.loads(text.splitlines()[0])
        self.assertEqual(("shakenfist backup", self.cluster_id), (head["format"], head["cluster"]))

        def newer(lines):
            lines[0]["schema"] += 1

        wrong = {"unexpected end of file": "".join(text.splitlines(True)[:-1]),
                 "truncated or too long": text[:len(text) // 2],
                 "checksum mismatch": text.replace("system", "sistem", 1),
                 "not a Shaken Fist backup": "-- MariaDB dump 10.19\n",
                 f"the backup has schema version {head['schema'] + 1}": rewritten(text, newer),
                 "cannot read": None}
        other = self.elsewhere()
        for filled in (False, True):
            before = self.sums(other.database)
            for words, broken in wrong.items():
                name = "/srv/nowhere" if broken is None else self.write("/srv/wrong.backup", broken)
                with self.subTest(words, filled=filled):
                    done = other.tool("restore", "--replace", name)
                    self.assertEqual(1, done.returncode, done)
                    self.assertIn(words, done.stderr)
                    self.assertEqual(before, self.sums(other.database))
            other.bootstrap()
        # A restore that fails in the middle leaves nothing behind.
        def strange(lines):
            table = next(line for line in lines[1:] if isinstance(line, dict)
                         and line["table"] == "nodes")
            table["columns"][0] = "nobody"

        done = other.tool("restore", "--replace", self.write(
            "/srv/strange.backup", rewritten(text, strange)))
        self.assertEqual(1, done.returncode, done)
        self.assertEqual([], self.tables(other.database))

    def test_it_is_refused_while_a_node_was_heard_of_a_moment_ago(self):
        self.backup()
        other = self.elsewhere()
        self.assertEqual(0, other.tool(*RESTORE, self.file).returncode)
        self.bed.sql(other.database, "UPDATE nodes SET state = 'created', heartbeat ="
                     " UNIX_TIMESTAMP(NOW(6)); SELECT 1")
        before = self.sums(other.database)
        done = other.tool("restore", "--replace", self.file)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(f"{self.nodes[0].name},{self.nodes[1].name}. Stop sf-node there", done.stderr)
        self.assertEqual(before, self.sums(other.database))

    def test_of_an_empty_database_there_is_no_backup(self):
        other = self.elsewhere()
        done = other.tool("backup", "/srv/none.backup")
        self.assertEqual(1, done.returncode, done)
        self.assertIn("the database contains no cluster", done.stderr)
        self.assertEqual([], list(self.path("/srv").glob("none.backup*")))
        self.assertEqual([], self.tables(other.database))

    # ---- secrets ---------------------------------------------------------------------------------

    def run_tool(self, node, *words, **options):
        return subprocess.run(node.command(*words), env=node.environment(), timeout=120, **options)

    def test_by_way_of_pipes_it_arrives_elsewhere_and_no_secret_is_seen_on_the_way(self):
        first, other = self.nodes[0], self.elsewhere()
        secrets = [row[0].encode() for row in self.bed.sql(
            self.database, "SELECT value FROM cluster WHERE name IN ('token_secret', 'gossip_keys')"
            " UNION SELECT hash FROM namespace_keys")]
        self.assertGreater(len(secrets), 3)
        # more than fits in a pipe
        self.admin.call("POST", "/auth/namespaces/team/metadata", {"key": "x", "value": "y" * 300_000})
        with subprocess.Popen(first.command("backup", "-"), env=first.environment(),
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as backup:
            begun = backup.stdout.read(1)  # the program now waits until the rest is read
            seen = b"".join(self.command_lines(first.host))
            text = begun + backup.stdout.read()
            self.assertEqual(0, backup.wait(), backup.stderr.read())
        self.assertIn(b"backup\0-", seen)
        for secret in (b"sfpass", *secrets):
            self.assertNotIn(secret, seen)
        for secret in secrets:
            self.assertIn(secret, text)
        done = self.run_tool(other, "restore", "-", input=text, capture_output=True)
        self.assertEqual(0, done.returncode, done)
        for name in ("cluster", "namespaces", "namespace_keys", "networks", "instances", "blobs"):
            rows = f"SELECT * FROM {name} ORDER BY 1, 2"
            self.assertEqual(self.bed.sql(self.database, rows), self.bed.sql(other.database, rows))

    def test_an_image_that_was_unshared_since_stays_private(self):
        first, other = self.nodes[0], self.elsewhere()
        shared = {}
        for name in ("public", "withdrawn"):
            upload = self.admin.call("POST", "/upload")["uuid"]
            self.admin.request("POST", f"/upload/{upload}", name.encode(), {"Content-Type": "application/octet-stream"})
            shared[name] = self.admin.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload, "shared": True})["uuid"]
            self.addCleanup(self.admin.call, "DELETE", f"/artifacts/{shared[name]}")
        name = self.write("/srv/shared.backup", rewritten(self.backup(), forget_heartbeats))
        self.admin.call("POST", f"/artifacts/{shared['withdrawn']}/unshare")
        first.stop()
        self.addCleanup(self.wait_well)
        self.addCleanup(first.start)
        done = first.tool("restore", name, options={"SQL_URL": other.options["SQL_URL"]})
        self.assertRegex(done.stdout, "the sharing of .*withdrawn, which ended after the backup", done.stderr)
        self.assertEqual([[shared["public"]]], self.bed.sql(other.database, "SELECT uuid FROM artifacts WHERE shared"))

    @slow
    def test_only_a_newer_cache_of_the_same_cluster_leaves_keys_out(self):
        first, other = self.nodes[0], self.elsewhere()
        self.admin.call("POST", "/auth/namespaces/team/keys", {"key_name": "brief", "key": "brief"})
        text = self.backup()
        self.admin.call("DELETE", "/auth/namespaces/team/keys/brief")
        first.stop()
        self.addCleanup(self.wait_well)
        self.addCleanup(first.start)
        cache = first.storage / "picture.json"
        saved = cache.read_bytes()
        self.addCleanup(cache.write_bytes, saved)

        def keeps_key(**head):
            name = self.write("/srv/changed.backup", rewritten(text, lambda lines: lines[0].update(head)))
            done = first.tool("restore", "--replace", name, options={"SQL_URL": other.options["SQL_URL"]})
            self.assertEqual(0, done.returncode, done)
            is_kept = bool(self.bed.sql(other.database, "SELECT 1 FROM namespace_keys WHERE name = 'brief'"))
            self.assertEqual(is_kept, "is valid again" in done.stderr, done)
            return is_kept

        text = rewritten(text, forget_heartbeats)
        self.assertFalse(keeps_key())
        self.assertTrue(keeps_key(taken_at="2999-01-01T00:00:00Z"))
        self.assertTrue(keeps_key(cluster="00000000-0000-4000-8000-000000000000"))
        cache.write_bytes(saved[:100])
        self.assertTrue(keeps_key())

    def command_lines(self, host):
        for entry in (self.bed.proc(host) / "root/proc").glob("[0-9]*"):
            try:
                yield (entry / "cmdline").read_bytes()
            except OSError:
                continue

    def test_it_goes_to_nobody_who_may_not_have_it(self):
        first = self.nodes[0]
        old = os.umask(0)
        self.addCleanup(os.umask, old)
        self.backup()
        self.assertEqual(0o600, self.path(self.file).stat().st_mode & 0o777)
        shown = self.path("/srv/shown.backup")
        self.addCleanup(shown.unlink)
        with open(shown, "wb") as out:
            done = self.run_tool(first, "backup", "-", stdout=out, stderr=subprocess.PIPE)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(b"umask 077", done.stderr)
        self.assertEqual(0, shown.stat().st_size)
        shown.chmod(0o600)
        with open(shown, "wb") as out:
            self.assertEqual(0, self.run_tool(first, "backup", "-", stdout=out).returncode)
        self.assertGreater(shown.stat().st_size, 1000)
        ours, theirs = pty.openpty()
        done = self.run_tool(first, "backup", "-", stdout=theirs, stderr=subprocess.PIPE)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(b"not to a terminal", done.stderr)
        for end in (ours, theirs):
            os.close(end)
