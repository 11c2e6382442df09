// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `view` shows the restored instance.
Verb RestoreVerb(View view);

/// Adds `--snapshot` to `sf instance create`.
Verb WithCloning(Verb create);

}  // namespace sf::cli
