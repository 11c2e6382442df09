# SPDX-License-Identifier: Apache-2.0
"""Copies of stored blobs: the wanted number exists, whatever happens to nodes."""

import os
import random
import re
import time

from support import disk_images
from support.case import guest
from support.cluster import BOOT, ci, cluster, core, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
SOON = 15  # seconds, for a busy machine; an idle cluster takes two or three


class Copies(ThreeNodes):
    """The first node gets the uploads. Tests kill other nodes, and start them again."""

    prefix, port = "copies", 14700
    options = {"NODE_LOST_GRACE": "30"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls("setUp").wait_well()

    def tearDown(self):
        for node in self.nodes:
            if not node.running():
                node.start()
        self.wait_well()

    def restart(self, node, **options):
        node.stop()
        node.start(options=options)
        self.wait_well()

    def fill(self, node):
        """Makes the node's disk seem full until the end of the test."""
        self.restart(node, DISK_RESERVE=str(1 << 20))
        self.addCleanup(self.restart, node)

    def upload(self, data, name, client=None):
        """Uploads the data, and returns the blob."""
        client = client or self.here
        upload = client.call("POST", "/upload")["uuid"]
        for at in range(0, len(data), 1 << 20):
            client.request("POST", f"/upload/{upload}", data[at:at + (1 << 20)],
                           {"Content-Type": "application/octet-stream"})
        made = client.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})
        return made["blob_uuid"]

    def locations(self, blob, client=None):
        return set((client or self.here).call("GET", f"/blobs/{blob}")["locations"])

    def wait_copies(self, blob, count, seconds=SOON):
        """Waits until this many nodes have the blob. Returns the nodes."""
        with within(seconds):
            found = wait_for(lambda: len(nodes := self.locations(blob)) == count and nodes, seconds,
                             f"{count} nodes have the blob {blob}",
                             lambda: "\n".join([str(self.locations(blob)), *[n.tail() for n in self.nodes]]))
        return {self.node_named(name) for name in found}

    def file(self, node, blob):
        return node.storage / "blobs" / self.here.call("GET", f"/blobs/{blob}")["sha256"]

    def gauge(self, node, name):
        text = node.client().bare("GET", "/metrics").text
        return int(float(re.search(rf"^\w*{name} (\S+)$", text, re.MULTILINE)[1]))

    def age(self, blob, seconds=3600):
        """Makes all nodes' files of the blob older."""
        for node in self.nodes:
            file = self.file(node, blob)
            if file.exists():
                then = time.time() - seconds
                os.utime(file, (then, then))

    # ---- the wanted number of copies -------------------------------------------------------------

    @timed
    def test_an_upload_is_copied_without_waiting_for_a_periodic_pass(self):
        self.wait_copies(self.upload(b"soon", "soon"), 2)

    @core
    def test_an_upload_is_on_a_second_node_byte_for_byte(self):
        data = random.Random(1).randbytes((5 << 20) + 3)
        blob = self.upload(data, "second")
        holders = self.wait_copies(blob, 2)
        for node in holders:
            self.assertEqual(data, self.file(node, blob).read_bytes())
        other, = holders - {self.nodes[0]}
        self.nodes[0].stop()
        answer = other.client("team", "secret").request("GET", f"/blobs/{blob}/data")
        self.assertEqual((200, data), (answer.status, answer.data))
        # The third node copies no old blobs, because the first one has only
        # stopped. It copies new blobs.
        third, = set(self.nodes) - holders
        client = other.client("team", "secret")
        new = self.upload(b"new", "new", client)
        wait_for(lambda: third.name in self.locations(new, client), SOON, "it has the new one",
                 third.tail)
        self.assertEqual({node.name for node in holders}, self.locations(blob, client))

    @ci
    def test_what_a_lost_node_had_is_copied_again(self):
        data = random.Random(2).randbytes(1 << 20)
        blob = self.upload(data, "lost")
        first = self.nodes[0]
        holders = self.wait_copies(blob, 2)
        lost, = holders - {first}
        third, = set(self.nodes) - holders
        lost.kill()
        # The lost node counts as long as it may come back, but not after the
        # grace period or its deletion.
        wait_for(lambda: self.states(first).get(lost.name) == "dead", 20, "it is dead", first.tail)
        self.assertEqual({first.name, lost.name}, self.locations(blob))
        self.bed.sql(self.database, "UPDATE nodes SET heartbeat = heartbeat - 60 WHERE name = "
                     f"'{lost.name}'; SELECT 1")
        wait_for(lambda: third.name in self.locations(blob), 45, "the third has it", third.tail)
        self.assertEqual(data, self.file(third, blob).read_bytes())
        # The node comes back with its file. That is one copy too many, which
        # is kept while there is room.
        lost.start()
        self.wait_well()
        self.assertEqual(3, len(self.wait_copies(blob, 3)))

    @ci
    def test_after_a_node_is_deleted_its_copies_are_made_again(self):
        blob = self.upload(random.Random(3).randbytes(1 << 20), "deleted")
        first = self.nodes[0]
        holders = self.wait_copies(blob, 2)
        gone, = holders - {first}
        third, = set(self.nodes) - holders
        gone.stop()
        wait_for(lambda: self.states(first).get(gone.name) in ("left", "dead"), 20, "it has left", first.tail)
        self.admin.call("DELETE", f"/nodes/{gone.name}")
        gone.lift_refusal()
        self.assertNotIn(gone.name, self.locations(blob))
        wait_for(lambda: self.locations(blob) == {first.name, third.name}, 45, "the third has it",
                 third.tail)

    @slow
    def test_one_that_is_full_is_passed_over(self):
        self.fill(self.nodes[2])
        for i in range(4):
            blob = self.upload(random.Random(40 + i).randbytes(1000), f"full-{i}")
            self.assertEqual(set(self.nodes[:2]), self.wait_copies(blob, 2))
        self.fill(self.nodes[1])
        blob = self.upload(random.Random(50).randbytes(1000), "nowhere")
        first = self.nodes[0]
        wait_for(lambda: self.gauge(first, "blobs_with_too_few_copies") == 1, 45,
                 "one has too few copies", first.tail)
        self.assertEqual({first.name}, self.locations(blob))
        said = wait_for(lambda: [line for line in first.log.read_text().splitlines()
                                 if "no node has room" in line], SOON, "it is said", first.tail)
        self.assertEqual(1, len(said), said)
        first.wait_problem("with too few replicas: 1", 150)
        self.restart(self.nodes[1])
        self.wait_copies(blob, 2, 45)

    @ci
    def test_a_copy_under_way_is_shown_and_a_crash_leaves_no_trace_of_it(self):
        first = self.nodes[0]
        self.bed.run("h1", "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "8mbit",
                     "burst", "32kb", "latency", "400ms")
        try:
            blob = self.upload(random.Random(6).randbytes(6 << 20), "slow")
            shown = wait_for(lambda: [(name, lock) for name, lock in self.admin.call(
                "GET", "/admin/locks").items() if name.startswith(f"blob/{blob}/")], SOON,
                "a copy is under way", first.tail)
            self.assertEqual(1, len(shown))
            name, lock = shown[0]
            self.assertEqual(("copy", f"blob/{blob}/{lock['node']}"), (lock["operation"], name))
            taker = self.node_named(lock["node"])
            self.assertEqual(1, self.gauge(taker, "blob_copies_under_way"))
            taker.kill()
        finally:
            self.bed.run("h1", "tc", "qdisc", "del", "dev", "eth0", "root")
        # No node waits for a dead one.
        self.wait_copies(blob, 2, 60)
        taker.start()
        wait_for(lambda: not [name for name in self.admin.call("GET", "/admin/locks")
                              if name.startswith("blob/")], SOON, "nothing is under way", taker.tail)
        self.assertEqual([], list((taker.storage / "blobs/incoming").iterdir()))

    # ---- instances -------------------------------------------------------------------------------

    @slow
    def test_an_instance_boots_on_a_node_that_has_to_fetch_its_blob(self):
        blob = self.upload(guest("tiny"), "tiny")
        third, = set(self.nodes) - self.wait_copies(blob, 2)
        uuid = self.here.create("far", "sf://upload/team/tiny", placed_on=third.name,
                                memory=128)["uuid"]
        self.here.wait(uuid, "created")
        self.here.wait_console(uuid, "TINY BOOTED", BOOT)
        self.assertIn(third, self.wait_copies(blob, 3))
        # Nodes with the blob are preferred, as soon as they have announced it.
        def cached():
            plan = self.here.call("POST", "/instances", {
                "name": "where", "cpus": 1, "memory": 64, "disk": [{"base": f"sf://blob/{blob}"}],
                "dry_run": True})
            return [one["images_cached"] for one in plan["ranked"]]
        wait_for(lambda: cached() == [1, 1, 1], 30, "all are known to have it", cached)
        self.here.delete(uuid)

    def test_the_blob_of_an_image_is_copied_for_an_instance_as_well(self):
        url = cluster().images.offer("/copies/image", disk_images.raw(b"copies"))
        made = self.here.call("POST", "/artifacts", {"url": url})["uuid"]
        blob = self.here.wait(made, "created", kind="artifacts")["blob_uuid"]
        for node in self.nodes[1:]:
            uuid = self.here.create("image", f"sf://blob/{blob}", placed_on=node.name)["uuid"]
            self.here.wait(uuid, "created")
            self.here.delete(uuid)
        self.assertEqual({node.name for node in self.nodes}, self.locations(blob))

    def test_an_image_that_is_created_can_be_copied_at_once_on_a_slow_database(self):
        self.bed.sql(self.database, "CREATE TRIGGER slow BEFORE INSERT ON blob_locations FOR EACH ROW"
                     f" SET @slept = IF(NEW.node = '{self.nodes[0].name}', SLEEP(1.5), 0); SELECT 1")
        self.addCleanup(self.bed.sql, self.database, "DROP TRIGGER slow; SELECT 1")
        url = cluster().images.offer("/copies/at-once", disk_images.raw(b"at once"))
        made = self.here.call("POST", "/artifacts", {"url": url})["uuid"]
        blob = self.here.wait(made, "created", kind="artifacts")["blob_uuid"]
        uuid = self.here.create("at-once", f"sf://blob/{blob}", placed_on=self.nodes[1].name)["uuid"]
        self.here.wait(uuid, "created")
        self.here.delete(uuid)

    def test_of_a_blob_whose_nodes_are_away_it_is_said_where_it_is(self):
        blob = self.upload(random.Random(8).randbytes(1 << 20), "away")
        holders = self.wait_copies(blob, 2)
        third, = set(self.nodes) - holders
        client = third.client("team", "secret")
        for node in holders:
            node.kill()
        for node in holders:
            wait_for(lambda node=node: self.states(third).get(node.name) in ("unreachable", "dead"),
                     15, f"{node.name} is away", third.tail)
        where = ", ".join(sorted(node.name for node in holders)) + " (unavailable)"
        self.assertIn(where, client.refused(503, "GET", f"/blobs/{blob}/data"))
        third.wait_problem("whose nodes are all down")
        made = client.create("away", f"sf://blob/{blob}", placed_on=third.name)["uuid"]
        self.assertIn(where, client.wait(made, "error")["error_message"])
        client.call("DELETE", f"/instances/{made}")

    # ---- surplus copies --------------------------------------------------------------------------

    @slow
    def test_surplus_copies_go_when_the_disk_runs_low_and_never_the_last_two(self):
        blob = self.upload(random.Random(9).randbytes(1 << 20), "surplus")
        third, = set(self.nodes) - self.wait_copies(blob, 2)
        uuid = self.here.create("user", f"sf://blob/{blob}", placed_on=third.name)["uuid"]
        self.here.wait(uuid, ["created", "error"])
        self.here.delete(uuid)
        self.wait_copies(blob, 3)
        self.age(blob)
        # All nodes are low on space at once, and try to make room for each upload.
        for node in self.nodes:
            self.fill(node)
        for _ in range(3):
            for node in self.nodes:
                node.client("team", "secret").refused(507, "POST", "/upload")
        holders = self.wait_copies(blob, 2)
        self.assertEqual(holders, {node for node in self.nodes if self.file(node, blob).exists()})


class OneCopy(ThreeNodes):
    prefix, port = "onecopy", 14750
    options = {"BLOB_COPIES": "1"}
    hosts = ("h1", "h2")

    def test_one_is_kept_where_it_was_given_and_goes_where_it_is_needed(self):
        self.make_team()
        self.wait_well()
        helper = Copies("upload")
        helper.here = self.here
        blob = helper.upload(random.Random(10).randbytes(1 << 20), "one")
        # If a second copy were made, it would exist before this instance is built.
        uuid = self.here.create("user", f"sf://blob/{blob}", placed_on=self.nodes[0].name)["uuid"]
        self.here.wait(uuid, ["created", "error"])
        self.assertEqual([self.nodes[0].name],
                         self.here.call("GET", f"/blobs/{blob}")["locations"])
        self.here.delete(uuid)


class ShortSilence(ThreeNodes):
    prefix, port = "silence", 14780
    options = {"BLOB_COPIES": "1"}
    hosts = ("h1", "h2")

    def test_the_problem_ends_when_a_node_answers_before_it_counts_as_dead(self) -> None:
        self.wait_well()
        watcher, holder = self.nodes
        client = holder.client()
        client.call("POST", "/artifacts/upload/only", {"upload_uuid": client.begin_upload(b"only")})
        holder.freeze()
        try:
            wait_for(lambda: self.states(watcher)[holder.name] in ("unreachable", "dead"), 15, "it is silent")
            watcher.client().call("POST", f"/nodes/{watcher.name}/drain")  # This causes a plan at once.
            wait_for(lambda: watcher.figure("blobs_out_of_reach") == 1, 15, "the file is out of reach")
        finally:
            holder.thaw()
        wait_for(lambda: watcher.figure("blobs_out_of_reach") == 0, 35, "the file is in reach again")
