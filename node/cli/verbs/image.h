// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"

// sf image manages by name what disks are made from. The commands that move data have their own
// files.
namespace sf::cli {

Verb AddImageVerb();
Verb FetchImageVerb();
Verb SaveImageVerb();
Verb DownloadImageVerb();

/// Returns the output of `sf image show`.
Result<Outcome> ShowNamedImage(ApiClient& client, const std::string& name, Style style);

}  // namespace sf::cli
