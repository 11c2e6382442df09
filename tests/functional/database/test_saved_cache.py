# SPDX-License-Identifier: Apache-2.0
"""A single node that starts from its saved cache, because its database is down. It serves its ports, and what was
closed or stopped just before a power cut stays so."""

import fcntl
import json
import signal
from typing import IO

from support import stand_ins
from support.cluster import ci, cluster, gate, wait_for
from support.dual_stack import ANSWER, CALL
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
PORT = 21759
OFFICE, VISITOR = "h1", "h4"


def takes_lease(file: IO) -> bool:
    try:
        return fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK) == 0
    except BlockingIOError:
        return False


class SavedCache(ThreeNodes):
    prefix, port = "saved", 21750
    hosts = ("h3",)

    @classmethod
    def setUpClass(cls) -> None:
        cls.address = f"{cluster().bed.settings['BED_INFRA'].rpartition('.')[0]}.173"
        cls.options = {"PUBLISH_ADDRESS": cls.address}
        super().setUpClass()
        cls.node, = cls.nodes
        cls.addClassCleanup(lambda: cls.node.tool("clear-host").check_returncode())
        cls.client = cls.node.client()
        cls.cache = cls.node.storage / "picture.json"
        cls.network = cls.client.call("POST", "/networks", {"name": "front", "netblock": "10.0.0.0/24"})
        cls.web = cls.client.create("web", network=[{"network_uuid": "front"}])["uuid"]
        cls.box = cls.client.create("box")["uuid"]
        cls.nic, = cls.client.wait(cls.web, "created")["interfaces"]
        cls.client.wait(cls.box, "created")

    def setUp(self) -> None:
        super().setUp()
        self.client.call("POST", "/instances/box/poweron")
        self.open_to(OFFICE, VISITOR)

    def open_to(self, *hosts: str) -> None:
        self.client.call("POST", "/instances/web/ports",
                         {"port": PORT, "from": [self.bed.address(host) for host in hosts]})

    def serve(self) -> None:
        """The guest has a blank disk, so a namespace answers in its place."""
        self.enterContext(stand_ins.attached(self.node, "web", self.network, self.nic))
        self.enterContext(stand_ins.running(self.bed, self.node.host, "ip", "netns", "exec", "web",
                                            "python3", "-Sc", ANSWER, str(PORT)))

    def gets_in(self, host: str) -> bool:
        answer = self.bed.run(host, "python3", "-Sc", CALL, "tcp", str(PORT), "1", self.address)
        return answer.strip() == self.bed.address(host)

    def wait_open(self) -> None:
        wait_for(lambda: self.gets_in(OFFICE), 30, "the port is served", self.node.tail)

    def stop_database(self) -> None:
        self.addCleanup(wait_for, lambda: self.client.request("GET", "/auth/namespaces").status == 200, 30,
                        "the database is back")
        self.addCleanup(self.bed.hosts, "db", "start")
        self.bed.hosts("db", "stop")

    def saved(self) -> dict:
        """The sections of the saved cache, with its instances by UUID."""
        sections: dict = {}
        instances = {}
        for line in self.cache.read_text().split("\n")[1:-1] if self.cache.exists() else []:
            sections |= json.loads(line[line.index("{"):])
            instances |= {one["uuid"]: one for one in sections["instances"]}
        return sections | {"instances": instances}

    def is_saved_as_on(self, instance: str) -> bool:
        return self.saved()["instances"].get(instance, {}).get("power_wanted", False)

    def saved_port(self) -> str:
        return str([nic["published"] for nic in self.saved()["instances"].get(self.web, {}).get("interfaces", [])])

    def close_and_stop(self) -> None:
        visitor = self.bed.address(VISITOR)
        self.client.call("POST", "/auth/namespaces/system/keys", {"key_name": "leaked", "key": "secret"})
        wait_for(lambda: self.is_saved_as_on(self.box) and visitor in self.saved_port()
                 and "leaked" in str(self.saved()["keys"]), 20, "the open state is saved")
        self.open_to(OFFICE)
        with within(1, "saving the shorter list"):
            wait_for(lambda: visitor not in self.saved_port(), 1, "the shorter list is saved")
        self.client.call("POST", "/instances/box/poweroff")
        with within(1, "saving the power-off"):
            wait_for(lambda: not self.is_saved_as_on(self.box), 1, "the power-off is saved")
        self.client.call("DELETE", "/auth/namespaces/system/keys/leaked")
        with within(1, "saving the deletion of a key"):
            wait_for(lambda: "leaked" not in str(self.saved()["keys"]), 1, "the deletion of the key is saved")

    @timed
    def test_what_closes_or_stops_is_saved_within_a_second(self) -> None:
        self.close_and_stop()

    @ci
    def test_after_a_power_cut_it_stays_closed_and_stopped(self) -> None:
        self.close_and_stop()
        self.bed.hosts("crash", self.node.host)
        self.node.ended()
        self.stop_database()
        self.bed.hosts("boot", self.node.host)
        self.node.start()
        wait_for(lambda: "instance started again" in self.node.log.read_text(), 30, "web runs", self.node.tail)
        self.serve()
        self.wait_open()
        self.assertFalse(self.gets_in(VISITOR))
        self.assertIsNone(self.node.qemu(self.box))

    def test_a_restarted_daemon_serves_the_networks(self) -> None:
        self.serve()
        self.wait_open()
        self.stop_database()
        self.node.stop()
        self.assertFalse(self.gets_in(OFFICE))
        self.node.start()
        self.wait_open()

    def test_a_save_that_hangs_delays_no_change(self) -> None:
        self.serve()
        wait_for(lambda: self.gets_in(VISITOR) and self.is_saved_as_on(self.box), 30, "the port is served")
        with self.cache.open() as cache:
            # With this lease, an open for writing blocks. Its notice must be a signal that is ignored.
            fcntl.fcntl(cache, fcntl.F_SETSIG, signal.SIGURG)
            wait_for(lambda: takes_lease(cache), 5, "no save is running")
            self.client.call("POST", "/instances/box/poweroff")
            wait_for(lambda: fcntl.fcntl(cache, fcntl.F_GETLEASE) == fcntl.F_UNLCK, 10, "the save is blocked")
            self.assertIsNone(self.node.qemu(self.box))
            self.open_to(OFFICE)
            wait_for(lambda: not self.gets_in(VISITOR), 5, "the port is closed", self.node.tail)
            self.assertTrue(self.gets_in(OFFICE))
            self.assertTrue(self.is_saved_as_on(self.box))
        wait_for(lambda: self.bed.address(OFFICE) in self.saved_port()
                 and self.bed.address(VISITOR) not in self.saved_port(), 20, "the change is saved afterwards")
