# SPDX-License-Identifier: Apache-2.0
"""Two classes take turns on a node that fits one. After the setup, nobody needs the key of system."""

import os

from support.case import NodeTest
from support.client import Client
from support.cluster import Node, cluster, gate, wait_for
from support.in_browser import InBrowser
from support.stop_times import QuickNode, make_overdue

pytestmark = gate
STUDENTS = ("ann", "bob")


class TakingTurns(InBrowser, NodeTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = QuickNode(cls.bed, "h3", name="turns", port=20540, storage="/srv/turns",
                         CPU_OVERCOMMIT_RATIO=str(len(STUDENTS) / os.cpu_count()))
        cluster().nodes.append(node)
        node.bootstrap()
        node.start()
        cls.addClassCleanup(node.stop)
        return node

    def asked(self) -> Node:
        return self.node

    def make_class(self) -> tuple[Client, list[Client]]:
        teacher = self.new_namespace()
        path = f"/auth/namespaces/{teacher.namespace}"
        self.admin.call("PUT", f"{path}/budget", {"cpus": len(STUDENTS)})
        self.admin.call("PUT", f"{path}/stop-after", {"stop_after": 3 * 3600})
        invited = [teacher.call("POST", f"{path}.{name}/invitations", {"limits": {"cpus": 1}}) for name in STUDENTS]
        students = [self.node.client(one["namespace"], one["key"]) for one in invited]
        self.clients[:0] = students
        for student in students:
            student.wait(student.create("lab", self.empty, metadata={"tags": ["lesson4"]})["uuid"], "created")
        return teacher, students

    def change_user(self, user: Client) -> None:
        self.browser.click("Log out")
        self.browser.wait_text("Log in")
        self.log_in(user.namespace, user.key)
        self.view("instances")

    def act_on_lesson(self, action: str) -> None:
        self.browser.choose("tag", "Tag lesson4")
        if not self.browser.texts(".chosen button"):  # The ticks outlast an action.
            self.browser.click("Select all", "input")
        self.browser.click(action, ".chosen button")

    def test_the_second_class_starts_when_the_time_of_the_first_is_over(self) -> None:
        browser = self.browser
        afternoon, _ = self.make_class()
        self.log_in(afternoon.namespace, afternoon.key)
        self.view("instances")
        browser.wait_texts(".list .tag", ["lesson4"] * 2)
        self.act_on_lesson("Power off")
        browser.click("Power off", "dialog button")
        browser.wait_text("Power off: 2 done")
        browser.click("Close")
        afternoon.call("POST", f"/instances/{afternoon.create('own', self.empty)['uuid']}/tags", {"add": ["lesson40"]})
        browser.wait_text("2 of 3 instances")
        afternoon.insist("POST", "/instances/own/poweroff")

        _, morning = self.make_class()
        self.act_on_lesson("Start")
        browser.wait_text("Start: 2 failed")
        browser.wait_text("not enough capacity on node turns")
        browser.wait_text("a move would not help")
        browser.click("Close")

        self.change_user(morning[0])
        browser.wait_texts(".list [data-until]", ["in 3 h"])
        self.look_on_both("stop-time-list")
        labs = [student.show("lab")["uuid"] for student in morning]
        self.bed.sql(self.node.database, f"UPDATE instances SET stop_at = stop_at - 3600 WHERE uuid = '{labs[0]}'")
        self.view("instances", labs[0], "console")
        browser.wait_text("This instance stops in 2 h")
        self.look_on_both("stop-time-console")
        browser.click("Keep running")
        browser.wait_text("This instance stops in 3 h")

        make_overdue(self.node, *labs)
        wait_for(lambda: all(student.show("lab")["power_state"] == "off" for student in morning), 60, "they stop")
        browser.wait_text("This instance is off. Start it")
        browser.click("Close")
        self.change_user(afternoon)
        self.act_on_lesson("Start")
        browser.wait_texts(".results .badge", ["Running"] * 2)
        browser.click("Close")
        self.look_on_both("stop-time-class")
        self.view("namespaces")
        browser.wait_text("64 MiB of memory")
        self.look_on_both("namespace-usage")
