# SPDX-License-Identifier: Apache-2.0
"""An invited person gets sf from a node with HTTPS, by the commands that the page shows.

tests/package/client sets SF_BARE_ROOT. The commands then run in that folder's Debian, which has no /proc."""

import os
import pathlib
import platform
import re
import subprocess
import tempfile

from access.test_tls import Authority
from support.case import guest
from support.cluster import SF, cluster, gate
from support.in_browser import InBrowser
from support.three_nodes import ThreeNodes

pytestmark = gate
FILES = "/srv/get-sf-files"
WRONG_KEY = 90  # This is an exit status of curl.
ELF_MACHINES = {62: "amd64", 183: "arm64"}


class GetSf(InBrowser, ThreeNodes):
    prefix, port, hosts = "getsf", 16800, ("h3",)
    options = {"API_TLS_CERT": f"{FILES}/node.pem", "API_TLS_KEY": f"{FILES}/node.key", "API_TLS_CA": f"{FILES}/ca.pem"}

    @classmethod
    def setUpClass(cls):
        cls.authority = Authority(f"{cls.enterClassContext(tempfile.TemporaryDirectory())}/authority")
        super().setUpClass()
        cls.make_team()

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.trust = cls.authority.trust()
        files = cls.bed.disk(host) / FILES.lstrip("/")
        files.mkdir(exist_ok=True)
        made = (*cls.authority.sign(name, cls.bed.address(host)), cls.authority.file)
        for file, source in zip(("node.pem", "node.key", "ca.pem"), made):
            (files / file).write_bytes(source.read_bytes())
        (files / "node.key").chmod(0o600)
        return node

    def asked(self):
        return self.nodes[0]

    def setUp(self):
        self.root = pathlib.Path(os.environ.get("SF_BARE_ROOT", "/"))
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.root / "tmp")))
        super().setUp()

    def open_page(self):
        # The person has clicked past the browser's warning.
        self.browser.call("Security.setIgnoreCertificateErrors", ignore=True)
        super().open_page()

    def shell(self, script, typed=""):
        home = "/" + str(self.home.relative_to(self.root))
        return subprocess.run(["/usr/sbin/chroot", self.root, "sh", "-ec", f"cd; {script}"], input=typed, text=True,
                              env={"PATH": "/usr/bin:/bin", "HOME": home}, timeout=600, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def succeeds(self, script, typed=""):
        done = self.shell(script, typed)
        self.assertEqual(0, done.returncode, f"{script}\n{done.stdout}")
        return done.stdout

    def commands(self):
        self.log_in("team", "secret")
        self.browser.click("Get sf")
        self.browser.wait_text("Fetch it")
        return self.browser.texts(".view > section code")

    def test_the_commands_lead_to_a_job_also_in_a_bare_debian(self):
        download, login = self.commands()
        self.succeeds(download)
        self.assertTrue((self.home / "sf").read_bytes() == SF.read_bytes(), "it is the sf of this build")
        self.assertIn("Logged in", self.succeeds(login, "secret\n"))
        self.addCleanup(self.here.call, "DELETE", "/networks", {"confirm": True, "namespace": "team"})
        tiny = cluster().images.offer("/get-sf/tiny.qcow2", guest("tiny"))
        self.assertEqual("größe and more\n", self.succeeds(f"""mkdir in; printf größe >in/a
            ./sf run {tiny} --memory 128 --in in --out out -e MORE=more -- sh -c 'echo $(cat a) and $MORE >out'
            cat out"""))
        self.assertIn(f"/{self.home.name}/sf", self.succeeds(
            f"./sf instance create idle {tiny} --memory 128 >/dev/null; ./sf inventory; ./sf instance delete idle"))

    def test_the_page_says_where_it_runs_and_another_key_is_refused(self):
        download, _ = self.commands()
        release = platform.freedesktop_os_release()
        system = f"{release['NAME'].removesuffix(' GNU/Linux')} {release['VERSION_ID']}"
        machine = ELF_MACHINES[int.from_bytes(SF.read_bytes()[18:20], "little")]
        self.assertEqual([f"{system} or later", machine], self.browser.texts(".facts dd")[:2])
        for scheme, width in (("light", 1280), ("dark", 360)):
            self.browser.screen(width, scheme=scheme)
            self.look("client", scheme, width)

        refused = self.shell(re.sub(r"sha256//[^' ]+", "sha256//" + "A" * 43 + "=", download) + " || exit")
        self.assertEqual(WRONG_KEY, refused.returncode, refused.stdout)
        self.assertEqual([], list(self.home.iterdir()))

    def test_a_caller_behind_a_proxy_gets_no_key_to_pin(self):
        answer = self.here.request("GET", "/client", headers={"X-Forwarded-For": "192.0.2.7"}).json
        self.assertEqual((None, None), (answer["public_key"], answer["fingerprint"]))
