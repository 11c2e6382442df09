// SPDX-License-Identifier: Apache-2.0
#include "compute/domain_logs.h"

#include <chrono>
#include <cstddef>
#include <system_error>

#include "compute/domain_spec.h"
#include "node/base/uuid.h"

namespace sf::compute {
namespace {

constexpr const char* kQemuLogs = "libvirt/qemu";
constexpr const char* kTpmLogs = "swtpm/libvirt/qemu";

}  // namespace

void RemoveDomainLogs(const std::string& cluster_id, const InstanceId& id,
                      const std::filesystem::path& logs) {
  RemoveLogsByName(DomainName(cluster_id, id), logs);
}

void RemoveLogsByName(const std::string& domain, const std::filesystem::path& logs) {
  std::error_code ignored;
  std::filesystem::remove(logs / kQemuLogs / (domain + ".log"), ignored);
  std::filesystem::remove(logs / kTpmLogs / (domain + "-swtpm.log"), ignored);
}

void SweepDomainLogs(const std::string& cluster_id,
                     const std::function<bool(const InstanceId&)>& exists,
                     const std::filesystem::path& logs) {
  constexpr std::size_t kUuidCharacters = 36;
  const std::string prefix = DomainPrefix(cluster_id);
  const auto recent = std::filesystem::file_time_type::clock::now() - std::chrono::hours(1);
  for (const char* const folder : {kQemuLogs, kTpmLogs}) {
    std::error_code error, skipped;
    // Older releases may have left a million files, so they are not collected in a list.
    for (std::filesystem::directory_iterator entry(logs / folder, error), end;
         !error && entry != end; entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (!name.starts_with(prefix)) continue;
      const InstanceId id(name.substr(prefix.size(), kUuidCharacters));
      if (IsUuid(id.value) && !exists(id) && entry->last_write_time(skipped) < recent)
        std::filesystem::remove(entry->path(), skipped);
    }
  }
}

}  // namespace sf::compute
