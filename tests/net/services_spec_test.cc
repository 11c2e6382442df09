// SPDX-License-Identifier: Apache-2.0
#include "net/services_spec.h"

#include <nlohmann/json.hpp>

#include "tests/catch.h"

namespace {

using namespace sf::net;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using nlohmann::json;
using sf::IpAddress;

IpAddress Ip(const char* text) { return IpAddress::Parse(text).value(); }

WantedNetwork Full() {
  const SourceList office{{sf::Netblock::Parse("203.0.113.0/24").value()}};
  return {.uuid = sf::NetworkId("00000000-0000-4000-8000-000000000005"),
          .vni = 5,
          .netblock = sf::Netblock::Parse("10.1.0.0/24").value(),
          .gateway = Ip("10.1.0.1"),
          .mtu = 1450,
          .dhcp = true,
          .hosts = {{"02:00:00:00:00:01", Ip("10.1.0.10"), "one"},
                    {"02:00:00:00:00:02", Ip("10.1.0.11"), ""}},
          .dns = true,
          .records = {{"db.internal", Ip("10.1.0.99")}, {"cache", Ip("192.0.2.9")}},
          .dns_servers = {Ip("192.0.2.1"), Ip("192.0.2.2")},
          .domain = "example.com",
          .floating_gateway = Ip("192.168.20.5"),
          .floating = {{Ip("192.168.20.6"), Ip("10.1.0.10")},
                       {Ip("192.168.20.9"),
                        Ip("10.1.0.11"),
                        {{.port = 22}, {443, sf::Protocol::kTcp}},
                        office}},
          .routed = {Ip("192.168.20.7"), Ip("192.168.20.8")},
          .published = {{443, Ip("10.1.0.10"), 8443}},
          .publish_address = Ip("192.0.2.50")};
}

std::string Conf(const WantedNetwork& network) {
  return DnsmasqConf(network, "/x/hosts", "/x/names", sf::Templates::Load({}).value()).value();
}

/// The error of a network with one member set to `value`.
std::string ErrorWith(const char* pointer, const json& value) {
  json network = json::parse(ToJson(Full()));
  network[json::json_pointer(pointer)] = value;
  const auto parsed = ParseWantedNetwork(network.dump());
  return parsed ? "" : parsed.error().message;
}

}  // namespace

TEST_CASE("Services: every text is parsed back to the same value") {
  CHECK(ParseWantedNetwork(ToJson(Full())).value() == Full());
  WantedNetwork plain = Full();
  plain.floating_gateway.reset();
  plain.hosts.clear();
  CHECK(ParseWantedNetwork(ToJson(plain)).value() == plain);
  const WantedServices services{
      .cluster_id = "a cluster",
      .term = 7,
      .term_key = MakeTermKey("a secret"),
      .egress = {.nic = "eth0",
                 .floating = sf::Netblock::Parse("192.168.20.0/24").value(),
                 .router = true,
                 .masquerade = true,
                 .publish_address = Ip("192.0.2.50")},
      .networks = {Full().uuid}};
  CHECK(ParseWantedServices(ToJson(services)).value() == services);
  const ServicesStatus status{.term = 7,
                              .serving = true,
                              .networks = {{Full().uuid, {5s, 12, 2, 9}}},
                              .errors = {{Full().uuid, "no \"bridge\""}}};
  CHECK(ParseServicesStatus(ToJson(status)).value() == status);
}

TEST_CASE("Services: the error for an invalid network says what is wrong") {
  CHECK_THAT(ErrorWith("/vni", 0), Contains("VNI"));
  CHECK_THAT(ErrorWith("/vni", 1 << 24), Contains("VNI"));
  CHECK_THAT(ErrorWith("/vni", -1), Contains("vni has the wrong type"));
  CHECK_THAT(ErrorWith("/vni", 1ULL << 40), Contains("vni has the wrong type"));
  CHECK_THAT(ErrorWith("/dhcp", 1), Contains("dhcp has the wrong type"));
  CHECK_THAT(ErrorWith("/mtu", 100), Contains("MTU"));
  CHECK_THAT(ErrorWith("/uuid", "../../etc/passwd"), Contains("UUID"));
  CHECK_THAT(ErrorWith("/gateway", "10.2.0.1"), Contains("gateway"));
  CHECK_THAT(ErrorWith("/domain", "a.b\nport=1"), Contains("domain"));
  CHECK_THAT(ErrorWith("/hosts/0/mac", "02:00:00:00:00:0g"), Contains("MAC"));
  CHECK_THAT(ErrorWith("/hosts/0/mac", "02:00:00:00:00:02"), Contains("duplicate"));
  CHECK_THAT(ErrorWith("/hosts/0/address", "10.1.0.11"), Contains("duplicate"));
  CHECK_THAT(ErrorWith("/hosts/0/address", "10.1.0.1"), Contains("duplicate"));
  CHECK_THAT(ErrorWith("/hosts/0/address", "10.2.0.1"), Contains("not in 10.1.0.0/24"));
  CHECK_THAT(ErrorWith("/hosts/0/name", "a,b"), Contains("label"));
  CHECK_THAT(ErrorWith("/records/0/name", "a/b"), Contains("host name"));
  CHECK_THAT(ErrorWith("/floating/0", json::object()), Contains("outside is missing"));
  CHECK_THAT(ParseWantedNetwork("{").error().message, Contains("not JSON"));
  CHECK_THAT(ParseWantedNetwork("{}").error().message, Contains("uuid is missing"));
}

// During an upgrade, the daemon and sf-services have different releases for a moment. A daemon that
// starts while the database is away also lets the files of its predecessor be served.
TEST_CASE("Services: members of a newer release are ignored, and missing ones are empty") {
  json newer = json::parse(ToJson(Full()));
  newer["more"] = {{"of", "it"}};
  newer["hosts"][0]["more"] = 1;
  newer["floating"][0]["more"] = 1;
  CHECK(ParseWantedNetwork(newer.dump()).value() == Full());

  json older = json::parse(ToJson(Full()));
  for (const char* name :
       {"dns", "records", "dns_servers", "domain", "floating_gateway", "floating", "routed"}) {
    older.erase(name);
  }
  WantedNetwork without = Full();
  without.dns = false;
  without.records.clear();
  without.dns_servers.clear();
  without.domain.clear();
  without.floating_gateway.reset();
  without.floating.clear();
  without.routed.clear();
  CHECK(ParseWantedNetwork(older.dump()).value() == without);

  CHECK(ParseHeartbeat(R"({"term": 3, "deadline": 5, "more": 1})", 5ns).value() ==
        Heartbeat{3, 5ns});
  const auto status = ParseServicesStatus(
      R"({"term": 7, "serving": true, "errors": {}, "more": 1, "networks":
          {"00000000-0000-4000-8000-000000000005":
           {"since": 1, "dnsmasq": 2, "starts": 1, "more": 1}}})");
  REQUIRE(status);
  CHECK(status->networks.at(Full().uuid).name_space == -1);
}

TEST_CASE("Services: a heartbeat from before a reboot is refused") {
  const Heartbeat heartbeat{3, 100s};
  CHECK(ParseHeartbeat(ToJson(heartbeat), 97s).value() == heartbeat);
  CHECK(ParseHeartbeat(ToJson(heartbeat), 200s).value() == heartbeat);  // in the past
  CHECK(ParseHeartbeat(ToJson(heartbeat), 95s).error().code == sf::Code::kInvalid);

  const Heartbeat last{.term = 3, .deadline = 100s, .restarts = true};
  CHECK(ParseHeartbeat(ToJson(last), 70s).value() == last);
  CHECK(ParseHeartbeat(ToJson(last), 69s).error().code == sf::Code::kInvalid);
}

TEST_CASE("Services: dnsmasq provides only what the network is configured for") {
  const std::string all = Conf(Full());
  CHECK_THAT(all, Contains("\ndhcp-range=10.1.0.0,static,255.255.255.0,3600\n") &&
                      Contains("\ndhcp-hostsfile=/x/hosts\n") &&
                      Contains("\ndhcp-option=option:router,10.1.0.1\n") &&
                      Contains("\ndhcp-option=option:mtu,1450\n") &&
                      Contains("\nserver=192.0.2.1\nserver=192.0.2.2\n") &&
                      Contains("\ndomain=example.com\n") && Contains("\nport=53\n"));
  WantedNetwork network = Full();
  network.dns = false;
  network.domain.clear();
  const std::string dhcp = Conf(network);
  CHECK_THAT(dhcp, Contains("\ndhcp-option=option:dns-server,192.0.2.1,192.0.2.2\n") &&
                       Contains("\nport=0\n") && !Contains("server=192") && !Contains("domain="));
  network.floating_gateway.reset();
  CHECK_THAT(Conf(network), Contains("\ndhcp-option=option:router\n") && !Contains("router,"));
  network.dhcp = false;
  network.dns_servers.clear();
  CHECK_THAT(Conf(network), !Contains("dhcp-range") && !Contains("dns-server"));
  CHECK(CheckDnsmasqTemplate(sf::Templates::Load({}).value()));
}

TEST_CASE("Services: names cannot be read as settings, and records replace guests' names") {
  WantedNetwork network = Full();
  CHECK(DnsmasqHosts(network) == "02:00:00:00:00:01,10.1.0.10,one.\n02:00:00:00:00:02,10.1.0.11\n");
  CHECK(DnsmasqNames(network) == "10.1.0.10 one\n10.1.0.99 db.internal\n192.0.2.9 cache\n");
  CHECK(DnsmasqLocalNames(network) ==
        "server=/example.com/\nserver=/db.internal/\nserver=/*.db.internal/#\n");
  network.hosts[0].name = "Cache";
  CHECK(DnsmasqNames(network) == "10.1.0.99 db.internal\n192.0.2.9 cache\n");
}

TEST_CASE("Services: a host that cannot be served is dropped, but of a bad name only the name") {
  WantedNetwork network = Full();
  const std::vector<DhcpHost> good = network.hosts;
  network.hosts.push_back({"02:00:00:00:00:02", Ip("10.1.0.12"), "same-mac"});
  network.hosts.push_back({"02:00:00:00:00:03", Ip("10.1.0.10"), "same-address"});
  network.hosts.push_back({"02:00:00:00:00:04", Ip("10.2.0.10"), "elsewhere"});
  network.hosts.push_back({"02:00:00:00:00:05", Ip("10.1.0.1"), "gateway"});
  network.hosts.push_back({"02:00:00:00:00:06", Ip("10.1.0.16"), "-web"});
  network.hosts.push_back({"no MAC", Ip("10.1.0.17"), "odd"});
  const auto wrong = DropBadHosts(network);
  CHECK(wrong.size() == 6);
  REQUIRE(network.hosts.size() == good.size() + 1);
  CHECK(std::vector<DhcpHost>(network.hosts.begin(), network.hosts.end() - 1) == good);
  CHECK(network.hosts.back() == DhcpHost{"02:00:00:00:00:06", Ip("10.1.0.16"), ""});
  CHECK(ParseWantedNetwork(ToJson(network)).value() == network);
  CHECK(DropBadHosts(network).empty());
}

TEST_CASE("Services status: one without namespaces is parsed") {
  ServicesStatus status;
  status.networks[sf::NetworkId("5f0f1f6e-7a1b-4c57-8d5e-0123456789ab")] = {.since = BootTime(5)};
  CHECK(ParseServicesStatus(ToJson(status)).value() == status);
}
