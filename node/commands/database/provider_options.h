// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf {

/// Returns the effective wsrep_provider_options with kRequiredGaleraOptions added. `printed` is the
/// output of my_print_defaults. MariaDB uses only the last value of an option, so a value with just
/// our additions would drop TLS and the operator's settings.
std::string MergeProviderOptions(const std::string& printed);

}  // namespace sf
