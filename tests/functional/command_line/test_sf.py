# SPDX-License-Identifier: Apache-2.0
"""sf, the command line: a user's day, and what scripts rely on."""

import base64
import json
import pathlib
import re
import signal
import subprocess
import tempfile
import time

from support import disk_images
from support.case import guest
from support.client import DEADLINE, SSH_KEY
from support.cluster import SF, core, gate
from support.image_server import Held
from support.sf_program import NOT_ALLOWED, NOT_FOUND, REFUSED, UNREACHABLE, USAGE, SfTest

pytestmark = gate
# The script begins with the key of system.
DAY = """\
sf namespace create team1
echo "a long secret" | sf namespace add-key team1 deploy -
export SHAKENFIST_NAMESPACE=team1 SHAKENFIST_KEY="a long secret"
sf network create front 10.0.0.0/24
sf instance create web1 1 256 -d 2@http://example.com/debian.qcow2 -n front@10.0.0.20 -m 'tags=["web"]'
sf instance list
sf instance events web1 --limit 3
sf instance consoledata web1 1000
sf instance reboot web1 --hard
sf instance snapshot web1
sf instance screenshot web1 > web1.png
sf instance vdiconsolefile web1 > web1.vv    # for remote-viewer
sf --json instance show web1
sf instance delete web1
sf network delete front
sf namespace clean --confirm
"""


class CommandLine(SfTest):

    def test_a_screen_is_opened_by_remote_viewer_and_only_where_that_is(self):
        uuid = self.client.create("seen", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.assertIn("is not installed", self.fails(REFUSED, "instance", "screen", "seen", PATH="/nonexistent"))
        with tempfile.TemporaryDirectory() as folder:
            viewer, seen = pathlib.Path(folder) / "remote-viewer", pathlib.Path(folder) / "seen"
            viewer.write_text(f'#!/bin/sh\nstat -c "%a" "$1" >{seen}; cat "$1" >>{seen}\n')
            viewer.chmod(0o755)
            self.sf("instance", "screen", "seen", PATH=f"{folder}:/bin", TMPDIR=folder)
            self.assertRegex(seen.read_text(), r"\A600\n\[virt-viewer\]\n")
            self.assertRegex(self.sf("instance", "vdiconsolefile", "seen"),
                             r"\A\[virt-viewer\]\n(.*\n)*password=\S+\n")
            self.assertEqual([], list(pathlib.Path(folder).rglob("*.vv")))
            viewer.write_text("#!/bin/sh\nexit 3\n")
            self.assertIn("exited with an error", self.fails(REFUSED, "instance", "screen", "seen",
                                                             PATH=f"{folder}:/bin"))
        self.client.delete(uuid)

    def test_a_screen_is_opened_from_any_machine(self):
        uuid = self.client.create("seen", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        with tempfile.TemporaryDirectory() as folder:
            viewer, seen = pathlib.Path(folder) / "remote-viewer", pathlib.Path(folder) / "seen"
            viewer.write_text(f"""#!/usr/bin/python3
import configparser, socket, sys
file = configparser.ConfigParser()
file.read(sys.argv[1])
where = file["virt-viewer"]
assert where["type"] == "vnc"
screen = socket.create_connection((where["host"], int(where["port"])), 30)
open("{seen}", "wb").write(screen.recv(12, socket.MSG_WAITALL))
""")
            viewer.chmod(0o755)
            self.sf("instance", "screen", "seen", PATH=f"{folder}:/bin", TMPDIR=folder)
            self.assertEqual("RFB 003.008\n", seen.read_text())
            self.client.call("POST", f"/instances/{uuid}/poweroff")
            self.assertIn("instance seen is powered off", self.fails(REFUSED, "instance", "screen", "seen",
                                                                     PATH=f"{folder}:/bin"))
        self.client.delete(uuid)

    @core
    def test_a_day_of_a_user_as_a_script(self):
        url = self.images.offer(self.path("debian.qcow2"), guest("tiny"))
        script = DAY.replace("http://example.com/debian.qcow2", url)
        self.assertGreater(script.count("\n"), 10)
        with tempfile.TemporaryDirectory() as folder:  # the script saves a picture there
            done = subprocess.run(["bash", "-euxc", script], env=self.environment(self.admin),
                                  cwd=folder, text=True, capture_output=True, timeout=180)
        self.assertEqual(0, done.returncode, f"{done.stdout}{done.stderr}\n{self.node.tail()}")
        for expected in (r"\nName: +web1\n", r"\nState: +created\n", r'\nMetadata: +\{"tags":\["web"\]\}\n',
                         r"10\.0\.0\.20", r"\nTIME +NODE +TYPE +SECONDS +MESSAGE\n"):
            self.assertRegex(done.stdout, expected)
        self.assertNotIn("a long secret", done.stdout)
        self.sf("namespace", "delete", "team1", client=self.admin)

    def test_what_an_instance_is_told_and_tells(self):
        self.sf("network", "create", "wire", "10.9.0.0/24", "--no-nat")
        made = json.loads(self.sf(
            "--json", "instance", "create", "power", "1", "64", "--force", "-d", f"1@{self.empty}",
            "-N", "network_uuid=wire,address=10.9.0.7", "-m", "colour=green"))
        self.assertEqual(("created", {"colour": "green"}), (made["state"], made["metadata"]))
        self.assertEqual("10.9.0.7", made["interfaces"][0]["ipv4"])

        table = self.sf("instance", "list").splitlines()
        self.assertEqual("UUID", table[0].split()[0])
        row = next(line for line in table if line.startswith(made["uuid"]))
        self.assertEqual(table[0].index("STATE"), row.index("created"))
        self.assertIn(f"{made['uuid']},power,{self.client.namespace},1,64,{made['node']},on,created,10.9.0.7\n",
                      self.sf("--simple", "instance", "list"))
        self.assertIn(f"uuid:{made['uuid']}\n", self.sf("instance", "show", "power", "--simple"))
        self.assertEqual(self.client.call("GET", "/instances/power"),
                         json.loads(self.sf("--json", "instance", "show", "power")))
        self.assertIn("10.9.0.7", self.sf("network", "instances", "wire"))
        nic = made["interfaces"][0]["uuid"]
        self.assertIn(nic, self.sf("instance", "interfaces", "power"))
        self.assertIn("10.9.0.7", self.sf("interface", "show", nic))

        self.sf("instance", "poweroff", "power")
        self.wait_power(made["uuid"], "off")
        self.assertIn("is off: it cannot be paused", self.fails(REFUSED, "instance", "pause", "power"))
        self.sf("instance", "poweron", "power")
        self.wait_power(made["uuid"], "on")
        self.sf("instance", "pause", "power")
        self.wait_power(made["uuid"], "paused")
        self.sf("instance", "unpause", "power")
        self.sf("instance", "set-metadata", "power", "tags", '["a"]')
        self.sf("instance", "delete-metadata", "power", "colour")
        self.assertEqual({"tags": ["a"]}, self.client.show("power")["metadata"])
        self.assertIn("instance created", self.sf("instance", "events", "power", "-l", "20"))
        self.assertEqual(2, len(self.sf("instance", "events", "power", "-l", "1").splitlines()))
        self.sf("instance", "consoledelete", "power")
        self.sf("instance", "consoledata", "power", "100")
        self.sf("instance", "delete", "power")
        self.assertEqual("deleted", self.client.show(made["uuid"])["state"])
        self.sf("namespace", "clean", "--confirm")
        self.assertEqual([], self.client.call("GET", "/networks"))

    def test_the_value_of_a_switch_is_obeyed(self):
        client = self.new_namespace()
        self.sf("network", "create", "kept", "10.6.0.0/24", "--nat=false", "--no-dhcp=No", client=client)
        for value in ("false", "False", "no", "0"):
            self.assertIn("confirm", self.fails(REFUSED, "namespace", "clean", f"--confirm={value}", client=client))
        for flag in ("--confirm", "--yes"):
            for value in ("maybe", ""):
                self.assertIn(f"{flag} must be true or false, not '{value}'",
                              self.fails(USAGE, "namespace", "clean", f"{flag}={value}", client=client))
        self.assertEqual([(False, True)],
                         [(one["provide_nat"], one["provide_dhcp"]) for one in client.call("GET", "/networks")])
        self.sf("namespace", "clean", "--confirm=true", client=client)
        self.assertEqual([], client.call("GET", "/networks"))
        self.sf("network", "create", "again", "10.6.0.0/24", client=client)
        self.sf("namespace", "clean", "--yes", client=client)
        self.assertEqual([], client.call("GET", "/networks"))

    def test_an_instance_is_as_the_flags_say(self):
        self.sf("network", "create", "deck", "10.6.0.0/24", "--dhcp", "--nat")
        script = base64.b64encode(b"#!/bin/sh\n").decode()
        done = self.run_sf(
            "--json", "instance", "create", "flagged", "1", "0.25G", "-d", self.empty, "-d", "1G",
            "-D", "size=1,bus=usb", "-f", "deck@10.6.0.9", "--ports", "22", "-I", SSH_KEY, "-U", script,
            "-s", "sf-agent", "-p", self.node.name, "-V", "model=vga,memory=8192,vdi=vnc")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        made = json.loads(done.stdout)
        self.assertEqual(
            (256, SSH_KEY, script, ["sf-agent"], self.node.name, "openstack-disk",
             {"model": "vga", "memory": 8192, "vdi": "vnc"}),
            tuple(made[key] for key in ("memory", "ssh_key", "user_data", "side_channels", "node",
                                        "configdrive", "video")))
        self.assertEqual([("vda", "virtio"), ("vdc", "virtio"), ("sdd", "usb")],
                         [(disk["device"], disk["bus"]) for disk in made["disks"]])
        interface, = made["interfaces"]
        self.assertEqual("10.6.0.9", interface["ipv4"])
        self.assertTrue(interface["floating"])
        self.assertEqual([22], interface["open_ports"])
        self.sf("instance", "rm", "flagged")
        self.sf("network", "rm", "deck")

    def test_a_person_at_a_terminal_sees_names_and_their_own_time(self):
        uuid = json.loads(self.sf("--json", "instance", "create", "seen", "1", "2G", "-d", "1", "--async",
                                  "continue"))["uuid"]
        self.assertEqual(2048, self.client.show(uuid)["memory"])
        status, table = self.typed("instance", "ls")
        self.assertEqual(0, status)
        self.assertRegex(table, r"\ANAME +STATE .*\r\nseen ")
        self.assertNotIn(uuid, table)
        self.assertIn(uuid, self.typed("instance", "ls", "--uuid")[1])
        self.assertRegex(self.typed("instance", "events", "seen", "-l", "1", TZ="CET-1")[1], r":\d\d CET ")
        self.assertTrue(self.typed("--json", "instance", "show", "seen")[1].startswith('{\r\n  "'))
        self.client.wait(uuid, "created")
        self.sf("instance", "rm", "seen")

    def test_a_terminal_has_the_words_of_the_page_and_create_ends_with_the_login(self):
        client = self.new_namespace()
        self.sf("namespace", "limit", client.namespace, "--memory", "2G", client=self.admin)

        def shown(*words):
            status, text = self.typed(*words, client=client)
            self.assertEqual(0, status, text)
            return text.replace("\r", "")

        made = shown("instance", "create", "box", self.empty, "--memory", "128", "--password", "-I", SSH_KEY)
        self.assertRegex(made, r"State: +Running\n(.*\n)+Disk: +\d+ GB\n(.*\n)+"
                               r".*shown only once\): \S{19}\nTo log in: sf ssh box\n\Z")
        self.assertRegex(shown("instance", "show", "box"), r"image \+ 8 GB")
        self.assertNotIn("password", client.show("box"))
        self.sf("instance", "poweroff", "box", client=client)
        self.assertRegex(shown("instance", "list"), r"box +Off .* 128 MiB")
        self.assertRegex(shown("network", "show", "default"),
                         r"May reach outside: +internet\nLimited by: +its namespace .*administrator")
        self.assertRegex(shown("network", "reach", "default", "none"), r"May reach outside: +nothing")
        self.assertRegex(shown("namespace", "show", client.namespace), r"Memory +128 MiB +2 GiB")
        self.sf("group", "create", "herd", self.empty, "--keep", "0", "-I", SSH_KEY, client=client)
        self.sf("group", "publish", "herd", "80", client=client)
        self.assertRegex(shown("group", "show", "herd"), r"Published ports: +\S+.80 to 80\n")
        status, asked = self.typed("namespace", "delete-key", client.namespace, "k", keys="n\n", client=client)
        self.assertEqual((REFUSED, True), (status, "last key" in asked))

    @core
    def test_a_login_asks_for_the_key_and_keeps_it(self):
        nothing = {"SHAKENFIST_API_URL": "", "SHAKENFIST_NAMESPACE": "", "SHAKENFIST_KEY": ""}
        with tempfile.TemporaryDirectory() as home:
            file = pathlib.Path(home) / ".shakenfist"
            words = ("--namespace", self.client.namespace, "login", self.node.url)
            status, shown = self.typed(*words, keys="wrong\n", HOME=home, **nothing)
            self.assertEqual(NOT_ALLOWED, status, shown)
            self.assertFalse(file.exists())
            status, shown = self.typed(*words, keys=f"{self.client.key}\n", HOME=home, **nothing)
            self.assertEqual(0, status, shown)
            self.assertNotIn(self.client.key, shown)
            self.assertEqual(0o600, file.stat().st_mode & 0o777)
            self.assertIn("NAME", self.sf("instance", "list", HOME=home, **nothing))
            # A bare host means HTTPS and the usual port, so this node gets no key.
            host = self.bed.address("h1")
            self.assertIn(f"your key was not sent; to send it unencrypted, run sf login {self.node.url}\n",
                          self.fails(UNREACHABLE, *words[:-1], host, "--key", self.client.key, HOME=home, **nothing))
            self.assertIn(f"https://{self.node.address}",
                          self.fails(UNREACHABLE, "instance", "list", SHAKENFIST_API_URL=self.node.address))
            self.assertIn(f"{file} was ignored because it is for {self.node.url}",
                          self.fails(USAGE, "instance", "list", HOME=home,
                                     **{**nothing, "SHAKENFIST_API_URL": "http://elsewhere"}))

    def test_several_objects_are_a_line_each(self):
        for name in ("one", "two"):
            self.client.create(name, self.empty)
        done = self.run_sf("instance", "rm", "one", "none", "two")
        self.assertEqual((NOT_FOUND, "one: done\ntwo: done\n"), (done.returncode, done.stdout))
        self.assertRegex(done.stderr, r"\Asf: none: .*not found.*\n\Z")
        self.assertEqual(set(), {"one", "two"} & {one["name"] for one in self.client.call("GET", "/instances")})

    def test_what_was_probably_meant_is_suggested(self):
        for words, meant in ((("instances", "list"), "did you mean instance?"),
                             (("list", "instances"), "did you mean sf instance list?"),
                             (("instance", "lst"), "did you mean list?"),
                             (("instance", "list", "--al"), "did you mean --all?"),
                             (("instance", "create"), "usage: sf instance create name [image | cpus memory]")):
            self.assertIn(meant, self.fails(USAGE, *words))
        self.assertIn("Example:", self.sf("help", "instance", "create"))
        self.assertNotIn("did you mean", self.fails(USAGE, "instance", "list", "--env"))
        self.assertRegex(self.sf("help", "run"), r"(?s)--in .*--memory .*More options:.*--boot-timeout .*--videospec ")

    def test_a_guest_is_asked_to_shut_down_or_is_switched_off(self):
        uuid = self.client.create("deaf", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.fails(NOT_FOUND, "instance", "stop", "nobody")
        self.sf("--async", "continue", "instance", "stop", "deaf")  # does not wait for the guest
        self.assertEqual("on", self.client.show(uuid)["power_state"])
        self.sf("instance", "poweroff", "deaf")
        self.sf("instance", "stop", "deaf")  # it is already off
        self.sf("instance", "start", "deaf")
        self.wait_power(uuid, "on")
        self.client.delete(uuid)

    def test_the_range_of_a_lifetime_is_given_in_days(self):
        name = self.client.namespace
        for words in (("invite", name), ("add-key", name, "long", "a long secret")):
            self.assertIn("--expires is 9999 d, but must be between 1 s and 3660 d",
                          self.run_sf("namespace", *words, "--expires", "9999d").stderr)

    def test_what_is_lent_has_limits_and_an_end(self):
        client = self.new_namespace()
        space = client.namespace
        self.assertRegex(self.sf("namespace", "limit", space, "--cpus", "4", "--instances", "1",
                                 client=self.admin), "(?m)^Limits: .*instances")
        self.sf("--async", "continue", "instance", "create", "only", "1", "128", "-d", "1",
                "--delete-after", "8h", "--encodeduserdata", "IyEvYmluL3NoCg==", client=client)
        self.assertAlmostEqual(time.time() + 8 * 3600, client.show("only")["delete_at"], delta=60)
        self.assertIn(f"instance quota exceeded in namespace {space}: 1 of 1 used", self.fails(
            REFUSED, "instance", "create", "more", "1", "128", "-d", "1", client=client))
        self.sf("instance", "delete-after", "only", "2d", client=client)
        self.assertAlmostEqual(time.time() + 2 * 86400, client.show("only")["delete_at"], delta=60)
        self.sf("instance", "delete-after", "only", "never", client=client)
        self.assertIsNone(client.show("only")["delete_at"])
        self.sf("namespace", "add-key", space, "visitor", "-", "--read-only", "--expires", "30d",
                client=client, stdin="a passing visitor\n")
        visitor = self.node.client(space, "a passing visitor")
        self.assertIn("only", self.sf("instance", "list", client=visitor))
        self.assertIn("is read-only", self.fails(REFUSED, "instance", "delete", "only", client=visitor))
        self.assertEqual(["IyEvYmluL3NoCg==", None], [one.show("only")["user_data"] for one in (client, visitor)])
        self.assertIn("is read-only", self.fails(REFUSED, "instance", "consoledata", "only", client=visitor))
        self.assertIn("cannot export with a read-only key", self.fails(REFUSED, "export", client=visitor))
        self.assertIn("is read-only", self.fails(REFUSED, "apply", "--dry-run", "-", client=visitor,
                                                 stdin="name: lab\nnetworks:\n  - {name: lan, netblock: auto}\n"))

    @core
    def test_scripts_can_tell_failures_apart(self):
        self.assertIn("not found", self.fails(NOT_FOUND, "instance", "show", "nobody"))
        self.assertIn("not found", self.fails(NOT_FOUND, "network", "delete", "a/b"))
        self.fails(REFUSED, "network", "create", "bad", "10.0.0.1/24")
        self.fails(REFUSED, "instance", "delete-all")  # without --confirm
        self.fails(NOT_ALLOWED, "node", "list")
        self.fails(NOT_ALLOWED, "instance", "list", SHAKENFIST_KEY="wrong")
        self.fails(NOT_ALLOWED, "instance", "list", SHAKENFIST_NAMESPACE="nobodys")
        self.assertIn("127.0.0.1:1", self.fails(UNREACHABLE, "instance", "list",
                                                SHAKENFIST_API_URL="http://127.0.0.1:1"))
        with open("/dev/full", "w") as full:
            done = subprocess.run([str(SF), "instance", "list"], env=self.environment(), stdout=full,
                                  stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        self.assertEqual((REFUSED, "sf: No space left on device\n"), (done.returncode, done.stderr))
        self.fails(USAGE, "instance")
        self.fails(USAGE, "instance", "shwo", "web1")
        self.fails(USAGE, "instance", "create", "w", "1", "256")  # without a disk
        self.fails(USAGE, "instance", "events", "w", "--limit", "many")
        self.fails(USAGE, "instance", "list", SHAKENFIST_KEY="")

    def test_a_wait_that_fails_or_ends_says_so_and_shows_the_object(self):
        done = self.run_sf("instance", "create", "broken", "1", "256", "-d",
                           f"1@http://{self.bed.settings['BED_MACHINE']}:1/none.qcow2")
        self.assertEqual(REFUSED, done.returncode, done.stderr)
        self.assertRegex(done.stderr, r"sf: broken is in state error: .*none.qcow2")
        self.assertRegex(done.stdout, r"\nState: +error\n")
        self.fails(REFUSED, "instance", "await", "broken")

        held = self.enterContext(Held(disk_images.qcow2()))
        url = self.offer("slow.qcow2", held)
        self.sf("--async", "continue", "instance", "create", "slow", "1", "256", "-d", f"1@{url}")
        # On a terminal, sf shows the progress of a wait on one line, and clears it at the end.
        status, shown = self.on_terminal("instance", "await", "slow", interrupt=True)
        self.assertEqual(-signal.SIGINT, status, shown)
        self.assertRegex(shown, r"\r\x1b\[Kslow: starting.*  \d+ s")
        self.assertTrue(shown.endswith("\r\x1b[KStopped waiting; the operation continues in the background.\r\n"),
                        shown)
        status, shown = self.on_terminal("instance", "await", "slow", on_output=held.release)
        self.assertEqual(0, status, shown)
        self.assertTrue(shown.endswith("\r\x1b[K"), shown)

    def test_keys_come_by_stdin_and_settings_from_a_file(self):
        name = self.client.namespace
        self.sf("namespace", "add-key", name, "second", "-", stdin="first secret\n")
        self.sf("namespace", "update-key", name, "second", "-", stdin="other secret\n")
        with tempfile.TemporaryDirectory() as home:
            file = pathlib.Path(home) / ".shakenfist"
            file.write_text(json.dumps(
                {"apiurl": f"{self.node.url}/", "namespace": name, "key": "other secret"}))
            only_home = {"HOME": home, "SHAKENFIST_API_URL": "", "SHAKENFIST_NAMESPACE": "",
                         "SHAKENFIST_KEY": ""}
            self.assertIn("second", self.sf("namespace", "show", name, **only_home))
            self.assertIn("second", self.sf("namespace", "show", name,
                                            **{**only_home, "SHAKENFIST_API_URL": self.node.url}))
            # sf does not send the key to another server: that is a usage error before any request.
            self.fails(USAGE, "instance", "list",
                       **{**only_home, "SHAKENFIST_API_URL": "http://127.0.0.1:1"})
        self.sf("namespace", "delete-key", name, "second")
        self.fails(NOT_ALLOWED, "instance", "list", SHAKENFIST_KEY="other secret")

    def test_administrators_see_nodes(self):
        self.assertIn("role/network-services", str(self.admin.call("GET", "/admin/locks")))
        self.assertIn("process_cpu_fraction_sf-node", self.admin.call("GET", f"/nodes/{self.node.name}/processmetrics"))
        self.assertRegex(self.sf("node", "list", client=self.admin), r"\nh1 +\S+ +created +\S+( +\d+){6} ")
        self.fails(NOT_FOUND, "node", "delete", "nobody", client=self.admin)
        self.run_sf("node", "drain", "h1", client=self.admin).check_returncode()  # It may name files of earlier tests.
        self.assertRegex(self.sf("node", "show", "h1", client=self.admin), r"Drained: +true\n")
        self.sf("node", "undrain", "h1", client=self.admin)
        self.sf("node", "events", "h1", "-t", "audit", "-l", "1", client=self.admin)
        self.assertRegex(self.sf("node", "show", "h1", client=self.admin), r"Name: +h1\n")

    @core
    def test_a_shell_completes_words_and_names(self):
        self.sf("network", "create", "front-door", "10.8.0.0/24")
        for shell in (
                ("bash", "-c", 'eval "$(sf completion bash)"; COMP_WORDS=(sf network show fr); '
                               'COMP_CWORD=3; _sf; echo "${COMPREPLY[*]}"'),
                # Without zsh's line editor, this prints the words that the editor would get.
                ("zsh", "-fc", 'compdef() {}; compadd() { shift; print -l -- "$@" }; '
                               'eval "$(sf completion zsh)"; words=(sf network show fr); CURRENT=4; _sf')):
            with self.subTest(shell[0]):
                done = subprocess.run(shell, env=self.environment(), text=True, capture_output=True,
                                      timeout=DEADLINE)
                self.assertEqual(("front-door\n", ""), (done.stdout, done.stderr))
        for words, completed in ((("im",), "image\n"), (("image", "del"), "delete\ndelete-version\n"),
                                 (("instance", "snapshot", "x", "--kee"), "--keep\n"),
                                 (("instance", "vdi"), "")):  # Only the reference lists vdiconsolefile.
            self.assertEqual(completed, self.sf("complete", "--", *words))
        self.sf("network", "delete", "front-door")

    def test_every_verb_explains_itself(self):
        for noun in ("instance", "network", "interface", "namespace", "image", "node"):
            listed = self.sf(noun, "--help").partition("\nUsage:")[2]
            verbs = re.findall(r"^  ([a-z][a-z-]+)  ", listed, re.M)
            self.assertGreater(len(verbs), 2, listed)
            for verb in verbs:
                text = self.sf(noun, verb, "--help")
                self.assertIn("Example:", text)
                # The help names API calls. Each must be a route: not "path not found", and not 405.
                for method, path in re.findall(r"([A-Z]+)\s(/[^ ,\n]*)", text.partition("API: ")[2]):
                    path = re.sub(r"\{(?:(\w+)\|)?\w+\}", lambda m: m[1] or "nobody", path)
                    answer = self.admin.request(method, path)
                    self.assertNotEqual(405, answer.status, f"{method} {path}")
                    self.assertNotIn("path not found", answer.text, f"{method} {path}")
        self.assertRegex(self.sf("version"), r"^sf \d+\.\d+\.\d+(\+g[0-9a-f]{7})?\n$")
