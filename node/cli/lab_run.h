// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/api_client.h"
#include "node/cli/lab_lock.h"
#include "node/cli/lab_plan.h"

namespace sf::cli {

/// Takes the steps of `plan`, which was made for `present`, and releases `lock`. Then waits for all
/// objects of the file, as --async says, and returns the namespace.
///
/// Steps that lose no disk run side by side. One that does begins when all before it have
/// succeeded, so a failure ends the run before any further disk is deleted.
Result<LabObjects> RunPlan(ApiClient& client, const Document& file, const Plan& plan,
                           LabObjects present, LabLock& lock);

}  // namespace sf::cli
