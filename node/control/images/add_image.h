// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/control/images/uploads.h"
#include "node/types/image.h"
#include "node/types/image_request.h"

namespace sf::control {

/// Checks all of the request but its file. Returns the namespace that gets the image.
Result<NamespaceId> AdmitImage(const Context& context, const Caller& caller,
                               const std::string& name, const ImageAdd& wanted);

/// Makes `name` mean `file`. Returns kNotReady while the file is inspected, and kConflict if it is
/// no disk image. In both cases, the name means what it did before, and the upload stays.
Result<ImageView> AddImage(Context& context, const Request& request, const NamespaceId& owner,
                           const std::string& name, const GivenFile& file,
                           const nlohmann::json& metadata);

}  // namespace sf::control
