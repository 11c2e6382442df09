// SPDX-License-Identifier: Apache-2.0
#include "node/api/disk_bases.h"

#include <utility>

#include "images/image_ref.h"
#include "node/api/api.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/base/uuid.h"

namespace sf::api {
namespace {

using Kind = images::StoredImage::Kind;

bool MayUse(const Caller& caller, const Artifact& artifact) {
  return artifact.shared || caller.Manages(artifact.name_space);
}

/// For sf://artifact/UUID, and for sf://snapshot/UUID, which accepts no other type of artifact.
Result<Artifact> FindByUuid(store::ArtifactStore& artifacts, const Caller& caller,
                            const images::StoredImage& image) {
  const std::string& uuid = image.name;
  const bool snapshot = image.kind == Kind::kSnapshot;
  auto found =
      IsUuid(uuid) ? TRY(artifacts.List({.uuid = ArtifactId(uuid)})) : std::vector<Artifact>{};
  if (found.empty() || (snapshot && found[0].type != "snapshot") || found[0].state == "deleted" ||
      !MayUse(caller, found[0])) {
    return Fail(Code::kNotFound, "{} {:.100} not found", snapshot ? "snapshot" : "artifact", uuid);
  }
  return std::move(found.front());
}

Result<Blob> FindBase(store::Store& store, const Caller& caller, const images::StoredImage& image) {
  if (image.kind == Kind::kBlob) return TRY(blobs::FindBlob(store.blobs, caller, image.name)).blob;
  const bool label = image.kind == Kind::kLabel;
  const NamespaceId space(image.namespace_name.empty() ? caller.name_space.value
                                                       : image.namespace_name);
  const std::string url =
      fmt::format("sf://{}/{}/{}", label ? "label" : "upload", space, image.name);
  const Artifact artifact =
      image.kind == Kind::kSnapshot || image.kind == Kind::kArtifact
          ? TRY(FindByUuid(store.artifacts, caller, image))
          : TRY(FindArtifact(store.artifacts, caller, space, label ? "label" : "image", url));
  if (artifact.versions.empty()) {
    return Fail(Code::kNotFound, "a version of {} not found", artifact.source_url);
  }
  return artifact.versions.back().blob;
}

/// A label without a namespace is looked up in that of the caller, of the instance, and of system.
/// Everybody may use a label of system whose blob is shared.
Result<Blob> FindBaseFor(store::Store& store, const Caller& caller, const NamespaceId& owner,
                         images::StoredImage image) {
  auto blob = FindBase(store, caller, image);
  if (blob || blob.error().code != Code::kNotFound || image.kind != Kind::kLabel) return blob;
  const bool bare = image.namespace_name.empty();
  if (!bare && image.namespace_name != kSystemNamespace.value) return blob;
  for (const NamespaceId& other : {bare ? owner : kSystemNamespace, kSystemNamespace}) {
    image.namespace_name = other.value;
    const auto theirs = FindBase(store, {other}, image);
    if (theirs && blobs::FindBlob(store.blobs, caller, theirs->uuid.value)) return theirs;
  }
  return blob;
}

/// For a disk without a size: that of the last image from its URL. 0 if that is unknown; the node
/// then claims the room when it has the image.
std::uint64_t LastSizeOf(store::Store& store, const Caller& caller, const NamespaceId& owner,
                         const InstanceDisk& disk) {
  if (disk.size_gb > 0) return 0;
  const auto image = FindArtifact(store.artifacts, caller, owner, "image", disk.url);
  if (!image || image->versions.empty()) return 0;
  return static_cast<std::uint64_t>(image->versions.back().blob.virtual_size);
}

// A label without a namespace is in that of the instance, because its node looks it up again.
Result<void> CheckNvramTemplate(store::Store& store, const Caller& caller,
                                const InstanceSpec& spec) {
  if (!spec.nvram_template) return {};
  auto ref = TRY(images::ParseImageRef(*spec.nvram_template));
  auto& image = std::get<images::StoredImage>(ref);
  if (image.namespace_name.empty()) image.namespace_name = spec.name_space.value;
  const auto blob = FindBase(store, caller, image);
  if (blob) return {};
  return Fail(blob.error().code, "nvram_template: {}", blob.error().message);
}

Result<void> CheckFits(const InstanceDisk& disk, const Blob& image) {
  const auto bytes = static_cast<std::uint64_t>(disk.size_gb) * kGigabyte;
  if (bytes == 0 || std::cmp_less_equal(image.virtual_size, bytes)) return {};
  return Fail(Code::kInvalid, "disk {} has {} GB, but its image needs {} bytes", disk.device,
              disk.size_gb, image.virtual_size);
}

Result<void> CheckFetched(const InstanceDisk& disk, const Result<Artifact>& image) {
  if (image && !image->error_message.empty())
    return Fail(Code::kInvalid, "{}", image->error_message);
  if (!image || image->versions.empty()) return Fail(Code::kNotReady, "its image is being fetched");
  const Blob& blob = image->versions.back().blob;
  if (blob.virtual_size == 0)
    return Fail(Code::kInvalid, "the file for disk {} is no disk image", disk.device);
  return CheckFits(disk, blob);
}

Result<void> CheckImage(Context& api, const NamespaceId& owner, const InstanceDisk& disk) {
  if (disk.url.empty()) return {};
  if (!disk.blob.empty()) {
    const auto view = api.cluster();
    const auto answers = [&](const BlobLocation& location) {
      const MemberView* const member = view->Find(location.node);
      return member != nullptr && member->state <= gossip::MemberState::kSuspect;
    };
    for (const StoredBlob& stored : TRY(api.store.blobs.List({.uuid = disk.blob}))) {
      TRY(CheckFits(disk, stored.blob));
      if (stored.blob.stored && std::ranges::none_of(stored.locations, answers))
        return Fail(Code::kConflict, "all nodes that have the image of disk {} are away",
                    disk.device);
    }
    return {};
  }
  const auto image = FindArtifact(api.store.artifacts, {owner}, owner, "image", disk.url);
  auto usable = CheckFetched(disk, image);
  if (usable) return {};
  const Artifact requested =
      TRY(api.store.artifacts.Request(owner, disk.url, /*shared=*/false, api.self));
  if (!image || requested.version != image->version) api.wake(api.self);
  return usable;
}

}  // namespace

Result<Artifact> FindArtifact(store::ArtifactStore& artifacts, const Caller& caller,
                              const NamespaceId& name_space, const std::string& type,
                              const std::string& source_url) {
  for (Artifact& artifact : TRY(artifacts.List({.source_url = source_url}))) {
    if (artifact.type == type && artifact.name_space == name_space && MayUse(caller, artifact)) {
      return std::move(artifact);
    }
  }
  return Fail(Code::kNotFound, "{} {:.200} not found", type, source_url);
}

Result<void> ResolveBases(store::Store& store, const images::ShortNames& names,
                          const Caller& caller, Instance& wanted) {
  for (std::size_t i = 0; i < wanted.disks.size(); ++i) {
    // It was valid when the request was parsed.
    const auto ref = TRY(images::ParseImageRef(wanted.spec.disks[i].base.value_or("")));
    wanted.disk_gb += SpareGb(wanted, i);
    if (std::holds_alternative<images::ShortName>(ref)) {
      const auto url = images::ParseImageUrl(*wanted.spec.disks[i].base, names);
      if (!url) return Fail(Code::kInvalid, "disk[{}].base: {}", i, url.error().message);
      wanted.disks[i].url = ToString(*url);
    }
    const auto* const image = std::get_if<images::StoredImage>(&ref);
    if (image == nullptr) {
      wanted.disk_gb += DiskGb(wanted.disks[i],
                               LastSizeOf(store, caller, wanted.spec.name_space, wanted.disks[i]));
      continue;
    }
    const auto blob = FindBaseFor(store, caller, wanted.spec.name_space, *image);
    if (!blob) return Fail(blob.error().code, "disk[{}].base: {}", i, blob.error().message);
    wanted.disk_gb += DiskGb(wanted.disks[i], static_cast<std::uint64_t>(blob->virtual_size));
    wanted.disks[i].blob = blob->uuid;
    wanted.disks[i].url = ToString(images::BlobSource(blob->uuid.value, blob->sha256));
  }
  return CheckNvramTemplate(store, caller, wanted.spec);
}

Result<void> CheckImages(Context& api, const Instance& wanted) {
  for (const InstanceDisk& disk : wanted.disks) TRY(CheckImage(api, wanted.spec.name_space, disk));
  return {};
}

}  // namespace sf::api
