// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/model/instance.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Creates `to`, the firmware's memory of an instance, from its snapshot or its nvram_template,
/// unless it exists. Without these, libvirt creates an empty one. Drops what follows the last whole
/// block, because snapshots have a mark there. kUnavailable: try again later.
///
/// Thread: worker.
Result<void> MakeNvram(store::Store& store, BlobShelf& shelf, const InstanceSpec& spec,
                       const std::filesystem::path& to);

/// Creates `to`, the state of its TPM, from its snapshot or its tpm_template. Without these,
/// libvirt creates a new TPM.
Result<void> MakeTpmState(BlobShelf& shelf, const InstanceSpec& spec,
                          const std::filesystem::path& to);

}  // namespace sf::reconcile
