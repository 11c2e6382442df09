// SPDX-License-Identifier: Apache-2.0
#include "images/boot_firmware.h"

#include <cstddef>

#include "images/qemu_img.h"
#include "node/base/file.h"

namespace sf::images {
namespace {

using std::string_view_literals::operator""sv;

constexpr std::size_t kMbrBytes = 512;
/// These sectors are the master boot record, the header of a GPT, and its usual 128 entries.
constexpr std::size_t kPartitionTableBytes = std::size_t{34} * 512;

bool HasEfiPartition(std::string_view head) {
  // C12A7328-F81F-11D2-BA4B-00A0C93EC93B
  constexpr auto kGptType = "\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b"sv;
  if (head.substr(kMbrBytes).starts_with("EFI PART")) return head.contains(kGptType);
  constexpr std::size_t kFirstMbrType = 450, kMbrEntryBytes = 16;
  for (std::size_t at = kFirstMbrType; at < kMbrBytes; at += kMbrEntryBytes) {
    if (head[at] == '\xef') return true;
  }
  return false;
}

}  // namespace

bool BootsOnlyByUefi(std::string_view head) {
  constexpr std::size_t kBootCodeBytes = 440;
  return head.size() >= kMbrBytes && head.find_first_not_of('\0') >= kBootCodeBytes &&
         HasEfiPartition(head);
}

Result<bool> FirmwareProbe::NeedsUefi(const CachedImage& image,
                                      const std::filesystem::path& scratch_folder) {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = by_digest_.find(image.sha256); known != by_digest_.end())
      return known->second;
  }
  const std::filesystem::path head = scratch_folder / "partition-table";
  TRY(QemuImgCopyHead(image.path, kPartitionTableBytes, head));
  const bool needs_uefi = BootsOnlyByUefi(TRY(ReadWhole(head)));
  TRY(RemoveAll(head));
  const std::lock_guard lock(mutex_);
  return by_digest_[image.sha256] = needs_uefi;
}

}  // namespace sf::images
