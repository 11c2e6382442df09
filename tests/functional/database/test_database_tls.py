# SPDX-License-Identifier: Apache-2.0
"""With SQL_TLS_CA, a node uses an operator's server only if that has the right certificate."""

import contextlib
import subprocess
import unittest

from support import stand_ins
from support.cluster import ROOT, Node, cluster, gate, slow, wait_for
from database.test_mysql import MySqlBed

pytestmark = gate
REQUEST = "openssl req -x509 -newkey rsa:2048 -nodes -days 2"
REFUSED = "FAILED .*(TLS|SSL connection error)"  # in the words of MariaDB's client library, or of Oracle's


class OwnServer(unittest.TestCase):
    def setUp(self):
        self.bed = cluster().bed
        self.infra = self.bed.settings["BED_INFRA"]
        self.node = Node(self.bed, "h1", name="sqltls", port=18000, storage="/srv/sqltls")
        self.bed.run("infra", "sh", "-ec", f"""rm -rf /srv/tls; mkdir -p /srv/tls/data; cd /srv/tls
            for name in ours theirs; do {REQUEST} -subj /CN=$name -keyout $name.key -out $name.pem; done""")
        self.bed.disk("h1").joinpath("srv/ours.pem").write_text(self.bed.run("infra", "cat", "/srv/tls/ours.pem"))

    def issue(self, authority, address, to):
        self.bed.run("infra", "sh", "-ec", f"""cd /srv/tls; {REQUEST} -CA {authority}.pem -CAkey {authority}.key \\
            -subj /CN=db -extensions v3_req -addext subjectAltName=IP:{address} \\
            -keyout {to}/server-key.pem -out {to}/server-cert.pem; chown -R mysql {to}""")

    def verdict(self, url):
        said = self.node.tool("check", options={"SQL_URL": url, "SQL_TLS_CA": "/srv/ours.pem"}).stdout
        return next(line for line in said.splitlines() if line.startswith("MySQL"))

    def try_certificates(self, serving, url):
        for authority, address, verdict in (("ours", self.infra, "ok"), ("theirs", self.infra, REFUSED),
                                            ("ours", "192.0.2.1", REFUSED)):
            with self.subTest(authority=authority, address=address), serving(authority, address):
                self.assertRegex(self.verdict(url), f"^MySQL +{verdict}")

    @contextlib.contextmanager
    def mariadb(self, authority, address, port=3308):
        self.issue(authority, address, "/srv/tls/data")
        words = f"""mariadbd --no-defaults --user=mysql --datadir=/srv/tls/data --socket=/srv/tls/data/socket
            --port={port} --bind-address={self.infra} --skip-grant-tables --innodb-log-file-size=8M
            --ssl-cert=server-cert.pem --ssl-key=server-key.pem""".split()
        create = ("mariadb --no-defaults --skip-ssl -S /srv/tls/data/socket -e 'CREATE DATABASE IF NOT EXISTS own'"
                  " && echo up; :")
        in_profile = str(ROOT / "node/package/libexec/in-database-profile")
        with stand_ins.running(self.bed, "infra", in_profile, *words, stderr=subprocess.DEVNULL):
            wait_for(lambda: self.bed.run("infra", "sh", "-c", create), 60, "MariaDB answers")
            yield

    def test_mariadb(self):
        self.try_certificates(self.mariadb, f"mysql://sf:sfpass@{self.infra}:3308/own")

    def test_the_clusters_own_database_is_trusted_at_the_first_contact(self):
        with self.mariadb("theirs", self.infra, port=13306):
            done = self.node.tool("check", options={"SQL_URL": f"mysql://sf:sfpass@{self.infra}:13306/own"})
        self.assertRegex(done.stdout, "(?m)^MySQL +ok")

    def test_a_server_without_tls_is_refused(self):
        self.assertRegex(self.verdict(self.node.options["SQL_URL"]), f"^MySQL +{REFUSED}")

    def test_a_missing_authority_is_named(self):
        self.bed.disk("h1").joinpath("srv/ours.pem").unlink()
        self.assertRegex(self.verdict(self.node.options["SQL_URL"]), "^MySQL +FAILED .*/srv/ours.pem .SQL_TLS_CA.")

    @slow
    def test_mysql(self):
        server = MySqlBed(self.bed, ())
        self.addCleanup(server.end)
        server.hosts("mysql", "create", "own")

        def serving(authority, address):
            self.issue(authority, address, "/var/lib/mysql/mysql-server/data")
            server.hosts("mysql", "sql", f"SET GLOBAL ssl_ca = '/srv/tls/{authority}.pem'; ALTER INSTANCE RELOAD TLS")
            return contextlib.nullcontext()

        self.try_certificates(serving, server.sql_url("own"))
