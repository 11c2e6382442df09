// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/daemon/parts.h"
#include "node/health/values.h"

namespace sf {

/// Collects what the parts know about their health. It waits for nothing. Thread: any.
health::Values ReadHealth(const Core& core, const FileParts& files, const NetworkParts& networks,
                          const GuestParts& guests, const ApiParts& front);

}  // namespace sf
