# SPDX-License-Identifier: Apache-2.0
"""sf-node on hosts as administrators have them: with an address that comes late, firewalls of all
kinds, or a local name server. Each test has a network namespace on a test host, with its own
links, rules and resolvers."""

import re
import unittest

from support.cluster import Node, cluster, core, gate, wait_for

pytestmark = gate
NAME = "sf-check"
REFUSING = "mysql://a:b@127.0.0.1:9/c"  # no server listens there
# The rules that firewalld makes, shortened.
FIREWALLD = """
table inet firewalld {
  chain filter_IN_public_allow { tcp dport 22 accept; tcp dport 13000 accept; }
  chain filter_IN_public { jump filter_IN_public_allow; meta l4proto { icmp, ipv6-icmp } accept; }
  chain filter_INPUT_ZONES { iifname "eth0" goto filter_IN_public; goto filter_IN_public; }
  chain filter_INPUT {
    type filter hook input priority filter + 10; policy accept;
    ct state { established, related } accept
    ct status dnat accept
    iifname "lo" accept
    ct state invalid drop
    jump filter_INPUT_ZONES
    reject with icmpx type admin-prohibited
  }
  chain filter_FORWARD {
    type filter hook forward priority filter + 10; policy accept;
    ct state { established, related } accept
    reject with icmpx type admin-prohibited
  }
}"""


class Apart(Node):
    """A node in the test's network namespace."""

    def command(self, *words, program=None):
        command = super().command(*words, program=program)
        at = command.index("--") + 1
        return command[:at] + ["ip", "netns", "exec", NAME] + command[at:]


class HostCheck(unittest.TestCase):
    def setUp(self):
        self.bed = cluster().bed
        self.node = Apart(self.bed, "h4", name="apart", database="sf_apart", storage="/srv/apart",
                          SQL_URL=REFUSING)
        self.addCleanup(self.on_host, f"ip netns del {NAME}; rm -rf /etc/netns /run/systemd/resolve /srv/apart")
        self.on_host(f"ip netns add {NAME}; mkdir -p /etc/netns/{NAME}")
        # The state of a host after a power cut, before DHCP has answered.
        self.inside("ip link set lo up; ip link add docker0 type bridge; ip link set docker0 up; "
                    "ip addr add 172.17.0.1/16 dev docker0")

    def on_host(self, script):
        return self.bed.run("h4", "sh", "-ec", script)

    def inside(self, script):
        return self.bed.run("h4", "ip", "netns", "exec", NAME, "sh", "-ec", script)

    def give_address(self):
        self.inside("ip link add eth0 type veth peer name far0; ip link set far0 up; ip link set eth0 up; "
                    "ip addr add 192.0.2.7/24 dev eth0; ip route add default via 192.0.2.1")

    def check(self, part, **options):
        """The result of the check of one part of the host, its text, and its advice."""
        done = self.node.tool("check", options={"SQL_URL": None, **options})  # A refusing database costs 5 s.
        found = re.search(rf"(?m)^{part} +(ok|note|FAILED) +(.*)(?:\n +-> (.*))?", done.stdout)
        self.assertTrue(found, done)
        return found.groups()

    def test_the_daemon_waits_for_an_address_and_takes_none_of_a_bridge(self):
        log = lambda: self.node.log.read_text()
        self.node.log.write_text("")
        self.node.start(wait=False)
        self.addCleanup(self.node.kill)
        wait_for(lambda: "waiting for an address: NODE_IP is not set" in log(), 20, "it waits", log)
        self.assertTrue(self.node.running())
        self.give_address()
        wait_for(lambda: "waiting for the database" in log(), 20, "it goes on", log)
        self.assertIn("this host has the address 192.0.2.7 now", log())
        self.assertNotIn("172.17.0.1", log())

    def test_the_daemon_waits_for_its_last_address_but_not_for_ever(self):
        def start(expected, **variables):
            self.node.log.write_text("")
            self.node.start(wait=False, **variables)
            wait_for(lambda: expected in self.node.tail(), 20, expected, self.node.tail)

        self.addCleanup(self.node.kill)
        self.inside("ip link add eth1 type veth peer name far1; ip link set far1 up; ip link set eth1 up; "
                    "ip addr add 203.0.113.7/24 dev eth1")
        # Without a database, no daemon gets far enough to write it. tests/package/machine has a real one.
        self.node.storage.mkdir(parents=True, exist_ok=True)
        last = self.node.storage / "node_ip"
        last.write_text("192.0.2.7\n")
        self.addCleanup(last.unlink)
        start("waiting for an address: this node last had 192.0.2.7")
        self.give_address()
        wait_for(lambda: "this host has the address 192.0.2.7 now" in self.node.tail(), 20, "it goes on", self.node.tail)
        self.node.kill()
        self.inside("ip link del eth0")
        start("this host has the address 203.0.113.7 now", SF_SPEEDUP="120")

    @core
    def test_it_works_before_anything_is_set(self):
        verdict, text, advice = self.check("MySQL")
        self.assertEqual("FAILED", verdict)
        self.assertIn("SQL_URL is not set", text)
        self.assertIn("/etc/shakenfist/node.conf", advice)
        self.assertIn("will wait for an address", self.check("mesh NIC")[2])
        self.assertEqual("ok", self.check("Docker")[0])

    def test_guests_ask_the_server_behind_the_local_one(self):
        self.give_address()
        self.on_host(f"echo nameserver 127.0.0.53 > /etc/netns/{NAME}/resolv.conf")
        verdict, _, advice = self.check("DNS")
        self.assertEqual("note", verdict)
        self.assertIn("DNS_SERVER", advice)
        self.on_host("mkdir -p /run/systemd/resolve; echo nameserver 192.0.2.53 > /run/systemd/resolve/resolv.conf")
        self.assertEqual(("ok", "guests use 192.0.2.53", None), self.check("DNS"))

    def test_firewalld_is_named_with_its_own_command(self):
        self.give_address()
        self.assertEqual("ok", self.check("ports")[0])
        self.inside(f"nft -f - <<'END'\n{FIREWALLD}\nEND")
        verdict, text, advice = self.check("ports")
        self.assertEqual("note", verdict)
        self.assertRegex(text, "^inet firewalld filter_INPUT blocks 13002/tcp, 13002/udp, 13003/udp, 4789/udp, .* reject")
        self.assertIn("firewall-cmd --permanent --add-port=13002/tcp --add-port=13002/udp", advice)
        self.assertIn("firewall-cmd", self.check("egress")[2])

    def test_what_it_advises_opens_the_ports(self):
        self.give_address()
        for rules, named in (
                ("iptables -A INPUT -i lo -j ACCEPT; iptables -P INPUT DROP", "ip filter INPUT"),
                ("iptables-legacy -A INPUT -p tcp --dport 22 -j ACCEPT; iptables-legacy -A INPUT -j REJECT",
                 "legacy iptables, ip filter INPUT"),
                ("nft add table inet mine; nft 'add chain inet mine in { type filter hook input priority 0; "
                 "policy drop; }'", "inet mine in")):
            with self.subTest(named):
                self.inside(rules)
                verdict, text, advice = self.check("ports")
                self.assertEqual("note", verdict)
                self.assertTrue(text.startswith(f"{named} blocks 13000/tcp"), text)
                self.inside(advice)
                self.assertEqual(("ok", "open to other nodes", None), self.check("ports"))

    @core
    def test_a_firewall_that_admits_the_nodes_is_open_and_the_database_is_opened_only_to_them(self):
        self.give_address()
        url = "mysql://sf:secret@198.51.100.7:13306,203.0.113.8:13306/sf"
        self.inside("iptables -P INPUT DROP; iptables -A INPUT -s 198.51.100.7 -j ACCEPT")
        verdict, _, advice = self.check("ports", SQL_URL=url)
        self.assertEqual("note", verdict)
        self.assertIn("-s 203.0.113.8/32 -p tcp --dport 13306:13309", advice)
        self.assertNotIn("INPUT -p tcp --dport 13306", advice)
        self.inside("iptables -A INPUT -s 203.0.113.8 -j ACCEPT")
        self.assertEqual("ok", self.check("ports", SQL_URL=url)[0])

    def test_legacy_iptables_that_keeps_guests_in_is_named(self):
        self.give_address()
        self.assertEqual("ok", self.check("egress")[0])
        self.inside("iptables-legacy -P FORWARD DROP")
        verdict, text, advice = self.check("egress")
        self.assertEqual("note", verdict)
        self.assertIn("legacy iptables, ip filter FORWARD", text)
        self.inside(advice)
        self.assertEqual("ok", self.check("egress")[0])
