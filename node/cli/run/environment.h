// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Maps the names of variables for a guest's command to their values. The values are secrets, so no
/// message contains them.
using Variables = std::map<std::string, std::string>;

/// Reads the variables of --env-file and then those of --env, in the forms of `docker run`. A name
/// without a value takes it from sf's own environment. kInvalid names the file and the line.
Result<Variables> ReadVariables(const Arguments& given);

/// Returns a script that exports the variables.
std::string ExportScript(const Variables& variables);

}  // namespace sf::cli
