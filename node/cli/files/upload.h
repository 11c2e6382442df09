// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/client/api_client.h"

namespace sf::cli {

/// Uploads the file at `path` in pieces, shows the progress, and makes the upload the artifact
/// `name`. `request` contains the other fields for POST /artifacts/upload/{name}, whose answer is
/// returned. Lost pieces are sent again. An upload that does not become an artifact is deleted,
/// also after Ctrl-C.
Result<std::string> UploadFile(ApiClient& client, const std::string& path, const std::string& name,
                               nlohmann::json request);

}  // namespace sf::cli
