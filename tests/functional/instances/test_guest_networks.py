# SPDX-License-Identifier: Apache-2.0
"""Debian's network settings follow a change by the steps that sf prints, and its SSH server's penalties are
explained. Each boot takes minutes, so one guest goes through all of it."""

import re

from support import manual
from support.cluster import slow, wait_for
from support.debian_case import DebianTest

ADDRESSES = "ip -4 -o address show scope global | cut -d/ -f1 | grep -o [0-9.]*$ | sort"
IDENTITY = "cat /etc/ssh/ssh_host_ed25519_key.pub /var/runs"


@slow
class Debian13(DebianTest):
    def execute(self, name: str, script: str) -> list[str]:
        self.wait_login(name, boot="complete")
        return self.shell(f"sf instance execute {name} '{script}'").split()

    def test_a_static_guest_gets_another_address_and_a_second_interface(self) -> None:
        self.shell(f"""printf '#!/bin/sh\\necho once >>/var/runs\\n' >setup
            sf network create fixed 10.3.0.0/24 --no-dhcp --no-nat --dns
            sf network set-dns fixed peer 10.3.0.77
            sf network create back 10.4.0.0/24 --no-nat
            sf instance create db {self.debian} --memory 512 -n fixed@10.3.0.9 -u setup""")
        self.assertEqual(["10.3.0.77"] * 2, self.execute("db", "getent hosts peer peer.sf.internal")[::2])
        identity = self.execute("db", IDENTITY)
        self.check_penalty()

        said = self.shell(f"""sf instance snapshot db good; sf instance delete db
            sf instance create squatter {self.empty} --memory 64 --force -n fixed@10.3.0.9
            sf instance restore db good; sf instance add-interface db -n back@10.4.0.9""")
        after_restore, after_adding = re.findall("has cloud-init, run: (.*)", said)
        self.assertEqual([" && ".join(manual.examples("When an interface or an address changes")[0].splitlines())] * 2,
                         [after_restore, after_adding])
        self.assertEqual(["10.3.0.9"], self.execute("db", ADDRESSES))
        self.shell(after_restore)
        self.assertEqual([self.client.show("db")["interfaces"][0]["ipv4"], "10.4.0.9"], self.execute("db", ADDRESSES))
        self.assertEqual(identity, self.execute("db", IDENTITY))
        self.assertEqual("debian\n", self.shell("sf ssh db id -un"))

        self.shell("sf instance delete db; sf instance create copy --snapshot db/good")
        self.assertEqual([self.client.show("copy")["interfaces"][0]["ipv4"]], self.execute("copy", ADDRESSES))

    def check_penalty(self) -> None:
        # An emulated guest takes longer for a login than the default penalty lasts.
        self.execute("db", "echo PerSourcePenalties authfail:40s >/etc/ssh/sshd_config.d/slow.conf; "
                           "systemctl restart ssh")
        self.assertIn("Permission denied", self.shell("sf ssh nobody@db true", status=255))
        wait_for(lambda: "Not allowed" in self.shell("sf instance forward db 22 - || true"), 20, "the penalty begins")
        self.assertRegex(self.shell("sf ssh db id -un"), r"\A.*after failed logins.*\ndebian\n\Z")
