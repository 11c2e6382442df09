// SPDX-License-Identifier: Apache-2.0
// This is the only file that is compiled again after each commit.
#include "node/base/release.h"

namespace sf {

std::string ThisRelease() { return SF_RELEASE; }

std::string ThisVersion() { return ThisRelease().substr(0, ThisRelease().find('+')); }

}  // namespace sf
