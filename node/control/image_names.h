// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/types/image.h"

// A bare name, such as `ci`, means the first of: a short name, the namespace's label, its upload,
// a shared label, a shared upload. Lookups and the list of images come from one function, so a name
// always means what the list says.
namespace sf::control {

/// Returns the images that `name_space` can use: the short names, its own, and shared ones.
Result<std::vector<ImageView>> ListImages(Context& context, const NamespaceId& name_space);

/// Returns the entry of `images` that `text` means. kNotFound lists similar names.
Result<ImageView> FindImageIn(const std::vector<ImageView>& images, const std::string& text);

/// Does the same for the images of `name_space`, but leaves out origin, age and users.
Result<ImageView> FindImageByName(Context& context, const NamespaceId& name_space,
                                  const std::string& text);

/// Replaces the bare names of stored images in `member`, a group's request for its instances, by
/// their full names. A name that a disk of `former` was made with keeps its meaning. Unknown names
/// stay, and are refused later.
Result<void> UseFullImageNames(Context& context, const NamespaceId& name_space,
                               nlohmann::json& member, const nlohmann::json& former = {});

}  // namespace sf::control
