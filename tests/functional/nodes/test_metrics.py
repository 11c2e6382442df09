# SPDX-License-Identifier: Apache-2.0
"""/metrics follows the conventions of Prometheus. The Grafana board, the alerts and the manual use
the metrics that exist there."""

import base64
import datetime
import json
import os
import pathlib
import re
import signal
import subprocess

from support import disk_images
from support.case import NodeTest
from support.cluster import ROOT, ci, core, gate, slow, wait_for
from support.manual import page, section
from support.openapi import Description

pytestmark = gate
BOARD = ROOT / "node/package/monitoring/grafana.json"
ALERTS = ROOT / "node/package/monitoring/alerts.yml"
ALERTS_TEST = ROOT / "tests/templates/alerts_test.yml"
OF_TLS = "shakenfist_api_certificate_expiry_timestamp_seconds"  # see test_tls.py
# Units that are not base units, or are abbreviated.
WRONG_UNITS = {"ms", "us", "ns", "s", "sec", "msec", "milliseconds", "microseconds", "minutes", "hours", "days",
               "b", "kb", "mb", "gb", "kib", "mib", "gib", "kilobytes", "megabytes", "gigabytes", "bits",
               "percent", "counter", "gauge", "histogram"}
# All labels. Each has few values, and none of the values comes from a client.
LABELS = {"action", "host", "le", "method", "name", "operation", "reason", "result", "route", "state",
          "status", "step", "version", "what"}
PARTS = {"counter": ("",), "gauge": ("",), "histogram": ("_bucket", "_sum", "_count")}


def parse(text):
    """Returns, for each family, its type and the labels of its series by name."""
    families, helped, series = {}, set(), set()
    for line in text.splitlines():
        if line.startswith("# HELP "):
            name, said = re.fullmatch(r"# HELP (\w+) (\S.*)", line).groups()
            assert said.endswith("."), line
            helped.add(name)
        elif line.startswith("# TYPE "):
            name, kind = re.fullmatch(r"# TYPE (\w+) (\w+)", line).groups()
            assert name in helped and name not in families, line
            families[name] = (kind, {})
        else:
            one, labels, value = re.fullmatch(r"(\w+)(?:\{(.*)\})? (\S+)", line).groups()
            float(value)
            assert (one, labels) not in series, f"twice: {line}"
            series.add((one, labels))
            kind, found = families[name]
            assert one in [name + part for part in PARTS[kind]], f"{line}: not of {name}"
            found.setdefault(one, []).append(dict(re.findall(r'(\w+)="([^"]*)"', labels or "")))
    return families


class Metrics(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        image = cls.images.offer(f"/watched-{os.getpid()}.qcow2", disk_images.qcow2())
        cls.instance = cls.client.create("watched", image)["uuid"]
        cls.client.wait(cls.instance, "created")
        cls.client.refused(404, "GET", "/instances/none")
        cls.text = cls.read()
        cls.families = parse(cls.text)

    @classmethod
    def read(cls):
        answer = cls.admin.bare("GET", "/metrics")
        assert answer.status == 200, answer
        return answer.text

    def figure(self, series):
        found = re.search(rf"(?m)^shakenfist_{re.escape(series)} (\S+)$", self.read())
        return float(found[1]) if found else 0.0

    def promtool(self, *arguments, text=None):
        where = subprocess.run([ROOT / "tests/promtool"], capture_output=True, text=True)
        self.assertEqual(0, where.returncode, where.stderr)
        done = subprocess.run([where.stdout.strip(), *arguments], input=text, capture_output=True,
                              text=True, timeout=600)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    # ---- the metrics -----------------------------------------------------------------------------

    def test_names_and_units_are_as_prometheus_has_them(self):
        for name, (kind, _) in self.families.items():
            with self.subTest(name):
                self.assertRegex(name, r"^(shakenfist|process)(_[a-z0-9]+)+$")
                self.assertEqual(kind == "counter", name.endswith("_total"))
                self.assertFalse(WRONG_UNITS & set(name.split("_")))
                self.assertFalse(kind == "histogram" and not name.endswith("_seconds"))
        self.assertEqual("", self.promtool("check", "metrics", text=self.text))

    def test_labels_are_few_and_never_what_somebody_sent(self):
        calls = "shakenfist_api_requests_total"
        for i in range(40):
            self.client.refused(404, "GET", f"/instances/stranger-{i}")
            self.admin.bare("GET", f"/stranger-{i}/{i}")
            self.admin.bare("DELETE", f"/metrics?stranger-{i}")
        text = self.read()
        families = parse(text)
        self.assertLessEqual(len(families[calls][1][calls]), len(self.families[calls][1][calls]) + 3)
        self.assertNotRegex(text, r"stranger|[0-9a-f]{8}-[0-9a-f]{4}-")
        self.assertNotIn(self.client.namespace, text)
        routes = {route.path for route in Description(self.admin.call("GET", "/openapi.json")).routes}
        for kind, series in families.values():
            for labels in [each for some in series.values() for each in some]:
                self.assertLessEqual(set(labels), LABELS)
                self.assertIn(labels.get("route", "unknown"), routes | {"unknown"})
        self.assertLess(text.count("\n"), 5000)

    @core
    def test_calls_are_counted_by_route_and_status(self):
        series = 'api_requests_total{method="GET",route="/instances/{ref}",status="%s"}'
        before = [self.figure(series % status) for status in (200, 404)]
        self.client.show(self.instance)
        self.client.refused(404, "GET", "/instances/none")
        self.client.refused(404, "GET", "/instances/nobody")
        after = [self.figure(series % status) for status in (200, 404)]
        self.assertGreaterEqual(after[0], before[0] + 1)
        self.assertGreaterEqual(after[1], before[1] + 2)
        self.assertGreater(self.figure('api_request_seconds_count{method="GET",route="/instances/{ref}"}'), 3)

    @core
    def test_an_instance_and_its_making_are_seen(self):
        wait_for(lambda: self.figure('instances{state="created"}') >= 1, 30, "it is counted", self.read)
        # These are counted after the row has its state: by the next pass, and at the end of the build.
        wait_for(lambda: self.figure("used_cpus") >= 1, 30, "its CPU is counted", self.read)
        wait_for(lambda: self.figure('reconcile_action_seconds_sum{action="build"}') > 0, 30, "its build is timed",
                 self.read)
        # The limits are known from the first heartbeat on.
        wait_for(lambda: self.figure("limit_memory_bytes") > self.figure("used_memory_bytes"), 30,
                 "there is room", self.read)
        self.assertGreater(self.figure('reconcile_passes_total{result="planned"}'), 1)
        self.assertGreaterEqual(self.figure('reconcile_actions_total{action="build",result="done"}'), 1)
        self.assertGreaterEqual(self.figure('image_requests_total{result="fetched"}'), 1)
        self.assertGreater(self.figure("image_cache_bytes"), 0)
        self.assertEqual(1, self.figure("database_up"))
        self.assertGreater(self.figure("database_statement_seconds_sum"), 0)
        self.assertGreater(self.figure("storage_free_bytes"), 1 << 20)

    def test_who_serves_a_network_counts_its_guests_and_the_deaths_of_its_dnsmasq(self):
        network = self.client.call("POST", "/networks", {
            "name": "watched", "netblock": "10.66.0.0/24", "provide_dhcp": True, "provide_nat": False})["uuid"]
        guest = self.client.create("guest", network=[{"network_uuid": network}])["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/networks/{network}")
        self.addCleanup(self.client.delete, guest)
        self.client.wait(guest, "created")
        wait_for(lambda: self.figure("network_services_term") >= 1, 30, "somebody has the role")
        if not self.figure("network_services_serving"):
            self.skipTest("another node serves the networks")
        # Until its mesh exists, the network counts as failed. The services do not create the mesh.
        wait_for(lambda: self.figure("dhcp_hosts") >= 1 and self.figure("network_services_networks") >= 1
                 and not self.figure("network_services_failed_networks"),
                 60, "the network is served", self.node.tail)
        before = self.figure("dnsmasq_restarts_total")
        os.kill(self.dnsmasq_of(network), signal.SIGKILL)
        wait_for(lambda: self.figure("dnsmasq_restarts_total") > before, 60, "its end is counted",
                 self.node.tail)

    def dnsmasq_of(self, network):
        """The pid of the network's dnsmasq. This machine sees all processes on the test hosts."""
        def find():
            for process in pathlib.Path("/proc").glob("[0-9]*"):
                try:
                    words = (process / "cmdline").read_bytes()
                except OSError:
                    continue  # the process has ended
                if b"dnsmasq" in words and network.encode() in words:
                    return int(process.name)
            return None

        wait_for(find, 30, f"{network} has a dnsmasq", self.node.tail)
        return find()

    @ci
    def test_what_an_instance_uses_is_for_its_owner(self):
        read = lambda: self.client.call("GET", f"/instances/{self.instance}/usage")

        def used():
            usage = read()
            return all(max(usage[figure], default=0) > 0 for figure in ("cpus", "memory", "disk_read")) and usage

        wait_for(lambda: read()["at"], 60, "there are readings")
        # After a reset the BIOS reads the disk again, to find something to boot.
        self.client.call("POST", f"/instances/{self.instance}/reboothard")
        usage = wait_for(used, 60, "it has used something")
        self.assertEqual({len(usage["at"])}, {len(figures) for figures in usage.values()})
        self.assertEqual({None}, set(usage["guest_memory"]), "a BIOS reports no memory")
        host = self.admin.call("GET", f"/nodes/{self.node.name}/usage")
        self.assertGreater(max(host["cpus"]), 0, host)
        self.assertGreater(min(host["memory"]), max(usage["memory"]))

        text = self.client.bare("GET", "/metrics/instances", headers={"Authorization": "Basic " + base64.b64encode(
            f"{self.client.namespace}:secret".encode()).decode()}).text
        self.assertEqual("", self.promtool("check", "metrics", text=text))
        families = parse(text)
        self.assertCountEqual(families, re.findall(r"`(\w*instance_\w+)`", section("What each instance uses")))
        for name, (_, series) in families.items():
            self.assertEqual([{"name": "watched", "namespace": self.client.namespace, "uuid": self.instance}],
                             series[name])
        self.assertNotIn("watched", self.new_namespace().request("GET", "/metrics/instances").text)
        self.assertIn("watched", self.admin.request("GET", "/metrics/instances").text)
        self.assertEqual(401, self.client.bare("GET", "/metrics/instances").status)
        manual = section("What each instance uses")
        self.assertEqual([], [name for name in families if name.removeprefix("shakenfist_") not in manual])

    def test_the_process_is_the_daemon(self):
        text = self.read()
        figures = {name: float(re.search(rf"(?m)^{name} (\S+)$", text)[1])
                   for name in self.families if name.startswith("process_")}
        status = pathlib.Path(f"/proc/{self.node.pid}/status").read_text()
        resident = int(re.search(r"VmRSS:\s+(\d+)", status)[1]) << 10
        self.assertAlmostEqual(1, figures["process_resident_memory_bytes"] / resident, delta=0.5)
        self.assertGreater(figures["process_open_fds"], 10)
        self.assertGreater(figures["process_max_fds"], figures["process_open_fds"])
        # The daemon's own clock at its start, because somebody may have set the clock since.
        started = re.findall(r"(?m)^(\S+) info ready ", self.node.log.read_text())[-1]
        self.assertAlmostEqual(datetime.datetime.fromisoformat(started).timestamp(),
                               figures["process_start_time_seconds"], delta=30)

    def test_reading_asks_the_database_nothing(self):
        before = self.figure("database_statement_seconds_count")
        for _ in range(200):
            self.read()
        self.assertLess(self.figure("database_statement_seconds_count") - before, 200)

    # ---- board, alerts and manual ----------------------------------------------------------------

    def expressions(self):
        """The expressions of the board and the alerts, in the form that Prometheus gets."""
        for panel in json.loads(BOARD.read_text())["panels"]:
            yield from (target["expr"] for target in panel.get("targets", []))
        rules = ALERTS.read_text()
        found = re.findall(r"(?ms)^ +expr: (.*?)\n +(?:for|labels):", rules)
        self.assertEqual(rules.count("- alert:"), len(found))
        yield from found

    def test_the_rates_of_the_board_have_samples_and_a_unit_of_rates(self):
        self.assertIn("scrape_interval: 15s", section("Prometheus"))
        for panel in json.loads(BOARD.read_text())["panels"]:
            for target in panel.get("targets", ()):
                if re.fullmatch(r"[^/]*rate\(\w+(?<!seconds)_total[^/]*", target["expr"]):
                    config = panel["fieldConfig"]
                    units = {one["matcher"]["options"]: one["properties"][0]["value"] for one in config["overrides"]}
                    self.assertNotEqual("percentunit", units.get(target["refId"], config["defaults"].get("unit")))

    def test_the_board_and_the_alerts_ask_for_what_there_is(self):
        parts = {name + part: name for name, (kind, _) in self.families.items() for part in PARTS[kind]}
        for expression in self.expressions():
            with self.subTest(expression):
                asked = re.findall(r"\b((?:shakenfist|process)_\w+)(?:\{([^}]*(?:\{\w+\}[^}]*)*)\})?", expression)
                self.assertTrue(asked or "up{job=" in expression)
                for name, selector in asked:
                    if name == OF_TLS:
                        continue
                    self.assertIn(name, parts)
                    for label, value in re.findall(r'(\w+)="([^"]*)"', selector):
                        series = self.families[parts[name]][1].get(name, [])
                        self.assertTrue(label == "job" or any(
                            each.get(label) == value for each in series), f"{label}={value}")

    @slow
    def test_the_alerts_fire_when_they_should_and_else_not(self):
        self.promtool("test", "rules", str(ALERTS_TEST))

    def test_each_alert_is_valid_and_has_a_test_and_a_section_in_the_manual(self):
        self.promtool("check", "rules", str(ALERTS))
        tried = ALERTS_TEST.read_text()
        sections = re.findall(r"(?m)^### (\w+)$", page("reference.md"))
        for alert in ALERTS.read_text().split("- alert: ShakenFist")[1:]:
            name = alert.split()[0]
            self.assertIn(f'alertname="ShakenFist{name}"', tried)
            self.assertIn(f'manual: "docs/reference.md#{name.lower()}"', alert)
            self.assertIn(name, sections)

    @core
    def test_the_manual_names_only_metrics_that_exist(self):
        named = set(re.findall(r"`([a-z_]+_total)\b", page("options.md")))
        self.assertIn("logins_total", named)
        self.assertEqual(set(), named - {name.removeprefix("shakenfist_") for name in self.families})
