// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "node/client/api_client.h"
#include "node/types/image.h"

// `sf image`, `sf build` and the verbs with disks use artifacts and labels through these calls.
namespace sf::cli {

/// Returns the image that `name` means, as the API shows it. kNotFound lists near names.
Result<nlohmann::json> AskImage(ApiClient& client, const std::string& name);

/// Returns whether `word` is a number with at most three letters after it. Where a disk is
/// expected, such a word is a size, valid or not.
bool LooksLikeSize(std::string_view word);

/// Returns kInvalid if commands would take `name` for something other than the user's own image.
Result<void> CheckImageName(ApiClient& client, const std::string& name);

/// Has the cluster fetch or check the file at a URL or short name. Returns its artifact.
Result<nlohmann::json> FetchImage(ApiClient& client, const std::string& url);

/// Makes `name` mean `blob`. The blob gets `metadata` first, so a name never lacks its origin.
Result<void> NameBlob(ApiClient& client, const std::string& name, const std::string& blob,
                      const nlohmann::json& metadata);

/// Deletes an artifact that was only a step on the way to a name. A failure is a warning.
void DeleteInterimArtifact(ApiClient& client, const std::string& uuid);

/// Replaces each local file among the images of `body`, a request for an instance, by its upload.
/// A word with a slash that is no URL is a file. The name of the upload has the file's digest, so
/// the same bytes are sent only once.
Result<void> UploadLocalImages(ApiClient& client, nlohmann::json& body);

}  // namespace sf::cli
