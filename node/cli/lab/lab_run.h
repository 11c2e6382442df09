// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/client.h"
#include "node/cli/lab/lab_lock.h"
#include "node/cli/lab/lab_plan.h"

namespace sf::cli {

/// Takes the steps of `plan`, which was made for `present`, and releases `lock`. Then waits for all
/// objects of the file, as --async says, and returns the namespace.
///
/// It starts steps that lose no disk without waiting for them. Before a step that loses a disk, it
/// waits until all earlier steps have succeeded. So it deletes no further disk after a failure.
Result<LabObjects> RunPlan(ApiClient& client, const Document& file, const Plan& plan,
                           LabObjects present, LabLock& lock);

}  // namespace sf::cli
