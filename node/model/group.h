// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/id.h"
#include "node/model/instance.h"
#include "node/types/group.h"

namespace sf {

/// A field of `Group::wanted` that users do not see. Another value makes all members outdated, also
/// for older releases.
inline constexpr char kRevision[] = "revision";

/// Instances that are kept at a number. Those of the group `web` are called web-1, web-2 and so on.
struct Group {
  GroupId uuid;
  std::string name;
  NamespaceId name_space;
  std::int64_t keep = 0;
  /// The request for each member, as for POST /instances, but without a name. See kRevision.
  nlohmann::json wanted = nlohmann::json::object();
  /// `wanted` has the full names of stored images. The owner wrote these so, and the others bare.
  std::vector<std::string> named_in_full = {};
  nlohmann::json previous = {};           ///< the last earlier one that was complete; null: none
  std::string completed = {};             ///< MarkOf() the last request that was complete
  std::string ready = kReadyWhenCreated;  ///< when a member counts: created, agent, or tcp/PORT
  std::string ready_by = {};              ///< owner, port: the cluster has chosen it, or empty
  bool surge = false;                     ///< whether a change first adds a member
  bool predates_job_isolation = true;     ///< whether a release before 0.7.0 has created it
  std::vector<PublishedPort> published = {};  ///< that lead to all members that are ready
  std::string problem = {};  ///< why a member is missing; empty: none is, or it is on its way
  nlohmann::json metadata = nlohmann::json::object();
  double created_at = 0;  ///< seconds since the epoch, by the database's clock
  std::int64_t version = 0;
};

/// The name of member `number`, from 1 on.
std::string MemberName(const Group& group, std::int64_t number);
/// The reverse; 0 if no member has this name.
std::int64_t MemberNumber(const Group& group, const std::string& name);

/// The port on which a member has to accept connections before it counts. The text is that of
/// `Group::ready`.
std::optional<std::uint16_t> ReadyPort(std::string_view ready);

/// Identifies a request, so that members that were made from another one can be found.
std::string MarkOf(const nlohmann::json& wanted);

/// Whether the instance would be missed: it exists or will be built, and its node is not lost.
bool IsThere(const Instance& instance);

/// Whether a member runs, and has passed the health check of its group.
bool Serves(const Instance& member);

/// Whether the group has exactly its members, and all of them serve and are as requested.
bool IsComplete(const Group& group, const std::vector<Instance>& members);

/// Why a member does not serve: "web-1 is paused". Empty if it does.
std::string WhyNotServing(const Group& group, const Instance& member);

}  // namespace sf
