// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

// How the options of a node are written. sf reads STORAGE_PATH in the same way, for --local.
namespace sf {

/// The prefix of an option's variable.
inline constexpr std::string_view kVariablePrefix = "SHAKENFIST_";
inline constexpr std::string_view kDefaultConfigFile = "/etc/shakenfist/node.conf";
inline constexpr std::string_view kDefaultStoragePath = "/srv/shakenfist";

/// The name for "node-ip", "node_ip" or "SHAKENFIST_NODE_IP": NODE_IP.
std::string OptionNameOf(std::string_view typed);

/// The value in `text`, which follows the "=" of a line in the file. Removes the quotes around it,
/// and a comment after it, which begins with a blank and a #. Nothing if the quotes are wrong.
std::optional<std::string> OptionValueOf(std::string_view text);

}  // namespace sf
