// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/client.h"
#include "node/cli/lab/lab_plan.h"

namespace sf::cli {

/// Returns whole sentences about each instance that `plan` creates empty, although a deleted one of
/// that name has left a snapshot or kept disks. Without such an instance, the text is empty.
Result<std::string> OfferRestores(ApiClient& client, const Plan& plan);

}  // namespace sf::cli
