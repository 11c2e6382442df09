// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/disk_bases.h"

#include <utility>

#include "compute/platform.h"
#include "images/image_ref.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/images/image_names.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/snapshot_files.h"

namespace sf::control {
namespace {

using Kind = images::StoredImage::Kind;

/// A stored image has a blob, and any other one a URL, which only the instance's node can follow. A
/// blank disk has neither.
struct FoundImage {
  std::optional<Blob> blob = {};
  std::string full_name = {};  ///< Labels and uploads have one. That of a fallback is its URL.
  std::string url = {};
};

/// For sf://artifact/UUID, and for sf://snapshot/UUID, which accepts no other type of artifact.
Result<Artifact> FindByUuid(store::ArtifactStore& artifacts, const Caller& caller,
                            const images::StoredImage& image) {
  const std::string& uuid = image.name;
  const bool snapshot = image.kind == Kind::kSnapshot;
  auto found =
      IsUuid(uuid) ? TRY(artifacts.List({.uuid = ArtifactId(uuid)})) : std::vector<Artifact>{};
  if (found.empty() || (snapshot && found[0].type != "snapshot") || found[0].state == "deleted" ||
      !caller.MayUse(found[0])) {
    return Fail(Code::kNotFound, "{} {:.100} not found", snapshot ? "snapshot" : "artifact", uuid);
  }
  if (!caller.Manages(found[0].name_space)) found[0].HideUnsharedVersions();
  return std::move(found.front());
}

Result<FoundImage> FindBase(store::Store& store, const Caller& caller,
                            const images::StoredImage& image) {
  if (image.kind == Kind::kBlob)
    return FoundImage{TRY(FindBlob(store.blobs, caller, image.name)).blob};
  const bool label = image.kind == Kind::kLabel;
  const NamespaceId space(image.namespace_name.empty() ? caller.name_space.value
                                                       : image.namespace_name);
  const std::string url =
      fmt::format("sf://{}/{}/{}", label ? "label" : "upload", space, image.name);
  const bool by_uuid = image.kind == Kind::kSnapshot || image.kind == Kind::kArtifact;
  const Artifact artifact =
      by_uuid ? TRY(FindByUuid(store.artifacts, caller, image))
              : TRY(FindArtifact(store.artifacts, caller, space, label ? "label" : "image", url));
  if (artifact.versions.empty()) {
    return Fail(Code::kNotFound, "{} not found: it has no versions", artifact.source_url);
  }
  return FoundImage{artifact.versions.back().blob, by_uuid ? "" : url};
}

Result<FoundImage> FindListed(Context& context, const Caller& caller, const ImageView& image) {
  return FoundImage{TRY(FindBlob(context.store.blobs, caller, image.blob_uuid.value_or(""))).blob,
                    image.url};
}

/// A label without a namespace is looked up in that of the caller, of the instance, of the caller's
/// parent, and of system.
Result<FoundImage> FindBaseFor(Context& context, const Caller& caller, const NamespaceId& owner,
                               images::StoredImage image) {
  auto blob = FindBase(context.store, caller, image);
  if (blob || blob.error().code != Code::kNotFound || image.kind != Kind::kLabel ||
      !image.namespace_name.empty())
    return blob;
  for (const NamespaceId& space : {owner, caller.parent, kSystemNamespace}) {
    if (space.empty()) continue;
    image.namespace_name = space.value;
    auto found = FindBase(context.store, caller, image);
    if (found || found.error().code != Code::kNotFound) return found;
  }
  return blob;
}

/// A bare name means what the list of the instance's namespace says, or else that of the caller.
Result<FoundImage> FindNamedBase(Context& context, const Caller& caller, const NamespaceId& owner,
                                 const std::string& name) {
  auto image = FindImageByName(context, owner, name);
  const bool owner_has_none =
      image ? image->kind == ImageKind::kShortName : image.error().code == Code::kNotFound;
  if (owner_has_none && caller.name_space != owner) {
    if (auto callers = FindImageByName(context, caller.name_space, name))
      image = std::move(callers);
  }
  // The API has always answered an unknown word with 400.
  if (!image && image.error().code == Code::kNotFound) image.error().code = Code::kInvalid;
  if (!image) return std::unexpected(image.error());
  if (image->kind != ImageKind::kShortName) return FindListed(context, caller, *image);
  const std::string url = ToString(context.short_names.at(image->name));
  return FoundImage{.full_name = url, .url = url};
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

/// A field that names the first content of the UEFI variables or of the TPM.
struct TemplateField {
  const char* name;
  std::optional<std::string> InstanceSettings::* member;
  const char* content;
  std::size_t max_bytes;
};

// A label without a namespace is in that of the instance.
Result<BlobId> FindTemplate(Context& context, const Caller& caller, const InstanceSpec& spec,
                            const TemplateField& field) {
  const std::optional<std::string>& text = spec.*field.member;
  if (!text) return BlobId();
  auto ref = TRY(images::ParseImageRef(*text));
  auto& image = std::get<images::StoredImage>(ref);
  if (image.namespace_name.empty()) image.namespace_name = spec.name_space.value;
  const auto found = FindBase(context.store, caller, image);
  if (!found) return Blame(field.name, found.error());
  const std::optional<Blob>& blob = found->blob;
  if (std::cmp_less_equal(blob->size, field.max_bytes)) return blob->uuid;
  return WrongField(field.name, "is {} bytes, but the maximum size of {} is {}", blob->size,
                    field.content, field.max_bytes);
}

Result<void> UseTemplates(Context& context, const Caller& caller, InstanceSpec& spec) {
  const TemplateField nvram{"nvram_template", &InstanceSettings::nvram_template, "UEFI variables",
                            compute::PlatformOf(context.architecture).most_nvram_bytes};
  const TemplateField tpm{"tpm_template", &InstanceSettings::tpm_template, "a TPM's state",
                          kMaxTpmStateBytes};
  spec.nvram_blob = TRY(FindTemplate(context, caller, spec, nvram));
  spec.tpm_blob = TRY(FindTemplate(context, caller, spec, tpm));
  return {};
}

Result<FoundImage> FindImage(Context& context, const Caller& caller, const NamespaceId& owner,
                             const std::string& word) {
  const auto ref = TRY(images::ParseImageRef(word));
  if (std::holds_alternative<images::BlankDisk>(ref)) return FoundImage();
  if (const auto* const image = std::get_if<images::StoredImage>(&ref))
    return FindBaseFor(context, caller, owner, *image);
  if (const auto* const url = std::get_if<images::ImageUrl>(&ref))
    return FoundImage{.url = ToString(*url)};
  if (const auto vendors = context.short_names.find(Lowered(word));
      vendors != context.short_names.end() && !vendors->second.is_fallback)
    return FoundImage{.url = ToString(vendors->second)};
  return FindNamedBase(context, caller, owner, word);
}

/// Returns whether a name has led to nothing, or only to a fallback of images.conf.
bool IsUnknown(const Result<FoundImage>& found) {
  if (found) return !found->blob && !found->full_name.empty();
  return found.error().code == Code::kNotFound || found.error().code == Code::kInvalid;
}

/// In a rebuild, a label without a namespace is the owner's, unless only the caller has one.
Result<FoundImage> FindOwnersImage(Context& context, const Caller& caller, const NamespaceId& owner,
                                   const std::string& word) {
  auto found = FindImage(context, context.rows.Last()->CallerFor(owner), owner, word);
  return IsUnknown(found) ? FindImage(context, caller, owner, word) : found;
}

/// Returns the disk of the predecessor that has the same word, if possible at the same position.
std::optional<std::size_t> FindFormerDisk(const Succession& succession, std::size_t position,
                                          const DiskSpec& wanted) {
  if (succession.named_anew == position) return std::nullopt;
  const auto& disks = succession.predecessor.spec.disks;
  if (position < disks.size() && disks[position].base == wanted.base) return position;
  const auto found = std::ranges::find(disks, wanted.base, &DiskSpec::base);
  if (found == disks.end()) return std::nullopt;
  return static_cast<std::size_t>(found - disks.begin());
}

/// Returns the blob that `disk` was made from, if it can still be had.
Result<std::optional<Blob>> FindFormerBlob(Context& context, const InstanceDisk& disk) {
  if (disk.blob.empty()) return std::nullopt;
  for (const StoredBlob& stored : TRY(context.store.blobs.List({.uuid = disk.blob}))) {
    if (stored.blob.stored || IsOnLiveNode(context, stored)) return stored.blob;
  }
  return std::nullopt;
}

Result<FoundImage> FindImageAgain(Context& context, const Request& request,
                                  const Succession& succession, std::size_t position) {
  const InstanceSpec& old = succession.predecessor.spec;
  const InstanceDisk& disk = succession.predecessor.disks.at(position);
  const FoundImage former{TRY(FindFormerBlob(context, disk)), old.ImageNameOf(position)};
  if (former.blob && !succession.is_rebuild) return former;
  const std::string word =
      former.full_name.empty() ? old.disks[position].base.value_or("") : former.full_name;
  auto found = FindOwnersImage(context, request.caller, old.name_space, word);
  // The name was deleted, or somebody else made the instance from an image that is hidden now.
  if (IsUnknown(found) && former.blob) {
    request.warnings.push_back(fmt::format(
        "{} reuses its previous image, because the image's name was not found", old.name));
    return former;
  }
  if (found && found->url == former.full_name && !found->blob) found->full_name = former.full_name;
  // An older release has stored only the word, which may have meant something else then.
  if (found && found->blob && !found->full_name.empty() && found->full_name != word &&
      found->blob->uuid != disk.blob)
    request.warnings.push_back(fmt::format(
        "{} will use a different image file than before, from {}", old.name, found->full_name));
  return found;
}

/// Returns whether `word` will name the unfinished `snapshot`.
bool WillName(const std::string& word, const Snapshot& snapshot) {
  if (word.starts_with("sf://") && word.ends_with(snapshot.blob.value)) return true;
  if (!snapshot.saves_image())
    return word.starts_with("sf://") && word.ends_with(snapshot.artifact.value);
  const std::string& name = snapshot.image_name;
  return word == name || word == "label:" + name ||
         word == LabelUrl(snapshot.image_namespace, name);
}

/// Until a snapshot is done, the name of its artifact means the one before it.
Result<void> CheckSnapshotIsDone(Context& context, const Instance& instance,
                                 const std::string& word) {
  for (const Snapshot& snapshot : TRY(context.store.snapshots.UnderWayOf(instance.uuid))) {
    if (WillName(word, snapshot))
      return Fail(Code::kNotReady, "its image is a snapshot that is still in progress");
  }
  return {};
}

Result<FoundImage> FindSuccessorsImage(Context& context, const Request& request,
                                       const Succession& succession, const InstanceSpec& spec,
                                       std::size_t position) {
  if (const auto former = FindFormerDisk(succession, position, spec.disks[position]))
    return FindImageAgain(context, request, succession, *former);
  const std::string word = spec.disks[position].base.value_or("");
  TRY(CheckSnapshotIsDone(context, succession.predecessor, word));
  const auto find = succession.is_rebuild ? FindOwnersImage : FindImage;
  FoundImage found = TRY(find(context, request.caller, spec.name_space, word));
  TRY(CheckImageIsMeant(context, request.caller, spec.name_space, word, found.full_name));
  TRY(WarnOfShadowed(context, request, spec.name_space, word, found.full_name));
  return found;
}

/// `find` returns the image for the disk at a position.
Result<void> UseImages(Context& context, const Caller& caller, WantedInstance& wanted,
                       const std::function<Result<FoundImage>(std::size_t)>& find) {
  InstanceSpec& spec = wanted.spec;
  wanted.disk_gb = 0;
  spec.image_names.clear();
  for (std::size_t i = 0; i < wanted.disks.size(); ++i) {
    const auto found = find(i);
    if (!found) return Blame(fmt::format("disk[{}].base", i), found.error());
    const std::optional<Blob>& image = found->blob;
    InstanceDisk& disk = wanted.disks[i];
    // A label may name any file, such as UEFI variables, and is listed among the images.
    if (image && image->inspection == Inspection::kNoDisk &&
        found->full_name.starts_with("sf://label/")) {
      return WrongField(fmt::format("disk[{}].base", i), "{} is not a disk image: {}",
                        found->full_name, image->inspection_error);
    }
    disk.blob = image ? image->uuid : BlobId();
    disk.url = image ? ToString(images::BlobSource(image->uuid.value, image->sha256)) : found->url;
    spec.image_names.push_back(found->full_name);
    if (i == 0) spec.has_saved_image = image && image->is_snapshot();
    const std::uint64_t bytes = image ? static_cast<std::uint64_t>(image->virtual_size)
                                      : LastSizeOf(context.store, caller, spec.name_space, disk);
    wanted.disk_gb += DiskGb(disk, bytes) + SpareGb(wanted, i);
  }
  return UseTemplates(context, caller, spec);
}

}  // namespace

store::BlobFilter VisibleBlobs(const Caller& caller, bool or_shared) {
  store::BlobFilter filter;
  filter.of = caller.Managed();
  filter.or_shared = or_shared;
  if (or_shared) filter.parent = caller.parent;
  filter.reader = caller.name_space;
  return filter;
}

Result<StoredBlob> FindBlob(const store::BlobStore& blobs, const Caller& caller,
                            const std::string& uuid, bool or_shared, bool with_users) {
  store::BlobFilter filter = VisibleBlobs(caller, or_shared);
  filter.uuid = BlobId(uuid);
  filter.with_users = with_users;
  auto found = IsUuid(uuid) ? TRY(blobs.List(filter)) : std::vector<StoredBlob>{};
  if (found.empty()) return Fail(Code::kNotFound, "blob {:.100} not found", uuid);
  return std::move(found.front());
}

Result<StoredBlob> FindBlobToName(const store::BlobStore& blobs, const Caller& caller,
                                  const std::string& uuid) {
  StoredBlob stored = TRY(FindBlob(blobs, caller, uuid));
  store::BlobFilter filter = VisibleBlobs(caller, /*or_shared=*/true);
  filter.uuid = stored.blob.uuid;
  filter.with_readable_bases = true;
  if (stored.blob.depends_on.empty() || !TRY(blobs.List(filter)).empty()) return stored;
  return Fail(Code::kForbidden,
              "blob {} is a thin image whose base is not shared; to get your own copy, create an "
              "instance from it and save that",
              uuid);
}

Result<Artifact> FindArtifact(const store::ArtifactStore& artifacts, const Caller& caller,
                              const NamespaceId& name_space, const std::string& type,
                              const std::string& source_url) {
  for (Artifact& artifact :
       TRY(artifacts.List({.source_url = source_url, .owner = name_space, .type = type}))) {
    if (!caller.Manages(artifact.name_space)) artifact.HideUnsharedVersions();
    if (caller.MayUse(artifact)) return std::move(artifact);
  }
  return Fail(Code::kNotFound, "{} {:.200} not found", type, source_url);
}

Result<void> ResolveBases(Context& context, const Caller& caller, WantedInstance& wanted) {
  return UseImages(context, caller, wanted, [&](std::size_t position) {
    return FindImage(context, caller, wanted.spec.name_space,
                     wanted.spec.disks[position].base.value_or(""));
  });
}

Result<void> ResolveBases(Context& context, const Request& request, WantedInstance& wanted,
                          const Succession& succession) {
  return UseImages(context, request.caller, wanted, [&](std::size_t position) {
    return FindSuccessorsImage(context, request, succession, wanted.spec, position);
  });
}

std::size_t DiskForImage(Context& context, const Request& request, const WantedInstance& instance,
                         const std::string& image) {
  const auto& disks = instance.disks;
  const auto real = std::ranges::find(disks, "disk", &InstanceDisk::type);
  if (real == disks.begin() || real == disks.end()) return 0;
  const auto found = FindOwnersImage(context, request.caller, instance.spec.name_space, image);
  const std::string format = found && found->blob ? found->blob->source_format : "";
  if (!format.empty() && format != "raw") return static_cast<std::size_t>(real - disks.begin());
  request.warnings.push_back(
      fmt::format("the image is attached as a CD, not written to disk {}", real->device));
  return 0;
}

bool IsOnLiveNode(const Context& context, const StoredBlob& stored) {
  const auto view = context.cluster();
  return std::ranges::any_of(stored.locations, [&view](const BlobLocation& location) {
    return Answers(*view, location.node);
  });
}

}  // namespace sf::control
