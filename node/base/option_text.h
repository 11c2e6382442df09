// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

// These functions parse the options of a node. sf --local reads STORAGE_PATH in the same way.
namespace sf {

/// The environment variable of each option has this prefix.
inline constexpr std::string_view kVariablePrefix = "SHAKENFIST_";
inline constexpr std::string_view kDefaultConfigFile = "/etc/shakenfist/node.conf";
inline constexpr std::string_view kDefaultStoragePath = "/srv/shakenfist";

/// Returns NODE_IP for "node-ip", "node_ip" or "SHAKENFIST_NODE_IP".
std::string OptionNameOf(std::string_view typed);

/// Returns the value in `text`, which follows the "=" of a line in the file. Removes the quotes
/// around it, and a comment after it, which begins with a blank and a #. Returns nothing if the
/// quotes are wrong.
std::optional<std::string> OptionValueOf(std::string_view text);

}  // namespace sf
