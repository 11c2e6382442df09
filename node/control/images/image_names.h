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

/// Returns whether `word` is a short name that no stored image can take.
bool IsReserved(const Context& context, const std::string& word);

/// Returns the namespace `named`, or else the caller's own. An image names the instances that use
/// it, so trust is not enough.
Result<NamespaceId> ImageOwner(const Caller& caller, const std::optional<std::string>& named);

/// Checks the last part of `url`, the full name of a label or an upload, unless `owner` has such an
/// artifact already.
Result<void> CheckNewImageName(const Context& context, const NamespaceId& owner,
                               const std::string& url);

/// Returns the images that `name_space` can use: the short names, its own, and shared ones. It
/// leaves out its own snapshots.
Result<std::vector<ImageView>> ListImages(Context& context, const NamespaceId& name_space);

/// Returns the image that `text` means for `name_space`. kNotFound lists similar names.
Result<ImageView> ShowImage(Context& context, const NamespaceId& name_space,
                            const std::string& text);

/// Does the same, but leaves out origin, age and users.
Result<ImageView> FindImageByName(Context& context, const NamespaceId& name_space,
                                  const std::string& text);

/// A tenant must not slip its own image into an instance that somebody else makes for it. Returns
/// kConflict if `word` means the image `full_name` for `owner`, but another file for the caller.
Result<void> CheckImageIsMeant(Context& context, const Caller& caller, const NamespaceId& owner,
                               const std::string& word, const std::string& full_name);

/// Warns if `word`, which means the image `full_name` for an instance of `owner`, is also the name
/// of another file there or in the caller's namespace. An empty `full_name` is no stored image.
Result<void> WarnOfShadowed(Context& context, const Request& request, const NamespaceId& owner,
                            const std::string& word, const std::string& full_name);

/// Warns if the bare name of the label `full_name` means something else for instances of `owner`.
Result<void> WarnOfUnreachable(Context& context, const Request& request, const NamespaceId& owner,
                               const std::string& full_name);

/// Replaces the bare names of stored images in `member`, a request for the instances of `group`, by
/// their full names. Unknown names stay, and are refused later. With `keeps_meanings`, a bare name
/// that the group has already means the same as before.
///
/// Returns the value of Group::named_in_full after that request.
Result<std::vector<std::string>> UseFullImageNames(Context& context, const Request& request,
                                                   const Group& group, nlohmann::json& member,
                                                   bool keeps_meanings);

}  // namespace sf::control
