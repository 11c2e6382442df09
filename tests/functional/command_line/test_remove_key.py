# SPDX-License-Identifier: Apache-2.0
"""sf instance remove-key ends the logins with a key, and says where the key remains."""

import json
import os
import subprocess

from support.case import user_data
from support.client import SSH_KEY
from support.cluster import BOOT, SF, gate, slow, wait_for
from support.run_case import RunTest
from support.sf_program import USAGE
from support.ssh_agent import make_key

pytestmark = gate
TYPE_ONLY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5"  # Every key of the type begins like this.


class RemoveKey(RunTest):
    def setUp(self) -> None:
        super().setUp()
        self.client = self.new_namespace()
        (self.here / ".ssh").mkdir()
        self.file = self.here / ".ssh/id_ed25519.pub"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "ann", "-f", self.file.with_suffix("")],
                       check=True)
        self.key = self.file.read_text().strip()

    def create(self, name: str, *image: str, **fields) -> None:
        self.client.wait(self.client.create(name, *image, **fields)["uuid"], "created")

    def log_in(self) -> subprocess.CompletedProcess:
        return self.run_sf("ssh", "box", "true", HOME=str(self.here))

    def test_the_settings_lose_the_key_and_each_place_that_keeps_it_is_named(self) -> None:
        self.create("box", ssh_key=f"{SSH_KEY} bob\r\nno-pty {self.key} at home", metadata={"sf-apply": "course"},
                    user_data=user_data(f"#cloud-config\nssh_authorized_keys: [{self.key}]\n"))
        self.sf("instance", "rebuild", "box")
        self.client.take_named_snapshot(self.client.show("box")["uuid"], "monday")
        self.create("twin", ssh_key=f"# the team\n{self.key}")
        self.create("other", ssh_key=SSH_KEY)
        for name, key in (("herd", self.key), ("flock", SSH_KEY)):
            self.client.call("POST", "/groups",
                             {"name": name, "keep": 0, "instance": {"image": self.empty, "ssh_key": key}})

        done = self.run_sf("instance", "remove-key", "box", str(self.file))
        self.assertNotEqual(0, done.returncode)
        for text in ("in the user data", "the lab file course",
                     "snapshots may bring the key back: monday\n", "a restore of kept disks",
                     "new members: herd\n", "these instances: twin\n", "but the guest may still have it"):
            self.assertIn(text, done.stderr)
        self.assertEqual(f"{SSH_KEY} bob", self.client.show("box")["ssh_key"])
        self.assertIn("SSH key removed", self.sf("instance", "events", "box"))

        self.run_sf("instance", "remove-key", "twin", self.key)
        self.sf("instance", "rebuild", "twin")
        self.assertIsNone(self.client.show("twin")["ssh_key"])
        self.assertIn("not a complete public key", self.run_sf("instance", "remove-key", "other", SSH_KEY[:40]).stderr)
        self.fails(USAGE, "instance", "remove-key", "other", str(self.here / "absent.pub"))
        self.assertEqual(SSH_KEY, self.client.show("other")["ssh_key"])

    def test_the_config_drive_that_qemu_has_open_loses_the_key_and_so_does_the_next_one(self) -> None:
        self.create("box", ssh_key=f"{SSH_KEY}\n{self.key}", network=[{"network_uuid": "default"}])
        uuid = self.client.show("box")["uuid"]
        path = self.node.folder(uuid) / "config.iso"
        opened = self.enterContext(path.open("rb"))
        # A new interface replaces the file.
        self.client.call("POST", "/instances/box/interfaces", {"network": {"network_uuid": "default"}})
        wait_for(lambda: path.stat().st_ino != os.fstat(opened.fileno()).st_ino, 30, "the drive is replaced")

        def keys() -> list[tuple[int, int]]:
            opened.seek(0)
            return [(drive.count(SSH_KEY.split()[1].encode()), drive.count(self.key.split()[1].encode()))
                    for drive in (opened.read(), path.read_bytes())]

        self.assertEqual([(2, 2), (2, 2)], keys())
        self.client.call("POST", "/instances/box/remove-key", {"ssh_key": self.key})
        wait_for(lambda: keys() == [(2, 0), (2, 0)], 20, "both drives have only the other key", lambda: str(keys()))

    def test_only_whole_keys_match_and_a_line_may_have_several(self) -> None:
        self.create("box", ssh_key=f"{SSH_KEY} bob\n{self.key}")
        self.assertEqual(2, self.typed("instance", "show", "box")[1].count("SSH key:"))
        self.assertIn("only the beginning", self.run_sf("instance", "remove-key", "box", TYPE_ONLY).stderr)
        line = self.sf("--simple", "instance", "show", "box").partition("ssh_key:")[2].splitlines()[0]
        removed = self.client.call("POST", "/instances/box/remove-key", {"ssh_key": line})["removed_keys"]
        self.assertEqual(["bob", "ann"], [name.split()[-1] for name in removed])
        self.assertIsNone(self.client.show("box")["ssh_key"])

    def test_a_member_that_now_differs_from_its_group_is_a_warning(self) -> None:
        self.sf("group", "create", "herd", self.empty, "--keep", "1", "--memory", "128", "-I", self.key, "-s", "")
        self.addCleanup(self.sf, "group", "delete", "herd")
        self.assertIn("replaces it with fresh disks", self.run_sf("instance", "remove-key", "herd-1", self.key).stderr)

    def check_queued_removal(self) -> None:
        """A signal leaves the operation in the queue, and its cancellation says what that means."""
        self.client.call("POST", "/instances/box/agent/execute", {"command_line": "sleep 900"})
        with subprocess.Popen([SF, "instance", "remove-key", "box", make_key(self.here / "third")], text=True,
                              env=self.environment(), stderr=subprocess.PIPE) as process:
            self.assertIn("waiting for 'execute sleep 900'", process.stderr.readline())
            process.terminate()
            self.assertIn("continues in the background", process.stderr.read())
        queued = self.client.call("GET", "/instances/box/agentoperations")[1]["uuid"]
        self.assertIn("the guest keeps the key", self.sf("instance", "cancel", "box", queued))
        self.sf("instance", "cancel", "box")

    @slow
    def test_the_key_logs_in_to_no_account_and_neither_a_reboot_nor_a_rebuild_brings_it_back(self) -> None:
        self.create("box", self.tiny, memory=128, side_channels=["sf-agent"], ssh_key=f"{SSH_KEY}\n{self.key}",
                    network=[{"network_uuid": "default"}])
        # The guest still boots.
        self.assertEqual("box does not have this key\n",
                         self.sf("instance", "remove-key", "box", make_key(self.here / "other")))
        self.check_queued_removal()
        self.assertEqual(0, self.log_in().returncode)
        other = "/run/a b/.ssh/authorized_keys"
        self.sf("instance", "execute", "box", f"""echo 'other:x:7:8::/run/a b:/bin/sh' >>/etc/passwd
            mkdir -p '/run/a b/.ssh'; printf '%s\\n' 'no-pty {self.key}' '{SSH_KEY}' >'{other}'
            chown 7:8 '{other}'; chmod 600 '{other}'""")

        done = self.run_sf("instance", "remove-key", "box", str(self.file))
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\ARemoved from the settings\n(Removed from /.*/authorized_keys\n){2}"
                                      r"Removed key: ssh-ed25519 \.\.\.\S{12} ann\n\Z")
        self.assertEqual(f"7:8 600\n{SSH_KEY}\n",
                         self.sf("instance", "execute", "box", f"stat -c '%u:%g %a' '{other}'; cat '{other}'"))
        self.assertIn("Permission denied", self.log_in().stderr)
        again = self.run_sf("--json", "instance", "remove-key", "box", self.key)
        self.assertEqual((0, {"was_in_settings": False, "files": [], "keys": []}),
                         (again.returncode, json.loads(again.stdout)))
        self.assertEqual("", again.stderr)

        uuid = self.client.show("box")["uuid"]
        self.sf("instance", "reboot", "box")
        self.client.wait_console(uuid, "(?s)TINY BOOTS=2.*TINY BOOTED", BOOT)
        self.assertIn("Permission denied", self.log_in().stderr)

        self.sf("instance", "rebuild", "box")
        self.client.wait_console(self.client.show("box")["uuid"], "TINY BOOTED", BOOT)
        self.assertIn("Permission denied", self.log_in().stderr)
