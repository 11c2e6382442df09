// SPDX-License-Identifier: Apache-2.0
#include "node/model/snapshot.h"

#include <algorithm>

namespace sf {
namespace {

std::map<BlobId, std::int64_t> FilesOf(const NamedSnapshot& snapshot) {
  std::map<BlobId, std::int64_t> sizes;
  for (const auto& [device, blob] : snapshot.parts) sizes[blob.uuid] = blob.size;
  for (const auto& [device, blob] : snapshot.bases) sizes[blob.uuid] = blob.size;
  return sizes;
}

}  // namespace

bool NamedSnapshot::IsUsable() const {
  return state == "created" &&
         std::ranges::none_of(parts, [](const auto& part) { return part.second.is_missing; });
}

bool NamedSnapshot::HasRunSince(const Instance& now) const {
  return MayRun(instance) || MayRun(now) || now.uuid != instance.uuid ||
         now.power_ons != instance.power_ons;
}

std::vector<NamedSnapshot> DisplacedFrom(const std::vector<NamedSnapshot>& all, std::int64_t keep) {
  std::vector<NamedSnapshot> displaced;
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    if (one->series == Series::kNone) continue;
    const bool is_being_taken = one == all.rbegin() && one->state == "initial";
    if (keep == 0) {
      displaced.push_back(*one);
    } else if (one->series == Series::kCounted && (one->IsUsable() || is_being_taken)) {
      --keep;
    }
  }
  return displaced;
}

std::int64_t BytesFreedBy(const std::vector<NamedSnapshot>& displaced,
                          const std::vector<NamedSnapshot>& all, const std::vector<BlobId>& kept) {
  std::map<BlobId, std::int64_t> freed;
  for (const NamedSnapshot& one : displaced) freed.merge(FilesOf(one));
  for (const BlobId& blob : kept) freed.erase(blob);
  for (const NamedSnapshot& one : all) {
    if (std::ranges::contains(displaced, one.artifact, &NamedSnapshot::artifact)) continue;
    for (const auto& [blob, size] : FilesOf(one)) freed.erase(blob);
  }
  std::int64_t bytes = 0;
  for (const auto& [blob, size] : freed) bytes += size;
  return bytes;
}

}  // namespace sf
