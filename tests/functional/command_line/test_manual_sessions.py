# SPDX-License-Identifier: Apache-2.0
"""Types the sessions of the manual on a terminal, and compares what they print with what the manual shows.

The cluster is like that of the quickstart. Where a page needs no booted guest, the image "tiny" is one that only idles,
except with SF_LONG=1."""

import os
import pathlib
import pty
import re
import shlex
import subprocess
import tempfile
import unittest

from support import disk_images, manual
from support.case import guest
from support.cluster import LONG, SF, SYSTEM_KEY, Node, gate, logs, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
FLOATING_NETWORK = "192.168.93.0/24"  # must differ from other clusters on these hosts
PATIENCE = 600  # seconds that tiny guests may take to boot on a busy machine
# These commands change nothing. They are repeated until their output fits, because the cluster may still be at work.
READS = re.compile(r"curl -s http|sf (status|events)|sf \w+ (list|show|events|ping|consoledata|addresses|operations)\b"
                   r"|sudo sf-node members")
# The figures in the output of these commands depend on the machine.
MEASURES = re.compile(r"sf (status|node list|image|build|network ping)|sudo sf-node members")


def on_terminal(command, environment, folder):
    """Runs a command whose output goes to a terminal. Returns its exit status, and the text that stays there."""
    leader, follower = pty.openpty()
    shown = b""
    with subprocess.Popen(["timeout", "--foreground", str(PATIENCE), *command], env=environment, cwd=folder,
                          stdin=subprocess.DEVNULL, stdout=follower, stderr=follower,
                          start_new_session=True) as process:
        os.close(follower)
        try:
            while piece := os.read(leader, 4096):
                shown += piece
        except OSError:
            pass  # Reading fails when the program has closed the terminal.
    os.close(leader)
    lines = re.sub(r"\r+\n", "\n", shown.decode(errors="replace"))
    # Lines of progress are overwritten, and "sf: waiting" appears only if the machine is slow.
    return process.returncode, re.sub(r"(?m)^.*\r|\x1b\[[\d;?]*[A-Za-z]|^sf: waiting: .*\n", "", lines)


class Comparison(unittest.TestCase):
    TABLE = "NAME  NODE  ADDRESS   CPUS\nweb-1  h1  10.0.0.2  1\nweb-2  h2  10.0.0.3  1\n"

    def test_addresses_nodes_widths_and_order_may_differ(self):
        printed = "NAME NODE ADDRESS CPUS\n\nweb-2 h3 10.9.0.17 1\nweb-1 h2 10.9.0.5 1\n"
        self.assertEqual([], manual.misfits(self.TABLE, printed))

    def test_words_and_figures_must_not_differ(self):
        more = self.TABLE.replace("3  1", "3  2")
        self.assertEqual(["not printed: web-2 NODE ADDRESS 1", "not shown: web-2 NODE ADDRESS 2"],
                         manual.misfits(self.TABLE, more))
        self.assertEqual([], manual.misfits(self.TABLE, more, figures=False))
        self.assertEqual(["not shown: a warning"], manual.misfits("", "a warning\n"))

    def test_only_what_is_marked_may_be_left_out(self):
        self.assertEqual([], manual.misfits("web-… 1\nweb-1 h1 10.0.0.2 1\n…\n", self.TABLE))
        self.assertEqual(["not printed: web-1 …"], manual.misfits("web-1 …\nweb-1 …\n…\n", self.TABLE))


class Sessions(ThreeNodes):
    prefix, port = "manual", 19700
    options = {"FLOATING_NETWORK": FLOATING_NETWORK}
    login = ("system", SYSTEM_KEY)

    @classmethod
    def make(cls, host, name):
        """The nodes have the names of those in the quickstart."""
        node = Node(cls.bed, host, database=cls.database, port=cls.port, storage=f"/srv/{name}", **cls.options)
        node.log = logs() / f"{name}.log"
        return node

    @classmethod
    def tearDownClass(cls):
        for node in cls.nodes:
            if node.running():
                node.stop()
        super().tearDownClass()

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.admin = self.nodes[0].client()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.type, "sf --async block namespace clean system --confirm")
        self.addCleanup(self.delete_groups)

    def delete_groups(self):
        for group in self.admin.call("GET", "/groups"):
            self.type(f"sf --async block group delete {group['uuid']}")

    def prepare(self, *commands, boots=False, key=True):
        """Gives the reader the image of the quickstart and an SSH key, and types what a page takes for granted."""
        (self.folder / "disk.qcow2").write_bytes(guest("tiny") if boots or LONG else disk_images.qcow2("32M"))
        self.type("sf image add tiny disk.qcow2 && sf image share tiny")
        if key:
            self.type("mkdir .ssh && ssh-keygen -qt ed25519 -N '' -C me -f .ssh/id_ed25519")
        for command in commands:
            self.type(command)

    def network_node(self):
        return self.node_named(wait_for(lambda: self.holder(self.nodes[0])[0], 60, "a node serves the networks"))

    def run_command(self, command):
        """Runs sf-node on the network node, and all other commands as the reader."""
        if (words := shlex.split(command.removeprefix("sudo ")))[0] == "sf-node":
            node = self.network_node()
            return on_terminal(node.command(*words[1:]), node.environment(), self.folder)
        return on_terminal(["bash", "-o", "pipefail", "-c", command], {
            "PATH": f"{SF.parent}:{os.environ['PATH']}", "HOME": str(self.folder), "TZ": "UTC",
            "SHAKENFIST_API_URL": self.nodes[0].url, "SHAKENFIST_NAMESPACE": self.login[0],
            "SHAKENFIST_KEY": self.login[1]}, self.folder)

    def type(self, command):
        status, printed = self.run_command(command)
        self.assertEqual(0, status, f"$ {command}\n{printed}")
        return printed

    def check(self, command, shown):
        def differences(printed):
            return manual.misfits(shown, printed, figures=not MEASURES.match(command))

        def fits():
            last[:] = self.run_command(typed)
            return last[0] == 0 and not differences(last[1])

        if login := re.match(r"sf ssh ([\w-]+)", command):
            # On a busy machine, the SSH server may answer long before the node has the keys. sf then prints a hint.
            wait_for(lambda: self.nodes[0].client(*self.login).show(login[1])["login"]["host_keys"], PATIENCE,
                     "the guest reports its host keys")
        typed, last = self.adapt(command), []
        if READS.match(command):
            wait_for(fits, PATIENCE, f"the output of '{command}' fits",
                     lambda: "\n".join([f"exit status {last[0]}", last[1], *differences(last[1])]))
            return last[1]
        printed = self.type(typed)
        self.assertEqual([], differences(printed), f"\n$ {command}\n{printed}")
        return printed

    def adapt(self, command):
        """The host infra plays the reader's machine where that sends packets to floating addresses."""
        if not command.startswith("curl -s http://192.168.20."):
            return command
        self.bed.run("infra", "ip", "route", "replace", FLOATING_NETWORK, "dev", "under")  # as the quickstart does
        self.addCleanup(self.bed.run, "infra", "ip", "route", "flush", FLOATING_NETWORK)
        address = self.admin.call("GET", "/groups/web")["address"]
        command = re.sub(r"http://[\d.]+", f"-m 5 --noproxy '*' http://{address}", command)
        return shlex.join(self.bed.inside("infra", "sh", "-c", command))

    def follow(self, text):
        """Saves the files of a text, types its sessions, and returns what they have printed."""
        for name, content in manual.files(text).items():
            (self.folder / name).write_text(content.replace("debian:13", "tiny"))
        session = manual.session(text)
        self.assertTrue(session)
        return "".join(self.check(command, shown) for command, shown in session)

    def forget_namespaces(self, *names):
        for name in names:
            self.addCleanup(self.type, f"sf --async block namespace clean {name} --confirm && "
                                       f"sf namespace delete {name}")

    def follow_as_tenant(self, text, first_section, namespace):
        """An administrator types the first section, and the namespace that it creates types the others."""
        self.addCleanup(self.type, f"sf --async block namespace delete {namespace} --with-content --children")
        self.addCleanup(vars(self).pop, "login", None)
        by_administrator = manual.section(first_section)
        invitation = self.follow(by_administrator)
        self.login = namespace, re.search(r"--key (\w+)", invitation)[1]
        self.follow(text.replace(by_administrator, ""))

    # ---- the README and the tutorial -------------------------------------------------------------

    def test_try_it(self):
        # tests/package/test_quickstart.py checks the output of the quickstart itself, and of sf run.
        self.prepare("sf network create quickstart 10.42.0.0/24",
                     *(f"sf instance create quickstart-{n} 1 128 -d tiny -n quickstart@10.42.0.1{n} -p h{n}"
                       for n in (1, 2)), key=False)
        _, _, create, listing, _ = manual.session(manual.section("Try it"))
        self.check(*create)
        self.check(*listing)

    def test_the_tutorial(self):
        self.prepare(boots=True, key=False)
        page = manual.page("first-steps.md")
        # The login costs another boot, and the rest of the tutorial does not need it.
        self.follow(page if LONG else page.replace(manual.section("Log in to an instance"), ""))

    # ---- tasks for users -------------------------------------------------------------------------

    @slow
    def test_instances(self):
        self.prepare(boots=True)
        self.follow(manual.page("instances.md"))

    @slow
    def test_logging_in_and_the_agent(self):
        self.prepare("sf instance create box tiny", boots=True)
        logins, agent = manual.page("logging-in.md").split("\n## The agent\n")
        self.follow(logins)
        wait_for(lambda: self.admin.show("box")["agent_state"] == "ready", PATIENCE, "the agent is ready")
        self.follow(agent)
        self.assertEqual("hello\n", (self.folder / "fetched").read_text())

    @slow
    def test_troubleshooting(self):
        self.prepare("sf instance create db tiny", boots=True)
        self.follow(manual.page("troubleshooting.md"))
        self.assertEqual(b"\x89PNG", (self.folder / "db.png").read_bytes()[:4])

    @slow
    def test_run(self):
        self.prepare(boots=True)
        self.follow(manual.page("ci.md"))

    @slow
    def test_images(self):
        self.prepare(boots=True)
        (self.folder / "disk.qcow2").write_bytes(disk_images.qcow2("32M"))
        self.follow(manual.page("images.md"))

    @slow
    def test_snapshots_and_publishing(self):
        self.prepare("sf instance create box tiny && sf --async block instance execute box true")
        self.follow(manual.page("snapshots.md").replace(manual.section("A service with data"), ""))
        self.follow(manual.page("publishing.md"))

    @slow
    def test_a_service_with_data(self):
        self.prepare()
        self.follow(manual.section("A service with data"))

    @slow
    def test_networks(self):
        self.prepare(boots=True)
        self.follow(manual.page("networks.md"))

    @slow
    def test_groups(self):
        self.prepare()
        self.follow(manual.page("groups.md"))

    # ---- tasks for operators ---------------------------------------------------------------------

    def test_sharing(self):
        self.forget_namespaces("ops", "team1")
        self.addCleanup(self.type, "sf namespace default-reach internet")
        self.follow(manual.page("sharing.md").partition("\n## Delegating namespaces\n")[0])

    def test_delegation(self):
        self.prepare()
        self.follow_as_tenant(manual.chapter("Delegating namespaces"), "Giving a budget", "net101")

    @slow
    def test_a_class(self):
        self.prepare()
        self.follow_as_tenant(manual.page("classes.md"), "Setting up the teacher", "net101")

    @slow
    def test_a_team(self):
        self.prepare("ssh-keygen -qt ed25519 -N '' -C bob -f bob", boots=True)
        text = manual.chapter("Development VMs for a team") + manual.chapter("Taking access away")
        self.follow_as_tenant(text, "Inviting the team", "dev")

    def test_watching_and_draining(self):
        self.keep_role_from(self.nodes[2])  # Otherwise the role would be moving during "sf status".
        self.prepare("sf instance create box tiny -p h3")
        self.addCleanup(self.type, "sf node undrain h3")
        draining = manual.section("Draining a node")
        self.follow(draining)
        self.type("sf instance delete box")
        self.follow(manual.page("operating.md").replace(draining, ""))
        self.follow(manual.page("people.md"))

    @slow
    def test_a_failure(self):
        self.addCleanup(super().setUp)
        next(node for node in self.nodes[:0:-1] if node is not self.network_node()).kill()
        self.follow(manual.page("failures.md"))

    def test_backups(self):
        serving = self.nodes[0]
        empty = Node(self.bed, serving.host, name="manual-empty", storage="/srv/manual-empty",
                     database="sf_manual_empty")
        self.bed.run(serving.host, "mkdir", "-p", "/var/backups")
        self.addCleanup(self.bed.run, serving.host, "rm", "-f", "/var/backups/shakenfist.backup")
        for node, (command, shown) in zip((serving, empty), manual.session(manual.page("backups.md")), strict=True):
            status, printed = on_terminal(node.command(*shlex.split(command)[1:]), node.environment(), self.folder)
            self.assertEqual((0, []), (status, manual.misfits(shown, printed, figures=False)), printed)

    # ---- reference -------------------------------------------------------------------------------

    def test_reference(self):
        self.prepare()
        self.follow(manual.page("sf.md"))
        self.follow(manual.page("api.md"))
        self.follow(manual.page("options.md"))
