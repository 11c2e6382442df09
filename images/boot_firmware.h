// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "images/cached_image.h"
#include "node/base/result.h"

namespace sf::images {

/// Whether a disk that begins with `head` has an EFI system partition, and no boot code for BIOS.
bool BootsOnlyByUefi(std::string_view head);

/// Finds out which images need UEFI. It remembers that, because only qemu-img can read every qcow2,
/// and starting it would slow each build.
///
/// Thread: any (blocks).
class FirmwareProbe {
 public:
  /// Briefly puts a file in `scratch_folder`.
  Result<bool> NeedsUefi(const CachedImage& image, const std::filesystem::path& scratch_folder);

 private:
  std::mutex mutex_;
  std::map<std::string, bool> by_digest_;
};

}  // namespace sf::images
