// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder make the disks of a new instance from its images.
#include <algorithm>
#include <system_error>
#include <utility>

#include "compute/platform.h"
#include "images/image_file.h"
#include "images/image_ref.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/number.h"
#include "node/reconcile/instances/disk_names.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/reconcile/instances/nvram.h"
#include "node/types/error.h"

namespace sf::reconcile {
namespace {

/// A copy of a difference is an overlay like any other. So a disk never has more than one file
/// below it, and the base need not be rewritten.
Result<void> CopyDifference(const std::filesystem::path& difference,
                            const std::filesystem::path& base, std::uint64_t virtual_bytes,
                            const std::filesystem::path& disk) {
  std::filesystem::path part = disk;
  part += ".part";
  std::error_code error;
  std::filesystem::copy_file(difference, part, std::filesystem::copy_options::overwrite_existing,
                             error);
  if (error) return Fail(Code::kInternal, "cannot write {}: {}", part.string(), error.message());
  TRY(images::QemuImgName(part, base));
  if (virtual_bytes > TRY(images::IdentifyThinCopy(part)))
    TRY(images::QemuImgGrow(part, virtual_bytes));
  return ReplaceFile(part, disk, Durability::kOrdinary);
}

}  // namespace

Result<void> InstanceBuilder::MakeFiles(Instance& instance, const Images& images, Steps& steps) {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  // A domain that already runs was started before a crash or a restore, and keeps its disks.
  const bool runs = TRY(Runs(instance.uuid));
  const bool is_from_images = instance.disks_from.empty();
  if (!runs && is_from_images) TRY(FitDisks(instance, images));
  if (!runs && disposal_.IsUsed(instance.uuid)) {
    const store::FreshRows rows = TRY(rows_.Fresh());
    TRY(disposal_.Dispose(TRY(disposal_.Decide(rows, instance.uuid, Ending::kBuiltAnew))));
  }
  TRY(steps.Run("folder", [&] { return MakeFolder(files.folder(), Readable::kByAll); }));
  if (!is_from_images)
    return runs ? Result<void>() : steps.Run("disks", [&] { return disposal_.CopyKept(instance); });
  if (!runs) TRY(FitFirmware(instance, images));
  if (!runs) TRY(steps.Run("disks", [&] { return MakeDisks(instance, images); }));
  return steps.Run("nvram", [&]() -> Result<void> {
    TRY(MakeTpmState(shelf_, instance.spec, files.tpm_state()));
    return MakeNvram(store_, shelf_, instance.spec, files.nvram());
  });
}

// The cache may have the image from the fetch of another namespace.
Result<void> InstanceBuilder::CheckAccess(const NamespaceId& owner, const std::string& url,
                                          const images::CachedImage& image) const {
  auto permitted = access_.Check(store_, owner, url, image.route);
  if (permitted) return {};
  const Error& error = permitted.error();
  if (error.code != Code::kInvalid) return Fail(Code::kNotReady, "{}", error.message);
  TRY(store_.artifacts.RecordFailure(url, error.message, {owner}));
  return permitted;
}

Result<InstanceBuilder::Images> InstanceBuilder::FindImages(const Instance& instance) const {
  Images images;
  for (const InstanceDisk& disk : DisksToMake(instance)) {
    if (disk.url.empty()) {
      images.of_disk.emplace_back();
      continue;
    }
    const images::ImageUrl source = TRY(images::ParseImageSource(disk.url));
    auto image = cache_.Find(source);
    if (!image) return Fail(Code::kNotReady, "{} is not in the cache", disk.url);
    if (!images::BlobOf(source)) TRY(CheckAccess(instance.spec.name_space, disk.url, *image));
    const auto wanted = static_cast<std::uint64_t>(disk.size_gb) * kGigabyte;
    if (disk.size_gb > 0 && wanted < image->virtual_bytes) {
      return Fail(Code::kInvalid, "disk {} is only {} GB, but its image {} needs {} bytes",
                  disk.device, disk.size_gb, disk.url, image->virtual_bytes);
    }
    cache_.Touch(image->sha256);
    images.of_disk.push_back(std::move(image));
  }
  return images;
}

Result<void> InstanceBuilder::FitDisks(Instance& instance, const Images& images) {
  std::int64_t disk_gb = 0;
  bool has_new_cd = false;
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    InstanceDisk& disk = instance.disks[i];
    const auto& image = images.of_disk[i];
    if (image && disk.type == "disk" && image->source_format == "raw" &&
        images::IsCd(image->path)) {
      disk.type = "cdrom";
      has_new_cd = true;
    }
    disk_gb += DiskGb(disk, image ? image->virtual_bytes : 0) + SpareGb(instance, i);
  }
  TRY(store_.instances.ClaimDisk(instance, disk_gb));
  return SettleDiskNames(store_, instance, has_new_cd);
}

Result<void> InstanceBuilder::FitFirmware(Instance& instance, const Images& images) {
  InstanceSpec& spec = instance.spec;
  const auto& image = images.of_disk.front();
  if (!spec.detects_firmware || spec.restored || !image ||
      compute::PlatformOf(spec.architecture).BootsByUefi(spec.uefi) ||
      !TRY(firmware_.NeedsUefi(*image, FilesOf(instance.uuid).folder())))
    return {};
  TRY(store_.instances.RecordUefi(instance.uuid));
  spec.uefi = true;
  return {};
}

Result<void> InstanceBuilder::MakeDisks(const Instance& instance, const Images& images) const {
  const compute::InstanceFiles files = FilesOf(instance.uuid);
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    const auto& image = images.of_disk[i];
    const auto asked = static_cast<std::uint64_t>(instance.disks[i].size_gb) * kGigabyte;
    const auto spare = static_cast<std::uint64_t>(SpareGb(instance, i)) * kGigabyte;
    const std::uint64_t size = std::max(asked, image ? image->virtual_bytes + spare : 0);
    const BlobId difference =
        instance.spec.restored ? instance.spec.restored->disks.at(i).difference : BlobId();
    if (image && !difference.empty()) {
      // The verification of the restore has just read it.
      const auto file = TRY(shelf_.BringForBuild(
          difference, "the snapshot of " + instance.disks[i].device, Reread::kNo));
      TRY(CopyDifference(file, image->path, size, files.Disk(i)));
    } else {
      TRY(images::WriteOverlay(files.Disk(i), size,
                               image ? std::optional(image->path) : std::nullopt));
    }
    TRY(MakePrivate(files.Disk(i)));
  }
  return {};
}

}  // namespace sf::reconcile
