// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/condition.h"
#include "node/reconcile/images/image_access.h"

namespace sf {

/// Finds the tenants that still reach everything, and the image servers that stored groups and
/// artifacts name, but that their namespace may not fetch from.
///
/// Thread: worker (blocks).
Result<health::Findings> FindReachNotices(const store::Store& store, const store::Picture& rows,
                                          const reconcile::ImageAccess& access);

}  // namespace sf
