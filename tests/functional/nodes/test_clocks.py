# SPDX-License-Identifier: Apache-2.0
"""A wrong clock destroys nothing. The database and the nodes get their time from libfaketime."""

import json
import time
from collections.abc import Callable

from support.cluster import FAKETIME, HOSTS, Bed, HostsBed, Node, cluster, slow, wait_for
from support.three_nodes import ThreeNodes

DAY = 86400
MARK = b"\x5a" * 4096


def faked_clock(bed: Bed, host: str) -> dict[str, str]:
    """The environment of a program whose clock set_clock() can change while it runs."""
    if not (bed.disk(host) / "srv/clock").exists():
        set_clock(bed, host, 0)
    return {"LD_PRELOAD": FAKETIME, "FAKETIME_TIMESTAMP_FILE": "/srv/clock", "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1", "ASAN_OPTIONS": "verify_asan_link_order=0"}


def set_clock(bed: Bed, host: str, days: int) -> None:
    new = bed.disk(host) / "srv/clock.new"
    new.write_text(f"{days * DAY:+}\n")
    new.chmod(0o644)
    new.replace(new.with_suffix(""))


class FakedNode(Node):
    def start(self, **variables: str) -> None:
        super().start(SF_SPEEDUP="30", **faked_clock(self.bed, self.host), **variables)


class Clocks(ThreeNodes):
    """The first node has the clock of the database, as with `sf-node setup`."""

    kind = FakedNode
    options = {"EVENT_DAYS": "7"}

    @classmethod
    def make_bed(cls) -> Bed:
        """Other tests must not share this database server."""
        shared = cluster().bed.dir  # `hosts prune` takes its suffix for the pid of the run.
        bed = Bed(len(cls.hosts), directory=shared.with_suffix(f".{cls.prefix}{shared.suffix}"), quick=True)
        cls.addClassCleanup(bed.hosts, "down")
        bed.hosts("db", "stop")
        infra = HostsBed(bed.dir).host("infra")
        variables = [f"{name}={value}" for name, value in faked_clock(bed, "infra").items()]
        bed.checked(infra.entering(["env", *variables, str(HOSTS.parent / "daemons"), "db", "start"]),
                    infra.environment())
        return bed

    def setUp(self) -> None:
        super().setUp()
        self.first = self.nodes[0]

    def sql(self, statement: str) -> list[list[str]]:
        return self.bed.sql(self.database, statement)

    def jump(self, days: int, restart: bool = True) -> None:
        """Sets the clock of the first node and of the database to this many days from the true time."""
        if restart:
            self.first.stop()
        for host in ("infra", self.first.host):
            set_clock(self.bed, host, days)
        ahead = f"SELECT ROUND((UNIX_TIMESTAMP() - {int(time.time())}) / {DAY})"
        wait_for(lambda: int(self.sql(ahead)[0][0]) == days, 10, "the database has the new time")
        if restart:
            self.first.start()

    def create(self, name: str, node: Node, **fields: object) -> str:
        """Returns an instance that is off, with MARK on its disk."""
        client = node.client()
        uuid = client.create(name, placed_on=node.name, **fields)["uuid"]
        client.wait(uuid, "created")
        client.call("POST", f"/instances/{uuid}/poweroff")
        self.bed.run(node.host, "qemu-io", "-c", "write -P 0x5a 0 4k", f"/srv/{node.name}/instances/{uuid}/disk0.qcow2")
        return uuid

    def exists(self, uuid: str) -> bool:
        return self.sql(f"SELECT state FROM instances WHERE uuid = '{uuid}'") == [["created"]]

    def is_paused(self, node: Node) -> bool:
        return "ExpiryPaused" in str(node.client().call("GET", "/status").get("notices"))

    def skip_pause(self) -> None:
        """Leaves only a minute of it."""
        self.sql("UPDATE cluster SET value = 60 WHERE name = 'expiry_pause'")

    def assert_recoverable(self, name: str, node: FakedNode) -> None:
        client = node.client()
        kept, = wait_for(lambda: client.call("GET", "/kept-disks", {"instance": name}), 60, "it is kept", node.tail)
        self.assertAlmostEqual(DAY, kept["seconds_left"], delta=1500)
        wait_for(lambda: kept["uuid"] in node.kept(), 60, "its node has removed it", node.tail)
        self.assertIn(MARK, (node.storage / "kept" / kept["uuid"] / "disk0.qcow2").read_bytes())
        self.assertNotIn("FilesSetAside", str(node.client().call("GET", "/status")))


class TwoNodes(Clocks):
    prefix, port = "clocks", 19820
    hosts = ("h1", "h2")

    def test_the_clock_of_one_node_and_its_database_deletes_no_instance(self) -> None:
        self.wait_well()
        uuids = [self.create(f"on-{node.name}", node, delete_after=7 * DAY) for node in self.nodes]
        self.jump(+8)
        for node in self.nodes:
            node.await_passes()
        self.assertEqual([True, True], [self.exists(uuid) for uuid in uuids])
        self.assertTrue(all(map(self.is_paused, self.nodes)))

        # The first node sees no difference, so only the second one can prolong the pause.
        self.skip_pause()
        wait_for(lambda: self.sql("SELECT 1 FROM cluster WHERE name = 'expiry_pause' AND value > 3600"), 20,
                 "the pause is renewed")
        self.assertEqual([True, True], [self.exists(uuid) for uuid in uuids])


class OneNode(Clocks):
    prefix, port = "clock", 19830
    hosts = ("h1",)

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.reset)

    def reset(self) -> None:
        self.jump(0)
        self.sql("DELETE FROM cluster WHERE name = 'expiry_pause'")
        self.delete_all()

    def make_all_that_expires(self) -> dict[str, Callable[[], object]]:
        """Each of these is over within eight days. Its function tells whether it is still there."""
        node, client = self.first, self.first.client()
        deadline = self.create("deadline", node, delete_after=7 * DAY)
        old = self.create("rebuilt", node)
        client.wait(client.call("POST", f"/instances/{old}/rebuild")["uuid"], "created")
        wait_for(lambda: old in node.kept(), 30, "the disks are kept for an undo")
        client.call("POST", "/groups", {"name": "pool", "keep": 1, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "delete_after": 7 * DAY}})
        self.addCleanup(lambda: node.client().call("DELETE", "/groups/pool"))
        wait_for(lambda: client.call("GET", "/groups/pool")["complete"], 60, "the group is complete")
        member = client.show("pool-1")["uuid"]
        deleted = client.delete(self.create("deleted", node))["uuid"]
        client.delete(self.create("job", node, network=[{"network_uuid": "sf-jobs"}]))
        upload = client.begin_upload(b"the first half")
        (event,), = self.sql("SELECT MIN(id) FROM events")
        schedule = {"node": node.name, "directory": "/srv/saved", "keep_days": 7, "enabled_at": 1, "saved_at": 0}
        self.sql(f"REPLACE INTO cluster VALUES ('backup_schedule', '{json.dumps(schedule)}')")
        self.addCleanup(self.sql, "DELETE FROM cluster WHERE name = 'backup_schedule'")
        node.tool("backup", "--to", "/srv/saved")
        self.back_up()
        backup, = (self.bed.disk(node.host) / "srv/saved").glob("*-timer-*.backup")
        client.call("POST", "/auth/namespaces/system/keys",
                    {"key_name": "week", "key": "a week long", "expires_in": 7 * DAY})
        visitor = node.client("system", "a week long")
        client.log_in()
        return {"instance": lambda: self.exists(deadline),
                "member": lambda: self.exists(member),
                "undo": lambda: old in node.kept(),
                "row of a deleted instance": lambda: self.sql(f"SELECT 1 FROM instances WHERE uuid = '{deleted}'"),
                "network for jobs": lambda: self.sql("SELECT 1 FROM networks WHERE for_jobs AND state = 'created'"),
                "upload": lambda: (node.storage / "blobs/uploads" / upload).exists(),
                "event": lambda: self.sql(f"SELECT 1 FROM events WHERE id = {event}"),
                "backup": backup.exists,
                "key": lambda: visitor.bare("POST", "/auth", {"namespace": "system", "key": visitor.key}).status == 200,
                "token": lambda: client.request("GET", "/nodes").status == 200}

    def back_up(self) -> None:
        done = self.first.tool("backup", "--scheduled", **faked_clock(self.bed, self.first.host))
        self.assertEqual(0, done.returncode, done)

    @slow
    def test_what_a_jump_does_to_each_thing_that_expires(self) -> None:
        things = self.make_all_that_expires()

        def gone() -> set[str]:
            self.back_up()
            self.first.await_passes()
            return {name for name, is_there in things.items() if not is_there()}

        self.jump(+8)
        self.assertEqual({"key", "token"}, gone())
        self.assertRegex(self.first.status()[1], r"Notice: nothing is deleted for its age for 2\d more hours")
        self.jump(0)
        self.assertEqual(set(), gone())
        self.sql("DELETE FROM cluster WHERE name = 'expiry_pause'")
        self.jump(-8)
        self.assertEqual(set(), gone() - {"token"})  # A token from the future may be refused.
        self.assertFalse(self.is_paused(self.first))

        # After a day of uptime, the cluster believes the clock.
        self.jump(+8)
        self.skip_pause()
        wait_for(lambda: gone() == set(things), 120, "all has expired", lambda: f"{gone()}\n{self.first.tail()}")
        self.assert_recoverable("deadline", self.first)
        self.assertEqual(1, len(self.first.kept()))
        self.assertFalse(self.is_paused(self.first))

    @slow
    def test_a_clock_that_was_behind_is_repaired_while_the_node_runs(self) -> None:
        self.jump(-8)
        uuid = self.create("early", self.first, delete_after=7 * DAY)
        self.jump(0, restart=False)
        wait_for(lambda: not self.exists(uuid) or self.is_paused(self.first), 30, "the node notices the jump")
        self.first.await_passes()
        self.assertTrue(self.exists(uuid))

    @slow
    def test_the_disks_of_an_expired_instance_stay_for_a_day_but_not_those_of_a_job(self) -> None:
        client = self.first.client()
        for uuid in (self.create("box", self.first), self.create("job", self.first, lease=True)):
            client.call("POST", f"/instances/{uuid}/deleteafter", {"delete_after": 1})
            client.wait(uuid, "deleted")
        self.assert_recoverable("box", self.first)
        self.assertEqual(1, len(self.first.kept()))
        self.assertIn("its disks are kept on node", str(client.call("GET", "/events")))

        self.sql(f"UPDATE kept_disks SET kept_until = kept_until - {DAY}")
        wait_for(lambda: not self.first.kept(), 60, "their time is over", self.first.tail)
