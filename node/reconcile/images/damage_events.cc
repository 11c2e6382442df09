// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/damage_events.h"

#include <optional>
#include <string>

#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"

namespace sf::reconcile {
namespace {

/// Reads the disks, because the row of a restored instance names its original image.
std::set<std::string> InstancesBasedOn(const std::filesystem::path& storage,
                                       const std::filesystem::path& image) {
  std::set<std::string> instances;
  for (const auto& directory : ListFolder(storage / "instances")) {
    for (const auto& disk : ListFolder(directory)) {
      if (disk.extension() != ".qcow2") continue;
      const auto backing = images::ReadBackingFile(disk).value_or(std::nullopt);
      if (backing && backing->filename() == image.filename())
        instances.insert(directory.filename());
    }
  }
  return instances;
}

}  // namespace

Result<void> AddDamageEvents(store::Store& store, const std::filesystem::path& storage,
                             const std::set<std::filesystem::path>& before,
                             const std::set<std::filesystem::path>& now) {
  const auto tell = [&](const std::filesystem::path& file, const char* state,
                        const char* advice) -> Result<void> {
    Event event{.object_type = "node",
                .object = store.self.value,
                .message = fmt::format("the file {} {}", file.string(), state),
                .extra = {{"sha256", file.stem().string()}}};
    log::Warn("a stored file {} path={}", state, file.string());
    TRY(store.events.Add(event));
    event.object_type = "instance";
    event.message = fmt::format("the backing file of its disk {}; {}", state, advice);
    for (const std::string& instance : InstancesBasedOn(storage, file)) {
      event.object = instance;
      TRY(store.events.Add(event));
    }
    return {};
  };
  for (const auto& file : now) {
    if (!before.contains(file)) TRY(tell(file, "is damaged", "the guest may have read wrong data"));
  }
  for (const auto& file : before) {
    if (!now.contains(file) && Exists(file))
      TRY(tell(file, "was repaired", "a running guest gets it after a stop and a start"));
  }
  return {};
}

}  // namespace sf::reconcile
