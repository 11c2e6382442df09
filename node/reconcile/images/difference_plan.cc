// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/difference_plan.h"

#include <algorithm>

#include "images/integrity.h"

namespace sf::reconcile {
namespace {

/// A difference may have at most this fraction of the size of its base.
constexpr std::uint64_t kBaseToDifference = 5;

bool IsWholeHere(const Blob& blob, const images::BlobFiles& files) {
  const auto file = files.Find(blob.sha256);
  return file && images::TotalBytes({*file}) == static_cast<std::uint64_t>(blob.size);
}

}  // namespace

Result<DifferencePlan> PlanDifferences(const InstanceId& id,
                                       const std::vector<std::string>& devices,
                                       const CheckpointRecord& checkpoint,
                                       const std::vector<NamedSnapshot>& snapshots,
                                       const images::BlobFiles& files,
                                       compute::Hypervisor& hypervisor) {
  if (checkpoint.differences + 1 >= kFullCopyPeriod)
    return Fail(Code::kConflict, "its base has had {} differences", checkpoint.differences);
  // A base that no snapshot needs any more was deleted by its owner, and must not return.
  const auto earlier = std::ranges::find_if(snapshots, [&](const NamedSnapshot& one) {
    return std::ranges::any_of(one.FullParts(), [&](const auto& part) {
      return part.second.uuid.value == checkpoint.name;
    });
  });
  if (earlier == snapshots.end()) return Fail(Code::kNotFound, "its base was deleted");

  const auto changed = TRY(hypervisor.ChangedBytes(id, checkpoint.name));
  DifferencePlan plan;
  std::uint64_t base_bytes = 0;
  std::uint64_t changed_bytes = 0;
  for (const std::string& device : devices) {
    const auto base = earlier->FullParts().find(device);
    if (base == earlier->FullParts().end() || !IsWholeHere(base->second, files))
      return Fail(Code::kCorrupt, "the base of {} is damaged, or not on this node", device);
    if (!changed.contains(device))
      return Fail(Code::kCorrupt, "the changes of {} are not known", device);
    plan.bases[device] = base->second.uuid;
    base_bytes += static_cast<std::uint64_t>(base->second.size);
    changed_bytes += changed.at(device);
  }
  plan.bytes = std::min(changed_bytes, base_bytes / kBaseToDifference);
  plan.may_outgrow = changed_bytes > plan.bytes;
  return plan;
}

}  // namespace sf::reconcile
