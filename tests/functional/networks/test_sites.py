# SPDX-License-Identifier: Apache-2.0
"""Applies the manual's lab file for several sites. The proxy is the Debian guest, whose cloud-init installs the real
Caddy from `infra`. pebble is the certificate authority there. Tiny guests take the place of nginx."""

import json
import subprocess

import yaml

from support import manual, stand_ins
from support.case import guest
from support.cluster import SF, SYSTEM_KEY, cluster, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.three_nodes import ThreeNodes

SITES = ("shop", "blog")
PACKAGES = "pebble caddy libnss3-tools libnss3 libnspr4"  # Caddy needs the last three, and the guest lacks them.
MEMBER = "#!/bin/sh\n# {}\n"  # A tiny guest serves its user data.


@slow
class Sites(ThreeNodes):
    prefix, port = "sites", 19900
    options = {"FLOATING_NETWORK": "192.168.97.0/24"}

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.bed.sql(self.database, "INSERT INTO cluster VALUES ('public_ports', '80,443')")
        self.infra = self.bed.settings["BED_INFRA"]
        for host in self.hosts:
            self.bed.run(host, "ip", "route", "add", "default", "via", self.infra, "metric", "97")
            self.addCleanup(self.bed.run, host, "ip", "route", "del", "default", "metric", "97")
        self.folder = self.bed.dir / "infra/www/sites"
        self.folder.mkdir()
        subprocess.run(["sh", "-ec", f"""apt-get -qq -o APT::Sandbox::User=root download {PACKAGES}
            dpkg-deb -x pebble_*.deb .; dpkg-scanpackages . >Packages
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:{self.infra} \\
                -keyout pebble.key -out pebble.pem 2>/dev/null"""], cwd=self.folder, check=True)
        self.start_pebble()

    def start_pebble(self) -> None:
        (self.folder / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"{self.infra}:14000", "managementListenAddress": f"{self.infra}:15000",
            "certificate": "pebble.pem", "privateKey": "pebble.key", "httpPort": 80, "tlsPort": 443}}))
        with open(self.bed.proc("infra") / "root/etc/hosts", "a", encoding="utf-8") as names:
            names.writelines(f"{self.bed.address(host)} {site}.example.com\n" for host, site in zip(self.hosts, SITES))
        self.enterContext(stand_ins.running(self.bed, "infra", "env", "-C", str(self.folder), "PEBBLE_VA_NOSLEEP=1",
                                            "usr/bin/pebble", "-config", "pebble.json"))
        fetch = f"--cacert pebble.pem https://{self.infra}:15000/roots/0 | tee root.pem"
        wait_for(lambda: "CERTIFICATE" in self.curl(fetch), 60, "pebble has made its root")

    def curl(self, words: str) -> str:
        return self.bed.run("infra", "sh", "-c", f"cd {self.folder}; curl -sS -m 60 {words} 2>&1; true").strip()

    def pages(self, site: str) -> set[str]:
        """Returns the answers of all nodes."""
        name = f"{site}.example.com"
        return {self.curl(f"--cacert root.pem --resolve {name}:443:{self.bed.address(host)} "
                          f"https://{name}/user_data")
                .removeprefix("#!/bin/sh\n# ") for host in self.hosts}

    def lab_without_internet(self) -> dict:
        lab = yaml.safe_load(manual.examples("Several sites on port 443")[0])
        proxy, = lab["instances"]
        config = yaml.safe_load(proxy["user_data"])
        caddyfile, = config["write_files"]
        caddyfile["content"] = (f"{{\nacme_ca https://{self.infra}:14000/dir\nacme_ca_root /etc/pebble.pem\n}}\n"
                                + caddyfile["content"])
        config["apt"] = {"preserve_sources_list": True}
        config["write_files"] += [
            {"path": "/etc/pebble.pem", "content": (self.folder / "pebble.pem").read_text()},
            {"path": "/etc/apt/sources.list", "content": f"deb [trusted=yes] http://{self.infra}/sites ./\n"}]
        proxy.update(image=cluster().images.offer("/sites/debian.qcow2", guest("debian13")),
                     user_data=f"#cloud-config\n{yaml.safe_dump(config)}")
        tiny = cluster().images.offer("/sites/tiny.qcow2", guest("tiny"))
        for group in lab["groups"]:
            group["instance"] = group["instance"] | {
                "image": tiny, "memory": "128M", "user_data": MEMBER.format(group["name"])}
        return lab

    def apply(self, lab: dict, *flags: str) -> None:
        """Does not wait for the groups, because sf gives up on a member that boots as slowly as one may here."""
        (self.folder / "lab.json").write_text(json.dumps(lab))
        subprocess.run([SF, "apply", self.folder / "lab.json", "--yes", "--async", "continue", *flags], check=True,
                       timeout=BOOT_SECONDS, env={"SHAKENFIST_API_URL": self.nodes[0].url,
                                                  "SHAKENFIST_NAMESPACE": "system", "SHAKENFIST_KEY": SYSTEM_KEY})

    def test_each_node_serves_both_sites_also_during_a_rolling_update(self) -> None:
        lab = self.lab_without_internet()
        self.apply(lab)
        client = self.nodes[0].client()
        wait_for(lambda: (client.show("proxy")["login"] or {}).get("boot") == "complete", BOOT_SECONDS,
                 "the proxy has booted", lambda: client.console("proxy")[-3000:])
        for site in SITES:
            wait_for(lambda: self.pages(site) == {site}, 120, f"{site} answers",
                     lambda: f"{self.pages(site)}\n{client.console('proxy')[-6000:]}")

        lab["groups"][0]["instance"]["user_data"] = MEMBER.format("new shop")
        self.apply(lab)
        seen: set[str] = set()
        wait_for(lambda: seen.update(self.pages("shop")) or client.call("GET", "/groups/shop")["complete"],
                 BOOT_SECONDS, "the update ends")
        self.assertEqual({"shop", "new shop"}, seen)
        self.assertEqual({"new shop"}, self.pages("shop"))
        self.apply(lab, "--delete")
