# SPDX-License-Identifier: Apache-2.0
"""Logins with Debian's sshd and its default limits, inside a guest, with and without an ssh-agent that is full."""

import pathlib
import subprocess
import tempfile

from support.case import guest
from support.cluster import BOOT, gate, slow
from support.run_case import RunTest
from support.ssh_agent import MAX_AUTH_TRIES, make_key, ssh_agent

pytestmark = gate


class OpenSsh(RunTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.image = cls.images.offer("/run/openssh.qcow2", guest("tiny-openssh"))
        cls.keys = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.home / ".ssh").mkdir()
        keys = make_key(cls.home / ".ssh/id_ed25519") + make_key(cls.keys / "managed")
        box = cls.client.create("box", cls.image, memory=192, side_channels=["sf-agent"], ssh_key=keys,
                                network=[{"network_uuid": "default"}])["uuid"]
        cls.full = cls.enterClassContext(ssh_agent(MAX_AUTH_TRIES))
        cls.client.wait(box, "created")
        cls.client.wait_console(box, "TINY BOOTED", BOOT)

    def authorize(self, name: str) -> pathlib.Path:
        """Makes a key that is in the guest, but not in the instance's settings."""
        make_key(self.here / name)
        self.sf("instance", "add-key", "box", f"{self.here / name}.pub")
        return self.here / name

    def test_each_login_works_with_and_without_a_full_agent(self) -> None:
        (self.here / "sf.conf").write_text(self.sf("ssh-config"))
        for agent in ({}, self.full):
            with self.subTest(agent=agent):
                self.assertEqual("box\n", self.sf("ssh", "box", "hostname", **agent))
                self.sf("cp", "box:/etc/passwd", str(self.here), **agent)
                subprocess.run(["/usr/bin/ssh", "-F", self.here / "sf.conf", "box.sf", "true"], check=True,
                               env=self.environment(**agent), stdin=subprocess.DEVNULL)
        self.sf("ssh", "-i", str(self.keys / "managed"), "box", "true", HOME=str(self.here), **self.full)

    def test_a_key_that_only_the_agent_has_works_in_any_place(self) -> None:
        agent = self.enterContext(ssh_agent(MAX_AUTH_TRIES, self.keys / "managed"))
        self.sf("ssh", "box", "true", HOME=str(self.here), **agent)
        self.sf("cp", "box:/etc/passwd", str(self.here), HOME=str(self.here), **agent)

    @slow
    def test_keys_that_the_settings_do_not_show_work_from_a_file_and_from_the_agent(self) -> None:
        (self.here / ".ssh").mkdir()
        agent = self.enterContext(ssh_agent(1, self.authorize("added")))
        self.sf("ssh", "box", "true", HOME=str(self.here), **agent)
        make_key(self.here / "wrong")
        self.sf("ssh", "-i", str(self.here / "wrong"), "box", "true", **agent)
        self.authorize(".ssh/id_ed25519")
        self.sf("ssh", "box", "true", HOME=str(self.here), **self.full)

    @slow
    def test_a_command_that_replaces_its_key_and_ends_with_255_runs_once(self) -> None:
        new_key = make_key(self.here / "new").strip()
        agent = self.enterContext(ssh_agent(1, self.here / "new"))
        keys = "~/.ssh/authorized_keys"
        self.addCleanup(self.sf, "instance", "execute", "box", f"mv /tmp/keys {keys}")
        line = f"echo ran; cp -n {keys} /tmp/keys; echo '{new_key}' >{keys}; exit 255"
        self.assertEqual("ran\n", self.run_sf("ssh", "box", line, **agent).stdout)

    def test_a_job_runs_with_a_full_agent(self) -> None:
        self.assertEqual((0, b"hello\n", ""), self.job(self.image, "--memory", "192", "echo", "hello", **self.full))
