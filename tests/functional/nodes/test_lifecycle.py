# SPDX-License-Identifier: Apache-2.0
"""The daemon starts, stops, starts again, and meets a second daemon; and
the output of subcommands."""

import base64
import os
import signal
from concurrent.futures import ThreadPoolExecutor

from support import disk_images
from support.case import NodeTest
from support.cluster import Node, core, gate, slow, wait_for
from support.image_server import Held
from support.times import timed, within

pytestmark = gate


class StopAndStart(NodeTest):
    on_victim = True

    def setUp(self):
        self.addCleanup(lambda: self.node.running() or self.node.start())

    @core
    def test_sigterm_ends_it_and_leaves_instances_running(self):
        uuid = self.client.create("survivor", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        qemu = self.node.qemu(uuid)
        self.assertEqual(0, self.node.stop())
        self.assertEqual(qemu, self.node.qemu(uuid))
        state = self.bed.sql(self.node.database, "SELECT state FROM nodes")
        self.assertEqual([["stopped"]], state)

        self.node.start()
        self.assertEqual("created", self.admin.call("GET", "/nodes/h2")["state"])
        self.assertEqual("on", self.client.show(uuid)["power_state"])
        self.client.wait(self.client.create("next", self.empty)["uuid"], "created")
        self.assertEqual(qemu, self.node.qemu(uuid))

    def test_sigterm_waits_for_no_download_and_the_next_start_does_the_rest(self):
        held = self.enterContext(Held(disk_images.raw(b"sigterm")))
        url = self.offer("slow", held)
        waiting = self.client.create("waiting", url)["uuid"]
        made = [self.client.create(f"made-{i}", self.empty)["uuid"] for i in range(5)]
        wait_for(self.node.downloads, 10, "the download has begun")
        self.assertEqual(0, self.node.stop())
        held.release()
        self.node.start()
        for uuid in (waiting, *made):
            self.client.wait(uuid, "created")
            self.assertTrue(self.node.domain(uuid))
        self.assertEqual([], self.node.downloads())

    @slow
    def test_sigterm_just_after_the_first_answer_is_an_orderly_stop(self):
        self.node.stop()
        self.node.start(SF_HOLD_AT="daemon:serve")
        self.assertEqual(0, self.node.stop())

    @slow
    def test_sigterm_during_a_heartbeat_lets_members_of_groups_send_without_a_limit(self):
        def sql(statement):
            return self.bed.sql(self.node.database, statement)

        def allowed():
            return self.bed.run("h2", "nft", "list", "set", "netdev", f"shakenfist_{self.node.cluster_id[:8]}", "allowed")

        self.client.call("POST", "/networks", {"name": "herd", "netblock": "10.7.0.0/24", "provide_nat": False})
        self.client.call("POST", "/groups", {"name": "herd", "keep": 1, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"base": self.empty}], "network": [{"network_uuid": "herd"}]}})
        wait_for(lambda: self.client.call("GET", "/groups/herd")["complete"], 60, "the group is complete")
        # The next heartbeat corrects the MTU, and so takes four seconds.
        sql("CREATE TRIGGER slow BEFORE UPDATE ON nodes FOR EACH ROW DO SLEEP(IF(OLD.mtu < NEW.mtu, 4, 0))")
        self.addCleanup(sql, "DROP TRIGGER slow")
        sql("UPDATE nodes SET mtu = mtu - 1")
        wait_for(lambda: sql("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'"), 20,
                 "a heartbeat is under way")
        self.assertEqual(0, self.node.stop())
        while_stopped = allowed()
        self.node.start()
        self.client.call("DELETE", "/groups/herd")
        self.assertRegex(while_stopped, r'elements = \{ "sf-\w+" \}')

    def test_sigint_is_as_good(self):
        os.kill(self.node.pid, signal.SIGINT)
        self.assertEqual(0, self.node.ended(10))

    def test_a_second_daemon_on_the_same_port_says_so_and_ends(self):
        done = self.node.tool("run", options={"STORAGE_PATH": "/srv/elsewhere"})
        self.assertNotEqual(0, done.returncode)
        self.assertIn("13000", done.stderr)
        self.assertTrue(self.node.running())

    @core
    def test_a_second_daemon_on_the_same_storage_touches_nothing_of_the_first(self):
        done = self.node.tool("run", options={"API_PORT": "13999"})
        self.assertNotEqual(0, done.returncode)
        self.assertIn("another sf-node is using /srv/shakenfist", done.stderr)
        self.assertTrue(self.node.running())

    def test_libvirtd_may_be_restarted(self):
        uuid = self.client.create("steady", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        qemu = self.node.qemu(uuid)
        self.bed.hosts("restart", "h2", "libvirtd")
        self.client.wait(self.client.create("after", self.empty)["uuid"], "created")
        self.assertEqual(qemu, self.node.qemu(uuid))
        self.client.call("POST", f"/instances/{uuid}/pause")
        self.assertEqual("paused", self.client.show(uuid)["power_state"])

    def test_a_libvirtd_that_stands_still_holds_up_nothing_but_its_instances(self):
        uuid = self.client.create("stuck", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.bed.hosts("freeze", "h2", "libvirtd")
        self.addCleanup(lambda: frozen() and self.bed.hosts("thaw", "h2", "libvirtd"))
        frozen = lambda: "frozen" in self.bed.hosts("show", "h2").stdout
        # Only the first call waits for libvirtd.
        for most, cause in ((19, "answer|still waiting for"), (2, "still waiting for .*earlier request")):
            with within(most):
                error = self.client.refused(503, "POST", f"/instances/{uuid}/poweroff")
            self.assertIn("libvirt", error)
            self.assertRegex(error, cause)
            self.assertIn("instance stuck may still power off", error)
        self.assertEqual("created", self.client.show(uuid)["state"])
        network = self.client.call("POST", "/networks", {
            "name": "meanwhile", "netblock": "10.0.1.0/24", "provide_nat": False})
        link = f"vxlan-{network['vxid']:06x}"
        wait_for(lambda: link in self.bed.run("h2", "ip", "-br", "link"), 15, "it has its mesh",
                 self.node.tail)
        self.client.call("DELETE", f"/networks/{network['uuid']}")
        self.node.wait_problem("not creating or deleting instances")
        self.bed.hosts("thaw", "h2", "libvirtd")
        self.wait_power(uuid, "off")  # the refused call is done after all
        self.client.delete(uuid)

    @slow
    @timed
    def test_calls_for_a_libvirtd_that_stands_still_are_refused_in_time(self):
        self.test_a_libvirtd_that_stands_still_holds_up_nothing_but_its_instances()

    def test_poweron_makes_the_nics_that_the_host_has_lost(self):
        network = self.client.call("POST", "/networks", {
            "name": "lost", "netblock": "10.19.0.0/24", "provide_dhcp": False, "provide_nat": False})
        made = self.client.create("switched", self.empty, network=[{"network_uuid": network["uuid"]}])
        uuid, tap = made["uuid"], "sf-" + made["interfaces"][0]["uuid"].replace("-", "")[:12]
        self.client.wait(uuid, "created")
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        self.bed.run("h2", "ip", "link", "del", tap)
        self.client.call("POST", f"/instances/{uuid}/poweron")
        self.assertIn(f"br-vxlan-{network['vxid']:06x}", self.bed.run("h2", "ip", "link", "show", tap))

    def test_a_wish_that_the_daemon_did_not_live_to_carry_out_is_carried_out(self):
        uuid = self.client.create("wished", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.node.kill()
        self.bed.sql(self.node.database,
                     f"UPDATE instances SET power_wanted = 0 WHERE uuid = '{uuid}'; SELECT 1")
        self.node.start()
        self.wait_power(uuid, "off")
        wait_for(lambda: "as had been asked for" in self.client.history(uuid), 10, "an event says why it is off",
                 lambda: self.client.history(uuid))


class Subcommands(NodeTest):
    # A second daemon on the storage of the first one would be refused for that reason alone.
    ELSEWHERE = {"STORAGE_PATH": "/srv/elsewhere"}

    def refused(self, words, options, *texts):
        done = self.node.tool(*words, options=self.ELSEWHERE | options)
        self.assertNotEqual(0, done.returncode, done)
        self.assertTrue(done.stderr.startswith("sf-node: "), done)
        self.assertEqual(1, done.stderr.count("\n"), done)
        for text in texts:
            self.assertIn(text, done.stderr)
        self.assertNotIn("sfpass", done.stdout + done.stderr)

    def test_options_that_make_no_sense_are_errors_that_say_where(self):
        for options, *texts in (
                ({"SQL_URL": None}, "SQL_URL", "mysql://"),
                ({"SQL_URL": "postgres://x"}, "SQL_URL"),
                ({"SQL_URL": "mysql://sf:sfpass@"}, "SQL_URL"),
                ({"API_PORT": "99999"}, "API_PORT", "99999"),
                ({"API_PORT": "31000"}, "CONSOLE_PORTS"),
                ({"VIRT_TYPE": "xen"}, "VIRT_TYPE", "kvm"),
                ({"NODE_NAME": "a b"}, "NODE_NAME"),
                ({"NODE_IP": "nowhere"}, "NODE_IP"),
                ({"STORAGE_PATH": "here"}, "STORAGE_PATH"),
                ({"NODE_NAM": "x"}, "NODE_NAM", "NODE_NAME"),
                ({"CONSOLE_PORTS": "9-1"}, "CONSOLE_PORTS"),
                ({"CPU_OVERCOMMIT_RATIO": "much"}, "CPU_OVERCOMMIT_RATIO"),
                ({"TEMPLATE_PATH": "/nowhere"}, "/nowhere"),
                ({"API_ADDRESS": "192.0.2.99"}, "192.0.2.99")):
            with self.subTest(options=options):
                self.refused(["run"], options, *texts)
        self.refused(["--api-prot=1", "run"], {}, "--api-port")
        self.refused(["fly"], {}, "fly")
        self.refused([], {}, "--help")
        self.refused(["--config", "/nowhere.conf", "run"], {}, "/nowhere.conf")

    def test_a_wrong_password_is_said_at_once_and_not_shown(self):
        url = self.node.options["SQL_URL"].replace("sfpass", "wr0ng-pass")
        done = self.node.tool("run", options=self.ELSEWHERE | {"SQL_URL": url})
        self.assertNotEqual(0, done.returncode)
        self.assertIn("denied", done.stderr)
        self.assertNotIn("wr0ng-pass", done.stderr)

    def test_help_names_each_option_with_its_default(self):
        done = self.node.tool("--help")
        self.assertEqual(0, done.returncode)
        for word in ("--sql-url", "SHAKENFIST_NODE_IP", "/srv/shakenfist", "bootstrap-system-key",
                     "migrate"):
            self.assertIn(word, done.stdout)

    @core
    def test_config_prints_what_is_in_force_without_the_password(self):
        done = self.node.tool("config")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"NODE_NAME\W+h1\b")
        self.assertNotIn("sfpass", done.stdout)

    @core
    def test_check_prints_a_table_of_what_is_well_and_what_to_do(self):
        done = self.node.tool("check")
        self.assertEqual(0, done.returncode, done)
        for part in ("libvirt", "KVM", "Docker", "MySQL", "clock", "mesh NIC", "disk", "kernel",
                     "templates"):
            self.assertRegex(done.stdout, rf"(?m)^{part} +(ok|note) ")
        self.assertRegex(done.stdout, r"Docker +ok +responding")
        self.assertIn("This host can run sf-node.", done.stdout)

        url = self.node.options["SQL_URL"].replace(self.bed.settings["BED_INFRA"],
                                                   self.bed.address("h1"))
        done = self.node.tool("check", options={"SQL_URL": url})
        self.assertNotEqual(0, done.returncode)
        self.assertRegex(done.stdout, r"(?m)^MySQL +FAILED .*\n +-> .*SQL_URL")
        self.assertNotIn("sfpass", done.stdout)

    def test_migrate_may_be_repeated_and_says_what_it_did(self):
        database = "sf_migrate"
        node = Node(self.bed, "h1", name="migrant", database=database)
        self.bed.hosts("db", "sql", f"DROP DATABASE {database}")
        self.bed.hosts("db", "create", database)
        first, again = node.tool("migrate"), node.tool("migrate")
        self.assertEqual((0, 0), (first.returncode, again.returncode), (first, again))
        self.assertRegex(first.stdout, r"from version 0 to \d")
        self.assertIn("up to date", again.stdout)

    def test_a_schema_from_the_far_future_is_refused_in_words(self):
        database = "sf_future"
        node = Node(self.bed, "h1", name="dinosaur", database=database)
        node.tool("migrate")
        self.bed.sql(database, "INSERT INTO schema_version VALUES (999, 0)")
        done = node.tool("run", options=self.ELSEWHERE)
        self.assertNotEqual(0, done.returncode)
        self.assertIn("999", done.stderr)
        self.bed.hosts("db", "sql", f"DROP DATABASE {database}")


class Limits(NodeTest):
    """All limits at once, each at the lowest value that its option accepts."""

    LEAST = {"DATABASE_CONNECTIONS": "1", "API_THREADS": "1", "API_CONNECTIONS": "16", "API_BUFFERS": "1M",
             "API_TIMEOUT": "1", "MAX_BODY": "1K", "BUILDS_IN_FLIGHT": "1", "RAM_RESERVE": "0",
             "DISK_RESERVE": "0", "BLOB_COPIES": "1", "UPLOAD_MAX_SIZE": "1M", "IMAGE_MAX_SIZE": "1G"}

    def test_a_node_that_may_do_one_thing_at_a_time_does_everything(self):
        node = Node(self.bed, "h1", name="narrow", port=13200, storage="/srv/narrow", **self.LEAST)
        node.bootstrap()
        node.start()
        self.addCleanup(node.kill)
        client = node.client()
        network = client.call("POST", "/networks", {"name": "n", "netblock": "10.1.0.0/24"})["uuid"]
        made = [client.create(f"one-{number}", self.empty, network=[{"network_uuid": network}])["uuid"]
                for number in range(2)]
        for uuid in made:
            client.wait(uuid, "created")
        with ThreadPoolExecutor(12) as pool:
            answers = list(pool.map(lambda _: client.request("GET", "/instances").status, range(40)))
        self.assertEqual({200}, set(answers))
        client.refused(413, "POST", "/networks", {"name": "n" * 1024, "netblock": "10.1.0.0/24"})
        upload = client.call("POST", "/upload")["uuid"]
        client.request("POST", f"/upload/{upload}", b"x" * (1 << 20),
                       {"Content-Type": "application/octet-stream"})
        blob = client.call("POST", "/artifacts/upload/x", {"upload_uuid": upload})["blob_uuid"]
        self.assertEqual(1 << 20, len(client.request("GET", f"/blobs/{blob}/data").data))
        self.assertEqual(0, node.tool("backup", "-").returncode)
        for uuid in made:
            client.delete(uuid)
        client.call("DELETE", f"/networks/{network}")


class Paths(NodeTest):
    def test_a_storage_path_may_have_any_characters(self):
        node = Node(self.bed, "h1", name="odd", port=13260, storage="/srv/it's a:b, \"c\" & <d>")
        node.bootstrap()
        node.start()
        self.addCleanup(node.kill)
        client = node.client()
        network = client.call("POST", "/networks", {"name": "n", "netblock": "10.1.0.0/24"})["uuid"]
        uuid = client.create("odd", self.empty, uefi=True, side_channels=["sf-agent"],
                             network=[{"network_uuid": network}])["uuid"]
        client.wait(uuid, "created")
        wait_for(lambda: network in node.services()["networks"], 30, "its network is served", node.tail)
        client.delete(uuid)
        client.call("DELETE", f"/networks/{network}")


class Proxy(NodeTest):
    def test_behind_a_trusted_proxy_each_client_is_limited_by_itself(self):
        node = Node(self.bed, "h1", name="proxied", port=13230, storage="/srv/proxied", LOGIN_FAILURES="2",
                    API_TRUSTED_PROXIES=f"192.0.2.0/24, {self.bed.settings['BED_MACHINE']}")
        node.start()
        self.addCleanup(node.kill)

        def log_in(address):
            return node.client().bare("POST", "/auth", {"namespace": "system", "key": "wrong"},
                                      {"X-Forwarded-For": address}).status
        self.assertEqual([401, 401, 429], [log_in("198.51.100.7") for _ in range(3)])
        self.assertEqual(401, log_in("198.51.100.8"))
        # A 503 would count as a failure of the node.
        basic = {"Authorization": "Basic " + base64.b64encode(b"system:wrong").decode(),
                 "X-Forwarded-For": "198.51.100.9"}
        self.assertEqual([401, 401, 429], [node.client().bare("GET", "/nodes", None, basic).status for _ in range(3)])


class FirstKey(NodeTest):
    def test_printed_or_read_from_a_file_it_is_good_at_each_address_of_the_api(self):
        node = Node(self.bed, "h1", name="opened", port=13250, storage="/srv/opened",
                    API_ADDRESS=f"{self.bed.address('h1')}, ::1")
        (self.bed.disk("h1") / "srv/first.key").write_text("from a file\n")
        printed = node.tool("bootstrap-system-key", "--plain")
        named = node.tool("bootstrap-system-key", "--key-name", "ci", "--key-file", "/srv/first.key")
        self.assertEqual((0, 0), (printed.returncode, named.returncode), (printed, named))
        self.assertEqual("Added key ci to namespace system.\n", named.stdout)
        twin = node.tool("bootstrap-system-key", "--key-name", "twin", "--key-file", "/srv/first.key")
        self.assertIn("has the same secret", twin.stderr)
        node.start()
        self.addCleanup(node.kill)
        for key in (printed.stdout.strip(), "from a file"):
            node.client(key=key).log_in()
            self.assertIn("bootstrap", self.bed.run(
                "h1", "curl", "-sS", "-u", f"system:{key}", "http://[::1]:13250/auth/namespaces/system/keys"))


class TwoDaemons(NodeTest):
    def test_two_daemons_started_together_on_an_empty_database_both_come_up(self):
        database = "sf_pair"
        self.bed.hosts("db", "sql", f"DROP DATABASE IF EXISTS {database}")
        pair = [Node(self.bed, host, name=f"pair-{host}", database=database, port=13100,
                     storage="/srv/pair", CONSOLE_PORTS="40000-49999") for host in ("h1", "h2")]
        for node in pair:  # the cluster is new, but the test hosts may be older
            (node.storage / "secrets.json").unlink(missing_ok=True)
        try:
            with ThreadPoolExecutor(2) as pool:
                list(pool.map(Node.start, pair))
            pair[0].bootstrap()
            clients = [node.client() for node in pair]
            both = {"pair-h1": "created", "pair-h2": "created"}
            for client in clients:  # the first node may not have read the row of the second one yet
                wait_for(lambda client=client: both == {
                    node["name"]: node["state"] for node in client.call("GET", "/nodes")
                }, 5, "both are in the list", lambda: pair[0].tail())
            # One node accepts an instance for the other, which builds it. Both nodes know it.
            made = clients[0].create("there", self.empty, placed_on="pair-h2")
            self.assertEqual("pair-h2", made["requested_placement"])
            view = clients[1].wait(made["uuid"], "created")
            self.assertEqual("pair-h2", view["node"])
            self.assertTrue(pair[1].domain(made["uuid"]))
            clients[0].delete(made["uuid"])
            self.assertEqual([], pair[1].leftovers(made["uuid"]))
            clients[0].refused(404, "POST", "/instances", {
                "name": "x", "cpus": 1, "memory": 64, "disk": [{"size": 1}], "placed_on": "nowhere"
            })
            self.assertEqual(0, pair[1].stop())
            states = {node["name"]: node["state"] for node in clients[0].call("GET", "/nodes")}
            self.assertEqual({"pair-h1": "created", "pair-h2": "stopped"}, states)
        finally:
            for node in pair:
                node.kill()
