# SPDX-License-Identifier: Apache-2.0
"""This proxy stands in front of a node, and disturbs one run of sf at a chosen change."""

import http.server
import json
import threading


class Saboteur:
    """Passes on `survivors` changes. At the next one, it calls `strike`, and answers 507."""

    def __init__(self, client, survivors, strike=lambda: None):
        self.client, self.survivors, self.strike = client, survivors, strike
        self.changes = []  # It lists the changes that arrived, also after the strike.
        self.lock_request = None
        saboteur = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def handle_any(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, data = saboteur.answer(self.command, self.path, body, dict(self.headers))
                self.send_response(status)
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_GET = do_POST = do_PUT = do_DELETE = handle_any

            def log_message(self, *_):
                pass

        self.server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        self.server.handle_error = lambda *_: None  # A killed client reads no answer.
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def has_struck(self):
        return len(self.changes) > self.survivors

    def answer(self, method, path, body, headers):
        if path == "/apply-lock":
            self.lock_request = json.loads(body)
        elif method != "GET" and path not in ("/auth", "/dry-run"):
            self.changes.append(f"{method} {path}")
            if len(self.changes) == self.survivors + 1:
                self.strike()
                return 507, json.dumps({"error": "no node has room", "status": 507, "reason": "no_room"}).encode()
        answer = self.client.bare(method, path, body or None, {
            name: value for name, value in headers.items() if name in ("Authorization", "Content-Type")})
        return answer.status, answer.data
