# SPDX-License-Identifier: Apache-2.0
"""The servers of an operator: HTTPS for webhooks and heartbeats, and Debian's aiosmtpd for mail."""

import asyncio
import email
import email.policy
import http.server
import json
import pathlib
import ssl
import subprocess
import tempfile
import threading

from aiosmtpd.smtp import SMTP, AuthResult

USER, PASSWORD = "cloud@example.org", "hunter 2%41@ü"
LOCAL = "local@example.org"  # Mail to this address needs no login.


class Exchange(SMTP):
    """Offers the mechanisms of Microsoft's server, of which only LOGIN works with a password alone."""

    def __init__(self, *arguments: object, **options: object) -> None:
        super().__init__(*arguments, auth_exclude_mechanism=["PLAIN"], **options)

    async def auth_GSSAPI(self, _server, _arguments) -> AuthResult:
        return AuthResult(success=False, handled=False)

    auth_NTLM = auth_GSSAPI


class Hook(http.server.BaseHTTPRequestHandler):
    def respond(self, inbox: list[str], entry: str) -> None:
        is_refused = self.client_address[0] in self.server.owner.refused
        if not is_refused:
            inbox.append(entry)
        self.send_response(503 if is_refused else 200)
        self.send_header("Content-Length", str(len(self.path)))
        self.end_headers()
        self.wfile.write(self.path.encode())

    def do_GET(self) -> None:
        self.respond(self.server.owner.heartbeats, self.client_address[0])

    def do_POST(self) -> None:
        assert self.headers["Content-Type"] == "application/json"
        self.respond(self.server.owner.posts, json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])

    def log_message(self, *_: object) -> None:
        pass


class Receivers:
    def __init__(self, address: str):
        self.address = address
        self.posts: list[str] = []
        self.heartbeats: list[str] = []  # the addresses of the senders
        self.mails: list[email.message.EmailMessage] = []
        self.envelopes: list[tuple[str, bool]] = []  # the sender of each mail, and whether it used STARTTLS
        self.refused: set[str] = set()  # These addresses get a 503.
        tls = self.make_certificate()
        self.web = http.server.ThreadingHTTPServer((address, 0), Hook)
        self.web.socket = tls.wrap_socket(self.web.socket, server_side=True)
        self.web.owner = self
        self.url = f"https://{address}:{self.web.server_port}"
        self.loop = asyncio.new_event_loop()
        self.mail_servers: list[asyncio.Server] = []
        self.smtps = self.listen(tls, auth_require_tls=False)
        self.starttls = self.listen(None, tls_context=tls)
        self.without_tls = self.listen(None, auth_require_tls=False)
        self.exchange = self.listen(None, Exchange, tls_context=tls).replace(USER, "apikey")
        self.relay = self.listen(None, tls_context=tls).replace(f"{USER}@", "")
        without_certificate = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.broken_relay = self.listen(None, tls_context=without_certificate).replace(f"{USER}@", "")
        for serve in (self.web.serve_forever, self.loop.run_forever):
            threading.Thread(target=serve, daemon=True).start()

    def make_certificate(self) -> ssl.SSLContext:
        with tempfile.TemporaryDirectory() as directory:
            subprocess.run("openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=receiver -keyout key"
                           f" -out cert -addext subjectAltName=IP:{self.address}".split(),
                           cwd=directory, check=True, capture_output=True)
            self.certificate = pathlib.Path(directory, "cert").read_text()
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{directory}/cert", f"{directory}/key")
        return tls

    def listen(self, tls: ssl.SSLContext | None, kind: type[SMTP] = SMTP, **options: object) -> str:
        """Starts a mail server, and returns its URL."""
        def log_in(_server, _session, _envelope, _mechanism, login) -> AuthResult:
            is_known = login.login.decode() in (USER, "apikey") and login.password.decode() == PASSWORD
            return AuthResult(success=is_known, handled=False)

        server = self.loop.run_until_complete(self.loop.create_server(
            lambda: kind(self, hostname="mail", authenticator=log_in, loop=self.loop, **options),
            self.address, 0, ssl=tls))
        self.mail_servers.append(server)
        return f"{'smtps' if tls else 'smtp'}://{USER}@{self.address}:{server.sockets[0].getsockname()[1]}"

    async def handle_RCPT(self, _server, _session, envelope, address: str, _options) -> str:
        if address.startswith("gone@"):
            return "550 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, session, envelope) -> str:
        if not session.authenticated and envelope.rcpt_tos != [LOCAL]:
            return "530 Authentication required"
        self.envelopes.append((envelope.mail_from, session.ssl is not None))
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.strict))
        return "250 OK"

    def close(self) -> None:
        self.web.shutdown()
        self.web.server_close()
        for server in self.mail_servers:
            self.loop.call_soon_threadsafe(server.close)
        self.loop.call_soon_threadsafe(self.loop.stop)
