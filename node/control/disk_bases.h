// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/model/instance.h"

namespace sf::control {

/// Finds the images for the disks of `wanted`: those of bare names, sf://... and label:NAME. Also
/// checks its nvram_template. kNotFound names what does not exist or is hidden from `caller`.
///
/// A disk that names its image with the same words as in `predecessor` gets the same bytes, as
/// long as a node has them.
Result<void> ResolveBases(Context& context, const Caller& caller, Instance& wanted,
                          const Instance* predecessor = nullptr);

bool IsOnLiveNode(const Context& context, const StoredBlob& stored);

/// Returns the artifact of `type` and `source_url` in `name_space`, if `caller` may see it.
Result<Artifact> FindArtifact(store::ArtifactStore& artifacts, const Caller& caller,
                              const NamespaceId& name_space, const std::string& type,
                              const std::string& source_url);

/// Selects the blobs of the namespaces that `caller` manages and, with `or_shared`, shared ones.
store::BlobFilter VisibleBlobs(const Caller& caller, bool or_shared);
/// Returns the blob with this UUID, if VisibleBlobs() selects it.
Result<StoredBlob> FindBlob(store::BlobStore& blobs, const Caller& caller, const std::string& uuid,
                            bool or_shared = true);

}  // namespace sf::control
