# SPDX-License-Identifier: Apache-2.0
"""Requests with ?wait, whose responses are read later."""

import json

from support.client import Answer, Client
from support.cluster import Node, wait_for


class Pending:
    """A request that was sent. The end of the context closes its connection."""

    def __init__(self, client: Client, method: str, path: str, body: dict | None = None) -> None:
        if not client.token:
            client.log_in()
        self.connection = client.connect()
        self.connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {client.token}"})

    def __enter__(self) -> "Pending":
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def response(self) -> Answer:
        response = self.connection.getresponse()
        return Answer(response.status, response.headers, response.read())


def await_waiting(node: Node, count: int) -> None:
    wait_for(lambda: node.figure("api_waiting_requests") == count, 10, f"{count} requests wait", node.tail)
