// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/damage_events.h"

#include <optional>
#include <string>

#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/types/action.h"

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
  const auto tell = [&](const std::filesystem::path& file, bool is_damaged) -> Result<void> {
    const std::string sha256 = file.stem().string();
    log::Warn("a stored file {} path={}", is_damaged ? "is damaged" : "was repaired",
              file.string());
    TRY(store.events.Add({is_damaged ? Action::kFileDamaged : Action::kFileRepaired,
                          store.self,
                          {{"sha256", sha256}, {"path", file.string()}}}));
    for (const std::string& instance : InstancesBasedOn(storage, file)) {
      TRY(store.events.Add({is_damaged ? Action::kDisksDamaged : Action::kDisksRepaired,
                            InstanceId(instance),
                            {{"sha256", sha256}}}));
    }
    return {};
  };
  for (const auto& file : now) {
    if (!before.contains(file)) TRY(tell(file, /*is_damaged=*/true));
  }
  for (const auto& file : before) {
    if (!now.contains(file) && Exists(file)) TRY(tell(file, /*is_damaged=*/false));
  }
  return {};
}

}  // namespace sf::reconcile
