// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/condition.h"
#include "node/store/cache/picture.h"

namespace sf::health {

/// Returns the cluster-wide findings that follow from the rows alone. Each node reports them, so
/// that they have a metric.
Findings JudgeRows(const store::Picture& rows);

/// Returns why the scheduled snapshot of `instance` is a period late or keeps failing, or else an
/// empty text.
std::string WhySnapshotIsLate(const Instance& instance, double now);

}  // namespace sf::health
