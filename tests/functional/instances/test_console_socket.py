# SPDX-License-Identifier: Apache-2.0
"""Without CONSOLE_ADDRESS, a serial console is a Unix socket that no ordinary account of the node can open."""

import re

from instances.test_streams import Stream
from support.case import guest
from support.cluster import BOOT, ROOT, cluster, gate
from support.three_nodes import ThreeNodes

pytestmark = gate
# This program prints whether it can open the socket, and any port on which a console would listen.
INTRUDER = """
import socket, sys
def opens(family, where):
    with socket.socket(family) as link:
        return link.connect_ex(where) == 0
print(opens(socket.AF_UNIX, sys.argv[1]), opens(socket.AF_INET, ("127.0.0.1", int(sys.argv[2]))))
"""
SERIAL_OF_0_8_0 = """<serial type='tcp'>
  <source mode='bind' host='{{console_address}}' service='{{console_port}}'/>
  <protocol type='raw'/>"""


class ConsoleSocket(ThreeNodes):
    prefix, port = "ttysock", 19860
    hosts = ("h1", "h2")
    options = {"CONSOLE_ADDRESS": None}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.others[0]
        image = cluster().images.offer("/ttysock/tiny.qcow2", guest("tiny"))
        cls.uuid = cls.client.create("box", image, placed_on=cls.node.name, memory=96)["uuid"]
        cls.client.wait_console(cls.uuid, "TINY BOOTED", BOOT)
        (cls.reserved,), = cls.bed.sql(
            cls.database, f"SELECT port FROM ports WHERE instance_uuid = '{cls.uuid}' AND purpose = 'console'")

    def opened_by_an_account(self) -> list[bool]:
        """Returns that for the socket and for the port. Many operators put their accounts into the group kvm."""
        path = f"{self.node.options['STORAGE_PATH']}/instances/{self.uuid}/tty.socket"
        said = self.bed.run("h1", "setpriv", "--reuid=nobody", "--regid=nogroup", "--groups=kvm",
                            "/usr/bin/python3", "-Sc", INTRUDER, path, str(self.reserved))
        return [word == "True" for word in said.split()]

    def assert_console_works(self) -> None:
        ticket = self.client.call("POST", "/instances/box/ticket", {"to": "console"})
        stream = Stream(self.client.url.geturl(), ticket["path"])
        try:
            stream.send(b"echo says-$((6*7))\n")
            stream.read(b"says-42", BOOT)
        finally:
            stream.close()

    def restart(self, options: dict[str, str]) -> None:
        self.node.stop()
        self.node.start(options)
        self.wait_well()

    def power_cycle(self) -> None:
        self.client.call("POST", "/instances/box/poweroff")
        self.client.call("DELETE", "/instances/box/consoledata")
        self.client.call("POST", "/instances/box/poweron")
        self.client.wait_console(self.uuid, "TINY BOOTED", BOOT)

    def assert_has_port(self, has_port: bool) -> None:
        self.assertEqual([False, has_port], self.opened_by_an_account())
        self.assertEqual(int(self.reserved) if has_port else 0, self.client.show("box")["console_port"])
        self.assert_console_works()

    def test_only_console_address_or_an_old_template_opens_a_port_and_a_guest_keeps_what_it_began_with(self) -> None:
        self.assert_has_port(False)
        self.restart({"CONSOLE_ADDRESS": "127.0.0.1"})
        self.assert_has_port(False)
        self.power_cycle()
        self.assert_has_port(True)
        self.restart({})
        self.assert_has_port(True)
        self.power_cycle()
        self.assert_has_port(False)

        folder = self.node.storage.parent / "ttysock-templates"
        folder.mkdir(exist_ok=True)
        old, count = re.subn(r"(?s)\{\{#console_socket.*\{\{/console_socket\}\}", SERIAL_OF_0_8_0,
                             (ROOT / "templates/domain.xml").read_text())
        self.assertEqual(1, count)
        (folder / "domain.xml").write_text(old)
        custom = {"TEMPLATE_PATH": "/srv/ttysock-templates"}
        note = "every account on this machine can open all serial consoles"
        self.assertNotIn(note, self.node.tool("check").stdout)
        self.assertIn(note, self.node.tool("check", options=custom).stdout)
        self.restart(custom)
        self.power_cycle()
        self.assert_has_port(True)
