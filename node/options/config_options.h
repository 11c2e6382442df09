// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "node/options/config.h"

namespace sf {

inline constexpr std::uint64_t kDefaultRamReserveMib = 1024;

/// One option. Its flag, its variable, its key in the file and its help are made from this.
struct ConfigOption {
  std::string_view name;   ///< NODE_IP: --node-ip, SHAKENFIST_NODE_IP, NODE_IP=
  std::string_view value;  ///< The placeholder for the value in the help.
  std::string_view help;
  std::string default_text;  ///< The value itself, or with `find` what the help says of it.
  std::function<Result<void>(Config&, const std::string&)> set;
  /// Finds the default if it depends on the host or on previous options.
  Result<std::string> (*find)(const HostFacts&, const Config&) = nullptr;
  /// Returns the text to show instead of the value, if necessary.
  std::string (*show)(const Config&) = nullptr;
  bool is_secret = false;  ///< not to be given as a flag, which a list of processes shows
};

struct ConfigGroup {
  std::string_view title;
  std::vector<ConfigOption> options;
};

/// All of them, in the order of the help.
const std::vector<ConfigGroup>& ConfigGroups();

}  // namespace sf
