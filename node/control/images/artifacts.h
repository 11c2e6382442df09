// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/control/context.h"
#include "node/model/artifact.h"
#include "node/types/artifact.h"

namespace sf::control {

struct Label {
  NamespaceId name_space;
  std::string url;  ///< This is sf://label/NAMESPACE/NAME.
};

/// Has `node` fetch the file at a URL, or check it for a newer version.
Result<Artifact> CacheArtifact(Context& context, const Caller& caller, const CacheRequest& request,
                               const NodeId& node);

/// Shares an artifact of system with everybody, and one of a parent with its children.
Result<void> ShareArtifact(Context& context, const Artifact& artifact, bool shared);

Result<void> SetMaxVersions(Context& context, const ArtifactId& id, std::int64_t count);

Result<void> DeleteArtifactVersion(Context& context, const ArtifactId& id, std::int64_t index);

Result<void> DeleteArtifact(Context& context, const ArtifactId& id);

/// Records that a client has got bytes of a damaged replica, so that it cannot resume.
Result<void> RecordBadDownload(Context& context, const BlobId& blob);

/// Adds an event to the artifacts with this blob that the caller manages.
Result<void> RecordDownload(Context& context, const Caller& caller, const BlobId& blob,
                            bool is_part);

/// Reads NAME or NAMESPACE/NAME.
Result<Label> ParseLabel(const Caller& caller, const std::string& path);

Result<Artifact> SetLabel(Context& context, const Request& request, const Label& label,
                          const std::string& blob_uuid);

}  // namespace sf::control
