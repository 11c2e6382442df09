// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

// Small files travel inline. Larger ones are blobs.
namespace sf::cli {

Verb AgentUploadVerb();
Verb AgentDownloadVerb();

}  // namespace sf::cli
