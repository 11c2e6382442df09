# SPDX-License-Identifier: Apache-2.0
"""A small internet for a test that runs in network and mount namespaces of its own. The test's default route leads to
another namespace, which has a name server and a web server, and no further link."""

import contextlib
import functools
import http.server
import json
import pathlib
import ssl
import subprocess
import sys
import threading

from machines import wait_for

MACHINE, SERVER, LINK_LOCAL = "198.51.100.2", "198.51.100.1", "169.254.7.7"
NAME = "cloud.debian.org"
INSIDE = ("ip", "netns", "exec", "outside")
SET_UP = f"""
mount --mkdir -t tmpfs tmpfs /run/netns
ip netns add outside
ip link add wan type veth peer wan netns outside
ip link set lo up
ip link set wan up
ip address add {MACHINE}/24 dev wan
ip route add default via {SERVER}
ip -n outside link set wan up
ip -n outside address add {SERVER}/24 dev wan
ip -n outside address add {LINK_LOCAL}/16 dev wan
ip netns exec outside nft 'add table ip seen; add counter ip seen arrived
  add chain ip seen wan {{ type filter hook prerouting priority 0; }}; add rule ip seen wan counter name arrived'
openssl req -x509 -newkey ed25519 -nodes -keyout key.pem -out certificate.pem -subj /CN={NAME} \
  -addext subjectAltName=DNS:{NAME} 2>/dev/null
mount --bind certificate.pem /etc/ssl/certs/ca-certificates.crt
echo nameserver 127.0.0.53 >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
echo hello from a server >index.html
"""


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def internet(folder: pathlib.Path):
    """Serves the files of `folder` outside, and at all addresses of the machine. The machine asks for names at a stub
    on its loopback, as with systemd-resolved."""
    if subprocess.check_output(["ip", "link", "show", "up"]):
        raise RuntimeError("this network namespace has links, so it is not the test's own")
    subprocess.run(["sh", "-ec", SET_UP], cwd=folder, check=True)
    dnsmasq = ("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file", "--no-resolv", "--no-hosts",
               "--bind-interfaces")
    web = (sys.executable, "-B", __file__, folder)
    with (running(*INSIDE, *dnsmasq, f"--listen-address={SERVER}", f"--host-record={NAME},{SERVER}", "--local=/#/"),
          running(*dnsmasq, "--listen-address=127.0.0.53", f"--server={SERVER}"),
          running(*INSIDE, *web), running(*web)):
        for host in (NAME, MACHINE, LINK_LOCAL):
            wait_for(functools.partial(answers, host), 120, f"{host} answers")
        yield


def answers(host: str, *within) -> bool:
    """Whether the web server at `host` answers a client that runs after the words `within`."""
    done = subprocess.run([*within, "curl", "-s", "--max-time", "60", f"http://{host}/"], capture_output=True)
    return b"hello from a server" in done.stdout


def packets() -> int:
    """How many packets have left the machine."""
    listed = json.loads(subprocess.check_output([*INSIDE, "nft", "--json", "list", "counters"]))
    return listed["nftables"][-1]["counter"]["packets"]


def serve(folder: pathlib.Path) -> None:
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    plain, secure = (http.server.ThreadingHTTPServer(("", port), handler) for port in (80, 443))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "certificate.pem", folder / "key.pem")
    secure.socket = context.wrap_socket(secure.socket, server_side=True)
    threading.Thread(target=secure.serve_forever).start()
    plain.serve_forever()


if __name__ == "__main__":
    serve(pathlib.Path(sys.argv[1]))
