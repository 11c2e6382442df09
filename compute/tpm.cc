// SPDX-License-Identifier: Apache-2.0
#include "compute/tpm.h"

#include <filesystem>

#include "node/base/file.h"

namespace sf::compute {
namespace {

std::filesystem::path TpmStateOf(const InstanceId& id) {
  return std::filesystem::path("/var/lib/libvirt/swtpm") / id.value / "tpm2/tpm2-00.permall";
}

}  // namespace

bool HasTpmEmulator() { return Exists("/usr/bin/swtpm") && Exists("/usr/bin/swtpm_setup"); }

bool HasTpmState(const InstanceId& id) { return Exists(TpmStateOf(id)); }

std::filesystem::path TpmStateFile(const InstanceId& id, const InstanceFiles& files) {
  return HasTpmState(id) ? TpmStateOf(id) : files.tpm_state();
}

Result<void> KeepTpmState(const InstanceId& id, const InstanceFiles& files) {
  const std::string state = TRY(ReadWhole(TpmStateOf(id)));
  return WriteWhole(files.tpm_state(), state, Readable::kByOwner, Durability::kLasting);
}

// libvirt gives the folder and its files to the emulator's user at each start.
Result<void> RestoreTpmState(const InstanceId& id, const InstanceFiles& files) {
  if (!Exists(files.tpm_state())) return {};
  if (!HasTpmState(id)) {
    const std::string state = TRY(ReadWhole(files.tpm_state()));
    TRY(MakeFolder(TpmStateOf(id).parent_path(), Readable::kByAll));
    TRY(WriteWhole(TpmStateOf(id), state, Readable::kByOwner, Durability::kLasting));
  }
  return RemoveAll(files.tpm_state());
}

}  // namespace sf::compute
