// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/api_client.h"
#include "node/cli/lab_plan.h"

namespace sf::cli {

struct Trial {
  std::vector<LabStep> steps;  ///< with the node's answers, in the order that works
  bool is_whole = true;        ///< Otherwise the changes were too many to be tried together.
};

/// Lets the cluster try `steps`, and waits while it fetches their images. A deletion comes as late
/// as it can, so that a failure of another step prevents it.
Result<Trial> TryLab(ApiClient& client, const Document& file, const std::vector<LabStep>& steps);

}  // namespace sf::cli
