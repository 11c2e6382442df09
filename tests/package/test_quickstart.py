# SPDX-License-Identifier: Apache-2.0
"""Follows "Try it" in the README as root without sudo: the quickstart, the next commands, and --stop.

It runs in namespaces whose only way out leads to the servers of outside.py, and beside any quickstart of the caller.
Needs root, the quickstart's packages, and its guest."""

import ctypes
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

import pytest

import outside
from machines import wait_for
from rented import CLONE_NEWNET, namespaces_restored
from support import manual
from support.cluster import ROOT

pytestmark = [pytest.mark.steps, pytest.mark.timeout(7200)]
CLONE_NEWNS = 0x20000
CLOUD = f"tests.quickstart.{os.getpid()}"
BED = pathlib.Path(f"/var/tmp/shakenfist-{CLOUD}")
ON_NODE = ("env", f"SF_HOSTS_DIR={BED}", ROOT / "tests/hosts/hosts", "exec", "h2")
COMMAND = pathlib.Path("/usr/local/bin/sf")


def readme_session():
    """The commands without sudo, each with the output that the README shows."""
    return {command.removeprefix("sudo "): shown for command, shown in manual.session(manual.section("Try it"))}


def firewall_routes_and_mounts():
    """Without the routes to the hosts and the floating addresses, which end with their link."""
    script = "nft list ruleset; ip rule; sysctl net.ipv4.ip_forward; ip route | grep -v sf-bed-; findmnt -R /run/netns"
    return subprocess.check_output(["sh", "-ec", script], text=True)


def machine_state():
    claims = [claim for claim in pathlib.Path("/run").glob("shakenfist-bed-*") if claim.resolve() == BED]
    return socket.if_nameindex(), claims, BED.exists(), COMMAND.is_symlink()


def processes():
    return subprocess.check_output(["pgrep", "--list-full", "--ns", str(os.getpid()), "--nslist", "net"], text=True)


class Newcomer:
    def __init__(self, home, www):
        self.home, self.www = pathlib.Path(home), pathlib.Path(www)
        # This is what root has after su.
        self.environment = {name: value for name, value in os.environ.items()
                            if name not in ("SF_HOSTS_DIR", "SF_OFFLINE", "PYTHONPATH")}
        self.environment.update(HOME=home, PATH="/usr/local/bin:/usr/bin:/bin", SF_TEST_QUICKSTART=CLOUD)
        self.state, self.network, self.packets = machine_state(), firewall_routes_and_mounts(), outside.packets()
        self.processes = processes()
        self.shown = readme_session()
        self.quickstart, self.run, self.create, self.list_instances, _ = self.shown

    def shell(self, command):
        """Shows the output while it comes, and returns it."""
        print(f"$ {command}", flush=True)
        lines = []
        with subprocess.Popen(["timeout", "1h", "bash", "-ec", command], cwd=ROOT, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                for line in process.stdout:
                    lines.append(line)
                    print(re.sub(r"key: \w+", "key: ...", line), end="", flush=True)
            except BaseException:
                process.terminate()  # timeout has its own process group, which no signal of tests/run reaches.
                raise
        assert process.returncode == 0, command
        return "".join(lines)


@pytest.fixture(scope="module")
def own_namespaces(root):
    with namespaces_restored("net", "mnt"), pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            patch.delenv(name)
        if ctypes.CDLL(None).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
            raise OSError("cannot make namespaces")
        # The machine's other programs in that folder stay, because Docker may be among them.
        subprocess.run(["sh", "-ec", f"""mount --make-rprivate /
            mount --bind {COMMAND.parent} /mnt; mount -t tmpfs tmpfs {COMMAND.parent}
            mkdir {COMMAND.parent}/.kept; mount --move /mnt {COMMAND.parent}/.kept; cd {COMMAND.parent}
            find .kept -mindepth 1 -maxdepth 1 ! -name sf -exec ln -s -t . {{}} +"""], check=True)
        yield


@pytest.fixture(scope="module")
def user(own_namespaces):
    with (tempfile.TemporaryDirectory() as home, tempfile.TemporaryDirectory() as www,
          outside.internet(pathlib.Path(www)), socket.create_server(("127.0.0.1", 13000))):
        # This machine already uses the default port and the default floating addresses.
        subprocess.run(["ip", "route", "add", "192.168.20.0/23", "via", outside.SERVER], check=True)
        newcomer = Newcomer(home, www)
        yield newcomer
        subprocess.run([ROOT / "vagrant/quickstart", "--stop"], env=newcomer.environment,
                       capture_output=True, timeout=600, check=True)


def test_the_quickstart_prints_what_the_readme_shows(user):
    said = user.shell(user.quickstart)
    assert "quickstart: OK" in said
    assert re.search("not optimised.*--release|from build/shakenfist_", said)
    assert "sudo" not in said
    assert manual.misfits(user.shown[user.quickstart], said, figures=False) == []
    assert "GuestsEmulated" not in user.shell("sf --json status || test $? = 1")
    assert "http://localhost:13001/ui" in said and "has a route to 192.168.22.0/24" in said
    assert "KVM" in user.shell(re.search("sf-node on a node: +(.*)", said)[1] + " || test $? = 1")


def test_the_next_commands_work(user):
    said = user.shell(user.run)
    assert re.search(r"(?m)^Linux run-", said)
    assert manual.misfits(user.shown[user.run], said) == []
    # The next two print another form into a pipe. test_manual_sessions.py checks what they print on a terminal.
    user.shell(user.create)
    assert re.search(r"(?s)quickstart-1.*quickstart-2.*web1", user.shell(user.list_instances))
    assert "quickstart-2" in user.shell("vagrant/quickstart --status")


def test_the_page_is_on_the_loopback_only(user):
    assert "<title>" in user.shell("curl -sSf http://localhost:13001/ui")
    assert re.fullmatch(r"127\.0\.0\.1:13001\n", user.shell("ss -Htln sport = :13001 | awk '{ print $4 }'"))


def test_a_floating_address_answers_this_machine(user):
    address = user.shell("sf instance float web1 --ports 22 2>/dev/null").strip()
    assert address.startswith("192.168.22.")
    wait_for(lambda: "SSH-2.0" in user.shell(f"socat -T 5 -u TCP:{address}:22,connect-timeout=5 - | head -n 1"), 300,
             "the guest's SSH server answers")


def test_another_namespace_can_run_a_job(user):
    user.shell("sf namespace create visitors; sf namespace add-key visitors first a-long-secret")
    login = "SHAKENFIST_NAMESPACE=visitors SHAKENFIST_KEY=a-long-secret"
    assert re.search(r"(?m)^Linux run-", user.shell(f"{login} {user.run}"))


def test_nothing_has_been_sent_outside(user):
    assert outside.packets() == user.packets


def test_images_and_guests_reach_the_outside(user):
    """The outside server offers the tiny guest at the URL of debian:13."""
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    image = user.www / f"images/cloud/trixie/latest/debian-13-generic-{architecture}.qcow2"
    image.parent.mkdir(parents=True)
    shutil.copy(ROOT / "build/guests" / ("tiny.qcow2" if architecture == "amd64" else "tiny-arm64.qcow2"), image)
    said = user.shell(f"""sf run debian:13 -- sh -c '
        for host in {outside.NAME} {outside.MACHINE}; do
          echo "$host: $(timeout 60 wget -qO- http://$host/ || echo closed)"
        done'""")
    assert f"{outside.NAME}: hello from a server\n" in said
    assert f"{outside.MACHINE}: closed\n" in said


def test_the_addresses_of_the_machine_are_closed(user):
    """From a node, because its own guard would hide a hole from its guests."""
    assert outside.answers(outside.NAME, *ON_NODE)
    # The last two stand for the machine's loopback in slirp4netns.
    for address in (outside.MACHINE, outside.LINK_LOCAL, "10.213.0.2", "10.213.0.3"):
        assert not outside.answers(address, *ON_NODE), address
    later = "198.51.100.3"
    subprocess.run(["ip", "address", "add", f"{later}/24", "dev", "wan"], check=True)
    assert outside.answers(later)
    wait_for(lambda: not outside.answers(later, *ON_NODE), 120, "a new address of the machine is closed")
    assert outside.answers(outside.NAME, *ON_NODE)


def test_firewall_routes_and_mounts_are_unchanged(user):
    assert firewall_routes_and_mounts() == user.network


def test_it_works_without_a_way_out(user):
    assert re.search("(?s)no way out.*quickstart: OK", user.shell("SF_OFFLINE=1 vagrant/quickstart"))
    assert not outside.answers(outside.SERVER, *ON_NODE)
    subprocess.run(["ip", "link", "set", "wan", "down"], check=True)
    said = user.shell("unshare --mount sh -ec 'mount -t tmpfs tmpfs /dev/net; vagrant/quickstart'")
    assert re.search("(?s)no way out.*/dev/net/tun.*quickstart: OK", said)


def test_stop_leaves_nothing(user):
    user.shell(f"SF_HOSTS_DIR={BED} tests/hosts/hosts uplink on")  # so that --stop must end it
    user.shell("vagrant/quickstart --stop")
    assert machine_state() == user.state
    assert user.shell("ss -Htln sport = :13001; ip route show 192.168.22.0/24") == ""
    wait_for(lambda: processes() == user.processes, 120, "the quickstart's processes have ended", processes)
    assert not (user.home / ".shakenfist").exists()
