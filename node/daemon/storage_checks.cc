// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/storage_checks.h"

#include <mntent.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <thread>

#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/periodic_job.h"
#include "node/base/text.h"
#include "node/cluster/own_backups.h"
#include "node/daemon/settings.h"
#include "node/protocols/tcp_port.h"
#include "node/store/cache/picture_file.h"

namespace sf {

namespace {

/// Returns the node that the cached rows name for an instance on this disk, or an empty text.
/// Releases without the file node_name left only this record of the name.
std::string NameInPicture(const Config& config) {
  const store::Picture rows = store::RecallPicture(config.storage_path);
  for (const auto& [id, instance] : rows.instances) {
    std::error_code none;
    if (std::filesystem::exists(config.storage_path / "instances" / id.value, none)) {
      return instance->node.value;
    }
  }
  return {};
}

std::set<std::filesystem::path> MountPointsIn(const char* table) {
  std::set<std::filesystem::path> points;
  std::FILE* const file = ::setmntent(table, "re");
  if (file == nullptr) return points;
  while (const mntent* const line = ::getmntent(file)) {
    if (line->mnt_dir[0] != '/' || ::hasmntopt(line, "noauto") != nullptr) continue;
    points.insert((std::filesystem::path(line->mnt_dir) / "").lexically_normal());
  }
  ::endmntent(file);
  return points;
}

/// Returns `folder` without symbolic links, and with a slash at its end.
std::string Resolved(const std::filesystem::path& folder) {
  std::error_code error;
  const auto resolved = std::filesystem::weakly_canonical(folder, error);
  return (error ? folder : resolved) / "";
}

Result<void> CheckStorage(const Config& config) {
  const auto folder = config.storage_path / "instances";
  if (Exists(folder)) return {};
  const auto store = OpenStore(config);
  TRY(BackUpAndMigrate(config, store->database));
  const auto instances = TRY(store->instances.List({.node = NodeId(config.node_name)}));
  if (std::ranges::none_of(instances, &Instance::was_built)) return {};
  // The instances may belong to another daemon with this name. Later steps of the start report
  // that.
  const auto row = store->nodes.Find(NodeId(config.node_name));
  if ((row && row->ip != config.node_ip) || !IsPortFree(config.node_ip, config.api_port)) return {};
  return Fail(Code::kNotReady,
              "{} is missing, but this node has instances: mount its disk. If the disk is lost, "
              "create the directory",
              folder.string());
}

}  // namespace

Result<void> KeepNodeName(const Config& config) {
  namespace fs = std::filesystem;
  const fs::path path = config.storage_path / "node_name";
  const auto text = ReadWhole(path);
  const std::string before = text ? std::string(Trimmed(*text)) : NameInPicture(config);
  if (before == config.node_name) return {};
  std::error_code none;
  const fs::directory_iterator instances(config.storage_path / "instances", none);
  if (!before.empty() && instances != fs::directory_iterator()) {
    return Fail(Code::kConflict,
                "cannot rename this node from {} to {} while it has instances: set NODE_NAME={}, "
                "or delete the instances first",
                before, config.node_name, before);
  }
  const auto written =
      WriteWhole(path, config.node_name + "\n", Readable::kByAll, Durability::kLasting);
  if (!written) log::Warn("the disk has not the node's name error={}", written.error().message);
  return {};
}

Result<void> CheckIsMounted(const std::filesystem::path& storage, const char* fstab,
                            const char* mounts) {
  const auto mounted = MountPointsIn(mounts);
  const std::string ours = Resolved(storage);
  for (const auto& listed : MountPointsIn(fstab)) {
    if (listed == "/" || mounted.contains(listed)) continue;
    const std::string point = Resolved(listed);
    if (mounted.contains(point) || !(ours.starts_with(point) || point.starts_with(ours))) continue;
    return Fail(Code::kNotReady,
                "{} is not mounted, and STORAGE_PATH needs it: mount it, or remove it from {}",
                point, fstab);
  }
  return {};
}

void AwaitMount(const std::filesystem::path& storage) {
  const auto mounted = CheckIsMounted(storage);
  if (!mounted) log::Warn("waiting for the disk error={}", mounted.error().message);
  while (!CheckIsMounted(storage)) std::this_thread::sleep_for(std::chrono::seconds(1));
}

Result<void> AwaitStorage(const Config& config) {
  for (LastError last;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    auto ready = CheckStorage(config);
    if (ready) return {};
    const Error& error = ready.error();
    if (error.code != Code::kNotReady && error.code != Code::kUnavailable) return ready;
    if (!last.Changes(error.message)) continue;
    log::Warn("waiting for the {} error={}", error.code == Code::kNotReady ? "disk" : "database",
              error.message);
  }
}

Result<void> CheckReplicaDisk(const std::filesystem::path& directory, std::uint64_t needed_bytes) {
  if (::access(directory.c_str(), W_OK) != 0) return FailErrno("write to", directory);
  if (TRY(compute::ReadDiskSpace(directory)).free_bytes >= needed_bytes) return {};
  return Fail(Code::kNoCapacity, "the replica needs {} MB of free space in {}", needed_bytes >> 20,
              directory.string());
}

}  // namespace sf
