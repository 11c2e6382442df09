// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/network_request.h"

#include <string>

#include "node/api/views.h"
#include "node/control/instances/instance_request.h"
#include "node/types/codec.h"
#include "tests/catch.h"

namespace sf::control {
namespace {

using api::View;
using nlohmann::json;

const Caller kOwner = Caller::Within(NamespaceId("team"));
const Caller kAdmin = Caller::System();

/// What sf-client sends for `network create front 10.0.0.0/24`.
json NetworkBody() {
  return {{"name", "front"},
          {"netblock", "10.0.0.0/24"},
          {"provide_dhcp", true},
          {"provide_nat", true},
          {"namespace", nullptr}};
}

/// The interfaces of an instance whose request has these fields.
Result<std::vector<InterfaceSpec>> ParseInterfaceSpecs(const json& fields) {
  json body = {
      {"name", "one"}, {"cpus", 1}, {"memory", 64}, {"disk", json::array({{{"size", 1}}})}};
  if (fields.is_object()) body.update(fields);
  return TRY(ParseInstanceRequest(body, kOwner)).spec.interfaces;
}

/// The specs of one entry of `network` in the body of POST /instances.
Result<std::vector<InterfaceSpec>> ParseOne(const json& entry) {
  return ParseInterfaceSpecs({{"network", json::array({entry})}});
}

}  // namespace

TEST_CASE("ParseNetworkRequest: accepts the body of sf-client, and shows what it expects") {
  auto network = ParseNetworkRequest(NetworkBody(), kOwner);
  REQUIRE(network);
  network->uuid = NetworkId("6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10");
  network->vni = 7340211;
  network->version = 4;
  CHECK(ToApi(View(*network)) == json({{"uuid", "6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10"},
                                       {"name", "front"},
                                       {"namespace", "team"},
                                       {"netblock", "10.0.0.0/24"},
                                       {"provide_dhcp", true},
                                       {"provide_nat", true},
                                       {"provide_dns", false},
                                       {"floating_gateway", nullptr},
                                       {"vxid", 7340211},
                                       {"state", "created"},
                                       {"reach", nullptr},
                                       {"reachable", nullptr},
                                       {"any_address", false},
                                       {"metadata", json::object()},
                                       {"version", 4}}));
}

TEST_CASE("ParseNetworkRequest: DHCP, NAT and DNS can be switched on and off") {
  json body = NetworkBody();
  body["provide_dhcp"] = body["provide_nat"] = false;
  body["provide_dns"] = true;
  const auto network = ParseNetworkRequest(body, kOwner);
  REQUIRE(network);
  CHECK_FALSE(network->provide_dhcp);
  CHECK_FALSE(network->provide_nat);
  CHECK(network->provide_dns);
}

TEST_CASE("ParseNetworkRequest: only administrators may use namespaces of others") {
  json body = NetworkBody();
  body["namespace"] = "other";
  CHECK(ParseNetworkRequest(body, kOwner).error().code == Code::kUnauthorized);
  CHECK(ParseNetworkRequest(body, kAdmin)->name_space == NamespaceId("other"));
}

TEST_CASE("ParseNetworkRequest: each error names the field") {
  struct Bad {
    const char* field;
    json value;
  };
  const Bad bad = GENERATE(
      Bad{"name", nullptr}, Bad{"name", ""}, Bad{"name", std::string(256, 'a')},
      Bad{"name", "a\nb"}, Bad{"name", "6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10"},
      Bad{"netblock", nullptr}, Bad{"netblock", "front"}, Bad{"netblock", "10.0.0.0"},
      Bad{"netblock", "10.0.0.1/24"}, Bad{"netblock", "10.0.0.0/30"},
      Bad{"netblock", "10.0.0.0/33"}, Bad{"netblock", "0.0.0.0/0"}, Bad{"netblock", "fd00::/64"},
      Bad{"netblock", 24}, Bad{"provide_dhcp", "perhaps"}, Bad{"provide_nat", 7});
  CAPTURE(bad.field, bad.value);
  json body = NetworkBody();
  body[bad.field] = bad.value;
  const auto parsed = ParseNetworkRequest(body, kOwner);
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().code == Code::kInvalid);
  CHECK_THAT(parsed.error().message, Catch::Contains(bad.field));
}

TEST_CASE("ParseNetworkRequest: the error for an unusable netblock has the reason") {
  const auto [netblock, reason] =
      GENERATE(table<const char*, const char*>({{"0.0.0.0/8", "this host"},
                                                {"127.0.0.0/24", "loopback"},
                                                {"169.254.0.0/16", "link-local"},
                                                {"169.0.0.0/8", "link-local"},
                                                {"224.0.0.0/24", "multicast"},
                                                {"255.255.255.0/24", "reserved"}}));
  CAPTURE(netblock);
  json body = NetworkBody();
  body["netblock"] = netblock;
  const auto parsed = ParseNetworkRequest(body, kOwner);
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().code == Code::kInvalid);
  CHECK_THAT(parsed.error().message, Catch::Contains("netblock") && Catch::Contains(reason));
}

TEST_CASE("ParseInterfaceSpecs: an absent, null or empty list means no interfaces") {
  CHECK(ParseInterfaceSpecs(json::object())->empty());
  CHECK(ParseInterfaceSpecs({{"network", nullptr}})->empty());
  CHECK(ParseInterfaceSpecs({{"network", json::array()}})->empty());
}

TEST_CASE("ParseInterfaceSpecs: an empty address means any, and null means none") {
  const auto spec = [](const json& address) {
    json entry = {{"network_uuid", "front"}, {"macaddress", nullptr}, {"model", "virtio"}};
    if (!address.is_discarded()) entry["address"] = address;
    return ParseOne(entry).value().at(0);
  };
  CHECK(spec(json(json::value_t::discarded)).with_address);
  CHECK(spec("").with_address);
  CHECK(spec("").address.empty());
  CHECK(spec("10.0.0.7").address == "10.0.0.7");
  CHECK_FALSE(spec(nullptr).with_address);
  CHECK_FALSE(spec("none").with_address);
}

TEST_CASE("ParseInterfaceSpecs: reads all fields, and has defaults for them") {
  const auto spec = ParseOne({{"network_uuid", "front"},
                              {"address", "10.0.0.7"},
                              {"macaddress", "02:AA:bb:00:00:01"},
                              {"model", "e1000"},
                              {"float", "True"}})
                        .value()
                        .at(0);
  CHECK(spec.network_name == "front");
  CHECK(spec.mac == "02:aa:bb:00:00:01");
  CHECK(spec.model == "e1000");
  CHECK(spec.floating);
  const auto least = ParseOne({{"network_uuid", "front"}, {"macaddress", ""}, {"model", ""}});
  CHECK(least->at(0).mac.empty());
  CHECK(least->at(0).model == "virtio");
  CHECK_FALSE(least->at(0).floating);
}

TEST_CASE("ParseInterfaceSpecs: each error names the entry and the field") {
  struct Bad {
    json entry;
    const char* text;
  };
  const Bad bad = GENERATE(
      Bad{"front", "network[0] is not an object"},
      Bad{json::object(), "network[0].network_uuid is missing"},
      Bad{{{"network_uuid", ""}}, "network[0].network_uuid"},
      Bad{{{"network_uuid", "a"}, {"address", 7}}, "network[0].address"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "02:00"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "02-00-00-00-00-01"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "01:00:5e:00:00:01"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "ff:ff:ff:ff:ff:ff"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "00:00:00:00:00:00"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"macaddress", "02:00:00:00:00:0'"}}, "network[0].macaddress"},
      Bad{{{"network_uuid", "a"}, {"model", "'/><x"}}, "network[0].model"},
      Bad{{{"network_uuid", "a"}, {"float", true}, {"open_ports", {22, 70000}}},
          "network[0].open_ports"},
      Bad{{{"network_uuid", "a"}, {"float", true}, {"open_ports", "22,all"}},
          "network[0].open_ports"},
      Bad{{{"network_uuid", "a"}, {"float", true}, {"open_ports", "22/sctp"}},
          "network[0].open_ports"},
      Bad{{{"network_uuid", "a"}, {"float", "perhaps"}}, "network[0].float"},
      Bad{{{"network_uuid", "a"}, {"float", true}, {"address", nullptr}}, "network[0].float"});
  CAPTURE(bad.entry);
  const auto parsed = ParseOne(bad.entry);
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().code == Code::kInvalid);
  CHECK_THAT(parsed.error().message, Catch::Contains(bad.text));
}

TEST_CASE("ParseInterfaceSpecs: anything but a list, or a very long one, is refused") {
  CHECK(ParseInterfaceSpecs({{"network", "front"}}).error().code == Code::kInvalid);
  const json many(17, {{"network_uuid", "front"}});
  CHECK(ParseInterfaceSpecs({{"network", many}}).error().code == Code::kInvalid);
}

TEST_CASE("View: an interface has the fields that sf-client reads, null if unset") {
  Interface interface;
  interface.uuid = InterfaceId("b1d7");
  interface.network = NetworkId("6f0e");
  interface.instance = InstanceId("0c44");
  interface.mac = "02:00:00:19:e4:b4";
  interface.model = "virtio";
  interface.order = 1;
  interface.version = 3;
  json expected = {{"uuid", "b1d7"},
                   {"network_uuid", "6f0e"},
                   {"instance_uuid", "0c44"},
                   {"macaddr", "02:00:00:19:e4:b4"},
                   {"ipv4", nullptr},
                   {"order", 1},
                   {"model", "virtio"},
                   {"floating", nullptr},
                   {"open_ports", nullptr},
                   {"published", json::array()},
                   {"state", "created"},
                   {"metadata", json::object()},
                   {"version", 3}};
  CHECK(ToApi(View(interface)) == expected);
  interface.ipv4 = "10.0.0.20";
  interface.floating = "192.168.20.3";
  interface.open_ports = {{.port = 22}, {443, Protocol::kTcp}};
  interface.published = {{80, 8080}};
  expected["ipv4"] = "10.0.0.20";
  expected["floating"] = "192.168.20.3";
  expected["open_ports"] = {22, "443/tcp"};
  expected["published"] = {{{"port", 80}, {"to", 8080}}};
  CHECK(ToApi(View(interface)) == expected);
}

TEST_CASE("View: an instance shows its interfaces") {
  Instance instance;
  instance.interfaces.resize(2);
  instance.interfaces[1].order = 1;
  CHECK(ToApi(View(instance))["interfaces"] == ToApi(api::ViewAll(instance.interfaces)));
  CHECK(ToApi(View(instance))["interfaces"].size() == 2);
}

TEST_CASE("ParseDnsRecord: accepts a host name and an IPv4 address") {
  const auto record = ParseDnsRecord({{"name", "DB.Internal"}, {"value", "10.0.0.9"}});
  REQUIRE(record);
  CHECK(*record == DnsRecord{"db.internal", IpAddress::Parse("10.0.0.9").value()});
  // The API requires 406 for an invalid name.
  for (const char* name : {"a_b", "-db", "10.0.0.1", "db\n10.0.0.2 x", "db#", "a/b"}) {
    const auto bad = ParseDnsRecord({{"name", name}, {"value", "10.0.0.9"}});
    REQUIRE_FALSE(bad);
    CHECK(bad.error().code == Code::kNotReady);
  }
  CHECK(ParseDnsRecord({{"value", "10.0.0.9"}}).error().code == Code::kInvalid);
  CHECK(ParseDnsRecord({{"name", "db"}}).error().code == Code::kInvalid);
  CHECK(ParseDnsRecord({{"name", "db"}, {"value", "fe80::1"}}).error().code == Code::kInvalid);
}

}  // namespace sf::control
