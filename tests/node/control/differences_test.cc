// SPDX-License-Identifier: Apache-2.0
#include "node/control/differences.h"

#include <string>

#include "node/control/instances/instance_request.h"
#include "tests/catch.h"

namespace sf::control {
namespace {

using nlohmann::json;

constexpr const char* kPublicKey =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELmegp7ELkkFNLkNxJP8CSgZw7GIqIDS7K0XNV5xoz3";

/// Returns the request of Running() with these fields changed. Networks have their names as UUIDs.
WantedInstance Wanted(const std::string& changes) {
  json body =
      json::parse(R"({"name": "box", "cpus": 1, "memory": 64, "disk": [{"base": "label:ci"}],
                              "network": [{"network_uuid": "front", "float": true}], "delete_after": 3600})");
  body["ssh_key"] = kPublicKey;
  body.update(json::parse(changes));
  WantedInstance wanted = ParseInstanceRequest(body, Caller::Within(NamespaceId("team"))).value();
  for (InterfaceSpec& nic : wanted.spec.interfaces) nic.network = NetworkId(nic.network_name);
  return wanted;
}

Instance Running() {
  Instance instance{Wanted("{}")};
  instance.node = NodeId("n1");
  instance.delete_at = 5000;
  instance.disks[0].url = "sf://blob/first";
  Interface& nic = instance.interfaces.emplace_back();
  nic.network = NetworkId("front");
  nic.ipv4 = "10.0.0.7";
  nic.mac = "02:00:00:00:00:07";
  nic.model = "virtio";
  nic.floating = "192.0.2.7";
  nic.open_ports = {{.port = 22}};
  return AsRequested(instance);
}

/// Returns a text such as "memory! metadata", where "!" marks a field that needs a replacement.
std::string Summary(const Instance& is, const WantedInstance& wanted,
                    ImageNames names = ImageNames::kSameWordsSameImage) {
  std::string summary;
  for (const Difference& one : Compare(is, wanted, names)) {
    summary +=
        fmt::format("{}{}{}", summary.empty() ? "" : " ", one.field, one.in_place ? "" : "!");
  }
  return summary;
}

}  // namespace

TEST_CASE("Compare: an unset choice matches either value, and a set one only its own") {
  Instance is = Running();
  const bool has = GENERATE(true, false);
  is.spec.has_agent = is.spec.has_hyperv = has;
  CHECK(Summary(is, Wanted("{}")).empty());
  CHECK(Summary(is, Wanted(json{{"agent", has}, {"hyperv", has}}.dump())).empty());
  CHECK(Summary(is, Wanted(json{{"agent", !has}, {"hyperv", !has}}.dump())) == "agent! hyperv!");
}

TEST_CASE("InstanceSpec: one of an older release has no agent, and keeps its devices") {
  const auto stored = [](const std::string& more) {
    return ParseInstanceSpecJson(R"({"cpus": 1, "memory": 64, "disks": [])" + more + "}").value();
  };
  CHECK_FALSE(stored(R"(, "new_devices": true)").has_agent);
  CHECK(stored(R"(, "new_devices": true)").has_hyperv);
  CHECK_FALSE(stored("").has_hyperv);
  CHECK_FALSE(ParseInstanceSpecJson(ToJson(Running().spec).dump()).value().has_hyperv);
}

TEST_CASE("Compare: other spellings of a request are no difference") {
  const std::string changes = GENERATE(
      std::string("{}"),
      R"({"disk": [{"base": "label:ci", "type": "disk", "bus": "virtio", "size": 0}]})",
      fmt::format(R"({{"ssh_key": "{}\r\n"}})", kPublicKey),
      R"({"video": {"model": "cirrus", "memory": "16384"}, "uefi": false, "side_channels": ["sf-agent"]})",
      R"({"network": [{"network_uuid": "front", "float": true, "address": "10.0.0.7", "open_ports": [22, 22]}]})");
  CAPTURE(changes);
  CHECK(Summary(Running(), Wanted(changes)).empty());
}

TEST_CASE("Compare: says which fields change in place") {
  using Case = std::pair<const char*, const char*>;
  const Case one = GENERATE(
      Case{R"({"memory": 128, "metadata": {"a": "b"}})", "memory! metadata"},
      Case{R"({"ssh_key": null})", "ssh_key!"}, Case{R"({"delete_after": null})", "delete_after"},
      Case{R"({"disk": [{"base": "label:other"}]})", "disk!"},
      Case{R"({"disk": [{"base": "label:ci"}, {"size": 1}]})", "disk!"},
      Case{R"({"network": [{"network_uuid": "front"}]})", "float"},
      Case{R"({"network": [{"network_uuid": "front", "float": true, "open_ports": [80]}]})",
           "open_ports"},
      Case{R"({"network": [{"network_uuid": "front", "float": true}, {"network_uuid": "back"}]})",
           "network"},
      Case{R"({"network": [{"network_uuid": "front", "float": true, "address": "10.0.0.8"}]})",
           "network!"},
      Case{R"({"network": []})", "float network!"}, Case{R"({"placed_on": "n1"})", "placed_on"},
      Case{R"({"placed_on": "n2"})", "placed_on!"});
  CAPTURE(one.first);
  CHECK(Summary(Running(), Wanted(one.first)) == one.second);
}

TEST_CASE("Compare: a name that has moved is another image only if names are followed") {
  WantedInstance wanted = Wanted("{}");
  wanted.disks[0].url = "sf://blob/second";
  CHECK(Summary(Running(), wanted).empty());
  CHECK(Summary(Running(), wanted, ImageNames::kFollowed) == "disk!");

  WantedInstance alias = Wanted(R"({"disk": [{"base": "sf://label/team/ci"}]})");
  alias.disks[0].url = "sf://blob/first";
  CHECK(Summary(Running(), alias).empty());
}

TEST_CASE("Compare: the deadline of an older release stays unless the request has none") {
  Instance old = Running();
  old.spec.lifetime_s.reset();
  CHECK(Summary(old, Wanted("{}")).empty());
  CHECK(Summary(old, Wanted(R"({"delete_after": null})")) == "delete_after");
}

}  // namespace sf::control
