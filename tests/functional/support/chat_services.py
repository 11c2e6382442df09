# SPDX-License-Identifier: Apache-2.0
"""Mocks of the services that take webhooks and heartbeats. Each follows its vendor's documentation."""

import base64
import http.server
import json
import threading

TOKEN = "s3cr3t%2Btoken"
Response = tuple[int, str]


class Request(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        is_json = self.headers["Content-Type"] == "application/json"
        service = getattr(self.server, self.path.split("/")[1])
        status, text = service(json.loads(body) if is_json else {}, body)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_POST

    def log_message(self, *_: object) -> None:
        pass


class ChatServices(http.server.ThreadingHTTPServer):
    """The first part of a URL's path names the method that responds."""

    def __init__(self, address: str) -> None:
        super().__init__((address, 0), Request)
        self.shown: list[str] = []  # what the readers see
        self.refusals = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def url_of(self, service: str) -> str:
        return f"http://{self.server_address[0]}:{self.server_port}/{service}/{TOKEN}"

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def show(self, text: str, status: int = 200) -> Response:
        self.shown.append(text)
        return status, ""

    def slack(self, fields: dict, _body: str) -> Response:
        return self.show(fields["text"]) if "text" in fields else (400, "no_text")

    def discord(self, fields: dict, _body: str) -> Response:
        if not fields.get("content"):
            return 400, '{"message": "Cannot send an empty message", "code": 50006}'
        if len(fields["content"]) > 2000:
            return 400, '{"message": "Invalid Form Body", "code": 50035}'
        may_mention = fields.get("allowed_mentions") != {"parse": []}
        return self.show("(may mention) " * may_mention + fields["content"], 204)

    def teams(self, fields: dict, body: str) -> Response:
        """A workflow checks attachments against its schema, and posts only an adaptive card of at most 28 KB."""
        if any(one.get("contentUrl", "missing") is not None for one in fields.get("attachments", [])):
            return 400, '{"error": {"code": "TriggerInputSchemaMismatch"}}'
        cards = [one["content"] for one in fields.get("attachments", [])
                 if one["contentType"] == "application/vnd.microsoft.card.adaptive"]
        if fields.get("type") == "message" and cards and len(body.encode("utf-16")) <= 28_000:
            assert cards[0]["type"] == "AdaptiveCard" and cards[0]["version"] >= "1.2"
            self.show("\n".join(run["text"] for block in cards[0]["body"] for run in block["inlines"]
                                if (block["type"], run["type"]) == ("RichTextBlock", "TextRun")))
        return 202, ""

    def gotify(self, fields: dict, _body: str) -> Response:
        if not fields.get("message"):
            return 400, """{"error":"Bad Request","errorDescription":"Field 'message' is required"}"""
        return self.show(f"{fields['title']}\n{fields['message']}")

    def text(self, _fields: dict, body: str) -> Response:
        return self.show(body)

    def small(self, fields: dict, body: str) -> Response:
        """This gateway takes the format of Slack, but only 2,000 characters."""
        if len(fields["text"]) <= 2000:
            return self.slack(fields, body)
        self.refusals += 1
        return 413, "too long"

    def healthchecks(self, _fields: dict, _body: str) -> Response:
        return 200, "OK (not found)"

    def curious(self, _fields: dict, _body: str) -> Response:
        return 404, f"no topic for Basic {base64.b64encode(b'me:pw').decode()}"

    def rude(self, _fields: dict, _body: str) -> Response:
        return 403, f"\x1b[2Jno hook /rude/{TOKEN}, token {TOKEN.replace('%2B', '+')}\nsecond line"
