// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "node/base/id.h"

// libvirt keeps the logs of a domain's QEMU and TPM for ever. These functions delete them below
// `logs`, and skip a file that cannot be deleted.
namespace sf::compute {

inline constexpr const char* kSystemLogs = "/var/log";

void RemoveDomainLogs(const std::string& cluster_id, const InstanceId& id,
                      const std::filesystem::path& logs = kSystemLogs);
void RemoveLogsByName(const std::string& domain, const std::filesystem::path& logs = kSystemLogs);

/// Deletes the logs of this cluster's instances that no longer exist, also the rotated ones. Those
/// of the last hour stay, because they may explain a failure.
void SweepDomainLogs(const std::string& cluster_id,
                     const std::function<bool(const InstanceId&)>& exists,
                     const std::filesystem::path& logs = kSystemLogs);

}  // namespace sf::compute
