# SPDX-License-Identifier: Apache-2.0
"""Sends real packets from the guests, jobs and image downloads of tenants who use no flag for safety: on a new cluster,
and on one that 0.6.0 has set up, where all was open. See machines.py.

The router of the machines' LAN has two web servers: one at its private address, and one at a public address."""

import dataclasses
import json
import pathlib
import re
import subprocess
from collections.abc import Callable, Iterator

import pytest

from machines import PLAIN_SETUP, Machine, booted, check, comes, does, wait_for
from rented import enter_namespace, namespaces_restored
from support import disk_images
from support.image_server import ImageServer
from test_upgrade import INSTALL, wait_for_release

pytestmark = pytest.mark.timeout(3600)
LAN_HOST, PUBLIC_HOST = "10.98.0.1", "198.51.100.80"
SMALL = "--memory 128"
# Prints the name of a target that answers. A web server responds, and an SSH server greets.
KNOCK = (r'printf "GET / HTTP/1.0\r\n\r\n" | timeout 10 nc {host} {port} 2>/dev/null | grep -q .'
         ' && echo "reached {name}"')


@dataclasses.dataclass
class Site:
    machine: Machine
    servers: dict[str, ImageServer]
    targets: dict[str, tuple[str, int]]  # the address and the port, by name

    def run(self, tenant: str, command: str) -> str:
        return does(f"{tenant} runs {command[:60]}", self.machine, f"set -e; export HOME={home_of(tenant)}; {command}")

    def url(self, name: str, path: str) -> str:
        return "http://{}:{}{}".format(*self.targets[name], path)

    def invite(self, tenant: str) -> None:
        """Gives the tenant a login, and the instance box."""
        login = self.run("system", f"sf namespace invite {tenant}; mkdir {home_of(tenant)}")
        self.run(tenant, f"{login.strip()}; sf instance create box tiny {SMALL}")

    def find_targets(self) -> None:
        """The neighbour is an instance of ann. The other tenant, bob, has published a port."""
        self.run("ann", f"sf instance create neighbour tiny {SMALL}")
        nic, = json.loads(self.run("ann", "sf --json instance show neighbour"))["interfaces"]
        self.run("bob", "sf instance publish box 22")
        gateway = json.loads(self.run("bob", "sf --json network show default"))["floating_gateway"]
        self.targets.update({"neighbour": (nic["ipv4"], 22), "tenant": (gateway, 22)})
        for tenant, instance in (("ann", "box"), ("ann", "neighbour"), ("bob", "box")):
            self.run(tenant, f"sf ssh {instance} true")

    def reached(self, tenant: str, command: str) -> set[str]:
        knocks = "; ".join(KNOCK.format(name=name, host=host, port=port) for name, (host, port) in self.targets.items())
        line = f"HOME={home_of(tenant)} {command} '{knocks}; echo done'"
        # An upgrade replaces the gateways, which ends the session.
        printed = wait_for(lambda: re.fullmatch("(?s)(.*)done\n", self.machine.run(line).stdout), 300,
                           f"{tenant} has tried each target", lambda: self.machine.run(line))
        return set(re.findall(r"reached (\w+)", printed[1]))

    def from_guest(self, tenant: str) -> set[str]:
        return self.reached(tenant, "sf ssh box")

    def from_job(self, tenant: str) -> set[str]:
        return self.reached(tenant, f"sf run tiny {SMALL} -- sh -c")

    def from_fetcher(self, tenant: str) -> set[str]:
        """Returns the servers that gave a file. Each other download must have been refused for its address."""
        served = set()
        for name in self.targets:
            url = self.url(name, f"/{tenant}")
            if name in self.servers:
                self.servers[name].offer(f"/{tenant}", disk_images.raw(tenant.encode()))
            done = self.machine.run(f"HOME={home_of(tenant)} sf image fetch {url}", seconds=120)
            if done.returncode == 0:
                served.add(name)
            else:
                check(f"the fetch of {url} is refused", "outside the reach" in done.stderr, done)
        check("only these servers had a request",
              served == {name for name, server in self.servers.items() if server.statuses(f"/{tenant}")})
        return served


def home_of(tenant: str) -> str:
    return "/root" if tenant == "system" else f"/srv/{tenant}"


@pytest.fixture(scope="class")
def set_up(deb: pathlib.Path, tiny: pathlib.Path) -> Iterator[Callable[[str], Site]]:
    """Sets up a cluster with a package, and invites ann and bob."""
    servers: dict[str, ImageServer] = {}

    def make(package: str) -> Site:
        subprocess.run(["ip", "-n", machine.lan, "address", "add", f"{PUBLIC_HOST}/32", "dev", "lan"], check=True)
        with namespaces_restored("net"):
            enter_namespace(machine.lan)
            servers.update(lan=ImageServer(LAN_HOST), public=ImageServer(PUBLIC_HOST))
        (machine.disk / "first.deb").write_bytes(pathlib.Path(package).read_bytes())
        site = Site(machine, servers, {name: (str(one.server_address[0]), one.server_port)
                                       for name, one in servers.items()})
        site.run("system", f"rm -rf /etc/shakenfist; {INSTALL} /srv/first.deb; {PLAIN_SETUP}; "
                           "sf image add tiny /tiny.qcow2; sf image share tiny")
        for tenant in ("ann", "bob"):
            site.invite(tenant)
        site.find_targets()
        return site

    with booted(["first"], {"this.deb": deb, "tiny.qcow2": tiny}) as (machine,):
        yield make
        for server in servers.values():
            server.close()


class TestNewCluster:
    @pytest.fixture(scope="class")
    def site(self, set_up: Callable[[str], Site], deb: pathlib.Path) -> Site:
        return set_up(str(deb))

    def test_a_guest_reaches_its_own_network_and_the_internet(self, site: Site) -> None:
        assert site.from_guest("ann") == {"neighbour", "public"}

    def test_a_job_reaches_only_the_internet(self, site: Site) -> None:
        assert site.from_job("ann") == {"public"}

    def test_the_fetcher_reaches_only_the_internet(self, site: Site) -> None:
        assert site.from_fetcher("ann") == {"public"}

    def test_each_target_answers_once_the_operator_allows_it(self, site: Site) -> None:
        assert "sf namespace reach" not in site.machine.run("sf status").stdout
        site.run("system", f"sf namespace reach ann internet,{LAN_HOST},{site.targets['tenant'][0]}")
        wait_for(lambda: site.from_guest("ann") == set(site.targets), 120, "the guest reaches all targets")


class TestUpgradedCluster:
    @pytest.fixture(scope="class")
    def site(self, set_up: Callable[[str], Site], deb_of: Callable[[str], str], tiny: pathlib.Path) -> Site:
        """Ann has a lab whose group boots from the LAN. Bob, who may reach only the internet, has such an image."""
        site = set_up(deb_of("b8dc2f5a"))
        image = site.servers["lan"].offer("/tiny.qcow2", tiny.read_bytes())
        (site.machine.disk / "ann/lab.json").write_text(json.dumps({
            "name": "lab", "networks": [{"name": "front", "netblock": "10.8.0.0/24"}],
            "groups": [{"name": "web", "keep": 1,
                        "instance": {"image": image, "memory": 128, "networks": ["front"]}}]}))
        site.run("ann", "sf apply /srv/ann/lab.json")
        site.run("system", "sf namespace reach bob internet")
        site.run("bob", f"sf instance create old {image} {SMALL}; sf instance delete old")
        site.run("system", f"{INSTALL} /this.deb")
        wait_for_release(site.machine)
        return site

    def test_an_old_guest_still_reaches_everything(self, site: Site) -> None:
        wait_for(lambda: site.from_guest("ann") == set(site.targets), 120, "the guest reaches all targets")

    def test_an_old_lab_still_applies_and_its_group_gets_members(self, site: Site) -> None:
        assert site.run("ann", "sf apply /srv/ann/lab.json") == "nothing to change\n"
        site.run("ann", "sf group set web --keep 2")
        comes("the new member runs", site.machine, "HOME=/srv/ann sf instance consoledata web-2 | grep 'TINY BOOTED'")

    def test_the_job_of_an_old_tenant_reaches_no_neighbour(self, site: Site) -> None:
        assert site.from_job("ann") == {"public"}

    def test_a_new_tenant_reaches_only_the_internet(self, site: Site) -> None:
        site.invite("cat")
        # Her own network has the same netblock as ann's.
        site = dataclasses.replace(site, targets={name: at for name, at in site.targets.items() if name != "neighbour"})
        assert site.from_guest("cat") == {"public"}
        assert site.from_job("cat") == {"public"}
        assert site.from_fetcher("cat") == {"public"}

    def test_the_status_says_what_to_decide(self, site: Site) -> None:
        status = r"sf status | tr -s ' \n' ' '"
        comes("it lists ann", site.machine, f"{status} | grep 'including your LAN: 1[^a-z]*ann'")
        comes("and bob's image server", site.machine, f"{status} | grep 'bob needs {LAN_HOST}'")
        site.run("system", f"sf namespace reach ann all; sf namespace reach bob internet,{LAN_HOST}")
        comes("both notices go", site.machine, f"{status} | grep Database: | grep -v 'namespace reach'")
        site.run("bob", f"sf instance create again {site.url('lan', '/tiny.qcow2')} {SMALL}")
