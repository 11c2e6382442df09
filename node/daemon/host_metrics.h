// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "compute/kvm_probe.h"
#include "node/base/metrics.h"
#include "node/health/values.h"
#include "node/options/config.h"

namespace sf {

/// Adds metrics of the release, of the process, under Prometheus' usual names, and of the free
/// space on the disk for instances.
void AddHostMetrics(Metrics& metrics, const Config& config, const std::string& cluster_id,
                    const compute::Accelerator& accelerator);

/// The values of this host that tell about its health.
health::Values::Host ReadHostValues(const Config& config, const std::string& cluster_id,
                                    const compute::Accelerator& accelerator);

}  // namespace sf
