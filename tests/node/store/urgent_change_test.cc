// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/urgent_change.h"

#include "tests/catch.h"

namespace sf::store {
namespace {

/// Two pictures that are equal until a test changes `after`.
struct PictureChange {
  const NodeId self{"h1"};
  const NamespaceId team{"team"};
  const InstanceId own{"own"}, job{"job"}, site{"site"};
  const NetworkId front{"front"};
  Picture before, after;

  PictureChange() {
    for (const InstanceId& id : {own, job, site}) {
      Instance instance;
      instance.node = id == own ? self : NodeId("h2");
      instance.state = InstanceState::kCreated;
      Interface& nic = instance.interfaces.emplace_back();
      if (id == site) {
        nic.floating = "192.0.2.9";
        nic.published = {{443, 443}};
      }
      before.instances[id] = std::make_shared<const Kept<Instance>>(instance);
    }
    before.networks[front] = std::make_shared<const Kept<Network>>(Network());
    before.groups.emplace_back().published = {{80, 80}};
    before.keys[team] = {{"ci", "hash", "nonce"}};
    before.trusted_by[team] = {NamespaceId("friends")};
    after = before;
  }

  /// Returns the new record of the instance.
  Instance& Edit(const InstanceId& id) {
    const auto edited = std::make_shared<Kept<Instance>>(Instance(*before.instances.at(id)));
    after.instances[id] = edited;
    return *edited;
  }
  bool IsUrgent() const { return IsUrgentChange(before, after, self); }
};

TEST_CASE_METHOD(PictureChange, "IsUrgentChange: whatever closes or stops something") {
  const Sources office = Sources::Only({"203.0.113.0/24"});
  SECTION("power off") { Edit(own).power_wanted = false; }
  SECTION("begin a deletion") { Edit(own).state = InstanceState::kDeleteWait; }
  SECTION("delete an own instance") { after.instances.erase(own); }
  SECTION("delete an instance with ports") { after.instances.erase(site); }
  SECTION("unpublish") { Edit(site).interfaces[0].published.clear(); }
  SECTION("limit a port") { Edit(site).interfaces[0].published[0].from = office; }
  SECTION("defloat") { Edit(site).interfaces[0].floating.clear(); }
  SECTION("limit the ports of an address") { Edit(site).interfaces[0].open_ports = {{.port = 22}}; }
  SECTION("limit the sources of an address") { Edit(site).interfaces[0].floating_from = office; }
  SECTION("limit the port of a group") { after.groups[0].published[0].from = office; }
  SECTION("delete a group") { after.groups.clear(); }
  SECTION("change a network") {
    after.networks[front] = std::make_shared<const Kept<Network>>(Network());
  }
  SECTION("delete a network") { after.networks.erase(front); }
  SECTION("replace a key") { after.keys[team][0].nonce = "another"; }
  SECTION("delete a namespace") { after.keys.erase(team); }
  SECTION("end a trust") { after.trusted_by.clear(); }
  SECTION("change a node or a setting") { ++after.global_changes; }
  CHECK(IsUrgent());
}

TEST_CASE_METHOD(PictureChange, "IsUrgentChange: the routine of a busy cluster can wait") {
  after.instances[InstanceId("new")] = before.instances.at(site);
  after.instances.erase(job);
  Edit(own).agent.state = "ready";
  Edit(site).power_wanted = false;
  after.networks[NetworkId("new")] = before.networks.at(front);
  ++after.groups[0].keep;
  after.keys[team].push_back({"new", "hash", "nonce"});
  CHECK_FALSE(IsUrgent());
}

}  // namespace
}  // namespace sf::store
