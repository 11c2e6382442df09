// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/cli/args/secret_file.h"
#include "node/cli/client.h"
#include "node/types/artifact.h"
#include "node/types/upload.h"

namespace sf::cli {

/// An upload needs its size in advance. So this copies a pipe, such as /dev/stdin, to a temporary
/// file. For other paths it returns nothing.
Result<std::optional<SecretFile>> SpoolIfPipe(const std::string& path);

/// Uploads the file at `path` in pieces, shows the progress, and gives the upload's UUID to `use`.
/// The node first checks that it could become the artifact `name` of `target`. Lost pieces are sent
/// again. If anything fails, the upload is deleted, also after Ctrl-C.
Result<void> WithUpload(ApiClient& client, const std::string& path, const std::string& name,
                        const UploadTarget& target,
                        const std::function<Result<void>(const std::string& upload)>& use);

/// Makes such an upload that artifact.
Result<ArtifactView> UploadFile(ApiClient& client, const std::string& path, const std::string& name,
                                const UploadTarget& target);

}  // namespace sf::cli
