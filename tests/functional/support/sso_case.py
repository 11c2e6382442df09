# SPDX-License-Identifier: Apache-2.0
"""The base of tests of single sign-on: two nodes that trust the certificate of a provider."""

import pathlib
import secrets
import tempfile
import urllib.parse
import uuid

from support.client import Answer, Client
from support.cluster import Node, wait_for
from support.mock_provider import CLIENT_ID, CLIENT_SECRET, Certificate, MockProvider, challenge_for, fields_of
from support.three_nodes import ThreeNodes

SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"
REDIRECT_URI = "https://cloud.example.edu:13000/ui"  # Nothing follows a redirect to it.


def account_of(email: str, **claims: object) -> dict:
    return {"sub": f"id of {email.lower()}", "email": email, "email_verified": True, **claims}


class SsoTest(ThreeNodes):
    """Each case begins with the mock as the provider, and with a new address `ann`, which is not invited yet."""

    hosts = ("h1", "h2")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.admin = cls.nodes[0].client()
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.certificate = Certificate(cls.directory / "trusted", cls.bed.settings["BED_MACHINE"])
        for host in cls.hosts:
            (cls.bed.disk(host) / f"srv/{cls.prefix}.pem").write_bytes(cls.certificate.file.read_bytes())
            cls.bed.run(host, "mount", "--bind", f"/srv/{cls.prefix}.pem", SYSTEM_CAS)
            cls.addClassCleanup(cls.bed.run, host, "umount", "--lazy", SYSTEM_CAS)
        cls.provider = MockProvider(cls.certificate)
        cls.addClassCleanup(cls.provider.close)
        cls.provider.redirect_uris.add(REDIRECT_URI)

    def setUp(self) -> None:
        super().setUp()
        self.provider.reset()
        self.set_provider()
        self.mark = uuid.uuid4().hex[:6]
        self.ann = f"ann-{self.mark}@example.edu"

    def set_provider(self, **fields: object) -> dict:
        self.admin.call("PUT", "/auth/sso", {
            "issuer": self.provider.url, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET, "email_claim": "",
            **fields})
        return self.wait_provider_known()

    def wait_provider_known(self) -> dict:
        """Waits until all nodes have the provider that the first one has. Returns it."""
        view = self.admin.call("GET", "/auth/sso")
        for node in self.nodes:
            wait_for(lambda: node.client().bare("GET", "/auth/sso").json == view, 10, "it knows", node.tail)
        return view

    def invite(self, email: str, namespace: str = "", by: Client | None = None, **fields: object) -> str:
        """Returns the namespace, which by default is a new one."""
        namespace = namespace or f"t-{uuid.uuid4().hex[:6]}"
        (by or self.admin).call("POST", f"/auth/namespaces/{namespace}/invitations", {"email": email, **fields})
        return namespace

    def visit(self, account: dict, provider: MockProvider | None = None) -> dict:
        """Does the browser's part at the provider. Returns the request that the page would then send to a node."""
        provider = provider or self.provider
        provider.account, verifier, nonce = account, secrets.token_hex(32), secrets.token_hex(16)
        _, headers, _ = provider.authorize({
            "tenant": "uni", "client_id": CLIENT_ID, "response_type": "code", "redirect_uri": REDIRECT_URI,
            "scope": "openid email", "state": "unused", "nonce": nonce, "code_challenge": challenge_for(verifier),
            "code_challenge_method": "S256"})
        return {"code": fields_of(urllib.parse.urlsplit(headers["Location"]).query)["code"],
                "code_verifier": verifier, "nonce": nonce, "redirect_uri": REDIRECT_URI}

    def redeem(self, request: dict, node: Node | None = None, **fields: object) -> Answer:
        return (node or self.nodes[0]).client().bare("POST", "/auth/sso/login", {**request, **fields})

    def tokens_of(self, account: dict, node: Node | None = None, **fields: object) -> dict[str, str]:
        """Logs in, and returns the login tokens by their namespaces."""
        answer = self.redeem(self.visit(account), node, **fields)
        self.assertEqual(200, answer.status, answer)
        tokens = {one["namespace"]: one["token"] for one in answer.json["namespaces"]}
        self.provider.secrets += [token.rpartition(".")[2] for token in tokens.values()]
        return tokens

    def person(self, email: str, namespace: str, node: Node | None = None) -> Client:
        """Returns a client that has logged in."""
        client = (node or self.nodes[0]).client(namespace, self.tokens_of(account_of(email), node)[namespace])
        client.log_in()
        return client

    def wait_logged_out(self, client: Client) -> str:
        """Waits until both its token and its login token are refused. Returns the reason."""
        wait_for(lambda: client.request("GET", "/instances").status == 401, 10, "the token is refused", client.explain)
        login = client.bare("POST", "/auth", {"namespace": client.namespace, "key": client.key})
        self.assertEqual(401, login.status, login)
        return client.refused(401, "GET", "/instances")
