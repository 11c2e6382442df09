# SPDX-License-Identifier: Apache-2.0
"""MariaDB stops during work, or is slow, or full, and comes back. The daemon does not
crash, and nothing is lost."""

import concurrent.futures
import contextlib
import subprocess
import threading
import time

from support import disk_images
from support.case import NodeTest
from support.cluster import LONG, alone, core, gate, slow, wait_for
from support.image_server import Slow
from support.times import check_time, timed, within
from support.waiting import Pending

pytestmark = gate
OUTAGE = 60 if LONG else 20  # seconds
PATIENCE = 5  # maximum time that a write waits for the database
FLOATING_NETWORK = "f10a7176-0000-4000-8000-000000000000"


class DatabaseTest(NodeTest):
    def setUp(self):
        # "start" has no effect on a server that runs.
        self.addCleanup(self.bed.hosts, "db", "start")

    def assert_refused_in_time(self, method, path, body=None):
        with within(PATIENCE + 3, f"{method} {path}"):
            answer = self.client.request(method, path, body)
        self.assertEqual(503, answer.status, answer)
        self.assertTrue(answer.error)
        self.assertNotIn("sfpass", answer.error)
        self.assertGreater(int(answer.headers["Retry-After"]), 0)


@core
class Outage(DatabaseTest):
    def begin_work(self):
        """Instances in each stage: fetching an image, being built, built, being deleted."""
        names = ("fetched", "building-0", "building-1", "doomed-0", "doomed-1", "still")
        slow = self.offer("slow", Slow(disk_images.raw(self.id().encode()), 4))
        uuids = {name: self.client.create(name, slow if name == "fetched" else self.empty)["uuid"]
                 for name in names if not name.startswith("building")}
        for name in ("doomed-0", "doomed-1", "still"):
            self.client.wait(uuids[name], "created")
        for name in ("building-0", "building-1"):
            uuids[name] = self.client.create(name, self.empty)["uuid"]
        for name in ("doomed-0", "doomed-1"):
            self.client.call("DELETE", f"/instances/{uuids[name]}")
        return uuids

    def assert_all_ends_well(self, uuids):
        for name, uuid in uuids.items():
            with self.subTest(name):
                self.client.wait(uuid, "deleted" if name.startswith("doomed") else "created", 60)
        self.assertIn(self.node.domain(uuids["still"]), self.node.domains("--state-running"))
        self.assertEqual([], [left for name, uuid in uuids.items() if name.startswith("doomed")
                              for left in self.node.leftovers(uuid)])
        self.client.wait(self.client.create("afterwards", self.empty)["uuid"], "created")

    @slow
    @timed
    def test_stopped_in_the_middle_writes_are_503_with_a_reason_and_all_goes_on_afterwards(self):
        uuids = self.begin_work()
        qemu, pid = self.node.qemu(uuids["still"]), self.node.pid
        self.bed.hosts("db", "stop")
        ends = time.monotonic() + OUTAGE
        self.assert_refused_in_time("POST", "/instances", {
            "name": "never", "cpus": 1, "memory": 64, "disk": [{"size": 1}]})
        self.assert_refused_in_time("DELETE", f"/instances/{uuids['still']}")
        self.assert_refused_in_time("POST", "/artifacts", {"url": self.empty})
        self.assertEqual(200, self.client.bare("GET", "/").status)
        self.node.wait_problem("the database is unavailable")
        self.assertEqual([200, 503, 503], [self.client.bare("GET", path).status for path in ("/livez", "/readyz", "/healthz")])
        wait_for(lambda: time.monotonic() > ends, OUTAGE + 1, "the outage is over")
        self.assertEqual(pid, self.node.pid)
        self.bed.hosts("db", "start")
        self.assert_all_ends_well(uuids)
        self.assertEqual(qemu, self.node.qemu(uuids["still"]))
        self.assertEqual(404, self.client.request("GET", "/instances/never").status)

    def test_killed_in_the_middle_and_back_soon_nothing_is_noticed_but_a_wait(self):
        uuids = self.begin_work()
        self.bed.hosts("db", "kill")
        self.bed.hosts("db", "start")
        late = self.client.create("late", self.empty)["uuid"]
        self.assert_all_ends_well({**uuids, "late": late})

    def test_connections_that_the_server_cuts_are_replaced_unseen(self):
        self.bed.sql(self.node.database, "KILL USER sf")  # with KILL ID, one may be gone already
        made = self.client.create("reconnected", self.empty)["uuid"]
        self.client.wait(made, "created")


class Replication(NodeTest):
    def test_an_address_that_another_replica_takes_first_is_chosen_again(self):
        wanted = {"name": "front", "netblock": "10.0.0.0/24"}
        first = self.client.call("POST", "/networks", wanted)
        self.client.call("DELETE", f"/networks/{first['uuid']}")
        address = first["floating_gateway"]  # It is now the first free one.
        self.addCleanup(self.bed.sql, self.node.database, "DELETE FROM addresses WHERE owner_uuid = 'replica'")
        # Like a replicated row, this one arrives without the lock of its network.
        with subprocess.Popen(self.bed.inside("infra", "mariadb", "--unbuffered", self.node.database), text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as replica:
            print(f"BEGIN; INSERT INTO addresses VALUES ('{FLOATING_NETWORK}', INET_ATON('{address}'), 'replica');"
                  " SELECT 'inserted';", file=replica.stdin, flush=True)
            self.assertIn("inserted", replica.stdout.readline())
            with Pending(self.client, "POST", "/networks", wanted) as request:
                wait_for(lambda: self.bed.sql(self.node.database, "SELECT id FROM information_schema.processlist"
                                                                  " WHERE info LIKE 'INSERT INTO addresses (%'"),
                         5, "the node has chosen the same address")
                replica.communicate("COMMIT;")
                answer = request.response()
        self.assertEqual(200, answer.status, answer)
        self.assertNotIn(answer.json["floating_gateway"], ("", address))


class Trouble(DatabaseTest):
    """The database runs, but does not work properly. Reads are answered from the node's cache."""

    READ = 2.5  # maximum seconds for a read, which must not wait as a write does

    def network(self, name, **fields):
        return "POST", "/networks", {"name": name, "netblock": "10.17.0.0/24", "provide_dhcp": False,
                                     "provide_nat": False, **fields}

    def assert_reads_go_on(self, seconds):
        """Checks for this long that each read is answered in time."""
        ends = time.monotonic() + seconds
        while (began := time.monotonic()) < ends:
            for path in ("/networks", "/instances"):
                self.assertEqual(200, self.client.request("GET", path).status, path)
            check_time(time.monotonic() - began, 2 * self.READ, "two reads")
            time.sleep(0.2)

    def names(self):
        return {one["name"] for one in self.client.call("GET", "/networks")}

    def test_cut_off_without_a_word_it_is_missed_by_timeouts(self):
        self.client.log_in()
        self.addCleanup(self.bed.hosts, "heal", "h1")
        self.bed.hosts("cut", "h1", "infra", "--port", "3306")
        self.node.wait_problem("the database is unavailable")
        self.assert_refused_in_time(*self.network("cut"))
        self.assert_reads_go_on(2)
        self.assert_refused_in_time(*self.network("cut"))
        self.bed.hosts("heal", "h1")
        self.client.call(*self.network("healed"))
        wait_for(lambda: self.names() >= {"healed"}, 10, "the picture is as it should be")
        self.assertNotIn("cut", self.names())

    @slow
    @timed
    def test_cut_off_calls_are_answered_in_time(self):
        self.test_cut_off_without_a_word_it_is_missed_by_timeouts()

    @alone
    def test_slow_a_write_is_late_and_right(self):
        self.client.log_in()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            with self.locked("networks"):
                late = pool.submit(self.client.request, *self.network("late"))
                time.sleep(2)
            self.assertEqual(200, late.result().status, late.result())
        wait_for(lambda: "late" in self.names(), 10, "the picture is as it should be")

    def test_slow_a_write_is_refused_and_never_made_and_reads_go_on(self):
        self.client.log_in()
        with concurrent.futures.ThreadPoolExecutor(1) as pool, self.locked("networks"), within(PATIENCE + 4):
            refused = pool.submit(self.client.request, *self.network("too-late"))
            self.assert_reads_go_on(1)
            self.assertEqual(503, refused.result().status, refused.result())
        later = self.client.call(*self.network("later"))["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/networks/{later}")
        self.assertNotIn("too-late", self.names())

    @timed
    def test_slow_calls_are_answered_in_time(self):
        self.test_slow_a_write_is_refused_and_never_made_and_reads_go_on()

    @contextlib.contextmanager
    def locked(self, table):
        """Other clients can neither read nor write it while the context is entered."""
        sleep = "SELECT SLEEP(900)"

        def hold():
            with contextlib.suppress(RuntimeError):  # The client fails when its connection is killed.
                self.bed.sql(self.node.database, f"LOCK TABLES {table} WRITE; {sleep}")

        holder = threading.Thread(target=hold, daemon=True)
        holder.start()
        (connection,), = wait_for(lambda: self.bed.sql(
            "information_schema", f"SELECT id FROM processlist WHERE info = '{sleep}'"), 10, "it is locked")
        try:
            yield
        finally:
            self.bed.sql(self.node.database, f"KILL {connection}")
            holder.join()

    def test_full_a_write_is_refused_with_the_reason_and_all_is_well_once_there_is_room(self):
        pid = self.node.pid
        self.addCleanup(self.bed.hosts, "db", "release")
        self.bed.hosts("db", "confine")
        kept = self.client.call(*self.network("kept"))["uuid"]
        self.bed.hosts("db", "fill")
        acknowledged, refused, undeleted = set(), None, None
        for number in range(60):
            # Large, so that only few fit in the space that the database has reserved.
            answer = self.client.request("POST", "/instances", {
                "name": f"full-{number}", "cpus": 1, "memory": 64, "disk": [{"size": 1}],
                "network": [], "user_data": "eHh4" * 175_000})
            if answer.status != 200:
                refused = answer
                break
            acknowledged.add(uuid := answer.json["uuid"])
            # A deletion writes, too, so it may be the first to find the disk full.
            answer = self.client.request("DELETE", f"/instances/{uuid}")
            if answer.status != 200:
                refused, undeleted = answer, uuid
                break
        self.assertEqual(503, refused and refused.status, refused)
        # MariaDB decides what it does then: it reports an error, hangs, or ends.
        self.assertRegex(refused.error, "the database (cannot write|is unavailable)")
        self.assertGreater(int(refused.headers["Retry-After"]), 0)
        self.assert_reads_go_on(1)
        self.bed.hosts("db", "drain")
        self.bed.hosts("db", "start")  # in case the server has ended
        made = self.client.create("room", self.empty)["uuid"]
        self.client.wait(made, "created")
        self.assertEqual(kept, self.client.call("GET", f"/networks/{kept}")["uuid"])
        if undeleted:
            self.client.call("DELETE", f"/instances/{undeleted}")
        for uuid in acknowledged:
            self.client.wait(uuid, "deleted")
        self.assertEqual([[str(len(acknowledged))]], self.bed.sql(
            self.node.database, "SELECT COUNT(*) FROM instances WHERE name LIKE 'full-%'"))
        self.assertEqual(pid, self.node.pid)


class Start(NodeTest):
    on_victim = True

    def test_a_daemon_started_before_its_database_waits_for_it(self):
        self.node.stop()
        self.bed.hosts("db", "stop")
        self.addCleanup(self.bed.hosts, "db", "start")
        self.node.start(wait=False)
        wait_for(lambda: "waiting for the database" in self.node.tail(), 20,
                 "it says that it waits", self.node.tail)
        self.assertTrue(self.node.running())
        self.bed.hosts("db", "start")
        wait_for(self.node.answers, 20, "it answers", self.node.tail)
