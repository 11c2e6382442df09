// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/commands/backup/checked_copy.h"
#include "node/model/blob.h"
#include "node/options/config.h"

namespace sf {

std::filesystem::path PathOnThisNode(const Config& config, const Blob& blob);

/// Reads the file of `blob` on `holder`: from this host's disk, or from another node, which it
/// calls in the name of this one. Waits while that node is busy. The arguments must outlive the
/// source.
FileSource SourceOnNode(const Config& config, const Blob& blob, const BlobLocation& holder);

}  // namespace sf
