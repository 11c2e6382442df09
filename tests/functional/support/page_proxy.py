# SPDX-License-Identifier: Apache-2.0
"""A reverse proxy between the browser and a node, which holds back or loses responses, or sends HTML of its own."""

import contextlib
import http.server
import re
import ssl
import threading

from support.client import DEADLINE

HOP_HEADERS = ("connection", "content-length", "transfer-encoding")


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ssl.SSLError):  # Chromium refuses an unknown certificate before it ignores that.
            super().handle()

    def ask_node(self):
        return self.server.client.bare(self.command, self.path, self.body, dict(self.headers))

    def respond(self, status: int, headers, body: bytes, missing: int = 0) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in HOP_HEADERS:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body) + missing))
        self.end_headers()
        self.wfile.write(body)

    def pass_on(self, answer) -> None:
        self.respond(answer.status, answer.headers.items(), answer.data)

    def relay(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
        pattern, fault = self.server.fault
        with contextlib.suppress(ConnectionError):  # The browser may have given up.
            if fault and re.fullmatch(pattern, f"{self.command} {self.path}"):
                fault(self)
            else:
                self.pass_on(self.ask_node())

    do_GET = do_POST = do_PUT = do_DELETE = relay


class PageProxy(http.server.ThreadingHTTPServer):
    """Listens on the browser's host. Each fault lasts for a `with` block, and hits the requests whose method and
    path match a pattern, such as "POST /instances"."""

    request_queue_size = 64

    def __init__(self, node, tls: ssl.SSLContext | None = None) -> None:
        address = "127.0.0.1"
        super().__init__((address, 0), Handler, bind_and_activate=False)
        self.socket.close()
        self.socket = node.bed.socket_on("infra")
        self.socket.bind((address, 0))
        self.server_activate()
        if tls:  # A browser may open a connection and send nothing, so each handshake has its own thread.
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if tls else 'http'}://{address}:{self.socket.getsockname()[1]}"
        self.client = node.client()
        self.fault = ("", None)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    @contextlib.contextmanager
    def having(self, pattern: str, fault):
        self.fault = (pattern, fault)
        try:
            yield
        finally:
            self.fault = ("", None)

    @contextlib.contextmanager
    def holding(self, pattern: str):
        """The node gets the request at once, but the browser gets the response only after the block. Yields an event
        that is set when the node has responded."""
        answered, released = threading.Event(), threading.Event()

        def hold(handler: Handler) -> None:
            answer = handler.ask_node()
            answered.set()
            released.wait(DEADLINE)
            handler.pass_on(answer)
        try:
            with self.having(pattern, hold):
                yield answered
        finally:
            released.set()

    def losing(self, pattern: str):
        """The node does the work, but the connection breaks within its response. A browser would by itself repeat a
        request that has got no byte."""
        def lose(handler: Handler) -> None:
            answer = handler.ask_node()
            handler.respond(answer.status, answer.headers.items(), b"", missing=1)
        return self.having(pattern, lose)

    def refusing(self, pattern: str, status: int):
        """The node does not get the request."""
        return self.having(pattern, lambda handler: handler.respond(
            status, [("Content-Type", "text/html")], f"<html><body><h1>{status}</h1></body></html>".encode()))
