// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/id.h"

namespace sf {

/// Where a new instance may go, best first, and why. The order is only advice: the transaction that
/// records the instance also takes the room, and skips nodes that are full by then.
struct Placement {
  struct Choice {
    NodeId node;
    std::string why;  ///< for people
  };
  std::vector<Choice> ranked;  ///< never empty
  nlohmann::json reasons;      ///< of all nodes, for programs: see docs/reference.md
};

/// An instance that another one may want to be near, or not.
struct Neighbour {
  NodeId node;
  std::vector<std::string> tags;
  InstanceId uuid = {};
};

}  // namespace sf
