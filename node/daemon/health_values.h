// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/api/routes/health.h"
#include "node/daemon/parts.h"

namespace sf {

/// Collects what the parts know about their health. It waits for nothing. Thread: any.
api::HealthValues ReadHealth(const Core& core, const FileParts& files, const NetworkParts& networks,
                             const GuestParts& guests, const api::Router& router);

}  // namespace sf
