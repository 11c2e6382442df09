// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/storage_id.h"

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/uuid.h"

namespace sf {
namespace {

Result<void> WriteId(const Config& config, const std::string& id) {
  return WriteWhole(config.storage_path / kStorageIdFile, id + "\n", Readable::kByAll,
                    Durability::kLasting);
}

}  // namespace

std::string StorageId(const Config& config) {
  if (const auto text = ReadWhole(config.storage_path / kStorageIdFile))
    return std::string(Trimmed(*text));
  // Releases up to 0.6.0 wrote no id, but a daemon that has registered leaves its cached rows.
  return Exists(config.storage_path / "picture.json") ? config.node_name : "";
}

Result<void> KeepStorageId(const Config& config) {
  if (Exists(config.storage_path / kStorageIdFile)) return {};
  const std::string id = StorageId(config);
  return WriteId(config, id.empty() ? MakeUuid() : id);
}

Result<void> RememberRefusal(const Config& config, const std::string& message) {
  return WriteWhole(config.storage_path / kRefusalFile, message + "\n", Readable::kByAll,
                    Durability::kLasting);
}

Result<void> CheckWasNotRefused(const Config& config) {
  const auto message = ReadWhole(config.storage_path / kRefusalFile);
  if (!message) return {};
  return Fail(Code::kForbidden, "{}", Trimmed(*message));
}

Result<void> RenewStorageId(const Config& config) {
  TRY(WriteId(config, MakeUuid()));
  return RemoveAll(config.storage_path / kRefusalFile);
}

}  // namespace sf
