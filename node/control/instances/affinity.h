// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/model/placement.h"

namespace sf {

/// Returns whether `affinity`, a value of metadata.affinity, has lists of tags instead of weights.
/// A tag that is called like one of the lists may still have a weight.
bool HasTagLists(const nlohmann::json& affinity);

/// Returns kInvalid unless `affinity` has only the known lists, and they have only tags.
Result<void> CheckTagLists(const nlohmann::json& affinity);

/// Judges nodes for a new instance by the tags of the instances that they run. It is pure.
class Affinity {
 public:
  /// `metadata` is that of the new instance, and has been checked.
  explicit Affinity(const nlohmann::json& metadata);

  bool has_requirements() const { return !require_with_.empty() || !require_without_.empty(); }

  /// Returns why the instance must not run on `node`, or an empty text if it may.
  std::string Objection(const NodeId& node, const std::vector<Neighbour>& neighbours) const;

  /// Returns how much the instance prefers each node. A node without neighbours is left out, and
  /// has 0.
  std::map<NodeId, std::int64_t> Scores(const std::vector<Neighbour>& neighbours) const;

 private:
  using Tags = std::set<std::string>;

  std::map<std::string, std::int64_t> weights_;
  Tags require_with_;
  Tags require_without_;
  Tags prefer_with_;
  Tags prefer_without_;
};

}  // namespace sf
