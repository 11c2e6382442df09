// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "node/cli/verb.h"

namespace sf::cli {

/// Variables for a command in a guest, by name. Their values are secrets, so no message has them.
using Variables = std::map<std::string, std::string>;

/// The variables of --env-file and then those of --env, in the forms of `docker run`. A name
/// without a value has that of sf's own environment. kInvalid names the file and the line.
Result<Variables> ReadVariables(const Arguments& given);

/// A script that exports them.
std::string ExportScript(const Variables& variables);

}  // namespace sf::cli
