# SPDX-License-Identifier: Apache-2.0
"""An OpenID Connect provider that checks its client as strictly as a real one, and sends what a test tells it to."""

import base64
import contextlib
import hashlib
import hmac
import http.server
import json
import pathlib
import secrets
import ssl
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Iterator

CLIENT_ID = "sf"
CLIENT_SECRET = "s3cr3t of:the+client%41/="  # It changes if only one side applies the encoding of RFC 6749.
ABSENT = object()  # As the value of a claim, this leaves the claim out.
Response = tuple[int, dict[str, str], bytes]


def base64_url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def challenge_for(verifier: str) -> str:
    return base64_url(hashlib.sha256(verifier.encode()).digest())


def fields_of(query: str) -> dict[str, str]:
    return dict(urllib.parse.parse_qsl(query))


def as_json(status: int, fields: dict) -> Response:
    present = {name: value for name, value in fields.items() if value is not ABSENT}
    return status, {"Content-Type": "application/json"}, json.dumps(present).encode()


class Certificate:
    """A self-signed certificate for `address` and for loopback, with its files in `directory`."""

    def __init__(self, directory: pathlib.Path, address: str) -> None:
        directory.mkdir(exist_ok=True)
        self.file, self.key = directory / "cert.pem", directory / "key.pem"
        subprocess.run([*"openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=provider".split(),
                        "-keyout", self.key, "-out", self.file, "-addext", f"subjectAltName=IP:{address},IP:127.0.0.1"],
                       check=True, capture_output=True)
        self.address = address
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.file, self.key)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # The client may refuse the certificate, or give up.
            super().handle()

    def respond(self) -> None:
        provider, url = self.server.provider, urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        endpoint = url.path.removeprefix("/realm/")
        provider.requests.append(endpoint)
        usual = {("GET", ".well-known/openid-configuration"): provider.describe,
                 ("GET", "authorize"): lambda: provider.authorize(fields_of(url.query)),
                 ("POST", "token"): lambda: provider.redeem(self.headers, fields_of(body)),
                 ("GET", "userinfo"): lambda: provider.identify(self.headers.get("Authorization", ""))}
        usual["POST", "login/oauth/access_token"] = usual["POST", "token"]  # as at Gitea
        provider.is_responding.wait()
        status, headers, data = (provider.responses.get(endpoint) or
                                 usual.get((self.command, endpoint), lambda: as_json(404, {}))())
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(data)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = respond


class MockProvider:
    """It has no login form: every visitor is `account`."""

    def __init__(self, certificate: Certificate) -> None:
        self.certificate, self.port = certificate, 0
        self.redirect_uris: set[str] = set()
        self.secrets = [CLIENT_SECRET]  # No log may have any of these.
        self.codes: dict[str, dict] = {}
        self.access_tokens: dict[str, dict] = {}
        self.is_responding = threading.Event()
        self.start()
        self.url = f"https://{certificate.address}:{self.port}/realm"
        self.reset()

    def reset(self) -> None:
        self.issuer = self.url
        self.account: dict | None = None
        self.decodes_secret = True
        self.requests: list[str] = []
        # These replace fields of the discovery document, claims, and the whole responses of endpoints.
        self.discovery, self.id_claims, self.user_claims = {}, {}, {}
        self.responses: dict[str, Response] = {}
        self.is_responding.set()

    def start(self) -> None:
        self.server = http.server.ThreadingHTTPServer((self.certificate.address, self.port), Handler)
        self.server.socket = self.certificate.tls.wrap_socket(self.server.socket, server_side=True,
                                                              do_handshake_on_connect=False)
        self.server.provider, self.port = self, self.server.server_port
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.is_responding.set()
        self.server.shutdown()
        self.server.server_close()

    @contextlib.contextmanager
    def down(self) -> Iterator[None]:
        self.close()
        try:
            yield
        finally:
            self.start()

    def new_secret(self) -> str:
        self.secrets.append(secrets.token_urlsafe(32) + "+/=")
        return self.secrets[-1]

    def describe(self) -> Response:
        return as_json(200, {
            "issuer": self.issuer, "authorization_endpoint": f"{self.url}/authorize?tenant=uni",
            "token_endpoint": f"{self.url}/token", "userinfo_endpoint": f"{self.url}/userinfo", **self.discovery})

    def authorize(self, query: dict[str, str]) -> Response:
        wanted = {"tenant": "uni", "client_id": CLIENT_ID, "response_type": "code", "code_challenge_method": "S256"}
        if (not wanted.items() <= query.items() or query.get("redirect_uri") not in self.redirect_uris or
                not {"state", "nonce", "code_challenge"} <= query.keys() or
                not {"openid", "email"} <= set(query.get("scope", "").split())):
            return as_json(400, {"error": "invalid_request", "request": query})
        reply = {"error": "access_denied", "error_description": "The user has cancelled"}
        if self.account:
            reply = {"code": self.new_secret()}
            self.codes[reply["code"]] = {**query, "account": self.account}
        reply["state"] = query["state"]
        return 302, {"Location": f"{query['redirect_uri']}?{urllib.parse.urlencode(reply)}"}, b""

    def redeem(self, headers, form: dict[str, str]) -> Response:
        scheme, _, encoded = headers.get("Authorization", "").partition(" ")
        credentials = [urllib.parse.unquote_plus(part) if self.decodes_secret else part
                       for part in base64.b64decode(encoded).decode().split(":", 1)]
        if (scheme, credentials) != ("Basic", [CLIENT_ID, CLIENT_SECRET]):
            return as_json(401, {"error": "invalid_client"})
        if (headers["Content-Type"], form.get("grant_type")) != ("application/x-www-form-urlencoded",
                                                                 "authorization_code"):
            return as_json(400, {"error": "invalid_request"})
        grant = self.codes.pop(form.get("code"), {})
        if (grant.get("redirect_uri"), grant.get("code_challenge")) != (
                form.get("redirect_uri"), challenge_for(form.get("code_verifier", ""))):
            # Some real providers also repeat the code here.
            return as_json(400, {"error": "invalid_grant", "error_description": f"Bad code {form.get('code')}"})
        access_token = self.new_secret()
        self.access_tokens[access_token] = grant["account"]
        self.secrets.append(form["code_verifier"])
        return as_json(200, {"access_token": access_token, "token_type": "Bearer", "id_token": self.id_token(grant)})

    def id_token(self, grant: dict) -> str:
        now = int(time.time())
        claims = {"iss": self.issuer, "aud": CLIENT_ID, "iat": now, "exp": now + 300, "nonce": grant["nonce"],
                  **grant["account"], **self.id_claims}
        content = ".".join(base64_url(as_json(200, part)[2]) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
        self.secrets.append(base64_url(hmac.digest(CLIENT_SECRET.encode(), content.encode(), "sha256")))
        return f"{content}.{self.secrets[-1]}"

    def identify(self, authorization: str) -> Response:
        account = self.access_tokens.get(authorization.removeprefix("Bearer "))
        return as_json(200, {**account, **self.user_claims}) if account else as_json(401, {"error": "invalid_token"})
