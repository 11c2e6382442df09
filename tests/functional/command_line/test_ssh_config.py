# SPDX-License-Identifier: Apache-2.0
"""Other programs reach a machine, also one that was made without a key, as on the web page."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import tarfile
import urllib.request

from support import manual
from support.cluster import BOOT, SF, core, slow, wait_for
from support.run_case import RunTest
from support.sf_program import USAGE

pytestmark = core


class SshConfig(RunTest):
    def tearDown(self) -> None:
        self.client.delete(self.client.show("Box")["uuid"])

    def shell(self, script: str) -> str:
        """Runs without the variables of sf, as an editor does."""
        environment = {name: self.environment()[name] for name in ("HOME", "PATH", "SHAKENFIST_ASYNC")}
        done = subprocess.run(["bash", "-ec", script], env=environment, cwd=self.here, text=True, timeout=1200,
                              stdin=subprocess.DEVNULL, capture_output=True, start_new_session=True, check=False)
        self.assertEqual(0, done.returncode, done)
        return done.stdout

    def test_a_machine_gets_a_key_and_rsync_reaches_it_also_after_a_rebuild(self) -> None:
        request = {"name": "Box", "image": self.tiny, "memory": 128}
        self.client.call("POST", "/instances", request)
        self.client.wait_console(self.wait_created("Box")["uuid"], "TINY BOOTED", BOOT)
        self.check_offer_of_key()
        self.check_loopback()
        copy = self.copy_as_the_manual_says()

        old_keys = self.sf("instance", "host-keys", "Box")
        self.shell(f"sf login {self.node.url} --namespace {self.new_namespace().namespace} --key secret")
        self.sf("instance", "rebuild", "Box")
        # This login waits for the boot and knows the new host key. But the added key has ended with the old disk.
        self.assertIn("Permission denied", self.shell("! ssh Box.sf true 2>&1"))
        self.assertIn("does not contain an OpenSSH public key",
                      self.fails(USAGE, "instance", "add-key", "Box", f"{self.here}/site/page"))
        # The key belongs to the login user root, and not to the first ordinary account.
        self.sf("instance", "execute", "Box", "echo other:x:1000:1000::/run/other:/bin/sh >>/etc/passwd")
        self.sf("instance", "add-key", "Box")
        self.assertEqual("hello\n", self.shell(copy))
        self.assertNotEqual(old_keys, self.sf("instance", "host-keys", "Box"))

    @slow
    def test_a_machine_with_a_key_needs_nothing_after_a_rebuild(self) -> None:
        self.shell("mkdir -p ~/.ssh; test -e ~/.ssh/id_ed25519 || ssh-keygen -t ed25519 -N '' -f ~/.ssh/id_ed25519")
        self.sf("instance", "create", "Box", self.tiny, "--memory", "128")
        self.sf("ssh", "Box", "true")
        copy = self.copy_as_the_manual_says()
        self.assertEqual("hello\n", self.shell(f"sf instance rebuild Box >/dev/null; {copy}"))

    def copy_as_the_manual_says(self) -> str:
        """Saves the settings, and copies a folder to a fresh disk. Returns the script that copies it."""
        if os.uname().machine != "x86_64":
            self.skipTest("the guest cannot run this machine's rsync")

        save, copy = manual.examples("ssh, rsync and editors")[0].replace("box", "Box").splitlines()
        (self.tools / "config").write_text(f"Include {self.home}/.ssh/sf.conf\n")
        self.shell(f"sf login {self.node.url} --namespace {self.client.namespace} --key secret; {save}")
        self.assertNotIn("secret", (self.home / ".ssh/sf.conf").read_text())
        self.pack_rsync()
        copy = f"ssh Box.sf 'test ! -e site && tar -C / -x' <rsync.tar; {copy}; ssh Box.sf cat site/page"
        self.assertEqual("hello\n", self.shell(f"mkdir site; echo hello >site/page; {copy}"))
        return copy

    def check_offer_of_key(self) -> None:
        refused = self.run_sf("ssh", "Box", "true")
        self.assertRegex(f"{refused.returncode} {refused.stderr}", r"(?s)\A255 .*sf instance add-key Box")
        for answer, expected in (("n\n", 255), ("y\n", 7)):
            status, shown = self.typed("ssh", "Box", "exit 7", keys=answer)
            self.assertRegex(f"{status} {shown}", rf"(?s)\A{expected} .*sf can add your key through the agent")
        status, shown = self.typed("ssh", "Box", "exit 7", keys="n\n")
        self.assertEqual(7, status, shown)
        self.assertNotIn("key", shown)

    def check_loopback(self) -> None:
        self.sf("instance", "execute", "Box", "httpd -p 127.0.0.1:81 -h /www")
        self.assertIn("sf ssh -N -L 81:localhost:81 Box", self.typed("instance", "forward", "Box", "81", "-")[1])
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]

        def page() -> bytes:
            try:
                opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                with opener.open(f"http://127.0.0.1:{port}/", timeout=120) as answer:
                    return answer.read()
            except OSError:
                return b""

        with subprocess.Popen([SF, "ssh", "-N", "-L", f"{port}:127.0.0.1:81", "Box"], env=self.environment(),
                              stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as tunnel:
            try:
                self.assertIn(b"hostname=Box", wait_for(page, 60, "the forwarded port answers"))
            finally:
                tunnel.terminate()

    def pack_rsync(self) -> None:
        """The tiny guest has no rsync, so it gets that of this machine, with its libraries."""
        program = shutil.which("rsync")
        script = self.here / "wrapper"
        script.write_text('#!/bin/sh\nexec /opt/ld-linux-x86-64.so.2 --library-path /opt /opt/rsync "$@"\n')
        script.chmod(0o755)
        with tarfile.open(self.here / "rsync.tar", "w", dereference=True) as archive:
            archive.add(script, "bin/rsync")
            for file in (program, *re.findall(r"/\S+", subprocess.check_output(["ldd", program], text=True))):
                archive.add(file, f"opt/{pathlib.Path(file).name}")
