// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "node/cli/client.h"
#include "node/types/artifact.h"
#include "node/types/image.h"
#include "node/types/image_request.h"

// `sf image`, `sf build` and the verbs with disks use artifacts and labels through these calls.
namespace sf::cli {

/// Returns the image that `name` means. kNotFound lists near names. `text` gets the node's answer.
Result<ImageView> AskImage(ApiClient& client, const std::string& name, std::string* text = nullptr);

/// Returns whether `name` can only mean a row of `sf image list --other`. `image` is the result of
/// AskImage().
bool MeansOtherFile(const std::string& name, const Result<ImageView>& image);

/// Returns kInvalid for a name that NameImage() would refuse, before a long upload or build.
Result<void> CheckNewImageName(ApiClient& client, const std::string& name);

/// Has the cluster fetch or check the file at a URL or short name. Returns its artifact.
Result<ArtifactView> FetchImage(ApiClient& client, const std::string& url);

/// Returns kConflict unless the last fetch of `url`, whose `artifact` this is, gave a disk image.
Result<void> CheckIsDisk(const ArtifactView& artifact, const std::string& url);

/// Makes `name` mean the file of `request`, and waits while the cluster inspects that.
Result<void> NameImage(ApiClient& client, const std::string& name, const ImageAdd& request);

/// Deletes an artifact that was only a step on the way to a name. A failure is a warning.
void DeleteInterimArtifact(ApiClient& client, const std::string& uuid);

/// Replaces each local file among the images of `body`, a request for an instance, by its upload.
/// A word with a slash that is no URL is a file. The name of the upload has the file's digest, so
/// the same bytes are sent only once.
Result<void> UploadLocalImages(ApiClient& client, nlohmann::json& body);

}  // namespace sf::cli
