# SPDX-License-Identifier: Apache-2.0
"""The real cloud-init renders the config drives of a node, for the network programs of all common images. No guest
boots. cloud-init runs in a chroot without a network, and only converts a file."""

import json
import pathlib
import shutil
import subprocess
import tempfile

from support import rendered
from support.case import NodeTest, cloud_init_archive
from support.cluster import gate, wait_for
from support.rendered import Nic

pytestmark = gate
RENDERERS = {"netplan": ("debian", rendered.netplan), "sysconfig": ("rocky", rendered.sysconfig),
             "network-manager": ("rocky", rendered.network_manager), "eni": ("debian", rendered.eni)}
DOMAIN = ("sf.internal",)
# This runs several commands of cloud-init, so that Python imports it only once.
CONVERT = """
import json, sys
from cloudinit.cmd.devel import net_convert
for words in json.load(sys.stdin):
    net_convert.handle_args("net-convert", net_convert.get_parser().parse_args(words))
"""


class RenderedNetworks(NodeTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        subprocess.run(["tar", "-C", cls.root, "-xf", cloud_init_archive()], check=True)

    def network(self, name: str, number: int, **fields: object) -> dict:
        wanted = {"name": name, "netblock": f"10.{number}.0.0/22", "provide_dns": True, **fields}
        self.admin.call("POST", "/networks", {**wanted, "namespace": self.client.namespace})
        return {"network_uuid": name, "address": f"10.{number}.0.9"}

    def render(self, name: str, *nics: dict, copy_of: str = "") -> dict[str, pathlib.Path]:
        """Returns the directory with the files of each renderer. A copy starts with the files of its original."""
        if copy_of:
            shutil.copytree(self.root / copy_of, self.root / name, symlinks=True)
        made = self.client.wait(self.client.create(name, self.empty, network=nics)["uuid"], "created")
        for part in ("network_data", "vendor_data"):
            (self.root / f"{name}.{part}.json").write_bytes(subprocess.check_output(
                ["isoinfo", "-R", "-i", self.node.folder(made["uuid"]) / "config.iso",
                 "-x", f"/openstack/latest/{part}.json"]))
        self.client.delete(made["uuid"])
        macs = [f"--mac=eth{number},{nic['macaddr']}" for number, nic in enumerate(made["interfaces"])]
        commands = [["-p", f"/{name}.network_data.json", "-k", "network_data.json", "-D", distribution, "-O", renderer,
                     "-d", f"/{name}/{renderer}", *macs] for renderer, (distribution, _) in RENDERERS.items()]
        done = subprocess.run(["unshare", "--net", "chroot", self.root, "/usr/bin/python3", "-c", CONVERT],
                              input=json.dumps(commands), text=True, capture_output=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertNotIn("WARNING", done.stderr)
        return {renderer: self.root / name / renderer for renderer in RENDERERS}

    def run_boothook(self, name: str, *, is_first_boot: bool) -> None:
        """Runs the vendor data on the files of sysconfig, where it sees no other process."""
        guest = self.root / name / "sysconfig"
        marks = guest / "var/lib/cloud/instance/sem"
        marks.mkdir(parents=True, exist_ok=True)
        (marks / "config_ssh").unlink(missing_ok=True)
        if not is_first_boot:
            (marks / "config_ssh").touch()
        hook = json.loads((self.root / f"{name}.vendor_data.json").read_text())["cloud-init"]
        self.assertTrue(hook.startswith("#cloud-boothook\n"), hook)
        subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "sh", "-ec",
                        'mount --bind "$0/var/lib" /var/lib; mount --bind "$0/etc" /etc; exec sh -c "$1"', guest, hook],
                       check=True)

    def assert_rendered(self, roots: dict[str, pathlib.Path], *expected: Nic) -> None:
        found = {renderer: [RENDERERS[renderer][1](root, f"eth{number}") for number in range(len(expected))]
                 for renderer, root in roots.items()}
        self.assertEqual(dict.fromkeys(roots, list(expected)), found)

    def test_with_dhcp_the_guest_keeps_no_setting_of_its_network(self) -> None:
        roots = self.render("dhcp", self.network("dhcp", 1))
        self.assertEqual([], rendered.fixed_name_servers(roots["sysconfig"]))
        self.assertFalse((roots["sysconfig"] / "etc/NetworkManager/conf.d/99-cloud-init.conf").exists())
        self.assert_rendered(roots, Nic())

    def test_a_static_network(self) -> None:
        roots = self.render("static", self.network("static", 2, provide_dhcp=False))
        self.assert_rendered(roots, Nic("10.2.0.9/22", "10.2.0.1", ("10.2.0.1",), DOMAIN))

    def test_a_copy_loses_the_name_server_of_its_original_at_its_first_boot(self) -> None:
        self.render("original", self.network("old", 9, provide_dhcp=False))
        for name, nic, servers in (("fixed", self.network("fixed", 10, provide_dhcp=False), ["10.10.0.1"]),
                                   ("leased", self.network("leased", 11), [])):
            with self.subTest(name):
                guest = self.render(name, nic, copy_of="original")["sysconfig"]
                self.run_boothook(name, is_first_boot=False)
                self.assertEqual(["10.9.0.1", *servers], rendered.fixed_name_servers(guest))
                self.run_boothook(name, is_first_boot=True)
                self.assertEqual(servers, rendered.fixed_name_servers(guest))
                self.assertEqual(bool(servers), (guest / "etc/NetworkManager/conf.d/99-cloud-init.conf").exists())

    def test_ipv6(self) -> None:
        roots = self.render("six", self.network("six", 3, ipv6=True, provide_nat=False))
        self.assert_rendered(roots, Nic(ipv6=True))

    def test_a_lan(self) -> None:
        self.bed.run(self.node.host, *"ip link add br-rendered up address 02:00:91:00:00:09 type bridge".split())
        self.addCleanup(self.bed.run, self.node.host, "ip", "link", "del", "br-rendered")
        nic = self.network("lan", 4, provide_dns=False, bridge="br-rendered", range="10.4.0.8-10.4.0.15",
                           router="10.4.3.254", dns_server="10.4.0.53")
        trial = {"name": "trial", "cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [{"network_uuid": "lan"}]}
        wait_for(lambda: self.client.request("POST", "/instances", trial).status == 200, 20, "the node has the bridge")
        self.assert_rendered(self.render("lan", nic), Nic("10.4.0.9/22", "10.4.3.254", ("10.4.0.53",)))

    def test_two_static_interfaces(self) -> None:
        roots = self.render("two", self.network("front", 5, provide_dhcp=False),
                            self.network("back", 6, provide_dhcp=False, provide_nat=False))
        self.assert_rendered(roots, Nic("10.5.0.9/22", "10.5.0.1", ("10.5.0.1",), DOMAIN),
                             Nic("10.6.0.9/22", None, ("10.6.0.1",), DOMAIN))

    def test_a_static_interface_does_not_displace_the_name_server_of_dhcp(self) -> None:
        roots = self.render("mixed", self.network("first", 7),
                            self.network("second", 8, provide_dhcp=False, provide_nat=False))
        self.assertEqual(["10.7.0.1", "10.8.0.1"], rendered.fixed_name_servers(roots["sysconfig"]))
        first, second = Nic(name_servers=("10.7.0.1",)), Nic("10.8.0.9/22", None, ("10.8.0.1",), DOMAIN)
        # netplan takes the server of the first from DHCP, and sysconfig from resolv.conf.
        self.assert_rendered({name: roots.pop(name) for name in ("netplan", "sysconfig")}, Nic(), second)
        self.assert_rendered(roots, first, second)
