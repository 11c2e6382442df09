// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "node/base/option_text.h"
#include "node/options/config_options.h"

// The names of options, and the other forms in which users write them.
namespace sf {

/// NODE_IP: --node-ip.
std::string FlagOf(std::string_view name);
/// Null if there is none.
const ConfigOption* FindOption(std::string_view name);
/// The end of a message about the unknown option `name`. It names a near option in the form that
/// `spell` gives it, or else says where all are listed.
std::string NearestOption(std::string_view name,
                          const std::function<std::string(std::string_view)>& spell);
/// The part of `argument` that an error may quote: nothing that could be a misplaced secret.
std::string Quotable(std::string_view argument);

}  // namespace sf
