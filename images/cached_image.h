// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "images/image_index.h"

namespace sf::images {

struct CachedImage {
  std::string sha256;            ///< of the fetched bytes
  std::string sha512;            ///< empty: not known yet
  std::filesystem::path path;    ///< a qcow2 without references; never changed
  std::string file_sha256 = {};  ///< of that file; empty: unknown
  std::uint64_t fetched_bytes = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::string source_format;
  UnixTime fetched_at = 0;
  bool fresh = false;        ///< this call has downloaded it
  std::string stale_reason;  ///< not empty: why the source could not confirm the copy
  std::string no_disk = {};  ///< not empty: why it is no disk image; `path` is unchanged
  Route route = {};          ///< by which its URL last answered
};

}  // namespace sf::images
