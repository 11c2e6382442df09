// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/interface.h"
#include "node/types/metadata.h"

namespace sf {

/// A group has at most this many instances.
inline constexpr std::int64_t kMaxMembers = 500;
/// With this health check, a member counts as soon as its guest runs.
inline constexpr const char* kReadyWhenCreated = "created";

enum class GroupMemberState : std::uint8_t {
  kStarting,
  kReady,
  kOutdated,
  kOff,
  kPaused,
  kLost,
  kError,
  kDeleteWait,
  kDeleted
};

constexpr auto NamesOf(GroupMemberState /*any*/) {
  return std::to_array<Named<GroupMemberState>>({{GroupMemberState::kStarting, "starting"},
                                                 {GroupMemberState::kReady, "ready"},
                                                 {GroupMemberState::kOutdated, "outdated"},
                                                 {GroupMemberState::kOff, "off"},
                                                 {GroupMemberState::kPaused, "paused"},
                                                 {GroupMemberState::kLost, "lost"},
                                                 {GroupMemberState::kError, "error"},
                                                 {GroupMemberState::kDeleteWait, "delete-wait"},
                                                 {GroupMemberState::kDeleted, "deleted"}});
}

/// These fields have one name in the request and in the answer.
struct GroupSettings {
  std::string name;
  std::int64_t keep = 1;
  bool surge = false;
  /// This is a MemberCreate as its owner wrote it, because older releases compare its spelling.
  nlohmann::json instance = nlohmann::json::object();
  nlohmann::json metadata = nlohmann::json::object();
};

void ListApiFields(GroupSettings& group, auto field) {
  field("name", group.name,
        {.about = "Its instances are called NAME-1, NAME-2, …", .required = true});
  field("keep", group.keep, {.about = "The number of instances", .least = 0, .most = kMaxMembers});
  field("surge", group.surge,
        {.about = "Whether a change adds a new instance before removing an old one"});
  field("instance", group.instance, {.required = true}, DescribedAs<MemberCreate>());
  field("metadata", group.metadata, {}, DescribedAs<MetadataView>());
}

struct GroupCreate : GroupSettings {
  static constexpr std::string_view kSchema = "GroupCreate";
  static constexpr std::string_view kExample =
      R"({"name": "web", "keep": 3, "instance": {"cpus": 1, "memory": 1024,
          "disk": [{"base": "http://example.com/debian.qcow2", "size": 8}],
          "network": [{"network_uuid": "front"}]}})";

  std::optional<std::string> name_space;
  std::optional<std::string> ready;
  std::vector<PortCreate> ports;
};

void ListApiFields(GroupCreate& request, auto field) {
  ListApiFields(static_cast<GroupSettings&>(request), field);
  field("namespace", request.name_space, {.about = "Default: your own"});
  field("ready", request.ready,
        {.about = "The health check: created, agent or tcp/PORT. Default: created, or a port that "
                  "accepts connections"});
  field("ports", request.ports, {.about = "The ports to publish", .most_entries = kMaxPorts});
}

struct GroupMemberView {
  static constexpr std::string_view kSchema = "GroupMember";
  static constexpr std::string_view kExample =
      R"({"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "web-1", "node": "sf-2",
          "state": "ready"})";

  std::string uuid;
  std::string name;
  std::string node;
  std::vector<std::string> addresses;
  GroupMemberState state = GroupMemberState::kStarting;
  std::optional<std::string> reason;
};

void ListApiFields(GroupMemberView& member, auto field) {
  field("uuid", member.uuid, {});
  field("name", member.name, {});
  field("node", member.node, {});
  field("addresses", member.addresses, {});
  field("state", member.state, {});
  field("reason", member.reason, {.about = "Why it is not serving"});
}

struct GroupView : GroupSettings {
  static constexpr std::string_view kSchema = "Group";
  static constexpr std::string_view kExample =
      R"({"uuid": "8f0e6c1a-52d4-4b0e-8a39-6d7b1c2e4f50", "name": "web", "namespace": "team1",
          "keep": 1, "ready": "created", "instance": {"cpus": 1, "memory": 1024,
          "disk": [{"base": "http://example.com/debian.qcow2", "size": 8}]},
          "members": [{"uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "name": "web-1",
          "node": "sf-2", "state": "ready"}], "members_ready": 1, "members_serving": 1,
          "complete": true, "version": 1})";

  std::string uuid;
  std::string name_space;
  std::string ready;
  nlohmann::json previous_instance;
  std::vector<GroupMemberView> members;
  std::int64_t members_ready = 0;
  std::int64_t members_serving = 0;
  std::optional<std::string> address;
  std::vector<PublicAddress> public_addresses;
  bool complete = false;
  std::vector<PublishedPort> published;
  std::optional<std::string> problem;
  std::int64_t version = 0;
};

void ListApiFields(GroupView& view, auto field) {
  field("uuid", view.uuid, {});
  field("namespace", view.name_space, {});
  ListApiFields(static_cast<GroupSettings&>(view), field);
  field("ready", view.ready, {.about = "The health check: created, agent or tcp/PORT"});
  field(
      "previous_instance", view.previous_instance,
      {.about = "The settings that an undo returns to, if there are any", .omitted_if_unset = true},
      DescribedAs<MemberCreate>());
  field("members", view.members, {});
  field("members_ready", view.members_ready,
        {.about = "The number of instances that are serving and up to date"});
  field("members_serving", view.members_serving,
        {.about = "The number of instances that are serving, including outdated ones"});
  field("address", view.address, {.about = "The address of its published ports"});
  field("public_addresses", view.public_addresses,
        {.about = "The addresses of its public ports", .omitted_if_unset = true});
  field("complete", view.complete, {.about = "Whether all instances are ready and up to date"});
  field("published", view.published, {});
  field("problem", view.problem, {.about = "What keeps the group from becoming complete"});
  field("version", view.version, {});
}

}  // namespace sf
