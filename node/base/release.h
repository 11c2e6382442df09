// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf {

/// The version and the commit of this program: "0.2.0+g1a2b3c4".
std::string ThisRelease();

/// Only the version: "0.2.0".
std::string ThisVersion();

}  // namespace sf
