// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/alerts.h"
#include "node/health/report.h"

namespace sf::health {

/// Blames each clock that differs from another one, unless a majority agrees with it. So of two
/// nodes, both are named.
Alerts JudgeClocks(const Reports& reports);

}  // namespace sf::health
