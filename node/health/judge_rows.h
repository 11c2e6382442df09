// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/condition.h"
#include "node/store/cache/picture.h"

namespace sf::health {

/// Returns the cluster-wide findings that follow from the rows alone. Each node reports them, so
/// that they have a metric.
Findings JudgeRows(const store::Picture& rows);

/// Returns why the scheduled snapshot of `instance` is a period late, or an empty text if it is
/// not.
std::string WhySnapshotIsLate(const Instance& instance, double now);

/// Whether `setup` has made this cluster, and nobody has made or scheduled a backup with its files.
bool LacksFirstBackup(const store::ClusterRows& cluster);

}  // namespace sf::health
