// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/client.h"
#include "node/cli/lab/lab_plan.h"

namespace sf::cli {

struct Trial {
  std::vector<LabStep> steps;  ///< They have the node's answers, and are in an order that works.
  bool is_whole = true;        ///< It is false if there were too many changes to try them together.
};

/// Lets the cluster try `steps`, and waits while it fetches their images. A deletion comes as late
/// as it can, so that a failure of another step prevents it.
Result<Trial> TryLab(ApiClient& client, const Document& file, const std::vector<LabStep>& steps);

}  // namespace sf::cli
