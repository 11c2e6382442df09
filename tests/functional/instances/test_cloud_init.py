# SPDX-License-Identifier: Apache-2.0
"""A real Debian with cloud-init reads its name, ssh key and user data from our config drive. With
what it prints on its console, `sf instance ssh` knows its host key and user."""

import hashlib
import os
import pathlib
import re
import subprocess
import tempfile

from support.case import NodeTest, guest, user_data
from support.cluster import LONG, ROOT, SF, cluster, slow

SECONDS = 900  # It boots without KVM while other tests run.
CONFIG = """#cloud-config
write_files:
- path: /run/from-user-data
  content: cloud-init was here
"""
COPIED = 100 << 20 if LONG else 5 << 20
started = {}
keys = tempfile.TemporaryDirectory()


def begin():
    """Starts the guest, which takes more than a minute to boot."""
    key = pathlib.Path(keys.name) / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "me@functional", "-f", key],
                   check=True)
    # Not in a namespace whose networks other tests delete.
    cluster().node.client().call("POST", "/auth/namespaces",
                                 {"namespace": "debian", "key_name": "k", "key": "secret"})
    client = cluster().node.client("debian", "secret")
    url = cluster().images.offer("/debian.qcow2", guest("debian"))
    client.call("POST", "/networks", {"name": "cloud-init", "netblock": "10.3.0.0/24",
                                      "provide_dhcp": True, "provide_nat": False, "provide_dns": True})
    client.call("POST", "/networks/cloud-init/dns", {"name": "peer", "value": "10.3.0.77"})
    started.update(client.create(
        "debian-12", memory=512, disk=[{"base": url, "size": 4}], network=[{"network_uuid": "cloud-init"}],
        ssh_key=key.with_suffix(".pub").read_text(), user_data=user_data(CONFIG)))


class CloudInit(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        begin()
        cls.addClassCleanup(cls.admin.call, "DELETE", "/auth/namespaces/debian")
        cls.addClassCleanup(cls.node.client("debian", "secret").call, "DELETE", "/networks/cloud-init")
        cls.addClassCleanup(cls.admin.delete, started["uuid"])
        cls.admin.wait(started["uuid"], "created", 120)
        cls.line = cls.admin.wait_console(started["uuid"], r"DEB BOOTED .*", SECONDS).group()

    def test_cloud_init_took_host_name_key_and_user_data_from_the_config_drive(self):
        self.assertIn("hostname=debian-12 ", self.line)
        self.assertIn("key=me@functional ", self.line)
        self.assertIn("userdata=cloud-init was here ", self.line)
        self.assertRegex(self.line, r"ds=(openstack|configdrive)")

    # ---- ssh ------------------------------------------------------------------------------------

    def run_here(self, *words):
        """Runs a program that finds `sf`, its settings, and the key."""
        environment = {"PATH": f"{SF.parent}:{os.environ['PATH']}", "HOME": keys.name,
                       "SHAKENFIST_API_URL": self.node.url, "SHAKENFIST_NAMESPACE": "debian",
                       "SHAKENFIST_KEY": "secret"}
        done = subprocess.run(words, env=environment, stdin=subprocess.DEVNULL, text=True,
                              capture_output=True, timeout=600)
        self.assertEqual(0, done.returncode, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout

    def test_ssh_knows_the_host_key_and_the_user(self):
        said = self.run_here("sf", "instance", "ssh", "-i", f"{keys.name}/key", "debian-12", "id", "-un")
        self.assertEqual("debian\n", said)

    def test_ssh_takes_a_user_and_adds_no_words_of_its_own(self):
        ssh = f"sf instance ssh -i {keys.name}/key"
        for target in ("debian@debian-12", "-l debian nobody@debian-12"):
            self.assertEqual("debian\n", self.run_here("sh", "-c", f"{ssh} {target} id -un 2>&1"))

    @slow
    def test_sf_run_needs_only_cloud_init_and_openssh(self):
        self.addCleanup(self.node.client("debian", "secret").call, "DELETE", "/networks/default")
        said = self.run_here("sh", "-c", f"""cd; mkdir in; echo sent >in/file
            sf run {started['disk_spec'][0]['base']} --in in --out back -- sh -c 'cp file back; id -un; exit 3'
            echo $?; cat back""")
        self.assertEqual("debian\n3\nsent\n", said)

    @slow
    def test_ansible_runs_a_module(self):
        said = self.run_here("sh", "-c", """cd; sf inventory >hosts.yaml
            LC_ALL=C.UTF-8 ANSIBLE_SSH_ARGS= setsid -w ansible -i hosts.yaml -T 120 --private-key key -a 'id -un' debian-12""")
        self.assertIn("rc=0 >>\ndebian\n", said)

    def test_names_resolve_with_and_without_their_domain(self):
        for name in "peer", "peer.sf.internal":
            said = self.run_here("sf", "instance", "ssh", "-i", f"{keys.name}/key", "debian-12",
                                 "getent", "hosts", name)
            self.assertEqual(["10.3.0.77", "peer.sf.internal"], said.split()[:2])

    def test_scp_copies_both_ways(self):
        folder = pathlib.Path(keys.name)
        data = os.urandom(COPIED)
        (folder / "data").write_bytes(data)
        manual = (ROOT / "docs/instances.md").read_text()
        (folder / "config").write_text(re.search(r"    Host \*\.sf\n(    .*\n)+", manual)[0])
        scp = ["scp", "-q", "-F", f"{folder}/config", "-i", f"{folder}/key",
               "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null"]
        self.run_here(*scp, f"{folder}/data", "debian@debian-12.sf:/tmp/data")
        self.run_here(*scp, "debian@debian-12.sf:/tmp/data", f"{folder}/back")
        self.assertEqual(hashlib.sha256(data).digest(),
                         hashlib.sha256((folder / "back").read_bytes()).digest())
