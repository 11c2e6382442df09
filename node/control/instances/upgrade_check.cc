// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/upgrade_check.h"

#include <string>
#include <variant>

#include <algorithm>
#include "images/image_ref.h"
#include "node/control/instances/affinity.h"
#include "node/store/schema.h"
#include "node/types/error.h"
#include "node/types/side_channels.h"

namespace sf {
namespace {

bool IsFromArtifactUuid(const DiskSpec& disk) {
  const auto ref = images::ParseImageRef(disk.base.value_or(""));
  const auto* const image = ref ? std::get_if<images::StoredImage>(&*ref) : nullptr;
  return image != nullptr && image->kind == images::StoredImage::Kind::kArtifact;
}

/// Returns the first field of the request that an older node does not understand, or an empty text.
std::string FieldForNewerNodes(const Instance& wanted) {
  const auto affinity = wanted.metadata.find("affinity");
  if (affinity != wanted.metadata.end() && HasTagLists(*affinity)) return "metadata.affinity";
  for (std::size_t i = 0; i < wanted.spec.disks.size(); ++i) {
    if (IsFromArtifactUuid(wanted.spec.disks[i])) return fmt::format("disk[{}].base", i);
  }
  if (SerialPorts(wanted.spec.side_channels) != wanted.spec.side_channels) return "side_channels";
  return "";
}

Result<void> CheckAllKnow(const store::NodeStore& nodes, int step, const std::string& field) {
  auto known = nodes.CheckAllKnow(step);
  if (known || known.error().code != Code::kConflict) return known;
  return Blame(field, known.error());
}

}  // namespace

Result<void> CheckNodesUnderstand(const store::NodeStore& nodes, const Instance& wanted) {
  if (LifetimeOf(wanted) > 0 || std::ranges::any_of(wanted.spec.interfaces, HasPorts))
    TRY(nodes.CheckAllKnow(store::kSharingSchema));
  if (wanted.leased || wanted.spec.spare_disk_gb > 0) TRY(nodes.CheckAllKnow(store::kLeaseSchema));
  // An older node gives no instance the agent, and every instance Hyper-V's enlightenments.
  if (wanted.spec.agent == true) TRY(CheckAllKnow(nodes, store::kLoginSchema, "agent"));
  if (wanted.spec.hyperv == false) TRY(CheckAllKnow(nodes, store::kLoginSchema, "hyperv"));
  if (!wanted.spec.devices.empty()) TRY(CheckAllKnow(nodes, store::kDeviceSchema, "devices"));
  if (wanted.spec.windows) TRY(CheckAllKnow(nodes, store::kDeviceSchema, "windows"));
  if (!wanted.spec.password_hash.empty())
    TRY(CheckAllKnow(nodes, store::kPasswordSchema, "password"));
  const std::string field = FieldForNewerNodes(wanted);
  return field.empty() ? Result<void>() : CheckAllKnow(nodes, store::kChangeSchema, field);
}

}  // namespace sf
