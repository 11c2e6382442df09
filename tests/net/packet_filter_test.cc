// SPDX-License-Identifier: Apache-2.0
#include "net/packet_filter.h"
#include "tests/catch.h"

namespace sf::net {
namespace {

Knock On(const std::string& protocol, std::uint32_t port) {
  return {.in = "eth0",
          .from = Range::Of(Netblock::Parse("192.0.2.0/24").value()),
          .to = Range::Of(Netblock::Parse("192.0.2.11/32").value()),
          .protocol = protocol,
          .ports = {port, port}};
}

std::string Closes(std::string_view rules, const Knock& knock) {
  const auto found = FindRejection(rules, knock);
  return found ? found->table + " " + found->chain + ": " + found->rule : "open";
}

std::string InInput(const std::string& rules) {
  return "table inet f {\n\tset nodes {\n\t\ttype ipv4_addr\n\t\telements = { 192.0.2.12,\n"
         "\t\t\t     192.0.2.13 }\n\t}\n\n\tchain x {\n\t\taccept\n\t}\n\n\tchain i { # handle 1\n"
         "\t\ttype filter hook input priority filter; policy drop;\n\t\t" +
         rules + " # handle 2\n\t}\n}\n";
}

constexpr char kFirewalld[] = R"(table inet firewalld { # handle 3
	chain filter_INPUT { # handle 120
		type filter hook input priority filter + 10; policy accept;
		ct state { established, related } accept # handle 160
		ct status dnat accept # handle 161
		iifname "lo" accept # handle 162
		ct state invalid drop # handle 163
		jump filter_INPUT_ZONES # handle 164
		reject with icmpx admin-prohibited # handle 165
	}

	chain filter_FORWARD { # handle 121
		type filter hook forward priority filter + 10; policy accept;
		ct state { established, related } accept # handle 170
		jump filter_FORWARD_ZONES # handle 171
		reject with icmpx admin-prohibited # handle 172
	}

	chain filter_FORWARD_ZONES { # handle 122
	}

	chain filter_INPUT_ZONES { # handle 123
		iifname "eth0" goto filter_IN_public # handle 180
		goto filter_IN_public # handle 181
	}

	chain filter_IN_public { # handle 124
		jump filter_IN_public_allow # handle 190
		meta l4proto { icmp, ipv6-icmp } accept # handle 191
	}

	chain filter_IN_public_allow { # handle 125
		tcp dport 22 accept # handle 200
		ip6 daddr fe80::/64 udp dport 546 accept # handle 201
		tcp dport 13000 accept # handle 202
	}
}
)";

// As iptables-restore-translate prints it.
constexpr char kLegacy[] = R"(add table ip filter
add chain ip filter INPUT { type filter hook input priority 0; policy accept; }
add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }
add chain ip filter X
add rule ip filter INPUT ct state related,established counter accept
add rule ip filter INPUT ip protocol tcp tcp dport { 22, 13000-13100 } counter accept
# -t filter -A INPUT -m physdev --physdev-in eth0 -j DROP
add rule ip filter INPUT ip saddr 10.0.0.0/8 counter jump X
add rule ip filter INPUT counter reject with icmp type host-prohibited
add rule ip filter X counter accept
)";

}  // namespace

TEST_CASE("PacketFilter: firewalld rejects what its zone does not allow") {
  CHECK(Closes(kFirewalld, On("tcp", 13000)) == "open");
  CHECK(Closes(kFirewalld, On("udp", 4789)) ==
        "inet firewalld filter_INPUT: reject with icmpx admin-prohibited");
  Knock guest = On("tcp", 443);
  guest.hook = "forward";
  CHECK(Closes(kFirewalld, guest) ==
        "inet firewalld filter_FORWARD: reject with icmpx admin-prohibited");
}

TEST_CASE("PacketFilter: the translated rules of legacy iptables are understood") {
  CHECK(Closes(kLegacy, On("tcp", 13002)) == "open");
  CHECK(Closes(kLegacy, On("udp", 13002)) ==
        "ip filter INPUT: counter reject with icmp type host-prohibited");
  Knock guest = On("tcp", 443);
  guest.hook = "forward";
  CHECK(Closes(kLegacy, guest) == "ip filter FORWARD: policy drop");
}

TEST_CASE("PacketFilter: rules that accept a connection are recognised") {
  const std::string rule = GENERATE(
      as<std::string>{}, "accept", "tcp dport 13002 accept", "tcp dport { 22, 13000-13002 } accept",
      "meta l4proto tcp th dport 13002 counter packets 5 bytes 300 accept",
      "iifname \"eth*\" ct state new,untracked log prefix \"x drop \" accept comment \"drop\"",
      "ip saddr 192.0.2.12 accept", "ip saddr @nodes accept", "ip saddr != 10.0.0.0/8 accept",
      "tcp dport vmap { 22 : drop, 13002 : accept }", "iifname vmap { \"eth0\" : jump x }",
      "fib daddr type local tcp flags syn / fin,syn,rst,ack limit rate 5/second burst 5 packets "
      "accept",
      "ip saddr 192.0.2.12 drop\n\t\tct state invalid drop\n\t\taccept", "goto x",
      "ip saddr 10.0.0.0/8 drop\n\t\tjump x");
  CAPTURE(rule);
  CHECK(Closes(InInput(rule), On("tcp", 13002)) == "open");
}

TEST_CASE("PacketFilter: rules that do not match a connection do not accept it") {
  const std::string rule =
      GENERATE(as<std::string>{}, "counter", "tcp dport 22 accept", "udp dport 13002 accept",
               "tcp dport != 13002 accept", "iifname \"lo\" accept", "ct state established accept",
               "ip saddr 10.0.0.0/8 accept", "ip6 saddr fe80::/10 accept",
               "xt match physdev accept", "icmp type echo-request accept", "return", "jump nowhere",
               "tcp dport vmap { 22 : accept, 23 : drop }", "meta mark 0x1 accept");
  CAPTURE(rule);
  CHECK(Closes(InInput(rule), On("tcp", 13002)) == "inet f i: policy drop");
}

TEST_CASE("PacketFilter: rules for TCP do not accept UDP") {
  for (const char* rule : {"tcp flags syn / syn,ack accept", "tcp dport 4789 accept",
                           "meta l4proto tcp accept", "meta l4proto 6 accept"}) {
    CAPTURE(rule);
    CHECK(Closes(InInput(rule), On("udp", 4789)) == "inet f i: policy drop");
    CHECK(Closes(InInput(rule), On("tcp", 4789)) == "open");
  }
}

TEST_CASE("PacketFilter: a connection is blocked if one table rejects it and others accept it") {
  const std::string drops = InInput("tcp dport 13002 drop\n\t\taccept");
  const std::string both = std::string(kFirewalld) + drops +
                           "table ip6 f {\n\tchain i {\n"
                           "\t\ttype filter hook input priority filter; policy drop;\n\t}\n}\n";
  CHECK(Closes(both, On("tcp", 13000)) == "open");
  CHECK(Closes(both, On("tcp", 13002)) == "inet f i: tcp dport 13002 drop");
}

TEST_CASE("PacketFilter: an inserted rule comes first") {
  const std::string rules =
      "table ip filter {\n\tchain FORWARD {\n\t\ttype filter hook forward priority filter; policy "
      "drop;\n\t\tcounter jump DOCKER-USER\n\t}\n\n\tchain DOCKER-USER {\n\t\treturn\n\t}\n}\n";
  Knock guest = On("tcp", 443);
  guest.hook = "forward";
  guest.in = "sf-out-1";
  CHECK(Closes(rules, guest) == "ip filter FORWARD: policy drop");
  CHECK(Closes(rules + "insert rule ip filter DOCKER-USER iifname \"sf-out-*\" accept", guest) ==
        "open");
}

TEST_CASE("PacketFilter: a block list of 100,000 addresses is read to its end") {
  std::string rules = "table inet f {\n\tset blocked {\n\t\ttype ipv4_addr\n\t\telements = { ";
  for (std::uint32_t number = 0; number < 100'000; ++number)
    rules += ToString(IpAddress{0x0a000000 + number}) + ",\n\t\t\t     ";
  rules +=
      "192.0.2.12 }\n\t}\n\n\tchain i {\n\t\ttype filter hook input priority filter; policy "
      "accept;\n"
      "\t\tip saddr @blocked drop\n\t}\n}\n";
  Knock knock = On("tcp", 13000);
  knock.from = Range::Of(Netblock::Parse("192.0.2.12/32").value());
  CHECK(Closes(rules, knock) == "inet f i: ip saddr @blocked drop");
  knock.from = Range::Of(Netblock::Parse("192.0.2.13/32").value());
  CHECK(Closes(rules, knock) == "open");
}

TEST_CASE("PacketFilter: text that is not a ruleset blocks nothing") {
  for (const char* text :
       {"", "}", "{", "table", "chain x {", "add rule", "add rule ip filter",
        "add chain ip filter INPUT {", "insert rule ip filter INPUT \"", "{{}}{"}) {
    CAPTURE(text);
    CHECK(Closes(text, On("tcp", 1)) == "open");
  }
}

}  // namespace sf::net
