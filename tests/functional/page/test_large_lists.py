# SPDX-License-Identifier: Apache-2.0
"""Lists with thousands of rows: their requests, their focus and selection, and their speed, which is only reported."""

import statistics

from support.case import NodeTest
from support.cluster import Node, cluster, slow
from support.crowd import FAR, Crowd, uuid
from support.image_server import Stall
from support.in_browser import InBrowser

RUNS = 5
# Each of these scripts appends milliseconds to window.times, up to the end of the frame that shows the result.
AFTER_PAINT = """window.times = [];
  window.timeFrom = (start) => requestAnimationFrame(() => setTimeout(() => times.push(performance.now() - start)));"""
FIRST_PAINT = AFTER_PAINT + """new MutationObserver((_, observer) => {
  if (!document.querySelector(".view tbody tr")) return;
  observer.disconnect();
  timeFrom(0);
}).observe(document, {subtree: true, childList: true});"""
KEYSTROKE = AFTER_PAINT + "addEventListener('input', () => timeFrom(performance.now()), true);"
SEARCH = """{
  let start = null;
  addEventListener("change", () => { start = performance.now(); }, true);
  new MutationObserver(() => {
    if (start) timeFrom(start);
    start = null;
  }).observe(document.querySelector(".events > div"), {subtree: true, childList: true});
}"""
# A refresh keeps the page busy from the moment that the response is parsed.
REFRESH = AFTER_PAINT + """{
  const parse = Response.prototype.json;
  Response.prototype.json = async function () {
    const data = await parse.call(this);
    if (new URL(this.url).pathname === "/instances") timeFrom(performance.now());
    return data;
  };
}"""


@slow
class LargeLists(InBrowser, NodeTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = cluster().begin("h4", name="lists", port=15350, storage="/srv/lists", IMAGE_STALL_TIMEOUT="600",
                               NODE_LOST_GRACE="600")
        cls.addClassCleanup(node.kill)
        return node

    @classmethod
    def empty_namespaces(cls) -> None:
        """The instances are only rows, in a database of their own."""

    def asked(self) -> Node:
        return self.node

    def report_times(self, name: str, aim: float, count: int) -> None:
        seconds = [one / 1000 for one in self.browser.wait(f"times.length >= {count} && times")]
        print(f"{name}: median {statistics.median(seconds):.3f} s, at most {max(seconds):.3f} s, aim {aim} s")

    def time_first_paint(self, name: str) -> None:
        browser, paints = self.browser, []
        script = browser.call("Page.addScriptToEvaluateOnNewDocument", source=FIRST_PAINT)
        for _ in range(RUNS):
            browser.reload()
            paints += browser.wait("window.times?.length && times")
        browser.call("Page.removeScriptToEvaluateOnNewDocument", **script)
        browser.js(f"times = {paints}")
        self.report_times(f"page, {name}: first paint", 1, RUNS)

    def time_list(self, name: str, typed: str) -> None:
        browser = self.browser
        self.time_first_paint(name)
        browser.fill("filter", "")
        browser.js(KEYSTROKE)
        for count, character in enumerate(typed, 1):
            browser.type(character)
            browser.wait(f"times.length === {count}")
        self.report_times(f"page, {name}: a keystroke in the filter", 0.05, len(typed))
        browser.fill("filter", "")
        browser.press("Tab")
        browser.reload()

    def test_20_and_2000_instances(self) -> None:
        browser, crowd = self.browser, Crowd(self.node)
        network = self.client.call("POST", "/networks", {
            "name": "front", "netblock": "10.0.0.0/16", "provide_dhcp": False, "provide_nat": False})["uuid"]
        first = self.client.create("vm-0", self.offer("never", Stall(b"never")), network=[{"network_uuid": network}])
        self.log_in(self.client.namespace, "secret")
        for before, count in ((1, 20), (20, 2000)):
            self.node.stop()
            if before == 1:
                crowd.send_far(first)
                self.addCleanup(crowd.sql, f"DELETE FROM nodes WHERE name = '{FAR}'")
            crowd.copy_instances(first, (before, count - 1))
            self.node.start()
            self.time_list(f"{count} instances", "vm-1234")
            browser.click("Select vm-12", "input")
            browser.js(REFRESH)
            for tag in (f"tag{number}" for number in range(RUNS)):
                self.client.call("PUT", f"/instances/{first['uuid']}/metadata/tags", {"value": [tag]})
                browser.wait_texts(".list tr:first-child .tag", [tag])
            self.report_times(f"page, {count} instances: a refresh", 0.05, RUNS)

        crowd.sql(f"UPDATE instances JOIN seq_5_to_5 s SET name = 'vm-moved', version = version + 1,"
                  f" changed_at = NOW(6) WHERE uuid = {uuid('b')}")
        browser.wait("!document.querySelector('[aria-label=\"Select vm-5\"]')")
        self.assertEqual(["Select vm-12", True],
                         browser.js("[document.activeElement.ariaLabel, document.activeElement.checked]"))

    def test_100000_events(self) -> None:
        browser, name = self.browser, self.new_namespace().namespace
        Crowd(self.node).sql(
            "INSERT INTO events (position, object_type, object, timestamp, type, node, message, extra, namespace,"
            " namespace_born, name, actor) SELECT -1, 'namespace', name, UNIX_TIMESTAMP() - 100000 + seq, 'audit',"
            " 'lists', CONCAT('event ', seq), '{}', name, born, name,"
            " JSON_OBJECT('namespace', name, 'key', IF(seq = 1, 'ann', 'bob'), 'address', '192.0.2.1')"
            f" FROM seq_1_to_100000, namespaces WHERE name = '{name}' ORDER BY seq")
        self.log_in(name, "secret")
        browser.click("Events")
        self.time_first_paint("100,000 events")
        # Only the oldest event is ann's, so the node reads them all.
        browser.js(AFTER_PAINT + SEARCH)
        for count, (key, rows) in enumerate([("ann", 1), ("bob", 50)] * RUNS, 1):
            browser.fill("by", key)
            browser.press("Enter")
            browser.wait(f"times.length === {count} && document.querySelectorAll('tbody tr').length === {rows}")
        browser.js("times = times.filter((_, index) => index % 2 === 0)")
        self.report_times("page, 100,000 events: a search for the oldest", 1, RUNS)

    def test_200_students_take_no_request_each(self) -> None:
        teacher = self.new_namespace()
        route = f"/auth/namespaces/{teacher.namespace}"
        self.admin.call("PUT", f"{route}/budget", {"cpus": 400, "memory": 409600, "disk": 6000})
        for number in range(200):
            teacher.call("POST", f"{route}.student-{number}/invitations",
                         {"limits": {"cpus": 2, "memory": 2048, "disk": 30}})
        self.log_in(teacher.namespace, "secret")
        self.time_list("200 students", "student-12")
        self.browser.wait_text("400 of 400")
        self.assertEqual([], [url for url in self.browser.requests if ".student-" in url][:3])
