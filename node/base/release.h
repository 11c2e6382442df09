// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf {

/// Returns the version and the commit of this program, such as "0.2.0+g1a2b3c4".
std::string ThisRelease();

/// Returns only the version, such as "0.2.0".
std::string ThisVersion();

}  // namespace sf
