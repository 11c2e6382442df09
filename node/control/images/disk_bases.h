// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/model/instance.h"

namespace sf::control {

/// Finds the images for the disks of `wanted`: those of bare names, sf://... and label:NAME. Also
/// finds its nvram_template and tpm_template. kNotFound names what does not exist or is hidden from
/// `caller`.
Result<void> ResolveBases(Context& context, const Caller& caller, WantedInstance& wanted);

/// A disk that names its image with the same word as in the predecessor keeps that word's meaning.
struct Succession {
  const Instance& predecessor;
  /// A rebuild gives such a disk the newest version of its image. Any other change gives it the
  /// same bytes as before, as long as a node has them.
  bool is_rebuild = false;
  std::optional<std::size_t> named_anew = {};  ///< The word of this disk is looked up in any case.
};

/// Does the same for a successor, and warns if a word may not mean what its author thinks.
Result<void> ResolveBases(Context& context, const Request& request, WantedInstance& wanted,
                          const Succession& succession);

/// Returns the position of the disk that gets `image`, if a call names no disk. That is the first
/// one. But a snapshot leaves out CDs, so an image that cannot be a CD goes to the first real disk.
std::size_t DiskForImage(Context& context, const Request& request, const WantedInstance& instance,
                         const std::string& image);

bool IsOnLiveNode(const Context& context, const StoredBlob& stored);

/// Returns the artifact of `type` and `source_url` in `name_space`, if `caller` may see it.
Result<Artifact> FindArtifact(const store::ArtifactStore& artifacts, const Caller& caller,
                              const NamespaceId& name_space, const std::string& type,
                              const std::string& source_url);

/// Selects the blobs of the namespaces that `caller` manages and, with `or_shared`, shared ones.
store::BlobFilter VisibleBlobs(const Caller& caller, bool or_shared);
/// Returns the blob with this UUID, if VisibleBlobs() selects it.
Result<StoredBlob> FindBlob(const store::BlobStore& blobs, const Caller& caller,
                            const std::string& uuid, bool or_shared = true,
                            bool with_users = false);
/// FindBlob() for a new version of an artifact, whose owner may read the blob's bases. kForbidden
/// unless the caller may read them already.
Result<StoredBlob> FindBlobToName(const store::BlobStore& blobs, const Caller& caller,
                                  const std::string& uuid);

}  // namespace sf::control
