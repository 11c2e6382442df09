// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/control/context.h"
#include "node/model/artifact.h"
#include "node/model/upload.h"
#include "node/types/upload.h"

namespace sf::control {

/// Says where a file is: either in a finished upload, or among the cluster's blobs.
struct GivenFile {
  BlobId blob;
  std::optional<UploadId> upload = {};
};

/// Returns how a file would become the artifact `name`, but without its blob.
Result<store::Publication> PlanPublication(const Context& context, const Caller& caller,
                                           const std::string& name, const UploadTarget& target);

/// Begins an upload to `node`, where `make_file` makes its file. With a name, an upload that could
/// not be published is refused before any bytes are sent.
Result<Upload> BeginUpload(Context& context, const Request& request, const UploadCreate& wanted,
                           const NodeId& node,
                           const std::function<Result<void>(const UploadId&)>& make_file);

/// Returns kNotFound also for an upload of others.
Result<Upload> FindUpload(const Context& context, const Caller& caller, const std::string& uuid);

/// Claims quota for `size` bytes. It does so in large steps, so that few pieces need the database.
Result<void> ClaimForUpload(Context& context, Upload& upload, std::uint64_t size);

/// Its node removes the file when the row is gone.
Result<void> DeleteUpload(Context& context, const UploadId& id);

/// Records that the node of `upload` has made `blob` of it. This may be repeated.
Result<GivenFile> RecordUploaded(Context& context, const Upload& upload, const Blob& blob);

/// Makes `file` the newest version of an artifact. Its upload ends in the same transaction, so that
/// its bytes count exactly once.
Result<Artifact> PublishFile(Context& context, const Request& request, store::Publication wanted,
                             const GivenFile& file);

/// Has a node find out whether `blob` is a disk image, unless that is known. It waits a moment, so
/// that the result has the verdict on a small file.
Result<Blob> Inspect(Context& context, const NamespaceId& owner, Blob blob);

}  // namespace sf::control
