// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/alerts.h"
#include "node/health/report.h"

namespace sf::health {

/// Blames each clock that differs from those of a majority. Without a majority, as of two nodes,
/// one alert names them all.
Alerts JudgeClocks(const Reports& reports);

}  // namespace sf::health
