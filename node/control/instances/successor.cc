// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/successor.h"

#include <algorithm>

#include "node/base/number.h"
#include "node/control/images/disk_bases.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

Result<Blob> IfItFits(const InstanceDisk& disk, const Blob& image) {
  const auto bytes = static_cast<std::uint64_t>(disk.size_gb) * kGigabyte;
  if (bytes == 0 || std::cmp_less_equal(image.virtual_size, bytes)) return image;
  return Fail(Code::kInvalid, "disk {} is {} GB, but its image needs {} bytes", disk.device,
              disk.size_gb, image.virtual_size);
}

Result<Blob> FindOnLiveNode(Context& context, const InstanceDisk& disk, const BlobId& id) {
  for (const StoredBlob& stored : TRY(context.store.blobs.List({.uuid = id}))) {
    if (!IsOnLiveNode(context, stored)) break;
    if (!stored.blob.depends_on.empty()) TRY(FindOnLiveNode(context, disk, stored.blob.depends_on));
    return stored.blob;
  }
  return Fail(Code::kConflict, "all nodes that have the image of disk {} are down", disk.device);
}

Result<Blob> InspectedBlob(Context& context, const NamespaceId& owner, const InstanceDisk& disk) {
  const Blob blob = TRY(FindOnLiveNode(context, disk, disk.blob));
  switch (blob.inspection) {
    case Inspection::kDisk: return IfItFits(disk, blob);
    case Inspection::kNoDisk:
      return Fail(Code::kInvalid, "the file for disk {} is not a disk image: {}", disk.device,
                  blob.inspection_error);
    case Inspection::kFailed:
      TRY(context.fetch_image(owner, disk.url));
      return Fail(Code::kInvalid, "the file for disk {} could not be inspected: {}", disk.device,
                  blob.inspection_error);
    case Inspection::kPending: break;
  }
  TRY(context.fetch_image(owner, disk.url));
  return Fail(Code::kNotReady, "its image is being inspected");
}

/// A cached copy will do if the source fails, as it does for the build.
Result<Blob> LastFetched(Context& context, const NamespaceId& owner, const InstanceDisk& disk) {
  TRY(context.check_image(context.store, owner, disk.url));
  const auto image =
      FindArtifact(context.store.artifacts, Caller::Within(owner), owner, "image", disk.url);
  const Blob* const newest =
      image && !image->versions.empty() ? &image->versions.back().blob : nullptr;
  if (newest != nullptr && newest->virtual_size > 0 && FindOnLiveNode(context, disk, newest->uuid))
    return IfItFits(disk, *newest);
  if (image && !image->error_message.empty())
    return Fail(Code::kInvalid, "{}", image->error_message);
  if (newest != nullptr && newest->virtual_size == 0)
    return Fail(Code::kInvalid, "the file for disk {} is not a disk image", disk.device);
  // If the same bytes are also stored, the database does not list the cached copies.
  if (newest != nullptr && newest->stored) return IfItFits(disk, *newest);
  return Fail(Code::kNotReady, "its image is being fetched");
}

/// A blank disk has an empty blob.
Result<Blob> UsableImageOf(Context& context, const NamespaceId& owner, const InstanceDisk& disk) {
  if (disk.url.empty()) return Blob();
  if (!disk.blob.empty()) return InspectedBlob(context, owner, disk);
  auto image = LastFetched(context, owner, disk);
  if (!image) TRY(context.fetch_image(owner, disk.url));
  return image;
}

}  // namespace

Result<Successor> Successor::Admit(Context& context, Instance wanted) {
  if (!wanted.disks_from.empty() || wanted.restart) return Successor(std::move(wanted));
  const std::vector<InstanceDisk> disks = DisksToMake(wanted);
  wanted.disk_gb = 0;
  for (std::size_t i = 0; i < disks.size(); ++i) {
    const auto image = UsableImageOf(context, wanted.spec.name_space, disks[i]);
    if (!image) return InField(fmt::format("disk[{}].base", i), std::unexpected(image.error()));
    wanted.disk_gb +=
        DiskGb(disks[i], static_cast<std::uint64_t>(image->virtual_size)) + SpareGb(wanted, i);
  }
  return Successor(std::move(wanted));
}

}  // namespace sf::control
