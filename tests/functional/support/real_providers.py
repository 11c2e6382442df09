# SPDX-License-Identifier: Apache-2.0
"""Real providers of OpenID Connect, which run from a temporary directory. At each, the user NAME has the address
NAME@example.edu."""

import contextlib
import json
import pathlib
import re
import shutil
import socket
import sqlite3
import ssl
import subprocess
import unittest
from collections.abc import Iterator

from support.client import DEADLINE, Client
from support.cluster import SUPPORT, wait_for
from support.mock_provider import CLIENT_ID, Certificate

CLIENT_SECRET = "a-secret_of.the~client+/="  # oidc-provider wants it encoded, and glewlwyd does not.
PASSWORD = "the user's password"
OIDC_PROVIDER = "oidc-provider@9.17.0"


def free_port(address: str) -> int:
    with socket.create_server((address, 0)) as listener:
        return listener.getsockname()[1]


def fetch(what: str, directory: pathlib.Path, *command: str) -> str:
    if not shutil.which(command[0]):
        raise unittest.SkipTest(f"needs {command[0]}, to fetch {what}")
    done = subprocess.run(command, cwd=directory, text=True, capture_output=True, timeout=600, check=False)
    if done.returncode != 0:
        raise unittest.SkipTest(f"cannot fetch {what}: {done.stderr[-500:]}")
    return done.stdout


@contextlib.contextmanager
def serving(directory: pathlib.Path, address: tuple[str, int], *command: object) -> Iterator[None]:
    def is_listening() -> bool:
        assert process.poll() is None, log.read_text()
        with socket.socket() as probe:
            return probe.connect_ex(address) == 0

    log = directory / "log"
    with log.open("w") as output, subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=output,
                                                   stderr=output) as process:
        try:
            wait_for(is_listening, 20, "the provider listens", log.read_text)
            yield
        finally:
            process.kill()
            process.wait(DEADLINE)


@contextlib.contextmanager
def oidc_provider(directory: pathlib.Path, certificate: Certificate, redirect_uri: str) -> Iterator[str]:
    """Yields the issuer. Its access token is opaque, and the address is only in userinfo."""
    fetch(OIDC_PROVIDER, directory, "npm", "install", "--ignore-scripts", "--prefix", ".", OIDC_PROVIDER)
    script = shutil.copy(SUPPORT / "oidc_provider.mjs", directory)
    port = free_port(certificate.address)
    settings = {"issuer": f"https://{certificate.address}:{port}", "cert": str(certificate.file),
                "key": str(certificate.key),
                "client": {"client_id": CLIENT_ID, "client_secret": CLIENT_SECRET, "redirect_uris": [redirect_uri]}}
    with serving(directory, (certificate.address, port), "node", script, json.dumps(settings)):
        yield settings["issuer"]


def unpack_glewlwyd(directory: pathlib.Path) -> None:
    """Unpacks its package, and those of its dependencies that this machine lacks."""
    plan = fetch("glewlwyd", directory, "apt-get", "--simulate", "--no-install-recommends", "install", "glewlwyd")
    # The links of its login page lead into these.
    packages = {"glewlwyd", "glewlwyd-common", "libjs-jquery", "libjs-popper.js", "libjs-bootstrap4",
                "fonts-fork-awesome", *re.findall(r"(?m)^Inst (lib\S+)", plan)}
    fetch("glewlwyd", directory, "apt-get", "-qq", "-o", "APT::Sandbox::User=root", "download", *packages)
    for package in directory.glob("*.deb"):
        subprocess.run(["dpkg-deb", "-x", package, directory], check=True)
    share = directory / "usr/share"
    (share / "glewlwyd/webapp/config.json").unlink()
    shutil.copy(share / "glewlwyd/templates/config.json", share / "glewlwyd/webapp")
    # It serves no links.
    shutil.copytree(share / "glewlwyd/webapp", directory / "webapp")
    with contextlib.closing(sqlite3.connect(directory / "database")) as database:
        database.executescript((share / "dbconfig-common/data/glewlwyd/install/sqlite3").read_text())


def configure_glewlwyd(directory: pathlib.Path, certificate: Certificate, port: int) -> None:
    modules = {"user": "user", "client": "client", "user_auth_scheme": "scheme", "plugin": "plugin"}
    settings = {
        "port": port, "bind_address": certificate.address, "external_url": f"https://{certificate.address}:{port}",
        "login_url": "login.html", "api_prefix": "api", "static_files_path": f"{directory}/webapp/",
        "log_mode": "console", "log_level": "DEBUG", "admin_scope": "g_admin", "profile_scope": "g_profile",
        "cookie_secure": 1, "use_secure_connection": True, "secure_connection_key_file": str(certificate.key),
        "secure_connection_pem_file": str(certificate.file), "hash_algorithm": "SHA512",
        **{f"{name}_module_path": f"{directory}/usr/lib/glewlwyd/{path}" for name, path in modules.items()}}
    types = {"html": "text/html", "css": "text/css", "js": "application/javascript", "json": "application/json"}
    listed = ", ".join(f'{{extension = ".{name}"; mime_type = "{kind}"}}' for name, kind in types.items())
    (directory / "glewlwyd.conf").write_text(
        "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items()) +
        f'database = {{type = "sqlite3"; path = "{directory}/database"}}\nstatic_files_mime_types = ({listed})\n')


@contextlib.contextmanager
def glewlwyd(directory: pathlib.Path, certificate: Certificate, redirect_uri: str, user: str) -> Iterator[str]:
    """Yields the issuer. Like Entra, it sends no email_verified."""
    def post(path: str, body: dict, cookie: str = "") -> str:
        answer = admin.bare("POST", path, body, {"Cookie": cookie})
        assert answer.status == 200, f"{path}: {answer!r}\n{(directory / 'log').read_text()}"
        return answer.headers.get("Set-Cookie", "").partition(";")[0]

    port = free_port(certificate.address)
    api = f"https://{certificate.address}:{port}/api"
    admin = Client(api, "", "", trust=ssl.create_default_context(cafile=certificate.file))
    unpack_glewlwyd(directory)
    configure_glewlwyd(directory, certificate, port)
    libraries, = directory.glob("usr/lib/*-linux-gnu")
    with serving(directory, (certificate.address, port), "env", f"LD_LIBRARY_PATH={libraries}", "usr/bin/glewlwyd",
                 "--config-file=glewlwyd.conf"):
        session = post("/auth/", {"username": "admin", "password": "password"})  # as in its schema
        for scope in ("email", "profile"):
            post("/scope/", {"name": scope, "display_name": scope, "password_required": True}, session)
        post("/mod/plugin/", {"module": "oidc", "name": "oidc", "parameters": {
            "iss": f"{api}/oidc", "jwt-type": "ecdsa", "jwt-key-size": "256", "key": certificate.key.read_text(),
            "cert": subprocess.check_output(["openssl", "pkey", "-pubout", "-in", certificate.key], text=True),
            "auth-type-code-enabled": True, "pkce-allowed": True, "pkce-required": True,
            "email-claim": "mandatory"}}, session)
        post("/user/", {"username": user, "password": PASSWORD, "email": f"{user}@example.edu", "enabled": True,
                        "scope": ["openid", "email", "profile"]}, session)
        post("/client/", {"client_id": CLIENT_ID, "name": "Shaken Fist", "confidential": True, "enabled": True,
                          "password": CLIENT_SECRET, "redirect_uri": [redirect_uri], "authorization_type": ["code"],
                          "token_endpoint_auth_method": ["client_secret_basic"], "scope": []}, session)
        yield f"{api}/oidc"
