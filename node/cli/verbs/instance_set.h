// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `view` shows an instance.
Verb SetInstanceVerb(View view);

}  // namespace sf::cli
