// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "node/base/id.h"

namespace sf {

enum class Action : std::uint8_t;  // see node/types/action.h

/// The object that an event is about. An ID converts to it.
struct EventObject {
  EventObject() = default;
  EventObject(std::string object_type, std::string uuid_or_name)
      : type(std::move(object_type)), key(std::move(uuid_or_name)) {}
  EventObject(const InstanceId& id) : EventObject("instance", id.value) {}
  EventObject(const GroupId& id) : EventObject("group", id.value) {}
  EventObject(const NetworkId& id) : EventObject("network", id.value) {}
  EventObject(const ArtifactId& id) : EventObject("artifact", id.value) {}
  EventObject(const NamespaceId& id) : EventObject("namespace", id.value) {}
  EventObject(const NodeId& id) : EventObject("node", id.value) {}

  std::string type, key;
};

/// An event to add. The store derives its type and its message from `action` and `extra`.
struct NewEvent {
  Action action;
  EventObject object;
  nlohmann::json extra = nlohmann::json::object();
  std::optional<double> duration_s = {};
};

/// One entry in an object's history, as its owner sees it.
struct Event {
  std::string object_type = {};  ///< instance, interface, group, network, artifact, node, namespace
  std::string object = {};       ///< UUID or name
  std::string type = "audit";    ///< audit, mutate, status, usage, resources, prune, historic
  std::string message = {};
  nlohmann::json extra = nlohmann::json::object();
  std::optional<double> duration_s = {};
  std::string node = {};  ///< that wrote it
  double timestamp = 0;   ///< by the database's clock
  std::int64_t id = 0;
  std::optional<std::string> action = {};  ///< its name; releases before 0.7.0 wrote none
  std::int64_t position = 0;               ///< see EventFilter::window
  // These are empty in events of release 0.1.0.
  std::string name_space = {}, name = {};  ///< of the object at that time
  nlohmann::json actor = {};               ///< `part`, or `namespace`, `key` and `address`
};

}  // namespace sf
