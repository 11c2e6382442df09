// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "images/qemu_img.h"
#include "node/base/file.h"

namespace sf::images {

/// Checks an untrusted file of a format other than qcow2 before qemu-img opens it: it must refer to
/// no other file, and must not be cut off. qemu-img would read the missing data as zeros. Returns
/// the uncompressed size of its data if the data is compressed, and otherwise 0.
Result<std::uint64_t> CheckForeign(const File& file, DiskFormat format);

}  // namespace sf::images
