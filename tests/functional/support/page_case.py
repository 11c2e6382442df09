# SPDX-License-Identifier: Apache-2.0
"""The base of tests that do a job on the page. Between its steps, such a test touches nothing but the page, unless it
plays a second user. It checks the result through the API."""

from support.case import NodeTest
from support.client import Client
from support.cluster import SYSTEM_KEY, Node
from support.in_browser import InBrowser


class JobTest(InBrowser, NodeTest):
    """Each case has a new namespace, which is `self.client`."""

    def asked(self) -> Node:
        return self.node

    def setUp(self) -> None:
        super().setUp()
        self.client = self.new_namespace()

    def make_box(self, name: str = "box", client: Client | None = None, **fields) -> dict:
        client = client or self.client
        box = client.wait(client.create(name, **fields)["uuid"], "created")
        self.addCleanup(client.request, "DELETE", f"/instances/{box['uuid']}")
        return box

    def be_user(self, *view: str) -> None:
        self.log_in(self.client.namespace, "secret")
        self.view(*view or ["instances"])

    def be_admin(self, *view: str) -> None:
        self.log_in("system", SYSTEM_KEY)
        self.view(*view)

    def submit(self, button: str) -> None:
        self.browser.click(button, "dialog:last-of-type footer button")

    def finish(self, button: str) -> None:
        self.submit(button)
        self.browser.wait("!document.querySelector('dialog')")

    def select(self, *rows: str) -> None:
        for row in rows:
            self.browser.click(f"Select {row}", "input")
